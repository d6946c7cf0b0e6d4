#include "node/pg/settings/pg_dry_run.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/listing.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/settings/pg_host_check.h"
#include "node/pg/settings/pg_requirements.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/server/pg_log.h"
#include "node/pg/settings/pg_tls_check.h"
#include "node/pg/settings/pg_dry_run_dir.h"
#include "node/pg/server/pg_version.h"

enum { LINE_SIZE = 300 };

/* ---- reading PostgreSQL's output ----------------------------------------------------------------------- */

/* Copies the text from `from` to the end of its line.  Returns the next line, or NULL. */
static const char *copy_line(char out[static LINE_SIZE], const char *from)
{
    size_t n = strcspn(from, "\n");
    snprintf(out, LINE_SIZE, "%.*s", (int)n, from);
    return from[n] ? from + n + 1 : NULL;
}

/* Returns the first message of that severity, such as "LOG:  ", that is not routine, or NULL. */
static const char *first_of(const char *output, const char *severity)
{
    for (const char *line = output; line && *line;) {
        if (strncmp(line, severity, strlen(severity)) == 0 && !pg_log_is_routine(line + strlen(severity)))
            return line + strlen(severity);
        line = strchr(line, '\n');
        line = line ? line + 1 : NULL;
    }
    return NULL;
}

/* Finds the file and line number that a message names, in any of PostgreSQL's forms: `line 12 of
 * configuration file "PATH"`, `file "PATH" at end of line 12` and `file "PATH" line 12`. */
static bool find_place(const char *text, char path[static LINE_SIZE], int *line)
{
    const char *file = strstr(text, "file \""), *number = strstr(text, "line ");
    while (number && (number[5] < '0' || number[5] > '9'))
        number = strstr(number + 5, "line ");
    if (!file || !number)
        return false;
    file += strlen("file \"");
    snprintf(path, LINE_SIZE, "%.*s", (int)strcspn(file, "\""), file);
    *line = atoi(number + 5);
    return true;
}

static bool read_line(const char *path, int number, char out[static LINE_SIZE])
{
    char *line = NULL;
    size_t room = 0;
    ssize_t n = -1;
    FILE *f = fopen(path, "re");

    for (int i = 0; f && i < number; i++) {
        n = getline(&line, &room, f);
        if (n < 0)
            break;
    }
    if (n > 0)
        copy_line(out, line);
    free(line);
    if (f)
        fclose(f);
    return n > 0;
}

/* Returns the number of the line `wanted` in a file, or 0 if it is not there. */
static int find_line(const char *path, const char *wanted)
{
    char *text = NULL, line[LINE_SIZE];
    size_t room = 0;
    int number = 0;
    bool found = false;
    FILE *f = path[0] ? fopen(path, "re") : NULL;
    while (f && !found && getline(&text, &room, f) >= 0) {
        copy_line(line, text);
        found = strcmp(line, wanted) == 0;
        number++;
    }
    free(text);
    if (f)
        fclose(f);
    return found ? number : 0;
}

/* Adds a DETAIL that quotes the rejected line and names the user's file that it came from, rather than the
 * dry run's copy. */
static void tell_source(const struct config *c, const char *folder, const char *path, int number,
                        struct problem *err)
{
    char line[LINE_SIZE], copy[FILE_PATH_SIZE];

    if (!read_line(path, number, line))
        return;
    if (strncmp(path, folder, strlen(folder)) != 0) {
        problem_detail(err, "%s:%d is \"%s\".", path, number, line);
        return;
    }

    /* The rejected line is in a file that we generated, so search its sources for the same text. */
    for (unsigned i = 0; i < c->n_hba; i++)
        if (strcmp(c->hba[i], line) == 0) {
            problem_detail(err, "The line is \"%s\", from pg_hba in %s.", line, c->file);
            return;
        }

    const char *named = "", *own = NULL;
    if (strstr(path, "ident")) {
        named = config_find_file(c, c->pg_ident_file, copy);
        own = "pg_ident.conf";
    } else if (strstr(path, "hba")) {
        named = config_find_file(c, c->pg_hba_file, copy);
        if (!config_reads_data_rules(c) && !find_line(named, line))
            named = config_find_adopted_rules(c, copy);
        own = "pg_hba.conf";
    }

    int at = find_line(named, line);
    if (at) {
        problem_detail(err, "%s:%d is \"%s\".", named, at, line);
        return;
    }

    if (own)
        problem_detail(err, "The line is \"%s\", from %s/%s.", line, c->data_dir, own);
    else
        problem_detail(err, "The line is \"%s\".", line);
}

/* If the message names a parameter that node.conf sets, as "NAME" or NAME (VALUE), adds a DETAIL that says so
 * and returns true. */
static bool tell_parameter(const struct config *c, const char *fact, struct problem *err)
{
    char quoted[CONFIG_PARAMETER_NAME_SIZE + 2], valued[CONFIG_PARAMETER_NAME_SIZE + 2];
    for (unsigned i = 0; i < c->n_parameters; i++) {
        const struct config_parameter *p = &c->parameters[i];
        snprintf(quoted, sizeof quoted, "\"%s\"", p->name);
        snprintf(valued, sizeof valued, "%s (", p->name);
        if (!strcasestr(fact, quoted) && !strcasestr(fact, valued))
            continue;
        problem_detail(err, "It is set by pg.%s = %s in %s.", p->name, p->value, c->file);
        if (p->value[0] == '"')
            problem_hint(err, "Remove the double quotes.");
        return true;
    }
    return false;
}

/* Removes `in file "PATH" line 17` from a message if the path is in the dry run's directory, which would mean
 * nothing to the user. */
static void cut_place(char *fact, const char *folder)
{
    static const char before[] = " in file \"";
    char *at = strstr(fact, before);
    if (at && strncmp(at + strlen(before), folder, strlen(folder)) == 0)
        *at = '\0';
}

/* Turns one of PostgreSQL's messages into an error.  `cause` points into the output just after the severity,
 * and any CONTEXT, DETAIL and HINT follow on their own lines. */
static bool refuse_config(const struct config *c, const char *folder, const char *cause, struct problem *err)
{
    char fact[LINE_SIZE], next[LINE_SIZE], path[LINE_SIZE], hint[LINE_SIZE] = "";
    int number;

    const char *more = copy_line(fact, cause);
    bool placed = find_place(fact, path, &number);
    while (more && *more) {
        more = copy_line(next, more);
        if (strncmp(next, "CONTEXT:  ", 10) == 0)
            placed = placed || find_place(next, path, &number);
        else if (strncmp(next, "HINT:  ", 7) == 0)
            snprintf(hint, sizeof hint, "%.*s", (int)sizeof hint - 1, next + 7);
        else if (strncmp(next, "DETAIL:  ", 9) != 0)
            break;
    }

    cut_place(fact, folder);
    problem_fact(err, "%s", fact);
    if (hint[0])
        problem_hint(err, "%s", hint);
    if (!tell_parameter(c, fact, err) && placed)
        tell_source(c, folder, path, number, err);
    return false;
}

bool pg_dry_run_judge(const struct config *c, const char *folder, const char *output, struct problem *err)
{
    const char *log = first_of(output, "LOG:  "), *fatal = first_of(output, "FATAL:  ");

    /* The server got as far as its startup process, so it accepted its configuration. */
    if (strstr(output, "startup process (PID")) {
        for (; log; log = first_of(log, "LOG:  ")) {
            char line[LINE_SIZE];
            const char *next = copy_line(line, log);
            bool ident = strstr(line, "pgmesh_ident.conf") ||
                         /* PostgreSQL 15 does not name the file in this message. */
                         strncmp(line, "invalid regular expression", 26) == 0 ||
                         (next && strncmp(next, "CONTEXT:", 8) == 0 && copy_line(line, next) != NULL &&
                          strstr(line, "pgmesh_ident.conf"));
            /* PostgreSQL starts despite an invalid pg_ident file, but then has no maps, which locks the agent
             * out. */
            if (ident)
                return refuse_config(c, folder, log, err);
        }
        return true;
    }

    /* A FATAL message that only sums up follows the one that names the mistake. */
    bool summary = fatal && pg_log_is_summary(fatal);
    const char *cause = fatal && !(summary && log && log < fatal) ? fatal : log;
    if (!cause) /* Conflicting settings are reported before logging begins. */
        cause = first_of(output, "postgres: ");

    if (cause) {
        refuse_config(c, folder, cause, err);
        if (fatal && strstr(fatal, "Unix-domain sockets") && !err->hint[0])
            problem_hint(err, "User \"%s\" must belong to the group that unix_socket_group names.", c->user);
        if (c->pg_tls_self_signed && strstr(cause, "SSL is not supported by this build"))
            problem_hint(
                err, "Set pg_tls_self_signed = off, or install a PostgreSQL that was built with OpenSSL.");
        if (c->pg_tls == CONFIG_TLS_VERIFY && strstr(cause, "server certificate file \"server.crt\"") &&
            !err->hint[0])
            problem_hint(err, "pg_tls = verify-full requires a server certificate. Set pg.ssl_cert_file and "
                              "pg.ssl_key_file.");
        return false;
    }

    char last[LINE_SIZE];
    copy_line(last, output);
    return problem_fact(err, "%s", last[0] ? last : "PostgreSQL exited without an error message");
}

static void collect_warnings(struct text *warnings, const char *output)
{
    static const char severity[] = "WARNING:  ";

    for (const char *at = first_of(output, severity); at; at = first_of(at, severity))
        text_put(warnings, "%.*s\n", (int)strcspn(at, "\n"), at);
}

bool pg_dry_run_find_warning(char *out, size_t size, const char *warnings, const char *name)
{
    char line[LINE_SIZE], quoted[CONFIG_PARAMETER_NAME_SIZE + 2];
    snprintf(quoted, sizeof quoted, "\"%s\"", name);

    while (warnings != NULL) {
        warnings = copy_line(line, warnings);
        bool rejects = strstr(line, "invalid ") || strstr(line, "outside the valid range") ||
                       strstr(line, "requires a Boolean");
        if (rejects && strcasestr(line, quoted) != NULL)
            return snprintf(out, size, "%s", line) > 0;
    }
    return false;
}

/* ---- the temporary data directory ---------------------------------------------------------------------- */

static bool make_folders(const char *folder)
{
    static const char *const names[] = {
        "global",      "base",       "pg_wal",           "pg_wal/archive_status", "pg_notify",
        "pg_dynshmem", "pg_stat",    "pg_wal/summaries", "pg_stat_tmp",           "pg_subtrans",
        "pg_twophase", "pg_serial",  "pg_xact",          "pg_commit_ts",          "pg_tblspc",
        "pg_replslot", "pg_logical", "pg_snapshots",     "pg_multixact",          NULL};
    char path[FILE_PATH_SIZE];
    for (const char *const *n = names; *n; n++)
        if (!hand_path(path, folder, "%s", *n) || mkdir(path, 0700) < 0)
            return false;
    return true;
}

/* Links the real data directory's entries into `folder`, because parameters may name certificates and
 * included files by relative paths. */
static bool link_own_files(struct hand *h, const char *folder, struct problem *err)
{
    static const char left_out[] =
        "postmaster.pid|postmaster.opts|standby.signal|recovery.signal|backup_label|tablespace_map";

    struct listing entries = listing_open(h->config->data_dir, "");
    for (const char *name; (name = listing_next(&entries));) {
        char from[FILE_PATH_SIZE], to[FILE_PATH_SIZE];
        if (text_choice(left_out, name) < 0 && name[0] != '.' &&
            hand_path(from, h->config->data_dir, "%s", name) && hand_path(to, folder, "%s", name))
            (void)!symlink(from, to); /* This fails for the entries that the dry run has created itself. */
    }
    return listing_close(&entries) ||
           problem_fact(err, "could not read directory \"%s\": %s", h->config->data_dir, strerror(errno));
}

/* Creates the directories and files that pg_resetwal needs in order to write a new control file. */
static bool make_skeleton(struct hand *h, const char *folder, struct problem *err)
{
    char version[16];
    snprintf(version, sizeof version, "%d\n", pg_version_of_programs(h));

    hand_files_as_postgres(h, true);
    bool ok = make_folders(folder) &&
              pg_config_file_write(h, folder, "PG_VERSION", version, strlen(version), NULL) &&
              pg_config_file_write(h, folder, "global/pg_control", "", 0, NULL);
    if (!ok)
        problem_fact(err, "could not write to \"%s\": %s", folder, strerror(errno));
    hand_files_as_postgres(h, false);
    return ok;
}

/* Creates a control file with pg_resetwal, and then removes the WAL, so that the server exits once it has
 * accepted its configuration. */
static bool make_control(struct hand *h, const char *folder, struct pg_run *run, struct problem *err)
{
    struct pg_control control;
    char segment[32], wal[FILE_PATH_SIZE];
    uint32_t mb = pg_process_control(h, &control, NULL) ? control.segment_bytes >> 20 : 0;
    snprintf(segment, sizeof segment, "--wal-segsize=%u",
             mb > 0 ? mb : 1); /* PostgreSQL validates min_wal_size against the segment size. */
    *run = (struct pg_run){
        .program = "pg_resetwal", .args = {"-f", "-D", folder, segment, NULL}, .lasting = true};
    if (pg_run(h, run) != 0)
        return problem_fact(err, "could not prepare to validate the configuration: pg_resetwal: %s",
                            pg_run_last_line(run));
    return hand_path(wal, folder, "pg_wal") && pg_process_remove_tree(wal);
}

static bool write_configuration(struct hand *h, const char *folder, const struct pg_config_state *s,
                                struct problem *err)
{
    hand_files_as_postgres(h, true);
    bool ok = pg_config_write_apart(h, folder, s, err) && link_own_files(h, folder, err);
    hand_files_as_postgres(h, false);
    return ok;
}

/* ---- the dry run --------------------------------------------------------------------------------------- */

/* Runs a server in `folder` until it exits, with those `options`, which end with NULL. */
static void run_server(struct hand *h, const char *folder, const char *const *options, struct pg_run *run,
                       struct text *warnings)
{
    char file[FILE_PATH_SIZE + 32], data[PG_RUN_OPTION];
    pg_run_data_directory(data, folder);
    snprintf(file, sizeof file, "--config_file=%s/pgmesh.conf", folder);
    *run = (struct pg_run){.program = "postgres",
                           .args = {"-D", folder, data, file, "--listen_addresses=", "--shared_buffers=1MB",
                                    "--huge_pages=try", "--logging_collector=off", "--log_destination=stderr",
                                    "--log_line_prefix=", "--log_min_messages=warning",
                                    "--log_error_verbosity=default", "--lc_messages=C",
                                    "--external_pid_file=", NULL},
                           .lasting = true,
                           .limit_ms = PG_TRIAL_MS};

    const char **arg = run->args;
    while (*arg)
        arg++;
    while (*options)
        *arg++ = *options++;

    pg_run(h, run);
    collect_warnings(warnings, run->output);
}

static bool start_server(struct hand *h, const char *folder, enum pg_trial_place where, struct pg_run *run,
                         struct text *warnings, struct problem *err)
{
    /* If we lack the memory to test another host's configuration, let it pass, because that host may have more. */
    bool elsewhere = where == TRIAL_ELSEWHERE;
    if (!pg_requirements_check_memory(h, folder, !elsewhere, run, elsewhere ? NULL : err))
        return elsewhere;

    char hba[FILE_PATH_SIZE + 32], ident[FILE_PATH_SIZE + 32], socket[FILE_PATH_SIZE + 32];
    snprintf(hba, sizeof hba, "--hba_file=%s/pgmesh_hba.conf", folder);
    snprintf(ident, sizeof ident, "--ident_file=%s/pgmesh_ident.conf", folder);
    snprintf(socket, sizeof socket, "--unix_socket_directories=%s", folder);

    /* Libraries, groups and certificates may exist only on the host for which the configuration is meant. */
    const char *const here[] = {hba, ident, socket, NULL};
    const char *const there[] = {
        hba, ident, socket, "--shared_preload_libraries=", "--unix_socket_group=", "--ssl=off", NULL};
    run_server(h, folder, elsewhere ? there : here, run, warnings);
    return pg_dry_run_judge(h->config, folder, run->output, err);
}

/* Copies a list of libraries, and puts `prefix` before each name that has no directory. */
static void list_libraries(char *out, size_t size, const char *list, const char *prefix)
{
    size_t used = 0;
    for (const char *p = list + strspn(list, ", "); *p && used < size; p += strspn(p, ", ")) {
        size_t n = strcspn(p, ","); /* To PostgreSQL, "a b" is one name. */
        used += (size_t)snprintf(out + used, size - used, "%s%s%.*s", used ? "," : "",
                                 memchr(p, '/', n) ? "" : prefix, (int)n, p);
        p += n;
    }
}

/* Checks that the libraries which every session loads exist.  A start does not load them, but a missing one
 * makes all logins fail.  They are tried as shared_preload_libraries, and any error other than a missing file
 * is ignored. */
static bool try_session_libraries(struct hand *h, const char *folder, const char *parameter,
                                  const char *prefix, struct pg_run *run, struct text *warnings,
                                  struct problem *err)
{
    char list[LINE_SIZE * 2] = "", option[LINE_SIZE * 3];
    if (!pg_requirements_may_be_set(h, folder, parameter) ||
        !pg_requirements_ask(h, folder, parameter, run) || pg_run_ends_empty(run))
        return true;

    list_libraries(list, sizeof list, pg_run_last_line(run), prefix);
    snprintf(option, sizeof option, "--shared_preload_libraries=%s", list);
    run_server(h, folder, (const char *const[]){option, NULL}, run, warnings);

    const char *missing = first_of(run->output, "FATAL:  ");
    if (!missing || strncmp(missing, "could not access file", 21) != 0)
        return true;
    refuse_config(h->config, folder, missing, err);
    return problem_detail(err, "The library is listed in %s, so all logins would fail.", parameter);
}

enum pg_trial_result pg_dry_run_with_warnings(struct hand *h, const struct pg_config_state *s,
                                              enum pg_trial_place where,
                                              char warnings[static PG_TRIAL_WARNINGS_SIZE],
                                              struct problem *err)
{
    char room[PG_TRIAL_WARNINGS_SIZE] = "";
    struct text seen = {room, sizeof room, 0};
    struct pg_trial_folder own;
    const char *folder = own.path;
    struct pg_run *run = calloc(1, sizeof *run);
    if (!run || !pg_dry_run_dir_make(h, &own)) {
        free(run);
        problem_fact(err, "could not create a directory in /tmp: %s", strerror(errno));
        return TRIAL_IMPOSSIBLE;
    }

    bool is_prepared = make_skeleton(h, folder, err) && make_control(h, folder, run, err);
    bool ok =
        is_prepared && write_configuration(h, folder, s, err) &&
        (pg_requirements_ask(h, folder, "port", run) ||
         pg_dry_run_judge(h->config, folder, run->output, err)) &&
        start_server(h, folder, where, run, &seen, err) &&
        (where == TRIAL_ELSEWHERE ||
         (pg_requirements_check(h, folder, run, err) &&
          (where == TRIAL_HERE || pg_requirements_check_data(h, folder, run, err)) &&
          (where == TRIAL_RUNNING || pg_tls_check(h, folder, run, err)) &&
          try_session_libraries(h, folder, "session_preload_libraries", "", run, &seen, err) &&
          try_session_libraries(h, folder, "local_preload_libraries", "$libdir/plugins/", run, &seen, err)));
    if (ok)
        memcpy(warnings, room, sizeof room);

    pg_dry_run_dir_remove(&own);
    free(run);
    if (!is_prepared)
        return TRIAL_IMPOSSIBLE;
    return ok ? TRIAL_PASSED : TRIAL_REFUSED;
}

bool pg_dry_run(struct hand *h, const struct pg_config_state *s, enum pg_trial_place where,
                struct problem *err)
{
    char unused[PG_TRIAL_WARNINGS_SIZE];
    return pg_dry_run_with_warnings(h, s, where, unused, err) == TRIAL_PASSED;
}

bool pg_dry_run_start(struct hand *h, const struct pg_config_state *s, struct problem *err)
{
    return pg_version_fits(h, err) && pg_host_check(h, err) && pg_dry_run(h, s, TRIAL_HERE, err);
}
