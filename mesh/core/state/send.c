/* send.c: signs and sends our own frames, in a protocol version that all members read, and forwards those of
 * others unchanged. */
#include "mesh/core/state/send.h"

#include "mesh/core/state/members.h"
#include "mesh/core/state/pace.h"
#include "mesh/core/state/version.h"

#include <string.h>

static void send_frame(struct core *c, enum frame_kind kind, member_id addressee, uint32_t to,
                       size_t body_len)
{
    /* Note the time even if there is no recipient, because the lease that a primary grants itself starts then. */
    c->speech.sent_at[++c->speech.seq % SENT_RING] = c->now;
    if (!to)
        return;

    uint64_t counter = c->vouching.done ? c->disk.counter : c->vouching.start_counter;
    /* A heartbeat does not wait for the vote file.  If it announced a generation that a crash then lost, the member
     * would be taken for rolled back. */
    if (kind == FRAME_HEARTBEAT && counter > c->vote_file.stored.counter && !MUTANT(PENDING_ANNOUNCED))
        counter = c->vote_file.stored.counter;

    uint8_t *bytes = arena_find_room(c, FRAME_MAX);
    struct frame f = {.version = kind == FRAME_HEARTBEAT ? FRAME_VERSION_MIN : version_spoken(c),
                      .kind = kind,
                      .origin = c->self,
                      .addressee = addressee,
                      .cluster = c->cluster,
                      .counter = counter,
                      .nonce = c->nonce,
                      .seq = c->speech.seq,
                      .body = bytes + FRAME_HEADER,
                      .body_len = (uint16_t)body_len};
    size_t n = frame_seal(bytes, &f, &c->secret);
    c->out->used += (n + 15) & ~(size_t)15;

    struct effect *e = effect_add(c, EFFECT_SEND);
    e->at_once = kind == FRAME_HEARTBEAT;
    e->bytes = bytes;
    e->len = n;
    e->to = to;
}

void send_all(struct core *c, enum frame_kind kind, uint32_t to, size_t body_len)
{
    send_frame(c, kind, MEMBER_NONE, to & ~(1u << c->self_index), body_len);
}

/* Tells whether the frames of member k reach member `to` directly.  Only `to` knows that.  If it is silent, we go by
 * the opposite direction. */
static bool has_link(const struct core *c, int k, int to)
{
    if (peer_fresh(c, to, span_ms(c->set.lease_ms)))
        return heard_directly(&c->peers[to].beat, c->members[k].id);
    return heard_directly(&c->peers[k].beat, c->members[to].id);
}

/* Chooses up to two members that we can reach, to pass a frame on to the member with index `to`.  Those with a working
 * link to it come first.  The others may still succeed, because what we know can be out of date. */
static uint32_t choose_relays(const struct core *c, int to)
{
    uint32_t mask = 0;
    int n = 0;
    for (int linked = 1; linked >= 0; linked--)
        for (int k = 0; k < c->n_members && n < 2; k++) {
            if (k == to || k == c->self_index || !peer_fresh(c, k, span_ms(c->set.lease_ms)) ||
                link_is_bad(c, k))
                continue;
            if (has_link(c, k, to) == linked) {
                mask |= 1u << k;
                n++;
            }
        }
    return mask;
}

/* If our link to the addressee is bad, copies also go through other members. */
void send_to(struct core *c, enum frame_kind kind, member_id to, size_t body_len)
{
    int i = member_index(c, to);
    if (i < 0 || i == c->self_index || c->members[i].revoked)
        return;
    send_frame(c, kind, to, 1u << i | (link_is_bad(c, i) ? choose_relays(c, i) : 0), body_len);
}

void frame_pass_on(struct core *c, const uint8_t *bytes, size_t n, uint32_t to)
{
    uint8_t *copy = arena_find_room(c, n);
    memcpy(copy, bytes, n);
    c->out->used += (n + 15) & ~(size_t)15;
    struct effect *e = effect_add(c, EFFECT_SEND);
    e->at_once = true;
    e->bytes = copy;
    e->len = n;
    e->to = to;
}
