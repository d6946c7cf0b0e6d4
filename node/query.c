/* query.c: see query.h. */
#include "node/query.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "mesh/io/backup/backup_schedule.h"
#include "mesh/io/config/interlock.h"
#include "mesh/io/config/pgconf.h"
#include "mesh/io/storage/foreign_data.h"
#include "mesh/io/system/pg_services.h"
#include "mesh/io/system/postmaster_pid.h"
#include "node/pg/restore/pg_restore_confine.h"
#include "node/pg/state/pg_config.h"
#include "node/pg/state/pg_hba_gate.h"

enum { GENERATED_MAX = 32 << 20 };

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static char *read_generated(char path[static FILE_PATH_SIZE], const char *data_dir, const char *name,
                            struct problem *err)
{
    snprintf(path, FILE_PATH_SIZE, "%s/%s", data_dir, name);
    return file_read(path, FILE_ANYBODYS, GENERATED_MAX, NULL, err);
}

/* ---- any configuration file ----------------------------------------------------------------------------- */

/* These files need not be valid: a data directory must be protected even if its server cannot start. */
static bool print_files(struct pgconf *c, char *const *arguments, struct problem *err)
{
    pgconf_survey(c, arguments[0], NULL, stdout, err);
    return true;
}

static bool print_path(struct pgconf *c, char *const *arguments, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    pgconf_survey(c, arguments[0], NULL, NULL, err);
    const struct pgconf_setting *s = pgconf_find(c, arguments[1]);
    if (s != NULL && s->value[0] != '\0' && pgconf_complete_path(path, s->file, s->value))
        puts(path);
    return true;
}

static bool print_settings(struct pgconf *c, char *const *arguments, struct problem *err)
{
    pgconf_survey(c, arguments[0], NULL, NULL, err);
    for (int i = 0; i < c->n; i++)
        pgconf_write(stdout, &c->settings[i]);
    return true;
}

static bool print_schedules(struct pgconf *c, char *const *arguments, struct problem *err)
{
    pgconf_survey(c, arguments[0], NULL, NULL, err);
    for (int i = 0; i < c->n; i++) {
        struct config_parameter p;
        struct backup_schedule s;
        snprintf(p.name, sizeof p.name, "%s", c->settings[i].name);
        snprintf(p.value, sizeof p.value, "%s", c->settings[i].value);
        if (backup_schedule_read(&s, &p))
            printf("    %s (%s%s): %s\n", s.name, s.every_s > 0 ? "every " : "", s.when, s.command);
    }
    return true;
}

/* Prints the settings of the first file that the second lacks. */
static bool print_missing(struct pgconf *c, char *const *arguments, struct problem *err)
{
    struct pgconf has = {0};
    pgconf_survey(&has, arguments[1], NULL, NULL, err);
    bool good = pgconf_survey(c, arguments[0], NULL, NULL, err);
    for (int i = 0; good && i < c->n; i++) {
        const char *name = c->settings[i].name;
        const char *value =
            pgconf_value(&has, name, strcmp(name, "synchronous_standby_names") == 0 ? "" : NULL);
        if (value == NULL || strcmp(value, c->settings[i].value) != 0)
            pgconf_write(stdout, &c->settings[i]);
    }
    pgconf_close(&has);
    return good;
}

static bool print_pid(struct pgconf *c, char *const *arguments, struct problem *err)
{
    struct postmaster_pid postmaster;
    (void)c, (void)err;
    if (postmaster_pid_read(arguments[0], &postmaster))
        printf("%d\n", (int)postmaster.pid);
    return true;
}

/* ---- disabling a parameter for a while ------------------------------------------------------------------ */

#define DISABLED "#pgmesh# "

static bool close_stream(FILE *stream, struct problem *err)
{
    bool is_whole = stream != NULL && !ferror(stream);
    return (stream != NULL && fclose(stream) == 0 && is_whole) || problem_fact(err, "out of memory");
}

/* Comments out each line that sets `parameter`, or restores all such lines if that is NULL.  A file that needs no
 * change is not written, because an included file may belong to another user. */
static bool edit_file(const char *path, const char *parameter, struct problem *err)
{
    struct stat st;
    size_t n, n_edited = 0;
    char *edited = NULL;
    bool is_file = stat(path, &st) == 0 && S_ISREG(st.st_mode);
    char *text = is_file ? file_read(path, FILE_ANYBODYS, GENERATED_MAX, &n, NULL) : NULL;
    if (text == NULL)
        return true;

    FILE *out = open_memstream(&edited, &n_edited);
    for (const char *line = text, *next; out != NULL && line < text + n; line = next) {
        next = memchr(line, '\n', (size_t)(text + n - line));
        next = next != NULL ? next + 1 : text + n;
        if (parameter != NULL && pgconf_line_sets(line, next, parameter))
            fputs(DISABLED, out);
        if (parameter == NULL && starts_with(line, DISABLED))
            line += strlen(DISABLED);
        (void)fwrite(line, 1, (size_t)(next - line), out);
    }

    /* Marks are only added or only removed, so an equal length means that nothing has changed. */
    bool good = close_stream(out, err);
    if (good && n_edited != n)
        good = file_replace(path, edited, n_edited, st.st_mode & 0777, err);

    free(text);
    free(edited);
    return good;
}

/* Edits a file and all that it includes.  The list of arguments ends with NULL, so "enable" has no parameter. */
static bool edit_files(struct pgconf *c, char *const *arguments, struct problem *err)
{
    char *paths = NULL, *rest = NULL;
    size_t n;
    FILE *list = open_memstream(&paths, &n);
    if (list != NULL)
        pgconf_survey(c, arguments[0], NULL, list, NULL);
    bool good = close_stream(list, err);
    for (char *path, *at = paths; good && (path = strtok_r(at, "\n", &rest)) != NULL; at = NULL)
        good = edit_file(path, arguments[1], err);
    free(paths);
    return good;
}

/* ---- what remains after leaving ------------------------------------------------------------------------- */

/* Comments out pgmesh's own lines in the text of pgmesh.conf.  Of its defaults, those stay that clients or existing
 * slots depend on.  Of the parameters that it manages, only the addresses stay. */
static void drop_own_settings(char *text)
{
    enum { DEFAULTS, USERS, MANAGED } part = DEFAULTS;
    for (char *line = text; *line != '\0'; line += strcspn(line, "\n"), line += *line == '\n') {
        if (starts_with(line, PG_CONFIG_OWN_HEADING))
            part = MANAGED;
        else if (part == DEFAULTS &&
                 (starts_with(line, "include") || starts_with(line, PG_CONFIG_INLINED_HEADING)))
            part = USERS;
        bool is_relied_on = starts_with(line, "ssl") || starts_with(line, "max_wal_senders ") ||
                            starts_with(line, "max_replication_slots ");
        bool is_address = starts_with(line, "listen_addresses ") || starts_with(line, "port ") ||
                          starts_with(line, "unix_socket_directories ");
        if (*line != '\n' && ((part == DEFAULTS && !is_relied_on) || (part == MANAGED && !is_address)))
            *line = '#';
    }
}

static bool is_carried_over(const char *name)
{
    return text_choice("data_directory|config_file|hba_file|ident_file|external_pid_file", name) < 0 &&
           !starts_with(name, "primary_") && !starts_with(name, "recovery_target") &&
           !starts_with(name, "pgmesh.");
}

static bool print_remaining_settings(struct pgconf *c, char *const *arguments, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    char *text = read_generated(path, arguments[0], "pgmesh.conf", err);
    if (text == NULL)
        return false;
    drop_own_settings(text);
    bool good = pgconf_survey(c, path, text, NULL, err) &&
                pgconf_set(c, "synchronous_standby_names", "", path, 0, err);
    for (int i = 0; good && i < c->n; i++)
        if (is_carried_over(c->settings[i].name))
            pgconf_write(stdout, &c->settings[i]);
    free(text);
    return good;
}

/* Prints the names that the second file sets, although they are no longer among the remaining settings in the first. */
static bool print_removed(struct pgconf *c, char *const *arguments, struct problem *err)
{
    struct pgconf former = {0};

    if (!pgconf_survey(c, arguments[0], NULL, NULL, err))
        return false;

    pgconf_survey(&former, arguments[1], NULL, NULL, err);
    for (const struct pgconf_setting *s = former.settings; s < former.settings + former.n; s++)
        if (is_carried_over(s->name) && !config_owns(s->name) && pgconf_find(c, s->name) == NULL)
            puts(s->name);
    pgconf_close(&former);
    return true;
}

static bool lists_only_own_roles(char *list)
{
    char *rest = NULL, *role = strtok_r(list, ",", &rest);
    while (role != NULL && text_choice("pgmesh|pgmesh_replication|pgmesh_rewind|pgmesh_observer", role) >= 0)
        role = strtok_r(NULL, ",", &rest);
    return role == NULL;
}

/* Both pg_hba.conf and pg_ident.conf have the role in the third field. */
static void print_rules(char *text, const char *unused_map)
{
    char *rest = NULL;
    for (char *line = strtok_r(text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        char first[256], roles[256];
        int n = sscanf(line, "%255s %*s %255s", first, roles);
        if (n > 0 && first[0] != '#' && strcmp(first, unused_map) != 0 &&
            (n == 1 || !lists_only_own_roles(roles)))
            puts(line);
    }
}

static bool print_remaining_hba(struct pgconf *c, char *const *arguments, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    char *hba = read_generated(path, arguments[0], "pgmesh_hba.conf", err);
    (void)c;
    if (hba == NULL)
        return false;
    pg_hba_open(hba);
    print_rules(hba, "");
    free(hba);
    return true;
}

static bool print_remaining_ident(struct pgconf *c, char *const *arguments, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    char *hba = read_generated(path, arguments[0], "pgmesh_hba.conf", err);
    char *ident = hba != NULL ? read_generated(path, arguments[0], "pgmesh_ident.conf", err) : NULL;
    bool good = ident != NULL;
    (void)c;
    if (good)
        print_rules(ident,
                    strstr(hba, " map=" PG_HBA_SUPERUSER_MAP "\n") != NULL ? "" : PG_HBA_SUPERUSER_MAP);
    free(hba);
    free(ident);
    return good;
}

/* ---- who else could start the server -------------------------------------------------------------------- */

static bool print_services(struct pgconf *c, char *const *arguments, struct problem *err)
{
    struct pg_service found[PG_SERVICES_MAX];
    (void)c, (void)err;
    for (int i = 0, n = pg_services_find(found, arguments[0]); i < n; i++)
        printf("%s %s\n", found[i].is_script ? "script" : "server", found[i].unit);
    return true;
}

static bool remove_interlock(struct pgconf *c, char *const *arguments, struct problem *err)
{
    (void)c;
    return interlock_remove(arguments[0], err);
}

/* FILE REWRITES CHECKS.  An agent of version 0.5, which may outlive its package, omits the last. */
static bool confine_segment(int n_arguments, char *const *arguments, struct problem *err)
{
    struct problem why = {0};
    bool rewrites = strcmp(arguments[1], "1") == 0,
         checks = n_arguments == 3 && strcmp(arguments[2], "1") == 0;

    /* The agent finds the message in the server's log by its first word. */
    return pg_restore_confine(arguments[0], rewrites, checks, &why) ||
           problem_fact(err, "error: %s", why.fact);
}

bool query_answer(const char *query, int n_arguments, char *const *arguments, struct problem *err)
{
    static const struct {
        const char *name;
        int n_arguments;
        bool (*answer)(struct pgconf *c, char *const *arguments, struct problem *err);
    } queries[] = {
        {"files", 1, print_files},                           /* FILE */
        {"path", 2, print_path},                             /* FILE PARAMETER */
        {"settings", 1, print_settings},                     /* FILE */
        {"schedules", 1, print_schedules},                   /* FILE */
        {"missing", 2, print_missing},                       /* FILE FILE */
        {"removed", 2, print_removed},                       /* FILE FILE */
        {"pid", 1, print_pid},                               /* DATA_DIR */
        {"services", 1, print_services},                     /* DATA_DIR */
        {"remove-interlock", 1, remove_interlock},           /* DATA_DIR */
        {"disable", 2, edit_files},                          /* FILE PARAMETER */
        {"enable", 1, edit_files},                           /* FILE */
        {"remaining-settings", 1, print_remaining_settings}, /* DATA_DIR */
        {"remaining-hba", 1, print_remaining_hba},           /* DATA_DIR */
        {"remaining-ident", 1, print_remaining_ident},       /* DATA_DIR */
    };

    if (strcmp(query, "confine") == 0 && (n_arguments == 2 || n_arguments == 3))
        return confine_segment(n_arguments, arguments, err);
    if (strcmp(query, "own-data") == 0 && n_arguments == 1)
        return foreign_data_check(arguments[0], err);

    for (size_t i = 0; i < sizeof queries / sizeof *queries; i++)
        if (strcmp(queries[i].name, query) == 0 && queries[i].n_arguments == n_arguments) {
            struct pgconf c = {0};
            bool good = queries[i].answer(&c, arguments, err);
            pgconf_close(&c);
            return good;
        }
    return problem_fact(err, "there is no query \"%s\" with this number of arguments", query);
}
