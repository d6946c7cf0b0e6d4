/* pg_config.h: PostgreSQL's configuration as pgmesh owns it.
 *
 * The server is started with config_file = DATA/pgmesh.conf: pgmesh's defaults, the directory's own postgresql.conf, that of pg_conf_file,
 * what is set for the whole cluster, this host's own pg.* parameters, and last what pgmesh owns.  pgmesh.conf, pgmesh_hba.conf, pgmesh_ident.conf and
 * pgmesh.pass are written anew before every start, because pg_basebackup and pg_rewind bring those of another member;
 * owned names are taken out of postgresql.auto.conf, which PostgreSQL reads after everything else.
 *
 * Who gets in as one of pgmesh's own roles:
 *
 *   the agent        over the socket, as whom the operating system says it is (peer): a handshake with a password each
 *                    second would cost more than everything else that it does
 *   other members    by password or certificate, from the addresses that the cluster file gives them; lines of the user's pg_hba that
 *                    name pgmesh_replication or pgmesh_rewind may allow more (a translated address, a barman)
 *   observers        by password, from anywhere: all they may do is ask
 *   anybody else     not at all, whatever the user's lines say
 *
 * With pg_tls = verify-full all of them over the network by TLS alone (node/connect/pg_tls.h).
 *
 * A standby always has a synchronous_standby_names that nobody bears: the checkpointer learns of a change from empty to
 * set only when it gets to it, and commits on a new primary must wait from the first one on. */
#ifndef PGMESH_NODE_PG_STATE_PG_CONFIG_H
#define PGMESH_NODE_PG_STATE_PG_CONFIG_H

#include "mesh/io/util/file.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/util/text.h"
#include "mesh/wire/pg.h"
#include "policy/record.h"

struct hand_member;

enum { PG_CONFIG_TEXT = 160 * 1024, PG_NAMES_SIZE = 1024, PG_APPLICATION_SIZE = 64 };
enum { PG_CONNINFO_SIZE = 5 * FILE_PATH_SIZE };
/* "pgmesh-member leave" finds the parts of pgmesh.conf by these, also in a file that an earlier version wrote. */
#define PG_CONFIG_INLINED_HEADING "# PostgreSQL refuses"
#define PG_CONFIG_OWN_HEADING     "# pgmesh's own\n"

/* A seal replaces this value of wal_retrieve_retry_interval, so a session can see whether its settings are still in force. */
#define PG_CONFIG_RETRY_UNSEALED "100ms"

#define PG_NOBODY     "pgmesh_nobody"
#define PG_CONFIG_PEM "pgmesh_tls.pem" /* in the data directory: a self-signed certificate and its key */
/* This invalid value of TLS settings keeps a reload from loading a refused certificate. */
#define PG_CONFIG_TLS_BLOCKED "certificate-refused-by-pgmesh"
#define PG_CONFIG_MAP "pgmesh_tls" /* which certificates are our roles' */

/* Parameters that a standby must not have below its primary's: it would not start, or stop replaying. */
#define LEAST_ZERO UINT32_MAX /* stands for a limit of 0 in pg_config_state.least */
enum pg_least {
    LEAST_CONNECTIONS,
    LEAST_WORKER_PROCESSES,
    LEAST_WAL_SENDERS,
    LEAST_PREPARED,
    LEAST_LOCKS,
    LEAST_COUNT
};

/* What of it is not in node.conf. */
struct pg_config_state {
    int major;            /* version of the data directory, whose parameters alone are written; 0: unknown */
    bool sealed;          /* no upstream, no restore_command, quick retries */
    bool reads_archive;   /* A standby's restore_command is let through (replication/pg_wal_sources.h). */
    bool slow;            /* sealed for long: slow retries, each of which PostgreSQL logs */
    uint32_t delay_ms;    /* a standby replays so late */
    bool nobody;          /* synchronous_standby_names = a name that nobody bears */
    bool plain;           /* the last start failed: what this one says is for us, in words that we know */
    bool self_signed;     /* while the text is made: the server uses PG_CONFIG_PEM */
    bool keeps_certificate; /* while the text is made: a reload must not load the TLS files */
    bool keeps_wal;       /* a standby that has WAL which no archive has: it removes none */
    bool limits_wal;      /* The primary has that WAL too, so the standby keeps only as much as a slot would. */
    struct sync_set sync; /* unless nobody */
    const struct hand_member *upstream; /* NULL: none */
    const struct hand_member *feeder;   /* the standby through which its WAL comes; NULL: it comes directly */
    unsigned way;                       /* the first of its addresses to be tried */
    struct pg_lineage lineage;          /* the timelines whose history files may come from the archive */
    uint32_t segment_bytes;             /* 0: not known */
    dir_id dir;                         /* own, part of application_name */
    uint32_t least[LEAST_COUNT];        /* set over whatever is configured; 0: as configured */
    /* While the text is made: postgresql.conf, the directory's own and that of pg_conf_file, with all that it includes, and what ALTER SYSTEM has set, which
     * counts more than node.conf.  NULL: none. */
    const char *included, *altered;
    bool inlined; /* `included` is written out, and the files themselves are not included */
    const struct parameters *cluster; /* set for the whole cluster; NULL: those that PostgreSQL takes here */
    const char *last_lines;           /* override all others; NULL: there are none */
};

/* "pgmesh_NAME_DIR16": how a standby is known to its primary. */
void pg_config_application(char out[static PG_APPLICATION_SIZE], const char *member, dir_id dir);
/* The reverse; false when it is not such a name. */
bool pg_config_parse_application(const char *text, char member[static NAME_SIZE], dir_id *dir);
/* "pgmesh_witness.ID_DIR16": how the sender to a witness log is known.  No member's name has a dot. */
void pg_config_name_sender(char out[static PG_APPLICATION_SIZE], member_id witness, dir_id dir);
/* Returns the witness whose log the setting lists, or MEMBER_NONE. */
member_id pg_config_find_witness(const struct pg_config_state *s);
/* Tells whether the setting lists the data directory of another server. */
bool pg_config_lists_standby(const struct pg_config_state *s, member_id self);
/* The replication slot of a member. */
void pg_config_slot(char out[static PG_APPLICATION_SIZE], member_id id);

/* The value of synchronous_standby_names: 'ANY k ("..", "..")', or "" for the empty set. */
bool pg_config_names(char out[static PG_NAMES_SIZE], const struct pg_config_state *s,
                     const struct hand_member *members, size_t n);

/* The text of pgmesh.conf; its length, or 0 when it does not fit. */
size_t pg_config_text(char *out, size_t size, const struct config *c, member_id self,
                      const struct pg_config_state *s, const struct hand_member *members, size_t n_members);
/* Its lines that include the owner's files. */
void pg_config_includes(struct text *t, const struct config *c);
/* primary_conninfo of a standby of s->upstream. */
void pg_config_conninfo(struct text *t, const struct config *c, const struct pg_config_state *s);
/* "NAME=VALUE" of a parameter in s->least, for the command line, which alone counts more than ALTER SYSTEM; false: as
 * configured. */
bool pg_config_least(char *out, size_t size, const struct pg_config_state *s, enum pg_least which);
/* What is configured of it, or PostgreSQL's default; 0: not known.  For both `s` has the directory's own settings. */
uint32_t pg_config_wants(const struct config *c, const struct pg_config_state *s, enum pg_least which,
                         unsigned databases);
/* Does this host have a value of its own where one is set for the whole cluster?  By node.conf, or by ALTER SYSTEM. */
enum pg_config_own { OWN_NONE, OWN_NODE, OWN_ALTERED };
enum pg_config_own pg_config_own(char out[static CONFIG_PARAMETER_SIZE], const struct config *c,
                                 const struct pg_config_state *s, const char *name);
/* Will the server have wal_level = logical? */
bool pg_config_decodes(const struct config *c, const struct pg_config_state *s);
/* Will it synchronize failover slots as a standby? */
bool pg_config_copies_slots(const struct config *c, const struct pg_config_state *s);
/* Will it have ssl = on, although no certificate is configured?  PostgreSQL's default, server.crt in the data directory,
 * counts as one only where the owner has set ssl. */
bool pg_config_lacks_certificate(const struct config *c, const struct pg_config_state *s, bool has_server_crt);
/* Its archive_command, up to the first quote in it; false: archiving is off. */
bool pg_config_find_archive_command(char out[static CONFIG_PARAMETER_SIZE], const struct config *c,
                                    const struct pg_config_state *s);
/* Has the owner set a restore_command? */
bool pg_config_restores(const struct config *c, const struct pg_config_state *s);
/* Will it have archive_mode = on? */
bool pg_config_archives(const struct config *c, const struct pg_config_state *s);
/* The text of pgmesh_hba.conf; `adopted`: the lines of the directory's own pg_hba.conf, or NULL; `decodes`: members copy logical slots. */
size_t pg_config_hba(char *out, size_t size, const struct config *c, const struct hand_member *members,
                     size_t n_members, const char *adopted, bool decodes);
/* Tells whether the server with this pgmesh_hba.conf did without `rules`, the pg_hba.conf in its data directory. */
bool pg_config_ignores_rules(const char *generated, const char *rules);
/* If so, moves that file to a name that is still free, and returns its path in `unused`; otherwise `unused` is "". */
bool pg_config_drop_unused_rules(const char *data, char unused[static FILE_PATH_SIZE], struct problem *why);
/* The text of pgmesh_ident.conf: the agent's user may be pgmesh's roles, and so may the members' certificates.  `own`: the common name
 * of pg_tls_cert, or "". */
size_t pg_config_ident(char *out, size_t size, const struct config *c, const struct hand_member *members,
                       size_t n_members, const char *own, const char *adopted);
/* Copies postgresql.auto.conf without the lines that set owned parameters; *removed counts them. */
size_t pg_config_strip(char *out, size_t size, const char *text, int *removed);

struct hand;
struct stat;
/* The directory's own settings, and those of the cluster, into *s; to be given to pg_config_forget_own(). */
void pg_config_read_own(struct hand *h, struct pg_config_state *s);
void pg_config_forget_own(struct pg_config_state *s);
/* Writes all files for the next start, or pgmesh.conf alone for a running server (which then wants SIGHUP). */
bool pg_config_write_all(struct hand *h, const struct pg_config_state *s, struct problem *err);
bool pg_config_write(struct hand *h, const struct pg_config_state *s, struct problem *err);
/* Removes the lines that set one of `set` (node/pg/state/pg_drift.h) from the postgresql.auto.conf of a running server. */
bool pg_config_strip_guarded(struct hand *h, unsigned set, struct problem *err);
/* Replaces that file, unless it is no longer as *read (NULL: in any case). */
bool pg_config_replace_auto(struct hand *h, const char *text, const struct stat *read, struct problem *err);
/* Reads a file of the data directory as PostgreSQL's user.  The caller frees the text.  Returns NULL on failure. */
char *pg_config_read_file(struct hand *h, const char *name, struct problem *err);
/* Atomically replaces `folder`/`name` with a file that contains `text` and belongs to PostgreSQL's user. */
bool pg_config_file_write(struct hand *h, const char *folder, const char *name, const char *text, size_t n,
                          struct problem *err);
/* Replaces one of pgmesh's files in the data directory. */
bool pg_config_put_file(struct hand *h, const char *name, const char *text, struct problem *err);
/* Do both describe one file with unchanged contents? */
bool pg_config_same_file(const struct stat *a, const struct stat *b);
/* The files of a start, but pgmesh.pass, in another folder; the data directory is only read.  They name each other by their places in the
 * data directory. */
bool pg_config_write_apart(struct hand *h, const char *folder, const struct pg_config_state *s,
                           struct problem *err);
/* pgmesh_hba.conf and pgmesh_ident.conf alone: the members are others than at the start. */
bool pg_config_write_hba(struct hand *h, struct problem *err);

#endif
