/* log_view.c: see log_view.h. */
#include "mesh/core/state/log_view.h"

#include "mesh/core/state/members.h"

static const struct {
    const char *name, *clause;
} obstacles[] = {
    [LOG_USABLE] = {"none", "it is not needed"},
    [LOG_UNWANTED] = {"unwanted",
                      "the cluster's settings exclude it (see durability, sites and sync_standbys)"},
    [LOG_ABSENT] = {"absent", "it is unreachable or no longer keeps WAL"},
    [LOG_NO_VOTE] = {"no_vote", "it cannot vote"},
    [LOG_SICK] = {"sick", "one of its disks is slow or has failed"},
    [LOG_OLD_MEMBER] = {"old_member", "a database server runs an older pgmesh version"},
    [LOG_FULL] = {"full", "its log is full"},
    [LOG_SLOW] = {"slow", "it has delayed a commit for too long"},
    [LOG_SENDER_FAILS] = {"sender_fails", "the primary cannot send WAL to it"},
    [LOG_NO_BASE] = {"no_base", "no standby or backup could replay its log"},
    [LOG_ABANDONED] = {"abandoned", "its log holds commits that a forced failover gave up"},
};

const char *log_view_name_obstacle(enum log_obstacle obstacle)
{
    return obstacle <= LOG_ABANDONED ? obstacles[obstacle].name : "unknown";
}

const char *log_view_explain_obstacle(enum log_obstacle obstacle)
{
    return obstacle <= LOG_ABANDONED ? obstacles[obstacle].clause : "a newer pgmesh version excludes it";
}

const struct log_news *log_view_find_news(const struct core *c, member_id id)
{
    int i = member_index(c, id);
    if (i < 0)
        return NULL;

    const struct log_news_list *list = i == c->self_index ? &c->log_news : &c->peers[i].beat.log;
    return list->n > 0 ? &list->of[0] : NULL;
}

lsn_t log_view_find_base_end(const struct core *c, const struct log_base *base)
{
    struct sealed end = {0};
    int i = member_index(c, base->member);

    if (i >= 0)
        member_find_wal_end(c, i, &end);
    return end.dir == base->dir ? end.lsn : 0;
}

static bool is_reachable(const struct core *c, member_id id)
{
    return member_is_present(c, member_index(c, id));
}

/* A server of version 0.5 shows that it can use a log only once it has heard of one, and tells nothing of its backups. */
static bool is_older_server(const struct core *c, member_id id)
{
    int i = member_index(c, id);
    return i >= 0 && i != c->self_index && !c->peers[i].beat.allows_log;
}

static member_id find_choice_of_primary(const struct core *c)
{
    const struct log_news *primary = log_view_find_news(c, decided(c)->primary);

    return primary != NULL && is_reachable(c, decided(c)->primary) ? primary->witness : MEMBER_NONE;
}

member_id log_view_find_witness(const struct core *c)
{
    member_id found = record_find_witness(decided(c));
    if (found == MEMBER_NONE)
        found = find_choice_of_primary(c);
    if (found != MEMBER_NONE)
        return found;

    for (int i = 0; i < c->n_members; i++) {
        const struct member *m = &c->members[i];
        const struct log_news *news = m->role == ROLE_WITNESS ? log_view_find_news(c, m->id) : NULL;
        if (news == NULL || m->revoked)
            continue;
        if (news->dir != 0 && is_reachable(c, m->id))
            return m->id;
        found = m->id;
    }
    return found;
}

enum log_obstacle log_view_find_obstacle(const struct core *c, member_id witness)
{
    const struct record *r = decided(c);
    if (r->durability == DURABILITY_ASYNC || c->set.sync_standbys != 1 || r->n_databases >= DATABASES_MAX ||
        record_is_database(r, witness))
        return LOG_UNWANTED;

    int i = member_index(c, witness);
    bool is_self = i == c->self_index;
    const struct log_news *log = log_view_find_news(c, witness);
    if (log == NULL || !(is_self || peer_fresh(c, i, span_ms(c->set.lease_ms / 2))) ||
        c->peers[i].beat.farewell)
        return LOG_ABSENT;

    const struct heartbeat *h = &c->peers[i].beat;
    if (!(is_self ? may_vote(c) : h->votes) || !record_voter(r, witness))
        return LOG_NO_VOTE;
    if (log->dir == 0 || log->report.error[0] != '\0' || (member_report(c, i).preflight & PREFLIGHT_SICK) ||
        log->report.disk_ms > c->set.standby_timeout_ms || h->disk_ms > c->set.standby_timeout_ms)
        return LOG_SICK;
    return LOG_USABLE;
}

bool log_view_has_old_member(const struct core *c)
{
    for (int i = 0; i < c->n_members; i++)
        if (c->peers[i].heard && c->peers[i].beat.log.n == 0 && is_older_server(c, c->members[i].id) &&
            record_is_database(decided(c), c->members[i].id))
            return true;
    return false;
}

bool log_view_is_spare(const struct core *c, member_id witness)
{
    /* The primary knows better whether the log that it uses works. */
    const struct log_news *primary = log_view_find_news(c, decided(c)->primary);
    if (primary == NULL || (primary->witness == witness && primary->obstacle != LOG_UNWANTED))
        return false;

    return log_view_find_obstacle(c, witness) == LOG_USABLE && !log_view_has_old_member(c);
}

uint32_t log_view_find_wanted_mb(const struct core *c, uint32_t remembered_mb)
{
    uint64_t largest = 0;
    bool has_witness = false, may_have_log = false, is_turned_off = false;

    for (int i = 0; i < c->n_members; i++) {
        const struct member *m = &c->members[i];
        if (m->role != ROLE_WITNESS || m->revoked)
            continue;

        /* A log that cannot be opened has no size. */
        const struct log_news *news = log_view_find_news(c, m->id);
        if (news != NULL && news->report.state.size_bytes > largest)
            largest = news->report.state.size_bytes;

        bool is_self = i == c->self_index;
        has_witness = true;
        may_have_log |= news != NULL || !(is_self || c->peers[i].heard);
        is_turned_off |= is_self ? !c->set.allows_log : !c->peers[i].beat.allows_log;
    }

    if (largest != 0)
        return (uint32_t)(largest >> 20);
    if (!has_witness)
        return decided(c)->n_databases >= 3 ? 0 : remembered_mb;
    return is_turned_off && !may_have_log ? 0 : remembered_mb;
}

lsn_t log_view_find_backup_reach(const struct core *c, const struct log_news *log)
{
    lsn_t own = c->sample.backup_reach;
    if (own == 0 || log == NULL)
        return own;

    /* What was archived beyond a fork says nothing about our WAL. */
    const struct wal_position heard = log->backup_reach, begin = log->report.state.begin;
    bool is_ours = witness_log_locate(decided(c), heard.lsn).timeline == heard.timeline;
    bool reaches_log = heard.lsn >= begin.lsn && wal_position_cmp(begin, log->report.state.complete) < 0;
    return is_ours && reaches_log && begin.lsn > own ? begin.lsn : own;
}

bool log_view_is_leaving(const struct core *c, member_id standby)
{
    const struct log_news *news = log_view_find_news(c, standby);

    return news != NULL && news->is_leaving && is_reachable(c, standby) && c->sample.backup_reach != 0;
}

struct sealed log_view_make_seal(const struct core *c, const struct log_news *news)
{
    struct wal_position end = witness_log_find_seal(&news->report.state, decided(c));
    return (struct sealed){.id = news->witness,
                           .dir = news->dir,
                           .wal_term = end.term,
                           .timeline = end.timeline,
                           .lsn = end.lsn};
}

bool log_view_predict_seal(const struct core *c, struct sealed *seal)
{
    member_id witness = record_find_witness(decided(c));
    const struct log_news *news = log_view_find_news(c, witness);
    if (news == NULL || !is_reachable(c, witness) || !record_lists(decided(c), witness, news->dir))
        return false;

    *seal = log_view_make_seal(c, news);
    return true;
}

/* In sync mode, a primary goes on alone once the log is full, slow or cut off.  That log proves nothing, but still has commits. */
static const struct log_news *find_source(const struct core *c)
{
    const struct record *r = decided(c);
    const struct log_news *news = log_view_find_news(c, log_view_find_witness(c));
    if (news == NULL || record_find_witness(r) != MEMBER_NONE)
        return news;

    bool is_alone = r->durability == DURABILITY_SYNC && r->sync[0].n == 0;
    bool has_commits = news->report.base.term == r->term && !wal_log_is_empty(&news->report.state);
    return is_alone && has_commits && news->dir != 0 && is_reachable(c, news->witness) ? news : NULL;
}

bool log_view_find_copyable(const struct core *c, struct sealed *end)
{
    const struct log_news *news = find_source(c);
    if (news == NULL || record_find_witness(decided(c)) != MEMBER_NONE)
        return log_view_predict_seal(c, end);

    *end = log_view_make_seal(c, news);
    return true;
}

static bool can_replay(const struct core *c, const struct wal_log_state *log, struct wal_position from)
{
    struct wal_position seal = witness_log_find_seal(log, decided(c));
    if (wal_position_cmp(from, seal) >= 0)
        return true;
    return !log->is_damaged && from.lsn >= log->begin.lsn && wal_position_cmp(log->end, seal) >= 0;
}

bool log_view_is_within_reach(const struct core *c, const struct pg_report *g)
{
    const struct log_news *news = find_source(c);
    if (news == NULL || lineage_join(decided(c), g->timeline, g->lsn) != JOIN_FOLLOW)
        return false;

    /* The log is trimmed by what the base has flushed, which can be more than its last heartbeat says. */
    struct wal_position from = {g->wal_term, g->timeline, g->lsn};
    if (g->dir == news->report.base.dir && from.lsn < news->report.state.begin.lsn)
        from = news->report.state.begin;
    return can_replay(c, &news->report.state, from);
}

bool log_view_describe(const struct core *c, struct log_status *status)
{
    const struct record *r = decided(c);
    member_id witness = find_choice_of_primary(c);
    if (witness == MEMBER_NONE)
        witness = log_view_find_witness(c);
    if (witness == MEMBER_NONE)
        return false;

    const struct log_news *log = log_view_find_news(c, witness);
    *status = (struct log_status){.witness = witness,
                                  .is_listed = record_find_witness(r) == witness,
                                  .is_reachable = log != NULL && is_reachable(c, witness),
                                  .sender_error = ""};
    if (log != NULL) {
        status->report = log->report;
        status->base = log->report.base;
    }

    const struct log_news *primary = log_view_find_news(c, r->primary);
    if (!is_reachable(c, r->primary)) {
        status->obstacle = status->is_reachable ? LOG_USABLE : LOG_ABSENT;
    } else if (primary == NULL) {
        status->obstacle = is_older_server(c, r->primary) ? LOG_OLD_MEMBER : LOG_ABSENT;
    } else {
        status->stands_in = primary->stands_in;
        status->obstacle = primary->obstacle;
        status->sender_error = primary->report.error;
        status->base = primary->report.base;
    }

    const struct pg_report base = {.dir = status->base.dir,
                                   .wal_term = status->base.at.term,
                                   .timeline = status->base.at.timeline,
                                   .lsn = status->base.at.lsn};
    struct sealed seal;
    status->has_expired = primary != NULL && primary->has_expired;

    /* Once the archive has passed the fork, a restore has more than the former primary, whatever became of the log. */
    const struct wal_position fork = witness_log_find_fork(r);
    status->lacks_commits = log != NULL && log_base_is_backup(&status->base) &&
                            status->base.at.lsn < fork.lsn &&
                            witness_log_lacks_commits(&log->report.state, fork);
    status->allows_failover = status->base.member != MEMBER_NONE && status->base.term == r->term &&
                              !status->has_expired && log_view_predict_seal(c, &seal) &&
                              log_view_is_within_reach(c, &base);
    return true;
}

/* A standby that has not reached the log would have it erased, and commits would wait until it is filled again. */
static bool could_become_base(const struct core *c, int i, const struct wal_log_state *log)
{
    const struct pg_report g = member_report(c, i);
    bool confirms = i == c->self_index ? c->set.confirms : !c->peers[i].beat.confirms_off;

    return confirms && g.phase == PG_RECOVERY && g.streaming && g.lsn >= log->begin.lsn &&
           is_reachable(c, c->members[i].id);
}

bool log_view_find_last_base(const struct core *c, member_id *base)
{
    const struct record *r = decided(c);
    struct log_status log;
    if (r->durability != DURABILITY_STRICT || !log_view_describe(c, &log))
        return false;

    /* Only this term's primary knows the bases.  Until it has named them, it may be relying on a backup. */
    const struct log_news *primary = log_view_find_news(c, r->primary);
    bool is_known = primary != NULL && is_reachable(c, r->primary) && primary->report.base.term == r->term;
    bool may_have_backup = !is_known || is_older_server(c, r->primary) || primary->backup_reach.lsn != 0;

    int n_standbys = 0;
    *base = MEMBER_NONE;
    for (int k = 0; k < r->n_databases; k++) {
        member_id id = r->databases[k];
        int i = member_index(c, id);

        if (i >= 0 && id != r->primary &&
            ((is_known && id == log.base.member) || could_become_base(c, i, &log.report.state))) {
            n_standbys++;
            *base = id;
        }
    }

    if (n_standbys == 0)
        return may_have_backup && (log.is_listed || log.obstacle == LOG_USABLE);

    /* If the log is of no use, commits wait already, and giving up the standby is part of the repair. */
    return n_standbys == 1 && !may_have_backup && log.obstacle == LOG_USABLE;
}

bool log_view_is_copying(const struct core *c)
{
    return c->goal.fetch_from != MEMBER_NONE && c->goal.fetch_from == log_view_find_witness(c) &&
           (!c->sample.sealed || c->sample.replay == PG_REPLAY_RUNS);
}
