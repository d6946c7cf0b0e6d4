/* config.h: node.conf: `key = value`, one per line, '#' comments, values may be quoted '...' ('' is one quote).
 *
 * ONE option table (config_options) feeds the parser, --help, the sample file and the manual.  An unknown option, a
 * wrong type, a value out of range or an option set twice is an error with file:line.  Times and sizes are read by units.h.
 * Relative paths are relative to the file's folder; in struct config every path is complete.
 * struct config is plain data of fixed size (about 70 kB): keep it static or on the heap. */
#ifndef PGMESH_MESH_IO_CONFIG_CONFIG_H
#define PGMESH_MESH_IO_CONFIG_CONFIG_H

#include "mesh/core/state/core_types.h"
#include "mesh/io/util/address.h"
#include "mesh/io/util/file.h"
#include "mesh/io/util/problem.h"

enum {
    CONFIG_HBA_MAX = 64,
    CONFIG_HBA_SIZE = 256,
    CONFIG_PARAMETERS_MAX = 96,
    CONFIG_PARAMETER_NAME_SIZE = 64,
    CONFIG_PARAMETER_SIZE = 448,
    CONFIG_TEXT_SIZE = 128,
    CONFIG_LIST_SIZE = 1024, /* as long as a line's value can be */
    RELAY_PORT = 7410
};

enum config_log_level { CONFIG_LOG_DEBUG, CONFIG_LOG_INFO, CONFIG_LOG_WARNING, CONFIG_LOG_ERROR };
enum config_log_format { CONFIG_LOG_TEXT, CONFIG_LOG_JSON };
enum config_profile {
    CONFIG_PROFILE_STRICT,
    CONFIG_PROFILE_STANDARD,
    CONFIG_PROFILE_RELAXED,
    CONFIG_PROFILE_OBSERVE_ONLY,
    CONFIG_PROFILE_QUICK
};
enum config_copy_from { CONFIG_COPY_STANDBY, CONFIG_COPY_PRIMARY };
enum config_warm { CONFIG_WARM_AUTO, CONFIG_WARM_ON, CONFIG_WARM_OFF };
enum config_bootstrap { CONFIG_BOOTSTRAP_INITDB, CONFIG_BOOTSTRAP_ADOPT, CONFIG_BOOTSTRAP_RESTORE, CONFIG_BOOTSTRAP_FOLLOW };

enum config_tls { CONFIG_TLS_PREFER, CONFIG_TLS_VERIFY };

enum config_http_read { CONFIG_HTTP_READ_OPEN, CONFIG_HTTP_READ_TOKEN };

struct config_parameter {
    char name[CONFIG_PARAMETER_NAME_SIZE];
    char value[CONFIG_PARAMETER_SIZE];
};

struct config {
    char file[FILE_PATH_SIZE];   /* as loaded */
    char folder[FILE_PATH_SIZE]; /* the folder it lies in */

    /* every member */
    char member[NAME_SIZE];
    char cluster_file[FILE_PATH_SIZE], key_file[FILE_PATH_SIZE], state_dir[FILE_PATH_SIZE],
        control_socket[FILE_PATH_SIZE];
    uint8_t n_listen; /* 0: the member's own addresses in the cluster file */
    struct address listen[ADDRESSES_MAX];
    enum config_log_level log_level;
    enum config_log_format log_format;
    bool realtime;
    enum config_profile profile; /* whose defaults stand where a file says nothing */

    /* witnesses, which also use wal_dir */
    uint32_t keep_wal_mb; /* 0: off */

    /* databases and observers */
    char data_dir[FILE_PATH_SIZE], bin_dir[FILE_PATH_SIZE],
        socket_dir[FILE_PATH_SIZE]; /* data_dir "": not set */
    char pg_listen[CONFIG_TEXT_SIZE];
    uint16_t pg_port;
    char user[NAME_SIZE];
    char pg_pass_file[FILE_PATH_SIZE];
    enum config_tls pg_tls;           /* of pgmesh's own sessions between databases */
    bool switchover_on_stop;          /* SIGTERM to the primary begins with a planned switchover */
    bool pg_tls_self_signed;          /* ssl is on by default */
    bool pg_allow_untested;           /* A new cluster may have a major version above INSTALLED_TESTED. */
    bool hold_commits;                /* PostgreSQL starts with the commit library, if it can load it */
    char pg_tls_ca[FILE_PATH_SIZE];   /* "": none */
    char pg_tls_cert[FILE_PATH_SIZE], pg_tls_key[FILE_PATH_SIZE]; /* "": our roles log in by password */
    char pg_tls_names[CONFIG_PARAMETER_SIZE]; /* PATTERN or MEMBER:PATTERN[,...] */
    enum config_bootstrap bootstrap;
    char restore_from[CONFIG_PARAMETER_SIZE]; /* a shell command, or a folder */
    char follow_from[CONFIG_PARAMETER_SIZE];  /* a connection string; "": the archive alone is followed */
    char restore_to[CONFIG_TEXT_SIZE];        /* as timestamp_parse() reads it, or "latest" */
    char restore_wal[FILE_PATH_SIZE];         /* "": none */
    char slots[CONFIG_TEXT_SIZE];             /* NAME[,NAME...] */
    char initdb_options[FILE_PATH_SIZE];      /* words of initdb's command line; "": none */
    char wal_dir[FILE_PATH_SIZE];             /* "": WAL is in data_dir */
    char copy_command[FILE_PATH_SIZE];        /* "": pg_basebackup */
    uint16_t copy_rate;                       /* MB/s; 0: no limit */
    uint32_t archive_within_ms;               /* 0: no limit */
    uint32_t scrub_every_ms;                  /* 0: never */
    uint16_t scrub_rate;                      /* MB/s */
    enum config_warm warm;
    uint16_t warm_rate;                       /* MB/s */
    enum config_copy_from copy_from;
    uint8_t n_hba;
    char hba[CONFIG_HBA_MAX][CONFIG_HBA_SIZE]; /* pg_hba.conf lines, in order */
    char pg_hba_file[FILE_PATH_SIZE];          /* more of them, of any length and number; "": none */
    char pg_ident_file[FILE_PATH_SIZE];        /* lines of pg_ident.conf; "": none */
    char pg_conf_file[FILE_PATH_SIZE];         /* lines of postgresql.conf; "": none */
    uint8_t n_parameters;
    struct config_parameter parameters[CONFIG_PARAMETERS_MAX]; /* pg.NAME = VALUE, unquoted */
    char cgroup[FILE_PATH_SIZE];                               /* "auto", "none" or a path */
    char watchdog[FILE_PATH_SIZE];                             /* "": none */

    /* pgmesh-http; the member itself passes over these */
    uint8_t n_http_listen;
    struct address http_listen[ADDRESSES_MAX];
    char http_tls_cert[FILE_PATH_SIZE], http_tls_key[FILE_PATH_SIZE]; /* "": without TLS */
    char http_client_ca[FILE_PATH_SIZE];                              /* "": no client certificates */
    char http_clusters[FILE_PATH_SIZE]; /* "": the page shows this cluster alone */
    char http_tokens[FILE_PATH_SIZE], http_operator_key[FILE_PATH_SIZE],
        webhooks[FILE_PATH_SIZE]; /* "": none */
    enum config_http_read http_read;
    char http_user[NAME_SIZE];
    uint16_t http_max_connections;
    /* routes and hooks */
    uint16_t local_port, local_port_replicas; /* 0: off */
    char local_port_listen[CONFIG_PARAMETER_SIZE];
    uint32_t local_port_wait_ms, local_port_max_staleness_ms;
    uint16_t local_port_max_connections;
    char route_file[FILE_PATH_SIZE];
    char route_pgbouncer[CONFIG_TEXT_SIZE];           /* conninfo of the admin console; "": no pooler */
    char route_pgbouncer_file[FILE_PATH_SIZE];        /* its %include'd [databases] */
    char route_pgbouncer_databases[CONFIG_LIST_SIZE]; /* NAME[ KEY=VALUE...][,...] */
    char virtual_address[CONFIG_TEXT_SIZE];           /* ADDRESS[/BITS][,...]; "": none */
    char virtual_address_device[16];                  /* "": the one in whose network it is */
    char hook[FILE_PATH_SIZE];                        /* "": none */
    char hook_user[NAME_SIZE];                        /* "": `user` when started as root, else ourselves */
    uint32_t hook_timeout_ms;
    char promote_program[FILE_PATH_SIZE]; /* "": none */
    uint32_t promote_program_timeout_ms;

    /* pgmesh-hosts: the relay beside a member; application hosts */
    uint8_t n_relay_listen; /* 0: the member's own address, port RELAY_PORT */
    struct address relay_listen[ADDRESSES_MAX];
    uint16_t relay_hosts;
    uint32_t hosts_delay_ms;

    /* decisions */
    struct core_settings core;
};

enum config_type {
    CONFIG_NAME,
    CONFIG_TEXT,
    CONFIG_PATH,
    CONFIG_INTEGER,
    CONFIG_SIZE, /* in kB or MB */
    CONFIG_TIME,
    CONFIG_BOOL,
    CONFIG_CHOICE,
    CONFIG_ADDRESSES,
    CONFIG_HBA,
    CONFIG_PARAMETERS
};
/* Which new members take an option's value from the database server that they are modeled on. */
enum config_heir {
    CONFIG_HEIR_NONE,    /* It describes one host or member, or names a file that is copied apart. */
    CONFIG_HEIR_ALL,     /* It is the same throughout the cluster. */
    CONFIG_HEIR_ROLE,    /* It is a standby's role, which only --like and that standby's replacement inherit. */
    CONFIG_HEIR_DATABASE /* A database server needs it in order to take the other's place as the primary. */
};
struct config_option {
    const char *name;
    enum config_type type;
    size_t offset, size;
    const char *fallback; /* as one would write it; "" is unset, NULL is required */
    int64_t min, max;     /* INTEGER, SIZE, TIME (in ms) */
    const char
        *choices; /* CHOICE: "auto|failover|restart", in the order of the enum; SIZE: its unit, kB or MB, "kB|any" */
    const char *group; /* heading in --help and in the sample */
    const char *help;  /* one line */
    enum config_heir heir;
    const char *needs; /* a hint for the host of a new database server; "": only that the file must get there */
    /* The value that a new cluster gets.  The fallback stays off, so that an upgrade changes no existing cluster. */
    const char *when_new;
    bool when_adopted; /* An adopted server gets it too.  TLS would change which of its pg_hba rules match. */
};
extern const struct config_option config_options[];
extern const size_t config_options_n;
/* pg.NAME is the option "pg."; NULL: there is none. */
const struct config_option *config_find_option(const char *name);

/* Every option at its default. */
void config_default(struct config *c);
/* Reads and checks the file by itself; what needs the cluster file is checked by config_check_cluster(). */
bool config_load(const char *path, struct config *c, struct problem *err);
/* The same, but the options keep their paths where this host reads a copy. */
bool config_load_as_written(const char *path, struct config *c, struct problem *err);
/* Returns `path`, or while that file is missing, the copy that the member was added with.  The file CONFIG_COPIES beside
 * node.conf lists the copies, in lines of the form "COPY OPTION ORIGINAL". */
#define CONFIG_COPIES "copies"
const char *config_find_file(const struct config *c, const char *path, char copy[static FILE_PATH_SIZE]);
/* The same from memory; `path` names file and folder. */
bool config_parse(const char *text, size_t n, const char *path, struct config *c, struct problem *err);

/* Prints the value in force of one option, and a line feed: for scripts that need it (packaging/pgmesh-member).  The file may belong
 * to anybody. */
bool config_print_option(const char *path, const char *name, struct problem *err);

struct cluster;

/* What pgmesh gives PostgreSQL; `usual` is what PostgreSQL has by itself.  Both lists end with a NULL. */
struct config_given {
    const char *name, *value, *usual;
};
extern const struct config_given config_pg_defaults[]; /* unless somebody sets them */
extern const struct config_given config_pg_fixed[];    /* whatever somebody sets */
/* How many max_wal_senders and max_replication_slots the cluster needs at least: for each of the other members, or two while one is
 * copied; for the agent itself; and for the readers of the option `slots`. */
struct config_pg_needs {
    unsigned senders, slots;
};
struct config_pg_needs config_pg_needs(const char *slots, unsigned databases);
/* Does pgmesh decide this parameter of PostgreSQL's alone? */
bool config_owns(const char *parameter);
/* The option of ours that PostgreSQL's parameter is made of, such as pg_port of port; NULL: there is none. */
const char *config_instead(const char *parameter);
/* Is it one that people often set?  PostgreSQL itself knows all others. */
bool config_is_common(const char *parameter);
/* Only what initdb may be told by its owner; what pgmesh sets itself, and what it does not know, is refused. */
bool config_check_initdb(const struct config *c, struct problem *err);
/* Refuses pg.NAME = VALUE where pgmesh owns NAME, or where PostgreSQL could not serve with it.  Part of
 * config_check_cluster() for databases: daemons and "pgmesh config check" refuse the same. */
bool config_check_parameters(const struct config *c, struct problem *err);

/* The option table for people: name, default, meaning, grouped. */
void config_print_help(FILE *out);
/* A commented sample file; the options in `set` stand there as set, all others commented out at their default.
 * `init` writes node.conf with it.  Values are quoted where they need to be. */
struct config_value {
    const char *name, *value;
};
void config_print_sample(FILE *out, const struct config_value *set, size_t n);
/* The value of an option as one would write it: the time with its unit, paths complete; "" where it is not set.  Not for
 * HBA and PARAMETERS, which have many. */
enum { CONFIG_SHOWN_SIZE = CONFIG_LIST_SIZE };
const char *config_show(const struct config *c, const struct config_option *o,
                        char out[static CONFIG_SHOWN_SIZE]);
/* The nearest known option, or NULL; for did-you-mean. */
const char *config_nearest(const char *name);

bool config_names_data_rules(const char *data_dir, const char *pg_hba_file);
/* Tells whether the server reads the pg_hba.conf in its data directory, because that directory was not created by pgmesh or
 * because pg_hba_file names the file. */
bool config_reads_data_rules(const struct config *c);
/* Returns pg_hba_file, or "" if it names that file, which does not exist before the first clone. */
const char *config_find_other_rules(const struct config *c);
/* Returns the file whose rules follow those of pg_hba_file, and which need not exist.  That is the data directory's
 * pg_hba.conf if the server reads it, and otherwise the copy that it gets if it is added like such a server. */
#define CONFIG_ADOPTED_RULES "adopted_hba.conf"
const char *config_find_adopted_rules(const struct config *c, char path[static FILE_PATH_SIZE]);

#endif
