/* backup_command.h: what the text of a backup command reveals, and how pgmesh changes it for a backup of its own.  Pure.
 *
 * Only pgBackRest is recognized, also behind ssh or sudo.  A script counts as an unknown tool. */
#ifndef PGMESH_MESH_IO_BACKUP_BACKUP_COMMAND_H
#define PGMESH_MESH_IO_BACKUP_BACKUP_COMMAND_H

#include "mesh/io/util/text.h"

/* For the pgBackRest that a script runs on this host. */
#define BACKUP_COMMAND_NO_EXPIRY "PGBACKREST_EXPIRE_AUTO=n"

struct backup_tool {
    bool can_keep;  /* backup_command_rewrite() makes it expire nothing. */
    int repository; /* pgBackRest's number of the repository; 0: it is not known, or there are several */
};

struct backup_tool backup_command_inspect(const char *command);
/* Tells whether the command is one backup of pgBackRest and nothing else, so that its failure is that of the backup. */
bool backup_command_is_plain(const char *command);
/* Writes the command so that it expires no older backup.  With `is_full`, the backup builds on no older one either. */
void backup_command_rewrite(struct text *out, const char *command, bool is_full);

static inline bool backup_command_may_share(int repository, int other)
{
    return repository == 0 || other == 0 || repository == other;
}

#endif
