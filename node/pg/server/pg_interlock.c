#include "node/pg/server/pg_interlock.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/io/config/interlock.h"
#include "mesh/io/system/log.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"

enum { CHECK_MS = 5000 };

/* Only the worker uses this. */
static struct {
    instant checked_at;
    unsigned situation; /* A change of it causes a check at once. */
    bool has_failed;
} last;

/* "pg_ctl restart" repeats the options in postmaster.opts, and ours would lead it past the interlock. */
static bool trim_options(struct hand *h, struct problem *err)
{
    char *text = pg_config_read_file(h, "postmaster.opts", NULL);
    char *ours = text != NULL ? strstr(text, " \"-c\" \"config_file=") : NULL;
    bool good = true;

    if (ours != NULL) {
        memcpy(ours, "\n", sizeof "\n");
        good = pg_config_put_file(h, "postmaster.opts", text, err);
    }
    free(text);
    return good;
}

static bool update_files(struct hand *h, struct problem *err)
{
    const struct config *c = h->config;

    if (h->goal.is_last_term) {
        hand_files_as_postgres(h, true);
        bool is_removed = interlock_remove(c->data_dir, err);
        hand_files_as_postgres(h, false);
        return is_removed;
    }

    /* The interlock also works without this file, but then a snapshot of the volume carries it to other hosts. */
    (void)interlock_write_setting(c->state_dir, NULL);

    hand_files_as_postgres(h, true);
    bool is_set = interlock_set(c->data_dir, c->state_dir, h->postmaster == 0, err);
    hand_files_as_postgres(h, false);
    return trim_options(h, err) && is_set;
}

void pg_interlock_set(struct hand *h)
{
    struct problem why = {0};

    last.checked_at = fence_now();
    if (!pg_process_has_file(h, "pgmesh.conf") || pg_process_adopts(h))
        return;

    bool has_failed = !update_files(h, &why);
    if (has_failed && !last.has_failed)
        log_event(LOG_LEVEL_WARNING, "interlock_failed", "%s: %s",
                  h->goal.is_last_term ? "only pgmesh can start PostgreSQL"
                                       : "pg_ctl or another service could start PostgreSQL",
                  why.fact);
    last.has_failed = has_failed;
}

/* The data of another cluster are never touched, and before the first goal nothing is known about them. */
static bool has_own_data(struct hand *h)
{
    if (h->postmaster != 0)
        return h->goal.kind != GOAL_NONE;
    return h->goal.system_id != 0 &&
           pg_restores_map_id(h->data_id, hand_sample(h).system_id) == h->goal.system_id;
}

void pg_interlock_keep(struct hand *h)
{
    unsigned situation = (unsigned)hand_phase_now(h) << 2 | (unsigned)h->reached << 1 | h->goal.is_last_term;

    /* An election or a promotion must not wait for these files. */
    if (h->postmaster != 0 && !h->reached && (h->goal.kind == GOAL_SEAL || h->goal.kind == GOAL_PROMOTE))
        return;
    if (situation == last.situation && hand_ms_since(last.checked_at) < CHECK_MS)
        return;

    last.situation = situation;
    if (has_own_data(h))
        pg_interlock_set(h);
}
