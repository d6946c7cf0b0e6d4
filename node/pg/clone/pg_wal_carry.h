/* pg_wal_carry.h: takes WAL that the primary is looking for through a rewind or a clone, without DATA.saved.
 *
 * Beside a mount point, DATA.saved is often not writable, or too small.  The segments that are still in pg_wal are
 * therefore held open while pg_rewind deletes them, or are moved into the clone.  That needs no further space, but
 * does not survive a crash.  Only the worker thread calls these functions. */
#ifndef PGMESH_NODE_PG_CLONE_PG_WAL_CARRY_H
#define PGMESH_NODE_PG_CLONE_PG_WAL_CARRY_H

struct hand;
struct hand_member;

/* Call these before and after pg_rewind, even if it fails.  `listing` is from pg_archive_keep_list_primary(). */
void pg_wal_carry_hold(struct hand *h, const char *listing);
void pg_wal_carry_put_back(struct hand *h);

/* Moves the segments into the complete clone `fresh`, just before that replaces a directory of this cluster. */
void pg_wal_carry_move(struct hand *h, const struct hand_member *primary, const char *fresh);

#endif
