/* adopt_find.h: the PostgreSQL servers of this host that could be adopted, and where their configuration is.
 *
 * Debian keeps it in /etc/postgresql/VERSION/NAME, and PGDG's rpm packages in /var/lib/pgsql/VERSION/data.
 * Any other server is found while it runs, by its process. */
#ifndef PGMESH_MESH_CLI_INIT_ADOPT_FIND_H
#define PGMESH_MESH_CLI_INIT_ADOPT_FIND_H

#include <sys/types.h>

#include "mesh/io/config/pgconf.h"

enum { ADOPT_FOUND_MAX = 32 };

struct adopt_found {
    char name[FILE_PATH_SIZE]; /* "15/main", or the data directory */
    char conf[FILE_PATH_SIZE]; /* postgresql.conf */
    char data[FILE_PATH_SIZE];
    char programs[FILE_PATH_SIZE]; /* the folder of the running server's; "": it does not run */
    pid_t pid;                     /* 0: it does not run */
    char port[8];                  /* at which it runs, whatever its files say; "": it does not run */
    char socket[FILE_PATH_SIZE];   /* the folder of its first socket; "": none, or it does not run */
    bool debian;
};

/* How many there are.  Members of pgmesh are none of them. */
int adopt_find(struct adopt_found found[static ADOPT_FOUND_MAX]);
/* Finds the server of that data directory, in any layout.  Returns false if it has no configuration, or is a member's. */
bool adopt_find_at(struct adopt_found *f, const char *data);
/* Finds the Debian cluster ("15/main") with which pg_dropcluster would delete that data directory. */
bool adopt_find_debian_owner(const char *data, char name[static FILE_PATH_SIZE]);
/* Adds what a server that runs was given on its command line, as by Debian's pg_ctl.conf. */
bool adopt_read_arguments(const struct adopt_found *f, struct pgconf *c, struct problem *err);
/* Tells whether both paths lead to one file or directory. */
bool adopt_is_same_file(const char *a, const char *b);

#endif
