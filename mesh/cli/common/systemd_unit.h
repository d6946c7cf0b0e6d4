/* systemd_unit.h: which systemd service a member of this host is, for hints that can be typed as they stand. */
#ifndef PGMESH_MESH_CLI_COMMON_SYSTEMD_UNIT_H
#define PGMESH_MESH_CLI_COMMON_SYSTEMD_UNIT_H

/* Where the services are that start with the host. */
#define SERVICE_FOLDER "/etc/systemd/system/multi-user.target.wants"

/* "pgmesh-node@db1": the one whose member is a part of the path `near`; where that is NULL, the only one.  NULL: neither. */
const char *service_of_member(const char *folder, const char *near);

#endif
