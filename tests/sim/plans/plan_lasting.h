/* plan_lasting.h: findings that are never repaired, under every combination of options, and then the loss of the primary.
 * These plans are judged by I15 to I17. */
#ifndef PGMESH_TESTS_SIM_PLANS_PLAN_LASTING_H
#define PGMESH_TESTS_SIM_PLANS_PLAN_LASTING_H

#include "tests/sim/sim_host.h"

struct layout;
struct world;

enum sickness { SICK_NOT, SICK_REPORTED, SICK_LOG_HUNG, SICK_STATE_SLOW, SICK_STATE_HUNG, SICK_STATE_FULL };

struct forecast {
    bool is_certain; /* It depends on no slow disk. */
    bool knows_commits, commits;
    int who; /* -1: nobody takes over */
    uint32_t rivals;
    lsn_t kept; /* In async mode, `who` has the WAL up to here. */
    bool loses_nothing;
    bool is_open; /* WAL is in flight or the reply lacks a fact, so any rival may win. */
};

struct lasting {
    bool is_on, has_begun, is_primary_lost;
    bool is_brief;    /* The plan is about the choice of a successor, and only I17 judges it. */
    ns_t idle_from;   /* From then until the primary is lost, nobody writes; 0: never. */
    uint32_t cut_off; /* the standbys that receive no WAL once the findings have begun */
    enum sickness sickness[SIM_MEMBERS];
    uint64_t finding[SIM_MEMBERS]; /* of SICK_REPORTED, which changes nothing else */
    ns_t lost_at;
    int lost; /* the primary of that moment */

    /* what the invariants keep */
    struct content acked; /* the last commit that a client was told about, in any mode */
    ns_t acked_at;
    uint64_t term;                         /* when the findings began, and again when the primary was lost */
    unsigned copies, sites;                /* that each commit reached when the findings began */
    struct forecast forecast[SIM_MEMBERS]; /* by the member that was asked */
    struct content promised;               /* the last commit before the forecasts */
};

/* Tells whether this seed has such a plan.  If so, replaces the layout. */
bool plan_lasting_draw_layout(struct world *w, struct layout *l);
void plan_lasting(struct world *w);
/* The brief kind, in which the standbys differ in everything that the choice of a successor looks at. */
void plan_succession(struct world *w);
bool plan_lasting_is_idle(const struct world *w);
void plan_lasting_advance(struct world *w);
/* Tells a member what the tests of its state and log disks find, if that has changed. */
void plan_lasting_report_disks(struct world *w, int i);
/* Returns the findings that a server's samples carry. */
uint64_t plan_lasting_find_findings(const struct world *w, int i);

#endif
