/* amend.c: an operator's changes of the record: durability, sites, databases, voters (docs/protocol.md, "The
 * voters").
 *
 *   refused, or AMEND: wait for the moment -> propose -> decided -> NONE
 *
 * One change at a time, by the primary, under its lease; what the record may look like afterwards is checked by every
 * acceptor (policy/record.c).  Here stands what would be legal and yet stop the cluster, which is refused, and what has to
 * come first, which is waited for:
 *
 *   async -> sync, strict   the sync set: PostgreSQL waits for it, then one record names it together with the durability
 *   commits on two sites    the sync set, in the same way: under strict they would wait without it
 *   a database goes         no sync set lists it any more
 *   a voter comes or goes   a lease has passed since the voters last changed: the guard may hold a deadline that a quorum
 *                           of the voters before granted, and quorums are sure to meet over one change only */
#include "mesh/core/commands/amend.h"

#include "mesh/core/state/log_view.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/operation.h"
#include "mesh/core/consensus/proposer.h"
#include "mesh/core/primary/two_sites.h"
#include "mesh/core/primary/syncset.h"
#include "mesh/core/commands/schedule.h"

#include <stdio.h>
#include <string.h>

/* Why not, for the answer. */
struct bar {
    enum answer_code code;
    const char *hint;
    char detail[TEXT_SIZE * 2];
};

/* ---- the record as ordered --------------------------------------------------------------------------------------------- */

static void voter_add(const struct core *c, struct record *r, member_id id)
{
    const struct member *m = member_of(c, id);
    struct voter *v = &r->voters.v[r->voters.n++];
    memset(v, 0, sizeof *v);
    v->id = id;
    memcpy(v->site, m->site, sizeof v->site);
    memcpy(v->key, m->key, sizeof v->key);
    v->epoch = (uint32_t)r->version; /* higher than any that this member may have voted under before */
}

static void voter_drop(struct record *r, member_id id)
{
    int i = record_voter_index(r, id);
    if (i < 0)
        return;
    for (r->voters.n--; i < r->voters.n; i++)
        r->voters.v[i] = r->voters.v[i + 1];
    memset(&r->voters.v[i], 0, sizeof r->voters.v[i]);
}

static void database_drop(struct record *r, member_id id)
{
    if (!record_is_database(r, id))
        return;
    schedule_drop_id(r->databases, &r->n_databases, id);
    if (r->switchover_from != id && r->switchover_to != id)
        return;
    r->switchover_from = r->switchover_to = MEMBER_NONE; /* left over: none is under way */
    r->switchover_deadline_ms = 0;
}

static bool of_sites(enum command_kind kind)
{
    return kind == COMMAND_SITES_TWO || kind == COMMAND_SITES_ONE;
}

/* The decided record with the change that the command asks for; barred() has found it possible. */
static struct record amended(const struct core *c, const struct command *m)
{
    struct record r = *decided(c);
    enum durability d;
    r.version++;
    if (durability_ordered(m->kind, &d))
        r.durability = d;
    if (of_sites(m->kind))
        r.commit_sites = m->kind == COMMAND_SITES_TWO ? 2 : 0;
    if (m->kind == COMMAND_DATABASE_ADD)
        r.databases[r.n_databases++] = m->target;
    if (m->kind == COMMAND_VOTE_GIVE)
        voter_add(c, &r, m->target);
    if (m->kind == COMMAND_VOTE_TAKE || m->kind == COMMAND_MEMBER_REMOVE)
        voter_drop(&r, m->target);
    if (m->kind == COMMAND_MEMBER_REMOVE)
        database_drop(&r, m->target);
    if (m->kind == COMMAND_MEMBER_REMOVE)
        schedule_forget_member(&r, m->target);
    if (schedule_is_ordered_by(m->kind))
        schedule_amend(c, m, &r);
    return r;
}

/* Does the decided record say so already? */
static bool fulfilled(const struct core *c, const struct command *m)
{
    const struct record *r = decided(c);
    bool votes = record_voter(r, m->target) != NULL, database = record_is_database(r, m->target);
    enum durability d;
    if (durability_ordered(m->kind, &d))
        return r->durability == d;
    if (of_sites(m->kind))
        return (r->commit_sites == 2) == (m->kind == COMMAND_SITES_TWO);
    if (schedule_is_ordered_by(m->kind))
        return schedule_is_fulfilled(c, m);
    if (m->kind == COMMAND_DATABASE_ADD)
        return database;
    if (m->kind == COMMAND_VOTE_GIVE)
        return votes;
    return !votes && (m->kind == COMMAND_VOTE_TAKE || !database);
}

/* ---- what is refused ---------------------------------------------------------------------------------------------------- */

static bool bars(struct bar *b, enum answer_code code, const char *hint)
{
    b->code = code;
    b->hint = hint;
    return true;
}

/* It is heard, and knows what is decided. */
static bool level(const struct core *c, int i)
{
    return i == c->self_index || (i >= 0 && peer_fresh(c, i, span_ms(c->set.lease_ms)) &&
                                  ballot_cmp(c->peers[i].beat.decided, decided_ballot(c)) == 0);
}

static bool lost(const struct core *c, int i)
{
    return i == c->self_index ? c->disk.lost : i >= 0 && c->peers[i].beat.lost;
}

/* Heard, and voting; or, for one that shall vote, level with us and granting what we ask for. */
static bool answers(const struct core *c, member_id id)
{
    int i = member_index(c, id);
    if (!record_voter(decided(c), id))
        return level(c, i) && !lost(c, i);
    if (i == c->self_index)
        return may_vote(c);
    return i >= 0 && peer_fresh(c, i, span_ms(c->set.lease_ms)) && c->peers[i].beat.votes;
}

static bool voters_barred(const struct core *c, const struct voters *want, struct bar *b)
{
    uint32_t have = 0;
    int n = 0;
    for (int i = 0; i < want->n; i++)
        if (answers(c, want->v[i].id)) {
            have |= 1u << i;
            n++;
        }
    if (want->n && quorum_reached(want, have))
        return false;
    snprintf(b->detail, sizeof b->detail, "After this change the number of voters would be %d, with %d "
                                          "reachable and able to vote. That is too few for a quorum.",
             want->n, n);
    return bars(b, want->n ? ANSWER_TOO_FEW_VOTERS : ANSWER_LAST_VOTER,
                "Start the unreachable voters first, or give a vote to other running members.");
}

static bool vote_barred(const struct core *c, const struct command *m, struct bar *b)
{
    const struct member *who = member_of(c, m->target);
    if (who->role != ROLE_DATABASE && who->role != ROLE_WITNESS)
        return bars(b, ANSWER_NEVER_VOTES, "");
    if (decided(c)->voters.n == VOTERS_MAX) {
        snprintf(b->detail, sizeof b->detail, "The maximum is %d.", VOTERS_MAX);
        return bars(b, ANSWER_TOO_MANY_VOTERS, "Remove the vote of another member first, with \"pgmesh "
                                               "member vote MEMBER off\".");
    }
    int i = member_index(c, m->target);
    if (level(c, i))
        return false; /* one that lost its store needs a vote before it can be admitted to it */
    snprintf(b->detail, sizeof b->detail, "%s",
             peer_fresh(c, i, span_ms(c->set.lease_ms))
                 ? "The member does not have the latest cluster state yet."
                 : "The primary cannot reach the member.");
    return bars(b, ANSWER_MEMBER_UNFIT,
                "Try again when \"pgmesh status\" has shown the member as up for a few seconds.");
}

static bool durability_barred(const struct core *c, const struct command *m, struct bar *b)
{
    const struct record *r = decided(c);
    struct fitness fit = syncset_assess_streaming(c, MEMBER_NONE);
    int streaming = (int)fit.copies;
    int needed = m->kind == COMMAND_STRICT ? c->set.sync_standbys : m->kind == COMMAND_SYNC ? 1 : 0;
    if (m->kind != COMMAND_ASYNC && r->durability == DURABILITY_STRICT)
        return false; /* weaker */
    if (m->kind == COMMAND_STRICT && r->commit_sites == 2 && fit.sites < 2)
        return bars(b, ANSWER_NO_STANDBY_ELSEWHERE,
                    "Commits must reach two sites, so strict mode would block them all. Start a standby in "
                    "another site first, or run \"pgmesh durability sites 1\".");
    if (streaming >= needed || (c->log_news.n > 0 && c->log_news.of[0].stands_in))
        return false;
    snprintf(b->detail, sizeof b->detail, "Only %d standby%s streaming from the primary, but %d %s "
                                          "required to acknowledge each commit.",
             streaming, streaming == 1 ? " is" : "s are", needed, needed == 1 ? "is" : "are");
    return bars(b, ANSWER_TOO_FEW_STANDBYS, "\"pgmesh status\" shows the state of each standby.");
}

static bool sites_barred(const struct core *c, const struct command *m, struct bar *b)
{
    if (m->kind == COMMAND_SITES_ONE)
        return false;
    if (decided(c)->durability == DURABILITY_ASYNC)
        return bars(b, ANSWER_SITES_ASYNC,
                    "Commits can be required to reach two sites only in sync or strict mode. Run \"pgmesh "
                    "durability sync\" first.");
    const char *hint = two_sites_explain_unread(c, b->detail, sizeof b->detail);
    if (hint != NULL)
        return bars(b, ANSWER_SITES_UNKNOWN, hint);
    return syncset_assess_streaming(c, MEMBER_NONE).sites < 2 &&
           bars(b, ANSWER_NO_STANDBY_ELSEWHERE, "\"pgmesh status\" shows the state of each standby.");
}

static bool listed(const struct record *r, member_id id)
{
    return sync_set_find(&r->sync[0], id) || (r->joint && sync_set_find(&r->sync[1], id));
}

static bool last_base_barred(const struct core *c, member_id id, struct bar *b)
{
    member_id base;
    if (!log_view_find_last_base(c, &base) || base != id)
        return false;

    snprintf(b->detail, sizeof b->detail,
             "Writes would stop, because only that server's data could replay the witness log.");
    return bars(b, ANSWER_TOO_FEW_STANDBYS_LEFT, LOG_VIEW_BASE_HINT);
}

static bool removal_barred(const struct core *c, const struct command *m, struct bar *b)
{
    const struct record *r = decided(c);
    struct record want = amended(c, m);
    bool votes = record_voter(r, m->target) != NULL;
    if (m->target == r->primary)
        return bars(b,
                    m->kind == COMMAND_VOTE_TAKE ? ANSWER_IS_PRIMARY_VOTE
                                                 : ANSWER_IS_PRIMARY,
                    "Switch over to another database server first.");
    if (votes && voters_barred(c, &want.voters, b))
        return true;
    if (r->durability == DURABILITY_STRICT && record_is_database(r, m->target) &&
        !record_is_database(&want, m->target) && want.n_databases <= c->set.sync_standbys) {
        snprintf(b->detail, sizeof b->detail,
                 "Durability is strict, and each commit waits for %u of the standbys.",
                 (unsigned)c->set.sync_standbys);
        return bars(b, ANSWER_TOO_FEW_STANDBYS_LEFT,
                    "Add another database server first, or run \"pgmesh durability sync\".");
    }
    if (m->kind == COMMAND_VOTE_TAKE || r->durability == DURABILITY_ASYNC)
        return false;
    if (!listed(r, m->target))
        return last_base_barred(c, m->target, b);

    struct fitness rest = syncset_assess_streaming(c, m->target);
    if (r->durability == DURABILITY_STRICT && rest.sites < r->commit_sites)
        return bars(b, ANSWER_NO_STANDBY_ELSEWHERE_LEFT,
                    "Add a database server in another site first, or run \"pgmesh durability sites 1\".");
    int needed = r->durability == DURABILITY_STRICT ? c->set.sync_standbys : 1;
    if ((int)rest.copies >= needed)
        return false;
    return bars(b, ANSWER_NO_STANDBY_LEFT,
                "Add another database server first, or run \"pgmesh durability async\".");
}

/* What stands in the way now, and would not go away by itself. */
static bool barred(const struct core *c, const struct command *m, struct bar *b)
{
    const struct member *who = member_of(c, m->target);
    enum durability d;
    memset(b, 0, sizeof *b);
    if (durability_ordered(m->kind, &d))
        return durability_barred(c, m, b);
    if (of_sites(m->kind))
        return sites_barred(c, m, b);
    if (schedule_is_ordered_by(m->kind)) {
        b->code = schedule_barred(c, m, b->detail, sizeof b->detail, &b->hint);
        return b->code != ANSWER_NONE;
    }
    if (m->kind == COMMAND_VOTE_TAKE || m->kind == COMMAND_MEMBER_REMOVE)
        return removal_barred(c, m, b);
    if (who == NULL)
        return bars(b, ANSWER_MEMBER_UNKNOWN,
                    "A newly added member takes up to a second to become known to all members. Try again.");
    if (m->kind == COMMAND_DATABASE_ADD) {
        if (who->role != ROLE_DATABASE)
            return bars(b, ANSWER_MEMBER_NOT_DATABASE, "");
        return decided(c)->n_databases == DATABASES_MAX && bars(b, ANSWER_TOO_MANY_DATABASES, "");
    }
    if (vote_barred(c, m, b))
        return true;
    struct record want = amended(c, m);
    return voters_barred(c, &want.voters, b);
}

/* ---- step by step -------------------------------------------------------------------------------------------------------- */

/* What has to come first, or NULL.  The guard's deadline was told under the voters of then; no grant is longer than the
 * longest lease. */
static const char *awaited(const struct core *c, const struct command *m)
{
    const struct record *r = decided(c);
    instant passed = instant_add(c->judged.voters_changed, span_ms(c->disk.lease_ms_max));
    enum durability d;
    bool durability = durability_ordered(m->kind, &d);
    bool of_voters = m->kind == COMMAND_VOTE_GIVE || record_voter(r, m->target) != NULL;
    if (schedule_is_ordered_by(m->kind))
        return c->disk.has_own || c->proposer.phase != PROPOSER_IDLE ? "another change is in progress" : NULL;
    if (!durability && m->kind != COMMAND_DATABASE_ADD && of_voters && !instant_due_all(c->now, passed))
        return "the voters were changed too recently";
    bool ends_log = m->kind == COMMAND_VOTE_TAKE && m->target == record_find_witness(r);
    if ((m->kind == COMMAND_MEMBER_REMOVE || ends_log) && listed(r, m->target))
        return "the member is still a synchronous standby";
    if (durability && m->kind != COMMAND_ASYNC && r->joint)
        return "the synchronous standbys are changing";
    if (durability && m->kind != COMMAND_ASYNC && r->durability == DURABILITY_ASYNC)
        return "the synchronous standbys are not chosen yet"; /* syncset.c proposes it, durability and all */
    bool two = m->kind == COMMAND_SITES_TWO || (m->kind == COMMAND_STRICT && r->commit_sites == 2);
    if (two && (r->joint || !two_sites_in_force(c)))
        return "no standby in another site is synchronous yet"; /* syncset.c forms that set first */
    if (m->kind == COMMAND_STRICT && r->sync[0].k < c->set.sync_standbys)
        return "there are too few synchronous standbys";
    return c->disk.has_own || c->proposer.phase != PROPOSER_IDLE ? "another change is in progress" : NULL;
}

static const enum answer_code done_answers[COMMAND_LAST + 1] = {
    [COMMAND_ASYNC] = ANSWER_DURABILITY_ASYNC,
    [COMMAND_SYNC] = ANSWER_DURABILITY_SYNC,
    [COMMAND_STRICT] = ANSWER_DURABILITY_STRICT,
    [COMMAND_DATABASE_ADD] = ANSWER_DATABASE_ADDED,
    [COMMAND_VOTE_GIVE] = ANSWER_VOTE_GIVEN,
    [COMMAND_VOTE_TAKE] = ANSWER_VOTE_TAKEN,
    [COMMAND_MEMBER_REMOVE] = ANSWER_MEMBER_REMOVED,
    [COMMAND_SITES_TWO] = ANSWER_SITES_TWO,
    [COMMAND_SITES_ONE] = ANSWER_SITES_ONE,
    [COMMAND_SWITCHOVER_AT] = ANSWER_PLANNED,
    [COMMAND_RESTART] = ANSWER_PLANNED,
    [COMMAND_RESTART_PENDING] = ANSWER_PLANNED,
    [COMMAND_CANCEL] = ANSWER_PLAN_CANCELLED,
    [COMMAND_REST] = ANSWER_MAINTENANCE_BEGUN,
    [COMMAND_REST_END] = ANSWER_MAINTENANCE_ENDED,
};

/* A vote whose owner has lost its store counts for every quorum and is never given: its admission follows at once. */
static void amend_done(struct core *c, const struct command *m, const char *detail)
{
    if (m->kind == COMMAND_VOTE_GIVE && lost(c, member_index(c, m->target)))
        operation_readmit(c);
    else
        operation_finish(c, true, done_answers[m->kind], detail, "");
}

void amend(struct core *c, const struct command *m, member_id from)
{
    struct bar b;
    operation_begin(c, OPERATION_AMEND, m, from);
    if (fulfilled(c, m))
        amend_done(c, m, "No change was needed.");
    else if (barred(c, m, &b))
        operation_finish(c, false, b.code, b.detail, b.hint);
}

void amend_drive(struct core *c)
{
    const struct command m = c->operation.command;
    struct bar b;
    if (decided(c)->term != m.term || !is_primary(c)) {
        operation_finish(c, false, ANSWER_OTHER_TOOK_OVER,
                         "The primary changed while the command was running, so the command may not have "
                         "taken effect.",
                         "Check \"pgmesh status\", and run the command again if necessary.");
        return;
    }
    if (fulfilled(c, &m)) {
        amend_done(c, &m, schedule_warning(c, m.kind));
        return;
    }
    const char *first = awaited(c, &m);
    if (instant_elapsed_most(c->now, c->operation.started).ns > span_ms(c->set.switchover_timeout_ms).ns) {
        snprintf(b.detail, sizeof b.detail, "The change is delayed because %s.",
                 first ? first : "too few voters respond");
        operation_finish(c, false, ANSWER_CHANGE_NOT_MADE_IN_TIME, b.detail,
                         "The change may still take effect. Check \"pgmesh status\".");
        return;
    }
    if (first || !lease_held(c))
        return;
    if (barred(c, &m, &b)) {
        operation_finish(c, false, b.code, b.detail, b.hint);
        return;
    }
    struct record want = amended(c, &m);
    const char *why = "";
    if (record_classify(decided(c), &want, &why) !=
        CHANGE_KEEP) { /* written down as our own, it would never be decided */
        operation_finish(c, false, ANSWER_RECORD_ILLEGAL, why, "");
        return;
    }
    propose_change(c, &want);
}
