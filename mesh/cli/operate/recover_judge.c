/* recover_judge.c: what is left, who votes from now on, and whether commits may be missing. */
#include "mesh/cli/operate/recover.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/io/client/status_warnings.h"
#include "mesh/io/system/status_text.h"
#include "mesh/io/system/json_fields.h"
#include "policy/durability.h"
#include "policy/quorum.h"

static const struct record *base(const struct recovery *r)
{
    return &r->base.proposal.record;
}

static struct remnant *find(struct recovery *r, const char *name)
{
    for (int i = 0; i < r->n; i++)
        if (strcmp(r->all[i].m->member.name, name) == 0)
            return &r->all[i];
    return NULL;
}

/* ---- the survey ------------------------------------------------------------------------------------------------------- */

static bool read_record(struct recovery *r)
{
    return status_read_certificate(&r->base, r->survey) &&
           memcmp(base(r)->nonce, r->cluster.first.nonce, sizeof r->cluster.first.nonce) == 0;
}

static bool in_a_set(const struct record *r, const struct sealed *s)
{
    for (int k = 0; k <= (r->joint ? 1 : 0); k++) {
        const struct sync_member *m = sync_set_find(&r->sync[k], s->id);
        if (m && m->dir == s->dir)
            return true;
    }
    return r->primary == s->id && r->primary_dir == s->dir;
}

static void read_member(struct recovery *r, const json_t *json)
{
    struct remnant *m = &r->all[r->n];
    const struct cluster_member *known = cluster_find(&r->cluster, FIELD_TEXT(json, name));
    if (known == NULL || r->n == MEMBERS_MAX)
        return;
    *m = (struct remnant){.m = known,
                          .voter = record_voter(base(r), known->member.id) != NULL,
                          .heard = FIELD_FLAG(json, heard),
                          .whole = !FIELD_FLAG(json, store_lost),
                          .knows_more = FIELD_FLAG(json, knows_more),
                          .has_met_quorum = FIELD_FLAG(json, vote),
                          .database = record_is_database(base(r), known->member.id),
                          .heard_ms = (long long)FIELD_NUMBER(json, heard_ms, -1),
                          .promised = (unsigned long long)FIELD_NUMBER(json, promised_round, 0),
                          .sealed = (unsigned long long)FIELD_NUMBER(json, sealed_round, 0),
                          .postgres = FIELD_TEXT(json, postgres),
                          .timeline = (unsigned)FIELD_NUMBER(json, timeline, 0)};
    m->wal = (struct sealed){.id = known->member.id,
                             .dir = strtoull(FIELD_TEXT(json, dir), NULL, 16),
                             .timeline = m->timeline,
                             .lsn = (lsn_t)FIELD_NUMBER(json, lsn, 0),
                             .wal_term = (uint64_t)FIELD_NUMBER(json, wal_term, 0)};
    m->is_delayed = FIELD_NUMBER(json, delay_ms, 0) > 0;
    m->end_unknown = FIELD_FLAG(json, lsn_unknown);
    /* A server that has lost its vote file may have taken part in failovers that no survivor knows of. */
    if (!m->whole && m->timeline > base(r)->timeline)
        m->wal.wal_term = base(r)->term + (m->timeline - base(r)->timeline);
    m->old_system_id = strtoull(FIELD_TEXT(json, old_system_id), NULL, 16);
    m->timeline_max = (unsigned)FIELD_NUMBER(json, timeline_max, m->timeline);
    m->counted = m->database && m->wal.dir != 0 && in_a_set(base(r), &m->wal);
    r->n++;
}

static int read_survey(struct recovery *r)
{
    size_t i;
    json_t *member;
    const char *id = text_hex(r->cluster.id.b, sizeof r->cluster.id.b);
    if (strcmp(id, FIELD_TEXT(r->survey, cluster_id)) != 0)
        return output_fail(&r->x->out, EXIT_OTHER_CLUSTER, "the member that this command connected to "
                                                           "belongs to another cluster",
                           text("The member belongs to \"%s\", but \"%s\" describes \"%s\".", FIELD_TEXT(r->survey, cluster),
                                r->client.cluster_file, r->cluster.name),
                           NULL);
    if (!read_record(r))
        return output_fail(&r->x->out, EXIT_REFUSED, "the member that this command connected to did not "
                                                     "report its cluster state",
                           "Recovery needs the cluster state, because it replaces the voters listed there.",
                           "Check that the member runs the same pgmesh version as this command.");
    if (record_is_last_term(base(r)))
        return output_fail(&r->x->out, EXIT_REFUSED, "cannot recover: failover is paused permanently",
                           text("%s is being removed from pgmesh's control, and may be accepting writes "
                                "as a standalone server.",
                                cluster_member_name(&r->cluster, base(r)->primary)),
                           "If that server's host is lost, stop all members. Then make a standby the "
                           "standalone primary: run \"pgmesh-member leave MEMBER --as-primary\" on its "
                           "host.");
    r->undecided = FIELD_FLAG(r->survey, undecided);
    r->epoch = (uint32_t)FIELD_NUMBER(r->survey, epoch, 0);
    r->self = FIELD_TEXT(r->survey, self);
    json_array_foreach(FIELD(r->survey, members), i, member) read_member(r, member);
    for (int k = 0; k < r->n; k++)
        if (r->all[k].heard && r->all[k].knows_more)
            return output_fail(
                &r->x->out, EXIT_STALE,
                text("%s has a newer cluster state than %s", r->all[k].m->member.name, r->self),
                "Recovery must start from the newest known state.",
                text("Run this command on that member's host, or specify its socket with "
                     "--control."));
    return EXIT_OK;
}

/* ---- the voters --------------------------------------------------------------------------------------------------------- */

static void add_voter(struct recovery *r, struct remnant *m)
{
    const struct voter *was = record_voter(base(r), m->m->member.id);
    struct voter *v = &r->left.v[r->left.n++];
    m->votes = true;
    if (was) {
        *v = *was;
        return;
    }
    memset(v, 0, sizeof *v);
    v->id = m->m->member.id;
    memcpy(v->site, m->m->member.site, sizeof v->site);
    memcpy(v->key, m->m->member.key, sizeof v->key);
    v->epoch = (uint32_t)base(r)->version + 1; /* higher than any that it may have voted under before */
}

/* Two voters stop when either is down, so one is not readmitted beside a single survivor. */
static void choose_emptied(struct recovery *r)
{
    int n = r->left.n;
    for (int i = 0; i < r->n; i++) {
        struct remnant *m = &r->all[i];
        m->emptied = m->voter && m->heard && !m->whole;
        n += m->emptied;
    }
    for (int i = 0; i < r->n && n == 2; i++)
        r->all[i].emptied = false;
}

/* As named, or all voters that are left. */
static int choose_voters(struct recovery *r)
{
    char *copy = r->voters ? strdup(r->voters) : NULL, *rest = NULL;
    int code = EXIT_OK;
    for (char *name = copy ? strtok_r(copy, ",", &rest) : NULL; name && code == EXIT_OK;
         name = strtok_r(NULL, ",", &rest)) {
        struct remnant *m = find(r, name);
        if (m == NULL || m->m->member.role == ROLE_OBSERVER)
            code = output_fail(&r->x->out, EXIT_UNKNOWN, text("\"%s\" cannot vote", name),
                               m ? "The member is an observer."
                                 : text("Cluster %s has no such member.", r->cluster.name),
                               "List only database servers and witnesses of this cluster in --voters.");
        else if (!m->heard || !m->whole)
            code = output_fail(&r->x->out, EXIT_REFUSED, text("\"%s\" cannot vote", name),
                               m->heard ? "The member has lost its vote file."
                                        : text("The member is not reachable from %s.", r->self),
                               "Remove this member from --voters, and run the command again. After the "
                               "recovery, you can give it a vote with \"pgmesh member vote\".");
        else if (!m->votes && r->left.n < VOTERS_MAX)
            add_voter(r, m);
    }
    free(copy);
    for (int i = 0; i < r->n && r->voters == NULL; i++)
        if (r->all[i].voter && r->all[i].heard && r->all[i].whole)
            add_voter(r, &r->all[i]);
    if (code == EXIT_OK && r->left.n == 0)
        code = output_fail(
            &r->x->out, EXIT_REFUSED, "cannot recover: no reachable member can vote",
            "None of the reachable voters has its vote file.",
            "List reachable witnesses or database servers with --voters, or restore from a backup.");
    r->left.rule = quorum_default_rule(&r->left);
    uint32_t have = 0;
    for (int i = 0; i < r->n; i++)
        if (r->all[i].voter && r->all[i].heard && r->all[i].whole)
            have |= 1u << record_voter_index(base(r), r->all[i].m->member.id);
    r->majority = quorum_reached(&base(r)->voters, have);
    if (r->voters == NULL && !r->majority)
        choose_emptied(r);
    return code;
}

/* ---- the data ----------------------------------------------------------------------------------------------------------- */

static bool usable(const struct recovery *r, const struct remnant *m)
{
    bool counts = r->old.system_id ? m->old_system_id == r->old.system_id : m->wal.dir != 0;
    return m->database && m->heard && counts && m->wal.lsn != 0;
}

/* The primary was lost after a major upgrade, before any standby had been cloned.  The upgrade took the ids of the standbys'
 * directories, so they are given new ones. */
static void choose_old_data(struct recovery *r)
{
    struct reform_old_data *old = &r->old;
    for (int i = 0; i < r->n; i++) {
        struct remnant *m = &r->all[i];
        if (old->system_id == 0 && m->database && m->heard)
            old->system_id = m->old_system_id;
        if (!usable(r, m))
            continue;
        if (m->wal.dir == 0)
            m->wal.dir = keys_random_u64() | 1;
        if (old->timeline_min == 0 || m->timeline < old->timeline_min)
            old->timeline_min = m->timeline;
        if (m->timeline_max > old->timeline_max)
            old->timeline_max = m->timeline_max;
        if (m->wal.id == base(r)->primary)
            r->primary = m;
        else
            sync_set_add(&old->holders, m->wal.id, m->wal.dir);
        if (r->most == NULL || m->wal.lsn > r->most->wal.lsn)
            r->most = m;
    }
    r->behind = -1;
    if (r->most != NULL && r->majority && r->voters == NULL)
        r->left = base(r)->voters;
}

/* The cluster state in a vote file is as old as its owner's last stop, whatever role that member had.  It is known to have been
 * current since then only if a survivor has heard a quorum, or if the voters that were not heard cannot decide alone. */
static bool may_be_superseded(const struct recovery *r)
{
    uint32_t unheard = (1u << base(r)->voters.n) - 1;
    for (const struct remnant *m = r->all; m < r->all + r->n; m++) {
        if (m->heard && m->has_met_quorum)
            return false;
        if (m->voter && m->heard_ms >= 0 && m->whole)
            unheard &= ~(1u << record_voter_index(base(r), m->m->member.id));
    }
    return quorum_reached(&base(r)->voters, unheard);
}

static int choose_data(struct recovery *r)
{
    struct sealed seals[MEMBERS_MAX] = {0};
    size_t n = 0;
    long long told = -1;
    bool lacks_server = false, has_silent_server = false;
    for (int i = 0; i < r->n; i++) {
        const struct remnant *m = &r->all[i];
        if (m->m->member.id == base(r)->primary && m->wal.lsn)
            told = (long long)m->wal.lsn;
        if (m->database && m->heard && m->end_unknown && (m->wal.dir != 0 || !m->whole))
            r->unread = m;
        has_silent_server |= m->database && !m->heard;
        lacks_server |= m->database && !usable(r, m);
        if (m->votes && dir_is_log(m->wal.dir)) /* The election copies what only its log has. */
            seals[n++] = m->wal;
        if (!usable(r, m))
            continue;
        seals[n++] = m->wal;
        if (r->most == NULL || sealed_cmp(&m->wal, &r->most->wal) > 0)
            r->most = m;
    }
    r->complete = r->most && !r->unread && r->most->wal.wal_term <= base(r)->term && seals_suffice(base(r), seals, n);
    r->may_be_stale = lacks_server && may_be_superseded(r);
    r->may_discard = r->may_be_stale && has_silent_server;
    r->behind = r->most && told >= 0 ? told - (long long)r->most->wal.lsn : -1;
    if (r->behind < 0 && r->most && told >= 0)
        r->behind = 0;
    if (r->most == NULL)
        choose_old_data(r);
    if (r->most == NULL)
        return output_fail(&r->x->out, EXIT_REFUSED,
                           "cannot recover: no database server with data is reachable",
                           "No reachable database server has a data directory with a known WAL position.",
                           "Start a database server's service (PostgreSQL itself can be down), or restore "
                           "from a backup.");
    return EXIT_OK;
}

/* Refuses with the advice to wait, if a server whose data would count has not reported its WAL position yet. */
static int await_recovery(struct recovery *r)
{
    for (const struct remnant *m = r->all; m < r->all + r->n && !r->complete && !r->loss && !r->dry; m++) {
        bool has_commits = m->database && (m->counted || m->m->member.id == base(r)->primary);
        if (!usable(r, m) && status_warnings_is_recovering(m->heard, has_commits, m->postgres))
            return output_fail(&r->x->out, EXIT_REFUSED,
                               text("cannot recover yet: %s is starting or recovering", m->m->member.name),
                               "It may have commits that the other servers lack.",
                               "Nothing was changed. Run the command again when that server is up.");
    }
    return EXIT_OK;
}

static int choose_primary(struct recovery *r)
{
    int code = await_recovery(r);
    if (code != EXIT_OK)
        return code;
    const struct remnant *m = r->to ? find(r, r->to) : r->most;
    if (r->to && (m == NULL || !usable(r, m)))
        return output_fail(&r->x->out, EXIT_UNKNOWN, text("\"%s\" cannot be primary", r->to),
                           "The new primary must be a reachable database server that has data.", NULL);
    if ((!r->complete && r->old.system_id == 0) || (r->loss && r->to))
        r->primary = m;
    if (r->primary != NULL && r->primary->is_delayed)
        return output_fail(&r->x->out, EXIT_REFUSED,
                           text("cannot recover yet: %s is a delayed standby", r->primary->m->member.name),
                           "The cluster would continue with its data, but could not promote it.",
                           "Nothing was changed. Remove \"delay\" and any \"candidate = off\" from its "
                           "node.conf, reload the member, and run the command again.");
    if (r->old.system_id != 0 && r->primary != NULL)
        memset(&r->old.holders, 0, sizeof r->old.holders);
    if (r->old.system_id != 0 && !r->loss && !r->dry)
        return output_fail(&r->x->out, EXIT_REFUSED,
                           "the surviving servers have only data from before the major upgrade",
                           "Everything written since the upgrade would be lost.",
                           "Nothing was changed. Use --dry-run to see what is left. To accept the loss, "
                           "which cannot be undone, run the command again with --allow-data-loss.");
    if (r->complete && r->may_discard && !r->loss && !r->dry)
        return output_fail(&r->x->out, EXIT_REFUSED, "the surviving servers may lack acknowledged commits",
                           "No survivor has heard a quorum since it started, so the cluster may have gone on while "
                           "the survivors were down.",
                           "Nothing was changed. Start one of the lost members if you can, or accept the possible "
                           "loss with --allow-data-loss.");
    if (!r->complete && !r->loss && !r->dry)
        return output_fail(&r->x->out, EXIT_REFUSED, "the surviving servers may lack acknowledged commits",
                           r->unread ? text("The end of the WAL of %s is unknown.", r->unread->m->member.name)
                           : r->behind > 0
                               ? text("The WAL of %s ends %s before the last position that %s reported.",
                                      m->m->member.name, text_bytes(r->behind),
                                      cluster_member_name(&r->cluster, base(r)->primary))
                               : "Too few standbys are left to prove that they have every "
                                 "acknowledged commit.",
                           "Nothing was changed. Use --dry-run for details. To accept the possible loss, "
                           "which cannot be undone, run the command again with --allow-data-loss.");
    return EXIT_OK;
}

int recover_judge(struct recovery *r)
{
    int code = read_survey(r);
    if (code == EXIT_OK && base(r)->system_id == 0)
        code = output_fail(&r->x->out, EXIT_REFUSED, "cannot recover: the cluster has no data yet",
                           "Its first primary has never accepted writes.", "Create it again with \"pgmesh init\".");
    if (code == EXIT_OK)
        code = choose_voters(r);
    if (code == EXIT_OK)
        code = choose_data(r);
    if (code == EXIT_OK)
        code = choose_primary(r);
    return code;
}

const char *recover_silent(const struct recovery *r)
{
    static char list[MEMBERS_MAX * (NAME_SIZE + 2)];
    size_t n = 0;
    list[0] = '\0';
    for (int i = 0; i < r->n; i++) {
        const struct remnant *m = &r->all[i];
        if (m->heard || !(m->voter || m->database))
            continue;
        n += (size_t)snprintf(list + n, sizeof list - n, "%s%s", n ? "," : "", m->m->member.name);
    }
    return list;
}
