/* signals.h: what both roles of pgmesh-hosts have in common: signals, and beginning anew. */
#ifndef PGMESH_NODE_HOSTS_COMMON_SIGNALS_H
#define PGMESH_NODE_HOSTS_COMMON_SIGNALS_H

#include "mesh/io/util/problem.h"

extern const char program_name[];

/* Before any thread is started: SIGTERM, SIGINT and SIGHUP come by the descriptor from now on. */
void signals_begin(void);
/* For systemd's watchdog: we are at work.  signals_ends() says so by itself; whatever takes long before or between says it, too. */
void signals_alive(void);
/* For zpoller: a descriptor that can be read when signals_ends() should be asked. */
int *signals_get_descriptor(void);
/* Is it to end?  After SIGHUP it ends to begin anew, if it could start with its files as they are: that is what `check` tells. */
bool signals_ends(bool (*check)(void *arg, struct problem *err), void *arg);
/* It ends to begin anew, so there is time to finish something. */
bool signals_goes_on(void);
/* The last thing in main(): after SIGHUP it does not return. */
void signals_reexec(char *const *argv);

#endif
