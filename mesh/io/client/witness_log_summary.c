/* witness_log_summary.c: see witness_log_summary.h. */
#include "mesh/io/client/witness_log_summary.h"

#include "mesh/io/util/format.h"

/* A standby measures its lag to about a second.  A size alone would not do, because a slow one takes long for little WAL. */
enum { LAG_MS = 2000, LAG_BYTES = 32 << 20 };

long long witness_log_summary_count_lag(const struct view *v, const struct view_member *standby)
{
    if (v->log.witness == NULL || standby == NULL || !standby->heard || standby->lag_bytes <= 0)
        return 0;

    /* The sender pauses whenever the log is full, but the standby still lacks what the log has. */
    long long log_end = view_lsn(FIELD_TEXT(FIELD(v->log.json, to), lsn));
    bool needs_log = v->log.stands_in || (v->log.witness->in_sync && log_end > standby->lsn);
    bool is_behind = standby->lag_ms > LAG_MS || standby->lag_bytes > LAG_BYTES;
    return needs_log && is_behind ? standby->lag_bytes : 0;
}

static const char *describe_space(const json_t *log)
{
    long long left_s = FIELD_NUMBER(log, left_s, -1);
    const char *used = text("its log holds %s of %s", text_bytes(FIELD_NUMBER(log, used_bytes, 0)),
                            text_bytes(FIELD_NUMBER(log, size_bytes, 0)));

    if (left_s <= 0)
        return used;
    return text("%s, and will be full in about %s at the current rate", used, text_duration(left_s * 1000));
}

static const char *describe_use(const json_t *log)
{
    if (FIELD_FLAG(log, allows_failover))
        return text("a failover to %s could use it", FIELD_TEXT(log, base));
    if (FIELD_FLAG(log, base_is_backup))
        return "only a restore from a backup could use it";
    return "no failover could use it now";
}

static bool has_synchronous_standby(const struct view *v)
{
    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        if (m->is_database && !m->is_primary && m->in_sync && m->heard && view_may_stream(m))
            return true;
    return false;
}

/* Commits do not wait for a standby while the witness stands in, so nothing else keeps it from falling further behind. */
static void add_lagging_base(json_t *list, const struct view *v)
{
    const struct view_member *base = view_find(v, FIELD_TEXT(v->log.json, base));
    long long bytes = witness_log_summary_count_lag(v, base);
    if (bytes == 0 || !view_may_stream(base))
        return;

    const char *witness = v->log.witness->name;
    const char *loss =
        v->durability == DURABILITY_STRICT ? text("%s or %s", v->primary, witness) : v->primary;
    view_add_sentence(list,
                      "%s is %s behind while %s stands in: if %s is lost, writes stop until it has caught up "
                      "(docs/runbooks/high-lag.md)",
                      base->name, text_bytes(bytes), witness, loss);
}

void witness_log_summary_add(json_t *list, const struct view *v, bool notes)
{
    const struct view_log *log = &v->log;

    if (log->witness == NULL && !notes && FIELD_NUMBER(v->json, keep_wal_bytes, 0) > 0)
        view_add_sentence(list,
                          "the cluster's witness log is missing: set keep_wal = %lldMB on a "
                          "witness, or keep_wal = 0 to do without it",
                          FIELD_NUMBER(v->json, keep_wal_bytes, 0) >> 20);
    if (log->witness == NULL)
        return;

    const char *name = log->witness->name, *error = FIELD_TEXT(log->json, error);
    bool is_unwanted = FIELD_IS(log->json, obstacle, WORD(obstacle, unwanted));
    if (FIELD(log->json, obstacle) != NULL && notes == is_unwanted)
        view_add_sentence(list, "%s cannot stand in for a standby, because %s%s%s", name,
                          FIELD_TEXT(log->json, reason), *error != '\0' ? ": " : "", error);
    if (FIELD_FLAG(log->json, damaged) && !notes)
        view_add_sentence(list, "the log of %s is damaged: check its disk", name);
    if (FIELD_FLAG(log->json, wal_expired) && !notes)
        view_add_sentence(list,
                          "WAL that %s needs has expired from the archive, so it cannot take over: "
                          "start or replace it, and keep the latest backup",
                          FIELD_TEXT(log->json, base));

    if (!notes) {
        add_lagging_base(list, v);
        return;
    }

    /* The log is still in use for a while after the standby has returned, but nothing depends on it. */
    bool has_wal = log->witness->in_sync && FIELD_NUMBER(log->json, used_bytes, 0) > 0;
    if (has_wal && !log->stands_in && FIELD_FLAG(log->json, lacks_commits)) {
        view_add_sentence(list, "%s has not received all earlier commits yet: %s", name,
                          describe_space(log->json));
    } else if (log->stands_in || (has_wal && !has_synchronous_standby(v))) {
        const char *state = log->stands_in ? "stands in, and has the second copy of each commit"
                                           : "has the second copy of recent commits";
        view_add_sentence(list, "%s %s: %s; %s", name, state, describe_space(log->json),
                          describe_use(log->json));
    } else if (log->is_usable) {
        view_add_sentence(list, "%s keeps up to %s of WAL whenever no standby can acknowledge commits", name,
                          text_bytes(FIELD_NUMBER(log->json, size_bytes, 0)));
    }
}
