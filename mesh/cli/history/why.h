/* why.h: one term's dossier with what the journal of the member asked knows around it: for people (why.c), for programs
 * (why_json.c), as an incident report (report.c). */
#ifndef PGMESH_MESH_CLI_HISTORY_WHY_H
#define PGMESH_MESH_CLI_HISTORY_WHY_H

#include "mesh/cli/history/dossier.h"
#include "mesh/cli/common/inspect.h"
#include "mesh/io/cluster/roster.h"

/* What was measured; microseconds of wall clock, -1 where the journal does not tell. */
struct why_measured {
    long long decided_us, verdict_us, asked_us, sealed_us, ready_us, follower_us, outage_end_us;
    long long outage_ms; /* as an observer saw it */
    long long blocked_ms; /* the part of it in which the new primary was ready, but no commit could return */
    char observer[NAME_SIZE], follower[NAME_SIZE];
    long long gap_bytes; /* of the former primary's WAL, last heard of beyond */
    bool proven;         /* the seals prove that no acknowledged commit is missing */
};

enum { WHY_BEFORE_MAX = 16 };
struct why {
    struct inspect *x;
    const char *term, *certificate, *cluster_file, *roster_file;
    struct cluster cluster; /* as its file has it, and the roster's lines in it */
    struct roster roster;
    json_t *key_history; /* NULL: there is none */
    struct dossier dossier;
    struct why_measured measured;
    const char *
        before; /* in hex, what proves who was the primary and who the voters were before, one after the other */
    json_t *answer; /* NULL when there is nothing but the certificate of the cluster file */
};
const char *why_name(const struct why *w, member_id id);
/* Who was the primary before, for people: "db1 (not proven)" where no signature says so; "" where there was no takeover. */
const char *why_former(const struct why *w);
bool why_is_switchover(const struct why *w);
/* "failover", "handover", ... for people. */
const char *why_kind(const struct why *w);
/* The criterion by which the server of seal i was not chosen, or "unknown".  It is "" unless another server was chosen. */
const char *why_because(const struct why *w, int i);
/* A criterion, for people. */
const char *why_explain_step(const char *step);
/* Why the server of seal i was not chosen, for people. Another server must have been chosen. */
const char *why_skipped(const struct why *w, int i);

/* Fills w->measured, which all that follows needs. */
void why_measure(struct why *w);
/* Does the event belong to the story of this term: from shortly before the silence until all is well again? */
bool why_story(const struct why *w, const json_t *event);
/* "nothing acknowledged (proven)": what was lost. */
const char *why_lost(const struct why *w, const struct why_measured *m);

/* The takeover in one plain sentence; "": there was none, or the certificate does not hold. */
struct line;
void why_sentence(const struct why *w, const struct why_measured *m, struct line *l);
/* The evidence for a pause, and the lease that would have avoided the failover; "" if there was no pause. */
void why_explain_pause(const struct why *w, struct line *l);

void why_json(const struct why *w);
void why_report(const struct why *w);

/* A sentence that grows. */
struct line {
    char s[1200];
    size_t n;
};
void line_add(struct line *l, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The phases, "ask 0.001 | seal 0.020 | ..."; "" when nothing is known. */
void why_phases(const struct why_measured *m, struct line *l);

#endif
