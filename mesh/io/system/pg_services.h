/* pg_services.h: finds the enabled systemd services, other than pgmesh's, that would start a data directory at boot.
 *
 * Debian's services are not among them, because they start a Debian cluster, which pgmesh-member looks after. */
#ifndef PGMESH_MESH_IO_SYSTEM_PG_SERVICES_H
#define PGMESH_MESH_IO_SYSTEM_PG_SERVICES_H

#include <limits.h>

enum { PG_SERVICES_MAX = 8 };

struct pg_service {
    char unit[NAME_MAX + 1];
    bool is_script; /* It runs a script that names pg_ctl and the directory, and may have other duties. */
};

/* Returns how many there are.  Without systemd there are none. */
int pg_services_find(struct pg_service found[static PG_SERVICES_MAX], const char *data_dir);

#endif
