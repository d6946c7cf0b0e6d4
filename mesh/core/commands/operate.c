/* operate.c: operators' signed commands: who executes one, which is refused, and what is no more than one change of the
 * record (docs/protocol.md, "Commands").
 *
 * A command names the decided record that the operator saw and is valid on no other, so a replayed one does nothing.
 * Any member takes it and carries it to the one that executes: the primary, or for failover and reinit the target.
 * A planned switchover is carried out in switchover.c; changes of durability, databases and voters in amend.c. */
#include "mesh/core/commands/operate.h"

#include "mesh/core/consensus/acceptor.h"
#include "mesh/core/commands/amend.h"
#include "mesh/core/commands/cutover.h"
#include "mesh/core/commands/first_start.h"
#include "mesh/core/consensus/data_loss.h"
#include "mesh/core/state/log_gap.h"
#include "mesh/core/state/log_view.h"
#include "mesh/core/state/members.h"
#include "mesh/core/trouble/trouble_news.h"
#include "mesh/core/state/operation.h"
#include "mesh/core/commands/forwarded.h"
#include "mesh/core/commands/pending.h"
#include "mesh/core/commands/reinit.h"
#include "mesh/core/consensus/proposer.h"
#include "mesh/core/state/restore.h"
#include "mesh/core/state/right.h"
#include "mesh/core/state/send.h"
#include "mesh/core/commands/switchover.h"
#include "mesh/core/commands/upgrade.h"

#include <stdio.h>
#include <string.h>

enum reject on_answer(struct core *c, const struct answer *a)
{
    if (a->final)
        forwarded_remove(c, a->id);
    operation_deliver(c, a, answer_code_of_sentence(a->text));
    return REJECT_NONE;
}

/* ---- changes of the record ------------------------------------------------------------------------------------------- */

static bool propose_ordered(struct core *c, const struct record *want)
{
    if (c->disk.has_own ||
        !propose_change(c, want)) /* of two changes with one version, which one was decided? */
        return false;
    c->operation.version = want->version;
    c->operation.proposed = c->now;
    return true;
}

static bool propose_pause(struct core *c, const struct command *m)
{
    struct record want = *decided(c);
    want.version++;
    want.paused = m->kind == COMMAND_PAUSE;
    memset(want.paused_why, 0, sizeof want.paused_why);
    if (want.paused)
        snprintf(want.paused_why, sizeof want.paused_why, "%s", m->why);
    return propose_ordered(c, &want);
}

static bool keeps_pause(const struct core *c, int i)
{
    return i == c->self_index || (c->peers[i].heard && c->peers[i].beat.roster_reads >= ROSTER_READS_SNAPSHOT);
}

bool operate_quorum_keeps_pause(const struct core *c)
{
    return members_form_quorum(c, keeps_pause);
}

static void pause_begin(struct core *c, const struct command *m, member_id from)
{
    if (right_is_permanent_pause(m) && !operate_quorum_keeps_pause(c)) {
        operation_refuse(c, from, m, ANSWER_VOTERS_OUTDATED, "",
                         "Upgrade pgmesh on the other members. \"pgmesh members\" shows their versions.");
        return;
    }
    operation_begin(c, OPERATION_WAIT_RECORD, m, from);
    if (!propose_pause(c, m))
        operation_finish(c, false, ANSWER_ANOTHER_CHANGE, "", "Try again in a moment.");
}

static void readmit_begin(struct core *c, const struct command *m, member_id from)
{
    if (record_voter(decided(c), m->target))
        operation_begin(c, OPERATION_WAIT_RECORD, m, from);
    else
        operation_refuse(c, from, m, ANSWER_NOT_VOTER, "Only a current voter can be readmitted.", "");
}

/* An admission is proposed only for one that says, knowing the record decided here, that its store is lost: then all that it
 * ever promised is of before the proposal (docs/protocol.md, "Promises of a former life").
 * A lost member that hears of its admission before it has learnt which epoch it lost takes the new one for that, and
 * stays without a vote: then once more, which it cannot mistake any longer. */
static void drive_readmit(struct core *c)
{
    const struct operation *o = &c->operation;
    member_id who = o->command.target;
    int i = member_index(c, who), v = record_voter_index(decided(c), who);
    if (i < 0 || v < 0) /* a voter whose certificate has not reached us; one no more */
        return;
    const struct heartbeat *h = &c->peers[i].beat;
    bool since =
        peer_fresh(c, i, span_ms(c->set.lease_ms)) &&
        instant_due_all(c->peers[i].at, o->started); /* before the order it may have lost nothing yet */
    bool level = who == c->self || (since && ballot_cmp(h->decided, decided_ballot(c)) == 0);
    bool lost = who == c->self ? c->disk.lost : h->lost;
    if (MUTANT(ADMITTED_UNLOST) && !o->version)
        level = lost = true;
    if (!level)
        return;
    if (!lost) {
        operation_finish(c, true, ANSWER_ADMITTED,
                         o->version ? "" : "No change was needed: the member had not lost its vote file.", "");
        return;
    }
    if (o->version && decided(c)->version >= o->version &&
        instant_elapsed_least(c->now, o->proposed).ns < span_ms(c->set.lease_ms).ns)
        return;
    struct record want = *decided(c);
    want.version++;
    want.voters.v[v].epoch++;
    propose_ordered(c, &want);
}

static void record_late(struct core *c)
{
    const struct operation *o = &c->operation;
    if (o->version == 0)
        operation_finish(c, false, ANSWER_NOT_ADMITTED,
                         "The primary cannot reach the member, or the member lacks the latest cluster state.",
                         "Readmit the member when \"pgmesh status\" shows it as up.");
    else if (decided(c)->version >= o->version && decided(c)->term == o->command.term)
        operation_finish(c, false, ANSWER_NOT_HEARD_TO_VOTE, "",
                         "Check the VOTE column of \"pgmesh status\". If the member is up but still does not "
                         "vote, run the command again.");
    else
        operation_finish(c, false, ANSWER_CHANGE_NOT_DECIDED_IN_TIME, "Too few voters respond.",
                         "\"pgmesh status\" shows which voters are reachable.");
}

/* A ballot that lost to a higher one before anything was accepted under it left nothing behind: once more. */
static void drive_record(struct core *c)
{
    const struct operation *o = &c->operation;
    const struct command m = o->command;
    if (decided(c)->term == m.term && is_primary(c) && lease_held(c)) {
        if (m.kind == COMMAND_READMIT)
            drive_readmit(c);
        else if (decided(c)->version < o->version)
            propose_pause(c, &m);
    }
    if (o->phase != OPERATION_NONE &&
        instant_elapsed_most(c->now, o->started).ns > span_ms(c->set.switchover_timeout_ms).ns)
        record_late(c);
}

void operate_decided(struct core *c)
{
    struct operation *o = &c->operation;
    if (o->phase == OPERATION_NONE || decided(c)->version < o->version || decided(c)->term != o->command.term)
        return;
    bool pause = o->command.kind == COMMAND_PAUSE;
    if (o->phase == OPERATION_RECORD && decided(c)->switchover_to == o->command.target)
        o->phase = OPERATION_POOLERS;
    else if (o->phase == OPERATION_WAIT_RECORD && o->command.kind != COMMAND_READMIT) {
        if (decided(c)->paused == pause && record_is_last_term(decided(c)) == right_is_permanent_pause(&o->command))
            operation_finish(c, true, pause ? ANSWER_PAUSED : ANSWER_RESUMED, "", "");
        else
            o->version = decided(c)->version + 1; /* that was another change */
    }
}

/* ---- failover by an operator, when there is no primary ------------------------------------------------------------------ */

/* Replaces the hint if a server that may have the data is recovering. */
static void advise_waiting(const struct core *c, char *hint, size_t size)
{
    member_id id = members_find_recovering(c);
    if (id != MEMBER_NONE)
        snprintf(hint, size, "Wait for %s, which may have the last commits and is recovering.", member_name(c, id));
}

/* The operator must hear of a way that keeps the data before accepting its loss. */
static void refuse_loss(struct core *c, const struct command *m, member_id from)
{
    static const char accept[] = "To accept the loss, fail over with --allow-data-loss.";
    char missing[TEXT_SIZE * 2 - 1], detail[TEXT_SIZE * 2], hint[TEXT_SIZE * 2];
    member_id standby = data_loss_find_standby(c);
    data_loss_describe(c, missing, sizeof missing);
    snprintf(detail, sizeof detail, "%s.", missing);
    if (standby != MEMBER_NONE)
        snprintf(hint, sizeof hint, "Another standby is within the limit. Run \"pgmesh failover --to %s\".",
                 member_name(c, standby));
    else if (c->disk.has_release && c->disk.release.term == decided(c)->term)
        snprintf(hint, sizeof hint, "To lose nothing, repair the former primary and run \"pgmesh failover --to %s\". %s",
                 member_name(c, decided(c)->primary), accept);
    else
        snprintf(hint, sizeof hint, "To lose nothing, bring the primary back. %s", accept);
    if (standby == MEMBER_NONE)
        advise_waiting(c, hint, sizeof hint);
    operation_refuse(c, from, m, ANSWER_LOSS_TOO_LARGE, detail, hint);
}

static void failover(struct core *c, const struct command *m, member_id from)
{
    verdict_update(c);
    /* A silent primary keeps its lease if no standby is known to do better, until an operator accepts the loss. */
    bool is_ailing = trouble_news_is_ailing(c);
    if (!verdict_promises(c->judged.verdict, decided(c)->durability) && !(is_ailing && m->allow_data_loss)) {
        char detail[TEXT_SIZE * 2], hint[TEXT_SIZE * 2];
        if (is_ailing && log_gap_find(c) >= LOG_GAP_CUT_OFF && log_gap_explain(c, detail, hint)) {
            operation_refuse(c, from, m, ANSWER_PRIMARY_NOT_GONE, detail, hint);
            return;
        }
        operation_refuse(c, from, m, ANSWER_PRIMARY_NOT_GONE,
                         c->judged.verdict == VERDICT_ALIVE
                             ? "The primary still holds a valid lease from this member."
                             : "This member does not know the state of the primary.",
                         is_ailing ? "It does not answer in time, and is replaced as soon as that is known to help. "
                                     "If it will not recover, --allow-data-loss replaces it regardless."
                                   : "Use \"pgmesh switchover\" to replace a running primary.");
        return;
    }
    const struct sealed self = {.id = c->self, .dir = c->disk.dir, .lsn = c->sample.lsn};
    if (!m->allow_data_loss && data_loss_is_too_large(c, &self)) {
        refuse_loss(c, m, from);
        return;
    }
    if (c->proposer.phase == PROPOSER_PREPARE && c->proposer.takeover)
        proposer_stop(c, false); /* begun without the order */
    c->failover.armed = true;
    c->failover.command = *m;
    c->failover.reply_to = from;
    operation_begin(c, OPERATION_NONE, m, from);
    event_emit(c, m->allow_data_loss ? EV_FAILOVER_WITH_LOSS : EV_FAILOVER);
}

/* The takeover is decided; the order is done once applications can write. */
static void drive_taken_over(struct core *c, bool late)
{
    const struct command *m = &c->failover.command;
    member_id primary = decided(c)->primary;
    int i = member_index(c, primary);
    const struct heartbeat *h = i < 0 ? &(struct heartbeat){0} : &c->peers[i].beat;
    bool self = primary == c->self;
    bool ready = self ? c->hold.ready : h->pg.ready && h->decided_term == decided(c)->term;
    char detail[TEXT_SIZE * 2];
    if (m->target != MEMBER_NONE && primary != m->target) {
        operation_answer(c, c->failover.reply_to, m, false, ANSWER_OTHER_TOOK_OVER,
                         "The new primary was a better candidate than the server that you requested, or "
                         "was elected first.",
                         "\"pgmesh why\" shows the reason. Use \"pgmesh switchover\" to change the primary.");
    } else if (ready) {
        operation_answer(c, c->failover.reply_to, m, true, ANSWER_FAILED_OVER, "", "");
    } else if (late) {
        enum pg_phase phase = self ? c->sample.phase : h->pg.phase;
        snprintf(detail, sizeof detail, "%s was elected, and its PostgreSQL is in state \"%s\"%s.",
                 member_name(c, primary), pg_phase_name(phase),
                 phase == PG_PRIMARY ? ", waiting for its lease or for a standby" : "");
        operation_answer(c, c->failover.reply_to, m, false, ANSWER_NOT_READY_IN_TIME,
                         detail, "\"pgmesh status\" shows when it is ready. Do not repeat the command.");
    } else {
        return;
    }
    c->failover.decided = false;
}

/* The operator has accepted a loss already, so something else is in the way. */
static void answer_forced_failover(struct core *c, const struct command *m)
{
    const struct pg_sample *s = &c->sample;
    const char *detail = "The target could not confirm where its WAL ends, or another database server has "
                         "more WAL.";
    const char *hint = "See \"pgmesh status\" and the target's log, then run the command again.";
    if (renewals_allow(&c->renewals, s->system_id, decided(c)->system_id)) {
        detail = "The target has only the data from before the major upgrade.";
        hint = "Choose a server that has the upgraded data with --to. If there is none, \"pgmesh recover\" "
               "returns to the old data.";
    } else if (s->phase == PG_ABSENT || s->system_id != decided(c)->system_id) {
        detail = "The target has no data of this cluster.";
        hint = "Mount its volume, choose another server with --to, or restore from a backup.";
    } else if (!c->set.candidate || c->set.priority == 0 || c->set.delay_ms != 0) {
        detail = "The target is configured never to be promoted.";
        hint = "Remove \"candidate = off\", \"priority = 0\" and \"delay\" from its node.conf, and reload it.";
    }
    operation_answer(c, c->failover.reply_to, m, false, ANSWER_NOT_DECIDED_IN_TIME, detail, hint);
}

static void drive_failover(struct core *c)
{
    const struct command *m = &c->failover.command;
    int64_t waited = instant_elapsed_most(c->now, c->operation.started).ns;
    if (c->failover.armed && decided(c)->term > m->term) {
        c->failover.armed = false; /* it covers this takeover and no later one */
        c->failover.decided = true;
    }
    if (c->failover.decided)
        drive_taken_over(c, waited > span_ms(2 * (int64_t)c->set.switchover_timeout_ms).ns);
    if (!c->failover.armed || waited <= span_ms(c->set.switchover_timeout_ms).ns)
        return;
    c->failover.armed = false;
    bool alone = instant_is_never(c->quorum_since);
    char detail[TEXT_SIZE * 2], advice[TEXT_SIZE * 2];
    if (!alone && (!m->allow_data_loss || log_view_is_copying(c)) && log_gap_explain(c, detail, advice)) {
        operation_answer(c, c->failover.reply_to, m, false, ANSWER_NOT_DECIDED_IN_TIME, detail, advice);
        return;
    }
    if (!alone && m->allow_data_loss) {
        answer_forced_failover(c, m);
        return;
    }
    char hint[TEXT_SIZE * 2] = "Start the other standbys, or accept possible data loss with --allow-data-loss.";
    advise_waiting(c, hint, sizeof hint);
    operation_answer(c, c->failover.reply_to, m, false, ANSWER_NOT_DECIDED_IN_TIME,
                     alone ? "No quorum of voters agrees that the primary is down."
                           : "The voters agree that the primary is down, but too few synchronous standbys "
                             "have confirmed where their WAL ends.",
                     alone ? "\"pgmesh status\" shows which members are up. A manual failover also requires "
                             "a quorum."
                           : hint);
}

/* ---- dispatch ------------------------------------------------------------------------------------------------------------ */

/* Would a command that is carried there arrive? */
static bool reaches(const struct core *c, member_id to)
{
    int i = member_index(c, to);
    return i >= 0 && peer_fresh(c, i, span_ms(2 * (int64_t)c->set.lease_ms));
}

/* By its own word.  Until our link to it is up, after a start of ours, a command would be lost without an answer. */
static bool hears_us(const struct core *c, member_id to)
{
    int i = member_index(c, to);
    return i >= 0 && heard_seq(&c->peers[i].beat, c->self, c->nonce) != 0;
}

/* Heartbeats may travel through other members, but a command needs our own link.  A short silence is normal on a busy
 * host. */
static bool has_link_to(const struct core *c, member_id to)
{
    instant reached = c->peers[member_index(c, to)].reached;
    return !instant_is_never(reached) &&
           instant_elapsed_least(c->now, reached).ns <= span_ms(2 * (int64_t)c->set.lease_ms).ns;
}

/* The database server that starts an ordered election.  One that cannot is the last choice, and can at least say why. */
static member_id choose_elector(const struct core *c)
{
    bool is_standby = c->role == ROLE_DATABASE && c->sample.phase == PG_RECOVERY;
    if (is_standby && database_is_willing(c, c->self_index))
        return c->self;
    for (int k = 0; k < c->n_members; k++)
        if (k != c->self_index && database_eligible(c, k))
            return c->members[k].id;
    return is_standby ? c->self : MEMBER_NONE;
}

static member_id executor(const struct core *c, const struct command *m)
{
    const struct record *r = decided(c);
    if ((m->kind == COMMAND_FAILOVER || m->kind == COMMAND_REINIT || m->kind == COMMAND_START) &&
        m->target != MEMBER_NONE)
        return m->target;
    if (m->kind == COMMAND_FAILOVER)
        return choose_elector(c);
    bool is_heard = is_primary(c) || reaches(c, r->primary);
    /* The member of a primary that has given up its term still answers, but only an election can end the pause. */
    if (m->kind == COMMAND_RESUME && r->paused && verdict_promises(c->judged.verdict, r->durability)) {
        member_id elector = choose_elector(c);
        return elector == MEMBER_NONE && is_heard ? r->primary : elector;
    }
    if (is_primary(c) ? lease_held(c) : is_heard)
        return r->primary;
    return m->kind == COMMAND_RESUME ? choose_elector(c) : MEMBER_NONE;
}

/* A replayed command does nothing: most change the record that they were signed for; this catches the others. */
static bool seen(struct core *c, uint64_t id)
{
    for (int i = 0; i < COMMANDS_SEEN; i++)
        if (c->executed.ids[i] == id)
            return true;
    c->executed.ids[c->executed.n++ % COMMANDS_SEEN] = id;
    return false;
}

static bool refuse_if_stale(struct core *c, const struct command *m, member_id from)
{
    if (ballot_cmp(m->base, decided_ballot(c)) == 0 && m->term == decided(c)->term)
        return false;
    operation_refuse(c, from, m, ANSWER_RECORD_CHANGED,
                     "The cluster state changed after this command was issued.",
                     "Check \"pgmesh status\" and try again.");
    return true;
}

static void execute(struct core *c, const struct command *m, member_id from)
{
    if (refuse_if_stale(c, m, from))
        return;
    bool instead = c->failover.armed && m->kind == COMMAND_FAILOVER && m->allow_data_loss;
    if (instead)
        operation_answer(c, c->failover.reply_to, &c->failover.command, false, ANSWER_ORDER_REPLACED,
                         "", "");
    bool cancels = m->kind == COMMAND_CANCEL && strncmp(m->why, RESTORE_CANCEL_WHY, sizeof m->why) == 0;
    if (!cancels && (c->operation.phase != OPERATION_NONE || c->failover.decided || (c->failover.armed && !instead))) {
        operation_refuse(c, from, m, ANSWER_OTHER_OPERATION, "",
                         command_is_restore(&c->operation.command)
                             ? "Wait for the restore to finish, or cancel it with \"pgmesh restore --cancel\"."
                             : "Wait for that operation to finish, and try again.");
        return;
    }
    if (seen(c, m->id)) {
        operation_refuse(c, from, m, ANSWER_ORDER_REPEATED,
                         "The same signed request arrived twice, and the second copy was ignored.",
                         "Check \"pgmesh status\", and run the command again only if it has not taken "
                         "effect.");
        return;
    }
    right_emit(c, m, EV_ORDER);
    switch (m->kind) {
    case COMMAND_SWITCHOVER: switchover_begin(c, m, from); break;
    case COMMAND_PAUSE: pause_begin(c, m, from); break;
    case COMMAND_READMIT: readmit_begin(c, m, from); break;
    case COMMAND_RESUME:
        if (lease_held(c))
            pause_begin(c, m, from);
        else
            failover(c, m, from);
        break;
    case COMMAND_FAILOVER: failover(c, m, from); break;
    case COMMAND_REINIT: reinit_begin(c, m, from); break;
    case COMMAND_ASYNC:
    case COMMAND_SYNC:
    case COMMAND_STRICT:
    case COMMAND_DATABASE_ADD:
    case COMMAND_VOTE_GIVE:
    case COMMAND_VOTE_TAKE:
    case COMMAND_MEMBER_REMOVE:
    case COMMAND_SITES_TWO:
    case COMMAND_SITES_ONE:
    case COMMAND_SWITCHOVER_AT:
    case COMMAND_RESTART:
    case COMMAND_RESTART_PENDING:
    case COMMAND_REST:
    case COMMAND_REST_END: amend(c, m, from); break;
    case COMMAND_CANCEL: (cancels ? upgrade_cancel : amend)(c, m, from); break;
    case COMMAND_UPGRADE: upgrade_begin(c, m, from); break;
    case COMMAND_START: first_start_execute(c, m, from); break;
    case COMMAND_CUTOVER: cutover_begin(c, m, from); break;
    }
}

static void not_allowed(struct core *c, const struct command *m, member_id from, enum right right)
{
    const struct member *who = member_of(c, m->who);
    char text[TEXT_SIZE], detail[TEXT_SIZE * 2];
    if (m->approved && right_reaches(who->role, right_role(m)) && !who->expired)
        who = member_of(c, m->approval.who);
    if (right == RIGHT_EXPIRED)
        snprintf(text, sizeof text, "the key of %s is not valid now", who->name);
    else
        snprintf(text, sizeof text, "%s is %s", who->name, right_role_name(who->role));
    snprintf(detail, sizeof detail,
             right == RIGHT_EXPIRED ? "The key is outside its validity period, according to the clock of %s."
                                    : "\"%s\" requires %s.",
             right == RIGHT_EXPIRED ? member_name(c, c->self) : right_deed_of(m),
             right_role_name(right_role(m)));
    operation_deny(c, from, m, text, detail, "Use the key of an operator who may run this command. "
                                             "\"pgmesh operator list\" shows each operator's role.");
}

static void await_second(struct core *c, const struct command *m, member_id from)
{
    char detail[TEXT_SIZE * 2], hint[TEXT_SIZE * 2];
    if (refuse_if_stale(c, m, from))
        return;
    pending_begin(c, m);
    right_describe(c, m, detail, sizeof detail);
    snprintf(hint, sizeof hint, "Within %d minutes, another admin must run: pgmesh approve %08x",
             PENDING_MS / 60000, (unsigned)m->id);
    operation_answer(c, from, m, false, ANSWER_SECOND_PERSON, detail, hint);
}

/* It would never answer. */
static void not_heard(struct core *c, const struct command *m, member_id to)
{
    int i = member_index(c, to);
    const char *self = member_name(c, c->self);
    char detail[TEXT_SIZE * 2];
    if (reaches(c, to) && hears_us(c, to))
        snprintf(detail, sizeof detail, "%s reaches %s only through other members.", self, member_name(c, to));
    else if (reaches(c, to))
        snprintf(detail, sizeof detail, "%s has received no messages from %s since %s started.",
                 member_name(c, to), self, self);
    else if (i >= 0 && c->peers[i].heard)
        snprintf(detail, sizeof detail, "%s last reached the target %lld ms ago.", self,
                 (long long)(instant_elapsed_least(c->now, c->peers[i].at).ns / 1000000));
    else
        snprintf(detail, sizeof detail, "%s has not been able to reach the target since it started.", self);
    operation_refuse(c, c->self, m, ANSWER_TARGET_NOT_HEARD, detail,
                     "Start the unreachable member, or run the command on a member that can reach it (see "
                     "\"pgmesh links\").");
}

static void refuse_after_leave(struct core *c, const struct command *m, member_id from)
{
    char detail[TEXT_SIZE * 2];
    snprintf(detail, sizeof detail, "%s is leaving or has left pgmesh's control, and may be accepting writes "
                                    "as a standalone server.",
             member_name(c, decided(c)->primary));
    operation_refuse(c, from, m, ANSWER_PAUSED_PERMANENTLY, detail,
                     "To finish removing pgmesh, run \"pgmesh-member leave MEMBER\" on every host, "
                     "starting with the primary's host.");
}

/* The network may deliver a command twice.  Its client would take a refusal of the copy for the result. */
static bool is_being_executed(const struct core *c, const struct command *m)
{
    bool is_failover = c->failover.armed || c->failover.decided;
    return (c->operation.phase != OPERATION_NONE && c->operation.command.id == m->id) ||
           (is_failover && c->failover.command.id == m->id);
}

enum reject on_command(struct core *c, const struct command *m, const uint8_t *bytes, size_t n,
                       member_id from)
{
    enum right right = right_judge(c, m);
    switch (right) {
    case RIGHT_FORGED: return REJECT_STATEMENT;
    case RIGHT_REVOKED: return REJECT_REVOKED;
    case RIGHT_EXPIRED:
    case RIGHT_ROLE: not_allowed(c, m, from, right); return REJECT_NONE;
    case RIGHT_SECOND: await_second(c, m, from); return REJECT_NONE;
    case RIGHT_GIVEN: break;
    }
    if (from != c->self && is_being_executed(c, m))
        return REJECT_NONE;
    member_id to = executor(c, m);
    pending_drop(c, m->id);
    if (record_is_last_term(decided(c)))
        refuse_after_leave(c, m, from);
    else if (to == c->self)
        execute(c, m, from);
    else if (to == MEMBER_NONE || from != c->self)
        operation_refuse(c, from, m, ANSWER_NO_EXECUTOR,
                         "This member cannot reach a primary.",
                         "\"pgmesh status\" shows which members are up.");
    else if (!reaches(c, to) || !hears_us(c, to) || !has_link_to(c, to))
        not_heard(c, m, to);
    else {
        forwarded_add(c, m, to);
        frame_pass_on(c, bytes, n, mask_of(c, to));
    }
    return REJECT_NONE;
}

void operate_drive(struct core *c)
{
    forwarded_drive(c);
    drive_failover(c);
    cutover_drive(c);
    if (c->operation.phase == OPERATION_WAIT_RECORD)
        drive_record(c);
    else if (c->operation.phase == OPERATION_AMEND)
        amend_drive(c);
    else if (c->operation.phase == OPERATION_UPGRADE)
        upgrade_drive(c);
    else if (c->operation.phase == OPERATION_REINIT)
        reinit_drive(c);
    else
        switchover_drive(c);
}
