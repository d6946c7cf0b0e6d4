#include "mesh/http/model/note.h"

#include "mesh/io/util/clock.h"
#include "mesh/io/system/event_fields.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const struct {
    const char *name, *severity;
} kinds[] = {
    [NOTE_PRIMARY_CHANGED] = {"primary_changed", "warning"},
    [NOTE_PRIMARY_DOWN] = {"primary_down", "critical"},
    [NOTE_QUORUM_LOST] = {"quorum_lost", "critical"},
    [NOTE_NO_TAKEOVER] = {"no_takeover", "warning"},
    [NOTE_PAUSED] = {"paused", "info"},
    [NOTE_EVENT] = {"event", "warning"},
};
_Static_assert(sizeof kinds / sizeof *kinds == NOTE_KINDS, "every kind has a row");

const char *note_kind_name(enum note_kind kind)
{
    return kind < NOTE_KINDS ? kinds[kind].name : "?";
}

/* ---- what a look brings ------------------------------------------------------------------------------------------------ */

struct looking {
    struct note_watch *watch;
    const struct view *view;
    int64_t wall_us;
    struct note *out;
    int n;
};

static void add(struct looking *l, enum note_kind kind, bool over, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
static void add(struct looking *l, enum note_kind kind, bool over, const char *format, ...)
{
    struct note *n = &l->out[l->n++];
    va_list args;
    *n = (struct note){.kind = kind,
                       .over = over,
                       .severity = kinds[kind].severity,
                       .at_us = l->wall_us,
                       .term = l->view->term};
    va_start(args, format);
    vsnprintf(n->text, sizeof n->text, format, args);
    va_end(args);
    if (kind == NOTE_PRIMARY_CHANGED)
        snprintf(n->key, sizeof n->key, "pgmesh/%s/%s/%llu", l->view->cluster, note_kind_name(kind),
                 l->view->term);
    else
        snprintf(n->key, sizeof n->key, "pgmesh/%s/%s", l->view->cluster, note_kind_name(kind));
}

/* Tells of a condition that lasts, once, and of its end. */
static void lasting(struct looking *l, enum note_kind kind, bool so, int looks, const char *text,
                    const char *end)
{
    struct note_watch *w = l->watch;
    w->inherited[kind] |= so && !w->known;
    w->looks[kind] = so ? w->looks[kind] + 1 : 0;
    if (so && !w->told[kind] && w->looks[kind] >= looks) {
        w->told[kind] = true;
        add(l, kind, false, "%s", text);
    } else if (!so && (w->told[kind] || w->inherited[kind])) {
        add(l, kind, true, "%s", end);
        l->out[l->n - 1].settles = !w->told[kind];
        w->told[kind] = w->inherited[kind] = false;
    }
}

/* Which lasting conditions hold. */
struct conditions {
    bool down, no_quorum, no_takeover, paused;
    bool switching;      /* a planned switchover is under way */
    bool takes_over;     /* While paused or without a primary, neither this nor no_takeover holds. */
    struct view_estimate failover;
};

static struct conditions conditions_of(const struct view *v)
{
    struct view_estimate e;
    view_estimate(v, &e);
    return (struct conditions){.down = !v->serving || (view_find(v, v->primary)->findings & PREFLIGHT_STOPS_WRITES),
.no_quorum = !view_quorum(v),
                               .no_takeover = v->serving && e.who == NULL && !v->paused,
                               .paused = v->paused,
                               .switching = *FIELD_TEXT(v->json, switchover_to) != '\0',
                               .takes_over = v->serving && e.who != NULL,
                               .failover = e};
}

static const char serves_again[] = "a primary accepts writes again",
                  quorum_again[] = "a quorum of voters is reachable again",
                  takeover_again[] = "automatic failover is possible again",
                  resumed[] = "automatic failover is no longer paused";

/* A planned switchover calls nobody, though the old primary may take a while to stop, and to come back as a standby. */
enum { PATIENT_LOOKS = 30, RECENT_LOOKS = 60 };

int note_look(struct note_watch *w, const struct view *v, int64_t wall_us, struct note out[static NOTES_MAX])
{
    struct looking l = {.watch = w, .view = v, .wall_us = wall_us, .out = out};
    const struct conditions c = conditions_of(v);
    char text[NOTE_TEXT_SIZE];
    if (!w->known) {
        w->told[NOTE_PAUSED] = v->paused; /* began before us: only its end is news */
    } else if (v->term > w->term && v->serving) {
        w->recent = RECENT_LOOKS;
        add(&l, NOTE_PRIMARY_CHANGED, false, "%s is the new primary in term %llu (previous primary: %s)", v->primary, v->term,
            *w->primary != '\0' ? w->primary : "none");
    }
    w->recent -= w->recent > 0;
    lasting(&l, NOTE_PRIMARY_DOWN, c.down, c.switching ? PATIENT_LOOKS : NOTE_LOOKS,
            "no primary is accepting writes", serves_again);
    lasting(&l, NOTE_QUORUM_LOST, c.no_quorum, NOTE_LOOKS, "no quorum: too few voters are reachable",
            quorum_again);
    snprintf(text, sizeof text, "if %s failed now, there would be no automatic failover: %s", v->primary,
             c.failover.blocked);
    lasting(&l, NOTE_NO_TAKEOVER, w->told[NOTE_NO_TAKEOVER] ? !c.takes_over : c.no_takeover,
            w->recent > 0 ? PATIENT_LOOKS : 3 * NOTE_LOOKS, text, takeover_again);
    snprintf(text, sizeof text, "automatic failover is paused: %s", v->paused_why);
    lasting(&l, NOTE_PAUSED, c.paused, 1, text, resumed);
    if (v->term >= w->term && (v->serving || !w->known)) {
        w->term = v->term;
        snprintf(w->primary, sizeof w->primary, "%s", v->primary);
    }
    w->known = true;
    return l.n;
}

int note_settle(const struct view *v, int64_t wall_us, struct note out[static NOTES_MAX])
{
    struct looking l = {.view = v, .wall_us = wall_us, .out = out};
    const struct conditions c = conditions_of(v);
    if (!c.down)
        add(&l, NOTE_PRIMARY_DOWN, true, "%s", serves_again);
    if (!c.no_quorum)
        add(&l, NOTE_QUORUM_LOST, true, "%s", quorum_again);
    if (c.takes_over)
        add(&l, NOTE_NO_TAKEOVER, true, "%s", takeover_again);
    if (!c.paused)
        add(&l, NOTE_PAUSED, true, "%s", resumed);
    for (int i = 0; i < l.n; i++)
        out[i].settles = true;
    return l.n;
}

bool note_event(const json_t *event, const char *cluster, const char *member, struct note *out)
{
    static const char *const worth[] = {
        "+primary-failing", "+operator-needed", "+sync-empty", "+store-lost",  "+foreign-directory",
        "-switchover",      "+split-found",     "fatal",       "invite-reused"};
    const char *name = FIELD_TEXT(event, name);
    if (text_find(name, worth, sizeof worth / sizeof *worth) < 0)
        return false;

    *out = (struct note){.kind = NOTE_EVENT,
                         .severity = strcmp(name, "+split-found") == 0 ? "critical" : kinds[NOTE_EVENT].severity,
                         .at_us = FIELD_NUMBER(event, at_us, 0),
                         .term = (uint64_t)FIELD_NUMBER(event, term, 0)};
    snprintf(out->key, sizeof out->key, "pgmesh/%s/%s/%s/%llu", cluster, member, name,
             (unsigned long long)out->term);
    snprintf(out->text, sizeof out->text, "%s: %.300s", name, json_message(event));
    return true;
}

static const char sync_empty[] = "+sync-empty: ";

bool note_is_due(struct note_watch *w, const struct note *event)
{
    if (strncmp(event->text, sync_empty, sizeof sync_empty - 1) != 0)
        return true;
    if (w->empty_is != EMPTY_TOLD) {
        w->empty = *event;
        w->empty_is = EMPTY_WAITS;
        w->empty_looks = 0;
    }
    return false;
}

bool note_lasts(struct note_watch *w, const struct view *v, int64_t wall_us, struct note *out)
{
    bool empty = json_array_size(FIELD(FIELD(v->json, sync), members)) == 0 &&
                 v->durability != DURABILITY_ASYNC;
    enum { NOTHING, BEGINS, ENDS } news = NOTHING;
    if (w->empty_is == EMPTY_WAITS && empty && ++w->empty_looks >= NOTE_LOOKS)
        news = BEGINS;
    else if (w->empty_is == EMPTY_TOLD && !empty)
        news = ENDS;
    if (news == BEGINS)
        w->empty_is = EMPTY_TOLD;
    else if (!empty)
        w->empty_is = EMPTY_NOT;
    *out = w->empty;
    if (news == ENDS) {
        out->over = true;
        out->at_us = wall_us;
        snprintf(out->text, sizeof out->text, "%sstandbys acknowledge commits again", sync_empty);
    }
    return news != NOTHING;
}

bool note_silence(struct note_watch *w, bool is_silent, const char *cluster, const char *member, int64_t wall_us, struct note *out)
{
    bool was_told = w->silent_looks == NOTE_SILENT_LOOKS;

    w->silent_looks = is_silent ? w->silent_looks + !was_told : 0;

    *out = (struct note){.kind = NOTE_EVENT, .over = !is_silent, .settles = !is_silent && !was_told, .severity = kinds[NOTE_EVENT].severity, .at_us = wall_us, .term = w->term};
    snprintf(out->key, sizeof out->key, "pgmesh/%s/%s/silent", cluster, member);
    snprintf(out->text, sizeof out->text, "silent: %s %s", member, is_silent ? "does not answer, so this host cannot report on the cluster" : "answers again");

    if (is_silent)
        return !was_told && w->silent_looks == NOTE_SILENT_LOOKS;
    return was_told || !w->known;
}

bool note_is_planned(const json_t *events, uint64_t term)
{
    bool planned = false;
    size_t i;
    json_t *one;
    json_array_foreach((json_t *)events, i, one)
    {
        const char *text = FIELD_TEXT(one, text);
        if (strcmp(FIELD_TEXT(one, name), "+released") != 0 ||
            (uint64_t)FIELD_NUMBER(one, term, 0) + 1 != term)
            continue;
        json_t *sent = json_incref(FIELD(one, fields));
        json_t *fields = sent != NULL ? sent : event_fields("+released", text, strlen(text));
        planned = FIELD(fields, ordered_by) != NULL;
        json_decref(fields);
    }
    return planned;
}

/* ---- words ------------------------------------------------------------------------------------------------------------- */

static json_t *plain(const struct note *n, const char *cluster, const char *member)
{
    char when[CLOCK_TEXT_SIZE];
    return json_pack("{s:s, s:s, s:s, s:s, s:b, s:b, s:s, s:I, s:s, s:s}", "cluster", cluster, "member",
                     member, "event", note_kind_name(n->kind), "severity", n->severity, "over", (int)n->over,
                     "planned", (int)n->planned, "text", n->text, "term", (json_int_t)n->term, "at",
                     clock_print(when, n->at_us), "key", n->key);
}

/* Slack's own marks in our words would be taken for markup. */
static void put_escaped(char *out, size_t size, const char *text)
{
    size_t n = 0;
    for (const char *p = text; *p && n + 6 < size; p++) {
        const char *mark = *p == '&' ? "&amp;" : *p == '<' ? "&lt;" : *p == '>' ? "&gt;" : NULL;
        n += (size_t)snprintf(out + n, size - n, "%.*s", mark ? 5 : 1, mark ? mark : p);
    }
    out[n] = '\0';
}

static json_t *slack(const struct note *n, const char *cluster, const char *member)
{
    char escaped[2 * NOTE_TEXT_SIZE], text[2 * NOTE_TEXT_SIZE + 200];
    const char *sign = n->over                                ? ":white_check_mark:"
                       : strcmp(n->severity, "critical") == 0 ? ":rotating_light:"
                       : strcmp(n->severity, "warning") == 0  ? ":warning:"
                                                              : ":information_source:";
    put_escaped(escaped, sizeof escaped, n->text);
    snprintf(text, sizeof text, "%s *%s*: %s (term %llu, reported by %s)", sign, cluster, escaped,
             (unsigned long long)n->term, member);
    return json_pack("{s:s}", "text", text);
}

/* Events API v2. */
static json_t *pagerduty(const struct note *n, const char *cluster, const char *member,
                         const char *routing_key)
{
    char when[CLOCK_TEXT_SIZE], summary[NOTE_TEXT_SIZE + 80];
    snprintf(summary, sizeof summary, "%s: %s", cluster, n->text);
    if (n->planned) /* a change event: it is shown, and calls nobody */
        return json_pack("{s:s, s:{s:s, s:s, s:s, s:{s:I}}}", "routing_key", routing_key, "payload",
                         "summary", summary, "source", member, "timestamp", clock_print(when, n->at_us),
                         "custom_details", "term", (json_int_t)n->term);
    return json_pack("{s:s, s:s, s:s, s:s, s:{s:s, s:s, s:s, s:s, s:s, s:s, s:s, s:{s:I}}}", "routing_key",
                     routing_key, "event_action", n->over ? "resolve" : "trigger", "dedup_key", n->key,
                     "client", "pgmesh", "payload", "summary", summary, "source", member, "severity",
                     n->severity, "timestamp", clock_print(when, n->at_us), "component", "postgresql",
                     "group", cluster, "class", note_kind_name(n->kind), "custom_details", "term",
                     (json_int_t)n->term);
}

char *note_body(enum note_format format, const struct note *n, const char *cluster, const char *member,
                const char *routing_key)
{
    json_t *body = format == NOTE_SLACK       ? slack(n, cluster, member)
                   : format == NOTE_PAGERDUTY ? pagerduty(n, cluster, member, routing_key)
                                              : plain(n, cluster, member);
    char *text = body != NULL ? json_dumps(body, JSON_COMPACT) : NULL;
    json_decref(body);
    return text;
}
