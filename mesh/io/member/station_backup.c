#include "mesh/io/member/station_backup.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/core/state/log_view.h"
#include "mesh/core/state/members.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/status/status_backup.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/clock.h"

/* A member stops its command well before the primary gives up on it, so that two do not run at once.  A standby gets more
 * time, because its backup survives a short loss of the network, while a primary's does not survive its fencing. */
enum {
    TEND_MS = 250,
    LISTEN_MS = 2000,    /* a new primary first learns what the others know */
    SPREAD_MS = 2000,    /* the standbys confirm a new roster within this time */
    SAMPLE_AGE_MS = 600, /* the WAL position in a sample of a server that answers is no older than this */
    SAVE_AGAIN_MS = 3000,
    ARCHIVE_KNOWN_MS = 8000,
    PRIMARY_STOPS_MS = 3000,
    PRIMARY_LOST_MS = 12000,
    STANDBY_STOPS_MS = 60000,
    STANDBY_LOST_MS = 90000,
    STANDBY_LAG_BYTES = 64 << 20
};

static bool has_lasted(instant since, instant now, int64_t ms)
{
    return !instant_is_never(since) && span_to_ms(instant_elapsed_least(now, since)) >= ms;
}

/* Keeps `since` at the time when the condition became true. */
static void track_condition(instant *since, bool holds, instant now)
{
    if (!holds)
        *since = instant_never();
    else if (instant_is_never(*since))
        *since = now;
}

static bool is_heard(const struct core *c, int index)
{
    return index >= 0 && peer_fresh(c, index, span_ms(2 * (int64_t)c->set.lease_ms));
}

/* ---- the ledger ---------------------------------------------------------------------------------------------------- */

static const char *name_kind(const struct station_backups *b)
{
    return b->kind == BACKUP_TEST ? "test restore of backup" : "backup";
}

static void read_schedules(const struct station *s, struct station_backups *b)
{
    if (!backup_schedules_read(&b->schedules, &s->folder->roster))
        return;
    for (int i = 0; b->kind == BACKUP_TEST && i < b->schedules.n; i++)
        b->schedules.of[i] = backup_schedule_derive_test(&b->schedules.of[i]);
    b->roster = s->folder->roster.digest;
    b->roster_since = instant_never();
}

void station_start_backups(struct station *s)
{
    for (enum backup_kind kind = 0; kind < BACKUP_KINDS; kind++) {
        struct station_backups *b = &s->backups[kind];
        *b = (struct station_backups){.station = s, .kind = kind, .active = -1};
        b->save.mark = b->call.job.mark = s->write.mark;
        b->tended = b->archive_since = b->roster_since = b->leads_since = b->active_since = b->unfit_since =
            b->failed_since = instant_never();
        char *text = file_path(b->path, s->folder->config.state_dir, kind ? "restore_tests" : "backups")
                         ? file_read(b->path, FILE_TEXT | FILE_ITSELF, BACKUP_LEDGER_TEXT, NULL, NULL)
                         : NULL;
        b->is_unread = text == NULL && errno != ENOENT;
        if (b->is_unread)
            log_event(LOG_LEVEL_WARNING, "backup_needed",
                      "could not read \"%s\", so only what the other servers know of backups counts",
                      b->path);
        if (text != NULL)
            backup_ledger_parse(&b->runs, text);
        free(text);
        read_schedules(s, b);
        backup_ledger_align(&b->runs, &b->schedules);
    }
}

static void merge_ledger(const struct station *s, struct station_backups *b)
{
    const struct core *c = s->core;
    if (b->roster != s->folder->roster.digest) {
        read_schedules(s, b);
        backup_ledger_align(&b->runs, &b->schedules);
    }
    for (int i = 0; b->runs.n > 0 && i < c->n_members; i++) {
        const struct member *m = &c->members[i];
        const struct heartbeat *h = &c->peers[i].beat;
        if (i != c->self_index && m->role == ROLE_DATABASE && !m->revoked && is_heard(c, i))
            backup_ledger_merge(&b->runs, b->kind == BACKUP_TEST ? &h->restore_tests : &h->backups,
                                m->id == decided(c)->primary, decided(c)->term);
    }
}

static void update_ledgers(struct station *s)
{
    struct station_backups *b = &s->backups[BACKUP_TAKE], *tests = &s->backups[BACKUP_TEST];
    const struct core *c = s->core;

    /* A physical slot may feed an archive, as Barman's does.  A server that has just started reports its archive late. */
    bool lacks_archive = c->sample.archives_nothing && !s->folder->config.slots[0];
    track_condition(&b->archive_since, station_is_leading(c) && lacks_archive == b->lacks_archive,
                    c->sampled);
    b->lacks_archive = lacks_archive;

    merge_ledger(s, b);
    merge_ledger(s, tests);
    if (s->hand.examine_backups != NULL)
        station_tend_listings(s, c->sampled);
    station_judge_backups(s, has_lasted(b->archive_since, c->sampled, ARCHIVE_KNOWN_MS));
}

/* ---- saving -------------------------------------------------------------------------------------------------------- */

/* After a crash, the other servers usually still know the file's contents.  With a witness log, a server may have to go on
 * without them, and acknowledges commits only if this file shows a good backup. */
static void write_ledger(void *arg)
{
    struct station_backups *b = arg;
    size_t size = strlen(b->saving);

    if (b->must_flush)
        b->has_failed = !file_replace(b->path, b->saving, size, 0600, NULL);
    else
        b->has_failed = !file_replace_at_once(b->path, b->saving, size, 0600, NULL);
}

void station_save_backups(struct station *s)
{
    for (struct station_backups *b = s->backups; b < s->backups + BACKUP_KINDS; b++) {
        job_finish(&b->save);
        if (!s->running)
            job_finish(&b->call.job);
        if (!b->is_unsaved || b->save.is_busy)
            continue;
        b->is_unsaved = false;
        b->must_flush = b->has_witness_log;
        memcpy(b->saving, b->saved, sizeof b->saving);
        workers_submit(s->loop->chores, &b->save, write_ledger, b);
    }
}

static void publish_ledger(struct station *s, struct station_backups *b, instant now)
{
    char text[BACKUP_LEDGER_TEXT];

    /* The next change may be days away, so a failed write is repeated without one. */
    track_condition(&b->failed_since, !b->save.is_busy && b->has_failed, now);
    if (has_lasted(b->failed_since, now, SAVE_AGAIN_MS)) {
        b->is_unsaved = true;
        b->failed_since = now;
    }

    backup_ledger_print(text, &b->runs);
    if (strcmp(text, b->saved) == 0)
        return;
    memcpy(b->saved, text, sizeof text);
    for (int i = 0; i < b->runs.n; i++)
        b->is_unread = b->is_unread && b->runs.of[i].success.serial == 0;
    b->is_unsaved = !b->is_unread;
    b->has_witness_log = log_view_find_witness(s->core) != MEMBER_NONE;
    const struct backup_runs both[BACKUP_KINDS] = {s->backups[0].runs, s->backups[1].runs};
    station_take_event(s, &(struct event){.kind = EVENT_BACKUPS, .now = now, .backups = both});
}

static void interrupt_run(struct station *s, struct station_backups *b, int index, const char *reason)
{
    struct backup_run *run = &b->runs.of[index];
    run->state = BACKUP_INTERRUPTED;
    log_event(LOG_LEVEL_WARNING, b->kind == BACKUP_TEST ? "restore_test_interrupted" : "backup_interrupted",
              "%s \"%s\" on %s was interrupted: %s", name_kind(b), b->schedules.of[index].name,
              member_name(s->core, run->member), reason);
}

/* ---- on the primary ------------------------------------------------------------------------------------------------ */

static bool is_suitable_standby(const struct core *c, enum backup_kind kind, int index)
{
    const struct member *m = &c->members[index];
    const struct heartbeat *h = &c->peers[index].beat;
    return index != c->self_index && !m->revoked && record_is_database(decided(c), m->id) &&
           !record_rests(decided(c), m->id) && is_heard(c, index) && h->runs_backups > kind &&
           h->roster == c->roster.digest && h->pg.streaming && h->delay_ms == 0 &&
           h->pg.replay_lsn + STANDBY_LAG_BYTES >= c->sample.lsn;
}

/* Each attempt goes to another standby, and to the primary when there is no other. */
static member_id choose_standby(const struct core *c, enum backup_kind kind, int attempt)
{
    for (int i = 0; i < c->n_members; i++)
        if (is_suitable_standby(c, kind, i) && --attempt == 0)
            return c->members[i].id;
    return c->self;
}

static void assign_due_run(struct station *s, struct station_backups *b, bool has_timeline, instant now)
{
    const struct core *c = s->core;
    uint64_t wall_s = (uint64_t)(clock_wall_us() / 1000000);
    int due = backup_ledger_find_due(&b->runs, &b->schedules, wall_s);
    b->needs_timeline = due >= 0 && !has_timeline;
    if (due < 0 || !has_timeline)
        return;

    /* pgBackRest refuses a primary until the first checkpoint after its promotion, even to back up a standby. */
    uint32_t checkpointed = b->call.timeline;
    if (checkpointed != 0 && checkpointed < decided(c)->timeline) {
        if (b->postponed_in != b->term)
            log_event(LOG_LEVEL_INFO, "backup_postponed",
                      "backup \"%s\" is waiting for the first checkpoint on timeline %u",
                      b->schedules.of[due].name, (unsigned)decided(c)->timeline);
        b->postponed_in = b->term;
        return;
    }

    /* A requested run arrives as a change of the roster, and no standby is suitable until it has that change. */
    if (b->schedules.of[due].on_standby && choose_standby(c, b->kind, 1) == c->self &&
        !has_lasted(b->roster_since, now, SPREAD_MS))
        return;

    struct backup_run *run = &b->runs.of[due];
    backup_ledger_assign(&b->schedules.of[due], run, b->term, wall_s);
    run->member = b->schedules.of[due].on_standby ? choose_standby(c, b->kind, run->attempt) : c->self;
    run->on_primary = run->member == c->self;
}

/* A test restore never runs on the primary. */
static void assign_due_test(struct station *s, struct station_backups *b)
{
    const struct core *c = s->core;
    uint64_t wall_s = (uint64_t)(clock_wall_us() / 1000000);
    int due = backup_ledger_find_due(&b->runs, &b->schedules, wall_s);
    member_id first = choose_standby(c, b->kind, 1);
    if (due < 0 || first == c->self)
        return;
    struct backup_run *run = &b->runs.of[due];
    backup_ledger_assign_test(&b->schedules.of[due], run, &s->backups[BACKUP_TAKE].runs.of[due], b->term,
                              wall_s);
    member_id next = choose_standby(c, b->kind, run->attempt);
    run->member = next != c->self ? next : first;
}

static void watch_other_member(struct station *s, struct station_backups *b, instant now)
{
    const struct core *c = s->core;
    const struct backup_run *run = &b->runs.of[b->active];
    int index = member_index(c, run->member);
    int64_t limit_ms = run->on_primary ? PRIMARY_LOST_MS : STANDBY_LOST_MS;
    if (run->member == c->self || !has_lasted(b->active_since, now, limit_ms))
        return;
    if (index < 0 || !peer_fresh(c, index, span_ms(limit_ms)))
        interrupt_run(s, b, b->active, "the member is not reachable");
    else if (run->state == BACKUP_ASSIGNED || c->peers[index].beat.runs_backups <= b->kind)
        interrupt_run(s, b, b->active, "the member is no longer running the backup");
}

/* ---- on the assigned member ---------------------------------------------------------------------------------------- */

static bool is_fit(const struct core *c, const struct station_backups *b, const struct backup_run *run)
{
    if (station_is_leading(c))
        return b->kind == BACKUP_TAKE && (!run->on_primary || run->term == decided(c)->term);
    return !run->on_primary && c->sample.phase == PG_RECOVERY &&
           is_heard(c, member_index(c, decided(c)->primary));
}

static bool adds_no_expiry(const struct backup_call *call)
{
    return call->order.must_keep_older && call->schedule.tool.can_keep;
}

static void finish_run(struct station *s, struct station_backups *b, const struct backup_result *result)
{
    struct backup_run *run = &b->runs.of[b->active];
    const char *name = b->schedules.of[b->active].name;
    bool is_test = b->kind == BACKUP_TEST;
    struct problem why = {0};
    backup_ledger_finish(run, result->exit_status, result->finished_at);
    if (result->exit_status == 0) {
        /* The command may have gone on long after the backup, so its true end is better than our present position. */
        bool has_end = result->evidence.timeline != 0 && result->evidence.lsn != 0;

        run->success_timeline = has_end ? result->evidence.timeline : s->core->sample.timeline;
        run->success_lsn = has_end ? result->evidence.lsn : s->core->sample.lsn;
        run->nature = (uint8_t)result->evidence.nature;
        run->success_system_id = s->core->sample.system_id;
        log_event(LOG_LEVEL_INFO, is_test ? "restore_test_succeeded" : "backup_succeeded",
                  "%s \"%s\" succeeded after %u s", name_kind(b), name, (unsigned)run->success.duration_s);
        return;
    }

    /* Each retry would take another backup, which pushes an older one out of the tool's retention. */
    bool has_backup = result->evidence.nature == BACKUP_PHYSICAL;
    if (has_backup)
        run->attempt = BACKUP_ATTEMPTS_MAX;

    problem_fact(&why, "%s \"%s\" failed with exit status %d%s", name_kind(b), name, result->exit_status,
                 has_backup ? " after PostgreSQL had completed it, and is not retried" : "");
    problem_detail(&why, "%s", result->error);
    problem_hint(
        &why, "The command's output is in \"%s/%s.log\".%s", s->folder->config.state_dir,
        is_test ? "restore_test" : "backup",
        adds_no_expiry(&b->call)
            ? " A rule for sudo or ssh must allow the option --no-expire-auto, which pgmesh has added."
            : "");
    log_problem(LOG_LEVEL_ERROR, is_test ? "restore_test_failed" : "backup_failed", &why);

    if (is_test && result->exit_status == BACKUP_EXIT_UNRESTORABLE)
        station_withdraw_affected(s, b->active, result->damage);
}

static bool is_same_run(const struct backup_run *a, const struct backup_run *b)
{
    return a->schedule == b->schedule && a->term == b->term && a->serial == b->serial && a->state == b->state;
}

/* Takes the result of the call that has just ended, unless the ledger has moved on meanwhile. */
static void judge_own_run(struct station *s, struct station_backups *b, instant now)
{
    const struct core *c = s->core;
    struct backup_run *run = &b->runs.of[b->active];
    bool fit = is_fit(c, b, run), assigned = run->state == BACKUP_ASSIGNED;
    const struct backup_result result = b->call.result;
    if (!b->call.has_order || !is_same_run(&b->call.run, run))
        return;
    track_condition(&b->unfit_since, !fit, now);
    bool exited = result.state == BACKUP_COMMAND_EXITED, failed = exited && result.exit_status != 0;
    track_condition(&b->succeeded_since, exited && !failed, now);
    /* A server that is being promoted or rebuilt needs its disk, and no test is worth a delay of that. */
    bool must_yield = b->kind == BACKUP_TEST && c->sample.phase != PG_RECOVERY;
    /* A test replays the timeline on which it began, and would take the end of that for damage. */
    bool is_outdated = b->kind == BACKUP_TEST && run->term != b->term && (failed || !exited);

    /* A success is recorded with a WAL position, which must have been read after the backup ended. */
    if (is_outdated) {
        interrupt_run(s, b, b->active, "a new term has begun");
    } else if (fit && (failed || has_lasted(b->succeeded_since, c->sampled, SAMPLE_AGE_MS))) {
        finish_run(s, b, &result);
    } else if (b->kind == BACKUP_TEST && !b->schedules.of[b->active].valid) {
        interrupt_run(s, b, b->active, "test restores are no longer scheduled");
    } else if (failed || must_yield ||
               has_lasted(b->unfit_since, now, run->on_primary ? PRIMARY_STOPS_MS : STANDBY_STOPS_MS)) {
        interrupt_run(s, b, b->active,
                      "the server stopped, was promoted or demoted, or lost contact with the "
                      "cluster");
    } else if (result.state == BACKUP_COMMAND_ABSENT && (!assigned || run->term != b->term)) {
        interrupt_run(s, b, b->active,
                      assigned ? "the primary changed" : "the backup process no longer exists");
    } else if (result.state == BACKUP_COMMAND_RUNS && assigned) {
        run->state = BACKUP_RUNNING;
        log_event(LOG_LEVEL_INFO, b->kind == BACKUP_TEST ? "restore_test_started" : "backup_started",
                  "%s \"%s\" started%s", name_kind(b), b->call.schedule.name,
                  adds_no_expiry(&b->call) ? " with --no-expire-auto" : "");
    }
}

/* The primary waits for one lease before it starts.  If it still holds the lease then, a quorum has heard a heartbeat with the
 * assignment, and passes it on to the standbys. */
static bool may_start_own_run(const struct station *s, const struct station_backups *b, instant now)
{
    const struct backup_run *run = &b->runs.of[b->active];
    bool announced = !run->on_primary || has_lasted(b->active_since, now, s->core->hold.ask_ms + TEND_MS);
    return run->state == BACKUP_ASSIGNED && is_fit(s->core, b, run) && announced && run->term == b->term;
}

static bool must_keep_older(const struct station *s, const struct station_backups *b)
{
    bool is_rebuilt = s->folder->config.bootstrap == CONFIG_BOOTSTRAP_RESTORE;

    return b->kind == BACKUP_TAKE && backup_ledger_must_keep_older(&b->runs, &s->backups[BACKUP_TEST].runs,
                                                                   &b->schedules, b->active, is_rebuilt);
}

static void call_agent(void *arg)
{
    struct station_backups *b = arg;
    const struct station *s = b->station;
    struct backup_call *call = &b->call;
    s->hand.backup(s->hand.arg, b->kind, call->has_order ? &call->order : NULL, &call->result);
    if (call->reads_timeline)
        call->timeline = s->hand.checkpoint_timeline(s->hand.arg);
    if (call->examined.success.serial != 0)
        call->is_physical = s->hand.is_physical(s->hand.arg, &call->examined.success);
}

static void submit_call(struct station *s, struct station_backups *b, bool has_own_run, instant now)
{
    struct backup_call *call = &b->call;
    int unexamined = station_find_unexamined(s->core, b);
    bool has_question = b->needs_timeline || unexamined >= 0;

    if (call->job.is_busy || (call->result.is_idle && !has_own_run && !has_question))
        return;

    call->examined = unexamined >= 0 ? b->runs.of[unexamined] : (struct backup_run){0};
    call->has_order = has_own_run;
    call->reads_timeline = b->needs_timeline;
    b->needs_timeline = false;
    if (has_own_run) {
        call->schedule = b->schedules.of[b->active];
        call->run = b->runs.of[b->active];
        call->backup = s->backups[BACKUP_TAKE].runs.of[b->active];
        call->order = (struct backup_order){&call->schedule,
                                            &call->run,
                                            &call->backup,
                                            decided(s->core)->primary,
                                            decided(s->core)->timeline,
                                            may_start_own_run(s, b, now),
                                            backup_ledger_must_be_full(&b->runs, &b->schedules, b->active),
                                            must_keep_older(s, b)};
    }
    workers_submit(s->loop->chores, &call->job, call_agent, b);
}

/* ---- each turn ----------------------------------------------------------------------------------------------------- */

static void track_active_run(struct station_backups *b, instant now)
{
    int active = backup_ledger_find_active(&b->runs);
    uint64_t serial = active < 0 ? 0 : b->runs.of[active].serial;
    if (active == b->active && serial == b->active_serial)
        return;
    b->active = active;
    b->active_serial = serial;
    b->active_since = now;
    b->unfit_since = b->succeeded_since = instant_never();
}

static void tend_ledger(struct station *s, struct station_backups *b, instant now)
{
    const struct core *c = s->core;
    bool has_result = job_finish(&b->call.job);
    if (!has_result && !instant_is_never(b->tended) && !has_lasted(b->tended, now, TEND_MS))
        return;

    /* A call of the agent runs on a worker, so one turn submits it and a later one judges its result. */
    if (!has_result)
        b->tended = now;
    else
        station_take_findings(b);
    update_ledgers(s);
    if (s->hand.backup == NULL)
        return;

    track_condition(&b->leads_since, station_is_leading(c) && c->hold.ready && b->term == decided(c)->term,
                    now);
    b->term = decided(c)->term;
    track_condition(&b->roster_since, true, now);

    bool assigns = has_lasted(b->leads_since, now, LISTEN_MS);
    if (assigns && b->kind == BACKUP_TEST)
        assign_due_test(s, b);
    else if (assigns && decided(c)->switchover_to == MEMBER_NONE)
        assign_due_run(s, b, has_result && b->call.reads_timeline, now);

    track_active_run(b, now);
    if (assigns && b->active >= 0)
        watch_other_member(s, b, now);

    bool has_own_run = b->active >= 0 && b->runs.of[b->active].member == c->self;
    if (!has_result)
        submit_call(s, b, has_own_run, now);
    else if (has_own_run)
        judge_own_run(s, b, now);

    publish_ledger(s, b, now);
}

void station_tend_backups(struct station *s, instant now)
{
    const struct record *r = decided(s->core);
    uint32_t *handed = &s->backups[BACKUP_TAKE].handed_timeline;
    if (r->switchover_to == s->core->self)
        *handed = r->timeline;
    else if (*handed == r->timeline) /* It was canceled, or was only a restart in place. */
        *handed = 0;
    tend_ledger(s, &s->backups[BACKUP_TAKE], now);
    tend_ledger(s, &s->backups[BACKUP_TEST], now);
}

bool station_backups_are_busy(const struct station *s)
{
    const struct station_backups *b = s->backups;
    return b[0].save.is_busy || b[0].call.job.is_busy || b[1].save.is_busy || b[1].call.job.is_busy;
}

struct json_t *station_describe_backups(struct station *s)
{
    const struct station_backups *b = &s->backups[BACKUP_TAKE];
    update_ledgers(s);
    return status_backup_describe(s->core, &b->schedules, &b->runs, &s->backups[BACKUP_TEST].runs,
                                  (uint64_t)(clock_wall_us() / 1000000));
}
