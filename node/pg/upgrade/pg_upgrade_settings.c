#include "node/pg/upgrade/pg_upgrade_settings.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/util/clock.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/datadir/pg_local_files.h"
#include "node/pg/settings/pg_dry_run.h"
#include "node/pg/settings/pg_dry_run_dir.h"
#include "node/pg/settings/pg_parameters.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_note.h"
#include "node/pg/upgrade/pg_upgrade_program.h"
#include "node/pg/upgrade/pg_upgrade_space.h"

enum { ORIGINS_DEFAULT = 10, ORIGINS_FOR_COPIES = 2, ORIGIN_BYTES = 16 };

bool pg_upgrade_settings_try(struct hand *h, const char *fresh, struct problem *err)
{
    struct pg_config_state s = {.nobody = true};
    struct problem why = {0};
    h->version_dir = fresh;
    bool ok = pg_dry_run(h, &s, TRIAL_RUNNING, &why);
    h->version_dir = NULL;
    if (ok)
        return true;

    bool is_older = pg_install_version_of(fresh) < pg_install_version_of(h->config->data_dir);
    problem_fact(err, "the %s PostgreSQL version rejects the configuration: %s", is_older ? "old" : "new",
                 why.fact);
    if (why.detail[0])
        problem_detail(err, "%s", why.detail);
    return problem_hint(
        err, "Change or remove the setting in node.conf or postgresql.conf, with \"pgmesh unset\" or "
             "with ALTER SYSTEM RESET. The result must be valid for both versions.");
}

/* Returns the max_active_replication_origins that the upgraded server needs in order to start, or 0 if the
 * default is enough.  Before version 18, max_replication_slots limited the origins.  The user cannot set the
 * new parameter in advance, because the old version rejects it. */
static long count_origins_needed(const struct hand *h, const char *fresh)
{
    char path[FILE_PATH_SIZE];
    struct stat st;
    if (pg_install_version_of(h->config->data_dir) >= PG_UPGRADE_FIRST_WITH_ORIGINS ||
        pg_install_version_of(fresh) < PG_UPGRADE_FIRST_WITH_ORIGINS ||
        !hand_path(path, h->config->data_dir, "pg_logical/replorigin_checkpoint") || stat(path, &st) < 0)
        return 0;
    long origins = (long)(st.st_size / ORIGIN_BYTES);
    return origins + ORIGINS_FOR_COPIES > ORIGINS_DEFAULT ? origins + ORIGINS_DEFAULT : 0;
}

static bool copy_settings(struct hand *h, const char *fresh)
{
    char from[FILE_PATH_SIZE], to[PG_DIR_PATH + 32];
    size_t n = 0;

    bool ok = pg_local_files_save(h) && pg_local_files_restore(h, fresh) &&
              hand_path(from, h->config->data_dir, "postgresql.auto.conf");
    pg_local_files_forget(h);
    if (!ok)
        return false;

    snprintf(to, sizeof to, "%s/postgresql.auto.conf", fresh);
    long origins = count_origins_needed(h, fresh);
    hand_files_as_postgres(h, true);
    bool exists = access(from, F_OK) == 0;
    char *text = exists ? file_read(from, FILE_TEXT | FILE_ANYBODYS, 1 << 20, &n, NULL) : NULL;
    FILE *f = text || !exists ? fopen(to, "we") : NULL;
    ok = f && (!text || fwrite(text, 1, n, f) == n) &&
         (!origins || fprintf(f, "\nmax_active_replication_origins = '%ld'\n", origins) > 0);
    ok = f && fclose(f) == 0 && ok;
    hand_files_as_postgres(h, false);
    free(text);
    return ok;
}

bool pg_upgrade_settings_carry(struct hand *h, const char *fresh, struct problem *err)
{
    return copy_settings(h, fresh) ||
           problem_fact(err, "could not copy the settings to the new data directory: %s", strerror(errno));
}

/* ---- the same check on each standby ---- */

#define REQUEST_NOTE "trial"

enum { SERIALS = 10000000, REQUEST_MS = 120000 };

bool pg_upgrade_settings_request_trial(struct hand *h, int major, json_t *found, struct problem *err)
{
    long long request = clock_ms() % SERIALS * VERSION_TRIAL_MAJORS + major;
    char note[24];

    snprintf(note, sizeof note, "%lld\n", request);
    if (!pg_note_write(h->config->state_dir, REQUEST_NOTE, note))
        return problem_fact(err, "could not write to \"%s\": %s", h->config->state_dir, strerror(errno));

    FIELD_SET(found, version_trial, json_integer(request));
    return true;
}

/* The agent's other threads must go on using the present programs, so the dry run gets a manager of its own. */
static bool run_with_programs(struct hand *h, const char *version_dir, struct problem *err)
{
    const struct pg_config_state state = {.nobody = true};
    struct hand *trial = calloc(1, sizeof *trial);

    if (trial == NULL)
        return problem_fact(err, "out of memory");

    trial->setup = h->setup;
    trial->config = h->config;
    trial->uid = h->uid;
    trial->gid = h->gid;
    trial->drop = h->drop;
    trial->n_groups = h->n_groups;
    memcpy(trial->groups, h->groups, sizeof trial->groups);
    memcpy(trial->home, h->home, sizeof trial->home);
    trial->version_dir = version_dir;
    trial->wake = -1;
    trial->end = h->end;
    pthread_mutex_init(&trial->lock, NULL);
    pg_parameters_open(trial, NULL);

    bool starts = pg_dry_run(trial, &state, TRIAL_RUNNING, err);

    pthread_mutex_destroy(&trial->lock);
    free(trial);
    return starts;
}

static bool try_version(struct hand *h, unsigned major, struct problem *err)
{
    struct pg_trial_folder folder;
    char path[FILE_PATH_SIZE], version[16];

    if (!pg_dry_run_dir_make(h, &folder))
        return problem_fact(err, "could not create a directory in /tmp: %s", strerror(errno));

    snprintf(path, sizeof path, "%s/PG_VERSION", folder.path);
    snprintf(version, sizeof version, "%u\n", major);
    hand_files_as_postgres(h, true);
    bool starts = file_replace(path, version, strlen(version), 0600, err);
    hand_files_as_postgres(h, false);

    starts = starts && run_with_programs(h, folder.path, err);
    pg_dry_run_dir_remove(&folder);
    return starts;
}

static bool can_keep_old_data(struct hand *h)
{
    static struct pg_dir_copy copy;
    json_auto_t *sizes = json_object();

    snprintf(copy.root, sizeof copy.root, "%s", h->config->data_dir);
    snprintf(copy.fresh, sizeof copy.fresh, "%s", h->config->data_dir);
    return !pg_dir_is_fixed(h) &&
           pg_upgrade_check_space(&copy, pg_install_version_of(copy.root), false, "", sizes, NULL);
}

static uint32_t take_request(struct hand *h)
{
    char note[24];

    if (hand_phase_now(h) != PG_PRIMARY ||
        !pg_note_read(h->config->state_dir, REQUEST_NOTE, note, sizeof note))
        return 0;
    return pg_note_write(h->config->state_dir, REQUEST_NOTE, NULL) ? (uint32_t)strtoul(note, NULL, 10) : 0;
}

void pg_upgrade_settings_serve_trial(struct hand *h, instant *asked)
{
    struct version_trial *trial = &h->sample.version_trial;
    struct problem why = {0};
    uint32_t request = take_request(h);

    hand_edit(h);
    if (request != 0)
        *asked = fence_now();
    if (request != 0 || h->sample.phase != PG_PRIMARY || hand_ms_since(*asked) > REQUEST_MS)
        trial->asked = request;
    if (trial->answered == 0)
        trial->answered = VERSION_TRIAL_NONE;
    uint32_t wanted = h->goal.version_trial != trial->answered ? h->goal.version_trial : 0;
    pthread_mutex_unlock(&h->lock);

    if (wanted == 0)
        return;
    bool starts = try_version(h, wanted % VERSION_TRIAL_MAJORS, &why);
    bool can_keep = can_keep_old_data(h);
    if (hand_ends(h))
        return;

    hand_edit(h);
    trial->answered = wanted;
    trial->cannot_keep = !can_keep;
    snprintf(trial->error, sizeof trial->error, "%.*s", (int)sizeof trial->error - 1, starts ? "" : why.fact);
    hand_post(h);
}
