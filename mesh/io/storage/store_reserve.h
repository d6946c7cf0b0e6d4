/* store_reserve.h: disk space that a database member holds back for its votes.
 *
 * A member that cannot save its vote file must stop, and stops PostgreSQL with it.  If the two share a disk, a
 * table that fills the disk could then not even be dropped.  So the member keeps a file of 1 MB in its state
 * directory, and gives up a part of it whenever a save lacks space. */
#ifndef PGMESH_MESH_IO_STORAGE_STORE_RESERVE_H
#define PGMESH_MESH_IO_STORAGE_STORE_RESERVE_H

/* Creates the reserve, or enlarges it as far as the free space allows. */
void store_reserve_create(int state_fd);

/* As store_reserve_create(), but does nothing in a directory that has no reserve. */
void store_reserve_refill(int state_fd);

/* Frees enough for the largest vote file.  Returns false if nothing is left.  Preserves errno. */
bool store_reserve_release(int state_fd);

#endif
