/* doctor_roster.h: warns before the roster is full. */
#ifndef PGMESH_INSPECT_DOCTOR_ROSTER_H
#define PGMESH_INSPECT_DOCTOR_ROSTER_H

#include "mesh/inspect/doctor.h"

void doctor_roster(struct doctor *d);

#endif
