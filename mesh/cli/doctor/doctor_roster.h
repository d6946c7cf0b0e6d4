/* doctor_roster.h: warns before the roster is full. */
#ifndef PGMESH_MESH_CLI_DOCTOR_DOCTOR_ROSTER_H
#define PGMESH_MESH_CLI_DOCTOR_DOCTOR_ROSTER_H

#include "mesh/cli/doctor/doctor.h"

void doctor_roster(struct doctor *d);

#endif
