/* roster.c: who is a member is told by the root's signatures, which only the edge reads (mesh/io/cluster/roster.h): here the roster is a
 * text with a digest, told to whoever says another digest in its heartbeat, and the list of members that comes of it.
 *
 * Until a snapshot forgets it, a revoked member keeps its place and its key, so that what it signed as a voter still proves what
 * it proved, and nothing of it is taken any more.
 *
 * A member's key is rotated in three steps.  The roster tells the new one (all take both: +key); when every voter has told that
 * it has this roster, the member uses the new one (EFFECT_KEY); when all its links stand on it, it retires the former one with
 * the highest ballot round that it has seen (-key), again by the roster. */
#include "mesh/core/consensus/roster.h"

#include "mesh/core/state/members.h"
#include "mesh/core/consensus/reform.h"
#include "mesh/core/consensus/roster_forget.h"
#include "mesh/core/state/right.h"
#include "mesh/core/state/send.h"

#include <string.h>

enum {
    TELL_AGAIN_MS = 1000,
    SPLIT_ROUNDS = 15 /* One round normally ends a difference. */
};

/* Its keys as the roster says now. */
static void rekey(struct core *c, struct member *of, const struct member *m)
{
    bool rotates = member_rotates(m), rotated = member_rotates(of);
    if (memcmp(of->key, m->key, KEY_SIZE) != 0)
        event_emit(c, rotates ? EV_KEY_ROTATING : EV_KEY_REPLACED, .member = m->name);
    if (rotated && !rotates)
        event_emit(c, EV_KEY_RETIRED, .member = m->name);
    memcpy(of->key, m->key, KEY_SIZE);
    memcpy(of->former, m->former, sizeof of->former);
    of->n_former = m->n_former;
}

static void set_operators(struct core *c, const struct roster_news *news)
{
    for (int k = 0; k < news->n_operators; k++) {
        const struct member *m = &news->operators[k], *known = member_of(c, m->id);
        if (known == NULL)
            event_emit(c, EV_MEMBER_ADDED, .member = m->name, .role = right_role_name(m->role));
        else if (m->revoked && !known->revoked)
            event_emit(c, EV_MEMBER_REVOKED, .member = m->name);
    }
    c->roster.n_operators = news->n_operators;
    memcpy(c->roster.operators, news->operators, sizeof c->roster.operators);
}

void roster_set(struct core *c, const struct roster_news *news)
{
    if (news->len > sizeof c->roster.text)
        return;
    if (news->compacted)
        roster_forget_members(c, news);
    set_operators(c, news);
    c->roster.attested = news->attested;
    for (int k = 0; k < news->n; k++) {
        const struct member *m = &news->members[k];
        int i = member_index(c, m->id);
        if (i < 0 && c->n_members < MEMBERS_MAX) {
            c->members[c->n_members++] = *m;
            event_emit(c, EV_MEMBER_ADDED, .member = m->name,
                       .role = role_is_person(m->role) ? right_role_name(m->role) : "a member");
        } else if (i >= 0) {
            rekey(c, &c->members[i], m);
            if (m->revoked && !c->members[i].revoked)
                event_emit(c, EV_MEMBER_REVOKED, .member = m->name);
            c->members[i].revoked |= m->revoked;
        }
        if ((i = member_index(c, m->id)) >= 0)
            c->members[i].expired = m->expired;
    }
    c->roster.two_persons = news->two_persons;
    c->roster.regions = news->regions;
    c->renewals = news->renewals;
    if (news->secret)
        c->secret = *news->secret;
    c->roster.key_turning = news->turning;
    for (int i = 0; c->roster.digest != news->digest && i < c->n_members; i++)
        c->peers[i].roster_rounds = 0;
    c->roster.digest = news->digest;
    c->roster.len = news->len;
    if (news->len)
        memcpy(c->roster.text, news->text, news->len);
    c->speech.beat_now = true;
    reform_hear(c, news);
}

/* Writes the heading and as many whole lines from *next on as fit into a frame, so that each part is a roster by itself. */
static size_t put_part(uint8_t *out, const struct roster_state *r, uint16_t *next)
{
    size_t head = 0, from = *next, to = r->len;
    if (r->len <= ROSTER_FRAME_MAX) {
        memcpy(out, r->text, r->len);
        return r->len;
    }
    while (head < ROSTER_FRAME_MAX && r->text[head++] != '\n') {}
    if (from < head || from >= r->len || r->text[from - 1] != '\n')
        from = head;
    while (to > from && (head + to - from > ROSTER_FRAME_MAX || r->text[to - 1] != '\n'))
        to--;
    memcpy(out, r->text, head);
    memcpy(out + head, r->text + from, to - from);
    *next = (uint16_t)to;
    return head + to - from;
}

/* The other one lacks something that we have, or we something of its: each tells the other. */
void roster_heard(struct core *c, int i, uint64_t digest)
{
    struct peer *p = &c->peers[i];
    if (digest == c->roster.digest) {
        p->roster_rounds = 0;
        return;
    }
    if (!instant_is_never(p->roster_told) &&
        instant_elapsed_least(c->now, p->roster_told).ns < span_ms(TELL_AGAIN_MS).ns)
        return;
    p->roster_told = c->now;
    p->roster_rounds += p->roster_rounds < SPLIT_ROUNDS;
    if (c->roster.len > 0)
        send_to(c, FRAME_ROSTER, c->members[i].id, put_part(body_find_room(c), &c->roster, &p->roster_next));
}

bool roster_is_split(const struct core *c, member_id id)
{
    int i = member_index(c, id);
    return i >= 0 && c->peers[i].roster_rounds == SPLIT_ROUNDS;
}

static bool knows_roster(const struct core *c, member_id id)
{
    int i = member_index(c, id);
    return i == c->self_index || (i >= 0 && c->peers[i].heard && c->peers[i].beat.roster == c->roster.digest);
}

/* Our own rotation goes on when every voter that is decided, and whoever else is heard now, has told our roster's digest: from
 * then on no member refuses what the new key signs.  One other member at least, or a single voter that is cut off would be refused
 * when it tells the others.  Once the former one is retired, those that are heard suffice: whoever comes back later tries both. */
void roster_drive(struct core *c)
{
    const struct record *r = decided(c);
    bool open = member_rotates(&c->members[c->self_index]), known = true, told = !open || !mask_core(c);
    if (!c->roster.key_turning || (!instant_is_never(c->roster.key_told) &&
                            instant_elapsed_least(c->now, c->roster.key_told).ns < span_ms(TELL_AGAIN_MS).ns))
        return;
    for (int v = 0; open && v < r->voters.n; v++)
        known = known && knows_roster(c, r->voters.v[v].id);
    for (int i = 0; i < c->n_members; i++) {
        bool knows = knows_roster(c, c->members[i].id);
        known = known && (!peer_fresh(c, i, span_ms(c->set.lease_ms)) || knows);
        told = told || (i != c->self_index && knows);
    }
    if (!(known && told) && !MUTANT(KEY_BEFORE_KNOWN))
        return;
    c->roster.key_told = c->now;
    effect_add(c, EFFECT_KEY)->round = c->disk.round;
}

/* To the edge, which verifies each line; what is new in it comes back as an event. */
enum reject on_roster(struct core *c, const struct frame *f)
{
    if (f->body_len == 0 || f->body_len > ROSTER_FRAME_MAX)
        return REJECT_BODY;
    struct effect *e = effect_add(c, EFFECT_ROSTER);
    e->to = mask_of(c, f->origin);
    e->bytes = f->body;
    e->len = f->body_len;
    return REJECT_NONE;
}
