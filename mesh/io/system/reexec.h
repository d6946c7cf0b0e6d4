/* reexec.h: finds the running program on disk, and executes it again.
 *
 * After a package upgrade the running file has been replaced.  These functions go by its path, so they find the new one. */
#ifndef PGMESH_MESH_IO_SYSTEM_REEXEC_H
#define PGMESH_MESH_IO_SYSTEM_REEXEC_H

#include "mesh/io/util/file.h"

bool reexec_find_program(char path[static FILE_PATH_SIZE]);
/* The path that another program would have in the same directory. */
bool reexec_find_sibling(char path[static FILE_PATH_SIZE], const char *name);
/* A container installs only valid files, so a member never sees invalid ones.  The container leaves its objection to them in
 * the state directory instead (packaging/container/pod.sh).  Returns false, with that as the problem, if there is one. */
bool reexec_check_container(const char *state_dir, struct problem *why);
/* Keeps only the standard descriptors open.  Returns, after logging why, only if it fails. */
void reexec_reload(char *const *argv);

#endif
