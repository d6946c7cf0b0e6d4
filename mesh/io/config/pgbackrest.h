/* pgbackrest.h: which directories pgBackRest uses when it is run by a given command.
 *
 * Options come from the command line, the environment and the configuration files, in pgBackRest's own order. */
#ifndef PGMESH_MESH_IO_CONFIG_PGBACKREST_H
#define PGMESH_MESH_IO_CONFIG_PGBACKREST_H

#include <stdint.h>

#include "mesh/io/util/file.h"
#include "mesh/io/util/text.h"

enum { PGBACKREST_DIRS_MAX = 8, PGBACKREST_ARGUMENTS_MAX = 16, PGBACKREST_STANZA_SIZE = 128 };
enum { PGBACKREST_REPOSITORIES_MAX = 256 };

/* Where a repository is, from the nearest to the farthest. */
enum pgbackrest_storage { PGBACKREST_UNSET, PGBACKREST_LOCAL, PGBACKREST_HOST, PGBACKREST_STORE };

struct pgbackrest {
    char program[FILE_PATH_SIZE];
    bool in_script;  /* the command runs a script, which runs pgBackRest */
    bool is_obscure; /* it configures pgBackRest in a way that `arguments` cannot repeat */
    int n_arguments; /* its options that select the configuration and the repository */
    char arguments[PGBACKREST_ARGUMENTS_MAX][FILE_PATH_SIZE];
    char stanza[PGBACKREST_STANZA_SIZE];
    char config[FILE_PATH_SIZE];                      /* the main configuration file */
    bool configured;                                  /* some configuration file was read */
    char pg_path[FILE_PATH_SIZE];                     /* pg1-path; "": it is not set, or is on another host */
    uint8_t storage[PGBACKREST_REPOSITORIES_MAX + 1]; /* enum pgbackrest_storage, by number */
    int n_repositories;                               /* the first of `dirs` are local repositories, */
    int n_dirs; /* and the others its spool, log and lock directories, where they are set */
    char dirs[PGBACKREST_DIRS_MAX][FILE_PATH_SIZE];
    /* It drops a longer queue of WAL.  UINT64_MAX: it drops none; 0: also if only the shell knows the limit. */
    uint64_t queue_max_bytes;
};

/* `environment` is a list of NAME=VALUE that ends with NULL.  Returns false if the command does not run archive-push, or if only
 * the shell can tell with which options.  A script that the command begins with is searched too. */
bool pgbackrest_inspect(struct pgbackrest *out, const char *command, const char *const *environment);
/* Tells whether a restore command runs pgBackRest, and its files or variables have it write to the targets of links. */
bool pgbackrest_restores_links(const char *command, const char *const *environment);
/* Builds the beginning of a shell command that runs pgBackRest with the same repositories and stanza.  Returns false
 * if those are unknown, or if it does not fit. */
bool pgbackrest_put_command(struct text *t, const struct pgbackrest *tool);
/* Appends one more word to such a command, in quotes and followed by a space. */
void pgbackrest_put_word(struct text *t, const char *word);

#endif
