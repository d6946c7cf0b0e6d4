/* service_user.h: lets root check or upgrade a member whose service runs as another user.
 *
 * The packages give a member's key and state to the service's user.  Root takes that user's identity for whatever touches them, so it
 * trusts none of that user's files, creates none that the service could not read, and hands over nothing of its own. */
#ifndef PGMESH_MESH_IO_CLUSTER_SERVICE_USER_H
#define PGMESH_MESH_IO_CLUSTER_SERVICE_USER_H

#include "mesh/io/cluster/folder.h"

/* The same as folder_open(), with the permissions of the service's user if the caller is root.  The process must have one thread. */
struct folder *service_user_open_folder(const char *config_path, unsigned roles, struct problem *err);

/* Makes the process the service's user for good, without root's environment, open files and controlling terminal.  It does nothing if
 * the caller is not root, or if the member runs as root.  With `sandbox`, the process also sees the file systems as the member's running
 * PostgreSQL does.  The process must have one thread, and must not go on after a failure. */
bool service_user_become(const char *config_path, bool sandbox, struct problem *err);
/* Has this process given up root in that way?  Then it lacks the capabilities that the service's unit may grant. */
bool service_user_is_assumed(void);

#endif
