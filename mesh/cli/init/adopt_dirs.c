/* adopt_dirs.c: what PostgreSQL's own service allowed and that of pgmesh must be told: folders to write into, and the environment of
 * PostgreSQL and its commands.  Both become files beside node.conf, which pgmesh-member and the service read. */
#include "mesh/cli/init/adopt.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/config/config_line.h"
#include "mesh/io/config/pgbackrest.h"
#include "mesh/io/util/listing.h"
#include "mesh/io/util/text.h"

enum { TOOL_VARIABLES_MAX = 32 };

/* What the unit pgmesh-node@ lets in, and where nobody archives. */
static bool is_open_anyway(const char *path)
{
    static const char *const places[] = {"/var/lib/postgresql",
                                         "/var/lib/pgsql",
                                         "/var/log/postgresql",
                                         "/run/postgresql",
                                         "/var/run/postgresql",
                                         "/var/lib/pgbackrest",
                                         "/var/log/pgbackrest",
                                         "/var/spool/pgbackrest",
                                         "/var/lib/barman",
                                         "/usr/bin",
                                         "/usr/sbin",
                                         "/usr/lib",
                                         "/usr/share",
                                         "/usr/local/bin",
                                         "/usr/local/sbin",
                                         "/bin",
                                         "/sbin",
                                         "/lib",
                                         "/etc",
                                         "/dev",
                                         "/proc",
                                         "/sys",
                                         NULL};

    for (const char *const *p = places; *p; p++)
        if (strncmp(path, *p, strlen(*p)) == 0 && (path[strlen(*p)] == '/' || path[strlen(*p)] == '\0'))
            return true;
    return text_choice("/|/usr|/usr/local", path) >= 0;
}

/* One that a unit can name without quotes. */
static void put_folder(FILE *out, const char *path)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./+@:=,";
    struct stat st;
    if (path[0] == '/' && path[strspn(path, plain)] == '\0' && !is_open_anyway(path) &&
        stat(path, &st) == 0 && S_ISDIR(st.st_mode))
        fprintf(out, "%s\n", path);
}

void adopt_find_command_dirs(FILE *out, const char *command)
{
    static const char between[] = " \t\n\"'`;|&<>()=";
    char path[FILE_PATH_SIZE];
    for (const char *p = command + strspn(command, between); *p; p += strspn(p, between)) {
        size_t n = strcspn(p, between), fixed = strcspn(p, "%");
        if (*p == '/' && n < sizeof path) {
            /* "/archive/%f", "/archive/%f.gz": the folder before what changes */
            snprintf(path, sizeof path, "%.*s", (int)(fixed < n ? fixed : n), p);
            char *slash = strrchr(path, '/');
            if (slash > path && (fixed < n || slash[1] == '\0'))
                *slash = '\0';
            put_folder(out, path);
        }
        p += n;
    }
}

static void put_link(FILE *out, const char *link)
{
    char to[FILE_PATH_SIZE];
    ssize_t n = readlink(link, to, sizeof to - 1);
    to[n < 0 ? 0 : n] = '\0';
    put_folder(out, to);
}

/* WAL on a disk of its own, and tablespaces. */
static void put_data(FILE *out, struct adoption *a, const char *data)
{
    char path[FILE_PATH_SIZE], link[FILE_PATH_SIZE];
    put_folder(out, data);
    if (file_path(path, data, "pg_wal"))
        put_link(out, path);

    struct listing spaces = listing_open(data, "pg_tblspc");
    for (const char *oid; (oid = listing_next(&spaces));)
        if (file_path(path, data, "pg_tblspc") && file_path(link, path, oid))
            put_link(out, link);
    if (!listing_close(&spaces))
        adopt_add_note(
            a,
            "The tablespaces of %.200s could not be listed: %s. Make sure that the service may write to them.",
            data, strerror(errno));
}

/* pgBackRest's variables in the server's environment file, whose lines are NAME="VALUE". */
struct tool_environment {
    const char *list[TOOL_VARIABLES_MAX + 1];
    char text[TOOL_VARIABLES_MAX][FILE_PATH_SIZE];
};

static void read_tool_environment(struct tool_environment *out, const struct plan *p)
{
    const char *bytes = p->beside.files[BESIDE_ENVIRONMENT].bytes;
    struct text_lines each = {.next = bytes,
                              .end = bytes ? bytes + p->beside.files[BESIDE_ENVIRONMENT].n : NULL};
    int n = 0;
    while (bytes != NULL && n < TOOL_VARIABLES_MAX && text_lines_next(&each)) {
        int name = (int)strcspn(each.line, "="), value = (int)(each.line_end - each.line) - name - 3;
        if (strncmp(each.line, "PGBACKREST_", 11) != 0 || value < 0)
            continue;
        snprintf(out->text[n], FILE_PATH_SIZE, "%.*s=%.*s", name, each.line, value, each.line + name + 2);
        out->list[n] = out->text[n];
        n++;
    }
    out->list[n] = NULL;
}

static void note_pgbackrest(struct adoption *a, const struct plan *p, const struct pgbackrest *tool)
{
    adopt_add_note(
        a,
        "WAL is archived with pgBackRest. Before the other database servers join, install it on "
        "their hosts, copy %.100s, and give them the same repository. Backups that cron runs on this "
        "host fail "
        "after a failover: use \"pgmesh backup schedule\" (docs/guides/backup.md).",
        tool->config);
    for (int i = 0; tool->pg_path[0] != '\0' && i < p->n_members; i++) {
        const struct plan_member *m = &p->members[i];
        const char *data = m->role == ROLE_DATABASE ? plan_value(p, m, "data_dir") : NULL;
        if (data != NULL && strcmp(data, a->from.data) != 0 && strcmp(data, tool->pg_path) != 0)
            adopt_add_note(
                a,
                "%s uses a different data directory. Set pg1-path=%.200s in pgBackRest's configuration "
                "on that host.",
                m->name, data);
    }
}

/* Its directories are in its own configuration, not in the command. */
static void put_pgbackrest(FILE *out, struct adoption *a, const struct plan *p, const char *command)
{
    static struct pgbackrest tool;
    static struct tool_environment environment;
    read_tool_environment(&environment, p);
    if (!pgbackrest_inspect(&tool, command, environment.list))
        return;
    for (int i = 0; i < tool.n_dirs; i++)
        put_folder(out, tool.dirs[i]);
    note_pgbackrest(a, p, &tool);
}

/* Each line once. */
static void drop_repeated(char *lines)
{
    char *to = lines;
    for (char *line = lines; *line;) {
        size_t n = strcspn(line, "\n") + 1;
        bool repeated = false;
        for (const char *before = lines; before < to; before += strcspn(before, "\n") + 1)
            repeated = repeated || strncmp(before, line, n) == 0;
        char *next = line + n;
        if (!repeated) {
            memmove(to, line, n);
            to += n;
        }
        line = next;
    }
    *to = '\0';
}

static void find_folders(struct adoption *a, struct plan *p, const struct pgconf *conf,
                         const struct pgconf *automatic)
{
    static const char *const commands[] = {"archive_command", "restore_command", "archive_cleanup_command",
                                           "recovery_end_command", "log_directory"};
    char *lines = NULL, shown[300] = "";
    size_t n = 0;
    FILE *out = open_memstream(&lines, &n);
    if (out == NULL)
        return;

    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++)
        adopt_find_command_dirs(out,
                                pgconf_value(automatic, commands[i], pgconf_value(conf, commands[i], "")));
    put_pgbackrest(out, a, p,
                   pgconf_value(automatic, "archive_command", pgconf_value(conf, "archive_command", "")));
    put_folder(out, a->from.socket);
    put_data(out, a, a->from.data);
    fclose(out);

    drop_repeated(lines);
    if (lines[0] == '\0') {
        free(lines);
        return;
    }

    struct text list = {shown, sizeof shown, 0};
    for (const char *line = lines; *line; line += strcspn(line, "\n") + 1)
        text_put(&list, "%s%.*s", line == lines ? "" : ", ", (int)strcspn(line, "\n"), line);
    adopt_add_note(a,
                   "PostgreSQL writes to %s. Create each of these directories on every database server, "
                   "writable by PostgreSQL's user. The systemd service is allowed to write there.",
                   shown);
    extra_files_set(&p->beside, BESIDE_WRITABLE, lines, strlen(lines));
}

/* Debian's "NAME = 'value'", as systemd reads it. */
static bool find_environment(struct adoption *a, struct plan *p, struct problem *err)
{
    char path[FILE_PATH_SIZE], *lines = NULL;
    struct config_line l;
    size_t n, size = 0;
    snprintf(path, sizeof path, "%.*s/environment", (int)(strrchr(a->from.conf, '/') - a->from.conf),
             a->from.conf);
    if (!a->from.debian || access(path, F_OK) != 0)
        return true;

    char *text = file_read(path, FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, &n, err);
    FILE *out = text != NULL ? open_memstream(&lines, &size) : NULL;
    if (out == NULL) {
        free(text);
        return false;
    }

    struct text_lines each = {.next = text, .end = text + n};
    while (text_lines_next(&each))
        if (config_line_read(&l, each.line, each.line_end, CONFIG_LINE_NODE) == CONFIG_LINE_SET) {
            fprintf(out, "%s=\"", l.name);
            for (const char *c = l.value; *c; c++)
                fprintf(out, strchr("\"\\$`", *c) ? "\\%c" : "%c", *c);
            fputs("\"\n", out);
        }
    fclose(out);
    free(text);

    if (size > 0)
        extra_files_set(&p->beside, BESIDE_ENVIRONMENT, lines, size);
    else
        free(lines);
    return true;
}

bool adopt_find_dirs(struct adoption *a, struct plan *p, const struct pgconf *conf,
                     const struct pgconf *automatic, struct problem *err)
{
    if (!find_environment(a, p, err))
        return false;
    find_folders(a, p, conf, automatic);
    return true;
}
