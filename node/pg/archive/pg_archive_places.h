/* pg_archive_places.h: checks the destinations that archive_command names, before one of its failures is overruled.
 *
 * A path in the command counts as a destination if it holds a file that the command has just accepted.  That tells
 * destinations from temporary names and programs, without knowing any tool. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_PLACES_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_PLACES_H

#include "mesh/io/util/file.h"

/* Tells whether every destination has the WAL file `name`, of which restore_command has fetched one copy.  If not,
 * `lacking` is the copy that is missing or differs, or "" if a destination is not a path on this host. */
bool pg_archive_places_have(const char *command, const char *data_dir, const char *accepted, const char *name,
                            char lacking[static FILE_PATH_SIZE]);

/* Tells whether two files can be read and have the same contents. */
bool pg_archive_places_compare(const char *one, const char *other);

#endif
