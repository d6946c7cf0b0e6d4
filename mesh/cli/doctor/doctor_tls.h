/* doctor_tls.h: says where replication is not encrypted. */
#ifndef PGMESH_MESH_CLI_DOCTOR_DOCTOR_TLS_H
#define PGMESH_MESH_CLI_DOCTOR_DOCTOR_TLS_H

#include "mesh/cli/doctor/doctor.h"

void doctor_tls(struct doctor *d);

#endif
