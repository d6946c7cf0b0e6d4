/* agreement.c: see agreement.h. */
#include "mesh/io/client/agreement.h"

#include <stdio.h>
#include <string.h>

#include "mesh/io/cluster/roster_change.h"
#include "mesh/io/cluster/roster_hba.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/text.h"

enum {
    YIELD_MS = 2000,       /* how long we leave another command's claim alone */
    UNREACHABLE_MS = 5000, /* A member that has just started needs a moment to hear the others. */
    SILENT_MS = 5000,      /* A reload replaces the member's agent, which takes a moment. */
    /* The first limit counts from the last change of the roster.  The second also ends a wait in which other
     * commands keep changing it. */
    STALLED_MS = 20000,
    TOTAL_MS = 55000
};

/* ---- the change ---- */

struct change_reader {
    struct text_lines lines;
    char text[ROSTER_LINE_SIZE];
    struct parameter_line line;
    bool waits;
};

static struct change_reader open_change(const struct agreement *a)
{
    return (struct change_reader){.lines = {.next = a->lines, .end = a->lines + strlen(a->lines)}};
}

static bool read_next(struct change_reader *r)
{
    if (!text_lines_next(&r->lines))
        return false;

    snprintf(r->text, sizeof r->text, "%.*s", (int)(r->lines.line_end - r->lines.line), r->lines.line);
    if (!parameter_line_read(&r->line, r->text))
        return false;
    r->waits = strncmp(roster_find_words(r->text), "waiting ", 8) == 0;
    return true;
}

/* Rules, schedules, regions and the list of parameters are edited copies of their previous values. */
static bool is_derived(const char *name)
{
    return strncmp(name, "pgmesh.", 7) == 0;
}

static bool is_same(const struct config_parameter *a, const struct config_parameter *b)
{
    return a != NULL && b != NULL ? strcmp(a->value, b->value) == 0 : a == b;
}

static bool has_changed(const struct agreement *a, const char *name)
{
    return !is_same(parameters_find(&a->base, name), parameters_find(&a->now, name));
}

/* Tells whether a setting has changed from which the change was derived. */
static bool is_stale(const struct agreement *a)
{
    bool has_any_changed = parameters_digest(&a->base) != parameters_digest(&a->now);
    if (a->lines[0] == '\0')
        return has_any_changed;

    for (struct change_reader r = open_change(a); read_next(&r);) {
        const char *name = r.line.is.name;
        if (strcmp(name, PARAMETER_LIST) == 0 && has_any_changed)
            return true;
        if ((is_derived(name) || a->is_undo || r.line.second != MEMBER_NONE) && has_changed(a, name))
            return true;
        if (!r.line.has_value && parameter_is_listable(name) && has_changed(a, PARAMETER_LIST))
            return true;
    }
    return false;
}

static bool has_derived_line(const struct agreement *a)
{
    for (struct change_reader r = open_change(a); read_next(&r);)
        if (is_derived(r.line.is.name))
            return true;
    return false;
}

/* Tells whether another command has replaced a value that we have stored. */
static bool is_replaced(const struct agreement *a)
{
    for (struct change_reader r = open_change(a); read_next(&r);) {
        const struct config_parameter *wanted = r.line.has_value ? &r.line.is : NULL;
        if (r.waits ? has_changed(a, r.line.is.name)
                    : !is_same(wanted, parameters_find(&a->now, r.line.is.name)))
            return true;
    }
    return false;
}

/* ---- requests ---- */

/* The member stores the lines only if its newest version is still the one that we have seen. */
static enum agreement_result ask_member(struct agreement *a, enum agreement_phase phase, const char *lines)
{
    json_decref(a->request);
    a->phase = phase;
    a->request = json_pack("{s:s}", "command", "roster");
    if (lines == NULL)
        return AGREEMENT_WAIT;

    json_object_update_new(a->request, json_pack("{s:s, s:I, s:b}", "line", lines, "if_version",
                                                 (json_int_t)a->seen, "undo", a->is_undo));
    return AGREEMENT_SEND;
}

/* An approved line keeps its version, because the first admin's signature covers that. */
static enum agreement_result send_lines(struct agreement *a)
{
    static char lines[ROSTER_MAX];
    struct text t = {lines, sizeof lines, 0};

    for (struct change_reader r = open_change(a); read_next(&r);) {
        if (r.line.second == MEMBER_NONE)
            parameter_sign(r.text, &a->cluster, a->signer.who, r.line.is.name,
                           r.line.has_value ? r.line.is.value : NULL, r.waits, a->ballot, a->signer.key);
        text_put(&t, "%s%s", t.used > 0 ? "\n" : "", r.text);
    }
    return ask_member(a, AGREEMENT_WRITING, lines);
}

static bool would_accept(struct agreement *a, const char *claim, const char *lines, struct problem *err)
{
    static char text[ROSTER_MAX + 2 * ROSTER_LINE_SIZE];
    int unused, n = snprintf(text, sizeof text, ROSTER_HEADING "\n%s%s%s%s", claim, *claim ? "\n" : "", lines,
                             *lines ? "\n" : "");
    const struct roster_change change = {text, (size_t)n, "the submitted change", NULL, true, NULL};
    return roster_change_apply(&a->roster, &a->cluster, &change, &unused, err);
}

/* An earlier release may have filled the roster.  Rules must stay removable then, so we go on without a claim. */
static enum agreement_result send_claim(struct agreement *a, uint64_t ballot)
{
    char claim[ROSTER_LINE_SIZE];
    if (!would_accept(a, "", a->lines, &a->problem))
        return AGREEMENT_REFUSED;

    a->ballot = ballot;
    parameter_sign(claim, &a->cluster, a->signer.who, PARAMETER_CLAIM, NULL, false, ballot, a->signer.key);
    if (!would_accept(a, claim, "", &a->problem))
        return send_lines(a);
    return ask_member(a, AGREEMENT_CLAIMING, claim);
}

/* ---- answers ---- */

static bool read_answer(struct agreement *a, const json_t *answer)
{
    if (FIELD(answer, error) != NULL) {
        problem_fact(&a->problem, "%s", FIELD_TEXT(answer, error));
        problem_detail(&a->problem, "%s", FIELD_TEXT(answer, detail));
        return problem_hint(&a->problem, "%s", FIELD_TEXT(answer, hint));
    }

    int unused;
    const char *text = FIELD_TEXT(answer, roster);
    if (*text != '\0' && !roster_merge(&a->roster, &a->cluster, text, strlen(text), "the member's roster",
                                       &unused, &a->problem))
        return false;
    parameters_of_roster(&a->now, &a->roster);
    return true;
}

static enum agreement_result await_quorum(struct agreement *a, long long now_ms)
{
    if (now_ms - a->reachable_ms >= UNREACHABLE_MS) {
        problem_fact(&a->problem, "this member cannot reach a quorum of the voters");
        problem_hint(&a->problem,
                     "Run the command on another member, or start the missing voters. In an emergency, "
                     "edit each server's node.conf.");
    } else if (now_ms - a->progress_ms >= STALLED_MS || now_ms - a->began_ms >= TOTAL_MS) {
        problem_fact(&a->problem, "a quorum of the voters did not store this member's roster in time");
        problem_hint(&a->problem, "Check the voters' disks, and look for \"roster-refused\" in their logs.");
    } else {
        return ask_member(a, a->phase, NULL);
    }

    problem_detail(&a->problem, "Nothing was changed.");
    return AGREEMENT_NO_QUORUM;
}

/* Takes the next step once a quorum has the roster that we have just read. */
static enum agreement_result advance_phase(struct agreement *a, uint64_t next_ballot, long long now_ms)
{
    /* A plain value needs no protection from a later claim, because no other change carries a copy of it. */
    bool is_newest = a->seen == a->expected;
    if (a->phase == AGREEMENT_WRITING && (!has_derived_line(a) || (is_newest && !is_replaced(a))))
        return AGREEMENT_STORED;

    /* Our lines never arrived, and nothing else did.  The claim still stands, so the same request is as safe as before. */
    if (a->seen == a->unanswered && is_replaced(a) && !is_stale(a) && now_ms - a->began_ms < TOTAL_MS)
        return send_lines(a);

    if (a->is_written ? is_replaced(a) : is_stale(a)) {
        problem_fact(&a->problem, "the settings were changed by another command in the meantime");
        problem_detail(&a->problem, "Nothing was changed by this command.");
        problem_hint(&a->problem, "Run the command again.");
        return AGREEMENT_STALE;
    }
    if (a->lines[0] == '\0')
        return AGREEMENT_STORED;
    if (a->phase == AGREEMENT_CLAIMING && is_newest)
        return send_lines(a);

    /* We have no claim, or a later one may have missed our lines. */
    a->phase = AGREEMENT_READING;
    bool yields = roster_claim_is_open(&a->roster) && now_ms - a->progress_ms < YIELD_MS;
    if (yields || now_ms - a->began_ms >= TOTAL_MS)
        return await_quorum(a, now_ms);
    return send_claim(a, next_ballot);
}

/* A request that got no answer may or may not have been carried out, so the roster is read again before anything is stored. */
static enum agreement_result await_member(struct agreement *a, bool has_sent, long long now_ms)
{
    if (now_ms - a->answered_ms < SILENT_MS)
        return ask_member(a, has_sent ? AGREEMENT_READING : a->phase, NULL);

    problem_fact(&a->problem, "the member did not answer");
    return AGREEMENT_REFUSED;
}

static enum agreement_result take_answer(struct agreement *a, const json_t *answer, long long now_ms)
{
    const json_t *state = FIELD(answer, settings);
    bool has_sent = FIELD(a->request, line) != NULL;
    if (has_sent && FIELD_FLAG(state, overruled))
        a->phase = AGREEMENT_READING;
    if (has_sent && a->phase == AGREEMENT_WRITING && FIELD(answer, error) == NULL) {
        a->is_written = true;
        a->unanswered = answer == NULL ? a->seen : 0;
    }

    if (answer == NULL)
        return await_member(a, has_sent, now_ms);
    a->answered_ms = now_ms;
    if (!read_answer(a, answer))
        return AGREEMENT_REFUSED;

    /* A member of release 0.4 or older cannot tell who has its roster. */
    if (state == NULL && (a->phase == AGREEMENT_WRITING || a->lines[0] == '\0'))
        return AGREEMENT_STORED;
    if (state == NULL)
        return ask_member(a, AGREEMENT_WRITING, a->lines);

    uint64_t version = (uint64_t)FIELD_NUMBER(state, version, 0);
    if (has_sent || version != a->seen)
        a->progress_ms = now_ms;
    if (has_sent)
        a->expected = version;
    if (FIELD_FLAG(state, reachable))
        a->reachable_ms = now_ms;
    a->seen = version;

    if (!FIELD_FLAG(state, current))
        return await_quorum(a, now_ms);
    return advance_phase(a, (uint64_t)FIELD_NUMBER(state, next, 0), now_ms);
}

enum agreement_result agreement_step(struct agreement *a, const json_t *answer, long long now_ms)
{
    enum agreement_result result = take_answer(a, answer, now_ms);

    /* Only heartbeats that are younger than the command count, because the member may just have been cut off. */
    json_object_set_new(a->request, "within_ms", json_integer(now_ms - a->began_ms));
    if (result < AGREEMENT_NO_QUORUM || !a->is_written)
        return result;

    const struct problem cause = a->problem;
    problem_fact(&a->problem, "the outcome of the change is unknown: %s", cause.fact);
    problem_detail(&a->problem, "The change may have taken effect, or may still do so, wholly or in part.");
    problem_hint(&a->problem,
                 "Check the settings when all members are reachable, and repeat or reverse the change.");
    return AGREEMENT_UNCERTAIN;
}

void agreement_begin(struct agreement *a, const char *lines, const struct roster *base,
                     const struct parameter_signer *signer, long long now_ms)
{
    snprintf(a->lines, sizeof a->lines, "%s", lines);
    a->signer = *signer;
    a->cluster = *signer->cluster;
    roster_copy(&a->roster, base);
    parameters_of_roster(&a->base, base);

    a->is_undo = a->is_written = false;
    a->ballot = a->expected = a->seen = a->unanswered = 0;
    a->began_ms = a->answered_ms = a->reachable_ms = a->progress_ms = now_ms;
    ask_member(a, AGREEMENT_READING, NULL);
}
