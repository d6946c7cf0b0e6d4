/* status_members.h: the part of {"command":"status"} that tells what is known of each member.  For status.c. */
#ifndef PGMESH_MESH_IO_STATUS_STATUS_MEMBERS_H
#define PGMESH_MESH_IO_STATUS_STATUS_MEMBERS_H

#include "mesh/io/status/status.h"
#include "policy/verdict.h"

/* The fields "members" and "healthy". */
struct json_t *status_members(const struct status_view *v);
bool healthy(const struct status_view *v);

/* Adds why a database server that is being heard is out of service, or would fail in a future role. */
void status_cause_add(struct json_t *member, const struct core *c, member_id id, const struct heartbeat *h);

/* A wall-clock time; null if it is not above 0. */
struct json_t *time_or_null(int64_t at_us);
/* A member's name as clients see it; null for MEMBER_NONE. */
struct json_t *name_json(const struct cluster *cluster, member_id id);
/* What this member holds of the primary. */
enum verdict own_verdict(const struct core *c);

#endif
