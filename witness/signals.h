/* signals.h: SIGTERM and SIGINT stop a witness; SIGHUP makes it begin anew with its files as they are then, if it can.
 *
 * A thread of its own waits for them, since looking at the files takes longer than a heartbeat. */
#ifndef PGMESH_WITNESS_SIGNALS_H
#define PGMESH_WITNESS_SIGNALS_H

#include "mesh/io/member/loop.h"

/* Before any other thread is started: they are to inherit what is blocked. */
void signals_block(void);
/* `argv`: of main(), to be run with --check.  `state_dir`: where a container leaves its objection.  False: see errno. */
bool signals_watch(struct loop *loop, char *const *argv, const char *state_dir);
/* Once the loop has ended; it is not used any more.  True: it ended for SIGHUP. */
bool signals_leave(void);

#endif
