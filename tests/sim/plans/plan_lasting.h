/* plan_lasting.h: findings that are never repaired, under every combination of options, and then the loss of the primary.
 * These plans are judged by I15 to I17. */
#ifndef PGMESH_TESTS_SIM_PLANS_PLAN_LASTING_H
#define PGMESH_TESTS_SIM_PLANS_PLAN_LASTING_H

#include "tests/sim/sim_host.h"

struct layout;
struct world;

enum sickness { SICK_NOT, SICK_REPORTED, SICK_LOG_HUNG, SICK_STATE_SLOW, SICK_STATE_HUNG, SICK_STATE_FULL };

struct lasting {
    bool is_on, has_begun, is_primary_lost;
    enum sickness sickness[SIM_MEMBERS];
    uint64_t finding[SIM_MEMBERS]; /* of SICK_REPORTED, which changes nothing else */
    ns_t lost_at;

    /* what the invariants keep */
    struct content acked; /* the last commit that a client was told about, in any mode */
    ns_t acked_at;
    uint64_t term;          /* when the findings began, and again when the primary was lost */
    unsigned copies, sites; /* that each commit reached when the findings began */
    struct {
        bool is_certain; /* It depends on no slow disk. */
        bool takes_over, commits, loses_nothing;
        struct content acked;
    } forecast;
};

/* Tells whether this seed has such a plan.  If so, replaces the layout. */
bool plan_lasting_draw_layout(struct world *w, struct layout *l);
void plan_lasting(struct world *w);
void plan_lasting_advance(struct world *w);
/* Tells a member what the tests of its state and log disks find, if that has changed. */
void plan_lasting_report_disks(struct world *w, int i);
/* Returns the findings that a server's samples carry. */
uint64_t plan_lasting_find_findings(const struct world *w, int i);

#endif
