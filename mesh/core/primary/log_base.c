/* log_base.c: see log_base.h. */
#include "mesh/core/primary/log_base.h"

#include "mesh/core/state/log_view.h"
#include "mesh/core/state/members.h"

/* An agent that has just started does not know yet whether a backup leads to the log. */
enum { BACKUP_KNOWN_MS = 3000 };

/* Tells whether the standby, for all we know, still has that directory, and could replay our WAL in it. */
static bool is_usable(const struct core *c, const struct log_base *base)
{
    const struct record *r = decided(c);
    int i = member_index(c, base->member);
    if (i < 0 || i == c->self_index || base->dir == 0 || !record_is_database(r, base->member) ||
        c->members[i].revoked || lineage_join(r, base->at.timeline, base->at.lsn) != JOIN_FOLLOW)
        return false;

    bool is_listed = record_lists(r, base->member, base->dir);
    if (!c->peers[i].heard)
        return is_listed || !seal_needed(r, base->member);

    const struct heartbeat *h = &c->peers[i].beat;
    return h->pg.dir == base->dir && report_can_seal(&h->pg) && !(h->pg.preflight & PREFLIGHT_WAL_DIVERGED) &&
           (is_listed || !h->confirms_off);
}

static void consider_standby(struct core *c, member_id id, dir_id dir, lsn_t lsn)
{
    const struct log_base base = {.member = id, .dir = dir, .at = witness_log_locate(decided(c), lsn)};

    if (lsn > c->log_bases.standby.at.lsn && is_usable(c, &base))
        c->log_bases.standby = base;
}

/* A directory that was just cloned or rewound streams before it is consistent, and could not be promoted yet. */
static void consider_row(struct core *c, const struct pg_standby *row)
{
    int i = member_index(c, row->id);
    bool is_consistent = row->dir == c->log_bases.standby.dir ||
                         record_lists(decided(c), row->id, row->dir) ||
                         (i >= 0 && c->peers[i].beat.pg.phase == PG_RECOVERY);

    if (is_consistent && row->flush_lsn <= c->sample.lsn)
        consider_standby(c, row->id, row->dir, row->flush_lsn);
}

void log_base_begin_term(struct core *c, const struct record *before)
{
    const struct record *r = decided(c);
    bool is_next = is_primary(c) && r->term == before->term + 1;

    /* A primary that is elected again has all the WAL that it sent, so its standbys are still on the history. */
    if (!is_next || before->primary_dir != r->primary_dir)
        c->log_bases = (struct log_bases){0};
    if (!is_primary(c))
        return;

    const struct justification *why = &c->disk.decided.proposal.why;
    for (int i = 0; i < why->n_seals; i++) {
        const struct sealed *s = &why->seals[i].sealed;
        if (lineage_join(r, s->timeline, s->lsn) == JOIN_FOLLOW)
            consider_standby(c, s->id, s->dir, s->lsn);
    }

    /* In a switchover we have received all WAL of the former primary, whose host may now be rebooted. */
    const struct release *last = &c->disk.release;
    if (is_next && c->disk.has_release && last->term == before->term && last->successor == c->self &&
        lineage_join(r, before->timeline, last->lsn) == JOIN_FOLLOW)
        consider_standby(c, before->primary, before->primary_dir, last->lsn);
}

/* An agent that starts while the standby is away learns from the witness what its predecessor knew. */
static void recall_standby(struct core *c, const struct log_news *log)
{
    if (c->log_bases.is_recalled || log == NULL || log->dir == 0)
        return;

    const struct log_base *base = &log->report.base;
    c->log_bases.is_recalled = true;
    if (base->term == decided(c)->term && base->at.lsn >= log->report.state.begin.lsn)
        consider_standby(c, base->member, base->dir, base->at.lsn);
}

/* Tells whether the archive could stand for WAL that the standby lacks, once we have fetched that back. */
static bool can_use_archive(const struct core *c, const struct log_news *log)
{
    const struct log_base *standby = &c->log_bases.standby;
    const struct pg_sample *s = &c->sample;
    if (log == NULL || standby->member == MEMBER_NONE)
        return false;

    const struct log_news *news = log_view_find_news(c, standby->member);
    bool reads =
        log->archive_reader == standby->dir || (news != NULL && news->archive_reader == standby->dir);
    return reads && s->fetches_back && !s->archive_unverified && !(s->preflight & PREFLIGHT_ARCHIVE_GAP);
}

/* Lets the archive stand for the WAL that the standby lacks, so that the log is trimmed.  A failover then depends on the
 * archive, so this waits until three quarters of the log are used.  The rest takes the WAL that is not yet archived. */
static void count_archive(struct core *c, const struct log_news *log)
{
    const struct log_base standby = c->log_bases.standby;
    const struct pg_sample *s = &c->sample;
    if (!can_use_archive(c, log))
        return;

    const struct wal_log_state *state = &log->report.state;
    bool is_filling = log->report.is_full || state->used_bytes > state->size_bytes / 4 * 3;
    bool is_needed = is_filling || s->sender.state == SENDER_WAL_GONE;
    if (is_needed && s->fetched_lsn <= s->archived_lsn && s->archived_lsn <= s->lsn)
        consider_standby(c, standby.member, standby.dir, s->fetched_lsn);
}

/* Tells whether the log is full because the archive lacks a segment, which a later backup does not need. */
static bool is_stuck_before_backup(const struct core *c, const struct log_news *log)
{
    const struct pg_sample *s = &c->sample;

    return log != NULL && log->report.is_full && s->missing_lsn != 0 && s->missing_lsn == s->fetched_lsn &&
           s->missing_lsn < s->backup_end && s->backup_end <= s->backup_reach;
}

/* Returns the position up to which a backup and the archive can stand for a log that now starts at `begin`.  The log may
 * have the only other copy of WAL that archive_command has discarded, so it keeps what was not fetched back. */
static lsn_t find_backup_base(const struct core *c, const struct log_news *log, lsn_t begin)
{
    const struct pg_sample *s = &c->sample;
    if (s->system_id != decided(c)->system_id)
        return 0;

    lsn_t reach = log_view_find_backup_reach(c, log);
    bool has_copy = log != NULL && !wal_log_is_empty(&log->report.state) &&
                    log->report.base.term == decided(c)->term && s->sender.state != SENDER_WAL_GONE;
    lsn_t proven = s->fetched_lsn > begin ? s->fetched_lsn : begin;
    if (is_stuck_before_backup(c, log) && s->backup_end > proven)
        proven = s->backup_end;
    return has_copy && s->fetches_back && proven < reach ? proven : reach;
}

/* Injects deliberate bugs to test the simulator.  Otherwise this returns `lsn`. */
static lsn_t apply_mutants(const struct core *c, lsn_t lsn)
{
    const struct record *r = decided(c);
    lsn_t fork = r->n_history > 0 ? r->history[r->n_history - 1].switch_lsn : 0;

    if (MUTANT(LOG_TRIMMED_EARLY) && lsn != 0 && count_ms_since(c, c->started) >= BACKUP_KNOWN_MS)
        return c->sample.lsn;
    if (lsn < fork && ((lsn == 0 && MUTANT(LOG_WITHOUT_BASE)) || (lsn != 0 && MUTANT(LOG_RESTARTS_AT_FORK))))
        return fork;
    return lsn;
}

void log_base_track_standby(struct core *c, const struct log_news *log)
{
    const struct pg_sample *s = &c->sample;
    struct log_base *standby = &c->log_bases.standby;

    /* Commits must not wait for the sake of a standby that the archive can no longer bring up to date. */
    if (!is_usable(c, standby) || is_stuck_before_backup(c, log))
        *standby = (struct log_base){0};
    recall_standby(c, log);
    if (s->phase == PG_PRIMARY && s->timeline == decided(c)->timeline) {
        for (int k = 0; k < s->n_standbys; k++)
            consider_row(c, &s->standbys[k]);
        count_archive(c, log);
    }
}

struct log_base log_base_choose(const struct core *c, const struct log_news *log)
{
    const struct pg_sample *s = &c->sample;
    const struct log_base *standby = &c->log_bases.standby;

    /* A standby is preferred, because it needs no operator.  But a backup stays the base until the standby has reached
     * the log, since commits would wait while the log is filled again from further back. */
    lsn_t begin = c->standing_in.order.base.lsn;
    if (begin == 0 && log != NULL && !wal_log_is_empty(&log->report.state))
        begin = log->report.state.begin.lsn;
    struct log_base base = *standby;
    bool has_hole = s->sender.state == SENDER_WAL_GONE && !can_use_archive(c, log);
    bool is_of_use = standby->member != MEMBER_NONE && standby->at.lsn >= begin && !has_hole;
    lsn_t reach = find_backup_base(c, log, begin);
    if ((!is_of_use && reach > standby->at.lsn) || log_view_is_leaving(c, standby->member))
        base = (struct log_base){.at.lsn = reach};
    else if (standby->at.lsn < begin && count_ms_since(c, c->started) < BACKUP_KNOWN_MS)
        base = (struct log_base){0};

    base.at = witness_log_locate(decided(c), apply_mutants(c, base.at.lsn));
    base.term = c->log_bases.is_recalled ? decided(c)->term : 0;
    return base;
}
