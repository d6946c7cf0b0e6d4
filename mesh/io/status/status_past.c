/* status_past.c: the past: what the journal holds. */
#include "mesh/io/storage/failover_cause.h"
#include "mesh/io/client/loss_report.h"
#include "mesh/io/client/view.h"
#include "mesh/io/status/status.h"

#include "mesh/core/state/core_state.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/storage/journal.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/status_text.h"
#include "mesh/io/client/takeover_counts.h"
#include "mesh/wire/justification.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { CERTIFICATE_MAX = FRAME_BODY_MAX, EVENTS_MAX = 500, EVENTS_BYTES = 128 * 1024, STEPS_MAX = 15 };

static json_t *when_json(int64_t at_us)
{
    char when[CLOCK_TEXT_SIZE];
    return json_string(clock_print(when, at_us));
}

static json_t *event_json(const struct journal_line *line, const char *order)
{
    json_t *event = json_pack("{s:o, s:I, s:I, s:s, s:o}", KEY(at), when_json(line->at_us), KEY(at_us),
                              (json_int_t)line->at_us, KEY(term), (json_int_t)line->term, KEY(name), line->name,
                              KEY(text), status_text_of(line->text, line->text_len));
    json_auto_t *notes = journal_line_notes(line);
    json_object_update_missing(event, notes);
    if (*order != '\0' && (strcmp(line->name, "+order") == 0 || strcmp(line->name, "+pending") == 0))
        json_object_set_new(event, KEY_SIGNED, json_string(order));
    return event;
}

/* ---- events ---------------------------------------------------------------------------------------------------------- */

struct gathering {
    int64_t since_us;
    uint64_t term;       /* 0: any */
    const json_t *names; /* NULL: any */
    char order[2 * STATEMENT_MAX + 1]; /* of the line before: the next event tells of it; "": none */
    json_t *list;
};

static bool gather(void *arg, const struct journal_line *line)
{
    struct gathering *g = arg;
    if (line->kind == JOURNAL_ORDER) {
        bool fits = line->hex_len < sizeof g->order;
        snprintf(g->order, sizeof g->order, "%.*s", fits ? (int)line->hex_len : 0, line->hex);
        return true;
    }

    /* A takeover begins under the term that it ends, so that term's last events belong to the story. */
    bool is_of_term = g->term == 0 || line->term == g->term || line->term + 1 == g->term;
    if (line->at_us > g->since_us && is_of_term && (!json_is_array(g->names) || view_is_listed(g->names, line->name))) {
        if (json_array_size(g->list) == EVENTS_MAX)
            json_array_remove(g->list, 0);
        json_array_append_new(g->list, event_json(line, g->order));
    }
    g->order[0] = '\0';
    return true;
}

/* ---- certificates ----------------------------------------------------------------------------------------------------- */

static bool read_certificate(struct certificate *cert, uint8_t *bytes, const struct journal_line *line)
{
    size_t n = line->hex_len / 2;
    return n <= CERTIFICATE_MAX && hex_get(bytes, n, line->hex, line->hex_len) &&
           wire_get_decided(cert, bytes, n);
}

static bool saw_release(const struct proposal *p)
{
    return justification_count_votes(&p->why, VERDICT_RELEASED) > 0;
}

/* `planned`: the RELEASE of the term before said so; the record that was decided does not any more. */
static const char *kind_of(const struct proposal *p, bool planned)
{
    if (ballot_reforms(p->ballot))
        return WORD_REFORMED;
    if (!p->why.takeover) /* what begins a term without a takeover */
        return p->record.term > 1 && p->record.n_history == 1 && p->record.history[0].term == p->record.term ? WORD(takeover, upgrade) : WORD(takeover, change);
    if (p->why.former == p->record.primary)
        return WORD_RETURN;
    if (justification_reformed(&p->why))
        return WORD(takeover, failover);
    return !saw_release(p) ? WORD(takeover, failover) : planned ? WORD(takeover, switchover) : WORD(takeover, handover);
}

/* Marks an election that this member missed.  Its journal then has only the time at which it learned the result. */
static void mark_missed(json_t *entry, const struct status_view *v, const struct certificate *cert, int64_t uptime_us)
{
    enum { JUST_STARTED_US = 10000000 };
    const struct justification *why = &cert->proposal.why;
    member_id self = v->core->self;
    bool missed = uptime_us < JUST_STARTED_US || (why->former == self && !saw_release(&cert->proposal));

    for (int i = 0; i < why->n_promises; i++)
        missed = missed && why->promises[i].who != self;
    for (int i = 0; i < cert->n_accepted; i++)
        missed = missed && cert->accepted[i].who != self;

    if (missed && why->takeover && cert->proposal.record.primary != self)
        FIELD_SET(entry, missed, json_true());
}

/* Why a term was given up: by "+released". */
struct released {
    uint64_t term;
    bool planned;
    int64_t started_us; /* of this member, unless it has judged a primary since */
};

static void see_released(struct released *r, const struct journal_line *line)
{
    if (line->kind == JOURNAL_EVENT && (strcmp(line->name, "+start") == 0 || strcmp(line->name, "+verdict") == 0))
        r->started_us = strcmp(line->name, "+start") == 0 ? line->at_us : 0;
    if (line->kind != JOURNAL_EVENT || strcmp(line->name, "+released") != 0)
        return;
    json_auto_t *fields = journal_line_fields(line);
    r->term = line->term;
    r->planned = FIELD(fields, ordered_by) != NULL;
}

static void see_cause(json_t *causes, const struct journal_line *line)
{
    if (line->kind != JOURNAL_EVENT || !failover_cause_takes(line->name))
        return;
    json_auto_t *fields = journal_line_fields(line);
    failover_cause_collect(causes, line->name, fields);
}

static void see_choice(json_t *choices, const struct journal_line *line)
{
    if (line->kind == JOURNAL_EVENT && strcmp(line->name, "+passed-over") == 0)
        json_array_append_new(choices, journal_line_fields(line));
}

/* Only the member that built the proposal knows why it chose that primary.  Another may have recorded a choice that was
 * never decided. */
static void add_choice(json_t *entry, const struct status_view *v, const struct proposal *p, const json_t *choices)
{
    if (!p->why.takeover || p->why.built.member != v->core->self)
        return;

    FIELD_SET(entry, passed_over, json_object());
    for (size_t i = 0; i < json_array_size(choices); i++) {
        const json_t *one = json_array_get(choices, i);
        if (FIELD_NUMBER(one, term, 0) == (long long)p->record.term && FIELD_IS(one, primary, FIELD_TEXT(entry, primary)))
            json_object_set(FIELD(entry, passed_over), FIELD_TEXT(one, member), FIELD(one, reason));
    }
}

struct telling {
    const struct status_view *v;
    json_t *list, *last; /* last: the newest row */
    json_t *causes, *unordered; /* unordered: the rows of elections that no operator requested */
    json_t *choices;            /* the fields of each "+passed-over" */
    uint64_t term;
    int64_t decided_us;
    int64_t judged_us, asked_us; /* when that term's primary was first judged lost, and when we asked for votes; 0: not yet */
    struct released released;
    struct certificate cert;
    uint8_t bytes[CERTIFICATE_MAX];
};

/* "ordered by anna, approved by bert: the disk of db1 dies" */
static json_t *ordered_json(const struct cluster *c, const struct command *m)
{
    char text[TEXT_SIZE * 2 + 2 * NAME_SIZE];
    snprintf(text, sizeof text, "ordered by %s%s%s%s%s", cluster_member_name(c, m->who),
             m->approved ? ", approved by " : "", m->approved ? cluster_member_name(c, m->approval.who) : "",
             *m->why ? ": " : "", m->why);
    return status_text(text);
}

/* Where the new primary's own WAL begins: as far as it had signed that it had it. */
static json_t *begins_at(const struct proposal *p)
{
    char lsn[STATUS_LSN_SIZE];
    for (int i = 0; i < p->why.n_seals; i++)
        if (p->why.seals[i].sealed.id == p->record.primary && p->why.seals[i].sealed.lsn != 0)
            return json_string(status_lsn(lsn, p->why.seals[i].sealed.lsn));
    return json_null();
}

/* "+verdict" tells of any verdict but "alive"; only some of them say that the primary is lost. */
static bool says_lost(const struct journal_line *line)
{
    json_auto_t *fields = strcmp(line->name, "+verdict") == 0 ? journal_line_fields(line) : NULL;
    return FIELD_IS(fields, verdict, verdict_name(VERDICT_GONE)) || FIELD_IS(fields, verdict, verdict_name(VERDICT_RELEASED)) ||
           FIELD_IS(fields, verdict, verdict_name(VERDICT_UNFENCED));
}

static void see_phase(struct telling *t, const struct journal_line *line)
{
    if (t->judged_us == 0 && says_lost(line))
        t->judged_us = line->at_us;
    else if (strcmp(line->name, "+takeover") == 0 && t->asked_us == 0)
        t->asked_us = line->at_us;
    else if (strcmp(line->name, "-suspect") == 0)
        t->judged_us = t->asked_us = 0;
}

/* What a row of the history and an answer to "why" have in common. */
static json_t *term_json(const struct cluster *c, const struct proposal *p, int64_t at_us, bool planned)
{
    bool has_former = p->why.takeover && p->why.former != MEMBER_NONE;
    return json_pack("{s:I, s:s, s:i, s:s?, s:o, s:I, s:s}", KEY(term), (json_int_t)p->record.term, KEY(primary),
                     cluster_member_name(c, p->record.primary), KEY(timeline), (int)p->record.timeline, KEY(from),
                     has_former ? cluster_member_name(c, p->why.former) : NULL, KEY(at), when_json(at_us), KEY(at_us),
                     (json_int_t)at_us, KEY(kind), kind_of(p, planned));
}

static void tell_certificate(struct telling *t, const struct journal_line *line)
{
    const struct proposal *p = &t->cert.proposal;
    t->term = line->term;
    t->decided_us = line->at_us;
    t->last = term_json(t->v->cluster, p, line->at_us, t->released.planned && t->released.term + 1 == p->record.term);
    FIELD_SET(t->last, voters_agreed, json_integer(t->cert.n_accepted));
    if (p->why.takeover) {
        FIELD_SET(t->last, nothing_lost_proven, json_boolean(seals_prove_no_loss(p)));
        FIELD_SET(t->last, lsn, begins_at(p));
        FIELD_SET(t->last, reason,
                  p->why.has_command                ? ordered_json(t->v->cluster, &p->why.command)
                  : justification_reformed(&p->why) ? status_text("an operator ran a quorum recovery")
                  : saw_release(p)                  ? status_text("the primary gave up its lease")
                                                    : status_text("the primary's lease expired"));
        if (!p->why.has_command && !justification_reformed(&p->why))
            json_array_append(t->unordered, t->last);
    }
    mark_missed(t->last, t->v, &t->cert, line->at_us - t->released.started_us);
    add_choice(t->last, t->v, p, t->choices);
    json_array_append_new(t->list, t->last);
    if (p->why.takeover && justification_find_wait_ms(&p->why) > 0)
        FIELD_SET(t->last, waited_ms, json_integer(justification_find_wait_ms(&p->why)));
    if (p->why.takeover && t->judged_us > 0)
        FIELD_SET(t->last, judged_ms, json_integer((line->at_us - t->judged_us) / 1000));
    if (p->why.takeover && t->asked_us > 0)
        FIELD_SET(t->last, asked_ms, json_integer((line->at_us - t->asked_us) / 1000));
    t->judged_us = t->asked_us = 0;
}

/* Of several observers the one that waited longest. */
static void tell_outage(json_t *row, uint64_t term, const json_t *fields)
{
    long long ms = FIELD_NUMBER(fields, outage_ms, -1);
    if (ms < 0 || (uint64_t)FIELD_NUMBER(fields, term, 0) != term || FIELD_NUMBER(row, outage_ms, -1) > ms)
        return;
    FIELD_SET(row, outage_ms, json_integer(ms));
    json_object_set(row, "observer", FIELD(fields, observer));
}

static void tell_event(struct telling *t, const struct journal_line *line)
{
    bool ready = strcmp(line->name, "+ready") == 0, gap = strcmp(line->name, "+gap") == 0,
         outage = strcmp(line->name, "+outage") == 0;
    if (ready && FIELD(t->last, ready_ms) == NULL)
        FIELD_SET(t->last, ready_ms, json_integer((line->at_us - t->decided_us) / 1000));
    if (strcmp(line->name, "+restore-term") == 0)
        FIELD_SET(t->last, kind, json_string(WORD(takeover, restore)));
    if (!gap && !outage)
        return;
    json_auto_t *fields = journal_line_fields(line);
    if (gap && FIELD(fields, gap_bytes) != NULL)
        json_object_set(t->last, "gap_bytes", FIELD(fields, gap_bytes));
    if (outage)
        tell_outage(t->last, t->term, fields);
}

/* What is learned about a failover may be journaled long after it, even in a later term. */
static void add_to_loss_report(json_t *failover, const struct journal_line *line)
{
    json_auto_t *fields = journal_line_fields(line);
    if (FIELD_NUMBER(fields, term, -1) == FIELD_NUMBER(failover, term, 0))
        loss_report_add(failover, line->name, fields);
}

static bool tell(void *arg, const struct journal_line *line)
{
    struct telling *t = arg;
    if (line->kind == JOURNAL_EVENT && line->term == t->term)
        see_phase(t, line);
    see_released(&t->released, line);
    see_cause(t->causes, line);
    see_choice(t->choices, line);
    if (line->kind == JOURNAL_DECIDED && line->term > t->term && read_certificate(&t->cert, t->bytes, line))
        tell_certificate(t, line);
    if (line->kind == JOURNAL_EVENT && line->term == t->term && t->last)
        tell_event(t, line);
    if (line->kind == JOURNAL_EVENT && loss_report_takes(line->name))
        for (size_t i = 0; i < json_array_size(t->list); i++)
            add_to_loss_report(json_array_get(t->list, i), line);
    return true;
}

/* ---- why -------------------------------------------------------------------------------------------------------------- */

struct search {
    uint64_t term, last_term; /* wanted (0: the newest takeover); seen before */
    struct released released; /* the newest seen, and that of the term before the one found */
    bool planned;
    bool found;
    int64_t at_us, uptime_us;
    struct certificate cert, candidate;
    uint8_t bytes[CERTIFICATE_MAX];
    char hex[2 * CERTIFICATE_MAX + 1];
    char previous[2 * CERTIFICATE_MAX + 1]; /* the one before it in the journal: the newest of its term */
    char newest[2 * CERTIFICATE_MAX + 1];
    struct voters voters;   /* of the last record */
    char *steps[STEPS_MAX]; /* by which the voters changed, in hex; the i-th of all at i % STEPS_MAX */
    unsigned n_steps;
    unsigned before; /* how many of them stand before the one found */
};

static void keep_hex(char out[static 2 * CERTIFICATE_MAX + 1], const struct journal_line *line)
{
    snprintf(out, 2 * CERTIFICATE_MAX + 1, "%.*s", (int)line->hex_len, line->hex);
}

static void take(struct search *s, const struct journal_line *line)
{
    s->found = true;
    s->planned = s->released.planned && s->released.term + 1 == line->term;
    s->at_us = line->at_us;
    s->uptime_us = line->at_us - s->released.started_us;
    s->cert = s->candidate;
    memcpy(s->previous, s->newest, sizeof s->previous);
    keep_hex(s->hex, line);
    s->before = s->n_steps;
}

static void see_voters(struct search *s, const struct journal_line *line)
{
    const struct voters *v = &s->candidate.proposal.record.voters;
    if (voters_equal(v, &s->voters))
        return;
    s->voters = *v;
    char **at = &s->steps[s->n_steps++ % STEPS_MAX];
    free(*at);
    *at = strndup(line->hex, line->hex_len);
}

/* What proves who was the primary before, then what proves who the voters were: newest first, one word each. */
static json_t *before_json(const struct search *s)
{
    size_t n = strlen(s->previous) + 1;
    unsigned oldest = s->n_steps > STEPS_MAX ? s->n_steps - STEPS_MAX : 0;
    for (unsigned i = oldest; i < s->before; i++)
        n += s->steps[i % STEPS_MAX] ? strlen(s->steps[i % STEPS_MAX]) + 1 : 0;
    char *text = malloc(n), *end = text ? stpcpy(text, s->previous) : NULL;
    for (unsigned i = s->before; text && i-- > oldest;) {
        const char *step = s->steps[i % STEPS_MAX];
        if (step && strcmp(step, s->previous) != 0)
            end = stpcpy(stpcpy(end, " "), step);
    }
    json_t *out = text ? json_string(text) : NULL;
    free(text);
    return out;
}

/* The first certificate of a term is the one that opened it; later ones of that term are changes. */
static bool look(void *arg, const struct journal_line *line)
{
    struct search *s = arg;
    see_released(&s->released, line);
    if (line->kind != JOURNAL_DECIDED)
        return true;
    bool opens = line->term > s->last_term;
    bool wanted = opens && (!s->term || line->term == s->term);
    if (opens)
        s->last_term = line->term;
    if (!read_certificate(&s->candidate, s->bytes, line))
        return true;
    if (wanted && (s->term || s->candidate.proposal.why.takeover))
        take(s, line);
    keep_hex(s->newest, line);
    see_voters(s, line);
    return !s->found || s->term == 0;
}

static json_t *promises_json(const struct cluster *c, const struct justification *why)
{
    json_t *list = json_array();
    for (int i = 0; i < why->n_promises; i++)
        json_array_append_new(list, json_pack("{s:s, s:s, s:I}", KEY(who),
                                              cluster_member_name(c, why->promises[i].who), KEY(verdict),
                                              verdict_name(why->promises[i].verdict), KEY(silent_ms),
                                              (json_int_t)why->promises[i].silent_ms));
    return list;
}

static json_t *seals_json(const struct cluster *c, const struct justification *why)
{
    char lsn[STATUS_LSN_SIZE];
    json_t *list = json_array();
    for (int i = 0; i < why->n_seals; i++) {
        const struct sealed_statement *s = &why->seals[i];
        json_array_append_new(
            list, json_pack("{s:s, s:s, s:i, s:I, s:I}", KEY(who), cluster_member_name(c, s->sealed.id), KEY(lsn),
                            status_lsn(lsn, s->sealed.lsn), KEY(timeline), (int)s->sealed.timeline, KEY(wal_term),
                            (json_int_t)s->sealed.wal_term, KEY(backlog_bytes), (json_int_t)s->backlog_bytes));
    }
    return list;
}

static json_t *accepted_json(const struct cluster *c, const struct certificate *cert)
{
    json_t *list = json_array();
    for (int i = 0; i < cert->n_accepted; i++)
        json_array_append_new(list, json_string(cluster_member_name(c, cert->accepted[i].who)));
    return list;
}

static json_t *found_json(const struct status_view *v, const struct search *s)
{
    const struct proposal *p = &s->cert.proposal;
    json_t *out = term_json(v->cluster, p, s->at_us, s->planned);
    FIELD_SET(out, certificate, json_string(s->hex));
    if (s->previous[0] != '\0')
        FIELD_SET(out, certificate_before, before_json(s));
    FIELD_SET(out, cluster, json_string(v->cluster->name));
    FIELD_SET(out, self, json_string(cluster_member_name(v->cluster, v->core->self)));
    if (s->term == 0)
        FIELD_SET(out, through, json_integer((json_int_t)s->last_term));
    mark_missed(out, v, &s->cert, s->uptime_us);
    FIELD_SET(out, promises, promises_json(v->cluster, &p->why));
    FIELD_SET(out, seals, seals_json(v->cluster, &p->why));
    FIELD_SET(out, accepted, accepted_json(v->cluster, &s->cert));
    if (p->why.has_command)
        FIELD_SET(out, command,
                  json_pack("{s:s, s:s?, s:b, s:o}", KEY(by),
                            cluster_member_name(v->cluster, p->why.command.who), KEY(approved_by),
                            p->why.command.approved
                                ? cluster_member_name(v->cluster, p->why.command.approval.who)
                                : NULL,
                            KEY(allow_data_loss), (int)p->why.command.allow_data_loss, KEY(why),
                            status_text(p->why.command.why)));
    return out;
}

/* ---- answers ---------------------------------------------------------------------------------------------------------- */

static void read_journal(const struct status_view *v, size_t most, int kinds, journal_visit *visit, void *arg)
{
    struct journal_reading reading;
    journal_reading_open(&reading, v->state_dir, most);
    while (journal_reading_go(&reading, kinds, visit, arg)) {}
    journal_reading_close(&reading);
}

static json_t *of_member(const struct status_view *v, const char *key, json_t *list)
{
    return json_pack("{s:s, s:s, s:O}", KEY(cluster), v->cluster->name, KEY(self),
                     cluster_member_name(v->cluster, v->core->self), key, list);
}

json_t *status_history(const struct status_view *v, uint64_t *leaving)
{
    const struct record *first = &v->cluster->first;
    json_auto_t *causes = json_object(), *choices = json_array(), *unordered = json_array();
    json_auto_t *list = json_pack("[{s:I, s:s, s:i, s:n, s:n, s:s}]", KEY(term), (json_int_t)first->term,
                                  KEY(primary), cluster_member_name(v->cluster, first->primary), KEY(timeline),
                                  (int)first->timeline, KEY(from), KEY(at), KEY(kind), WORD(takeover, first));
    struct telling *t = malloc(sizeof *t);
    if (t == NULL)
        return NULL;
    *t = (struct telling){
        .v = v, .list = list, .causes = causes, .choices = choices, .unordered = unordered, .term = first->term};

    struct journal_reading reading;
    journal_reading_open(&reading, v->state_dir, JOURNAL_ALL);
    for (bool more = true; more;) {
        bool is_leaving = journal_reading_leaving(&reading);
        more = journal_reading_go(&reading, JOURNAL_DECIDED | JOURNAL_EVENT, tell, t);
        if (is_leaving && leaving != NULL)
            *leaving = t->term;
    }
    journal_reading_close(&reading);
    free(t);
    for (size_t i = 0; i < json_array_size(unordered); i++)
        failover_cause_explain(json_array_get(unordered, i), causes);

    /* With the term decided now: a journal that begins late or has a gap is told from a whole one. */
    json_t *out = of_member(v, "history", list);
    struct takeover_counts counted = takeover_counts_load(v->state_dir);
    FIELD_SET(out, term, json_integer((json_int_t)decided(v->core)->term));
    FIELD_SET(out, counted, takeover_counts_json(&counted));
    return out;
}

static json_t *answer_events(const struct status_view *v, const json_t *request)
{
    json_auto_t *list = json_array();
    struct gathering g = {.since_us = json_integer_value(FIELD(request, since)),
                          .names = FIELD(request, names),
                          .list = list};
    bool orders = json_flag(request, KEY_SIGNED);
    if (g.names != NULL || v->journal == NULL || !journal_visit_recent(v->journal, g.since_us, gather, &g))
        read_journal(v, g.names == NULL ? EVENTS_BYTES : JOURNAL_ALL, JOURNAL_EVENT | (orders ? JOURNAL_ORDER : 0), gather, &g);

    /* What is signed names the cluster by its id: who wants to prove it later needs that. */
    json_t *out = of_member(v, "events", list);
    if (orders)
        FIELD_SET(out, cluster_id, json_hex_string(v->cluster->id.b, CLUSTER_ID_SIZE));
    return out;
}

struct story {
    json_t *found, *causes, *choices;
    struct gathering events;
};

static bool gather_story(void *arg, const struct journal_line *line)
{
    struct story *s = arg;
    if (line->kind == JOURNAL_EVENT && loss_report_takes(line->name))
        add_to_loss_report(s->found, line);
    see_cause(s->causes, line);
    see_choice(s->choices, line);
    return gather(&s->events, line);
}

static json_t *answer_why(const struct status_view *v, struct search *s)
{
    read_journal(v, JOURNAL_ALL, JOURNAL_DECIDED | JOURNAL_EVENT, look, s);
    if (!s->found && s->term == 0)
        return json_pack("{s:s}", KEY(error), "this member's event journal has no record of a failover");
    if (!s->found)
        return json_pack("{s:s, s:I}", KEY(error), "this member's event journal has no record of that term",
                         KEY(term), (json_int_t)s->term);

    /* Then its events, from the beginning of the journal. */
    json_auto_t *causes = json_object(), *choices = json_array();
    struct story story = {found_json(v, s), causes, choices, {.term = s->cert.proposal.record.term, .list = json_array()}};
    read_journal(v, JOURNAL_ALL, JOURNAL_EVENT, gather_story, &story);
    failover_cause_attach(story.found, causes);
    add_choice(story.found, v, &s->cert.proposal, choices);
    FIELD_SET(story.found, events, story.events.list);
    return story.found;
}

json_t *status_past(const struct status_view *v, const json_t *request)
{
    if (FIELD_IS(request, command, "history"))
        return status_history(v, NULL);
    if (!FIELD_IS(request, command, "why"))
        return answer_events(v, request);

    struct search *s = calloc(1, sizeof *s);
    if (s == NULL)
        return NULL;
    s->term = (uint64_t)json_integer_value(FIELD(request, term));
    s->voters = v->cluster->first.voters;
    json_t *answer = answer_why(v, s);
    for (int i = 0; i < STEPS_MAX; i++)
        free(s->steps[i]);
    free(s);
    return answer;
}
