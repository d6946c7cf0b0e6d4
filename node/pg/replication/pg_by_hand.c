#include "node/pg/replication/pg_by_hand.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "mesh/io/system/log.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"

enum { KILL_WAIT_MS = 2000 };

static const char NOTE[] = "promoted";

void pg_by_hand_observe(struct hand *h, pid_t postmaster)
{
    hand_edit(h);
    /* pgmesh leaves phase PG_RECOVERY before it promotes a server, so in that phase someone else has promoted it. */
    bool foreign = h->sample.phase == PG_RECOVERY;
    if (foreign) {
        h->by_hand.seen = postmaster;
        atomic_store(&h->interrupt, true);
    }
    pthread_mutex_unlock(&h->lock);
    if (foreign)
        eventfd_write(h->wake, 1);
}

/* pgmesh removes the upstream from pgmesh.conf before it promotes a server or starts a primary.  A primary
 * whose file still has one was promoted by someone else. */
void pg_by_hand_review(struct hand *h)
{
    char *text = pg_config_read_file(h, "pgmesh.conf", NULL);
    if (text && strstr(text, "\nprimary_conninfo = 'user=pgmesh_replication ") &&
        strstr(text, "\nsynchronous_standby_names = 'ANY 1 (\"" PG_NOBODY))
        h->by_hand.seen = h->postmaster;
    free(text);
}

static void report(struct hand *h, bool promoted)
{
    hand_edit(h);
    h->sample.promoted_by_hand = promoted;
    hand_post(h);
}

static void fence_promoted(struct hand *h)
{
    char text[32];
    log_event(
        LOG_LEVEL_ERROR, "promoted_by_hand",
        "this standby was promoted outside pgmesh: killing PostgreSQL and rewinding the data directory");
    h->by_hand.dir_done = h->dir_done;
    snprintf(text, sizeof text, "%016" PRIx64 "\n", h->dir_done);
    pg_process_note(h, NOTE, text);
    report(h, true);
    if (h->postmaster) {
        hand_phase(h, PG_STOPPING);
        pg_process_kill(h, KILL_WAIT_MS);
    }
}

void pg_by_hand_fence(struct hand *h)
{
    char text[32];
    if (!h->by_hand.loaded && pg_process_noted(h, NOTE, text, sizeof text)) {
        h->by_hand.dir_done = strtoull(text, NULL, 16);
        if (h->by_hand.dir_done == h->dir_done)
            report(h, true);
        else
            pg_process_note(h, NOTE, NULL);
    }
    h->by_hand.loaded = true;
    pid_t seen = atomic_exchange(&h->by_hand.seen, 0);
    if (seen && (seen == h->postmaster || !h->postmaster))
        fence_promoted(h);
    if (!hand_sample(h).promoted_by_hand)
        return;
    /* If a failover has elected this server, its timeline has become part of the cluster's history. */
    bool chosen = h->goal.kind == GOAL_PROMOTE && h->promote_asked == h->goal.term;
    if ((chosen || h->dir_done != h->by_hand.dir_done) && pg_process_note(h, NOTE, NULL))
        report(h, false);
}
