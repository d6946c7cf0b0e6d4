#include "node/pg/server/pg_config_fallback.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"

enum {
    /* The worker runs this check, so a failover may have to wait for it. */
    CHECK_MS = 2000,
    ROUNDS_MAX = 20
};

static const char CHECKED[] = "pgmesh.check.conf", AUTO[] = "postgresql.auto.conf",
                  ACCEPTED[] = "settings.accepted";

/* PostgreSQL's verdict on a configuration, and the first line that it rejected, if it named one. */
struct check {
    enum pg_files_verdict verdict;
    int line;
    bool in_auto;
};

/* Finds the first error in `output` that makes ProcessConfigFileInternal() apply nothing, or returns NULL.  The
 * messages are always in English, because PostgreSQL emits them before it sets lc_messages. */
static const char *find_fatal_error(const char *output)
{
    static const char *const errors[] = {"unrecognized configuration parameter",
                                         "syntax error in file",
                                         "could not open configuration",
                                         "could not stat file",
                                         "empty configuration",
                                         "configuration file recursion",
                                         "input in flex scanner failed"};
    const char *first = NULL;
    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++) {
        const char *at = strstr(output, errors[i]);
        first = at && (!first || at < first) ? at : first;
    }
    return first;
}

static struct check read_output(int status, const char *output)
{
    static const char before_line[] = "\" line ";
    if (status <= 0)
        return (struct check){.verdict = status == 0 ? FILES_ACCEPTED : FILES_UNCHECKED};
    const char *error = find_fatal_error(output), *place = error ? strstr(error, before_line) : NULL;
    struct check c = {.verdict = error ? FILES_REFUSED : FILES_BAD_VALUE};
    if (place && place < error + strcspn(error, "\n")) {
        c.line = (int)strtol(place + strlen(before_line), NULL, 10);
        c.in_auto = strncmp(place - strlen(AUTO), AUTO, strlen(AUTO)) == 0;
    }
    return c;
}

/* Makes PostgreSQL check `text` and postgresql.auto.conf.  "postgres -C" takes no lock and starts nothing, so
 * a running server is unaffected. */
static struct check check_text(struct hand *h, const char *text)
{
    char file[PG_RUN_OPTION], data[PG_RUN_OPTION];
    const struct hand_file checked = hand_data_file(h, "%s", CHECKED);
    if (!pg_config_put_file(h, CHECKED, text, NULL))
        return (struct check){.verdict = FILES_UNCHECKED};

    snprintf(file, sizeof file, "--config_file=%s", checked.path);
    pg_run_data_directory(data, h->config->data_dir);
    struct pg_run run = {.program = "postgres",
                         .args = {"-C", "port", "-D", h->config->data_dir, data, file, NULL},
                         .steady = true,
                         .limit_ms = CHECK_MS};
    int status = pg_run(h, &run);
    unlink(checked.path);
    return read_output(run.interrupted ? -1 : status, run.output);
}

static uint64_t digest_files(const struct pg_config_state *own)
{
    return pg_drift_digest(own->included) * 31 + pg_drift_digest(own->altered);
}

static char *read_accepted(struct hand *h)
{
    return file_read(hand_state_file(h, ACCEPTED).path, FILE_TEXT | FILE_ITSELF, SIZE_MAX, NULL, NULL);
}

static void keep_accepted(struct hand *h, const char *text)
{
    char path[FILE_PATH_SIZE], *kept = read_accepted(h);
    if ((!kept || strcmp(kept, text) != 0) && hand_path(path, h->config->state_dir, ACCEPTED))
        /* A failed write is tolerable: without this copy, we use the user's files minus the rejected lines. */
        file_replace(path, text, strlen(text), 0600, NULL);
    free(kept);
}

static bool check_files(struct hand *h, const struct pg_config_state *own)
{
    char includes[4 * FILE_PATH_SIZE + 64];
    struct pg_config_state again = {0};
    uint64_t digest = digest_files(own);
    if (digest == h->files.digest && h->files.verdict != FILES_UNCHECKED)
        return false;
    pg_config_includes(&(struct text){includes, sizeof includes, 0}, h->config);
    enum pg_files_verdict verdict = check_text(h, includes).verdict;
    pg_config_read_own(h, &again);
    bool stable = digest_files(&again) == digest;
    pg_config_forget_own(&again);
    h->files.verdict = verdict;
    h->files.digest = stable ? digest : 0;
    if (stable && verdict == FILES_ACCEPTED)
        keep_accepted(h, own->included ? own->included : "");
    return true;
}

bool pg_config_fallback_check(struct hand *h)
{
    struct pg_config_state own = {0};
    pg_config_read_own(h, &own);
    bool changed = check_files(h, &own);
    pg_config_forget_own(&own);
    return changed;
}

/* Replaces *text by a copy in which line number `line` is commented out. */
static bool comment_out(char **text, int line)
{
    const char *at = *text;
    char *changed;
    for (int i = 1; i < line && *at; i++) {
        at += strcspn(at, "\n");
        at += *at == '\n';
    }
    if (!*at || asprintf(&changed, "%.*s# refused by PostgreSQL: %s", (int)(at - *text), *text, at) < 0)
        return false;
    free(*text);
    *text = changed;
    return true;
}

static bool comment_out_auto(struct hand *h, int line)
{
    char *text = pg_config_read_file(h, AUTO, NULL);
    bool ok = text && comment_out(&text, line) && pg_config_replace_auto(h, text, NULL, NULL);
    free(text);
    if (ok)
        log_event(LOG_LEVEL_WARNING, "setting_removed",
                  "commented out line %d of postgresql.auto.conf, which prevented PostgreSQL from reloading",
                  line);
    return ok;
}

char *pg_config_fallback_choose(struct hand *h, const struct pg_config_state *s)
{
    bool starts = h->postmaster == 0;
    check_files(h, s);
    bool refused = h->files.verdict == FILES_REFUSED || (starts && h->files.verdict == FILES_BAD_VALUE);

    /* Replace rejected files for a reload, or for a start during a failover.  Any other start is allowed to fail, so
     * that the operator sees the error. */
    bool replaces = refused && (!starts || s->sealed);
    if (replaces && !h->files.replaced)
        log_event(LOG_LEVEL_WARNING, "configuration_fallback",
                  "PostgreSQL rejects its configuration files: using the last accepted settings until the "
                  "files are corrected");
    h->files.replaced = replaces;
    if (!replaces)
        return NULL;

    /* The accepted copy may be missing or no longer valid, so comment out what PostgreSQL rejects, one line in each
     * round. */
    char *text = read_accepted(h);
    if (!text)
        text = strdup(s->included ? s->included : "");
    for (int round = 0; text && round < ROUNDS_MAX; round++) {
        struct check c = check_text(h, text);
        if (c.line <= 0 || !(c.in_auto ? comment_out_auto(h, c.line) : comment_out(&text, c.line)))
            break;
    }
    return text;
}
