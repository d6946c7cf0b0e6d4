/* why_sentence.c: a takeover in one plain sentence, before the evidence: what happened and when, who agreed, how soon another served,
 * what was lost. */
#define _GNU_SOURCE
#include <string.h>
#include <time.h>

#include "mesh/cli/common/client.h"
#include "mesh/cli/history/why.h"

/* " at 22:04:15 UTC"; "" where the journal does not tell. */
static const char *at_time(long long us)
{
    time_t seconds = (time_t)(us / 1000000);
    struct tm tm;
    if (us < 0 || gmtime_r(&seconds, &tm) == NULL)
        return "";
    return text(" at %02d:%02d:%02d UTC", tm.tm_hour, tm.tm_min, tm.tm_sec);
}

/* When applications lost their primary; where nobody measured that, the decision, which came within a second or so. */
static long long began_us(const struct why_measured *m)
{
    return m->outage_ms >= 0 && m->ready_us >= 0 ? m->ready_us - m->outage_ms * 1000 : m->decided_us;
}

static void say_cause(const struct why *w, const struct why_measured *m, struct line *l)
{
    const struct justification *j = &w->dossier.certificate.proposal.why;
    const char *former = why_former(w), *when = at_time(began_us(m));
    bool released = false;
    for (int i = 0; i < j->n_promises; i++)
        released = released || j->promises[i].verdict == VERDICT_RELEASED;
    if (justification_reformed(j))
        line_add(l, "a quorum recovery replaced the lost voters%s", when);
    else if (why_classify(w) == WHY_SWITCHOVER)
        line_add(l, "%s stepped down for a planned switchover%s", former, when);
    else if (released)
        line_add(l, "PostgreSQL on %s stopped%s", former, when);
    else
        line_add(l, "%s's host became unreachable%s", former, when);
}

static const char *lost_text(const struct why *w, const struct why_measured *m)
{
    if (m->proven)
        return "nothing was lost";
    return why_lost(w, m);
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
    if (m->outage_ms >= 0)
        line_add(l, " after %s", text_duration(m->outage_ms));
    line_add(l, "; %s.", lost_text(w, m));
}
