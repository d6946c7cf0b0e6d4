/* keeper.h: runs a cluster's witness log in a child process, and connects it to the core.
 *
 * A thread would not do.  A process can neither exit nor execute a program while one of its threads hangs on a disk,
 * so a restart or reload would then cost the vote.  The voting process never touches the log's files, and its loop
 * never waits for the child. */
#ifndef PGMESH_WITNESS_KEEPER_H
#define PGMESH_WITNESS_KEEPER_H

#include "mesh/io/member/loop.h"

#define KEEPER_CHILD_OPTION "--wal-log-of"

/* Fills in the hands of the clusters that set keep_wal.  Call it before loop_open(). */
bool keeper_prepare_all(struct loop_options *options, struct problem *err);
/* Starts the children, which end when this process exits or reloads.  Sets errno on failure. */
bool keeper_start_all(struct loop *loop);
/* Call this before loop_close(). */
void keeper_detach_all(void);
/* This is main() of a child. */
int keeper_run_child(void);

#endif
