/* pg_source.h: queries the "source", the outside primary from which a new cluster replicates.
 *
 * follow_from may list several hosts, and the source is the one that is a primary.  We use only the replication
 * protocol, and change nothing on any of them. */
#ifndef PGMESH_NODE_PG_FOLLOW_PG_SOURCE_H
#define PGMESH_NODE_PG_FOLLOW_PG_SOURCE_H

#include <libpq-fe.h>

#include "mesh/io/config/config.h"
#include "mesh/wire/pg.h"

struct hand;
struct pg_source;

enum { SOURCE_CONNINFO_SIZE = 3 * CONFIG_PARAMETER_SIZE + FILE_PATH_SIZE };

enum source_verdict {
    SOURCE_UNKNOWN, /* No answer, or one that leaves open whether a primary runs. */
    SOURCE_PRIMARY,
    SOURCE_STANDBY,
    SOURCE_BUSY,  /* The server is starting or shutting down, and rejects connections. */
    SOURCE_CLOSED /* The host refuses connections to the port. */
};

struct source {
    enum source_verdict verdict;
    char why[PG_DETAIL_SIZE]; /* the reason for the verdict, unless it is PRIMARY or CLOSED */
    PGconn *link;             /* the connection, which stays open while the verdict is PRIMARY */
    /* The rest describes the host that was last found to be the primary. */
    int host;
    char name[TEXT_SIZE];                /* HOST:PORT */
    char conninfo[SOURCE_CONNINFO_SIZE]; /* the connection string for this host alone */
    uint64_t system_id;
    uint32_t timeline;
    lsn_t flushed;
    int major;
    bool counts_us;            /* the source's synchronous_standby_names would match our standby's name */
    bool archives;             /* its archive_mode is not "off" */
    uint32_t standby_timeline; /* These two give the end of the host's WAL if it is a standby. */
    lsn_t standby_lsn;
};

/* The result of probing the other hosts in follow_from. */
struct source_others {
    instant asked;
    char doubt[PG_DETAIL_SIZE]; /* why one of these hosts may be a primary, or "" */
    char standby[TEXT_SIZE];    /* the standby with the most WAL, or "" */
    uint32_t timeline;
    lsn_t lsn;
};

/* Probes the hosts in follow_from.  Updates `s` for the source and `others` for the remaining hosts.  Both must be
 * zeroed before the first call. */
void pg_source_probe(struct hand *h, struct source *s, struct source_others *others);
/* Asks the source for its tablespaces and their sizes, which forces a checkpoint there.  On failure, s->why has the
 * reason. */
bool pg_source_describe(struct hand *h, struct source *s, struct pg_source *out);
/* Tells whether `lsn` on `timeline` is known not to be in the source's history.  That position must have been read
 * before the last probe, or it could be ahead of the source merely because our view of the source is older. */
bool pg_source_has_diverged(struct hand *h, struct source *s, uint32_t timeline, lsn_t lsn);
/* Tells whether the source is known to have removed the WAL at `lsn` on `timeline`. */
bool pg_source_lacks_wal(struct hand *h, struct source *s, uint32_t timeline, lsn_t lsn);
void pg_source_disconnect(struct source *s);

/* Checks the syntax of follow_from, without connecting.  A server that may have data passes, because a cluster can have
 * made its cutover with the mistake corrected on only one server. */
bool pg_source_check_conninfo(const struct config *c, struct problem *err);

#endif
