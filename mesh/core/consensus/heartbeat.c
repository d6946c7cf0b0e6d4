/* heartbeat.c: builds our own heartbeat, processes those of others, and forwards them around broken links. */
#include "mesh/core/consensus/heartbeat.h"

#include "mesh/core/consensus/acceptor.h"
#include "mesh/core/consensus/caveats.h"
#include "mesh/core/state/reachability.h"
#include "mesh/core/trouble/rollback.h"
#include "mesh/core/state/commit_hold.h"
#include "mesh/core/consensus/voter_history.h"
#include "mesh/core/consensus/lease_grants.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/notice.h"
#include "mesh/core/state/pace.h"
#include "mesh/core/consensus/roster.h"
#include "mesh/core/state/send.h"
#include "mesh/core/trouble/trouble_news.h"
#include "mesh/core/state/vote_file.h"

#include <stdio.h>
#include <string.h>

/* ---- receiving ------------------------------------------------------------------------------------------------- */

/* Tells whether the next heartbeat from member o to member q is overdue, if the last one arrived `age_ns` ago. o
 * and q are indexes into c->members. */
static bool heartbeat_is_late(const struct core *c, int o, int q, int64_t age_ns)
{
    return age_ns > beat_interval(c).ns * 5 / 2 + pace_slack(c, o, q).ns;
}

/* Tells whether member y could forward the heartbeats of o to q, which needs working links on both sides. */
static bool could_pass_on(const struct core *c, int y, int o, int q)
{
    const struct peer *p = &c->peers[y];
    return p->heard && !heartbeat_is_late(c, y, c->self_index, instant_elapsed_most(c->now, p->at).ns) &&
           !heartbeat_is_late(c, o, y, heard_age(&p->beat, c->members[o].id).ns) &&
           !heartbeat_is_late(c, y, q, heard_age(&c->peers[q].beat, c->members[y].id).ns) &&
           heard_directly(&p->beat, c->members[o].id) && heard_directly(&c->peers[q].beat, c->members[y].id);
}

/* Forwards a heartbeat to the members that report not hearing its sender, so that one broken link does not
 * cost a lease.  Only the first two members that could forward it do so, to limit the traffic.  While all
 * links work, nothing is forwarded. */
static void pass_on_heartbeat(struct core *c, member_id origin, const uint8_t *bytes, size_t n,
                              member_id from)
{
    uint32_t to = 0;
    int o = member_index(c, origin);

    for (int q = 0; q < c->n_members; q++) {
        const struct peer *p = &c->peers[q];
        if (q == c->self_index || q == o || c->members[q].id == from)
            continue;
        if (c->members[q].role == ROLE_OBSERVER || !peer_fresh(c, q, span_ms(c->set.lease_ms)))
            continue;

        /* The age that q reported has grown since, except for the time by which its own heartbeats are
         * paced. */
        int64_t waits = instant_elapsed_most(c->now, p->at).ns - pace_slack(c, q, c->self_index).ns;
        if (!heartbeat_is_late(c, o, q, heard_age(&p->beat, origin).ns + (waits > 0 ? waits : 0)))
            continue;

        int before = 0;
        for (int y = 0; y < c->self_index; y++)
            before += y != q && y != o && could_pass_on(c, y, o, q);
        if (before < 2)
            to |= 1u << q;
    }

    /* Forwarding is optional, so it leaves half of the arena to this step's own frames. */
    if (!to || c->out->used + n > EFFECTS_ARENA / 2)
        return;
    frame_pass_on(c, bytes, n, to);
}

/* Handles the lease fields of a heartbeat.  The primary's heartbeat requests a lease, and a voter's heartbeat may
 * grant one to us. */
static void take_lease(struct core *c, const struct frame *f, const struct heartbeat *h)
{
    if (h->request_term) {
        grant_consider(c, f, h);
        if (c->role != ROLE_OBSERVER)
            c->speech.answer |= mask_of(c, f->origin);
    }
    /* A member that is not a voter yet may grant us a lease too.  That counts once we propose to make it a voter. */
    bool newcomer = !record_voter(decided(c), f->origin) && !h->lost;
    bool grants_to_us = h->grant_term && h->grant_holder == c->self && h->grant_nonce == c->nonce;
    if (grants_to_us && (h->votes || newcomer))
        hold_granted(c, f->origin, h);
}

bool heartbeat_is_known(const struct core *c, const struct frame *f)
{
    if (f->kind != FRAME_HEARTBEAT)
        return false; /* Other frames may come from an operator, who has no entry in `peers`. */
    const struct peer *p = &c->peers[member_index(c, f->origin)];
    return f->origin != c->self && f->nonce == p->nonce && f->counter <= p->counter && f->seq <= p->seq;
}

enum reject heartbeat_hear(struct core *c, const struct frame *f, const uint8_t *bytes, size_t n,
                           member_id from)
{
    struct peer *p = &c->peers[member_index(c, f->origin)];
    struct heartbeat h;
    if (!wire_get_heartbeat(&h, f->body, f->body_len))
        return REJECT_BODY;

    /* Even a duplicate shows that the direct link works, because a forwarded copy may have overtaken it. */
    if (from == f->origin)
        p->direct = c->now;
    if (f->seq <= p->seq)
        return REJECT_REPLAY;

    if (!p->heard && c->hold.asking)
        /* This is the member's first heartbeat, so answer at once.  A voter grants a lease only if the request
         * shows that we have heard that voter, and we may need its grant for a quorum. */
        c->speech.answer |= mask_of(c, f->origin);

    reachability_hear(c, p, &h);
    p->seq = f->seq;
    p->heard = true;
    p->at = c->now;
    p->beat = h;
    if (heard_directly(&h, c->self))
        p->reached = c->now;
    if (h.sealed_digest != 0) {
        p->sealed_digest = h.sealed_digest;
        p->sealed_at = c->now;
    }
    rollback_hear(p);

    pass_on_heartbeat(c, f->origin, bytes, n, from);

    const struct heard *self = heard_find(&h, c->self);
    if (from == f->origin)
        notice_link(c, member_index(c, from), self);
    notice_outage(c, member_index(c, f->origin));
    caveats_hear(c, &h);
    commit_hold_hear(c, f->origin, &h);

    /* What the sender remembers of us shows whether our vote file can be trusted. */
    if (self)
        members_heard_of_self(c, self);
    members_find_epoch(c);
    members_renew_store(c);
    members_vouch(c);

    roster_heard(c, member_index(c, f->origin), h.roster);
    round_see(c, h.promised);
    round_see(c, h.accepted);
    round_see(c, h.sealed_for);
    if (ballot_cmp(h.decided, decided_ballot(c)) < 0)
        push_decided(c, member_index(c, f->origin));

    take_lease(c, f, &h);
    trouble_news_hear(c, f->origin, &h);
    return REJECT_NONE;
}

/* ---- sending --------------------------------------------------------------------------------------------------- */

static void fill_postgres(const struct core *c, struct heartbeat *h)
{
    const struct pg_sample *s = &c->sample;
    h->pg = member_report(c, c->self_index);

    if (receiver_hangs(s) && s->detail[0] == '\0')
        snprintf(h->trouble, sizeof h->trouble, "the WAL receiver is suspended, or waits for the disk");
    else if (!h->pg.ready && !h->pg.streaming)
        snprintf(h->trouble, sizeof h->trouble, "%s", s->detail);
    if (!instant_is_never(s->copy_paid)) {
        int64_t ms = span_to_ms(instant_elapsed_least(c->now, s->copy_paid));
        if (ms < 1) /* 0 would mean that no clone is failing. */
            ms = 1;
        h->copy_ms = ms > UINT32_MAX ? UINT32_MAX : (uint32_t)ms;
    }
    if (!h->pg.ready && !h->pg.streaming) {
        h->wal_end = s->wal_end;
        h->wal_end_timeline = s->wal_end_timeline;
    }

    h->pg_version = s->version;
    snprintf(h->restart_for, sizeof h->restart_for, "%s", s->restart_for);
    snprintf(h->write_error, sizeof h->write_error, "%s", s->write_error);
    h->xid_age = s->xid_age;
    h->scrub = s->scrub;
    h->warm = s->warm;
    h->has_virtual_address = member_has_virtual_address(c, c->self_index);
    h->trial_asked = s->version_trial.asked;
    h->trial_answered = s->version_trial.answered;
    h->trial_cannot_keep = s->version_trial.cannot_keep;
    memcpy(h->trial_error, s->version_trial.error, sizeof h->trial_error);
    snprintf(h->long_transactions, sizeof h->long_transactions, "%s",
             s->phase == PG_PRIMARY ? s->long_transactions : "");
    snprintf(h->collation, sizeof h->collation, "%s", s->collation);
    h->connections = s->connections;
    h->connections_max = s->connections_max;

    if (s->phase == PG_PRIMARY && s->archive_wait_s != EVIDENCE_NEVER) {
        h->archive_late = s->archive_wait_s + 1;
        h->archived_s = s->archived_s;
        h->archive_age_s = s->archive_age_s;
        h->gap_cause = s->gap_cause;
        memcpy(h->idle_slot, s->idle_slot, sizeof h->idle_slot);
    }

    h->hba_own = s->hba_own;
    h->hba_own_count = s->hba_own_count;
    h->pg_ssl = s->ssl;

    h->follow_state = s->following.state;
    h->follow_flags = s->following.flags;
    if (s->following.state != FOLLOW_NONE) {
        h->follow_lag = s->following.lag_bytes;
        snprintf(h->follow_source, sizeof h->follow_source, "%s", s->following.source);
    }

    h->parameters = s->parameters;
    snprintf(h->parameters_apart, sizeof h->parameters_apart, "%s", s->parameters_apart);
    h->states_digest = s->states_digest;
    h->parameter_states = s->parameter_states;

    /* Under other goals, the digest is not kept up to date. */
    if (c->goal.kind == GOAL_FOLLOW || c->goal.kind == GOAL_REWIND)
        h->passwords_digest = s->passwords_digest;

    h->restarted = c->directory.restarted;
    h->seal_replay = (uint8_t)(1 + (s->sealed ? s->replay : PG_REPLAY_DONE));
    h->sealed_digest = s->sealed ? s->sealed_digest : 0;
    h->rewinding = c->goal.kind == GOAL_REWIND && c->disk.dir_next != 0;

    h->confirms_off = !c->set.confirms;
    h->readers_off = !c->set.readers;
    h->replica_lag_kb = c->set.replica_lag_kb;
    h->delay_ms = c->set.delay_ms;
    h->observe_only = c->set.observe_only;
    h->max_loss = 1 + (uint64_t)c->set.max_loss_kb;

    h->runs_backups = BACKUP_KINDS;
    h->backups = c->backups[BACKUP_TAKE];
    h->restore_tests = c->backups[BACKUP_TEST];
}

/* Returns the combined state of the poolers on the application hosts that connect to our relay.  The result is
 * POOLER_HELD only if all these poolers hold their clients back. */
static enum pooler_state hosts_pooler(const struct host_sites *h)
{
    enum pooler_state state = POOLER_NONE;
    for (int i = 0; i < h->n; i++) {
        if (h->of[i].holding < h->of[i].poolers)
            return POOLER_OPEN;
        if (h->of[i].poolers > 0)
            state = POOLER_HELD;
    }
    return state;
}

/* Returns the pooler state for our heartbeat.  It is POOLER_HELD only if neither our own pooler nor that of
 * any host is still open, because an open one would pass errors to its clients. */
static enum pooler_state pooler_now(const struct core *c)
{
    enum pooler_state own = c->sample.pooler, others = hosts_pooler(&c->hosts);
    if (own == POOLER_NONE)
        return others;
    return others == POOLER_NONE || own == others ? own : POOLER_OPEN;
}

void heartbeat_take_hosts(struct core *c, const struct host_sites *hosts)
{
    enum pooler_state before = pooler_now(c);
    c->hosts = *hosts;
    notice_hosts_outage(c);
    if (pooler_now(c) != before)
        c->speech.beat_now = true;
}

void heartbeat_take_addresses(struct core *c, const char *addresses)
{
    snprintf(c->addresses, sizeof c->addresses, "%s", addresses);
    c->speech.beat_now = true;
}

void heartbeat_describe_self(const struct core *c, struct heartbeat *h)
{
    memset(h, 0, sizeof *h);
    h->decided = decided_ballot(c);
    h->decided_term = decided(c)->term;
    h->accepted = c->disk.accepted.ballot;
    h->accepted_term = c->disk.accepted.record.term;
    h->promised = c->disk.promised_takeover;
    h->sealed_for = c->disk.sealed_for;
    h->votes = may_vote(c);

    h->roster = c->roster.digest;
    h->reads = FRAME_VERSION;
    h->roster_reads = ROSTER_READS;
/* The simulator is built without a version string, so that a new version number does not change its results. */
#ifdef PGMESH_VERSION
    snprintf(h->program_version, sizeof h->program_version, "%s",
             c->sample.old_version[0] != '\0' ? c->sample.old_version : PGMESH_VERSION);
#endif

    h->pg_installed = c->sample.installed;
    h->library_state = c->sample.commit_library.state;
    h->library_installed = c->sample.commit_library.installed;
    h->held_commits = c->sample.commit_library.held;
    h->unheld_term = c->commit_hold.unheld_term;
#ifdef PGMESH_PROTOCOL_NEXT
    h->next = FRAME_VERSION; /* a field that the previous protocol version does not know */
#endif

    h->lost = c->disk.lost;
    h->verdict = in_quarantine(c) && verdict_promises(c->judged.verdict, decided(c)->durability)
                     ? VERDICT_UNKNOWN
                     : c->judged.verdict;
    h->quarantine_ms = quarantine_ms(c);
    h->silent_ms = c->judged.silent_ms;
    h->sql_seen_ms = EVIDENCE_NEVER;
    h->outage_ms = notice_outage_ms(c);
    h->blocked_ms = is_primary(c) && c->notice.blocked_term == h->decided_term ? 1 + c->notice.blocked_ms : 0;
    h->restored = is_primary(c) && c->notice.restored_term == h->decided_term;

    h->pooler = pooler_now(c);
    h->hosts = c->hosts;
    h->relay = c->hosts.relay;
    if (decided(c)->switchover_to == MEMBER_NONE)
        memset(h->relay.of[0].open_names, 0, sizeof h->relay.of[0].open_names);
    h->old_relay = c->hosts.old_relay;
    memcpy(h->old_host, c->hosts.old_host, sizeof h->old_host);
    snprintf(h->addresses, sizeof h->addresses, "%s", c->addresses);

    if (c->hold.asking) {
        h->request_term = decided(c)->term;
        h->request_ms = c->hold.ask_ms;
    }

    h->log = c->log_news;
    h->allows_log = c->role == ROLE_DATABASE || (c->role == ROLE_WITNESS && c->set.allows_log);
    caveats_fill(c, h);
    rollback_fill(c, h);
    reachability_list_failures(c, &h->connect_failures);
    trouble_news_fill(c, h);

    if (c->role == ROLE_DATABASE)
        fill_postgres(c, h);
    if (c->reload_refused)
        h->pg.preflight |= PREFLIGHT_RELOAD_REFUSED;
    if (c->role == ROLE_OBSERVER && c->sample.sql_term == decided(c)->term &&
        c->sample.sql_age_ms != EVIDENCE_NEVER)
        h->sql_seen_ms =
            c->sample.sql_age_ms + (uint32_t)span_to_ms(instant_elapsed_most(c->now, c->sampled));
    h->flush_us = c->sample.flush_us;
}

void heartbeat_fill(struct core *c, struct heartbeat *h)
{
    heartbeat_describe_self(c, h);

    /* A heartbeat does not wait for the disk, so it must not announce a ballot that a crash could undo. */
    if (vote_file_is_pending(c)) {
        h->decided = c->vote_file.stored.decided;
        h->accepted = c->vote_file.stored.accepted;
    }
    grant_fill(c, h);

    for (int i = 0; i < c->n_members; i++) {
        const struct peer *p = &c->peers[i];
        if (p->counter == 0)
            continue;
        int64_t dwell = span_to_us(instant_elapsed_most(c->now, p->at));
        h->heard[h->n_heard++] = (struct heard){.who = c->members[i].id,
                                                .counter = p->counter,
                                                .nonce = (uint32_t)p->nonce,
                                                .seq = p->heard ? p->seq : 0,
                                                .dwell_us = dwell > UINT32_MAX ? UINT32_MAX : (uint32_t)dwell,
                                                .rtt_us = notice_rtt_us(c, i)};
    }
}

void heartbeat_send(struct core *c, uint32_t to)
{
    struct heartbeat h;
    if (!vote_file_is_settled(c)) {
        c->vote_file.heartbeat_owed = true;
        return;
    }

    /* The primary grants itself a lease too, timed from the same instant as its request to the other voters. */
    if (c->hold.asking) {
        struct frame own = {.origin = c->self, .nonce = c->nonce, .seq = c->speech.seq + 1};
        struct heartbeat request = {.request_term = decided(c)->term, .request_ms = c->hold.ask_ms};
        c->speech.sent_at[(c->speech.seq + 1) % SENT_RING] = c->now;
        grant_consider(c, &own, &request);
    }

    heartbeat_fill(c, &h);
    send_all(c, FRAME_HEARTBEAT, to, wire_put_heartbeat(body_find_room(c), &h));
    c->speech.beat_seq = c->speech.seq;
    if (c->hold.asking && h.grant_holder == c->self && h.grant_nonce == c->nonce)
        hold_granted(c, c->self, &h);
}
