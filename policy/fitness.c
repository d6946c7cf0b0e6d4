/* fitness.c: see fitness.h. */
#include "policy/fitness.h"

#include <string.h>

#include "policy/finding.h"
#include "policy/durability.h"
#include "policy/mutant.h"
#include "policy/quorum.h"
#include "policy/two_sites.h"

/* Even a narrow link carries this much WAL in about a second. */
enum { CAUGHT_UP_BYTES = 256 * 1024 };

static bool can_store(const struct fitness_member *m)
{
    return !(m->findings & PREFLIGHT_STATE_UNWRITABLE) || MUTANT(FULL_VOTER_COUNTS);
}

static bool is_same_site(const struct fitness_member *a, const struct fitness_member *b)
{
    return strncmp(a->site, b->site, NAME_SIZE) == 0;
}

/* The finding shows that the trouble lasts, and the time tells a stalled disk from a slow one or from a tablespace. */
static bool is_stalled(const struct fitness_member *m)
{
    uint64_t needed_disks = PREFLIGHT_STATE_DISK | PREFLIGHT_DATA_DISK | PREFLIGHT_WAL_DISK;

    return (m->findings & needed_disks) && (m->disk_ms > FITNESS_STALLED_MS || m->was_stalled);
}

static bool can_acknowledge(const struct fitness_member *m)
{
    return m->confirms && can_store(m) && !is_stalled(m);
}

static bool has_quorum(const struct fitness_facts *f, uint32_t among)
{
    uint32_t votes = 0;

    for (int i = 0; i < f->n; i++) {
        const struct fitness_member *m = &f->members[i];
        int voter = record_voter_index(f->record, m->id);

        if ((among >> i & 1) && voter >= 0 && m->votes && can_store(m))
            votes |= 1U << voter;
    }
    return quorum_reached(&f->record->voters, votes);
}

static bool have_commits(const struct fitness_facts *f, uint32_t among)
{
    struct sealed seals[MEMBERS_MAX];
    size_t n = 0;

    for (int i = 0; i < f->n; i++)
        if ((among >> i & 1) && f->members[i].sealed_dir != 0)
            seals[n++] = (struct sealed){.id = f->members[i].id, .dir = f->members[i].sealed_dir};
    return seals_suffice(f->record, seals, n);
}

/* A standby that may not be promoted helps with its seal.  If it is ahead, the candidate copies the rest, which takes a
 * session there. */
static uint32_t find_helpers(const struct fitness_facts *f, const struct fitness_member *candidate)
{
    uint32_t helpers = 0;

    for (int i = 0; i < f->n; i++) {
        const struct fitness_member *m = &f->members[i];
        bool helps = m->is_eligible || m->lsn <= candidate->lsn || !(m->findings & PREFLIGHT_NO_SESSIONS);

        if (dir_is_log(m->sealed_dir))
            helps = candidate->reaches_log;
        if (helps && can_store(m))
            helpers |= 1U << i;
    }
    return helpers;
}

static void assess_takeover(const struct fitness_facts *f, int server, uint32_t among, struct fitness *out)
{
    const struct fitness_member *m = &f->members[server];

    out->has_quorum = has_quorum(f, among);
    out->has_commits = have_commits(f, among);
    out->has_seals = have_commits(f, among & find_helpers(f, m));

    out->lag_bytes = -1;
    if (f->written != 0 && m->lsn != 0)
        out->lag_bytes = f->written > m->lsn ? (int64_t)(f->written - m->lsn) : 0;
    out->is_caught_up = out->lag_bytes >= 0 && out->lag_bytes <= CAUGHT_UP_BYTES;
    out->loss_bytes = f->record->durability == DURABILITY_ASYNC ? out->lag_bytes : 0;
    out->exceeds_max_loss =
        f->max_loss_bytes >= 0 && (out->loss_bytes < 0 || out->loss_bytes > f->max_loss_bytes);

    out->can_take_over = (among >> server & 1) && m->is_eligible && can_store(m) && out->has_quorum &&
                         out->has_seals && !out->exceeds_max_loss;
}

/* A lost primary may have diverged, so only a backup or another standby could replay the log of its successor. */
static bool has_log_base(const struct fitness_facts *f, const struct fitness_member *primary, uint32_t among)
{
    for (int i = 0; i < f->n; i++) {
        const struct fitness_member *m = &f->members[i];

        if ((among >> i & 1) && m != primary && m->id != f->record->primary && can_acknowledge(m))
            return true;
    }
    return primary->id == f->record->primary || f->has_backup;
}

static bool has_log(const struct fitness_facts *f, const struct fitness_member *primary, uint32_t among)
{
    if (!has_log_base(f, primary, among) || (primary->findings & PREFLIGHT_WITNESS_UNREACHABLE))
        return false;

    for (int i = 0; i < f->n; i++) {
        const struct fitness_member *m = &f->members[i];
        bool is_usable = m->keeps_log || (m->is_spare && primary->id != f->record->primary);

        if ((among >> i & 1) && is_usable && !(f->needs_two_sites && is_same_site(m, primary)))
            return true;
    }
    return false;
}

static void assess_commits(const struct fitness_facts *f, int server, uint32_t among, struct fitness *out)
{
    const struct fitness_member *primary = &f->members[server];
    bool is_strict = f->record->durability == DURABILITY_STRICT;
    unsigned near = 0, far = 0;

    for (int i = 0; i < f->n; i++) {
        const struct fitness_member *m = &f->members[i];

        /* A standby follows a new primary only after it has stored the new term. */
        bool follows = primary->id == f->record->primary ? m->confirms : can_acknowledge(m);
        if (i == server || !(among >> i & 1) || !follows)
            continue;

        out->listed += sync_set_find(&f->record->sync[0], m->id) != NULL;
        if (f->needs_two_sites && !is_same_site(m, primary))
            far++;
        else
            near++;
    }

    out->copies = two_sites_choose(near, far, f->sync_standbys).k;
    out->sites = far > 0 ? 2 : 1;
    out->has_standbys =
        out->copies > 0 && out->copies >= f->sync_standbys && (far > 0 || !f->needs_two_sites || !is_strict);

    out->has_log = has_log(f, primary, among);
    out->can_commit = !is_strict || out->has_standbys || out->has_log;
}

struct fitness fitness_assess(const struct fitness_facts *f, int server, uint32_t among)
{
    const struct fitness_member *m = &f->members[server];
    struct fitness out = {.can_acknowledge = can_acknowledge(m),
                          .is_reachable = !(m->findings & FITNESS_UNREACHABLE)};

    if (m->findings & PREFLIGHT_HINDERS)
        out.disks =
            (m->findings & PREFLIGHT_HINDERS) == PREFLIGHT_DISK_UNTESTED ? FITNESS_UNTESTED : FITNESS_SICK;
    assess_takeover(f, server, among, &out);
    assess_commits(f, server, among, &out);
    return out;
}
