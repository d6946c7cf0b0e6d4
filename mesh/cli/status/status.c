/* status.c: pgmesh status and pgmesh members. */
#include <string.h>

#include "mesh/cli/common/show.h"
#include "mesh/cli/common/status_host.h"
#include "mesh/io/client/spare.h"
#include "mesh/io/client/archive_summary.h"
#include "mesh/io/client/follow_summary.h"
#include "mesh/io/client/backup_summary.h"
#include "mesh/io/client/status_fault.h"
#include "mesh/io/client/status_warnings.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json_fields.h"

/* ---- the headline ------------------------------------------------------------------------------------------------- */

/* Of use only while nobody serves: did the primary lose it, and do we still promise it to somebody? */
static const char *lease_text(const struct view *v)
{
    if (v->serving)
        return "";
    if (v->lease_left_ms >= 0 && v->lease_ms > 0)
        return text(" · lease has %lld of %lld ms left", v->lease_left_ms, v->lease_ms);
    long long granted = FIELD_NUMBER(v->json, grant_left_ms, -1); /* we are a voter: what we promised */
    if (granted >= 0 && v->lease_ms > 0)
        return text(" · granted lease has %lld of %lld ms left", granted, v->lease_ms);
    return v->lease_ms > 0 ? text(" · lease of %lld ms", v->lease_ms) : "";
}

static const char *describe_held(const struct view_member *primary)
{
    long long held = primary != NULL ? FIELD_NUMBER(primary->json, held_commits, 0) : 0;
    return held > 0 ? text(" (%lld canceled so far)", held) : "";
}

static void print_line(void *output, enum tone tone, const char *line)
{
    output_tone(output, tone, 2, "%s", line);
}

static void headline(struct output *o, const struct view *v, const struct view_estimate *e)
{
    enum telling_state state = summary_state(v, e);
    const struct view_member *primary = view_find(v, v->primary);
    const char *who = primary == NULL ? "no primary" : text("primary %s (%s)", v->primary, primary->site);
    if (follow_summary_applies(v))
        output_tone(o, TONE_WARN, 2, "cluster %s · first %s · FOLLOWING", v->cluster, who);
    else
        output_tone(o, summary_state_tone(state), 2, "cluster %s · term %llu · %s%s · %s%s · %s", v->cluster,
                    v->term, who, lease_text(v), summary_sync(v), v->paused ? " · PAUSED" : "", summary_state_text(v, state));
    const char *writes = status_fault_describe_writes(v);
    if (*writes != '\0')
        print_line(o, summary_state_tone(state), writes);
    if (FIELD_FLAG(v->json, commits_held))
        output_text(o, 2, "commits stay protected even if a client cancels them%s", describe_held(primary));
    summary_lines(v, print_line, o);
}

/* ---- the table ---------------------------------------------------------------------------------------------------- */

static void member_row(struct table *t, const struct view *v, const struct view_member *m)
{
    table_cell(t, m->is_primary ? TONE_STRONG : TONE_PLAIN, "%s", m->name);
    table_cell(t, TONE_PLAIN, "%s", m->role_text);
    table_cell(t, TONE_PLAIN, "%s", m->site);
    table_cell(t, summary_member_tone(m), "%s", *m->state_text == '\0' ? "?" : m->state_text);
    table_cell(t, TONE_PLAIN, "%s", summary_postgres(v, m));
    table_cell(t, TONE_PLAIN, "%s", m->is_database && m->timeline > 0 ? text("%lld", m->timeline) : "–");
    table_cell(t, TONE_PLAIN, "%s", m->is_database && m->lsn > 0 ? m->lsn_text : "–");
    table_cell(t, m->lag_bytes > 64 * 1024 * 1024 ? TONE_WARN : TONE_PLAIN, "%s", summary_lag(m));
    table_cell(t, m->voter && (!m->votes || m->quarantine_ms > 0) ? TONE_WARN : TONE_PLAIN, "%s",
               summary_vote(m));
    table_cell(t, TONE_PLAIN, "%s",
               m->is_self        ? "–"
               : m->heard_ms < 0 ? "never"
                                 : text("%s ago", text_duration(m->heard_ms)));
}

static void table_of_members(struct output *o, const struct view *v)
{
    static const struct column columns[] = {{"MEMBER", 0, false}, {"ROLE", 3, false},     {"SITE", 4, false},
                                            {"STATE", 0, false},  {"POSTGRES", 0, false}, {"TL", 7, true},
                                            {"LSN", 6, false},    {"LAG", 1, false},      {"VOTE", 5, false},
                                            {"HEARD", 2, false}};
    struct table t = table_open(columns, 10);
    for (int i = 0; i < v->n_all; i++)
        if (v->members[i].role != ROLE_OPERATOR)
            member_row(&t, v, &v->members[i]);
    table_print(o, &t);
}

static void print_hosts(struct output *o, const struct view *v)
{
    for (int i = 0; i < v->n_hosts; i++)
        output_tone(o, summary_hosts_tone(&v->hosts[i]), 2, "%s%s  %s", i == 0 ? "hosts  " : "       ",
                    v->hosts[i].site, summary_hosts(&v->hosts[i]));
}

void status_print(struct output *o, const struct view *v)
{
    struct view_estimate e;
    view_estimate(v, &e);
    headline(o, v, &e);
    output_blank(o);
    table_of_members(o, v);
    if (v->n_hosts > 0) {
        output_blank(o);
        print_hosts(o, v);
    }
    const struct view_member *primary = view_find(v, v->primary);
    const char *archived = archive_summary_describe_time(primary);
    if (*archived != '\0' || *backup_summary_describe_last(v) != '\0')
        output_blank(o);
    if (*archived != '\0')
        output_text(o, 2, "Commits archived up to: %s (%s)", archived,
                    v->serving ? archive_summary_describe_age(primary) : "as last reported");
    if (*backup_summary_describe_last(v) != '\0')
        output_text(o, 2, "Last good backup: %s", backup_summary_describe_last(v));
    if (*backup_summary_describe_test(v) != '\0')
        output_text(o, 2, "Last proven restore: %s", backup_summary_describe_test(v));
    if (*backup_summary_describe_running_test(v) != '\0')
        output_text(o, 2, "%s", backup_summary_describe_running_test(v));
    if (FIELD_IS(v->json, goal, pg_goal_name(GOAL_CLONE)) && *FIELD_TEXT(v->json, detail) != '\0') {
        output_blank(o);
        output_tone(o, TONE_PLAIN, 2, "%s is being cloned: %s", v->self, FIELD_TEXT(v->json, detail));
    }
    if (!e.known)
        return;
    output_blank(o);
    output_tone(o, e.who == NULL ? TONE_WARN : TONE_PLAIN, 2, "%s", view_estimate_text(v, &e));
}

/* ---- the command ---------------------------------------------------------------------------------------------------- */

enum { STATUS_FOR_LEAVE, STATUS_FOR_APPLIANCE };
const struct option_row options_status[] = {
    {"for-leave", NULL, "print one line for \"pgmesh-member leave\"; its format may change"},
    {"for-appliance", NULL, "print whether writes need this member's vote; the format may change"},
    {NULL, NULL, NULL}};

/* The fields are separated by colons, and a condition that is false is empty. */
static void print_for_leave(struct output *out, const struct view *v)
{
    const struct view_member *self = view_find(v, v->self);
    bool left_out = self != NULL && (self->state == MEMBER_REVOKED || self->state == MEMBER_OUTSIDE);
    fprintf(out->to, "%s:%s:%s:%s:%s\n", v->primary, v->serving ? "serving" : "",
            FIELD_FLAG(v->json, paused_permanently) ? "closed" : "",
            FIELD_FLAG(v->json, pause_enforced) ? "enforced" : "", left_out ? "left_out" : "");
}

int command_status(struct inspect *x)
{
    static struct view v;
    struct view_estimate e;
    json_auto_t *answer = NULL;
    int code = EXIT_OK;
    if (!args_none(x, &code) || (code = view_ask_any(x, &v, &answer)) != EXIT_OK)
        return code;
    if (x->given[STATUS_FOR_LEAVE]) {
        print_for_leave(&x->out, &v);
        return EXIT_OK;
    }
    if (x->given[STATUS_FOR_APPLIANCE]) {
        fputs(spare_is_needed_for_writes(&v, view_find(&v, v.self)) ? "needed\n" : "spare\n", x->out.to);
        return EXIT_OK;
    }
    view_estimate(&v, &e);
    if (status_host_is(&v)) {
        status_host_print(&x->out, &v);
    } else {
        status_print(&x->out, &v);
        json_object_set_new(answer, "if_primary_died", view_estimate_json(&v, &e));
    }
    output_json(&x->out, json_incref(answer));
    return v.serving ? EXIT_OK : EXIT_NO_PRIMARY;
}

/* ---- members -------------------------------------------------------------------------------------------------------- */

static const char *expiry_text(const struct view_member *m)
{
    long long days = (m->expires_us - clock_wall_us()) / VIEW_DAY_US;
    return days < 0 ? text("certificate EXPIRED: the member cannot restart")
                    : text("certificate valid for another %lld day%s%s", days, days == 1 ? "" : "s",
                           days < VIEW_EXPIRY_DAYS ? ": RENEW it (pgmesh member renew)" : "");
}

static const char *describe_bar(const struct view_member *m)
{
    if (m->bar == BAR_NONE || m->is_primary)
        return "nothing prevents a promotion";
    return text("it cannot be promoted: %s", promotion_bar_rows[m->bar].clause);
}

static void member_text(struct inspect *x, const struct view *v, const struct view_member *m)
{
    const char *heard = m->is_self        ? "the member queried"
                        : m->heard_ms < 0 ? "never seen"
                                          : text("seen %s ago", text_duration(m->heard_ms));
    output_tone(&x->out, TONE_STRONG, 2, "%s · %s · site %s · member %u%s", m->name, m->role_text, m->site, m->id,
                m->is_primary ? " · primary" : "");
    output_field(&x->out, "state", "%s · %s%s", *m->state_text == '\0' ? "?" : m->state_text, heard,
                 m->heard_ms < 0 || *m->verdict_text == '\0' ? "" : text(" · sees the primary as %s", m->verdict_text));
    output_field(
        &x->out, "votes", "%s",
        m->voter && !m->heard && m->heard_ms >= 0 ? "not now: this voter is not reachable"
        : m->votes && m->quarantine_ms > 0
            ? text("yes, but the member has just started and cannot vote in a failover for another %s",
                   text_duration(m->quarantine_ms))
        : m->votes        ? "yes"
        : !m->voter       ? "no, not a voter"
        : m->heard_ms < 0 ? "not known"
                          : "NO: this voter lost its vote file; see \"pgmesh readmit --help\"");
    if (*FIELD_TEXT(m->json, pgmesh_version) != '\0')
        output_field(&x->out, "version", "pgmesh %s", FIELD_TEXT(m->json, pgmesh_version));
    output_field(&x->out, "address", "%s", summary_names(m->addresses, "none"));
    if (m->expires_us >= 0 || m->rotating)
        output_field(&x->out, "key", "%s%s",
                     m->expires_us >= 0 ? expiry_text(m) : "certificate does not expire",
                     m->rotating ? " · being rotated: both keys are valid until every voter knows the new "
                                   "one" : "");
    if (m->is_database && (m->is_self || m->heard_ms >= 0)) {
        output_field(&x->out, "postgres", "%s · timeline %lld · %s%s", summary_postgres(v, m),
                     m->timeline < 0 ? 0 : m->timeline, m->lsn > 0 ? m->lsn_text : "no WAL known",
                     strcmp(summary_lag(m), "–") == 0 ? "" : text(" · %s behind", summary_lag(m)));
        if (*status_warnings_find_cause(m) != '\0')
            output_field(&x->out, "", "%s", status_warnings_find_cause(m));
        const char *found = summary_names(m->preflight, "");
        output_field(&x->out, "checks", "%s%s",
                     m - v->members >= v->n ? "removed from the cluster: never promoted"
                     : *found == '\0'       ? describe_bar(m)
                                            : found,
                     *view_barred(m) == '\0' ? "" : text(" · %s prevents a promotion", view_barred(m)));
        if (m->pending_restart)
            output_field(&x->out, "restart", "pending%s%s", *m->restart_for == '\0' ? "" : ", for the new value of ",
                         m->restart_for);
    }
    output_blank(&x->out);
}

int command_members(struct inspect *x)
{
    static struct view v;
    json_auto_t *answer = NULL;
    int code = EXIT_OK;
    if (!args_none(x, &code) || (code = view_ask(x, &v, &answer)) != EXIT_OK)
        return code;
    /* with what --from wants, to tell the same of a file */
    output_json(&x->out,
                json_pack("{s:s,s:I,s:s?,s:O?,s:O?,s:O?,s:O?,s:O?,s:O?,s:O?}", "cluster", v.cluster, "term",
                          (json_int_t)v.term, "primary", *v.primary == '\0' ? NULL : v.primary, "members",
                          FIELD(answer, members), "hosts", FIELD(answer, hosts), "self", FIELD(answer, self),
                          "durability", FIELD(answer, durability), "sync", FIELD(answer, sync), "joint",
                          FIELD(answer, joint), "voters", FIELD(answer, voters)));
    for (int i = 0; i < v.n_all; i++)
        if (v.members[i].role != ROLE_OPERATOR)
            member_text(x, &v, &v.members[i]);
    print_hosts(&x->out, &v);
    return EXIT_OK;
}
