/* roster_claim.c: see roster_claim.h. */
#include "mesh/io/cluster/roster_claim.h"

uint64_t roster_claim_choose_version(const struct roster *r, const struct cluster *c, member_id self)
{
    unsigned rank = 0, members = 1;
    for (const struct cluster_member *m = c->members; m < c->members + c->n; m++) {
        if (role_is_person(m->member.role) || m->member.id == self)
            continue;
        members++;
        rank += m->member.id < self;
    }

    uint64_t version = parameters_version(r) + ROSTER_VERSIONS_FOR_COPIES;
    while (version % members != rank)
        version++;
    return version;
}

bool roster_claim_is_open(const struct roster *r)
{
    return parameters_version(r) > parameters_version_of_copies(r);
}
