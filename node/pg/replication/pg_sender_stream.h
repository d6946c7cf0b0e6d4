/* pg_sender_stream.h: one replication session of the sender, which passes our own server's WAL to a witness log.
 *
 * PostgreSQL is told only of positions that the witness has flushed, on the current timeline, after the log was
 * found to continue our WAL.  After a failure, the stream must be closed. */
#ifndef PGMESH_NODE_PG_REPLICATION_PG_SENDER_STREAM_H
#define PGMESH_NODE_PG_REPLICATION_PG_SENDER_STREAM_H

#include "mesh/io/wal_log/wal_client.h"
#include "mesh/wire/log_news.h"

struct hand;
struct sender_stream;

struct sender_failure {
    enum sender_state state; /* changed only if the cause has a state of its own */
    struct problem problem;
};

/* Describes SENDER_DIFFERS, and returns false. */
bool sender_stream_fail_as_different(struct sender_failure *failure);

/* `client` is the log's writer, and must outlive the stream.  An unreadable log is refilled, as a damaged one is. */
struct sender_stream *sender_stream_open(struct hand *h, struct wal_client *client,
                                         const struct sender_order *order, bool is_unreadable,
                                         struct sender_failure *failure);
void sender_stream_close(struct sender_stream **stream);

/* When this descriptor is readable, call sender_stream_receive().  It is -1 while the log's window is full. */
int sender_stream_get_fd(const struct sender_stream *s);
void sender_stream_receive(struct sender_stream *s);
/* Appends the WAL that was received, and reports what the log has acknowledged, also as applied if `is_alone`. */
bool sender_stream_advance(struct sender_stream *s, bool is_alone, struct sender_failure *failure);
/* Tells whether the log has acknowledged WAL of this stream, or already had all that there was. */
bool sender_stream_has_succeeded(const struct sender_stream *s);
/* Returns how many bytes the log still lacks of the WAL that existed when the stream was opened. */
uint64_t sender_stream_count_backlog(const struct sender_stream *s);

#endif
