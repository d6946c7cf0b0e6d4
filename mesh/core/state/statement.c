/* statement.c: verifies that a statement is signed by the member or operator that it names
 * (docs/internals/protocol.md, "Ballots").  The key always comes from the roster. */
#include "mesh/core/state/statement.h"

#include "mesh/core/state/quorum_proof.h"

bool frame_holds(const struct member *m, const uint8_t *bytes, size_t n)
{
    return frame_verify(bytes, n, m->key) || (member_rotates(m) && frame_verify(bytes, n, m->former[0].key));
}

/* Pass this as the ballot round when verifying a newly made statement, as opposed to one quoted in a certificate or a
 * proposal.  Signatures by retired keys are then refused. */
#define FRESH KEY_OPEN
static bool statement_holds(const struct core *c, member_id who, uint64_t round, const uint8_t *bytes,
                            size_t n, const uint8_t signature[static SIGNATURE_SIZE])
{
    const struct member *m = member_of(c, who);
    return m && member_signed(m, round, bytes, n, signature);
}

bool command_holds(const struct core *c, const struct command *m)
{
    uint8_t bytes[STATEMENT_MAX];
    size_t n = command_bytes(bytes, &c->cluster, m);
    const struct member *who = member_of(c, m->who), *second = member_of(c, m->approval.who);
    return who && role_is_person(who->role) &&
           statement_holds(c, m->who, m->base.round, bytes, n, m->signature) &&
           (!m->approved ||
            (second && role_is_person(second->role) &&
             statement_holds(c, m->approval.who, m->base.round, bytes, n, m->approval.signature)));
}

bool promise_holds(const struct core *c, const struct promise *p, bool fresh)
{
    uint8_t bytes[STATEMENT_MAX];
    return statement_holds(c, p->who, fresh ? FRESH : p->ballot.round, bytes,
                           promise_bytes(bytes, &c->cluster, p), p->signature);
}

bool sealed_holds(const struct core *c, const struct sealed_statement *s, bool fresh)
{
    uint8_t bytes[STATEMENT_MAX];
    return statement_holds(c, s->sealed.id, fresh ? FRESH : s->ballot.round, bytes,
                           sealed_bytes(bytes, &c->cluster, s), s->signature);
}

bool accepted_holds(const struct core *c, const struct accepted *a)
{
    uint8_t bytes[STATEMENT_MAX];
    return statement_holds(c, a->who, FRESH, bytes, accepted_bytes(bytes, &c->cluster, a), a->signature);
}

bool release_holds(const struct core *c, const struct release *r)
{
    uint8_t bytes[STATEMENT_MAX];
    return statement_holds(c, r->who, FRESH, bytes, release_bytes(bytes, &c->cluster, r), r->signature);
}
