/* pg_environment.h: builds the environment of PostgreSQL, which archive_command and restore_command inherit.
 *
 * It is a copy of the agent's, so that Environment= in a systemd unit reaches the archiving tool.  The exceptions are:
 *
 *   HOME, USER, LOGNAME    describe the user that PostgreSQL runs as, because the agent may be root.
 *   LC_MESSAGES            is "C", because the agent parses the messages of a server that fails to start.  LC_ALL
 *                          would override that, so its value is moved to LANG.
 *   Omitted                are libpq's variables (PGHOST, PGSSLMODE, ...), which would change how a standby reaches
 *                          its primary, the variables of the agent's service and guard, and LD_PRELOAD. */
#ifndef PGMESH_NODE_PG_SERVER_PG_ENVIRONMENT_H
#define PGMESH_NODE_PG_SERVER_PG_ENVIRONMENT_H

#include <stddef.h>

enum { PG_ENVIRONMENT_MAX = 512, PG_ENVIRONMENT_TEXT = 2048 };

struct pg_environment {
    const char *of[PG_ENVIRONMENT_MAX + 2]; /* NAME=VALUE entries, ending with NULL, with room for one more */
    char own[PG_ENVIRONMENT_TEXT];          /* storage for the entries that are not inherited */
};
/* Tells whether this NAME=VALUE entry is a variable that libpq reads. */
bool pg_environment_is_libpq(const char *entry);
/* Builds the environment from the agent's, `from`, which must outlive it.  Entries beyond the limits are
 * dropped. */
void pg_environment_make(struct pg_environment *out, char *const *from, const char *user, const char *home);

#endif
