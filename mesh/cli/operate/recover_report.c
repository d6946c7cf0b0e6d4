/* recover_report.c: what is left, what may be lost, who must be dead, who decides from now on. */

#include "mesh/cli/operate/recover.h"
#include "mesh/io/system/json_fields.h"

static const struct record *base(const struct recovery *r)
{
    return &r->base.proposal.record;
}

static const char *name_of(const struct recovery *r, member_id id)
{
    return id == MEMBER_NONE ? "nobody" : cluster_member_name(&r->cluster, id);
}

/* "ANY 1 (db2, db3)" */
static const char *set_text(const struct recovery *r, const struct sync_set *s)
{
    char names[SYNC_MAX * (NAME_SIZE + 2)] = "";
    size_t n = 0;
    if (s->n == 0)
        return "nobody";
    for (int i = 0; i < s->n; i++)
        n += (size_t)snprintf(names + n, sizeof names - n, "%s%s", i ? ", " : "", name_of(r, s->m[i].id));
    return text("ANY %u (%s)", s->k, names);
}

static const char *sync_text(const struct recovery *r)
{
    const struct record *b = base(r);
    if (b->durability == DURABILITY_ASYNC)
        return "nobody (async)";
    return b->joint ? text("%s and %s", set_text(r, &b->sync[0]), set_text(r, &b->sync[1]))
                    : set_text(r, &b->sync[0]);
}

static const char *voters_text(const struct recovery *r)
{
    static char names[VOTERS_MAX * (NAME_SIZE + 2)];
    size_t n = 0;
    for (int i = 0; i < r->left.n; i++)
        n +=
            (size_t)snprintf(names + n, sizeof names - n, "%s%s", i ? ", " : "", name_of(r, r->left.v[i].id));
    return names;
}

static const char *list_emptied(const struct recovery *r)
{
    const char *names = "";
    for (int i = 0; i < r->n; i++)
        if (r->all[i].emptied)
            names = text("%s%s%s", names, *names ? ", " : "", r->all[i].m->member.name);
    return names;
}

/* ---- the table ---------------------------------------------------------------------------------------------------------- */

static void wal_cells(struct table *t, const struct recovery *r, const struct remnant *m)
{
    if (!m->database || m->wal.lsn == 0) {
        for (int i = 0; i < 4; i++)
            table_cell(t, TONE_FAINT, "\u2013");
        return;
    }
    table_cell(t, TONE_PLAIN, "%s", *m->postgres ? m->postgres : "\u2013");
    table_cell(t, TONE_PLAIN, "%u", m->timeline);
    table_cell(t, m == r->most ? TONE_GOOD : TONE_PLAIN, "%s", m->end_unknown ? "unknown" : text_lsn(m->wal.lsn));
    table_cell(t, TONE_PLAIN, "%s", m->counted ? "yes" : "\u2013");
}

static void members_table(struct recovery const *r)
{
    static const struct column columns[] = {
        {"MEMBER", 0, false},  {"HEARD", 0, false},  {"VOTER", 1, false},    {"VOTE FILE", 1, false},
        {"PROMISED", 4, true}, {"SEALED", 4, true},  {"POSTGRES", 2, false}, {"TL", 2, true},
        {"LSN", 0, false},     {"SYNC", 3, false}};
    struct table t = table_open(columns, (int)(sizeof columns / sizeof *columns));
    for (int i = 0; i < r->n; i++) {
        const struct remnant *m = &r->all[i];
        if (m->m->member.role == ROLE_OBSERVER)
            continue;
        table_cell(&t, m->heard ? TONE_STRONG : TONE_BAD, "%s", m->m->member.name);
        if (m->heard)
            table_cell(&t, TONE_GOOD, "yes");
        else
            table_cell(&t, TONE_BAD, "%s",
                       m->heard_ms < 0 ? "never" : text("%s ago", text_duration(m->heard_ms)));
        table_cell(&t, TONE_PLAIN, "%s", m->voter ? "yes" : "\u2013");
        table_cell(&t, m->whole ? TONE_PLAIN : TONE_BAD, "%s",
                   !m->heard  ? "\u2013"
                   : m->whole ? "intact"
                              : "lost");
        table_cell(&t, TONE_PLAIN, "%s", m->promised ? text("%llu", m->promised) : "\u2013");
        table_cell(&t, TONE_PLAIN, "%s", m->sealed ? text("%llu", m->sealed) : "\u2013");
        wal_cells(&t, r, m);
    }
    table_print(&((struct recovery *)r)->x->out, &t);
}

/* ---- sentences ------------------------------------------------------------------------------------------------------------ */

static void tell_loss(const struct recovery *r)
{
    struct output *o = &r->x->out;
    const char *primary = name_of(r, base(r)->primary);
    if (r->old.system_id != 0) {
        output_tone(o, TONE_BAD, 2,
                    "Loss: only data from before the major upgrade is left. The cluster returns to that "
                    "version, and everything written since the upgrade is lost.");
        return;
    }
    if (r->unread) {
        output_tone(o, TONE_BAD, 2, "Loss: unknown, because %s has not been able to read the end of its WAL.",
                    r->unread->m->member.name);
        return;
    }
    if (r->complete && r->may_be_stale) {
        output_tone(o, TONE_BAD, 2,
                    "Loss: unknown, because no survivor has heard a quorum since it started. If the cluster went on "
                    "while the survivors were down, the commits of that time are missing.");
        return;
    }
    if (r->complete && base(r)->durability == DURABILITY_ASYNC)
        output_tone(o, TONE_WARN, 2,
                    "Loss: durability is async, so the last commits that %s acknowledged may be missing.",
                    primary);
    else if (r->complete)
        output_tone(
            o, TONE_WARN, 2,
            "Loss: none of the synchronous commits up to the last contact with the lost members. If they ran on "
            "after that, all later commits are missing, so compare the times above with the time at which they "
            "failed. Commits with synchronous_commit = local or off may be missing in any case.");
    else
        output_tone(o, TONE_BAD, 2,
                    "Loss: acknowledged commits may be missing, because they may have reached only the lost "
                    "servers.");
    if (r->behind > 0)
        output_text(o, 2, "The WAL of %s ends %s before the last position that %s reported.",
                    r->most->m->member.name, text_bytes(r->behind), primary);
    else if (r->behind == 0)
        output_text(o, 2, "%s has all WAL up to the last position that %s reported.", r->most->m->member.name,
                    primary);
    else
        output_text(o, 2, "The last WAL position of %s is not known to this member.", primary);
}

static void tell_dead(const struct recovery *r)
{
    const char *silent = recover_silent(r);
    if (*silent == '\0')
        return;
    output_tone(
        &r->x->out, TONE_WARN, 2,
        "These members must be down: %s. pgmesh cannot distinguish a lost member from one that is cut off "
        "and still running. If they are still acknowledging writes, those writes will be discarded. Power "
        "them off or disconnect them, and keep them off until they can reach the surviving members.",
        silent);
}

void recover_report(const struct recovery *r)
{
    struct output *o = &r->x->out;
    const struct record *b = base(r);
    output_text(o, 2, "recovery of cluster %s, as %s sees it", r->cluster.name, r->self);
    output_blank(o);
    members_table(r);
    output_blank(o);
    if (r->majority && r->old.system_id == 0)
        output_tone(
            o, TONE_BAD, 2,
            "A majority of the voters was reachable in the last few seconds, so recovery is not "
            "needed and would be refused.");
    output_text(o, 2,
                "Last known cluster state: version %llu, term %llu, primary %s, commits acknowledged by "
                "%s%s.",
                (unsigned long long)b->version, (unsigned long long)b->term, name_of(r, b->primary),
                sync_text(r), r->undecided ? "; this version may not have been accepted by a quorum" : "");
    output_text(o, 2, "%s has the most WAL%s: timeline %u, %s.", r->most->m->member.name,
                r->unread ? " that is known" : "", r->most->timeline, text_lsn(r->most->wal.lsn));
    tell_loss(r);
    tell_dead(r);
    if (r->old.system_id != 0 && voters_equal(&r->left, &b->voters))
        output_text(o, 2, "The voters remain unchanged.");
    else if (*list_emptied(r))
        output_text(o, 2,
                    "After the recovery, the voters are: %s. These members have lost their vote files, and are "
                    "then readmitted: %s.",
                    voters_text(r), list_emptied(r));
    else
        output_text(o, 2,
                    "After the recovery, the voters are: %s%s%s. Add more voters as soon as they are "
                    "available: pgmesh member vote MEMBER on.",
                    voters_text(r), r->left.n == 1 ? " (a single voter)" : "",
                    r->left.n == 2 ? ", and both are required for a quorum" : "");
    if (r->primary)
        output_text(o, 2, "The cluster continues with the data of %s; anything that it lacks is lost.",
                    r->primary->m->member.name);
}

json_t *recover_json(const struct recovery *r)
{
    const struct record *b = base(r);
    json_t *out = json_pack(
        "{s:s,s:s,s:s,s:I,s:I,s:s,s:s,s:b,s:s,s:I,s:s,s:b,s:o}", "cluster", r->cluster.name, "command",
        "recover", "asked", r->self, "version", (json_int_t)b->version, "term", (json_int_t)b->term,
        "primary", name_of(r, b->primary), "confirmed_by", sync_text(r), "undecided", (int)r->undecided,
        "most_wal", r->most->m->member.name, "lsn", (json_int_t)r->most->wal.lsn, "silent", recover_silent(r),
        "complete", r->complete && !r->may_be_stale, "behind_bytes", json_number_or_null(r->behind));
    json_t *voters = json_array();
    for (int i = 0; i < r->left.n; i++)
        json_array_append_new(voters, json_string(name_of(r, r->left.v[i].id)));
    json_object_set_new(out, "voters", voters);
    json_t *readmitted = json_array();
    for (int i = 0; i < r->n; i++)
        if (r->dry ? r->all[i].emptied : r->all[i].readmitted)
            json_array_append_new(readmitted, json_string(r->all[i].m->member.name));
    json_object_set_new(out, "readmitted", readmitted);
    json_object_set_new(out, "majority", json_boolean(r->majority));
    json_object_set_new(out, "undoes_upgrade", json_boolean(r->old.system_id != 0));
    json_object_set(out, "members", FIELD(r->survey, members));
    return out;
}
