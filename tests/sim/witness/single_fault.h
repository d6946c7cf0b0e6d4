/* single_fault.h: a whole cluster whose witness keeps WAL suffers one fault, which is never repaired. */
#ifndef PGMESH_TESTS_SIM_WITNESS_SINGLE_FAULT_H
#define PGMESH_TESTS_SIM_WITNESS_SINGLE_FAULT_H

struct layout;
struct world;

/* Tells whether this seed has such a plan, which I18 judges. */
bool single_fault_is_drawn(const struct world *w);
void single_fault_draw_layout(struct world *w, struct layout *l);
void plan_single_fault(struct world *w);

#endif
