#include "node/pg/record/pg_note.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/util/file.h"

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
    int dir = open(state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_flushed = dir >= 0 && fsync(dir) == 0;
    if (dir >= 0)
        close(dir);
    return is_flushed;
}

bool pg_note_read(const char *state_dir, const char *name, char *text, size_t size)
{
    char path[FILE_PATH_SIZE];
    int fd = name_note(path, state_dir, name) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return false;
    ssize_t n = read(fd, text, size - 1);
    close(fd);
    text[n < 0 ? 0 : n] = '\0';
    return n >= 0;
}
