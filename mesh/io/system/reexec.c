/* reexec.c: see reexec.h. */
#include "mesh/io/system/reexec.h"

#include "mesh/io/system/log.h"

#include <errno.h>
#include <linux/close_range.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool reexec_find_program(char path[static FILE_PATH_SIZE])
{
    static const char replaced[] = " (deleted)";
    size_t tail = sizeof replaced - 1;
    ssize_t n = readlink("/proc/self/exe", path, FILE_PATH_SIZE);
    if (n <= 0 || n == FILE_PATH_SIZE) {
        path[0] = '\0';
        return false;
    }
    path[n] = '\0';
    if ((size_t)n > tail && strcmp(path + n - tail, replaced) == 0)
        path[(size_t)n - tail] = '\0';
    return true;
}

bool reexec_find_sibling(char path[static FILE_PATH_SIZE], const char *name)
{
    char *slash = reexec_find_program(path) ? strrchr(path, '/') : NULL;
    if (slash == NULL || (size_t)(slash + 1 - path) + strlen(name) >= FILE_PATH_SIZE)
        return false;
    memcpy(slash + 1, name, strlen(name) + 1);
    return true;
}

bool reexec_check_container(const char *state_dir, struct problem *why)
{
    char *reason = file_read_in(state_dir, "reload.objection", FILE_PUBLIC, FILE_TEXT_MAX, NULL);
    bool good = reason == NULL || problem_fact(why, "%s", reason);
    free(reason);
    return good;
}

void reexec_reload(char *const *argv)
{
    char path[FILE_PATH_SIZE];
    if (!reexec_find_program(path)) {
        log_event(LOG_LEVEL_ERROR, "reload",
                  "could not reload the configuration: could not find the path of the running program");
        return;
    }
    close_range(3, ~0U, CLOSE_RANGE_CLOEXEC);
    execv(path, argv);
    log_event(LOG_LEVEL_ERROR, "reload", "could not execute \"%s\": %s", path, strerror(errno));
}
