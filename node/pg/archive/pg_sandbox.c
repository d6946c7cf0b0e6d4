#include "node/pg/archive/pg_sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_log.h"

/* Tells whether the service runs in systemd's sandbox, which makes /usr read-only.  Without this check, a disk
 * that became read-only after an error would be blamed on the sandbox. */
static bool is_in_sandbox(void)
{
    struct statvfs s;
    return statvfs("/usr", &s) == 0 && (s.f_flag & ST_RDONLY);
}

/* Tells whether a read-only mount is what prevents writing to the directory. */
static bool is_read_only(const char *folder)
{
    return faccessat(AT_FDCWD, folder, W_OK, AT_EACCESS) < 0 && errno == EROFS;
}

/* Shortens `folder` to the highest read-only directory with the same owner.  A backup tool creates subdirectories,
 * and the hint should name the top one. */
static void climb_to_top(char folder[static FILE_PATH_SIZE], bool (*read_only)(const char *))
{
    struct stat below, above;
    if (stat(folder, &below) < 0 || below.st_uid == 0)
        return;
    for (char *slash = strrchr(folder, '/'); slash && slash != folder; slash = strrchr(folder, '/')) {
        *slash = '\0';
        if (stat(folder, &above) < 0 || above.st_uid != below.st_uid || !read_only(folder)) {
            *slash = '/';
            return;
        }
    }
}

/* Finds the nearest existing directory above a path that could not be created.  Returns false unless that
 * directory is read-only. */
static bool find_folder(const char *path, size_t n, bool (*read_only)(const char *),
                        char folder[static FILE_PATH_SIZE])
{
    if (n >= FILE_PATH_SIZE)
        return false;
    memcpy(folder, path, n);
    folder[n] = '\0';
    for (char *slash = strrchr(folder, '/'); slash && slash != folder; slash = strrchr(folder, '/')) {
        *slash = '\0';
        if (read_only(folder)) {
            climb_to_top(folder, read_only);
            return true;
        }
        if (access(folder, F_OK) == 0)
            return false;
    }
    return false;
}

bool pg_sandbox_find(const char *log, bool (*read_only)(const char *folder),
                     char folder[static FILE_PATH_SIZE])
{
    const char *end = log + strlen(log);
    while (end > log) {
        const char *newline = memrchr(log, '\n', (size_t)(end - log));
        const char *line = newline ? newline + 1 : log;
        for (const char *at = line; at < end; at++) {
            const char *close = (*at == '\'' || *at == '"') && at[1] == '/'
                                    ? memchr(at + 1, *at, (size_t)(end - at - 1))
                                    : NULL;
            if (!close)
                continue;
            if (find_folder(at + 1, (size_t)(close - at - 1), read_only, folder))
                return true;
            at = close;
        }
        end = newline ? newline : log;
    }
    return false;
}

/* Finds the name of our systemd service, such as "pgmesh-node@db1".  Returns false if we do not run in
 * one. */
static bool find_service(char name[static FILE_PATH_SIZE])
{
    char text[8192];
    file_tree_read_start("/proc/self/cgroup", text, sizeof text);
    char *end = strstr(text, ".service"), *slash = end ? memrchr(text, '/', (size_t)(end - text)) : NULL;
    return slash && snprintf(name, FILE_PATH_SIZE, "%.*s", (int)(end - slash - 1), slash + 1) > 0;
}

void pg_sandbox_watch(struct hand *h)
{
    static char log[PG_LOG_NEWEST], told[FILE_PATH_SIZE]; /* used only by the archive thread */
    char folder[FILE_PATH_SIZE], service[FILE_PATH_SIZE];

    if (!is_in_sandbox() || !find_service(service))
        return;

    /* The command's error is in our log file, or else in that of the logging collector. */
    bool found = false;
    for (int collected = 0; collected < 2 && !found; collected++) {
        pg_log_read_newest(h, collected, log);
        found = pg_sandbox_find(log, is_read_only, folder);
    }

    if (!found || strcmp(folder, told) == 0)
        return;
    snprintf(told, sizeof told, "%s", folder);

    struct problem why = {0};
    problem_fact(&why,
                 "archive_command cannot write to \"%s\": it is read-only in the sandbox of this service",
                 folder);
    problem_hint(
        &why,
        "Run \"systemctl edit %s\" and add ReadWritePaths=%s below [Service]. This requires a restart: "
        "switch over first, then \"systemctl restart %s\".",
        service, folder, service);
    log_problem(LOG_LEVEL_ERROR, "archive_read_only", &why);
}
