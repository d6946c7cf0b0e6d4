/* standing_in.c: see standing_in.h. */
#include "mesh/core/primary/standing_in.h"

#include "mesh/core/primary/log_base.h"
#include "mesh/core/primary/witness_choice.h"
#include "mesh/core/state/log_view.h"
#include "mesh/core/state/members.h"

#include <string.h>

enum {
    /* A standby that lacks WAL and flushes none for this long is missed.  Commits wait meanwhile, so this is a
     * small part of the second that a lost host may cost. */
    FLUSH_WAIT_MS = 200,
    /* The sender outlasts the need for it, so that a standby that falters again makes no commit wait. */
    LINGER_MS = 10000,
    /* Commits wait for the whole backlog of a witness that forms the set alone, so it must have little. */
    LAG_MAX = 1 << 20,
    /* A listed witness that lacks more WAL than this is not worth keeping commits waiting for. */
    AWAITED_BYTES_MAX = 64 << 20
};
/* These are in units of standby_timeout.  A witness may hold up a commit for as long as a standby may.  It
 * then stays out for several times as long, because each new attempt can hold up commits again. */
enum { COMMIT_WAITS = 2, SLOW_PROBATION = 10 };
/* A working archiver needs less than this time for a segment or two.  A smaller log is quicker to send again. */
enum { ARCHIVE_WAIT_MS = 3000, RESENT_BYTES_MAX = 16 << 20 };

static bool is_within(const struct core *c, instant since, uint32_t timeouts)
{
    return core_is_recent(c, since, timeouts * (uint64_t)c->set.standby_timeout_ms);
}

static bool is_listed(const struct core *c)
{
    return record_lists(decided(c), c->standing_in.order.witness, c->standing_in.order.dir);
}

static bool is_serving(const struct core *c)
{
    return lease_held(c) && c->sample.phase == PG_PRIMARY && c->sample.answering && !c->sample.frozen;
}

static bool lists_standby(const struct core *c)
{
    const struct record *r = decided(c);

    for (int i = 0; i < r->n_databases; i++)
        if (r->databases[i] != c->self && seal_needed(r, r->databases[i]))
            return true;
    return false;
}

static const struct pg_standby *find_listed_row(const struct core *c, member_id id)
{
    for (const struct pg_standby *s = c->sample.standbys; s < c->sample.standbys + c->sample.n_standbys; s++)
        if (s->id == id && s->streaming && record_lists(decided(c), id, s->dir))
            return s;
    return NULL;
}

const struct pg_standby *standing_in_find_row(const struct core *c)
{
    const struct sender_order *o = &c->standing_in.order;

    for (const struct pg_standby *s = c->sample.standbys; s < c->sample.standbys + c->sample.n_standbys; s++)
        if (o->run != 0 && s->id == o->witness && s->dir == o->dir && s->streaming)
            return s;
    return NULL;
}

/* ---- judging the witness ---- */

/* Tells whether the log has commits that a forced failover gave up.  A restore may yet want them. */
static bool holds_abandoned_wal(const struct record *r, const struct wal_log_state *log)
{
    return !wal_log_is_empty(log) &&
           lineage_join(r, log->complete.timeline, log->complete.lsn) == JOIN_REWIND;
}

/* Returns what forbids any writing to the log, and any trimming except of a full one. */
static enum log_obstacle find_bar(const struct core *c, const struct log_news *log)
{
    const struct log_base *base = &c->standing_in.base;

    if (base->at.lsn == 0)
        return LOG_NO_BASE;
    if (base->member == MEMBER_NONE && holds_abandoned_wal(decided(c), &log->report.state))
        return LOG_ABANDONED;
    return log->report.is_full ? LOG_FULL : LOG_USABLE;
}

static enum log_obstacle find_obstacle(const struct core *c, member_id witness, const struct log_news *log)
{
    enum log_obstacle own = witness_choice_find_obstacle(c, witness);
    if (own != LOG_USABLE)
        return own;
    if (log_view_has_old_member(c))
        return LOG_OLD_MEMBER;

    enum log_obstacle bar = find_bar(c, log);
    if (bar != LOG_USABLE)
        return bar;
    if (is_within(c, c->standing_in.slow, SLOW_PROBATION) && decided(c)->durability == DURABILITY_SYNC)
        return LOG_SLOW;
    return c->sample.sender.state >= SENDER_FAILED ? LOG_SENDER_FAILS : LOG_USABLE;
}

/* A sender that never catches up releases no commit, and keeps a restarted primary's gate closed. */
static void note_slowness(struct core *c)
{
    struct standing_in *s = &c->standing_in;
    const struct pg_standby *row = standing_in_find_row(c);
    if (s->order.run == 0 || !is_serving(c) || !is_listed(c))
        s->began = c->now;
    if (row != NULL)
        s->streamed = c->now;
    if (is_within(c, s->began, COMMIT_WAITS))
        return;

    bool is_overdue = c->sample.commit_wait_ms > COMMIT_WAITS * (uint64_t)c->set.standby_timeout_ms;
    bool holds_up = is_overdue && (row == NULL || row->flush_lsn < c->sample.commit_wait_lsn);
    if (holds_up || !is_within(c, s->streamed, COMMIT_WAITS))
        s->slow = c->now;
}

static void judge_witness(struct core *c, member_id witness, const struct log_news *log)
{
    struct standing_in *s = &c->standing_in;

    note_slowness(c);
    s->base = log_base_choose(c, log);
    s->obstacle = find_obstacle(c, witness, log);

    /* While we have no lease, the silence may be our own. */
    if (s->obstacle == LOG_USABLE || instant_is_never(s->fit) || !lease_held(c))
        s->fit = c->now;
    if (c->sample.phase != PG_PRIMARY)
        s->recovered = c->now;
}

/* ---- the sync set ---- */

/* Tells whether a slow standby is making room in the full log.  Commits then go on at its pace.  Without the witness, strict
 * mode would have them wait until that standby has received as much WAL as the whole log holds. */
static bool is_being_drained(const struct core *c)
{
    const struct standing_in *s = &c->standing_in;
    const struct log_news *log = log_view_find_news(c, s->order.witness);
    if (s->obstacle != LOG_FULL || decided(c)->durability != DURABILITY_STRICT || log == NULL)
        return false;

    return find_listed_row(c, s->base.member) != NULL &&
           wal_position_cmp(s->base.at, log->report.state.end) < 0;
}

/* Tells whether a listed witness stays.  Troubles that often pass get as much time as a standby's. */
static bool may_stay(const struct core *c)
{
    const struct standing_in *s = &c->standing_in;

    switch (s->obstacle) {
    case LOG_USABLE: return true;
    case LOG_ABSENT:
    case LOG_NO_VOTE:
    case LOG_SICK:
    case LOG_OLD_MEMBER:
    case LOG_SENDER_FAILS: return is_within(c, s->fit, 1) || MUTANT(ABSENT_WITNESS_KEPT);
    case LOG_NO_BASE: return is_within(c, c->started, 1); /* The first samples do not know of a backup. */
    case LOG_FULL: return is_being_drained(c);
    case LOG_UNWANTED:
    case LOG_SLOW:
    case LOG_ABANDONED: break;
    }
    return false;
}

/* Only the sender compares the log with our WAL.  An idle log must therefore have nothing that a failover would copy. */
static bool may_join_set(const struct core *c)
{
    const struct standing_in *s = &c->standing_in;
    const struct log_news *log = log_view_find_news(c, s->order.witness);
    if (log == NULL || s->obstacle != LOG_USABLE || witness_choice_is_on_probation(c, s->order.witness))
        return false;

    return standing_in_find_row(c) != NULL ||
           wal_position_cmp(witness_log_find_seal(&log->report.state, decided(c)), s->base.at) <= 0;
}

/* Returns the entry of a witness that stays listed, or NULL.  A witness that has just started states no id yet. */
static const struct sync_member *find_staying(const struct core *c)
{
    const struct sender_order *o = &c->standing_in.order;
    const struct sync_member *m = sync_set_find(&decided(c)->sync[0], o->witness);

    return m != NULL && (o->dir == m->dir || o->dir == 0) && may_stay(c) ? m : NULL;
}

/* A record cannot list two witnesses, not even in a joint. */
static bool lists_other_witness(const struct core *c)
{
    member_id listed = record_find_witness(decided(c));

    return listed != MEMBER_NONE && listed != c->standing_in.order.witness;
}

void standing_in_add_witness(const struct core *c, struct sync_set *set)
{
    const struct sync_member *staying = find_staying(c);
    if (set->n != 1 || lists_other_witness(c) ||
        witness_choice_blocks_failover(c, c->standing_in.order.witness, set->m[0].id))
        return;

    if (staying != NULL)
        sync_set_add(set, staying->id, staying->dir);
    else if (may_join_set(c))
        sync_set_add(set, c->standing_in.order.witness, c->standing_in.order.dir);
}

bool standing_in_form_set(const struct core *c, struct sync_set *set)
{
    const struct standing_in *s = &c->standing_in;
    const struct sync_set alone = {.k = 1, .n = 1, .m = {{s->order.witness, s->order.dir}}};

    if (c->sample.closed && decided(c)->durability == DURABILITY_STRICT) {
        /* Only a listed standby or log can show that a restarted primary has lost WAL. */
        if (lists_standby(c) || (record_find_witness(decided(c)) != MEMBER_NONE && !is_listed(c)))
            return false;

        /* A standby that was promoted from the log lists itself, and so admits readers as any other would. */
        if (s->has_succeeded && is_listed(c) && s->order.run == 0) {
            *set = alone;
            return sync_set_add(set, c->self, c->disk.dir);
        }
    }

    const struct pg_standby *row = standing_in_find_row(c);
    if (row == NULL)
        return false;
    if (find_staying(c) == NULL && !(may_join_set(c) && row->flush_lsn + LAG_MAX >= c->sample.lsn))
        return false;

    /* Commits wait while the set lists only us, as they did for the witness that has failed. */
    *set = alone;
    if (lists_other_witness(c))
        set->m[0] = (struct sync_member){c->self, c->disk.dir};
    return true;
}

bool standing_in_is_expected(const struct core *c)
{
    const struct log_news *log = log_view_find_news(c, c->standing_in.order.witness);
    lsn_t from = c->standing_in.base.at.lsn;
    if (find_staying(c) == NULL)
        return false;
    if (from == 0)
        return is_within(c, c->started, 1);

    /* Behind a stalled archive, the sender would need too long to catch up. */
    if (log != NULL && !witness_log_needs_reset(&log->report.state, c->standing_in.base.at))
        from = log->report.state.end.lsn;
    return from + AWAITED_BYTES_MAX >= c->sample.lsn;
}

/* ---- the sender ---- */

/* A standby that lags by standby_timeout is harmless only while no commit waits, which a running sender would hide. */
static bool has_timely_standby(const struct core *c)
{
    const struct record *r = decided(c);
    bool may_lag = c->standing_in.order.run == 0 && c->sample.commit_wait_ms < FLUSH_WAIT_MS;

    for (int i = 0; i < r->n_databases; i++) {
        bool stays = find_listed_row(c, r->databases[i]) != NULL && !log_view_is_leaving(c, r->databases[i]);
        if (stays && (may_lag || is_within(c, c->upkeep.marked[i], 1)))
            return true;
    }
    return false;
}

static bool is_standby_missed(const struct core *c)
{
    bool is_late = is_serving(c) && c->sample.flush_wait_ms >= FLUSH_WAIT_MS;

    return is_late || c->standing_in.lacks_standby || !has_timely_standby(c);
}

/* The sender would erase a log that begins after the archive's end, and send all of it again.  A successor's archiver
 * gets a moment to close that gap, since it may only have to confirm what the former primary has archived. */
static bool awaits_archive(const struct core *c, const struct wal_log_state *log)
{
    const struct standing_in *s = &c->standing_in;
    bool is_too_short = s->base.member == MEMBER_NONE && s->base.at.lsn < log->begin.lsn;
    bool is_worth_keeping = !log->is_damaged && log->end.lsn > log->begin.lsn + RESENT_BYTES_MAX;

    return s->order.run == 0 && is_too_short && is_worth_keeping && !instant_is_never(s->recovered) &&
           count_ms_since(c, s->recovered) < ARCHIVE_WAIT_MS;
}

static bool should_send(struct core *c, const struct log_news *log)
{
    struct standing_in *s = &c->standing_in;
    if (find_bar(c, log) != LOG_USABLE || awaits_archive(c, &log->report.state))
        return false;
    if (!record_lists(decided(c), log->witness, log->dir))
        return s->lacks_standby && (s->obstacle == LOG_USABLE || s->obstacle == LOG_SENDER_FAILS);

    /* After a blackout, WAL must not compete with the lease for the witness's link. */
    bool is_awake = lease_held(c) && !c->sample.frozen && c->sample.phase != PG_NONE;
    if (is_awake && (c->sample.closed || is_standby_missed(c)))
        s->needed = c->now;
    return !instant_is_never(s->needed) && count_ms_since(c, s->needed) < LINGER_MS;
}

/* An agent that has started since the standby left learns from the witness where its WAL ends. */
static lsn_t find_archive_need(const struct core *c, const struct log_news *log)
{
    const struct log_base *base = &c->standing_in.base;
    lsn_t end = log_view_find_base_end(c, base);

    if (end == 0 && log->report.base.dir == base->dir)
        end = log->base_end;
    return !lists_standby(c) && end < log->report.state.begin.lsn ? end : 0;
}

static struct sender_order make_order(struct core *c, member_id witness, const struct log_news *log)
{
    const struct record *r = decided(c);
    struct standing_in *s = &c->standing_in;
    struct sender_order o = {.witness = witness, .term = r->term, .n_history = r->n_history};

    memcpy(o.history, r->history, sizeof o.history);
    o.is_alone = record_find_witness(r) == witness && (!lists_standby(c) || MUTANT(LOG_APPLIES_EARLY));
    if (log == NULL || !dir_is_log(log->dir))
        return o;
    o.log_id = log->report.state.id;
    o.dir = log->dir;
    o.is_archive_shared = log->archive_reader != 0 && log->archive_reader == s->base.dir;
    o.archive_needed = find_archive_need(c, log);

    /* An agent that has just started may not know that it was replaced. */
    if (term_is_released(c) || c->hold.failing || c->disk.dir != r->primary_dir || !c->hold.confirmed)
        return o;

    if (should_send(c, log)) {
        bool goes_on = s->order.run != 0 && s->order.term == o.term && s->order.dir == o.dir &&
                       wal_position_cmp(s->base.at, s->order.base) >= 0;
        o.run = goes_on ? s->order.run : ++s->runs;
    }

    bool has_wal = o.run != 0 || !wal_log_is_empty(&log->report.state) || log->report.is_full;
    if (has_wal && find_bar(c, log) != LOG_ABANDONED)
        o.base = s->base.at;
    return o;
}

static void give_order(struct core *c, const struct sender_order *o)
{
    struct sender_order *last = &c->standing_in.order;
    if (o->witness == last->witness && o->dir == last->dir && o->log_id == last->log_id &&
        o->term == last->term && o->run == last->run && o->is_alone == last->is_alone &&
        o->is_archive_shared == last->is_archive_shared && o->archive_needed == last->archive_needed &&
        wal_position_cmp(o->base, last->base) == 0)
        return;

    c->speech.beat_now |= o->run != last->run;
    *last = *o;
    effect_add(c, EFFECT_SENDER)->sender = *o;
}

/* ---- telling the others ---- */

static void tell_news(struct core *c, struct log_news *news)
{
    struct standing_in *s = &c->standing_in;

    news->report.base = s->base;
    memcpy(news->report.error, c->sample.sender.error, sizeof news->report.error);
    news->obstacle = (uint8_t)s->obstacle;
    news->backup_reach = witness_log_locate(decided(c), c->sample.backup_reach);
    news->has_expired = c->sample.expired_lsn != 0 && c->sample.expired_lsn == s->order.archive_needed;
    news->sends = s->order.run != 0;
    news->stands_in = is_listed(c) && standing_in_find_row(c) != NULL && is_standby_missed(c);

    if (news->stands_in && !s->is_told) {
        s->is_told = true;
        event_emit(c, EV_WITNESS_STANDS_IN, .member = member_name(c, news->witness));
    } else if (!news->sends && s->is_told && !is_being_drained(c)) {
        s->is_told = false;
        event_emit(c, EV_WITNESS_RELIEVED, .member = member_name(c, news->witness),
                   .reason = log_view_explain_obstacle(s->obstacle));
    }
}

void standing_in_begin_term(struct core *c, const struct record *before)
{
    struct standing_in *s = &c->standing_in;

    give_order(c, &(struct sender_order){0});
    *s = (struct standing_in){.runs = s->runs, .has_succeeded = before->primary != c->self};
    c->witness_choice = (struct witness_choice){0};
    log_base_begin_term(c, before);
}

static member_id choose_witness(struct core *c)
{
    struct standing_in *s = &c->standing_in;
    member_id witness = witness_choice_update(c, s->order.run == 0 && has_timely_standby(c));

    /* What we know of the previous witness must not count against this one. */
    if (s->order.witness != MEMBER_NONE && s->order.witness != witness) {
        give_order(c, &(struct sender_order){0});
        s->fit = s->slow = s->needed = instant_never();
        s->is_told = false;
    }
    return witness;
}

void standing_in_drive(struct core *c)
{
    if (c->role != ROLE_DATABASE)
        return;

    member_id witness = is_primary(c) ? choose_witness(c) : log_view_find_witness(c);
    bool is_leaving = c->operation.phase == OPERATION_REINIT || c->directory.reclone;
    c->log_news = (struct log_news_list){.n = witness != MEMBER_NONE,
                                         .of = {{.witness = witness, .is_leaving = is_leaving}}};
    c->log_news.of[0].archive_reader = c->sample.reads_archive ? c->disk.dir : 0;
    const struct log_news *log = log_view_find_news(c, witness);

    /* A witness may begin to keep WAL only after the standby has left. */
    if (is_primary(c))
        log_base_track_standby(c, log);

    /* An order without a term has a standby test its connection to the log. */
    if (witness == MEMBER_NONE || !is_primary(c)) {
        give_order(
            c, &(struct sender_order){.witness = witness, .log_id = log != NULL ? log->report.state.id : 0});
        return;
    }

    judge_witness(c, witness, log);
    const struct sender_order order = make_order(c, witness, log);
    give_order(c, &order);
    tell_news(c, &c->log_news.of[0]);
}
