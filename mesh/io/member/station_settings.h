/* station_settings.h: a member's part in the agreement on a change of settings (mesh/io/client/agreement.h). */
#ifndef PGMESH_MESH_IO_MEMBER_STATION_SETTINGS_H
#define PGMESH_MESH_IO_MEMBER_STATION_SETTINGS_H

#include "mesh/io/cluster/folder.h"
#include "mesh/io/system/json.h"

struct core;

/* Returns the object "settings" of the answer to "roster":
 *
 *   version    the parameters_version() of this member's roster
 *   next       the version that a command would claim here
 *   reachable  whether this member hears a quorum of the voters
 *   current    whether such a quorum has shown exactly this roster, within the request's "within_ms"
 *   overruled  added by the caller if the request's lines were left out, because its "if_version" was out of date or the quorum was lost */
json_t *station_settings_describe(const struct core *c, const struct folder *f, const json_t *request);
bool station_settings_is_outdated(const struct core *c, const struct roster *r, const json_t *request);
/* Refuses a change of settings without a quorum, which an older command would not notice. */
bool station_settings_check_quorum(const struct core *c, const char *lines, struct problem *err);
/* Refuses to unset a line that hides an older value in the list of parameters.  This reads that list from the disk. */
bool station_settings_check_unset(const struct roster *r, const char *state_dir, const char *lines,
                                  struct problem *err);

#endif
