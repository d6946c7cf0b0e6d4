#include "node/pg/failover/pg_by_hand.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "mesh/io/system/log.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_recall.h"
#include "node/pg/wal/pg_wal_trust.h"

enum { KILL_WAIT_MS = 2000 };

void pg_by_hand_observe(struct hand *h, pid_t postmaster)
{
    hand_edit(h);
    /* pgmesh leaves phase PG_RECOVERY before it promotes a server, so in that phase someone else has promoted it. */
    bool foreign = h->sample.phase == PG_RECOVERY;
    if (foreign) {
        h->seen_promoted = postmaster;
        atomic_store(&h->interrupt, true);
    }
    pthread_mutex_unlock(&h->lock);
    if (foreign)
        eventfd_write(h->wake, 1);
}

/* pgmesh removes the upstream from pgmesh.conf before it promotes a server or starts a primary.  A primary
 * whose file still has one was promoted by someone else. */
static bool has_upstream(struct hand *h)
{
    char *text = pg_config_read_file(h, "pgmesh.conf", NULL);
    bool has = text && strstr(text, "\nprimary_conninfo = 'user=pgmesh_replication ") &&
               strstr(text, "\nsynchronous_standby_names = 'ANY 1 (\"" PG_NOBODY);
    free(text);
    return has;
}

void pg_by_hand_review(struct hand *h)
{
    if (has_upstream(h))
        h->seen_promoted = h->postmaster;
}

/* A standby that ran alone has kept its timeline, and pg_wal_trust.h deals with it. */
void pg_by_hand_review_stopped(struct hand *h)
{
    struct pg_control control;
    if (has_upstream(h) && pg_process_control(h, &control, NULL) && !control.standby &&
        !pg_process_has_file(h, "backup_label") && !pg_wal_trust_ran_alone(h, &control))
        pg_recall_set_trust(h, hand_sample(h).distrusted, true);
}

static void fence_promoted(struct hand *h)
{
    log_event(
        LOG_LEVEL_ERROR, "promoted_by_hand",
        "this standby was promoted outside pgmesh: killing PostgreSQL and rewinding the data directory");
    pg_recall_set_trust(h, hand_sample(h).distrusted, true);
    if (h->postmaster) {
        hand_phase(h, PG_STOPPING);
        pg_process_kill(h, KILL_WAIT_MS);
    }
}

void pg_by_hand_fence(struct hand *h)
{
    pid_t seen = atomic_exchange(&h->seen_promoted, 0);
    if (seen && (seen == h->postmaster || !h->postmaster))
        fence_promoted(h);
    if (!hand_sample(h).promoted_by_hand)
        return;
    /* If a failover has elected this server, its timeline has become part of the cluster's history. */
    if (h->goal.kind == GOAL_PROMOTE && h->promote_asked == h->goal.term)
        pg_recall_set_trust(h, hand_sample(h).distrusted, false);
}
