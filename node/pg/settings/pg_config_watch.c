#include "node/pg/settings/pg_config_watch.h"

#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/listing.h"
#include "node/pg/settings/pg_file_findings.h"
#include "node/pg/settings/pg_hba_reload.h"
#include "node/pg/settings/pg_in_force.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/settings/pg_parameters.h"
#include "node/pg/settings/pg_drift_watch.h"
#include "node/pg/settings/pg_dry_run.h"

enum {
    /* A file is judged once it has been unchanged for a turn, because it may still be being written. */
    TURN_MS = 2000,
    /* The reason for a refusal can lie outside the files, and end without a change to them. */
    REFUSED_AGAIN_MS = 10000,
    /* A dry run that hangs must take only a small share of this thread's time. */
    REST_FACTOR = 4
};

static uint64_t sum_of_file(int folder, const char *name)
{
    struct stat s;
    if (fstatat(folder, name, &s, 0) < 0)
        return 0;
    uint64_t sum = s.st_ino * 31 + (uint64_t)s.st_size;
    return (sum * 1000003 + (uint64_t)s.st_mtim.tv_sec) * 1000003 + (uint64_t)s.st_mtim.tv_nsec;
}

static bool has_settings(const char *name)
{
    size_t n = strlen(name);
    return n >= 5 && strcmp(name + n - 5, ".conf") == 0 && strncmp(name, "pgmesh", 6) != 0 &&
           strcmp(name, "pg_hba.conf") != 0 && strcmp(name, "pg_ident.conf") != 0;
}

/* Returns a checksum that changes whenever one of the user's files of settings in the directory does. */
static uint64_t sum_of_files(const char *folder)
{
    uint64_t sum = 0;
    struct listing files = listing_open(folder, "");
    for (const char *name; (name = listing_next(&files));)
        if (has_settings(name))
            /* A sum does not depend on the order of the entries. */
            sum += sum_of_file(files.fd, name);
    listing_abandon(&files);
    return sum;
}

static uint64_t sum_of_rules(const struct config *c)
{
    char path[FILE_PATH_SIZE];
    uint64_t sum = sum_of_file(AT_FDCWD, config_find_file(c, c->pg_hba_file, path));

    sum += sum_of_file(AT_FDCWD, config_find_file(c, c->pg_ident_file, path));
    sum += sum_of_file(AT_FDCWD, config_find_adopted_rules(c, path));
    if (file_path(path, c->data_dir, "pg_ident.conf"))
        sum += sum_of_file(AT_FDCWD, path);
    return sum;
}

static uint64_t sum_of_settings(const struct hand *h)
{
    char below[FILE_PATH_SIZE];
    uint64_t sum =
        sum_of_files(h->config->data_dir) + sum_of_file(AT_FDCWD, h->config->pg_conf_file) +
        atomic_load(&h->tls_files) +
        /* Add whether PostgreSQL rejected the files at the worker thread's last check, because the checksums
                    * above miss an error in an included file. */
        (h->files.verdict >= FILES_BAD_VALUE);
    return hand_path(below, h->config->data_dir, "conf.d") ? sum * 3 + sum_of_files(below) : sum;
}

/* Judges the configuration.  Returns when to do so again although no file has changed, or never if it is valid. */
static instant judge_config(struct hand *h)
{
    char warnings[PG_TRIAL_WARNINGS_SIZE];
    struct problem why = {0};
    instant began = fence_now();

    hand_edit(h);
    struct pg_config_state s = h->conf;
    pthread_mutex_unlock(&h->lock);
    s.upstream = NULL;
    s.nobody = true;
    enum pg_trial_result result = pg_dry_run_with_warnings(h, &s, TRIAL_RUNNING, warnings, &why);
    instant again_at =
        instant_add(fence_now(), span_ms(REFUSED_AGAIN_MS + REST_FACTOR * hand_ms_since(began)));
    if (hand_ends(h) || result == TRIAL_IMPOSSIBLE)
        return again_at;

    bool is_refused = result == TRIAL_REFUSED;
    bool was_refused = atomic_exchange(&h->conf_refused, is_refused);
    if (was_refused && !is_refused)
        log_event(LOG_LEVEL_INFO, "configuration_good", "PostgreSQL's configuration is valid again");
    if (is_refused && !was_refused)
        log_problem(LOG_LEVEL_ERROR, "configuration_refused", &why);
    return is_refused ? again_at : instant_never();
}

/* A promote_program that cannot run vetoes every promotion, and the forecast must know that beforehand. */
static void watch_promote_program(struct hand *h)
{
    struct problem why = {0};
    if (h->setup.can_permit == NULL || h->setup.can_permit(h->setup.permit_arg, &why))
        return;

    hand_edit(h);
    bool is_new = !(h->sample.preflight & PREFLIGHT_FORBIDDEN);
    h->forbidden = instant_max(h->forbidden, instant_add(fence_now(), span_ms(3 * (int64_t)TURN_MS)));
    hand_post_if(h, is_new);
    if (is_new)
        log_problem(LOG_LEVEL_ERROR, "promote_program", &why);
}

/* Sleeps for TURN_MS, even if woken, so that a file which is being written has time to become complete.  The
 * wait ends early only at shutdown, or if cluster-wide parameters are due for a dry run. */
static void await_next_turn(struct hand *h, struct pg_file_findings *files, struct pg_in_force *in_force)
{
    instant began = fence_now();
    struct pollfd p = {.fd = h->nudge[HAND_NUDGE_WATCH], .events = POLLIN};
    eventfd_t count;
    for (int64_t ms = 0; ms < TURN_MS && !atomic_load(&h->closing) && !pg_parameters_due(h);
         ms = hand_ms_since(began)) {
        /* Check the files at every wakeup.  A change of the server's phase wakes us, so a restarted agent has these
         * warnings before an operator can request a switchover. */
        pg_file_findings_watch(h, files);
        pg_in_force_watch(h, in_force);
        if (poll(&p, 1, (int)(TURN_MS - ms)) > 0)
            eventfd_read(p.fd, &count);
    }
}

void *pg_config_watch_thread(void *hand)
{
    struct hand *h = hand;
    /* The files of a server that is already running may have changed since its start, so they are checked
     * once. */
    bool found = atomic_load(&h->postmaster) != 0;
    uint64_t judged = 0, before = 0, settings = 0, judged_settings = 0;
    int64_t reloaded_us = 0;
    instant again_at = instant_never();
    struct pg_file_findings files = {0};
    struct pg_in_force in_force = {0};

    while (!atomic_load(&h->closing)) {
        if (pg_parameters_due(h))
            pg_parameters_try(h);
        pg_drift_flush(h);

        enum pg_phase phase = hand_phase_now(h);
        if (phase == PG_RECOVERY || (phase != PG_PRIMARY && hand_has_finding(h, PREFLIGHT_FORBIDDEN)))
            watch_promote_program(h);

        /* A stopped server's start is a test in itself, so only an earlier refusal is followed up. */
        bool was_refused = atomic_load(&h->conf_refused);
        bool runs = pg_applies_settings(phase, hand_sample(h).following.state);
        bool is_watched = runs || (was_refused && (phase == PG_DOWN || phase == PG_STARTING));
        settings = is_watched ? sum_of_settings(h) : settings;
        uint64_t now = is_watched ? settings + sum_of_rules(h->config) : before;
        if (judged == 0 && !found) { /* The server has just started with these files. */
            judged = now;
            judged_settings = settings;
        }

        bool is_open = was_refused || !instant_is_never(again_at);
        if (now != judged && now == before) { /* The files have changed, but not in the last TURN_MS. */
            again_at = judge_config(h);
            /* The change may override a cluster-wide parameter on this host.  Trying them ends in a reload, which must
             * not apply rules that are still being edited. */
            if (settings != judged_settings || was_refused)
                pg_parameters_try(h);
            judged = now;
            judged_settings = settings;
        } else if (is_watched && now == judged && is_open && instant_due_any(fence_now(), again_at)) {
            again_at = judge_config(h);
        }

        if (runs && now == judged && instant_is_never(again_at) && !atomic_load(&h->conf_refused))
            pg_hba_reload_follow_edits(h, &reloaded_us);

        before = now;
        await_next_turn(h, &files, &in_force);
    }
    return NULL;
}
