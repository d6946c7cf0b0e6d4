#include "node/pg/datadir/pg_volume.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "mesh/io/util/file_tree.h"

enum { NOTE_SIZE = 2 * FILE_PATH_SIZE + 2 };

static bool begins_file_system(const char *path)
{
    char parent[PATH_MAX + 4];
    struct stat here, above;
    snprintf(parent, sizeof parent, "%s/..", path);
    return stat(path, &here) == 0 && stat(parent, &above) == 0 && here.st_dev != above.st_dev;
}

/* Reads hand.volume in state_dir, which has two lines: data_dir, and its mount point, which is empty for the root
 * file system. */
static void read_note(const char *state_dir, char path[static PATH_MAX], char text[static NOTE_SIZE])
{
    snprintf(path, PATH_MAX, "%s/hand.volume", state_dir);
    file_tree_read_start(path, text, NOTE_SIZE);
}

bool pg_volume_note(const char *data_dir, const char *state_dir)
{
    char point[PATH_MAX], path[PATH_MAX], before[NOTE_SIZE], text[NOTE_SIZE];
    if (!realpath(data_dir, point))
        return false;
    while (point[0] && !begins_file_system(point))
        *strrchr(point, '/') = '\0';
    read_note(state_dir, path, before);
    return snprintf(text, sizeof text, "%s\n%s\n", data_dir, point) < NOTE_SIZE &&
           (strcmp(text, before) == 0 || file_replace(path, text, strlen(text), 0600, NULL));
}

bool pg_volume_is_missing(const char *data_dir, const char *state_dir, char point[static FILE_PATH_SIZE])
{
    char path[PATH_MAX], text[NOTE_SIZE];
    struct stat st;
    size_t n = strlen(data_dir);
    read_note(state_dir, path, text);
    if (strncmp(text, data_dir, n) != 0 || text[n] != '\n')
        return false;
    snprintf(point, FILE_PATH_SIZE, "%.*s", (int)strcspn(text + n + 1, "\n"), text + n + 1);
    return point[0] && stat(point, &st) == 0 && !begins_file_system(point);
}
