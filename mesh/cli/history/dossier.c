/* dossier.c: see dossier.h. */
#include "mesh/cli/history/dossier.h"
#include "mesh/io/cluster/key_history.h"

#include "mesh/core/state/right.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "mesh/wire/justification.h"
#include "policy/quorum.h"

static bool wrong(struct dossier *d, const char *format, ...) __attribute__((format(printf, 2, 3)));
static bool wrong(struct dossier *d, const char *format, ...)
{
    va_list args;
    if (d->wrong[0] != '\0')
        return false;
    va_start(args, format);
    vsnprintf(d->wrong, sizeof d->wrong, format, args);
    va_end(args);
    d->valid = false;
    return false;
}

static void doubt(struct dossier *d, enum dossier_doubt about, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
static void doubt(struct dossier *d, enum dossier_doubt about, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(d->doubt[about], DOUBT_SIZE, format, args);
    va_end(args);
}

/* Does the member's certified key vouch for these bytes, or one that it had when ballots of that round were cast? */
static bool vouched(const struct cluster *c, member_id who, uint64_t round, const uint8_t *bytes, size_t n,
                    const uint8_t signature[static SIGNATURE_SIZE])
{
    const struct cluster_member *m = cluster_member(c, who);
    bool holds = m != NULL && sign_holds(signature, m->member.key, bytes, n);
    for (int i = 0; !holds && m != NULL && i < m->member.n_former; i++)
        holds =
            round <= m->member.former[i].round && sign_holds(signature, m->member.former[i].key, bytes, n);
    return holds || key_history_verify(c, who, round, bytes, n, signature);
}

/* As far back as is known. */
static bool had_key(const struct cluster_member *m, const uint8_t key[static KEY_SIZE])
{
    bool had = memcmp(m->member.key, key, KEY_SIZE) == 0 || m->member.n_former == KEYS_FORMER_MAX;
    for (int i = 0; i < m->member.n_former; i++)
        had = had || memcmp(m->member.former[i].key, key, KEY_SIZE) == 0;
    return had;
}

static void verify_record(struct dossier *d, const struct cluster *c)
{
    const struct record *r = &d->certificate.proposal.record;
    const char *why = "";
    if (!record_valid(r, &why))
        wrong(d, "the cluster state is malformed: %s", why);
    if (memcmp(r->nonce, c->first.nonce, sizeof r->nonce) != 0)
        wrong(d, "the cluster state belongs to another cluster");
    for (int i = 0; i < r->voters.n && i < VOTERS_MAX; i++) {
        const struct cluster_member *m = cluster_member_ever(c, r->voters.v[i].id);
        if (m == NULL || !had_key(m, r->voters.v[i].key))
            wrong(d, "the key of the voter with ID %u is missing from the cluster file, or does not match",
                  r->voters.v[i].id);
    }
}

/* One who was a voter of the record before is shown, and not counted. */
static bool could_vote(const struct cluster *c, member_id who)
{
    const struct cluster_member *m = cluster_member_ever(c, who);
    return m != NULL && (m->member.role == ROLE_DATABASE || m->member.role == ROLE_WITNESS);
}

static void verify_accepted(struct dossier *d, const struct cluster *c)
{
    const struct proposal *p = &d->certificate.proposal;
    uint8_t bytes[STATEMENT_MAX], hash[HASH_SIZE];
    record_hash(hash, &p->record);
    for (int i = 0; i < d->certificate.n_accepted; i++) {
        const struct accepted *a = &d->certificate.accepted[i];
        int v = record_voter_index(&p->record, a->who);
        d->accepted_holds[i] =
            (v >= 0 || could_vote(c, a->who)) && ballot_cmp(a->ballot, p->ballot) == 0 &&
            memcmp(a->record_hash, hash, HASH_SIZE) == 0 &&
            vouched(c, a->who, a->ballot.round, bytes, accepted_bytes(bytes, &c->id, a), a->signature);
        if (d->accepted_holds[i])
            d->accepted |= v < 0 ? 0 : 1u << v;
        else
            wrong(d, "the signature of voter %s on the new cluster state is invalid",
                  cluster_member_name(c, a->who));
    }
    d->accepted_quorum = quorum_reached(&p->record.voters, d->accepted);
    if (!d->accepted_quorum)
        wrong(d, "fewer than a quorum of voters accepted the new cluster state");
}

static void verify_promises(struct dossier *d, const struct cluster *c)
{
    const struct proposal *p = &d->certificate.proposal;
    uint8_t bytes[STATEMENT_MAX];
    for (int i = 0; i < p->why.n_promises; i++) {
        const struct promise *s = &p->why.promises[i];
        int v = record_voter_index(&p->record, s->who);
        d->promise_holds[i] =
            could_vote(c, s->who) && s->takeover && ballot_cmp(s->ballot, p->why.built) == 0 &&
            verdict_promises(s->verdict, p->record.durability) &&
            vouched(c, s->who, s->ballot.round, bytes, promise_bytes(bytes, &c->id, s), s->signature);
        if (d->promise_holds[i])
            d->promised |= v < 0 ? 0 : 1u << v;
        else
            wrong(d, "the vote of %s is invalid", cluster_member_name(c, s->who));
    }
    d->promised_quorum = quorum_reached(&p->record.voters, d->promised);
    if (!d->promised_quorum)
        wrong(d, "fewer than a quorum of voters agreed to the failover");
}

static void count_needed(struct dossier *d, const struct record *base)
{
    if (base->durability == DURABILITY_ASYNC)
        return;
    for (int i = 0; i < (base->joint ? 2 : 1); i++)
        if (base->sync[i].n > 0)
            d->seals_needed[i] = base->sync[i].n - base->sync[i].k + 1u;
}

/* The seals of a record's sets, and of its former primary if that is proven.  As the certificate has it they suffice, or its
 * acceptors should have refused it.  A takeover never changes `sync`, so it is that of the record before. */
static void judge_seals(struct dossier *d, const struct sealed *seals)
{
    const struct proposal *p = &d->certificate.proposal;
    struct record base = p->record;
    base.primary = p->why.former;
    base.primary_dir = p->why.former_dir;
    count_needed(d, &base);
    bool claimed = seals_suffice(&base, seals, p->why.n_seals);
    if (d->doubt[DOUBT_FORMER][0] != '\0') {
        base.primary = MEMBER_NONE;
        base.primary_dir = 0;
    }
    claimed = claimed && given_up_bytes(p) == 0;
    d->seals_enough = claimed && dossier_voters_proven(d) && seals_suffice(&base, seals, p->why.n_seals);
    if (claimed && !dossier_voters_proven(d))
        doubt(d, DOUBT_SEALS,
              "acknowledged commits may be missing: the list of voters could not be verified, so the "
              "required number of seals is unknown");
    else if (claimed && !d->seals_enough)
        doubt(d, DOUBT_SEALS,
              "acknowledged commits may be missing: the seals are sufficient only if the certificate "
              "names the correct previous primary, which could not be verified");
    if (!claimed && !(p->why.has_command && p->why.command.allow_data_loss))
        wrong(d, "there are too few seals to rule out the loss of acknowledged commits");
}

static void verify_seals(struct dossier *d, const struct cluster *c)
{
    const struct proposal *p = &d->certificate.proposal;
    struct sealed seals[DATABASES_MAX];
    uint8_t bytes[STATEMENT_MAX];
    for (int i = 0; i < p->why.n_seals; i++) {
        const struct sealed_statement *s = &p->why.seals[i];
        seals[i] = s->sealed;
        d->seal_holds[i] =
            seal_has_place(&p->record, &s->sealed) && ballot_cmp(s->ballot, p->why.built) == 0 &&
            vouched(c, s->sealed.id, s->ballot.round, bytes, sealed_bytes(bytes, &c->id, s), s->signature);
        if (!d->seal_holds[i])
            wrong(d, "the seal of %s is invalid", cluster_member_name(c, s->sealed.id));
        if (!seal_counts(&p->record, &s->sealed))
            wrong(d, "the seal of %s has no WAL position, although the cluster already had data",
                  cluster_member_name(c, s->sealed.id));
        if (s->sealed.id == p->record.primary && s->sealed.dir == p->record.primary_dir)
            d->chosen = i;
        if (s->sealed.id == p->why.former && s->sealed.dir == p->why.former_dir &&
            p->why.former != MEMBER_NONE)
            d->former_sealed = true;
    }
    if (d->chosen < 0)
        wrong(d, "the certificate contains no seal from the new primary");
    for (int i = 0; i < p->why.n_seals && d->chosen >= 0; i++)
        if (sealed_cmp(&seals[i], &seals[d->chosen]) > 0)
            wrong(d, "according to the seals, %s had newer WAL than the server that was promoted",
                  cluster_member_name(c, seals[i].id));
    judge_seals(d, seals);
}

bool dossier_order_signed(const struct cluster *c, const struct command *m, member_id who,
                          const uint8_t signature[static SIGNATURE_SIZE])
{
    uint8_t bytes[STATEMENT_MAX];
    return vouched(c, who, m->base.round, bytes, command_bytes(bytes, &c->id, m), signature);
}

/* Signed by a person whose role reaches for it.  Whether it took two of them is for the voters of then. */
static bool ordered(const struct cluster *c, const struct command *m, member_id id, const uint8_t *signature)
{
    const struct cluster_member *who = cluster_member_ever(c, id);
    return who != NULL && right_reaches(who->member.role, right_role(m)) && dossier_order_signed(c, m, id, signature);
}

static void verify_command(struct dossier *d, const struct cluster *c)
{
    const struct record *r = &d->certificate.proposal.record;
    const struct command *m = &d->certificate.proposal.why.command;
    if (!d->certificate.proposal.why.has_command)
        return;
    d->command_holds = ordered(c, m, m->who, m->signature) &&
                       (!m->approved || (m->approval.who != m->who &&
                                         ordered(c, m, m->approval.who, m->approval.signature)));
    if (!d->command_holds)
        wrong(d, "the operator's command is invalid");
    /* Any old order of that person would have a good signature. */
    if (m->kind != COMMAND_FAILOVER && (m->kind != COMMAND_RESUME || m->allow_data_loss))
        wrong(d, "the operator's command does not request a failover");
    if (m->term >= r->term)
        wrong(d, "the operator's command was issued in a later term than this failover");
    else if (m->term + 1 != r->term)
        doubt(d, DOUBT_ORDER,
              "the operator's command may have been meant for an earlier failover, "
              "because it was issued in term %llu",
              (unsigned long long)m->term);
}

static void verify_reformed(struct dossier *d, const struct cluster *c)
{
    const struct proposal *p = &d->certificate.proposal;
    uint8_t hash[HASH_SIZE];
    record_hash(hash, &p->record);
    for (int i = 0; i < c->n_reforms; i++)
        if (ballot_cmp(reform_ballot(&c->reforms[i]), p->ballot) == 0 &&
            memcmp(c->reforms[i].hash, hash, HASH_SIZE) == 0)
            return;
    wrong(d, "the signed member list (roster) does not show that the root key authorized this quorum "
             "recovery");
}

static enum dossier_kind kind_of(const struct proposal *p, const struct cluster *c)
{
    uint8_t hash[HASH_SIZE], first[HASH_SIZE];
    record_hash(hash, &p->record);
    record_hash(first, &c->first);
    if (memcmp(hash, first, HASH_SIZE) == 0)
        return DOSSIER_FIRST;
    if (ballot_reforms(p->ballot))
        return DOSSIER_REFORMED;
    if (!p->why.takeover)
        return DOSSIER_CHANGE;
    if (p->why.former == p->record.primary)
        return DOSSIER_RETURN;
    if (justification_reformed(&p->why))
        return DOSSIER_FAILOVER;
    return justification_count_votes(&p->why, VERDICT_RELEASED) > 0 ? DOSSIER_HANDOVER : DOSSIER_FAILOVER;
}

bool dossier_takes_over(const struct dossier *d)
{
    return d->kind == DOSSIER_FAILOVER || d->kind == DOSSIER_HANDOVER || d->kind == DOSSIER_RETURN;
}

bool dossier_voters_proven(const struct dossier *d)
{
    return d->doubt[DOUBT_VOTERS][0] == '\0';
}

bool dossier_former_proven(const struct dossier *d)
{
    return dossier_voters_proven(d) && d->doubt[DOUBT_FORMER][0] == '\0';
}

bool dossier_kind_proven(const struct dossier *d)
{
    return dossier_former_proven(d) && d->doubt[DOUBT_KIND][0] == '\0';
}

/* ---- what no signature of its own says ------------------------------------------------------------------------------ */

/* A quorum of the voters that are known must be among those who accepted: of the certificate from before if that is good and proven,
 * else of the first record.  A re-formation by the root makes those of older ballots worthless. */
static void hold_voters(struct dossier *d, const struct dossier *before, const struct cluster *c)
{
    const struct proposal *p = &d->certificate.proposal;
    const struct proposal *b = before == NULL ? NULL : &before->certificate.proposal;
    bool usable = b != NULL && before->valid && dossier_voters_proven(before) &&
                  b->record.version < p->record.version && ballot_epoch(b->ballot) == ballot_epoch(p->ballot);
    const struct record *known = usable ? &b->record : ballot_epoch(p->ballot) == 0 ? &c->first : NULL;
    uint32_t have = 0;
    for (int i = 0; known != NULL && i < d->certificate.n_accepted; i++) {
        int v = record_voter_index(known, d->certificate.accepted[i].who);
        have |= d->accepted_holds[i] && v >= 0 ? 1u << v : 0;
    }
    if (known == NULL)
        doubt(d, DOUBT_VOTERS,
              "could not verify that the certificate was signed by voters: a quorum recovery has replaced "
              "the voters in the cluster file, and no verified certificate since then is available");
    else if (!quorum_reached(&known->voters, have))
        doubt(d, DOUBT_VOTERS,
              "could not verify that the certificate was signed by a quorum: too few of "
              "its signers are listed as voters in %s",
              usable ? "the previous certificate"
                     : "the cluster file, and no verified earlier certificate is available");
}

/* Decided as well, and before this one: the certificate at hand if that is good, else the first record.  NULL: neither is of
 * this term or of the one before; then `why`, DOUBT_SIZE bytes, says what there is. */
static const struct record *record_before(const struct dossier *d, const struct dossier *before,
                                          const struct cluster *c, char *why)
{
    const struct record *r = &d->certificate.proposal.record;
    const struct record *one = before == NULL ? NULL : &before->certificate.proposal.record;
    if (before == NULL)
        snprintf(why, DOUBT_SIZE, "no certificate of term %llu is available",
                 (unsigned long long)r->term - 1);
    else if (!before->valid)
        snprintf(why, DOUBT_SIZE, "the previous certificate is invalid, because %s", before->wrong);
    else if (!dossier_voters_proven(before))
        snprintf(why, DOUBT_SIZE, "the voters in the previous certificate could not be verified");
    else if (one->version < r->version && (one->term == r->term || one->term + 1 == r->term))
        return one;
    else
        snprintf(why, DOUBT_SIZE, "the previous certificate is for term %llu, version %llu",
                 (unsigned long long)one->term, (unsigned long long)one->version);
    bool first = c->first.term == r->term || c->first.term + 1 == r->term;
    return first && c->first.version < r->version ? &c->first : NULL;
}

/* Of a term there is one primary, with one directory, until the next one begins. */
static void hold_former(struct dossier *d, const struct record *before, const struct cluster *c,
                        const char *why)
{
    const struct proposal *p = &d->certificate.proposal;
    if (before == NULL || before->term == p->record.term)
        doubt(d, DOUBT_FORMER,
              "could not verify which member was the previous primary: a certificate of the previous "
              "term is needed for that, but %s",
              before == NULL ? why : "the previous certificate is for the same term");
    else if (p->why.former != before->primary)
        wrong(d, "the certificate names the wrong previous primary (expected %s)",
              before->primary == MEMBER_NONE ? "none" : cluster_member_name(c, before->primary));
    else if (p->why.former_dir != before->primary_dir)
        wrong(d, "the certificate names the wrong data directory for the previous primary");
}

/* Promises and seals name the ballot that they were made for, and no record.  The row of the history in which the record's own
 * timeline begins names the place where the chosen seal ends, and the WAL of a later takeover ends further on: so they are of
 * this term.  Its later records have the same row; the one that was proposed under that ballot is the takeover. */
static void hold_takeover(struct dossier *d, const struct record *before)
{
    const struct proposal *p = &d->certificate.proposal;
    const struct record *r = &p->record;
    const char *why = "";
    lsn_t begins = r->n_history == 0 ? 0 : r->history[r->n_history - 1].switch_lsn;
    bool next = before != NULL && before->term + 1 == r->term && before->version + 1 == r->version;
    if (ballot_cmp(p->why.built, p->ballot) > 0)
        wrong(d, "the votes and seals in the certificate belong to a later failover");
    if (before != NULL && before->term == r->term)
        wrong(d, "the new term had already started in version %llu of the cluster state",
              (unsigned long long)before->version);
    if (next && record_classify(before, r, &why) != CHANGE_TAKEOVER)
        wrong(d, "the change from the previous cluster state is not a valid failover: %s", why);
    if (d->chosen < 0 || p->why.seals[d->chosen].sealed.lsn != begins + given_up_bytes(p))
        doubt(d, DOUBT_KIND,
              "could not verify that the votes and seals belong to this term: the new timeline does not "
              "start at the WAL position in the new primary's seal");
    else if (ballot_cmp(p->why.built, p->ballot) != 0 && !next)
        doubt(d, DOUBT_KIND,
              "this certificate may describe a later update in the same term instead of the failover "
              "itself, because the update was proposed more than once");
}

static bool bare(const struct justification *j)
{
    return !j->takeover && ballot_cmp(j->built, (struct ballot){0}) == 0 && j->former == MEMBER_NONE &&
           j->former_dir == 0 && j->n_promises == 0 && j->n_seals == 0 && !j->has_command;
}

/* A takeover from which everything was taken away looks like a change. */
static void hold_change(struct dossier *d, const struct record *before, const char *why)
{
    const struct record *r = &d->certificate.proposal.record;
    if (before == NULL)
        doubt(d, DOUBT_KIND,
              "could not verify whether this certificate describes a routine update or a failover: "
              "the previous certificate is needed for that, but %s",
              why);
    else if (before->term != r->term)
        doubt(d, DOUBT_KIND,
              "could not verify that no failover happened: this certificate has no evidence of one, but the "
              "previous certificate is from another term, so it may be the one that started term %llu",
              (unsigned long long)r->term);
}

/* `before`: verified; NULL: none is at hand. */
static void verify(struct dossier *d, const struct dossier *before, const struct cluster *cluster)
{
    char why[DOUBT_SIZE] = "";
    d->valid = true;
    d->chosen = -1;
    d->kind = kind_of(&d->certificate.proposal, cluster);
    verify_record(d, cluster);
    if (!dossier_takes_over(d) && !bare(&d->certificate.proposal.why))
        wrong(d, "the certificate is not for a failover, but contains data that only a failover can have");
    switch (d->kind) {
    case DOSSIER_FIRST: /* cluster_load() has verified the root's signature over the very same bytes */
        if (d->certificate.n_accepted > 0)
            verify_accepted(d, cluster);
        return;
    case DOSSIER_REFORMED:
        verify_reformed(d, cluster);
        if (d->certificate.n_accepted > 0)
            wrong(d, "the certificate of a quorum recovery has signatures of voters, but only the root key "
                     "may sign it");
        return;
    case DOSSIER_CHANGE:
        verify_accepted(d, cluster);
        hold_voters(d, before, cluster);
        hold_change(d, record_before(d, before, cluster, why), why);
        return;
    case DOSSIER_FAILOVER:
    case DOSSIER_HANDOVER:
    case DOSSIER_RETURN: {
        const struct record *last = record_before(d, before, cluster, why);
        verify_accepted(d, cluster);
        hold_voters(d, before, cluster);
        verify_command(d, cluster);
        verify_promises(d, cluster);
        hold_former(d, last, cluster, why);
        verify_seals(d, cluster);
        hold_takeover(d, last);
        return;
    }
    }
}

void dossier_verify(struct dossier *d, const struct certificate *before, int n, const struct cluster *cluster)
{
    static struct dossier of[2];
    const struct dossier *last = NULL;
    for (int i = n - 1; i >= 0; i--) {
        struct dossier *b = &of[i % 2];
        *b = (struct dossier){.certificate = before[i]};
        verify(b, last, cluster);
        last = b;
    }
    verify(d, last, cluster);
}

bool dossier_read(struct dossier *d, const uint8_t *bytes, size_t n, const struct certificate *before,
                  int n_before, const struct cluster *cluster)
{
    memset(d, 0, sizeof *d);
    if (!wire_get_decided(&d->certificate, bytes, n))
        return false;
    dossier_verify(d, before, n_before, cluster);
    return true;
}

const char *dossier_kind_name(enum dossier_kind kind)
{
    static const char *const names[] = {[DOSSIER_FIRST] = "first",       [DOSSIER_REFORMED] = "re-formed",
                                        [DOSSIER_CHANGE] = "change",     [DOSSIER_FAILOVER] = "failover",
                                        [DOSSIER_HANDOVER] = "handover", [DOSSIER_RETURN] = "return"};
    return names[kind];
}
