/* certify.c: what makes a takeover acceptable, and what makes a record decided (docs/protocol.md, "Ballots").
 *
 * Reads only. */
#include "mesh/core/consensus/certify.h"

#include "mesh/core/state/quorum_proof.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/right.h"
#include "mesh/core/state/statement.h"

/* An operator's word covers a takeover of the term that the operator saw, and loss only where a failover was ordered. */
static bool command_covers(const struct core *c, const struct command *m)
{
    bool kind = m->kind == COMMAND_FAILOVER || (m->kind == COMMAND_RESUME && !m->allow_data_loss);
    return kind && m->term == decided(c)->term && right_judge(c, m) == RIGHT_GIVEN;
}

/* A quorum of the record's voters promised that very ballot, each with a verdict that allows it; and one of the voters that
 * are decided here, who may be others: a record found undecided may be about to change them. */
static bool promises_suffice(const struct core *c, const struct proposal *p)
{
    uint32_t have = 0, before = 0;
    for (int i = 0; i < p->why.n_promises; i++) {
        const struct promise *s = &p->why.promises[i];
        int v = record_voter_index(&p->record, s->who), u = record_voter_index(decided(c), s->who);
        if (ballot_cmp(s->ballot, p->why.built) != 0 || !s->takeover)
            return false;
        if (!verdict_promises(s->verdict, p->record.durability) || !promise_holds(c, s, false))
            return false;
        have |= v < 0 ? 0 : 1u << v;
        before |= u < 0 ? 0 : 1u << u;
    }
    return quorum_reached(&p->record.voters, have) && quorum_reached(&decided(c)->voters, before);
}

/* Steps 3 and 4 of a takeover: the proposed primary is sealed, none of the seals shown is ahead of it, and together
 * they prove that no acknowledged commit is missing. */
static bool seals_justify(const struct core *c, const struct proposal *p, const char **why)
{
    struct sealed seals[DATABASES_MAX];
    const struct sealed *best = NULL;
    for (int i = 0; i < p->why.n_seals; i++) {
        const struct sealed_statement *s = &p->why.seals[i];
        *why = "a standby's signed WAL position (seal) is not valid";
        if (ballot_cmp(s->ballot, p->why.built) != 0 || !seal_has_place(&p->record, &s->sealed))
            return false;
        if (!sealed_holds(c, s, false))
            return false;
        *why = "a standby's seal has no WAL position, although a primary has accepted writes";
        if (!seal_counts(&p->record, &s->sealed))
            return false;
        seals[i] = s->sealed;
        if (s->sealed.id == p->record.primary && s->sealed.dir == p->record.primary_dir)
            best = &seals[i];
    }
    *why = "the proposed primary has not signed its WAL position (seal)";
    if (!best && !MUTANT(PROPOSED_NOT_SEALED) && !MUTANT(NO_SEALING))
        return false;
    *why = "another server has more WAL than the proposed primary";
    for (int i = 0; best && i < p->why.n_seals; i++)
        if (sealed_cmp(&seals[i], best) > 0 && !MUTANT(NOT_BEST_SEALED))
            return false;
    if (p->why.has_command && p->why.command.allow_data_loss)
        return true;
    struct record base = p->record;
    base.primary = p->why.former;
    base.primary_dir = p->why.former_dir;
    *why = "the standbys' signed WAL positions do not prove that no acknowledged commit is missing";
    return MUTANT(RELEASE_SKIPS_SEALING) || MUTANT(TAKEOVER_SHRINKS_SYNC) ||
           seals_prove(c, &base, seals, p->why.n_seals);
}

/* The record that a takeover was built on, where it is known here: the highest that its promises tell of. */
static const struct record *base_known(const struct core *c, const struct proposal *p)
{
    struct ballot top = {0};
    for (int i = 0; i < p->why.n_promises; i++)
        if (ballot_cmp(p->why.promises[i].accepted, top) > 0)
            top = p->why.promises[i].accepted;
    if (ballot_cmp(top, c->disk.accepted.ballot) == 0)
        return &c->disk.accepted.record;
    return ballot_cmp(top, decided_ballot(c)) == 0 ? decided(c) : NULL;
}

/* The seals are counted by the proposed record's own sets, so these must be those of the record before. */
static bool takes_over(const struct record *base, const struct proposal *p, const char **why)
{
    *why = "the failover does not match the cluster state that the voters reported";
    if (record_classify(base, &p->record, why) != CHANGE_TAKEOVER)
        return false;
    *why = "the previous primary does not match the previous cluster state";
    if (p->why.former != base->primary || p->why.former_dir != base->primary_dir)
        return false;
    *why = "automatic failover was paused, and no operator requested one";
    return !p->record.paused && (!base->paused || p->why.has_command);
}

bool takeover_justified(const struct core *c, const struct proposal *p, const char **why)
{
    const struct record *now = decided(c);
    *why = "the failover certificate does not describe a failover";
    if (!p->why.takeover || !record_is_database(&p->record, p->record.primary))
        return false;
    *why = "the failover names a previous primary that differs from the last elected primary";
    if (p->record.term == now->term + 1 &&
        (p->why.former != now->primary || p->why.former_dir != now->primary_dir))
        return false;
    *why =
        "the proposed failover is based on an outdated cluster state"; /* its seals are of a time before that one */
    if (ballot_cmp(p->why.built, decided_ballot(c)) <= 0)
        return false;
    *why =
        "the failover was proposed with a list of voters that is more than one change away from the "
        "current list"; /* the steps between come from who knows them */
    if (!voters_one_step(&now->voters, &p->record.voters))
        return false;
    *why = "the operator's command is not valid";
    if (p->why.has_command && !command_covers(c, &p->why.command))
        return false;
    *why = "the votes do not form a quorum";
    if (!promises_suffice(c, p))
        return false;
    const struct record *base = base_known(c, p);
    if (base && !takes_over(base, p, why) && !MUTANT(IGNORE_ACCEPTED))
        return false;
    return seals_justify(c, p, why);
}

static bool decided_holds(const struct core *c, const struct certificate *cert)
{
    const struct proposal *p = &cert->proposal;
    const struct belief b = {.cluster = &c->cluster,
                             .members = c->members,
                             .n_members = c->n_members,
                             .reform = &c->reform,
                             .attested = &c->roster.attested,
                             .ballot = decided_ballot(c),
                             .record = decided(c)};
    if (MUTANT(REFORM_IGNORED) && ballot_reforms(p->ballot) && !record_voter(&p->record, c->self))
        return false;
    return quorum_proof_judge(&b, p->ballot, &p->record, cert->accepted, cert->n_accepted) == DOUBT_NONE;
}

bool reform_holds(const struct core *c, const struct certificate *cert)
{
    struct ballot b = cert->proposal.ballot;
    return ballot_reforms(b) && ballot_cmp(b, decided_ballot(c)) > 0 && decided_holds(c, cert);
}

bool certificate_holds(const struct core *c, const struct certificate *cert)
{
    return ballot_reforms(cert->proposal.ballot) ? reform_holds(c, cert) : decided_holds(c, cert);
}
