#include "node/pg/settings/pg_commit_library.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/system/pg_install.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/settings/pg_dry_run_dir.h"
#include "node/pg/settings/pg_requirements.h"
#include "node/pg/state/hand_state.h"
#include "node/preload/commit_library.h"

enum { LOAD_LIMIT_MS = 10000 };

static void set_state(struct hand *h, enum commit_library_state state)
{
    hand_edit(h);
    bool changed = h->sample.commit_library.state != state;
    h->sample.commit_library.state = (uint8_t)state;
    hand_post_if(h, changed);
}

void pg_commit_library_observe(struct hand *h, bool loaded)
{
    if (loaded)
        set_state(h, COMMIT_LIBRARY_LOADED);
    else
        set_state(h, h->config->hold_commits ? COMMIT_LIBRARY_MISSING : COMMIT_LIBRARY_OFF);
}

/* ---- before a start ------------------------------------------------------------------------------------- */

static bool link_from_data(struct hand *h, const char *directory, const char *name)
{
    char from[FILE_PATH_SIZE], to[FILE_PATH_SIZE];
    hand_files_as_postgres(h, true);
    bool linked = hand_path(from, h->config->data_dir, "%s", name) && hand_path(to, directory, "%s", name) &&
                  symlink(from, to) == 0;
    hand_files_as_postgres(h, false);
    return linked;
}

/* Tests whether PostgreSQL can load the commit library.  "postgres -C shared_memory_size" loads the preloaded
 * libraries and exits.  It only reads the control file, and puts its lock file into the scratch directory. */
static bool try_loading(struct hand *h, struct pg_run *run, struct problem *why)
{
    static const char preload[] = "--shared_preload_libraries=" COMMIT_LIBRARY_PATH;
    struct pg_trial_folder scratch;
    if (!pg_dry_run_dir_make(h, &scratch))
        return problem_fact(why, "could not create a directory in /tmp: %s", strerror(errno));

    *run =
        (struct pg_run){.program = "postgres",
                        .args = {"-D", scratch.path, "--config_file=/dev/null", "--lc_messages=C", preload,
                                 PG_RUN_MIN_WAL_SIZE, PG_RUN_MAX_WAL_SIZE, "-C", "shared_memory_size", NULL},
                        .lasting = true,
                        .limit_ms = LOAD_LIMIT_MS};
    bool loaded = false;
    if (!link_from_data(h, scratch.path, "PG_VERSION") || !link_from_data(h, scratch.path, "global"))
        problem_fact(why, "could not write to \"%s\"", scratch.path);
    else if (pg_run(h, run) == 0)
        loaded = true;
    else if (run->n_output == 0)
        problem_fact(why, "PostgreSQL crashed or hung while loading it");
    else
        problem_fact(why, "%s", pg_run_first_error(run));

    pg_dry_run_dir_remove(&scratch);
    return loaded;
}

/* Sets h->preload to the user's shared_preload_libraries plus the commit library.  We ask PostgreSQL for the
 * user's value, because it may come from any configuration file, including postgresql.auto.conf. */
static bool extend_list(struct hand *h, struct pg_run *run, struct problem *why)
{
    if (!pg_requirements_ask(h, h->config->data_dir, "shared_preload_libraries", run))
        return problem_fact(why, "could not read shared_preload_libraries: %s", pg_run_first_error(run));
    const char *list = pg_run_ends_empty(run) ? "" : pg_run_last_line(run);
    if (strlen(list) + 1 >= sizeof run->line)
        return problem_fact(why, "shared_preload_libraries is too long");
    snprintf(h->preload, sizeof h->preload, "--shared_preload_libraries=%s%s", list,
             commit_library_choose_suffix(list));
    return true;
}

static bool add_library(struct hand *h)
{
    struct problem why = {.fact = "out of memory"};
    struct pg_run *run = malloc(sizeof *run);
    bool added = run != NULL && try_loading(h, run, &why) && extend_list(h, run, &why);
    free(run);
    if (added || hand_ends(h))
        return added;
    /* New clusters enable the library by default, so do not warn on a host where it was never installed. */
    const struct pg_sample seen = hand_sample(h);
    bool never_installed =
        seen.commit_library.installed == 0 && seen.commit_library.state != COMMIT_LIBRARY_LOADED;
    log_event(never_installed ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING, "commit_library_missing",
              "starting PostgreSQL without the commit library (package pgmesh-pg%d): %s",
              pg_install_version_of(h->config->data_dir), why.fact);
    return false;
}

void pg_commit_library_prepare(struct hand *h)
{
    h->preload[0] = '\0';
    pg_commit_library_find_installed(h);
    /* Report a missing library now, before any client can connect.  The library is reported as loaded only
     * after a query on the running server has confirmed that. */
    if (!h->config->hold_commits || !add_library(h))
        pg_commit_library_observe(h, false);
    else if (hand_sample(h).commit_library.state != COMMIT_LIBRARY_LOADED)
        set_state(h, COMMIT_LIBRARY_UNKNOWN);
}

/* ---- other major versions ------------------------------------------------------------------------------- */

/* Tells whether the commit library is installed for PostgreSQL `major`.  This searches the usual locations of
 * $libdir, because pg_config is not installed everywhere. */
static bool is_installed_for(const struct hand *h, int major)
{
    static const char *const places[] = {"lib", "lib/postgresql", "lib64", "lib64/pgsql"};
    char bin[FILE_PATH_SIZE], path[FILE_PATH_SIZE];
    if (!pg_install_of(bin, h->config->bin_dir, major))
        return false;
    for (size_t i = 0; i < sizeof places / sizeof *places; i++)
        if (hand_path(path, bin, "../%s/" COMMIT_LIBRARY_NAME ".so", places[i]) && access(path, F_OK) == 0)
            return true;
    return false;
}

void pg_commit_library_find_installed(struct hand *h)
{
    uint32_t servers = pg_install_all(h->config->bin_dir), installed = 0;
    for (int i = 0; i <= INSTALLED_NEWEST - INSTALLED_OLDEST; i++)
        if ((servers >> i & 1) && is_installed_for(h, INSTALLED_OLDEST + i))
            installed |= 1U << i;
    hand_edit(h);
    h->sample.installed = servers;
    h->sample.commit_library.installed = installed;
    pthread_mutex_unlock(&h->lock);
}
