/* pg_services.c: see pg_services.h. */
#include "mesh/io/system/pg_services.h"

#include <fnmatch.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "mesh/io/config/pgconf.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/text.h"

enum { ANSWER_SIZE = 16384, SYSTEMCTL_MS = 5000 };

/* These end a word in a unit's properties, a script and a configuration file. */
static const char SEPARATORS[] = " \t\r\n=;:\"'";

/* What the words of a unit or a file say. */
struct reading {
    const char *data_dir;
    bool has_starter; /* They name a program that starts PostgreSQL. */
    bool
        has_argument; /* They name a directory with -D or in Patroni's file, which takes precedence over PGDATA. */
    bool is_argument_ours, is_variable_ours, mentions_ours;
};

/* ---- paths ---- */

/* A standby's directory does not exist before its first clone, so equal names count too. */
static bool is_same_directory(const char *path, const char *data_dir)
{
    struct stat a, b;
    size_t n = strlen(path);

    while (n > 1 && path[n - 1] == '/')
        n--;
    if (strncmp(path, data_dir, n) == 0 && data_dir[n + strspn(data_dir + n, "/")] == '\0')
        return true;
    return stat(path, &a) == 0 && stat(data_dir, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

/* PostgreSQL also accepts a directory that has only the configuration. */
static bool leads_to_directory(const char *path, const char *data_dir)
{
    char conf[FILE_PATH_SIZE];
    struct pgconf settings = {0};

    if (path[0] != '/' || !file_path(conf, path, "postgresql.conf"))
        return false;

    pgconf_survey(&settings, conf, NULL, NULL, NULL);
    bool leads = is_same_directory(path, data_dir) ||
                 is_same_directory(pgconf_value(&settings, "data_directory", path), data_dir);
    pgconf_close(&settings);
    return leads;
}

/* ---- words ---- */

static bool is_starter(const char *word)
{
    const char *slash = strrchr(word, '/');

    /* Without a path, "postgres" is usually the user. */
    if (slash == NULL)
        return strcmp(word, "pg_ctl") == 0;
    return strstr(word, "bin/") != NULL &&
           text_choice("postgres|postmaster|pg_ctl|pg_autoctl|patroni", slash + 1) >= 0;
}

static void read_word(struct reading *r, const char *previous, const char *word)
{
    r->has_starter = r->has_starter || is_starter(word);
    if (word[0] != '/')
        return;

    bool is_ours = leads_to_directory(word, r->data_dir);
    r->mentions_ours = r->mentions_ours || is_ours;
    if (strcmp(previous, "PGDATA") == 0)
        r->is_variable_ours = is_ours;
    if (strcmp(previous, "-D") == 0 || text_choice("--pgdata|data_dir", previous) >= 0) {
        r->has_argument = true;
        r->is_argument_ours = is_ours;
    }
}

static void read_file_words(struct reading *r, const char *path)
{
    char *text = file_read_regular(path, FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, NULL);
    char *lines = text;

    for (char *line; (line = strsep(&lines, "\n")) != NULL;) {
        const char *previous = "";
        char *rest = NULL;

        line[strcspn(line, "#")] = '\0';
        for (char *word = strtok_r(line, SEPARATORS, &rest); word != NULL;
             previous = word, word = strtok_r(NULL, SEPARATORS, &rest))
            read_word(r, previous, word);
    }
    free(text);
}

/* ---- units ---- */

static bool call_systemctl(const char *const *args, char answer[static ANSWER_SIZE])
{
    char errors[256];
    struct run run = {.program = "systemctl",
                      .args = args,
                      .timeout_ms = SYSTEMCTL_MS,
                      .output = {.size = ANSWER_SIZE},
                      .errors = {.at = errors, .size = sizeof errors}};

    run.output.at = answer;
    return run_program(&run);
}

/* Reads the unit's own words into `own`, and adds those of the files that it names to `all`.  Environment files
 * override the unit's variables, so they come second. */
static bool read_unit(struct reading *own, struct reading *all, const char *unit)
{
    char answer[ANSWER_SIZE], *rest = NULL;
    const char *files[ANSWER_SIZE / 256], *previous = "";
    size_t n_files = 0;

    if (!call_systemctl(
            (const char *const[]){"show", "--property=ExecStart,Environment,EnvironmentFiles", unit, NULL},
            answer))
        return false;

    for (char *word = strtok_r(answer, SEPARATORS, &rest); word != NULL;
         previous = word, word = strtok_r(NULL, SEPARATORS, &rest)) {
        read_word(own, previous, word);
        if (word[0] == '/' && n_files < sizeof files / sizeof *files)
            files[n_files++] = word;
    }

    *all = *own;
    for (size_t i = 0; i < n_files; i++)
        read_file_words(all, files[i]);
    return true;
}

static bool examine_unit(struct pg_service *s, const char *unit, const char *data_dir)
{
    char answer[ANSWER_SIZE];
    struct reading own = {.data_dir = data_dir}, all;

    if (fnmatch("pgmesh-*", unit, 0) == 0 || !read_unit(&own, &all, unit))
        return false;

    snprintf(s->unit, sizeof s->unit, "%s", unit);
    s->is_script = !own.has_starter && fnmatch("postgresql-[0-9][0-9].service", unit, 0) != 0;

    bool starts = all.has_argument ? all.is_argument_ours : all.is_variable_ours;
    if (s->is_script)
        starts = all.has_starter && all.mentions_ours;
    return starts && call_systemctl((const char *const[]){"is-enabled", unit, NULL}, answer);
}

static int add_service(struct pg_service found[static PG_SERVICES_MAX], int n, const char *unit,
                       const char *data_dir)
{
    for (int i = 0; i < n; i++)
        if (strcmp(found[i].unit, unit) == 0)
            return n;
    return n + (n < PG_SERVICES_MAX && examine_unit(&found[n], unit, data_dir));
}

int pg_services_find(struct pg_service found[static PG_SERVICES_MAX], const char *data_dir)
{
    char pgdg[64];
    glob_t links;

    /* PGDG's service is examined however it was enabled. */
    snprintf(pgdg, sizeof pgdg, "postgresql-%d.service", pg_install_version_of(data_dir));
    int n = add_service(found, 0, pgdg, data_dir);

    if (glob("/etc/systemd/system/*.{wants,requires}/*.service", GLOB_BRACE, NULL, &links) != 0)
        return n;
    for (size_t i = 0; i < links.gl_pathc; i++)
        n = add_service(found, n, strrchr(links.gl_pathv[i], '/') + 1, data_dir);
    globfree(&links);
    return n;
}
