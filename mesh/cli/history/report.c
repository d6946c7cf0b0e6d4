/* report.c: pgmesh why [TERM] --report: an incident report in Markdown: what is known, measured and proven; what only people
 * know has its place to be filled in. */

#include "mesh/cli/history/why.h"
#include "mesh/io/system/json_fields.h"

/* Table cells end at "|". */
static void cell(FILE *to, const char *s)
{
    for (; *s != '\0'; s++)
        if (*s == '|')
            fputs("\\|", to);
        else
            fputc((unsigned char)*s < ' ' ? ' ' : *s, to);
}

static void row(FILE *to, const char *name, const char *value)
{
    fprintf(to, "| %s | ", name);
    cell(to, value);
    fputs(" |\n", to);
}

static void summary(const struct why *w, const struct why_measured *m)
{
    const struct proposal *p = &w->dossier.certificate.proposal;
    FILE *to = w->x->out.to;
    struct line phases;
    const char *at = FIELD_TEXT(w->answer, at);
    fputs("| | |\n|---|---|\n", to);
    row(to, "Date", *at == '\0' ? "not in the journal of the member queried" : at);
    row(to, "Event", why_kind(w));
    row(to, "Primary",
        dossier_takes_over(&w->dossier)
            ? text("%s → %s, term %llu, timeline %u", why_former(w), why_name(w, p->record.primary),
                   (unsigned long long)p->record.term, p->record.timeline)
            : why_name(w, p->record.primary));
    row(to, "Outage (RTO)",
        m->outage_ms >= 0
            ? text("%.2f s without a primary, measured by %s", (double)m->outage_ms / 1000, m->observer)
        : m->ready_us >= 0 ? text("not measured; the new primary accepted writes %.2f s after the election",
                                  (double)(m->ready_us + m->blocked_ms * 1000 - m->decided_us) / 1e6)
                           : "not measured");
    row(to, "Data loss (RPO)", why_lost(w, m));
    why_phases(m, &phases);
    if (phases.n > 0)
        row(to, "Phases (s)", phases.s);
    row(to, "Proof",
        w->dossier.valid && (w->dossier.kind == DOSSIER_FIRST || w->dossier.kind == DOSSIER_REFORMED)
            ? "signed by the cluster's root key"
        : w->dossier.valid
            ? text("certificate valid%s, accepted by %d of %d voters",
                   dossier_voters_proven(&w->dossier) ? "" : " only if its signers were voters (not proven)",
                   __builtin_popcount(w->dossier.accepted), p->record.voters.n)
            : text("certificate NOT VALID: %s", w->dossier.wrong));
    for (int i = 0; i < DOUBTS; i++)
        if (w->dossier.doubt[i][0] != '\0')
            row(to, "Caveat", w->dossier.doubt[i]);
}

static const char *describe_verdict(enum verdict verdict)
{
    return verdict == VERDICT_RELEASED   ? "gave up its lease"
           : verdict == VERDICT_UNFENCED ? "lease expired, but still showed activity"
                                         : "lease expired";
}

static void voters(const struct why *w)
{
    const struct justification *j = &w->dossier.certificate.proposal.why;
    FILE *to = w->x->out.to;
    fputs("\n## Votes\n\n| voter | state of the old primary | time since the lease expired | signature "
          "|\n|---|---|---|---|\n",
          to);
    for (int i = 0; i < j->n_promises; i++)
        fprintf(to, "| %s | %s | %s | %s |\n", why_name(w, j->promises[i].who),
                describe_verdict(j->promises[i].verdict),
                j->promises[i].verdict == VERDICT_RELEASED ? "–" : text("%u ms", j->promises[i].silent_ms),
                w->dossier.promise_holds[i] ? "valid" : "NOT VALID");
    if (j->has_command)
        fprintf(to, "\nRequested by %s%s%s.\n", why_name(w, j->command.who),
                *j->command.why == '\0' ? "" : ": ", j->command.why);
}

static void data(const struct why *w)
{
    const struct dossier *d = &w->dossier;
    const struct justification *j = &d->certificate.proposal.why;
    FILE *to = w->x->out.to;
    fputs("\n## Data\n\n| server | end of WAL | timeline | chosen | reason if not chosen "
          "|\n|---|---|---|---|---|\n",
          to);
    for (int i = 0; i < j->n_seals; i++)
        fprintf(to, "| %s | %s | %u | %s | %s |\n", why_name(w, j->seals[i].sealed.id),
                text_lsn(j->seals[i].sealed.lsn), j->seals[i].sealed.timeline, i == d->chosen ? "yes" : "",
                d->chosen < 0 || i == d->chosen ? "" : why_skipped(w, i));
}

static void timeline(const struct why *w, const struct why_measured *m)
{
    const json_t *events = FIELD(w->answer, events);
    FILE *to = w->x->out.to;
    size_t i;
    json_t *one;
    fprintf(to,
            "\n## Timeline\n\nThe events are from the journal of %s. Times are in seconds, relative to the "
            "election.\n\n| s | event | |\n|---:|---|---|\n",
            *FIELD_TEXT(w->answer, self) == '\0' ? "the member queried" : FIELD_TEXT(w->answer, self));
    json_array_foreach((json_t *)events, i, one)
    {
        if (!why_story(w, one))
            continue;
        fprintf(to, "| %+.3f | `%s` | ", (double)(FIELD_NUMBER(one, at_us, -1) - m->decided_us) / 1e6,
                FIELD_TEXT(one, name));
        cell(to, json_message(one));
        fputs(" |\n", to);
    }
}

void why_report(const struct why *w)
{
    const struct proposal *p = &w->dossier.certificate.proposal;
    FILE *to = w->x->out.to;
    const struct why_measured *m = &w->measured;
    struct line sentence;
    why_sentence(w, m, &sentence);
    fprintf(to, "# Incident: %s of cluster %s, term %llu\n\n", why_kind(w), w->cluster.name,
            (unsigned long long)p->record.term);
    if (sentence.n > 0)
        fprintf(to, "%s\n\n", sentence.s);
    why_explain_pause(w, &sentence);
    if (sentence.n > 0)
        fprintf(to, "%s\n\n", sentence.s);
    summary(w, m);
    fputs("\n## Cause\n\n*(to be filled in: what happened to the old primary, and how that is "
          "known)*\n\n## Resolution\n\n*(to be filled in: any manual steps, and what should change)*\n",
          to);
    if (dossier_takes_over(&w->dossier)) {
        voters(w);
        data(w);
    }
    if (m->decided_us >= 0)
        timeline(w, m);
    fprintf(to,
            "\nThe certificate was checked offline against the cluster file. `pgmesh why %llu --output json` "
            "prints the certificate.\n",
            (unsigned long long)p->record.term);
}
