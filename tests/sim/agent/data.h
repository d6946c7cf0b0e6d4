/* data.h: the actions on a simulated data directory, in the order that the agent's planner gives. */
#ifndef PGMESH_TESTS_SIM_AGENT_DATA_H
#define PGMESH_TESTS_SIM_AGENT_DATA_H

#include "tests/sim/sim.h"

/* Begins a run.  Returns the planner's verdict, or the action that is now under way as an operation. */
enum data_action sim_data_pursue(struct world *w, int i, enum data_want want);
/* Goes on with the run when that operation ends. */
enum data_action sim_data_continue(struct world *w, int i, enum op op);

#endif
