#include "node/pg/upgrade/pg_version_trial.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/util/clock.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/settings/pg_dry_run.h"
#include "node/pg/settings/pg_dry_run_dir.h"
#include "node/pg/settings/pg_parameters.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_note.h"
#include "node/pg/upgrade/pg_upgrade_space.h"

#define REQUEST_NOTE "trial"

enum { SERIALS = 10000000, REQUEST_MS = 120000 };

bool pg_version_trial_request(struct hand *h, int major, json_t *found, struct problem *err)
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

void pg_version_trial_serve(struct hand *h, instant *asked)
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
