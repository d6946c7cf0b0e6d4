/* session.h: carries out the requests of one client of a witness log. */
#ifndef PGMESH_WITNESS_SESSION_H
#define PGMESH_WITNESS_SESSION_H

#include "mesh/io/wal_log/wal_access.h"
#include "mesh/io/wal_log/wal_channel.h"
#include "witness/ring.h"

/* Who may do what.  Each request is checked, so a change also applies to open connections. */
struct session_rules {
    struct cluster_id cluster;
    struct key key;
    struct wal_readers readers;
    struct log_permit permit;
};

/* What all sessions share. */
struct session_log {
    struct ring ring;
    uint64_t n_writers; /* Only the latest may write. */
};

struct session {
    bool is_trusted;
    bool has_more; /* Requests may wait that the socket does not announce. */
    long long active_ms;
    uint64_t writer_number, term;
    bool has_sought;
    uint64_t read_offset;
    struct wal_answer answer;
    struct wal_channel channel;
};

/* Handles a bounded number of requests, and flushes before it answers.  Returns false if the connection has ended. */
bool session_serve(struct session *session, struct session_log *log, const struct session_rules *rules);

#endif
