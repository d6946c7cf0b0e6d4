/* vote_file.h: keeps the lease going while the vote file is being written.
 *
 * The caller may write the file in the background (core_setup.stores_later).  Everything that rests on a write waits
 * for it.  Heartbeats do not wait, but they describe the state that is on disk, and none is sent while that state and
 * a pending one disagree about who may hold a lease.  See docs/internals/protocol.md, "Writing the vote file". */
#ifndef PGMESH_MESH_CORE_STATE_VOTE_FILE_H
#define PGMESH_MESH_CORE_STATE_VOTE_FILE_H

#include "mesh/core/state/core_state.h"

/* A write that could hold a vote takes the generation to the next multiple of this.  Any other write adds one and never
 * reaches that multiple, so an old copy of the file cannot catch up by restarting.  There is room for 2^40 votes. */
enum { GENERATION_STEP = 1 << 24 };

/* Tells whether a member whose vote file has this generation was ever able to vote. */
bool generation_has_voted(uint64_t generation);
/* Writes the file without a new generation, which would make every other voter write too. */
void vote_file_rewrite(struct core *c);
/* Takes note that the caller has written the STORE with that summary, and every one before it. */
void vote_file_note_stored(struct core *c, const struct vote_summary *stored);
bool vote_file_is_pending(const struct core *c);
/* Tells whether the stored state and all pending ones agree on everything that a grant or a lease depends on. */
bool vote_file_is_settled(const struct core *c);
/* Writes the file again without a new generation, to learn how quick the disk is.  The longer the trouble has
 * lasted, the rarer these tests become. */
void vote_file_test(struct core *c, int64_t lasted_ms);
/* Returns how long the current write, or the current test of its disk, has waited. */
uint32_t vote_file_measure_wait(const struct core *c);
/* Returns how long the last write took if it was recent, or how long the current one has waited. */
uint32_t vote_file_measure_write(const struct core *c);
/* The same, or the time of PostgreSQL's disk if that is slower. */
uint32_t vote_file_measure_disks(const struct core *c);

#endif
