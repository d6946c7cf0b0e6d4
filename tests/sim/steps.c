/* steps.c: the file state/steps of each member (mesh/io/storage/voter_history.h): every change of who votes that it has decided.  A record is decided once, so
 * all members' files are subsets of one list. */
#include <string.h>

#include "policy/reform.h"
#include "tests/sim/sim.h"

enum { SIM_STEPS = 256, STEP_SIZE = 4096 };
static struct {
    struct ballot ballot;
    uint32_t members; /* in whose file it is */
    size_t len;
    uint8_t bytes[STEP_SIZE];
} kept[SIM_STEPS];
static int n_kept;

void steps_reset(void)
{
    n_kept = 0;
}

void steps_lose(int i)
{
    for (int k = 0; k < n_kept; k++)
        kept[k].members &= ~(1u << i);
}

static int place_of(struct world *w, const struct step *s, const uint8_t *bytes, size_t n)
{
    int at = 0;
    while (at < n_kept && ballot_cmp(kept[at].ballot, s->ballot) < 0)
        at++;
    if (at < n_kept && ballot_cmp(kept[at].ballot, s->ballot) == 0)
        return at;
    if (n_kept == SIM_STEPS || n > STEP_SIZE)
        violate(w, "I10", "%d changes of voters, the last one of %zu bytes", n_kept, n);
    memmove(&kept[at + 1], &kept[at], (size_t)(n_kept++ - at) * sizeof kept[0]);
    kept[at].ballot = s->ballot;
    kept[at].members = 0;
    kept[at].len = n;
    memcpy(kept[at].bytes, bytes, n);
    return at;
}

void steps_keep_one(struct world *w, int i, const uint8_t *bytes, size_t n)
{
    struct step s;
    if (!wire_get_step(&s, bytes, n))
        violate(w, "I10", "%s keeps a step that cannot be read", world_name(w, i));
    if (ballot_reforms(s.ballot))
        steps_lose(i);
    kept[place_of(w, &s, bytes, n)].members |= 1u << i;
}

void steps_find(struct world *w, int i, const struct step_search *search)
{
    struct event e = {.kind = EVENT_STEP, .search = *search};
    for (int k = 0; k < n_kept && !e.bytes; k++)
        if (kept[k].members >> i & 1 && ballot_cmp(kept[k].ballot, search->after) > 0) {
            e.bytes = kept[k].bytes;
            e.len = kept[k].len;
        }
    world_step_member(w, i, &e);
}
