/* status_warnings.h: what a server that serves has, and what ends badly when nobody looks: an archive that is behind, connections that
 * run out, slots that keep WAL, parameters that wait for a restart. */
#ifndef PGMESH_MESH_IO_CLIENT_STATUS_WARNINGS_H
#define PGMESH_MESH_IO_CLIENT_STATUS_WARNINGS_H

#include "mesh/io/client/view.h"

/* A sentence for each, in a list that is the caller's.  `notes`: only those that can wait; else only those that cannot. */
json_t *status_warnings_list(const struct view *v, bool notes);
/* Does that list name this finding of this member? */
bool status_warnings_tells(const struct view_member *m, const struct finding_row *f);
/* Returns the finding's text and hint, with any details that the status has. */
const char *status_warnings_describe(const struct view *v, const struct view_member *m,
                                     const struct finding_row *f);

/* Tells whether a server will offer its data without help, so that nobody may be advised to accept a loss.
 * `has_commits` means that it is the primary or a synchronous standby, and `postgres` is its reported state. */
bool status_warnings_is_recovering(bool is_reachable, bool has_commits, const char *postgres);
/* Returns why the primary is not being replaced, in whole sentences, or NULL if there is no such wait. */
const char *status_warnings_explain_wait(const struct view *v, const struct view_estimate *e);
/* Returns a clause about a primary that is frozen or is giving up, or NULL. */
const char *status_warnings_describe_primary(const struct view *v);

/* Appends a sentence for each fault.  With `notes`, those that can wait; without, those that cannot. */
void status_relays_warn(json_t *list, const struct view *v, bool notes);
/* Returns a hint for replacing a lost member, which differs between a host and a pod. */
const char *status_warnings_advise_loss(const struct view_member *m);

/* Returns why a server neither serves nor streams, or "" if that needs no line of its own. */
const char *status_warnings_find_cause(const struct view_member *m);

#endif
