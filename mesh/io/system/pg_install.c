#include "mesh/io/system/pg_install.h"

#include "mesh/io/util/file_tree.h"

#include <ctype.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int pg_install_version_of(const char *data_dir)
{
    char path[FILE_PATH_SIZE], text[16] = "";
    if (file_path(path, data_dir, "PG_VERSION"))
        file_tree_read_start(path, text, sizeof text);
    int major = atoi(text);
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
        snprintf(out, FILE_PATH_SIZE, places[i], major);
        found = has_server(out);
    }
    return found;
}

int pg_install_newest(void)
{
    char folder[FILE_PATH_SIZE];
    for (int major = INSTALLED_TESTED; major >= INSTALLED_OLDEST; major--)
        if (find_version(folder, major))
            return major;
    for (int major = INSTALLED_TESTED + 1; major <= INSTALLED_NEWEST; major++)
        if (find_version(folder, major))
            return major;
    return 0;
}

bool pg_install_check_tested(int major, const char *override, struct problem *err)
{
    if (major <= INSTALLED_TESTED)
        return true;
    problem_fact(err, "this version of pgmesh was not tested with PostgreSQL %d", major);
    problem_detail(err, "pgmesh reads PostgreSQL's WAL, files and log, which change between major versions.");
    return problem_hint(err, "Use PostgreSQL %d to %d, or upgrade pgmesh. To accept the risk, %s.",
                        INSTALLED_OLDEST, INSTALLED_TESTED, override);
}

void pg_install_data_dir(char out[static FILE_PATH_SIZE], int major, const char *cluster)
{
    char folder[FILE_PATH_SIZE];
    bool rpm = find_version(folder, major) ? strncmp(folder, "/usr/pgsql-", strlen("/usr/pgsql-")) == 0
                                           : access("/etc/redhat-release", F_OK) == 0;
    snprintf(out, FILE_PATH_SIZE, "/var/lib/%s/%d/%s", rpm ? "pgsql" : "postgresql", major, cluster);
}

/* The major version of the programs in a folder, or 0.  It is read from the smallest of them, so that root need not run one. */
static int read_version(const char *folder)
{
    static const char before[] = "pg_controldata (PostgreSQL) ";
    enum { BLOCK = 8192, OVERLAP = 64 };
    char path[FILE_PATH_SIZE], block[BLOCK + OVERLAP + 1];
    int fd = file_path(path, folder, "pg_controldata") ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
    int major = 0;

    for (off_t at = 0; fd >= 0 && !major; at += BLOCK) {
        ssize_t n = pread(fd, block, BLOCK + OVERLAP, at);
        if (n <= 0)
            break;

        const char *found = memmem(block, (size_t)n, before, strlen(before));
        block[n] = '\0';
        if (found && found < block + BLOCK)
            major = (int)strtol(found + strlen(before), NULL, 10);
    }
    file_close(fd);
    return major;
}

static bool has_version(const char *folder, int major)
{
    if (!has_server(folder))
        return false;
    int version = read_version(folder);
    return version == major || version == 0;
}

/* For "pgsql/15.19/bin" and 17, the newest of "pgsql/17.*". */
static bool find_minor(char out[static FILE_PATH_SIZE], const char *bin_dir, const char *number, int major)
{
    char pattern[FILE_PATH_SIZE + 16];
    glob_t found = {0};
    const char *rest = number + 3 + strspn(number + 3, "0123456789");
    snprintf(pattern, sizeof pattern, "%.*s%d.[0-9]*%s", (int)(number - bin_dir), bin_dir, major, rest);
    glob(pattern, GLOB_NOSORT, NULL, &found);
    out[0] = '\0';
    for (size_t i = 0; i < found.gl_pathc; i++)
        if (strverscmp(found.gl_pathv[i], out) > 0 && has_version(found.gl_pathv[i], major))
            snprintf(out, FILE_PATH_SIZE, "%s", found.gl_pathv[i]);
    globfree(&found);
    return out[0] != '\0';
}

/* Two digits that could be a major version, and are not the minor one of "15.19". */
static bool is_major_at(const char *path, const char *p)
{
    bool continues = p > path && (isdigit((unsigned char)p[-1]) ||
                                  (p[-1] == '.' && p > path + 1 && isdigit((unsigned char)p[-2])));
    long number = !continues && strspn(p, "0123456789") == 2 ? strtol(p, NULL, 10) : 0;
    return number >= INSTALLED_OLDEST && number <= INSTALLED_NEWEST;
}

/* "/usr/lib/postgresql/15/bin" for 17 is "/usr/lib/postgresql/17/bin".  `written` is the version in bin_dir itself, or 0. */
static bool find_beside(char out[static FILE_PATH_SIZE], const char *bin_dir, int written, int major)
{
    snprintf(out, FILE_PATH_SIZE, "%s", bin_dir);
    if (written == major)
        return has_server(out);
    for (size_t i = strlen(bin_dir); i-- > 0;) {
        const char *p = bin_dir + i;
        if (!is_major_at(bin_dir, p))
            continue;
        snprintf(out, FILE_PATH_SIZE, "%.*s%d%s", (int)i, bin_dir, major, p + 2);
        bool minor = p[2] == '.' && isdigit((unsigned char)p[3]) && strtol(p, NULL, 10) != major;
        if (minor ? find_minor(out, bin_dir, p, major) : has_version(out, major))
            return true;
    }
    return false;
}

bool pg_install_of(char out[static FILE_PATH_SIZE], const char *bin_dir, int major)
{
    return strcmp(bin_dir, "auto") == 0 ? find_version(out, major)
                                        : find_beside(out, bin_dir, read_version(bin_dir), major);
}

uint32_t pg_install_all(const char *bin_dir)
{
    char folder[FILE_PATH_SIZE];
    bool automatic = strcmp(bin_dir, "auto") == 0;
    int written = automatic ? 0 : read_version(bin_dir);
    uint32_t all = 0;
    for (int major = INSTALLED_OLDEST; major <= INSTALLED_NEWEST; major++)
        if (automatic ? find_version(folder, major) : find_beside(folder, bin_dir, written, major))
            all |= 1u << (major - INSTALLED_OLDEST);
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

bool pg_install_check_initdb(const char *bin_dir, struct problem *err)
{
    char bin[FILE_PATH_SIZE];
    return !pg_install_programs(bin, bin_dir, "/nonexistent") ||
           pg_install_check_tested(read_version(bin), "set pg_allow_untested = on in node.conf", err);
}
