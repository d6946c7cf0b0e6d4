/* wal_client.h: appends WAL to a witness log, and reads it back.  Callers see only plain WAL; the witness sees
 * only ciphertext.
 *
 * A client is one TCP connection, used by one thread.  It never reconnects: after any failure, close it and open
 * another.  No call waits longer than `timeout_ms` for one answer, or after `cancel_fd` has become readable. */
#ifndef PGMESH_MESH_IO_WAL_LOG_WAL_CLIENT_H
#define PGMESH_MESH_IO_WAL_LOG_WAL_CLIENT_H

#include "mesh/io/wal_log/wal_access.h"
#include "mesh/io/wal_log/wal_log.h"

enum { WAL_WINDOW = 256 * 1024 }; /* unacknowledged WAL, limited because the lease shares its link */

struct wal_client;

/* Connects, and fetches the log's state.  `access` is copied, and `cancel_fd` may be -1. */
struct wal_client *wal_client_open(const struct wal_access *access, int timeout_ms, int cancel_fd,
                                   struct problem *err);
void wal_client_close(struct wal_client **client);
/* The state in the witness's latest answer.  All of it is flushed. */
const struct wal_log_state *wal_client_get_state(const struct wal_client *client);
/* Where the cluster's timeline began, as of the last refresh; zeros if the witness does not say. */
struct wal_position wal_client_get_fork(const struct wal_client *client);
enum wal_failure wal_client_get_failure(const struct wal_client *client);
/* Waits until all earlier requests are flushed, and fetches the state again. */
bool wal_client_refresh(struct wal_client *client, struct problem *err);

/* ---- writing ---- */

/* Becomes the only writer of the log `id`, as the primary of `term`, and refreshes the state.  It also makes the WAL
 * in the log readable for the present roster, so a writer must reconnect when its wal_access changes. */
bool wal_client_begin_writing(struct wal_client *client, dir_id id, uint64_t term, struct problem *err);
/* Sends WAL of any length.  It waits for acknowledgments only while the window is full.  The piece must begin at the
 * log's end, or, if it is the first of a later term, at or before that LSN. */
bool wal_client_append(struct wal_client *client, const struct wal_piece *piece, struct problem *err);
/* Drops the WAL before `position`, without waiting.  At or after the log's end, that leaves an empty log there. */
bool wal_client_trim(struct wal_client *client, struct wal_position position, struct problem *err);
/* Drops all WAL, and waits until the log is empty at `position`, which may be before its former end. */
bool wal_client_reset(struct wal_client *client, struct wal_position position, struct problem *err);
/* How much WAL can be appended without waiting. */
size_t wal_client_get_room(const struct wal_client *client);
/* When this descriptor is readable, call wal_client_collect(). */
int wal_client_get_fd(const struct wal_client *client);
/* Takes the acknowledgments that have arrived, without waiting.  Fails if one is overdue. */
bool wal_client_collect(struct wal_client *client, struct problem *err);
/* The position that may be reported to PostgreSQL as flushed: the log has it, and every seal covers it. */
struct wal_position wal_client_get_flushed(const struct wal_client *client);

/* ---- reading ---- */

enum wal_read { WAL_READ_PIECE, WAL_READ_END, WAL_READ_FAILED };

/* Makes the next piece the first that ends after `position`, or the log's first.  It may begin before `position`. */
bool wal_client_seek(struct wal_client *client, struct wal_position position, struct problem *err);
/* Returns the pieces in the order of their appending, authenticated and without a gap.  A term's last pieces can
 * reach beyond the point at which the next term forks.  piece->bytes is valid until the next call. */
enum wal_read wal_client_read(struct wal_client *client, struct wal_piece *piece, struct problem *err);

#endif
