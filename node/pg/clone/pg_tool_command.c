#include "node/pg/clone/pg_tool_command.h"

#include <ctype.h>
#include <string.h>

#include "mesh/io/util/text.h"

#define SEPARATORS " \t\n'\"\\;&|<>()`=:"

bool pg_tool_command_read_word(const char **at, char word[static FILE_PATH_SIZE])
{
    const char *start = *at + strspn(*at, SEPARATORS);
    size_t n = strcspn(start, SEPARATORS);

    snprintf(word, FILE_PATH_SIZE, "%.*s", (int)n, start);
    *at = start + n;
    return n > 0;
}

bool pg_tool_command_read_mapping(const char **at, char name[static FILE_PATH_SIZE],
                                  char directory[static FILE_PATH_SIZE])
{
    char word[FILE_PATH_SIZE];

    name[0] = '\0';
    while (pg_tool_command_read_word(at, word)) {
        if (strcmp(word, "--tablespace-map-all") == 0)
            return pg_tool_command_read_word(at, directory);
        if (text_choice("--tablespace|--tablespace-map", word) >= 0)
            return pg_tool_command_read_word(at, name) && pg_tool_command_read_word(at, directory);
    }
    return false;
}

bool pg_tool_command_has(const char *command, const char *words)
{
    char word[FILE_PATH_SIZE];

    while (pg_tool_command_read_word(&command, word))
        if (text_choice(words, basename(word)) >= 0)
            return true;
    return false;
}

bool pg_tool_command_directs_recovery(const char *command)
{
    char word[FILE_PATH_SIZE];
    bool is_type = false;

    while (pg_tool_command_read_word(&command, word)) {
        if (text_choice(
                "--target-timeline|PGBACKREST_TARGET_TIMELINE|--recovery-option|PGBACKREST_RECOVERY_OPTION",
                word) >= 0 ||
            (is_type && text_choice("immediate|preserve|none", word) >= 0))
            return true;
        is_type = text_choice("--type|PGBACKREST_TYPE", word) >= 0;
    }
    return false;
}

static bool has_number(const char *command, const char *number)
{
    for (const char *at = strstr(command, number); at; at = strstr(at + 1, number))
        if ((at == command || !isalnum((unsigned char)at[-1])) && !isalnum((unsigned char)at[strlen(number)]))
            return true;
    return false;
}

bool pg_tool_command_moves(const char *command, const char *oid, const char *name)
{
    char moved[FILE_PATH_SIZE], directory[FILE_PATH_SIZE];

    for (const char *at = command; pg_tool_command_read_mapping(&at, moved, directory);)
        if (moved[0] == '\0' || strcmp(moved, name) == 0)
            return true;

    return strstr(command, "PGMESH_COPY_SPACES") || (oid[0] && has_number(command, oid));
}

bool pg_tool_command_spares_wal(const char *command)
{
    char word[FILE_PATH_SIZE];
    bool removes = false, excludes = false;

    /* The first path through pg_wal must be that of the link's removal. */
    for (const char *at = command; pg_tool_command_read_word(&at, word);) {
        bool is_link = strcmp(basename(word), "pg_wal") == 0;

        if (strstr(word, "pg_wal/") || (is_link && (!excludes || strchr(word, '/'))))
            return is_link && removes;
        excludes = strcmp(word, "--exclude") == 0;
        if (word[0] != '-')
            removes = text_choice("rm|unlink", basename(word)) >= 0;
    }

    /* These tools restore a directory, or the bare link.  The author of a script has to vouch for it. */
    return pg_tool_command_has(command,
                               "pgbackrest|barman|barman-cloud-restore|wal-g|pg_probackup|pg_basebackup|"
                               "pg_combinebackup|tar|cp|rsync") ||
           strstr(command, "PGMESH_COPY_WAL");
}
