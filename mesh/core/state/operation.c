/* operation.c: keeps the state of the one running operation, answers its command, and tells other modules what the
 * operation needs from them.  operate.c, switchover.c and amend.c carry operations out. */
#include "mesh/core/state/operation.h"

#include "mesh/core/state/send.h"

#include <stdio.h>
#include <string.h>

/* ---- beginning and answering ----------------------------------------------------------------------------------- */

/* Sends the final answer to a command.  A nonempty `reason` is appended to the sentence for `code`, so pass one
 * only if that sentence ends in a colon. */
static void send_answer(struct core *c, member_id to, const struct command *m, bool done,
                        enum answer_code code, const char *reason, const char *detail, const char *hint)
{
    struct answer a = {.id = m->id, .done = done, .final = true};
    snprintf(a.text, sizeof a.text, "%s%s%s", answer_sentence(code), *reason ? " " : "", reason);
    snprintf(a.detail, sizeof a.detail, "%s", detail);
    snprintf(a.hint, sizeof a.hint, "%s", hint);
    if (to == c->self)
        operation_deliver(c, &a, code);
    else
        send_to(c, FRAME_ANSWER, to, wire_put_answer(body_find_room(c), &a));
}

void operation_deliver(struct core *c, const struct answer *a, enum answer_code code)
{
    struct effect *e = effect_add(c, EFFECT_ANSWER);
    e->answer = *a;
    e->code = code;

    /* A quorum has stored that outcome, so it need not wait for a disk of ours that may never answer. */
    e->at_once = code == ANSWER_SWITCHED_OVER && (c->disks.findings & PREFLIGHT_STATE_DISK);
}

void operation_answer(struct core *c, member_id to, const struct command *m, bool done, enum answer_code code,
                      const char *detail, const char *hint)
{
    send_answer(c, to, m, done, code, "", detail, hint);
}

void operation_refuse(struct core *c, member_id to, const struct command *m, enum answer_code code,
                      const char *detail, const char *hint)
{
    event_emit(c, EV_COMMAND_REFUSED, .code = code);
    operation_answer(c, to, m, false, code, detail, hint);
}

void operation_deny(struct core *c, member_id to, const struct command *m, const char *reason,
                    const char *detail, const char *hint)
{
    event_emit(c, EV_COMMAND_DENIED, .code = ANSWER_NO_PERMISSION, .reason = reason);
    send_answer(c, to, m, false, ANSWER_NO_PERMISSION, reason, detail, hint);
}

void operation_begin(struct core *c, enum operation_phase phase, const struct command *m, member_id from)
{
    memset(&c->operation, 0, sizeof c->operation);
    c->operation.phase = phase;
    c->operation.command = *m;
    c->operation.reply_to = from;
    c->operation.started = c->now;
}

void operation_finish(struct core *c, bool done, enum answer_code code, const char *detail, const char *hint)
{
    struct operation o = c->operation;
    memset(&c->operation, 0, sizeof c->operation);
    event_emit(c, done ? EV_COMMAND_DONE : EV_COMMAND_FAILED, .code = code);
    operation_answer(c, o.reply_to, &o.command, done, code, detail, hint);
}

void operation_readmit(struct core *c)
{
    struct operation *o = &c->operation;
    o->phase = OPERATION_WAIT_RECORD;
    o->command.kind = COMMAND_READMIT;
    o->version = decided(c)->version;
    /* Delay proposing the readmission.  The member has lost its vote file, and must first learn its voter epoch (the
     * counter that the readmission increases) from the other voters. */
    o->proposed = c->now;
}

/* ---- what the operation asks of other modules ------------------------------------------------------------------ */

bool operation_wants_stop(const struct core *c)
{
    return c->operation.phase == OPERATION_STOP || c->operation.phase == OPERATION_HANDOVER;
}

bool operation_restarts(const struct core *c)
{
    return c->operation.phase != OPERATION_NONE && c->operation.command.kind == COMMAND_RESTART;
}

member_id operation_successor(const struct core *c)
{
    return operation_restarts(c) ? MEMBER_NONE : c->operation.command.target;
}

bool durability_ordered(enum command_kind kind, enum durability *d)
{
    if (kind == COMMAND_STRICT)
        *d = DURABILITY_STRICT;
    else if (kind == COMMAND_SYNC)
        *d = DURABILITY_SYNC;
    else
        *d = DURABILITY_ASYNC;
    return kind == COMMAND_ASYNC || kind == COMMAND_SYNC || kind == COMMAND_STRICT;
}

enum durability operation_durability(const struct core *c)
{
    const struct record *r = decided(c);
    enum durability d;
    bool ordered = c->operation.phase == OPERATION_AMEND && durability_ordered(c->operation.command.kind, &d);
    if (!ordered || r->durability != DURABILITY_ASYNC || (!r->joint && r->sync[0].n))
        return r->durability;
    return d;
}

uint8_t operation_commit_sites(const struct core *c)
{
    bool ordered = c->operation.phase == OPERATION_AMEND && c->operation.command.kind == COMMAND_SITES_TWO;
    return ordered ? 2 : decided(c)->commit_sites;
}

member_id operation_leaving_member(const struct core *c)
{
    bool leaving =
        c->operation.phase == OPERATION_AMEND && c->operation.command.kind == COMMAND_MEMBER_REMOVE;
    return leaving ? c->operation.command.target : MEMBER_NONE;
}
