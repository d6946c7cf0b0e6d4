/* guard_service.h: what a service manager runs to stop a member or to have it read its configuration anew, and hears how it went.
 *
 *   ExecReload=pgmesh-guard --reload ${MAINPID}     the agent's answer is in STATE/reload: fails when it refuses
 *   ExecStop=pgmesh-guard --stop ${MAINPID}         ends when the guard has ended, and PostgreSQL with it */
#ifndef PGMESH_NODE_GUARD_GUARD_SERVICE_H
#define PGMESH_NODE_GUARD_GUARD_SERVICE_H

/* The agent's answer in the state folder: its first line is GUARD_RELOAD_TAKEN, or else all lines say why not. */
#define GUARD_RELOAD_FILE  "reload"
#define GUARD_RELOAD_TAKEN "taken"

/* `guard`: its process id, as text; empty: it has ended already.  The exit status. */
int guard_service_stop(const char *guard);
int guard_service_reload(const char *guard);

#endif
