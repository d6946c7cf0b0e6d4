/* pending.c: commands that wait for a second admin's approval (right.h).  They are sent to all members and
 * kept in memory.  No member executes one until it arrives again with the second signature. */
#include "mesh/core/commands/pending.h"

#include "mesh/core/state/right.h"
#include "mesh/core/state/send.h"

#include <string.h>

bool pending_runs(const struct core *c, const struct pending *p)
{
    return p->command.id != 0 && !instant_due_any(c->now, p->until) &&
           ballot_cmp(p->command.base, decided_ballot(c)) == 0;
}

void pending_drop(struct core *c, uint64_t id)
{
    for (int i = 0; i < PENDING_MAX; i++)
        if (c->pending[i].command.id == id)
            memset(&c->pending[i], 0, sizeof c->pending[i]);
}

/* Stores the command in a free or expired entry, or else in the oldest.  It replaces an earlier command of
 * the same admin, kind and target.  Returns false if this very command is already stored. */
static bool pending_keep(struct core *c, const struct command *m)
{
    struct pending *at = &c->pending[0];
    for (int i = 0; i < PENDING_MAX; i++) {
        struct pending *p = &c->pending[i];
        const struct command *k = &p->command;
        if (k->id == m->id)
            return false;
        if (k->who == m->who && k->kind == m->kind && k->target == m->target)
            memset(p, 0, sizeof *p);
    }

    for (int i = 1; i < PENDING_MAX && pending_runs(c, at); i++)
        if (!pending_runs(c, &c->pending[i]) || c->pending[i].until.boot_ns < at->until.boot_ns)
            at = &c->pending[i];

    *at = (struct pending){.command = *m, .until = instant_add(c->now, span_ms(PENDING_MS))};
    right_emit(c, m, EV_PENDING);
    return true;
}

void pending_begin(struct core *c, const struct command *m)
{
    if (pending_keep(c, m))
        send_all(c, FRAME_PENDING, mask_core(c), wire_put_command(body_find_room(c), m));
}

enum reject on_pending(struct core *c, const struct command *m)
{
    switch (right_judge(c, m)) {
    case RIGHT_FORGED: return REJECT_STATEMENT;
    case RIGHT_REVOKED: return REJECT_REVOKED;
    case RIGHT_EXPIRED:
    case RIGHT_ROLE: return REJECT_ROLE;
    case RIGHT_GIVEN: /* The sender may know of a need for a second admin that our roster lacks. */
    case RIGHT_SECOND: break;
    }
    pending_keep(c, m);
    return REJECT_NONE;
}
