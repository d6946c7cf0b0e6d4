/* adopt.h: init --adopt: the PostgreSQL of this host becomes the first primary, with its configuration, which goes to all databases.
 *
 * Nothing is changed: what is taken over becomes part of the plan, and what will be otherwise afterwards is told. */
#ifndef PGMESH_MESH_CLI_INIT_ADOPT_H
#define PGMESH_MESH_CLI_INIT_ADOPT_H

#include "mesh/cli/init/adopt_find.h"
#include "mesh/cli/common/output.h"
#include "mesh/cli/spec/plan.h"

enum { ADOPT_CHANGES_MAX = 64, ADOPT_NOTES_MAX = 16, ADOPT_SHOWN = 96 };

/* A parameter with another value than before. */
struct adopt_change {
    char name[CONFIG_PARAMETER_NAME_SIZE], now[ADOPT_SHOWN], then[ADOPT_SHOWN];
    bool chosen; /* somebody has set it */
};
struct adoption {
    struct adopt_found from;
    int n_parameters; /* taken over */
    int n_changes;
    struct adopt_change changes[ADOPT_CHANGES_MAX];
    int n_notes;
    char notes[ADOPT_NOTES_MAX][512];
};

/* `wanted`: its name or data directory; NULL: the only one that there is. */
bool adopt_choose(struct adoption *a, const char *wanted, struct problem *err);
/* The one on whose data directory the plan's first primary is; false: its configuration is nobody's but its own. */
bool adopt_choose_planned(struct adoption *a, const struct plan *p);
/* Its settings and files become the plan's, where the plan does not say otherwise. */
bool adopt_take(struct adoption *a, struct plan *p, struct problem *err);

/* Does nothing if there are too many notes already. */
void adopt_add_note(struct adoption *a, const char *format, ...) __attribute__((format(printf, 2, 3)));
void adopt_tell(struct output *out, const struct adoption *a);
json_t *adopt_json(const struct adoption *a);

/* Adds a note for each rule in that pg_hba.conf which pgmesh's own rule for the superuser `user` (NULL: postgres) hides. */
void adopt_note_logins(struct adoption *a, const char *hba_path, const char *user);

#endif
