/* adopt.h: init --adopt: the PostgreSQL of this host becomes the first primary, with its configuration, which goes to all databases.
 *
 * Nothing is changed: what is taken over becomes part of the plan, and what will be otherwise afterwards is told. */
#ifndef PGMESH_MESH_CLI_INIT_ADOPT_H
#define PGMESH_MESH_CLI_INIT_ADOPT_H

#include "mesh/cli/init/adopt_find.h"
#include "mesh/cli/common/inspect.h"
#include "mesh/cli/spec/plan.h"
#include "mesh/io/config/pgconf.h"

enum { ADOPT_CHANGES_MAX = 2 * PGCONF_MAX, ADOPT_NOTES_MAX = 64, ADOPT_SHOWN = 128 };

/* A parameter with another value than before. */
struct adopt_change {
    char name[CONFIG_PARAMETER_NAME_SIZE], now[ADOPT_SHOWN], then[ADOPT_SHOWN];
    bool chosen; /* somebody has set it */
};
struct adoption {
    struct adopt_found from;
    bool keeps_paths; /* The other hosts get neither this server's certificates nor the path of its data. */
    int n_parameters; /* taken over */
    int n_changes;
    struct adopt_change changes[ADOPT_CHANGES_MAX];
    int n_notes;
    char notes[ADOPT_NOTES_MAX][512];
};

/* `wanted`: its name or data directory; NULL: the only one that there is. */
bool adopt_choose(struct adoption *a, const char *wanted, struct problem *err);
/* The one on whose data directory the plan's first primary is; false: it is not on this host. */
bool adopt_choose_planned(struct adoption *a, const struct plan *p);
/* Its settings and files become the plan's, where the plan does not say otherwise. */
bool adopt_take(struct adoption *a, struct plan *p, struct problem *err);

/* pgmesh config adopt.  Returns the exit code. */
int adopt_host(struct inspect *x);

/* For a primary on another host: the plan gets the port of a standby that runs on this one. */
bool adopt_take_local_port(struct plan *p, struct problem *err);

/* Does nothing if there are too many notes already. */
void adopt_add_note(struct adoption *a, const char *format, ...) __attribute__((format(printf, 2, 3)));
void adopt_tell(struct output *out, const struct adoption *a);
void adopt_tell_changes(struct output *out, const struct adoption *a);
json_t *adopt_json(const struct adoption *a);

/* If Patroni runs the server, adds a note for each thing that stops working together with Patroni. */
void adopt_note_patroni(struct adoption *a);

/* Adds a note for each rule in that pg_hba.conf which pgmesh's own rule for the superuser `user` (NULL: postgres) hides. */
void adopt_note_logins(struct adoption *a, const char *hba_path, const char *user);

/* Returns a note for the adoption's report, or NULL.  `ssl` and `cert` are the values of ssl and ssl_cert_file, or
 * NULL where they are not set. */
const char *adopt_tls_note(const struct plan *p, const struct plan_member *primary, const char *data_dir,
                           const char *ssl, const char *cert);

/* `automatic` counts more than `conf`. */
bool adopt_find_dirs(struct adoption *a, struct plan *p, const struct pgconf *conf,
                     const struct pgconf *automatic, struct problem *err);
/* The folders outside of those that the service may write into anyway, one a line, to which a command's words lead. */
void adopt_find_command_dirs(FILE *out, const char *command);

/* ---- what an existing server has in effect; adoption reads this in the same way on every host ---- */

struct reading {
    struct adoption *a;
    struct plan *p;
    struct plan_member *self; /* the member that will run the server */
    struct pgconf conf;       /* its postgresql.conf and command line */
    struct pgconf automatic;  /* what ALTER SYSTEM has set, which stays in the data directory */
    struct pgconf running;    /* its values where it has not applied an edit of those files */
    struct pgconf before;     /* all of these, as they are in effect */
    FILE *lines;              /* the member's postgresql.conf, while it is collected */
};

/* Fills `running`, or adds a note if the server does not answer.  Call this first. */
void adopt_ask_server(struct reading *r);
bool adopt_read_files(struct reading *r, struct problem *err);
void adopt_close_reading(struct reading *r);

/* Finds the server's pg_hba.conf or pg_ident.conf. */
bool adopt_find_rules(char path[static FILE_PATH_SIZE], const struct reading *r, enum beside_kind kind,
                      struct problem *err);
/* Returns the value that the cluster needs in place of this one, or NULL if this one will do. */
const char *adopt_raise_value(const struct reading *r, const char *name, const char *value);

/* Copies the server's parameters, rules, socket and directories into the plan (adopt.c). */
bool adopt_take_settings(struct reading *r, struct problem *err);
/* Returns a word that identifies an option with its value and file, so that a later edit is noticed (adopt.c). */
const char *adopt_mark_option(const struct plan *p, const struct plan_value *v);

/* Reports each setting and rule that will be different under the plan.  Its relative paths start in `directory`
 * (adopt_compare.c). */
bool adopt_compare(const struct reading *r, const char *directory, struct problem *err);

/* Tells whether the server has a rule that the plan's copy of the primary's file lacks.  If so, reports the rules that
 * only the copy has (adopt_compare.c). */
bool adopt_has_own_rules(const struct reading *r, enum beside_kind kind);

#endif
