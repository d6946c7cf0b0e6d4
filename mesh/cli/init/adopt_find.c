/* adopt_find.c: see adopt_find.h. */
#include "mesh/cli/init/adopt_find.h"

#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/postmaster_pid.h"
#include "mesh/io/system/procfs.h"
#include "mesh/io/util/format.h"
#include "mesh/io/util/listing.h"

#include <ctype.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { ARGUMENTS_SIZE = 4096 };

bool adopt_is_same_file(const char *a, const char *b)
{
    struct stat one, two;
    return stat(a, &one) == 0 && stat(b, &two) == 0 && one.st_dev == two.st_dev && one.st_ino == two.st_ino;
}

/* ---- Debian's ------------------------------------------------------------------------------------------------------- */

static bool take_debian(struct adopt_found *f, const char *conf)
{
    static const char root[] = "/etc/postgresql/";
    struct pgconf settings = {0};
    struct problem ignored = {0};
    *f = (struct adopt_found){.debian = true};
    snprintf(f->conf, sizeof f->conf, "%s", conf);
    snprintf(f->name, sizeof f->name, "%.*s", (int)(strlen(conf) - strlen(root) - strlen("/postgresql.conf")),
             conf + strlen(root));
    pgconf_read(&settings, conf, &ignored); /* who adopts it is told what is wrong with it */
    snprintf(f->data, sizeof f->data, "%s", pgconf_value(&settings, "data_directory", ""));
    for (size_t n = strlen(f->data); n > 1 && f->data[n - 1] == '/'; n--)
        f->data[n - 1] = '\0';
    pgconf_close(&settings);
    return f->data[0] == '/' && access(f->data, F_OK) == 0;
}

static int find_debian(struct adopt_found found[static ADOPT_FOUND_MAX])
{
    glob_t g;
    int n = 0;
    if (glob("/etc/postgresql/*/*/postgresql.conf", 0, NULL, &g) != 0)
        return 0;
    for (size_t i = 0; i < g.gl_pathc && n < ADOPT_FOUND_MAX; i++)
        n += take_debian(&found[n], g.gl_pathv[i]);
    globfree(&g);
    return n;
}

/* Without a data_directory, Debian's tools follow the link "pgdata", or take the directory of the configuration itself. */
static bool names_data(const char *folder, const char *data)
{
    char path[FILE_PATH_SIZE];
    struct pgconf settings = {0};
    struct problem ignored = {0};
    if (!file_path(path, folder, "postgresql.conf") || access(path, F_OK) != 0)
        return false;
    pgconf_read(&settings, path, &ignored);
    const char *place = pgconf_value(&settings, "data_directory", "");
    if (place[0] == '\0')
        place = file_path(path, folder, "pgdata") && access(path, F_OK) == 0 ? path : folder;
    bool found = adopt_is_same_file(place, data);
    pgconf_close(&settings);
    return found;
}

bool adopt_find_debian_owner(const char *data, char name[static FILE_PATH_SIZE])
{
    char pattern[FILE_PATH_SIZE];
    const char *set = getenv("PG_CLUSTER_CONF_ROOT"), *root = set != NULL ? set : "/etc/postgresql";
    glob_t g;
    name[0] = '\0';
    snprintf(pattern, sizeof pattern, "%s/*/*", root);
    if (glob(pattern, 0, NULL, &g) != 0)
        return false;
    for (size_t i = 0; i < g.gl_pathc && name[0] == '\0'; i++)
        if (names_data(g.gl_pathv[i], data))
            snprintf(name, FILE_PATH_SIZE, "%s", g.gl_pathv[i] + strlen(root) + 1);
    globfree(&g);
    return name[0] != '\0';
}

/* ---- PGDG's --------------------------------------------------------------------------------------------------------- */

/* A directory with pgmesh.conf belongs to a member, even while that is stopped. */
static bool take_directory(struct adopt_found *f, const char *data)
{
    char member[FILE_PATH_SIZE];
    *f = (struct adopt_found){0};
    snprintf(f->data, sizeof f->data, "%s", data);
    snprintf(f->name, sizeof f->name, "%s", data);
    return file_path(f->conf, data, "postgresql.conf") && file_path(member, data, "pgmesh.conf") &&
           access(member, F_OK) != 0 && pg_install_version_of(data) != 0;
}

static int add_pgdg(struct adopt_found found[static ADOPT_FOUND_MAX], int n)
{
    glob_t g;
    if (glob("/var/lib/pgsql/[0-9]*/data/postgresql.conf", 0, NULL, &g) != 0)
        return n;
    for (size_t i = 0; i < g.gl_pathc && n < ADOPT_FOUND_MAX; i++) {
        *strrchr(g.gl_pathv[i], '/') = '\0';
        n += take_directory(&found[n], g.gl_pathv[i]);
    }
    globfree(&g);
    return n;
}

/* ---- those that run ------------------------------------------------------------------------------------------------- */

/* Its arguments, each ended by a NUL, and one more NUL behind the last. */
static void read_arguments(pid_t pid, char out[static ARGUMENTS_SIZE])
{
    out[procfs_read(pid, "cmdline", out, ARGUMENTS_SIZE - 1) + 1] = '\0';
}

/* A relative path on the command line starts where the server was started, which only its environment still tells. */
static const char *find_start_directory(const struct adopt_found *f)
{
    static char environment[8 * ARGUMENTS_SIZE];
    size_t n = procfs_read(f->pid, "environ", environment, sizeof environment);

    for (const char *v = environment; v < environment + n; v += strlen(v) + 1)
        if (strncmp(v, "PWD=/", 5) == 0)
            return v + 4;
    return f->data;
}

/* "-c" "config_file=PATH", "--config_file=PATH", "--config-file=PATH"; else the one in the folder behind -D, which may name the data
 * directory and not be it. */
static void find_conf(struct adopt_found *f, const char *arguments)
{
    const char *folder = f->data;
    for (const char *a = arguments; *a; a += strlen(a) + 1)
        if (strncmp(a, "-D", 2) == 0 && a[a[2] != '\0' ? 2 : 3] == '/')
            folder = a + (a[2] != '\0' ? 2 : 3);
    snprintf(f->conf, sizeof f->conf, "%.*s/postgresql.conf", FILE_PATH_SIZE - 20, folder);
    for (const char *a = arguments; *a; a += strlen(a) + 1) {
        const char *name = strncmp(a, "--", 2) == 0 || strncmp(a, "-c", 2) == 0 ? a + 2 : a;
        if (strncmp(name, "config_file=", 12) == 0 || strncmp(name, "config-file=", 12) == 0)
            file_path(f->conf, find_start_directory(f), name + 12);
    }
}

/* Is it the postmaster of the directory in which it works?  Port and socket may have been given as arguments, or by PGPORT. */
static bool is_postmaster(struct adopt_found *found)
{
    struct postmaster_pid file;
    if (!postmaster_pid_read(found->data, &file) || file.pid != found->pid)
        return false;
    if (file.port != 0)
        snprintf(found->port, sizeof found->port, "%u", file.port);
    snprintf(found->socket, sizeof found->socket, "%s", file.socket_directory);
    return true;
}

/* The paths of a container would mean something else here.  Those of a service with mounts of its own do not. */
static bool sees_our_files(pid_t pid, const char *data)
{
    return adopt_is_same_file("/etc", text("/proc/%d/root/etc", (int)pid)) &&
           adopt_is_same_file(data, text("/proc/%d/root%s", (int)pid, data));
}

static bool take_running(struct adopt_found *f, pid_t pid)
{
    char arguments[ARGUMENTS_SIZE];
    *f = (struct adopt_found){.pid = pid};
    if (!procfs_read_link(pid, "exe", f->programs, sizeof f->programs) ||
        strstr(f->programs, "/postgres") == NULL || !procfs_read_link(pid, "cwd", f->data, sizeof f->data) ||
        !sees_our_files(pid, f->data) || !is_postmaster(f))
        return false;
    char *slash = strrchr(f->programs, '/');
    if (slash == NULL || strncmp(slash, "/postgres", 9) != 0) /* " (deleted)" may follow, after an upgrade */
        return false;
    *slash = '\0';
    snprintf(f->name, sizeof f->name, "%s", f->data);
    read_arguments(pid, arguments);
    find_conf(f, arguments);
    return true;
}

/* The same directory under two names is one. */
static bool is_same(const char *a, const char *b)
{
    char one[PATH_MAX], two[PATH_MAX];
    return realpath(a, one) != NULL && realpath(b, two) != NULL && strcmp(one, two) == 0;
}

/* A server that Debian's tools know is in the list already.  What a member of pgmesh runs is taken out. */
static int add_running(struct adopt_found found[static ADOPT_FOUND_MAX], int n, const struct adopt_found *f)
{
    const char *base = strrchr(f->conf, '/');
    bool is_member = base != NULL && strcmp(base, "/pgmesh.conf") == 0;
    int i = 0;
    while (i < n && !is_same(found[i].data, f->data))
        i++;

    if (is_member && i < n) {
        found[i] = found[n - 1];
        return n - 1;
    }
    if (i < n) {
        found[i].pid = f->pid;
        memcpy(found[i].conf, f->conf, sizeof f->conf);
        memcpy(found[i].programs, f->programs, sizeof f->programs);
        memcpy(found[i].port, f->port, sizeof f->port);
        memcpy(found[i].socket, f->socket, sizeof f->socket);
    } else if (!is_member && n < ADOPT_FOUND_MAX) {
        found[n++] = *f;
    }
    return n;
}

/* "-c NAME=VALUE", "-cNAME=VALUE", "--NAME=VALUE", where a - in a name means _; "-N 300" and "-N300" for a few. */
bool adopt_read_arguments(const struct adopt_found *f, struct pgconf *c, struct problem *err)
{
    static const struct {
        char letter;
        const char *name;
    } letters[] = {{'B', "shared_buffers"},
                   {'N', "max_connections"},
                   {'S', "work_mem"},
                   {'h', "listen_addresses"},
                   {'k', "unix_socket_directories"}};
    char arguments[ARGUMENTS_SIZE], name[PGCONF_NAME_SIZE];
    bool good = true;
    if (f->pid == 0)
        return true;

    read_arguments(f->pid, arguments);
    for (const char *a = arguments + strlen(arguments) + 1; good && *a; a += strlen(a) + 1) {
        if (a[0] != '-' || a[1] == '\0')
            continue;

        char letter = a[1];
        const char *word = a[2] != '\0' ? a + 2 : a + 3; /* its value is a word of its own */
        size_t n = strcspn(word, "=");
        if ((letter == 'c' || letter == '-') && word[n] == '=' && n < sizeof name) {
            for (size_t i = 0; i < n; i++)
                name[i] = (char)(word[i] == '-' ? '_' : tolower((unsigned char)word[i]));
            name[n] = '\0';
            good = pgconf_set(c, name, word + n + 1, "the command line", 0, err);
        }
        for (size_t i = 0; good && i < sizeof letters / sizeof *letters; i++)
            if (letter == letters[i].letter && *word != '\0')
                good = pgconf_set(c, letters[i].name, word, "the command line", 0, err);
    }
    return good;
}

int adopt_find(struct adopt_found found[static ADOPT_FOUND_MAX])
{
    struct adopt_found f;
    int n = add_pgdg(found, find_debian(found));
    struct listing processes = listing_open("/proc", "");
    for (const char *pid; (pid = listing_next(&processes));)
        if (isdigit((unsigned char)pid[0]) && take_running(&f, (pid_t)atoi(pid)))
            n = add_running(found, n, &f);
    listing_abandon(&processes);
    return n;
}

bool adopt_find_at(struct adopt_found *f, const char *data)
{
    static struct adopt_found found[ADOPT_FOUND_MAX];

    for (int i = adopt_find(found); i-- > 0;)
        if (is_same(found[i].data, data)) {
            *f = found[i];
            return true;
        }

    return take_directory(f, data) && access(f->conf, R_OK) == 0;
}
