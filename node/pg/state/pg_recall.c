#include "node/pg/state/pg_recall.h"

#include <errno.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "node/pg/plan/data_plan.h"
#include "node/pg/state/pg_record.h"
#include "node/pg/state/hand_state.h"

static void report_trust(struct hand *h, dir_id distrusted, bool is_promoted_by_hand, bool only_adds)
{
    struct pg_sample *s = &h->sample;
    hand_edit(h);
    distrusted = only_adds && !distrusted ? s->distrusted : distrusted;
    is_promoted_by_hand = is_promoted_by_hand || (only_adds && s->promoted_by_hand);
    bool has_changed = s->distrusted != distrusted || s->promoted_by_hand != is_promoted_by_hand;
    s->diverged_term = s->distrusted == distrusted ? s->diverged_term : 0;
    s->distrusted = distrusted;
    s->promoted_by_hand = is_promoted_by_hand;
    hand_post_if(h, has_changed);
}

void pg_recall_record(struct hand *h, const struct data_record *r)
{
    pthread_mutex_lock(&h->lock);
    h->dir_done = data_find_id(r);
    pthread_mutex_unlock(&h->lock);
    report_trust(h, r->distrusted, r->is_promoted_by_hand, true);
}

bool pg_recall_store(struct hand *h, struct data_record *r)
{
    bool is_stored = pg_record_write(h->config->state_dir, r);
    int error = errno;
    if (!is_stored && !h->is_record_unsaved)
        log_event(LOG_LEVEL_WARNING, "state_not_saved", "could not write \"%s/" PG_RECORD_FILE "\": %s",
                  h->config->state_dir, strerror(error));
    h->is_record_unsaved = !is_stored;
    errno = error;
    return is_stored;
}

void pg_recall_set_trust(struct hand *h, dir_id distrusted, bool is_promoted_by_hand)
{
    struct data_record r = pg_record_get(h->config->state_dir);
    report_trust(h, distrusted, is_promoted_by_hand, false); /* The core need not wait for the disk. */
    r.distrusted = distrusted;
    r.is_promoted_by_hand = is_promoted_by_hand;
    h->is_record_unsaved = !pg_recall_store(h, &r);
}
