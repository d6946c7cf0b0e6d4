/* store_flush.h: one store_save() on a thread of its own, so that the caller can serve others while the disk works.
 *
 * From store_flush_begin() to store_flush_end() the store and the bytes belong to that thread. */
#ifndef PGMESH_MESH_IO_STORAGE_STORE_FLUSH_H
#define PGMESH_MESH_IO_STORAGE_STORE_FLUSH_H

#include "mesh/io/storage/store.h"

struct flush;
/* When it is over, `mark` is written into the pipe `tell_fd`.  NULL: no thread was to be had, and nothing is written. */
struct flush *store_flush_begin(struct store *store, const uint8_t *bytes, size_t n, int tell_fd, int mark);
bool store_flush_is_over(const struct flush *f);
/* Waits until it is over, and returns what store_save() did. */
bool store_flush_end(struct flush **f, struct problem *err);

#endif
