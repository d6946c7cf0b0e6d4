#include "mesh/io/system/pg_install.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int pg_install_version_of(const char *data_dir)
{
    char path[FILE_PATH_SIZE], text[16] = "";
    int fd = file_path(path, data_dir, "PG_VERSION") ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    ssize_t n = fd >= 0 ? read(fd, text, sizeof text - 1) : 0;
    if (fd >= 0)
        close(fd);
    int major = n > 0 ? atoi(text) : 0;
    return major > 0 ? major : 0;
}

static bool has_server(const char *folder)
{
    char path[FILE_PATH_SIZE + 16];
    snprintf(path, sizeof path, "%s/postgres", folder);
    return access(path, X_OK) == 0;
}

/* A folder of that major version alone. */
static bool find_version(char out[static FILE_PATH_SIZE], int major)
{
    static const char *const places[] = {"/usr/pgsql-%d/bin", "/usr/lib/postgresql%d/bin",
                                         "/usr/lib/postgresql/%d/bin"};
    bool found = false;
    for (size_t i = 0; i < sizeof places / sizeof *places && !found; i++) {
        char number[16], *at;
        snprintf(number, sizeof number, "%d", major);
        snprintf(out, FILE_PATH_SIZE, "%s", places[i]);
        at = strstr(out, "%d");
        snprintf(at, (size_t)(FILE_PATH_SIZE - (at - out)), "%s%s", number, strstr(places[i], "%d") + 2);
        found = has_server(out);
    }
    return found;
}

int pg_install_newest(void)
{
    char folder[FILE_PATH_SIZE];
    int major = INSTALLED_NEWEST;
    while (major >= INSTALLED_OLDEST && !find_version(folder, major))
        major--;
    return major >= INSTALLED_OLDEST ? major : 0;
}

/* "/usr/lib/postgresql/15/bin" for 17 is "/usr/lib/postgresql/17/bin"; false: the path names no version. */
static bool renumber_path(char out[static FILE_PATH_SIZE], const char *bin_dir, int major)
{
    const char *at = NULL, *end = NULL;
    for (const char *p = bin_dir; *p; p += *p != '\0') {
        size_t digits = strspn(p, "0123456789");
        int number = digits == 2 ? atoi(p) : 0;
        if (number >= INSTALLED_OLDEST && number <= INSTALLED_NEWEST)
            at = p, end = p + digits;
        p += digits;
        if (*p == '\0')
            break;
    }
    return at && snprintf(out, FILE_PATH_SIZE, "%.*s%d%s", (int)(at - bin_dir), bin_dir, major, end) <
                     FILE_PATH_SIZE;
}

bool pg_install_of(char out[static FILE_PATH_SIZE], const char *bin_dir, int major)
{
    return strcmp(bin_dir, "auto") == 0 ? find_version(out, major)
                                        : renumber_path(out, bin_dir, major) && has_server(out);
}

uint32_t pg_install_all(const char *bin_dir)
{
    char folder[FILE_PATH_SIZE];
    uint32_t all = 0;
    for (int i = 0; i <= INSTALLED_NEWEST - INSTALLED_OLDEST; i++)
        all |= pg_install_of(folder, bin_dir, INSTALLED_OLDEST + i) ? 1u << i : 0;
    return all;
}

bool pg_install_programs(char out[static FILE_PATH_SIZE], const char *bin_dir, const char *data_dir)
{
    if (strcmp(bin_dir, "auto") != 0) {
        int data = pg_install_version_of(data_dir);
        if (data && pg_install_of(out, bin_dir,
                                  data)) /* after an upgrade bin_dir still names the version of before */
            return true;
        snprintf(out, FILE_PATH_SIZE, "%s", bin_dir);
        return has_server(out);
    }
    int major = pg_install_version_of(data_dir), newest = major ? major : pg_install_newest();
    if (find_version(out, newest ? newest : INSTALLED_OLDEST))
        return true;
    if (!has_server("/usr/bin")) /* one version at a time, as Fedora has it */
        return false;
    snprintf(out, FILE_PATH_SIZE, "/usr/bin");
    return true;
}
