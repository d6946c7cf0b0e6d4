/* write_count.c: see write_count.h. */
#include "tests/sim/agent/write_count.h"

static int in_a_row;
static ns_t last_end;

void write_count_reset(void)
{
    in_a_row = 0;
    last_end = 0;
}

static bool has_promotion_begun(const struct world *w)
{
    for (int i = 0; i < w->n; i++) {
        const struct pg_goal *goal = &w->m[i].pg.goal;

        if (goal->term > w->first.term && (goal->kind == GOAL_PROMOTE || goal->kind == GOAL_PRIMARY))
            return true;
    }
    return false;
}

void write_count_note_write(const struct world *w, int i, ns_t end)
{
    const struct vote_summary *vote = w->scenario ? writer_find_pending(i) : NULL;

    if (vote == NULL || vote->promised_takeover.round == 0 || has_promotion_begun(w))
        return;

    /* The longest chain always goes on from the write that ends first. */
    if (w->now >= last_end) {
        in_a_row++;
        last_end = end;
    } else if (end < last_end) {
        last_end = end;
    }
}

void write_count_check(struct world *w, int limit)
{
    if (in_a_row == 0 || !has_promotion_begun(w))
        violate(w, "writes", "no failover was counted");
    if (in_a_row > limit)
        violate(w, "writes", "the failover waits for %d writes in a row, but may for %d", in_a_row, limit);
}
