/* pg_conn.h: the sessions of the agent: as whom, with which settings, for how long, and never with a server that is not
 * ours: who listens at the socket is known before a byte is sent. */
#ifndef PGMESH_NODE_PG_SERVER_PG_CONN_H
#define PGMESH_NODE_PG_SERVER_PG_CONN_H

#include <libpq-fe.h>
#include <stdbool.h>
#include <sys/types.h>

#include "mesh/io/util/problem.h"
#include "node/connect/pg_link.h"
#include "policy/base.h"

struct hand;
struct hand_member;

/* What role pgmesh asks PostgreSQL by, as lists of SQL: these rights are given to it by name, and DUTY looks whether it has them. */
#define PG_CONN_FUNCTIONS \
    "'pg_promote', 'pg_wal_replay_resume', 'pg_switch_wal', 'pg_logical_emit_message', 'pg_is_in_recovery'," \
    " 'pg_last_wal_replay_lsn', 'pg_last_wal_receive_lsn', 'pg_current_wal_lsn', 'pg_current_wal_insert_lsn'," \
    " 'pg_current_wal_flush_lsn', 'pg_get_wal_replay_pause_state', 'pg_is_wal_replay_paused', 'pg_walfile_name'," \
    " 'pg_control_system', 'pg_control_checkpoint', 'pg_wal_lsn_diff', 'pg_size_bytes', 'pg_postmaster_start_time'," \
    " 'pg_conf_load_time', 'pg_last_xact_replay_timestamp', 'pg_database_collation_actual_version'," \
    " 'pg_current_xact_id', 'pg_xact_status'"
#define PG_CONN_VIEWS \
    "'pg_stat_replication', 'pg_stat_activity', 'pg_stat_wal_receiver', 'pg_replication_slots', 'pg_settings'," \
    " 'pg_stat_database', 'pg_stat_archiver', 'pg_database'"

enum pg_conn_kind {
    PG_CONN_LOCAL,     /* role pgmesh, over the socket */
    PG_CONN_DUTY,      /* the same, and the superuser where that is refused or lacks a right: what the mesh must do */
    PG_CONN_PROBE,     /* like DUTY, but it commits nothing, and as role pgmesh shows the default of synchronous_commit */
    PG_CONN_SUPERUSER, /* role `user` over the socket: what the mesh's own roles may not, or cannot */
    PG_CONN_SPARE,     /* the same on a place of max_wal_senders, where SQL works too: clients cannot take those */
    PG_CONN_WALSENDER, /* role pgmesh_replication over the socket, and SPARE where that is refused */
    PG_CONN_SENDER,    /* role pgmesh_replication over the socket, named as a witness log (pg_sender.h) */
    PG_CONN_REWIND,    /* role pgmesh_rewind at another member */
    PG_CONN_UPSTREAM,  /* role pgmesh_replication at another member: the replication protocol */
};

/* Why a connection, or an answer, could not be had. */
enum pg_conn_trouble {
    PG_CONN_OK,
    PG_CONN_REFUSED, /* it lives, and does not do it for us (node/connect/pg_sqlstate.h) */
    PG_CONN_STARTING,
    PG_CONN_LOCKED, /* it lives, and a system catalog is locked (node/pg/server/pg_lock_wait.h) */
    PG_CONN_FAILED, /* it does not answer, or is broken */
};

/* Tells whether the server's disk needs longer than answer_timeout for a test flush.  The backend of a session that is
 * abandoned then cannot exit. */
bool pg_conn_is_disk_stalled(struct hand *h);
/* A connection in two halves: the server prepares it between the calls.  NULL when out of memory, or for upkeep that
 * must wait for a catalog lock or a stalled disk; the second takes that for a failure.  Only the worker begins one with
 * our own server. */
PGconn *pg_conn_begin(struct hand *h, enum pg_conn_kind kind, const struct hand_member *to);
/* NULL, with *trouble and a text, when there is none within the time; the one that was begun is gone then.  `worker`: a new
 * goal interrupts it.  `trouble` and `why` may be NULL. */
PGconn *pg_conn_finish(struct hand *h, PGconn *begun, int timeout_ms, bool worker, enum pg_conn_trouble *trouble,
                       char *why, size_t why_size);
/* Both at once; and in database template1 where there is no "postgres", or it takes no connections. */
PGconn *pg_conn_open(struct hand *h, enum pg_conn_kind kind, const struct hand_member *to, int timeout_ms,
                     bool worker, enum pg_conn_trouble *trouble, char *why, size_t why_size);
/* The superuser's session in that database of our own server, for the worker.  NULL: there is none to be had. */
PGconn *pg_conn_open_database(struct hand *h, const char *database, int timeout_ms);
/* The superuser's session with process `server`, which is not ours yet, wherever its socket is.  NULL: there is none to be had; `err`
 * says why only if `user` is no superuser there who may log in: where a password is asked for nothing is known. */
PGconn *pg_conn_open_former(struct hand *h, pid_t server, int timeout_ms, struct problem *err);
/* Does our server take a new connection, and start a process for it?  Costs it less than half of a session that is begun and ended for
 * the same question.  UNSURE: only a session can tell. */
enum pg_conn_knock { PG_KNOCK_ANSWERED, PG_KNOCK_SILENT, PG_KNOCK_UNSURE };
enum pg_conn_knock pg_conn_knock(struct hand *h, int timeout_ms);
/* The way in which the functions below wait, for those of pg_link.h. */
struct pg_link_wait pg_conn_within(struct hand *h, int timeout_ms, bool worker);
/* The last result of the command (to be PQclear'ed), or NULL: time is up, interrupted, or the connection broke. */
PGresult *pg_conn_query(struct hand *h, PGconn *c, const char *sql, int timeout_ms, bool worker);
/* The same in a session of its own.  The login and the query each get `timeout_ms`. */
PGresult *pg_conn_ask(struct hand *h, enum pg_conn_kind kind, const struct hand_member *to, const char *sql,
                      int timeout_ms, bool worker);
/* As pg_conn_query(), for a constant query that a lasting session repeats.  It is planned only once (pg_prepared.h). */
PGresult *pg_conn_repeat(struct hand *h, PGconn *c, const char *sql, int timeout_ms, bool worker);
/* Waits longer for the answer to a query whose time was up. */
PGresult *pg_conn_answer(struct hand *h, PGconn *c, int timeout_ms);
/* As pg_conn_query(), with its values in binary, for the contents of files. */
PGresult *pg_conn_query_bytes(struct hand *h, PGconn *c, const char *sql, int timeout_ms, bool worker);
/* Does the session still have the rights that its role was given?  They can be taken while it is open. */
bool pg_conn_may(struct hand *h, PGconn *c, int timeout_ms, bool worker);
/* What that result says; `why` gets the words of an error. */
enum pg_conn_trouble pg_conn_result(struct hand *h, const PGresult *r, char *why, size_t why_size);
/* pg_conn_query() for a command whose result is only yes or no. */
bool pg_conn_command(struct hand *h, PGconn *c, const char *sql, int timeout_ms, bool worker);
/* Runs the worker's query for a single Boolean.  Returns false if there is no answer. */
bool pg_conn_is_true(struct hand *h, PGconn *c, const char *sql, int timeout_ms);

/* Fields of a result: text, number, LSN ("" and NULL are 0). */
const char *pg_conn_text(const PGresult *r, int row, const char *column);
uint64_t pg_conn_number(const PGresult *r, int row, const char *column);
lsn_t pg_conn_lsn(const PGresult *r, int row, const char *column);
bool pg_conn_bool(const PGresult *r, int row, const char *column);
/* Tells whether a fault of this host, such as missing shared memory, keeps out even the superuser, whose session
 * depends on no privilege, limit or preloaded library. */
bool pg_conn_admits_nobody(struct hand *h, int timeout_ms);

#endif
