/* upgrade.c: executes a major upgrade of PostgreSQL, a restore, or the rollback of either
 * (docs/internals/membership.md, "A major upgrade").
 *
 * Under GOAL_UPGRADE, the primary stops PostgreSQL cleanly and prepares the new data beside the old.  If that
 * fails or the agent dies, the primary starts again on the old data.  Otherwise it proposes a cluster state with
 * the new system identifier, and keeps PostgreSQL stopped until the voters have decided.
 *
 * The primary keeps its lease throughout, so if its host dies, an ordinary failover promotes a standby with the
 * old data.  Once the new cluster state is decided, no old data directory can take part in an election, be
 * followed by a standby or serve clients. */
#include "mesh/core/commands/upgrade.h"

#include "mesh/core/state/members.h"
#include "mesh/core/state/notice.h"
#include "mesh/core/state/operation.h"
#include "mesh/core/state/restore.h"
#include "mesh/core/consensus/proposer.h"

#include <stdio.h>
#include <string.h>

/* Returns the system identifier that the root key last authorized to replace the current one, or 0 if there is
 * none. */
static uint64_t allowed_next(const struct core *c)
{
    for (int i = c->renewals.n; i-- > 0;)
        if (c->renewals.r[i].from == decided(c)->system_id)
            return c->renewals.r[i].to;
    return 0;
}

/* Returns a voter or database server that prevents the upgrade, and sets *code and *why.  Such a member is
 * unreachable, runs too old a version, or lacks the root key's authorization.  Returns NULL if there is none. */
static const struct member *left_behind(const struct core *c, bool restore, enum answer_code *code,
                                        const char **why)
{
    for (int i = 0; i < c->n_members; i++) {
        const struct member *m = &c->members[i];
        const struct peer *p = &c->peers[i];
        bool matters = record_voter(decided(c), m->id) || record_is_database(decided(c), m->id);
        if (i == c->self_index || m->revoked || !matters)
            continue;

        *code = ANSWER_UPGRADE_MEMBERS;
        *why = "The member is not reachable.";
        if (!peer_fresh(c, i, span_ms(4 * (int64_t)c->set.lease_ms)))
            return m;

        *why = restore ? "The member's pgmesh version does not support restores."
                       : "The member's pgmesh version does not support major upgrades.";
        if (p->beat.roster_reads < (restore ? ROSTER_READS_RESTORE : ROSTER_READS_DATA))
            return m;

        *code = ANSWER_UPGRADE_UNHEARD;
        *why = "The member has not received the upgrade authorization yet.";
        if (p->beat.roster != c->roster.digest)
            return m;
    }
    return NULL;
}

void upgrade_begin(struct core *c, const struct command *m, member_id from)
{
    enum answer_code code = ANSWER_NONE;
    const char *why = "";
    const struct member *behind = left_behind(c, command_is_restore(m), &code, &why);
    char detail[TEXT_SIZE * 2];

    if (m->target != c->self || !c->hold.ready) {
        operation_refuse(c, from, m, ANSWER_UPGRADE_ELSEWHERE, "",
                         "Run the command on the primary's host when \"pgmesh status\" shows that "
                         "the primary accepts writes.");
    } else if (allowed_next(c) == 0) {
        operation_refuse(c, from, m, ANSWER_UPGRADE_UNSIGNED, "", "Run \"pgmesh upgrade\" with --root-key.");
    } else if (behind) {
        snprintf(detail, sizeof detail, "%s: %s", behind->name, why);
        operation_refuse(c, from, m, code, detail,
                         "Start, upgrade or remove that member first, or try again in a moment.");
    } else {
        operation_begin(c, OPERATION_UPGRADE, m, from);
        c->operation.system_id = allowed_next(c);
        c->operation.timeline = timeline_next(c, decided(c)->timeline);
        c->disk.dir_next = (c->entropy * 0x9E3779B97F4A7C15u) | 1;
        state_store(c);

        if (!command_is_restore(m)) /* For a restore, the "+order" event that logs the command is enough. */
            event_emit(c, m->allow_data_loss ? EV_UPGRADE_BACK : EV_UPGRADE);
        operation_answer(c, from, m, true, ANSWER_UPGRADE_BEGUN, "", "");
    }
}

static bool is_proposing(const struct core *c)
{
    return c->proposer.phase != PROPOSER_IDLE && c->proposer.want.system_id == c->operation.system_id;
}

/* Abandons the upgrade.  The primary starts PostgreSQL on the old data again, in the same term. */
static void give_up(struct core *c, const char *why)
{
    if (is_proposing(c)) /* Otherwise the voters would go on to accept data that are being discarded. */
        proposer_stop(c, false);
    c->disk.dir_next = 0;
    state_store(c);
    event_emit(c, EV_UPGRADE_FAILED, .reason = why);
    memset(&c->operation, 0, sizeof c->operation);
    c->hold.seen_up = c->hold.ever_ready = false;
    c->hold.restarted = true;
    c->hold.fine = c->now;
    c->upkeep.known = false;
}

void upgrade_cancel(struct core *c, const struct command *m, member_id from)
{
    const struct operation *o = &c->operation;
    /* Once the new data are proposed, the voters may have accepted them. */
    if (o->phase != OPERATION_UPGRADE || !command_is_restore(&o->command) || upgrade_undecided(c) ||
        is_proposing(c) || decided(c)->term != o->command.term) {
        operation_refuse(c, from, m, ANSWER_RECORD_CHANGED,
                         "No restore is running, or its replay has finished.",
                         "\"pgmesh restore --undo\" returns to the data that a restore has replaced.");
    } else {
        /* upgrade_drive() finds this mark once PostgreSQL has stopped. */
        memcpy(c->operation.command.why, m->why, sizeof m->why);
        operation_answer(c, from, m, true, ANSWER_PLAN_CANCELLED, "", "");
    }
}

static void propose_upgrade(struct core *c)
{
    const struct operation *o = &c->operation;
    struct record want = *decided(c);
    want.version++;
    want.term++;
    want.system_id = o->system_id;
    want.primary_dir = c->disk.dir_next;

    /* A restore skips the timelines that it finds in the archive, so PostgreSQL may report a higher timeline than
     * the one that we chose. */
    want.timeline = c->sample.timeline_max > o->timeline ? c->sample.timeline_max : o->timeline;
    want.n_history = 1;
    memset(want.history, 0, sizeof want.history);
    want.history[0] = (struct history_row){.timeline = want.timeline, .switch_lsn = 0, .term = want.term};

    want.joint = false;
    memset(want.sync, 0, sizeof want.sync);
    propose_change(c, &want);
}

void upgrade_drive(struct core *c)
{
    const struct operation *o = &c->operation;
    const struct pg_sample *s = &c->sample;
    bool told = s->goal_seq == c->goal.seq && c->goal.kind == GOAL_UPGRADE;

    /* Time only the shutdown, which would block writes forever if it hung. */
    if (s->phase != PG_STOPPING)
        c->operation.started = c->now;

    if (decided(c)->term != o->command.term) {
        bool done = is_primary(c) && decided(c)->system_id == o->system_id;
        event_emit(c, done ? EV_UPGRADED : EV_UPGRADE_OVERTAKEN, .term = decided(c)->term);
        if (done && command_is_restore(&o->command))
            notice_restore(c);
        memset(&c->operation, 0, sizeof c->operation);
    } else if (upgrade_undecided(c)) {
        return; /* Wait until the voters have decided on our upgrade proposal or on a failover. */
    } else if (strncmp(o->command.why, RESTORE_CANCEL_WHY, sizeof o->command.why) == 0 &&
               s->phase != PG_PRIMARY && s->phase != PG_STOPPING) {
        /* An interrupted shutdown would have emptied the unlogged tables. */
        give_up(c, "the restore was canceled");
    } else if (told && s->progress == PG_GOAL_FAILED) {
        give_up(c, s->detail);
    } else if (s->phase == PG_ABSENT) {
        give_up(c, "the data directory is missing");
    } else if (instant_elapsed_most(c->now, o->started).ns > span_ms(c->set.switchover_timeout_ms).ns) {
        give_up(c, "PostgreSQL did not stop in time");
    } else if (told && s->progress == PG_GOAL_REACHED && s->renewed == o->system_id && lease_held(c)) {
        propose_upgrade(c);
    }
}
