/* log_gap.c: see log_gap.h. */
#include "mesh/core/state/log_gap.h"

#include "mesh/core/state/log_view.h"
#include "mesh/core/state/members.h"

#include <stdio.h>

enum log_gap log_gap_find(const struct core *c)
{
    struct sealed log, own;
    if (record_find_witness(decided(c)) == MEMBER_NONE)
        return log_view_is_copying(c) ? LOG_GAP_COPYABLE : LOG_GAP_NONE;
    if (!log_view_predict_seal(c, &log))
        return LOG_GAP_UNKNOWN;

    member_find_wal_end(c, c->self_index, &own);
    if (sealed_cmp(&log, &own) <= 0)
        return log_view_is_copying(c) ? LOG_GAP_COPYABLE : LOG_GAP_NONE; /* The copy must also be replayed. */

    const struct pg_report report = member_report(c, c->self_index);
    if (!log_view_is_within_reach(c, &report))
        return LOG_GAP_BEYOND_REACH;
    if (report.preflight & PREFLIGHT_WITNESS_UNREACHABLE)
        return LOG_GAP_CUT_OFF;

    lsn_t begin = log_view_find_news(c, log.id)->report.state.begin.lsn;
    return report.lsn < begin ? LOG_GAP_TRIMMED : LOG_GAP_COPYABLE;
}

static void advise_other_way(const struct core *c, char *hint, size_t size)
{
    struct log_status log = {0};

    if (log_view_describe(c, &log) && log.allows_failover && log.base.member != c->self)
        snprintf(hint, size,
                 "Start %s, which can replay that log. If it is lost, see docs/runbooks/restore-witness.md.",
                 member_name(c, log.base.member));
    else if (log.lacks_commits)
        snprintf(hint, size, "Start the other database servers. A restore from that log would lose commits.");
    else
        snprintf(hint, size,
                 "Bring %s back, or restore from a backup and that log (docs/runbooks/restore-witness.md).",
                 member_name(c, decided(c)->primary));
}

bool log_gap_explain(const struct core *c, char detail[static TEXT_SIZE * 2], char hint[static TEXT_SIZE * 2])
{
    enum { SIZE = TEXT_SIZE * 2 };
    const char *self = member_name(c, c->self), *witness = member_name(c, record_find_witness(decided(c)));

    switch (log_gap_find(c)) {
    case LOG_GAP_NONE: return false;
    case LOG_GAP_UNKNOWN:
        snprintf(detail, SIZE, "The log of %s may hold acknowledged commits, but is unreachable or was lost.",
                 witness);
        snprintf(hint, SIZE,
                 "Bring %s back, or %s with keep_wal on. If both are lost, see "
                 "docs/runbooks/standby-not-promoted.md.",
                 member_name(c, decided(c)->primary), witness);
        break;
    case LOG_GAP_COPYABLE:
        snprintf(detail, SIZE, "The target is still copying acknowledged commits from the witness log.");
        snprintf(hint, SIZE, "Run the same command again. The copy continues where it was.");
        break;
    case LOG_GAP_TRIMMED:
        snprintf(detail, SIZE, "%s must first replay WAL that the log of %s no longer has.", self, witness);
        snprintf(
            hint, SIZE,
            "If it does not advance, repair its restore_command or the archive. If that WAL has expired, "
            "see docs/runbooks/restore-witness.md.");
        break;
    case LOG_GAP_CUT_OFF:
        snprintf(detail, SIZE, "%s cannot connect to the log of %s, which has the latest commits.", self,
                 witness);
        snprintf(hint, SIZE, "Open the log's port to %s. Do not force a failover.", self);
        break;
    case LOG_GAP_BEYOND_REACH:
        snprintf(detail, SIZE, "%s cannot replay the commits that are in the log of %s.", self, witness);
        advise_other_way(c, hint, SIZE);
        break;
    }
    return true;
}
