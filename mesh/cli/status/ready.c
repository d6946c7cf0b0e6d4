/* ready.c: pgmesh ready: if the primary died now. */
#include "mesh/cli/status/ready.h"

#include <string.h>

#include "mesh/io/client/spare.h"
#include "mesh/io/client/status_warnings.h"
#include "mesh/io/client/witness_log_summary.h"
#include "mesh/cli/status/links.h"
#include "mesh/cli/status/versions.h"
#include "mesh/io/system/json_fields.h"

enum { LAG_BYTES = 256 * 1024 * 1024 };

static void judge_voter(const struct view_member *m, json_t *list)
{
    if (!m->voter || m->maintenance)
        return;
    if (!m->heard)
        view_add_sentence(list, "voter %s is not reachable", m->name);
    else if (!m->votes)
        view_add_sentence(list, "voter %s does not vote: its vote file was lost (run \"pgmesh readmit %s\")", m->name,
                          m->name);
}

static void judge_database(const struct view *v, const struct view_member *m, json_t *list)
{
    if (!m->is_database || m->is_primary || m->maintenance || (m->delay_ms > 0 && view_follows(m))) /* it is meant to be so */
        return;
    const char *unfit = view_unfit(v, m, view_up(v));
    /* A standby with candidate = off is meant not to take over.  If no other can, the estimate says so. */
    if (unfit != NULL && !(m->heard && m->bar == BAR_NOT_CANDIDATE))
        view_add_sentence(list, "%s cannot take over: %s", m->name, unfit);
    else if (!view_may_stream(m))
        view_add_sentence(list, "%s is not streaming", m->name);
    else if (m->lag_bytes > LAG_BYTES)
        view_add_sentence(list, "%s is %s behind", m->name, text_bytes(m->lag_bytes));
    if (view_backlog(m) > 0 && m->bar != BAR_NOT_CANDIDATE)
        view_add_sentence(list, "%s has %s of WAL to replay before it can be promoted", m->name,
                          text_bytes(view_backlog(m)));
}

/* Adds the successor's findings that "status" leaves out: either those that can wait, or the others. */
static void add_untold(const struct view *v, const struct view_member *m, bool notes, json_t *list)
{
    for (const struct finding_row *f = finding_rows; m != NULL && f->name != NULL; f++) {
        bool is_note = f->effects & FINDING_CAN_WAIT;
        if ((m->findings & f->bit) && is_note == notes && !status_warnings_tells(m, f))
            view_add_sentence(list, "%s: %s", m->name, status_warnings_describe(v, m, f));
    }
}

/* An operator whose primary does not serve needs to know whether its successor would do better. */
static void add_defects(const struct view *v, const struct view_member *m, json_t *list)
{
    if (m == NULL)
        return;

    for (const struct finding_row *f = finding_rows; f->name != NULL; f++) {
        bool is_defect = (m->findings & f->bit) && (f->effects & FINDING_DEFECT);

        if (is_defect && strcmp(status_warnings_find_cause(m), f->text) != 0)
            view_add_sentence(list, "%s: %s", m->name, status_warnings_describe(v, m, f));
    }
}

static void judge_best(const struct view *v, const struct view_estimate *e, json_t *list)
{
    if (e->stalled != NULL)
        view_add_sentence(list, "a failover would wait for the stalled disk of %s", e->stalled->name);
    if (e->bytes_at_risk != 0)
        view_add_sentence(list, "%s", e->bytes_at_risk < 0
                          ? "the amount of WAL that a failover would lose is not known"
                          : text("a failover could lose %s of WAL (async mode)", text_bytes(e->bytes_at_risk)));
    add_untold(v, e->who, false, list);
}

enum readiness readiness_judge(const struct view *v, const struct view_estimate *e, json_t **findings)
{
    json_t *list = *findings = json_array();
    long long wanted = FIELD_NUMBER(FIELD(v->json, settings), sync_standbys, v->sync_k);
    if (!e->known)
        view_add_sentence(list, "the cluster has no primary");
    else if (!v->serving)
        view_add_sentence(list, "primary %s is not accepting writes", v->primary);
    else if (e->who == NULL)
        view_add_sentence(list, "%s", e->blocked);
    if (view_commits_wait(v) != NULL)
        view_add_sentence(list, "%s", view_commits_wait(v));
    if (view_writes_fail(v) != NULL)
        view_add_sentence(list, "%s: %s", v->primary,
                          status_warnings_describe(v, view_find(v, v->primary), view_writes_fail(v)));
    bool serves = json_array_size(list) == 0;
    for (int i = 0; i < v->n; i++)
        if (v->members[i].heard && *status_warnings_find_cause(&v->members[i]) != '\0')
            view_add_sentence(list, "%s: %s", v->members[i].name, status_warnings_find_cause(&v->members[i]));
    if (!serves && view_one_site(v) != NULL) /* else it stands among the concerns */
        view_add_sentence(list, "%s", view_one_site(v));
    if (!serves) {
        add_defects(v, e->who, list);
        witness_log_summary_add(list, v, false);
        return READY_NOT;
    }
    for (int i = 0; i < v->n; i++) {
        judge_voter(&v->members[i], list);
        judge_database(v, &v->members[i], list);
    }
    if (v->durability != DURABILITY_ASYNC && v->sync_k < wanted)
        view_add_sentence(list, "commits wait for only %lld of the %lld required synchronous standbys", v->sync_k, wanted);
    if (v->joint)
        view_add_sentence(list, "the set of synchronous standbys is being changed");
    json_auto_t *versions = versions_findings(v);
    json_array_extend(list, versions);
    judge_best(v, e, list);
    json_auto_t *troubles = links_troubles(v, false), *worries = status_warnings_list(v, false);
    json_array_extend(list, worries);
    json_array_extend(list, troubles);
    return json_array_size(list) > 0 ? READY_DEGRADED : READY;
}

/* ---- who would --------------------------------------------------------------------------------------------------- */

static const char *reason(const struct view *v, const struct view_member *m, const struct view_estimate *e)
{
    const char *unfit = view_unfit(v, m, view_up(v));
    if (unfit != NULL || e->who == NULL)
        return unfit;
    return m == e->who ? NULL : view_second(v, m, e->who);
}

static json_t *candidates_json(const struct view *v, const struct view_estimate *e)
{
    json_t *list = json_array();
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (!m->is_database || m->is_primary)
            continue;
        json_array_append_new(list, json_pack("{s:s,s:b,s:b,s:s?,s:o}", "name", m->name, "fit",
                                              view_unfit(v, m, view_up(v)) == NULL, "takes_over", m == e->who,
                                              "why_not", reason(v, m, e), "lag_bytes",
                                              json_number_or_null(m->lag_bytes)));
    }
    return list;
}

static void candidates_text(struct inspect *x, const struct view *v, const struct view_estimate *e)
{
    static const struct column columns[] = {
        {"CANDIDATE", 0, false}, {"SITE", 2, false}, {"LAG", 1, true}, {"", 0, false}};
    struct table t = table_open(columns, 4);
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (!m->is_database || m->is_primary)
            continue;
        const char *why = reason(v, m, e);
        table_cell(&t, m == e->who ? TONE_STRONG : TONE_PLAIN, "%s", m->name);
        table_cell(&t, TONE_PLAIN, "%s", m->site);
        table_cell(&t, TONE_PLAIN, "%s", m->lag_bytes < 0 ? "–" : text_bytes(m->lag_bytes));
        const char *fate = e->who != NULL ? "would be promoted" : "would not be promoted automatically";
        table_cell(&t, TONE_PLAIN, "%s", why != NULL ? why : fate);
    }
    table_print(&x->out, &t);
}

static void ready_text(struct inspect *x, const struct view *v, const struct view_estimate *e,
                       enum readiness r, const json_t *findings, const json_t *notes)
{
    static const char *const heads[] = {"ready", "degraded", "NOT READY"};
    static const enum tone tones[] = {TONE_GOOD, TONE_WARN, TONE_BAD};
    output_tone(&x->out, tones[r], 2, "%s · cluster %s · term %llu · %s", heads[r], v->cluster, v->term,
                view_estimate_text(v, e));
    output_blank(&x->out);
    candidates_text(x, v, e);
    if (json_array_size(findings) + json_array_size(notes) > 0)
        output_blank(&x->out);
    output_list(&x->out, tones[r], findings);
    output_list(&x->out, TONE_PLAIN, notes);
}

int command_ready(struct inspect *x)
{
    static const char *const names[] = {[READY] = "ready", [READY_DEGRADED] = "degraded", [READY_NOT] = "not_ready"};
    static struct view v;
    struct view_estimate e;
    json_auto_t *answer = NULL, *findings = NULL;
    int code = EXIT_OK;
    if (!args_none(x, &code) || (code = view_ask(x, &v, &answer)) != EXIT_OK)
        return code;
    view_estimate(&v, &e);
    enum readiness r = readiness_judge(&v, &e, &findings);
    json_auto_t *notes = status_warnings_list(&v, true);
    add_untold(&v, e.who, true, notes);
    output_json(&x->out,
                json_pack("{s:s,s:I,s:s?,s:s,s:i,s:o,s:O,s:O,s:o,s:b}", "cluster", v.cluster, "term",
                          (json_int_t)v.term, "primary", *v.primary == '\0' ? NULL : v.primary, "state",
                          names[r], "exit", (int)r, "if_primary_died", view_estimate_json(&v, &e),
                          "findings", findings, "notes", notes, "candidates", candidates_json(&v, &e),
                          "can_spare_member", (int)spare_is_possible(&v)));
    ready_text(x, &v, &e, r, findings, notes);
    return (int)r;
}
