/* why_sentence.c: a takeover in one plain sentence, before the evidence: what happened and when, who agreed, how soon another served,
 * what was lost. */
#include <time.h>

#include "mesh/cli/history/why.h"
#include "mesh/io/storage/failover_cause.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/wire/justification.h"

/* " at 22:04:15 UTC"; "" where the journal does not tell. */
static const char *at_time(long long us)
{
    time_t seconds = (time_t)(us / 1000000);
    struct tm tm;
    if (us < 0 || gmtime_r(&seconds, &tm) == NULL)
        return "";
    return text(" at %02d:%02d:%02d UTC", tm.tm_hour, tm.tm_min, tm.tm_sec);
}

/* Returns when the lease ended.  Applications lose a dead primary up to a lease earlier than that. */
static long long find_lease_end_us(const struct justification *j, const struct why_measured *m)
{
    /* Each vote says how long ago that was.  Only the candidate has recorded when it asked for the votes. */
    long long end_us =
        (m->asked_us >= 0 ? m->asked_us : m->decided_us) - justification_find_wait_ms(j) * 1000;
    return m->verdict_us >= 0 && m->verdict_us < end_us ? m->verdict_us : end_us;
}

static bool has_former_voted(const struct certificate *c)
{
    const struct justification *j = &c->proposal.why;
    bool voted = false;
    for (int i = 0; i < j->n_promises; i++)
        voted = voted || j->promises[i].who == j->former;
    for (int i = 0; i < c->n_accepted; i++)
        voted = voted || c->accepted[i].who == j->former;
    return voted;
}

/* An expired lease does not show whether the host, its network or its agent failed, so none of them is named. */
static void say_cause(const struct why *w, const struct why_measured *m, struct line *l)
{
    const struct justification *j = &w->dossier.certificate.proposal.why;
    const json_t *cause = FIELD(w->answer, cause);
    const char *reason = failover_cause_get_reason(cause);
    const char *former = why_former(w);
    const char *when = at_time(justification_reformed(j) ? m->decided_us : find_lease_end_us(j, m));
    if (FIELD_FLAG(w->answer, missed))
        when = text(" at a time that %s did not record", FIELD_TEXT(w->answer, self));

    if (justification_reformed(j))
        line_add(l, "a quorum recovery replaced the lost voters%s", when);
    else if (why_is_switchover(w))
        line_add(l, "%s stepped down for a planned switchover%s", former, when);
    else if (failover_cause_is_pause(cause))
        line_add(l, "%s was paused for %s and lost its lease%s", former,
                 text_duration(FIELD_NUMBER(cause, paused_ms, 0)), when);
    else if (reason != NULL)
        line_add(l, "%s gave up its lease%s (%s)", former, when, reason);
    else if (justification_count_votes(j, VERDICT_RELEASED) > 0)
        line_add(l, "%s gave up its lease%s", former, when);
    else if (w->dossier.kind != DOSSIER_RETURN && has_former_voted(&w->dossier.certificate))
        line_add(l, "%s's lease expired%s, but it voted in the election", former, when);
    else if (justification_count_votes(j, VERDICT_UNFENCED) > 0)
        line_add(l, "%s's lease expired%s, but it still showed activity", former, when);
    else
        line_add(l, "%s's lease expired%s", former, when);
}

void why_explain_pause(const struct why *w, struct line *l)
{
    const json_t *cause = FIELD(w->answer, cause);
    long long lease_ms = FIELD_NUMBER(cause, lease_ms, 0);
    long long most_ms = w->dossier.certificate.proposal.record.lease_ms_max;
    *l = (struct line){0};
    if (!dossier_takes_over(&w->dossier) || !failover_cause_is_pause(cause))
        return;

    line_add(l, "The agent of %s did not run for %s, as happens when a virtual machine is paused. ",
             why_former(w), text_duration(FIELD_NUMBER(cause, paused_ms, 0)));
    line_add(l, "A lease of %lld ms would have avoided the failover", lease_ms);

    if (lease_ms <= most_ms)
        line_add(l,
                 ". To use it, set \"lease = %lldms\" in node.conf on every member, and restart the members "
                 "one at a time. A lost primary is then replaced more slowly.",
                 lease_ms);
    else
        line_add(l,
                 ", but this cluster allows at most %lld ms. That limit is set when a cluster is created, "
                 "with \"pgmesh init --lease-max\". If you know of a pause in advance, switch over first.",
                 most_ms);
}

void why_sentence(const struct why *w, const struct why_measured *m, struct line *l)
{
    const struct dossier *d = &w->dossier;
    const struct record *r = &d->certificate.proposal.record;
    const char *primary = why_name(w, r->primary);
    *l = (struct line){0};
    if (!d->valid || !dossier_takes_over(d))
        return;
    say_cause(w, m, l);
    line_add(l, "; %d of %d voters agreed; %s %s", __builtin_popcount(d->promised), r->voters.n, primary,
             d->kind == DOSSIER_RETURN ? "resumed as primary" : "took over");

    /* An observer may notice the end of a blockage late, which is no part of the takeover. */
    long long after_ms = m->blocked_ms;
    if (m->blocked_ms > 0 && m->ready_us >= 0 && m->outage_end_us - m->ready_us > after_ms * 1000)
        after_ms = (m->outage_end_us - m->ready_us) / 1000;
    if (m->outage_ms >= after_ms)
        line_add(l, " after %s", text_duration(m->outage_ms - after_ms));
    if (m->blocked_ms > 0)
        line_add(l, ", and commits then waited for %s", text_duration(m->blocked_ms));
    line_add(l, "; %s.", m->proven ? "nothing was lost" : why_lost(w, m));
}
