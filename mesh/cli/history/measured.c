/* measured.c: what the journal's events say around a term: when which phase ended, what applications saw, what was lost.
 *
 * Each member knows its own part best, the new primary most. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "mesh/cli/history/why.h"
#include "mesh/io/client/loss_report.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/wire/justification.h"

enum { STORY_BEFORE_US = 2000000, STORY_AFTER_US = 30000000 };

void line_add(struct line *l, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int n = vsnprintf(l->s + l->n, sizeof l->s - l->n, format, args);
    va_end(args);
    if (n > 0 && l->n + (size_t)n < sizeof l->s)
        l->n += (size_t)n;
}

bool why_story(const struct why *w, const json_t *event)
{
    long long decided = FIELD_NUMBER(w->answer, at_us, -1), at = FIELD_NUMBER(event, at_us, -1);
    long long silence_us = justification_find_wait_ms(&w->dossier.certificate.proposal.why) * 1000;
    return decided >= 0 && at >= decided - silence_us - STORY_BEFORE_US && at <= decided + STORY_AFTER_US;
}

static void before_decision(struct why_measured *m, const char *name, long long at)
{
    if (strcmp(name, "+verdict") == 0)
        m->verdict_us = at;
    else if (strcmp(name, "+takeover") == 0)
        m->asked_us = at;
    else if (strcmp(name, "+sealed") == 0)
        m->sealed_us = at;
}

static void after_decision(struct why_measured *m, const json_t *event, unsigned long long term)
{
    const json_t *fields = FIELD(event, fields);
    const char *name = FIELD_TEXT(event, name);
    long long at = FIELD_NUMBER(event, at_us, -1), ms = FIELD_NUMBER(fields, outage_ms, -1);
    if ((unsigned long long)FIELD_NUMBER(event, term, 0) != term)
        return;
    if (strcmp(name, "+ready") == 0 && m->ready_us < 0)
        m->ready_us = at;
    if (strcmp(name, "+follower") == 0 && m->follower_us < 0) {
        m->follower_us = at;
        snprintf(m->follower, sizeof m->follower, "%s", FIELD_TEXT(fields, follower));
    }
    if (strcmp(name, "+gap") == 0)
        m->gap_bytes = FIELD_NUMBER(fields, gap_bytes, m->gap_bytes);
    if (strcmp(name, "+unblocked") == 0)
        m->blocked_ms = FIELD_NUMBER(fields, blocked_ms, 0);
    /* of several observers the one that waited longest */
    if (strcmp(name, "+outage") == 0 && (unsigned long long)FIELD_NUMBER(fields, term, 0) == term &&
        ms > m->outage_ms) {
        m->outage_ms = ms;
        m->outage_end_us = at;
        snprintf(m->observer, sizeof m->observer, "%s", FIELD_TEXT(fields, observer));
    }
}

void why_measure(struct why *w)
{
    struct why_measured *m = &w->measured;
    const json_t *events = FIELD(w->answer, events);
    size_t i;
    json_t *one;
    *m = (struct why_measured){.verdict_us = -1,
                               .asked_us = -1,
                               .sealed_us = -1,
                               .ready_us = -1,
                               .follower_us = -1,
                               .outage_ms = -1,
                               .gap_bytes = -1};
    loss_report_copy(w->answer, FIELD(w->answer, measured)); /* from a saved document */
    m->decided_us = FIELD_NUMBER(w->answer, at_us, -1);
    m->proven = dossier_takes_over(&w->dossier) && w->dossier.valid && w->dossier.seals_enough &&
                seals_prove_no_loss(&w->dossier.certificate.proposal) && !loss_report_has_caveat(w->answer);
    json_array_foreach((json_t *)events, i, one)
    {
        const char *name = FIELD_TEXT(one, name);
        bool ends_outage = strcmp(name, "+outage") == 0 || strcmp(name, "+unblocked") == 0;
        if (!why_story(w, one) && !ends_outage) /* Commits can be blocked for any length of time. */
            continue;
        if (FIELD_NUMBER(one, at_us, -1) <= m->decided_us)
            before_decision(m, FIELD_TEXT(one, name), FIELD_NUMBER(one, at_us, -1));
        after_decision(m, one, w->dossier.certificate.proposal.record.term);
    }
    if (m->asked_us >= 0 && m->verdict_us > m->asked_us)
        m->verdict_us = -1;
}

static void phase(struct line *l, const char *name, long long from, long long to)
{
    if (from >= 0 && to >= from)
        line_add(l, "%s%s %.3f", l->n == 0 ? "" : " | ", name, (double)(to - from) / 1e6);
}

void why_phases(const struct why_measured *m, struct line *l)
{
    *l = (struct line){0};
    phase(l, "start election", m->verdict_us, m->asked_us);
    phase(l, "collect seals", m->asked_us, m->sealed_us);
    phase(l, "vote", m->sealed_us >= m->asked_us ? m->sealed_us : m->asked_us, m->decided_us);
    phase(l, "promote", m->decided_us, m->ready_us);
    phase(l, "first standby streaming", m->decided_us, m->follower_us);
    if (m->outage_ms >= 0)
        line_add(l, "%stotal outage for applications %.3f", l->n == 0 ? "" : " | ",
                 (double)m->outage_ms / 1000);
}

const char *why_lost(const struct why *w, const struct why_measured *m)
{
    const struct proposal *p = &w->dossier.certificate.proposal;
    bool allowed = p->why.has_command && p->why.command.allow_data_loss;
    if (m->proven)
        return "no acknowledged commit was lost (proven by the seals)";
    json_auto_t *report = w->answer ? json_copy(w->answer) : json_object();
    json_object_set_new(report, "gap_bytes", json_integer(m->gap_bytes));
    const char *clause = loss_report_clause(report);
    return allowed ? text("an operator accepted data loss; %s", clause) : clause;
}

const char *why_name(const struct why *w, member_id id)
{
    return id == MEMBER_NONE ? "nobody" : cluster_member_name(&w->cluster, id);
}

const char *why_former(const struct why *w)
{
    const char *name = why_name(w, w->dossier.certificate.proposal.why.former);
    if (!dossier_takes_over(&w->dossier))
        return "";
    return dossier_former_proven(&w->dossier) ? name : text("%s (not proven)", name);
}

bool why_is_switchover(const struct why *w)
{
    return w->dossier.kind == DOSSIER_HANDOVER && FIELD_IS(w->answer, kind, WORD(takeover, switchover));
}

const char *why_kind(const struct why *w)
{
    switch (w->dossier.kind) {
    case DOSSIER_FIRST: return "the initial cluster state";
    case DOSSIER_REFORMED: return "quorum recovery";
    case DOSSIER_FAILOVER: return w->dossier.certificate.proposal.why.has_command ? "manual failover" : "failover";
    case DOSSIER_HANDOVER: return why_is_switchover(w) ? "planned switchover" : "handover";
    case DOSSIER_RETURN: return "return of the same primary";
    case DOSSIER_CHANGE: break;
    }
    if (w->dossier.doubt[DOUBT_KIND][0] != '\0')
        return "update of the cluster state, or an election that this member did not see";
    return "routine update of the cluster state";
}

const char *why_because(const struct why *w, int i)
{
    const struct justification *j = &w->dossier.certificate.proposal.why;
    int chosen = w->dossier.chosen;
    if (chosen < 0 || i == chosen)
        return "";

    const char *recorded = json_text(FIELD(w->answer, passed_over), why_name(w, j->seals[i].sealed.id));
    if (*recorded != '\0')
        return recorded;

    /* The first two criteria are signed parts of the certificate. */
    if (sealed_cmp(&j->seals[i].sealed, &j->seals[chosen].sealed) < 0)
        return "wal";
    return j->has_command && j->command.target == j->seals[chosen].sealed.id ? "named" : "unknown";
}

const char *why_explain_step(const char *step)
{
    static const char *const clauses[][2] = {{"eligible", "it could not be promoted at that moment"},
                                             {"wal", "it had less WAL"},
                                             {"named", "the new primary was requested"},
                                             {"defects", "it had more known defects than the new primary"},
                                             {"region", "it is not in the previous primary's region"},
                                             {"backlog", "it had more WAL to replay"},
                                             {"site", "it is not in the previous primary's site"},
                                             {"priority", "its priority was lower"},
                                             {"id", "it was as good, but the lower member ID wins a tie"},
                                             {"unknown", "no member that could be asked has recorded why"}};
    for (size_t i = 0; i < sizeof clauses / sizeof *clauses; i++)
        if (strcmp(step, clauses[i][0]) == 0)
            return clauses[i][1];
    return text("the criterion \"%s\" decided", step);
}

const char *why_skipped(const struct why *w, int i)
{
    const struct sealed_statement *seals = w->dossier.certificate.proposal.why.seals;
    const struct sealed *own = &seals[i].sealed, *best = &seals[w->dossier.chosen].sealed;
    const char *chosen = why_name(w, best->id), *step = why_because(w, i);
    if (dir_is_log(own->dir))
        return text("it is a witness; %s first copied any WAL that only its log had", chosen);
    if (strcmp(step, "unknown") == 0)
        return text("it had no less WAL than %s, and %s", chosen, why_explain_step(step));
    if (strcmp(step, "wal") != 0 || sealed_cmp(own, best) >= 0)
        return why_explain_step(step);
    if (own->wal_term < best->wal_term)
        return text("its WAL was from an older term than the WAL of %s", chosen);
    return text("it was %s behind %s", text_bytes(best->lsn - own->lsn), chosen);
}
