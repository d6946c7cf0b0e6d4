/* forwarded.c: see forwarded.h. */
#include "mesh/core/commands/forwarded.h"

#include "mesh/core/commands/switchover.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/operation.h"

#include <stdio.h>
#include <string.h>

/* Remembers a command that we have forwarded.  If the table is full, the oldest command is forgotten, and its client
 * has to wait for its own timeout. */
void forwarded_add(struct core *c, const struct command *m, member_id executor)
{
    memmove(&c->forwarded[1], &c->forwarded[0], sizeof c->forwarded - sizeof c->forwarded[0]);
    c->forwarded[0] = (struct forwarded){.id = m->id,
                                         .is_forced_switchover = switchover_is_forced(m),
                                         .executor = executor,
                                         .term = decided(c)->term,
                                         .nonce = c->peers[member_index(c, executor)].nonce};
}

void forwarded_remove(struct core *c, uint64_t command_id)
{
    for (int i = 0; i < FORWARDED_MAX; i++)
        if (c->forwarded[i].id == command_id)
            c->forwarded[i] = (struct forwarded){0};
}

/* Tells whether the member that executes the command has restarted or is gone, and so will never answer.  A new
 * term alone does not show that, because the old primary answers a switchover only in its successor's term. */
static bool is_abandoned(const struct core *c, const struct forwarded *f)
{
    int i = member_index(c, f->executor);
    if (i < 0 || c->peers[i].nonce != f->nonce)
        return true;
    return decided(c)->term > f->term && !peer_fresh(c, i, span_ms(3 * (int64_t)c->set.lease_ms));
}

/* Tells whether a forced switchover has succeeded as a failover.  The former primary's own answer may wait for its disk. */
static bool has_failed_over(const struct core *c, const struct forwarded *f)
{
    int i = member_index(c, decided(c)->primary);
    return f->is_forced_switchover && c->news.failing_term == f->term &&
           c->news.heir == decided(c)->primary && i >= 0 && member_report(c, i).ready;
}

void forwarded_drive(struct core *c)
{
    for (struct forwarded *f = c->forwarded; f < c->forwarded + FORWARDED_MAX; f++) {
        if (has_failed_over(c, f)) {
            operation_answer(c, c->self, &(struct command){.id = f->id}, true, ANSWER_SWITCHED_OVER,
                             SWITCHOVER_KILLED_DETAIL, "");
            *f = (struct forwarded){0};
        }

        if (f->executor == MEMBER_NONE || !is_abandoned(c, f))
            continue;

        char detail[TEXT_SIZE * 2];
        snprintf(
            detail, sizeof detail,
            "The command was forwarded to %s, which stopped or became unreachable before it replied. It may have "
            "taken effect.",
            member_name(c, f->executor));
        operation_answer(c, c->self, &(struct command){.id = f->id}, false, ANSWER_RESULT_UNKNOWN, detail,
                         "Check \"pgmesh status\" before you run the command again.");
        *f = (struct forwarded){0};
    }
}
