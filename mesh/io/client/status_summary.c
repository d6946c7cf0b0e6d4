#include "mesh/io/client/status_summary.h"

#include "mesh/io/client/backup_summary.h"
#include "mesh/io/client/fault_tolerance.h"
#include "mesh/io/client/first_start_summary.h"
#include "mesh/io/client/follow_summary.h"
#include "mesh/io/client/loss_report.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/client/status_warnings.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/local_time.h"

#include <stdio.h>
#include <string.h>

/* ---- the whole ------------------------------------------------------------------------------------------------------ */

enum telling_state summary_state(const struct view *v, const struct view_estimate *e)
{
    bool healthy = v->healthy && e->who != NULL && fault_tolerance_warning(v) == NULL;
    if (!v->serving)
        return TELLING_NOT_SERVING;
    return healthy ? TELLING_HEALTHY : TELLING_DEGRADED;
}

/* No primary has served yet, and nothing that is known keeps the first one from it. */
static bool is_starting(const struct view *v)
{
    const struct view_member *primary = view_find(v, v->primary);
    return json_is_null(FIELD(v->json, system_id)) && v->term <= 1 && view_quorum(v) && primary != NULL &&
           primary->heard && primary->votes && *primary->trouble == '\0';
}

const char *summary_state_text(const struct view *v, enum telling_state state)
{
    switch (state) {
    case TELLING_HEALTHY: return "healthy";
    case TELLING_DEGRADED: return "DEGRADED";
    case TELLING_NOT_SERVING: break;
    }
    return is_starting(v) ? "STARTING" : "NOT SERVING";
}

enum tone summary_state_tone(enum telling_state state)
{
    if (state == TELLING_HEALTHY)
        return TONE_GOOD;
    return state == TELLING_DEGRADED ? TONE_WARN : TONE_BAD;
}

const char *summary_names(const json_t *list, const char *empty)
{
    char joined[600] = "";
    size_t i, used = 0;
    json_t *one;
    json_array_foreach((json_t *)list, i, one) {
        const char *s = json_is_string(one) ? json_string_value(one) : "?";
        int n = snprintf(joined + used, sizeof joined - used, "%s%s", used == 0 ? "" : ", ", s);
        used += n > 0 && used + (size_t)n < sizeof joined ? (size_t)n : 0;
    }
    return used == 0 ? empty : text("%s", joined);
}

/* After a failover the recorded set still lists the new primary, which cannot confirm its own commits. */
static const char *name_standbys(const struct view *v, const json_t *set)
{
    json_auto_t *standbys = json_array();
    json_t *name;
    size_t i;
    json_array_foreach((json_t *)FIELD(set, members), i, name) {
        if (!v->primary || !json_is_string(name) || strcmp(json_string_value(name), v->primary) != 0)
            json_array_append(standbys, name);
    }
    return summary_names(standbys, "no standby");
}

const char *summary_sync(const struct view *v)
{
    const json_t *sync = FIELD(v->json, sync), *joint = FIELD(v->json, joint);
    if (v->durability == DURABILITY_ASYNC)
        return "async";
    if (json_array_size(FIELD(sync, members)) == 0 && !v->joint)
        return text("%s, no synchronous standby", v->durability_text);
    const char *first = text("%s%s ANY %lld (%s)", v->durability_text, v->near ? " near," : "", v->sync_k,
                             name_standbys(v, sync));
    if (!json_is_object(joint))
        return first;
    return text("%s, changing to ANY %lld (%s)", first, FIELD_NUMBER(joint, k, 0), name_standbys(v, joint));
}

const char *summary_hosts(const struct view_hosts *h)
{
    const char *first = text("%s up, %s connected", text_count(h->up), text_count(h->connected)),
               *stalled = h->stalled > 0 ? text(", %s stalled", text_count(h->stalled)) : "";
    return text("%s%s%s", first, stalled,
                h->connecting > 0 ? text(", %s connecting", text_count(h->connecting)) : "");
}

enum tone summary_hosts_tone(const struct view_hosts *h)
{
    return (h->stalled + h->connecting) * 5 > h->up ? TONE_WARN
                                                    : TONE_PLAIN; /* as the alert PgmeshHostsCutOff */
}

static void report_warnings(const struct view *v, bool notes, summary_line *line, void *arg)
{
    json_auto_t *list = status_warnings_list(v, notes);
    for (size_t i = 0; i < json_array_size(list); i++)
        line(arg, notes ? TONE_PLAIN : TONE_WARN, json_string_value(json_array_get(list, i)));
}

static void tell_planned(const struct view *v, summary_line *line, void *arg)
{
    const json_t *planned = FIELD(v->json, planned), *rest = FIELD(v->json, maintenance);
    const char *what = FIELD_TEXT(planned, what), *state = FIELD_TEXT(planned, state),
               *turn = FIELD_TEXT(planned, turn), *target = FIELD_TEXT(planned, target);
    char at[LOCAL_TIME_SIZE];
    if (json_array_size(rest) > 0)
        line(arg, TONE_PLAIN, text("in maintenance: %s", summary_names(rest, "")));

    if (!json_is_object(planned))
        return;

    const char *preposition = strcmp(what, WORD(work, switchover)) == 0 ? " to " : " of ";
    local_time_print(at, (uint64_t)(clock_parse(FIELD_TEXT(planned, at)) / 1000000));
    if (strcmp(state, WORD(planned, waits)) == 0)
        line(arg, TONE_PLAIN,
             text("scheduled for %s: %s%s%s, requested by %s", at, what, *target == '\0' ? "" : preposition,
                  target, FIELD_TEXT(planned, by)));
    else if (strcmp(state, WORD(planned, stopped)) == 0)
        line(
            arg, TONE_WARN,
            text(
                "the %s scheduled for %s was not carried out: %s (\"pgmesh %s --cancel\" clears this message)",
                what, at, FIELD_TEXT(planned, why), what));
    else
        line(arg, TONE_PLAIN,
             text("a %s is in progress%s%s; remaining: %s", what, *turn == '\0' ? "" : ": ", turn,
                  summary_names(FIELD(planned, left), "nobody")));
}

/* What has to be done when nobody can take over because too few voters are heard. */
static void tell_quorum(const struct view *v, summary_line *line, void *arg)
{
    struct view_side up;
    const struct view_member *self = view_find(v, v->self);
    view_side(v, view_up(v), &up);

    if (v->serving || v->paused || up.quorum || up.voters == 0 || first_start_summary_explain(v) != NULL)
        return;
    line(arg, TONE_BAD,
         text("no quorum: only %d of %d voters are reachable and voting; writes resume automatically when "
              "enough return (if they are permanently lost, see \"pgmesh recover --dry-run\")",
              up.votes, up.voters));

    if (self != NULL && v->n > 1 && view_up(v) == 1u << (self - v->members))
        line(
            arg, TONE_WARN,
            text("%s hears no other member, so it may only be cut off, or may have been removed: ask another "
                 "member before you act",
                 v->self));
}

void summary_lines(const struct view *v, summary_line *line, void *arg)
{
    tell_quorum(v, line, arg);
    if (status_warnings_describe_primary(v) != NULL)
        line(arg, TONE_BAD, status_warnings_describe_primary(v));
    if (view_commits_wait(v) != NULL)
        line(arg, TONE_BAD, view_commits_wait(v));

    for (int i = 0; i < v->n; i++)
        if (follow_summary_find(&v->members[i]) != NULL)
            line(arg, TONE_PLAIN,
                 text("%s: %s", v->members[i].name, follow_summary_describe(&v->members[i])));
        else if (v->members[i].heard && *status_warnings_find_cause(&v->members[i]) != '\0')
            line(arg, *v->members[i].trouble != '\0' ? TONE_BAD : TONE_WARN,
                 text("%s: %s", v->members[i].name, status_warnings_find_cause(&v->members[i])));

    report_warnings(v, false, line, arg);
    backup_summary_list_warnings(v, line, arg);
    report_warnings(v, true, line, arg);

    tell_planned(v, line, arg);
    if (v->paused)
        line(arg, TONE_WARN,
             text("no automatic failover: paused%s%s", *v->paused_why == '\0' ? "" : ", ", v->paused_why));
}

json_t *view_estimate_json(const struct view *v, const struct view_estimate *e)
{
    if (!e->known)
        return json_null();

    return json_pack("{s:s?,s:o,s:o,s:b,s:s?,s:s?,s:o}", "takes_over", e->who == NULL ? NULL : e->who->name,
                     "estimated_ms", e->who == NULL ? json_null() : json_integer(e->ms), "bytes_at_risk",
                     e->who == NULL || e->bytes_at_risk < 0 ? json_null() : json_integer(e->bytes_at_risk),
                     "commits_wait", e->commits_wait, "blocked", e->blocked[0] == '\0' ? NULL : e->blocked,
                     "stalled_disk", e->stalled == NULL ? NULL : e->stalled->name, "or_else",
                     view_list_names(v, e->rivals));
}

const char *view_second(const struct view *v, const struct view_member *m, const struct view_member *best)
{
    const char *step = view_behind(v, m, best);
    if (strcmp(step, "late") == 0)
        return "its disk is stalled, or its agent has only just started";
    if (strcmp(step, "wal") == 0)
        return text("it is %s behind %s", text_bytes(best->lsn - (m->lsn < 0 ? 0 : m->lsn)), best->name);
    if (strcmp(step, "backlog") == 0)
        return text("it has %s of WAL to replay", text_bytes(view_backlog(m)));

    const struct finding_row *defect = finding_first(m->findings & ~best->findings & PREFLIGHT_DEFECTS);
    if (strcmp(step, "defects") == 0)
        return defect != NULL ? defect->text : "it has no virtual address";

    if (strcmp(step, "confirms") == 0)
        return "it is configured with confirms = off";
    if (strcmp(step, "region") == 0)
        return text("it is not in the same region as %s", v->primary);
    if (strcmp(step, "site") == 0)
        return text("it is not in the same site as %s", v->primary);
    return strcmp(step, "priority") == 0
               ? "its priority is lower"
               : "it is an equally good candidate, but the lower member ID wins a tie";
}

/* So long after its last word a lost primary is no reason to call for help: the usual takeover is over by then. */
enum { DECIDING_MS = 3000 };

/* The log cannot show that a restarted primary still has the commits that a standby acknowledged. */
static const char *explain_closed_primary(const struct view *v)
{
    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        if (v->durability == DURABILITY_STRICT && m->is_database && !m->is_primary && m->in_sync && !m->heard)
            return text(
                "%s has restarted, and waits for %s, which alone can show that it has lost no commit. To go on without that proof, run \"pgmesh durability sync\".",
                v->primary, m->name);

    return text("%s is the primary, and accepts writes once %s or a standby has caught up.", v->primary,
                v->log.witness->name);
}

/* A takeover that is under way, and for whose end nobody has to do anything; NULL: there is none. */
static const char *under_way(const struct view *v, const struct view_estimate *e)
{
    const struct view_member *primary = view_find(v, v->primary);
    if (v->serving || v->paused || primary == NULL)
        return NULL;
    /* A server that has given up its term, or that cannot get a lease, stays in recovery. */
    bool holds_term = primary->heard && v->verdict != VERDICT_RELEASED && view_quorum(v);
    if (holds_term && (primary->postgres == PG_RECOVERY || primary->postgres == PG_PROMOTING))
        return text("%s is taking over: its PostgreSQL is being promoted.", v->primary);
    if (holds_term && primary->postgres == PG_PRIMARY && v->log.is_usable && *primary->trouble == '\0' &&
        *FIELD_TEXT(primary->json, failing) == '\0' && e->who == NULL)
        return explain_closed_primary(v);
    if (e->who == NULL && !primary->heard && primary->heard_ms >= 0 && primary->heard_ms < DECIDING_MS &&
        view_quorum(v))
        return text("%s became unreachable %s ago: the other members are electing a new primary.", v->primary,
                    text_duration(primary->heard_ms));
    return NULL;
}

static long long count_bytes_to_copy(const struct view *v, const struct view_member *successor)
{
    if (v->log.witness == NULL || !v->log.witness->in_sync || successor->lsn <= 0)
        return 0;
    return view_lsn(FIELD_TEXT(FIELD(v->log.json, to), lsn)) - successor->lsn;
}

static const char *describe_copy(const struct view *v, const struct view_member *successor)
{
    long long trimmed = view_lsn(FIELD_TEXT(FIELD(v->log.json, from), lsn)) - successor->lsn;

    if (trimmed > 0)
        return text("%s is not accepting writes; %s must first replay %s of WAL that the log of %s no longer "
                    "has. If that amount does not fall, repair its restore_command or the archive. If that "
                    "WAL has expired, see docs/runbooks/restore-witness.md. Do not force a failover.",
                    v->primary, successor->name, text_bytes(trimmed), v->log.witness->name);

    return text("%s is not accepting writes; %s takes over by itself once it has copied and replayed %s of "
                "WAL from %s. Do not force a failover.",
                v->primary, successor->name, text_bytes(count_bytes_to_copy(v, successor)),
                v->log.witness->name);
}

/* A standby has the same data, so its disk is usually as full as the primary's. */
static const char *advise_space(const struct view *v, const struct view_member *primary)
{
    if (!primary->heard || !(primary->findings & PREFLIGHT_DISK_FULL) || !view_quorum(v))
        return "";
    return " Make room on its disk (docs/runbooks/disk-full.md).";
}

/* Says what keeps a cluster in which no standby takes over from accepting writes, and what to do about it. */
static const char *explain_standstill(const struct view *v, const struct view_estimate *e)
{
    const struct view_member *primary = view_find(v, v->primary);
    bool holds_term = primary->heard && v->verdict != VERDICT_RELEASED;
    if (holds_term && view_quorum(v) && *primary->trouble != '\0')
        return text("%s is not accepting writes, and no standby can take over: %s.%s", v->primary,
                    primary->trouble, advise_space(v, primary));

    const char *advice = "";
    if (!view_quorum(v))
        advice = " Start the missing voters, or see \"pgmesh recover --dry-run\".";
    else if (!holds_term)
        advice = " If starting the missing servers does not help, run \"pgmesh failover "
                 "--to MEMBER\" (docs/runbooks/standby-not-promoted.md).";

    /* That advice could cost the commits that only the witness log has. */
    bool has_commits =
        FIELD_NUMBER(v->log.json, used_bytes, 0) > 0 && !FIELD_FLAG(v->log.json, lacks_commits);
    if (!holds_term && FIELD_FLAG(v->log.json, base_is_backup) && has_commits)
        advice = " Do not force a failover; see docs/runbooks/restore-witness.md.";
    else if (!view_quorum(v) && has_commits)
        advice = " Start the missing voters. A quorum recovery could lose the commits in the witness log.";

    const struct view_member *best = view_best(v, view_up(v));
    if (view_quorum(v) && best != NULL && (best->findings & PREFLIGHT_WITNESS_UNREACHABLE) &&
        view_is_listed(FIELD(v->log.json, within_reach), best->name) && count_bytes_to_copy(v, best) > 0)
        advice = text(" Open the log's port to %s. Do not force a failover.", best->name);
    if (*advise_space(v, primary) != '\0')
        advice = advise_space(v, primary);
    return text("%s is not accepting writes, and there is no automatic failover: %s.%s", v->primary,
                e->blocked, advice);
}

/* Only a database server knows whether a backup could replay the witness log. */
static const char *describe_commits(const struct view *v, const struct view_estimate *e)
{
    if (!e->commits_wait)
        return "";
    if (v->log.is_usable && FIELD(v->log.json, has_backup) == NULL)
        return " The witness then stands in, provided that a backup can replay its log.";
    return " Commits then wait until a standby returns (strict mode).";
}

static const char *describe_risk(long long bytes)
{
    if (bytes < 0)
        return "an unknown number of bytes";
    return bytes == 0 ? "0 bytes" : text_bytes(bytes);
}

/* An idle cluster has no WAL in flight, so its forecast needs no reservation. */
const char *view_rivals_text(const struct view *v, const struct view_estimate *e)
{
    const char *names = "";
    bool is_in_flight = e->who->lag_bytes != 0;

    for (int i = 0; i < v->n; i++) {
        if (!(e->rivals >> i & 1))
            continue;
        names = text("%s%s%s", names, *names == '\0' ? "" : " or ", v->members[i].name);
        is_in_flight |= v->members[i].lag_bytes != 0;
    }
    return is_in_flight && *names != '\0' ? text(" WAL in flight could make it %s instead.", names) : "";
}

const char *view_estimate_text(const struct view *v, const struct view_estimate *e)
{
    if (!e->known)
        return "The cluster has no primary.";
    if (first_start_summary_explain(v) != NULL)
        return first_start_summary_explain(v);
    if (follow_summary_applies(v))
        return text("The cluster accepts no writes until \"pgmesh cutover\" makes %s its primary.",
                    v->primary);

    const char *wait = status_warnings_explain_wait(v, e);
    if (wait != NULL && !is_starting(v))
        return wait;
    if (under_way(v, e) != NULL)
        return under_way(v, e);

    if (e->who == NULL)
        return v->serving ? text("If %s died now: no automatic failover; %s.", v->primary, e->blocked)
                          : explain_standstill(v, e);

    if (!v->serving && count_bytes_to_copy(v, e->who) > 0)
        return describe_copy(v, e->who);
    if (!v->serving)
        return text("%s is not accepting writes; %s is next in line to take over.", v->primary, e->who->name);

    /* The primary is serving, so the rest is a forecast. */
    if (e->is_unreachable)
        return text("If %s died now: %s takes over, but applications may be unable to connect to it.",
                    v->primary, e->who->name);
    if (e->stalled != NULL)
        return text(
            "If %s died now: %s takes over only when the disk of %s responds; a write there has taken %s.",
            v->primary, e->who->name, e->stalled->name,
            text_duration(FIELD_NUMBER(e->stalled->json, disk_ms, 0)));

    long long warm = FIELD_NUMBER(e->who->json, warm_percent, -1);
    return text("If %s died now: %s takes over in about %.1f s%s, %s at risk.%s%s%s", v->primary,
                e->who->name, (double)e->ms / 1000,
                e->replay_bytes ? text(" or more, after replaying %s", text_bytes(e->replay_bytes)) : "",
                describe_risk(e->bytes_at_risk), warm >= 0 ? text(" Its cache is %lld%% warm.", warm) : "",
                describe_commits(v, e), view_rivals_text(v, e));
}

/* ---- one member ------------------------------------------------------------------------------------------------------ */

const char *summary_postgres(const struct view *v, const struct view_member *m)
{
    if (!m->is_self && m->heard_ms < 0)
        return "?";
    if (m == v->log.witness && v->log.stands_in)
        return "stands in";
    if (!m->is_database)
        return *m->postgres_text == '\0' || m->postgres == PG_NONE ? "–" : m->postgres_text;

    if (!m->is_self && (m->state == MEMBER_SILENT || m->state == MEMBER_REVOKED))
        return text("was %s", m->postgres == PG_RECOVERY ? "standby" : m->postgres_text);
    if (follow_summary_find(m) != NULL)
        return text("follower · %s", FIELD_TEXT(follow_summary_find(m), state));

    if (m->postgres == PG_PRIMARY && !m->is_primary)
        return "primary, NOT ELECTED";
    if (m->postgres == PG_PRIMARY)
        return m->ready ? "primary" : "primary, not ready";
    if (m->postgres != PG_RECOVERY)
        return *m->postgres_text == '\0' ? "?" : m->postgres_text;

    if (!view_follows(m))
        return view_may_stream(m) ? "standby, no sessions" : "standby, not streaming";
    if (m->findings & PREFLIGHT_REPLAY_PAUSED)
        return "standby, replay paused";

    char purpose[VIEW_PURPOSE_SIZE];
    view_purpose(purpose, m);
    const char *upstream = FIELD_TEXT(m->json, upstream);
    if (v->has_regions && m->streaming && *upstream != '\0' && strcmp(upstream, v->primary) != 0)
        return text("standby · via %s%s%s", upstream, *purpose ? " · " : "", purpose);

    /* "async" is left out where the purpose or the durability already says that no commit waits for it. */
    bool told = m->delay_ms > 0 || !m->confirms || v->durability == DURABILITY_ASYNC;
    const char *mode = "";
    if (m->in_sync)
        mode = " · sync";
    else if (!told)
        mode = " · async";
    return text("standby%s%s%s", mode, *purpose ? " · " : "", purpose);
}

const char *summary_lag(const struct view_member *m)
{
    if (FIELD_NUMBER(follow_summary_find(m), lag_bytes, -1) >= 0)
        return text_bytes(FIELD_NUMBER(follow_summary_find(m), lag_bytes, -1));
    if (m->is_primary || !m->is_database || m->lag_bytes < 0)
        return "–";
    const char *bytes = text_bytes(m->lag_bytes);
    return m->lag_ms < 0 ? bytes : text("%s · %s", bytes, text_duration(m->lag_ms));
}

enum tone summary_member_tone(const struct view_member *m)
{
    if (m->is_self || m->state == MEMBER_UP)
        return TONE_GOOD;
    return m->state == MEMBER_LATE ? TONE_WARN : TONE_BAD;
}

/* One that was started a moment ago grants leases, and takes no part in a takeover yet. */
const char *summary_vote(const struct view_member *m)
{
    if (!m->voter)
        return "–";
    if (!m->heard || !m->votes || (m->findings & PREFLIGHT_STATE_UNWRITABLE))
        return "no";
    return m->quarantine_ms > 0 ? text("in %s", text_duration(m->quarantine_ms)) : "yes";
}

/* ---- one change of the primary ------------------------------------------------------------------------------------- */

const char *summary_lost(const json_t *row)
{
    if (FIELD(row, nothing_lost_proven) == NULL)
        return "–";
    if (FIELD_FLAG(row, nothing_lost_proven))
        return "none (proven)";
    return loss_report_cell(row);
}

static const char *time_of(const json_t *row, const char *key)
{
    long long ms = json_number(row, key, -1);
    return ms < 0 ? "–" : text_duration(ms);
}

const char *summary_outage(const json_t *row)
{
    return time_of(row, KEY(outage_ms));
}

const char *summary_ready(const json_t *row)
{
    return time_of(row, KEY(ready_ms));
}
