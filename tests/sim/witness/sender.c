/* sender.c: passes a primary's WAL to the witness log, as one more client of a WAL sender.  It also has lemma L33: no
 * WAL is reported as applied while a standby is listed. */
#include "mesh/core/state/core_state.h"
#include "tests/sim/sim.h"

enum { TEST_RECORD_BYTES = 100 };

static void set_state(struct world *w, int i, enum sender_state state)
{
    if (w->m[i].sender.state != state)
        hand_changed(w, i);
    w->m[i].sender.state = state;
}

void sender_stop(struct world *w, int i)
{
    if (w->m[i].sender.host == 0)
        return;

    w->m[i].pg.sender[w->m[i].sender.host].up = false;
    set_state(w, i, SENDER_IDLE);
}

void sender_take_order(struct world *w, int i, const struct sender_order *order)
{
    for (int k = 0; order->is_alone && k < w->n_databases; k++)
        if (k != i && seal_needed(decided(w->m[i].core), w->m[k].id))
            violate(w, "L33", "remote_apply on %s does not wait for %s", world_name(w, i), world_name(w, k));

    if (order->run != w->m[i].sender.order.run || order->witness != w->m[i].sender.order.witness)
        sender_stop(w, i);
    w->m[i].sender.order = *order;
    if (order->witness != MEMBER_NONE)
        w->m[i].sender.host = world_index(w, order->witness);
}

/* A piece that meets a cut link is lost, so that the next one would leave a gap. */
void sender_send(struct world *w, int i)
{
    struct sim_member *m = &w->m[i];
    int host = m->sender.host;
    if (host == 0 || !m->pg.sender[host].up || m->paused_until)
        return;

    ns_t at = net_stream(w, i, host);
    if (at != NEVER)
        world_push(w, at, EV_LOG_PIECE, host, i, m->pg.sender[host].conn,
                   m->sender.sent << 32 | m->pg.flushed);
    m->sender.sent = m->pg.flushed;
}

static void connect_log(struct world *w, int i)
{
    struct sim_sender *s = &w->m[i].sender;
    struct sim_log *l = &w->log[s->host];
    struct pg *p = &w->m[i].pg;
    const struct wal_log_state *state = &l->report.state;
    const struct content own = {p->at.branch, p->flushed};

    bool resets = witness_log_needs_reset(state, s->order.base);
    bool lacks_wal = state->complete.lsn > own.lsn || (!resets && !wal_holds(w, own, l->content));
    if (state->complete.term == s->order.term && lacks_wal) {
        set_state(w, i, SENDER_DIFFERS);
        return;
    }

    if (resets)
        log_reset(w, i, s->order.base);
    s->sent = wal_common(w, own, l->content);
    l->conn = ++w->conn_next;
    p->sender[s->host] = (struct sender){
        .up = true, .conn = l->conn, .dir = s->order.dir, .view = p->setting_now, .last_heard = w->now};
    TELL(w, "%s sends WAL to the log from %llx", world_name(w, i), (unsigned long long)s->sent);
    set_state(w, i, SENDER_STREAMING);
    sender_send(w, i);
}

static void watch_flushes(struct world *w, int i)
{
    struct sim_sender *s = &w->m[i].sender;
    const struct pg *p = &w->m[i].pg;
    lsn_t flush = 0;

    for (int k = 0; k < w->n_databases; k++)
        if (p->sender[k].up && p->sender[k].flush > flush &&
            sync_set_find(&p->setting[p->setting_now % 16], w->m[k].id))
            flush = p->sender[k].flush;
    if (flush != s->standby_flush || flush >= p->flushed || p->frozen || p->phase != PG_PRIMARY)
        s->standby_advanced = w->now;
    s->standby_flush = flush;
}

/* An empty log acknowledges nothing.  While every client waits, its first WAL comes from the agent's test write. */
static void write_test_record(struct world *w, int i)
{
    struct pg *p = &w->m[i].pg;
    const struct sim_sender *s = &w->m[i].sender;
    bool has_sent_nothing = s->sent == w->log[s->host].report.state.begin.lsn && s->sent == p->at.lsn;
    if (!has_sent_nothing || p->phase != PG_PRIMARY || p->frozen || p->hung)
        return;

    p->at.lsn += TEST_RECORD_BYTES;
    p->flushed = p->at.lsn;
    wal_broadcast(w, i);
}

void sender_poll(struct world *w, int i)
{
    const struct sender_order *o = &w->m[i].sender.order;
    const struct pg *p = &w->m[i].pg;
    if (o->witness == MEMBER_NONE || w->m[i].paused_until)
        return;

    watch_flushes(w, i);
    int host = w->m[i].sender.host;
    const struct wal_log_state *state = &w->log[host].report.state;
    bool streams = p->sender[host].up;
    if (!streams && (o->run == 0 || !log_is_reachable(w, host, i)))
        set_state(w, i, log_is_reachable(w, host, i) ? SENDER_IDLE : SENDER_FAILED);
    if (!log_admits(w, i))
        return;

    if (o->run == 0 || (streams && wal_position_cmp(o->base, state->end) <= 0))
        log_trim(w, i, o->base);
    if (o->run != 0 && (!streams || state->is_damaged) && p->phase == PG_PRIMARY && !p->frozen && !p->hung)
        connect_log(w, i);
    else if (streams)
        write_test_record(w, i);
}

void sender_sample(struct world *w, int i, struct pg_sample *s)
{
    const struct sim_sender *sender = &w->m[i].sender;

    s->backup_reach = log_find_backup_reach(w, i);
    s->sender.state = sender->state;
    if (sender->order.witness != MEMBER_NONE && sender->standby_advanced != 0)
        s->flush_wait_ms = (uint32_t)((w->now - sender->standby_advanced) / MS(1));
}
