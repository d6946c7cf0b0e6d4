/* pg_tool_command.h: what the text of a shell command says about where its backup tool will write.
 *
 * Quotes are ignored, so that a command within an argument of ssh is read too.  This catches mistakes, not deceit. */
#ifndef PGMESH_NODE_PG_CLONE_PG_TOOL_COMMAND_H
#define PGMESH_NODE_PG_CLONE_PG_TOOL_COMMAND_H

#include "mesh/io/util/file.h"

/* Copies the next word, and advances *at.  Options are split from their values.  Returns false at the end. */
bool pg_tool_command_read_word(const char **at, char word[static FILE_PATH_SIZE]);
/* Finds the next option with which pgBackRest or Barman moves a tablespace.  `name` is "" for all tablespaces. */
bool pg_tool_command_read_mapping(const char **at, char name[static FILE_PATH_SIZE],
                                  char directory[static FILE_PATH_SIZE]);
/* Tells whether the command has one of the `words`, which are separated by |, alone or at the end of a path. */
bool pg_tool_command_has(const char *command, const char *words);
/* Tells whether options of pgBackRest decide the timeline or the end of the recovery, other than by a target. */
bool pg_tool_command_directs_recovery(const char *command);
/* Tells whether the command takes care of a tablespace.  With "" for both, it must take care of any tablespace. */
bool pg_tool_command_moves(const char *command, const char *oid, const char *name);
/* Tells whether the command is known to write nothing through a link pg_wal that it restores. */
bool pg_tool_command_spares_wal(const char *command);

#endif
