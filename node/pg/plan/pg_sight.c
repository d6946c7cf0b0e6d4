#include "node/pg/plan/pg_sight.h"

bool pg_sight_may_write(const struct pg_sight *s)
{
    /* PostgreSQL reads standby.signal only when it starts, so the file may have been created since. */
    bool has_started = s->status == STATUS_READY || s->status == STATUS_STOPPING;

    return !s->has_standby_signal || s->has_promote_file || (has_started && s->is_in_production);
}

static struct pg_sight_verdict decide(enum pg_sight_step step, const char *text)
{
    return (struct pg_sight_verdict){step, text};
}

/* Tells whether the cluster can do without this data directory for now. */
static bool is_dispensable(enum pg_goal_kind goal)
{
    return goal == GOAL_NONE || goal == GOAL_KEEP || goal == GOAL_FOLLOW || goal == GOAL_SHUTDOWN;
}

/* The guard cannot fence a foreign server, so it must not write even on the member that holds the lease. */
static struct pg_sight_verdict judge_foreign(const struct pg_sight *s)
{
    if (s->owner == OWNER_OTHER)
        return decide(SIGHT_SPARE_FOREIGN, "");

    /* A start that fails on its configuration ends by itself, and has changed nothing. */
    if (s->owner == OWNER_UNKNOWN || s->status == STATUS_NONE)
        return decide(SIGHT_AWAIT_FOREIGN, "");

    if (pg_sight_may_write(s))
        return decide(SIGHT_FENCE_FOREIGN, "can accept writes");
    if (!is_dispensable(s->goal))
        return decide(SIGHT_FENCE_FOREIGN, "keeps the cluster from using it");
    if (s->has_our_settings && s->goal != GOAL_SHUTDOWN)
        return decide(SIGHT_STOP_FOREIGN, "is being shut down");
    return decide(SIGHT_SPARE_FOREIGN, "runs as a standby");
}

/* No signal takes a shutdown back, and the server admits no session until it has started again. */
static struct pg_sight_verdict judge_shutdown(const struct pg_sight *s)
{
    bool is_awaited = s->goal == GOAL_SEAL || (s->goal == GOAL_PROMOTE && !s->is_goal_reached);

    if (is_awaited)
        return decide(SIGHT_KILL, "PostgreSQL was told to shut down outside pgmesh, and a failover needs it");
    if (s->phase == PG_STOPPING && s->standstill_ms >= PG_SIGHT_STANDSTILL_MS)
        return decide(SIGHT_KILL, "a shutdown that was requested outside pgmesh does not advance");
    return decide(SIGHT_FINISH_SHUTDOWN, "PostgreSQL was told to shut down outside pgmesh");
}

static const char *describe_missing_wal(const struct pg_sight *s)
{
    if (s->has_wal_source)
        return "PostgreSQL needs more WAL from the primary to become consistent";
    if (s->is_backup)
        return "its data directory is a backup that cannot become consistent without WAL from a primary: start "
               "another database server, or see docs/runbooks/restore.md";
    return "pg_wal lacks WAL that PostgreSQL needs to become consistent: start another database server, or see "
           "docs/runbooks/restore.md";
}

struct pg_sight_verdict pg_sight_judge(const struct pg_sight *s)
{
    if (s->is_foreign)
        return judge_foreign(s);

    /* These goals stop the server, whoever else has asked for that. */
    if (s->goal == GOAL_DOWN || s->goal == GOAL_SHUTDOWN || s->goal == GOAL_UPGRADE ||
        s->goal == GOAL_REWIND || s->goal == GOAL_CLONE)
        return decide(SIGHT_PURSUE_GOAL, "");
    if (s->status == STATUS_STOPPING)
        return judge_shutdown(s);

    /* A promotion fails if PostgreSQL cannot remove the file. */
    if (s->phase == PG_RECOVERY && !s->has_standby_signal && !s->is_promotion_requested)
        return decide(SIGHT_MARK_STANDBY, "");

    if (s->phase == PG_STARTING && s->lacks_wal)
        return decide(SIGHT_PURSUE_GOAL, describe_missing_wal(s));

    /* Before it has a status, a postmaster may be busy with its shared memory. */
    if (s->phase == PG_STARTING && s->status != STATUS_NONE && s->standstill_ms >= PG_SIGHT_STANDSTILL_MS)
        return decide(SIGHT_REPORT_STANDSTILL, "PostgreSQL is starting, but its recovery does not advance");
    return decide(SIGHT_PURSUE_GOAL, "");
}
