/* adopt_reading.h: what an existing server has in effect.  Adoption reads this in the same way on every host. */
#ifndef PGMESH_MESH_CLI_INIT_ADOPT_READING_H
#define PGMESH_MESH_CLI_INIT_ADOPT_READING_H

#include "mesh/cli/init/adopt.h"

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

/* What follows this line in the member's rules only hides an unused pg_hba.conf. */
#define ADOPT_HBA_END "\n# Reject all other connections. Add new rules above this line.\n"

#endif
