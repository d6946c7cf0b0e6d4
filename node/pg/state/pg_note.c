#include "node/pg/state/pg_note.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/util/file.h"
#include "mesh/io/util/file_tree.h"

static bool name_note(char path[static FILE_PATH_SIZE], const char *state_dir, const char *name)
{
    errno = ENAMETOOLONG;
    return snprintf(path, FILE_PATH_SIZE, "%s/hand.%s", state_dir, name) < FILE_PATH_SIZE;
}

bool pg_note_write(const char *state_dir, const char *name, const char *text)
{
    char path[FILE_PATH_SIZE];
    if (!name_note(path, state_dir, name))
        return false;
    if (text)
        return file_replace(path, text, strlen(text), 0600, NULL);
    if (unlink(path) < 0)
        return errno == ENOENT;
    return file_tree_sync_directory(state_dir);
}

bool pg_note_read(const char *state_dir, const char *name, char *text, size_t size)
{
    char path[FILE_PATH_SIZE];
    return name_note(path, state_dir, name) && file_tree_read_start(path, text, size) >= 0;
}
