#include "mesh/wire/caveat.h"

#include <stdio.h>

#include "mesh/wire/justification.h"
#include "mesh/wire/wire.h"
#include "policy/mutant.h"

const char *drift_format(char out[static DRIFT_NAMES_SIZE], uint32_t drift)
{
    static const struct {
        enum drift bit;
        const char *name;
    } names[] = {{DRIFT_SYNC_NAMES, "synchronous_standby_names"},
                 {DRIFT_FSYNC, "fsync"},
                 {DRIFT_FULL_PAGE_WRITES, "full_page_writes"},
                 {DRIFT_SYNC_COMMIT, "synchronous_commit"},
                 {DRIFT_UPSTREAM, "primary_conninfo"},
                 {DRIFT_UNCOUNTED, "the log settings"}};
    size_t used = 0;
    out[0] = '\0';
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (drift & names[i].bit)
            used += (size_t)snprintf(out + used, DRIFT_NAMES_SIZE - used, "%s%s", used ? ", " : "",
                                     names[i].name);
    return out;
}

/* After a quorum recovery the seals count against the last record that a survivor knew, which need not be the last
 * one that was decided, and the operator may have named the directory that stands for the primary's. */
bool seals_prove_no_loss(const struct proposal *p)
{
    struct sealed seals[DATABASES_MAX];
    struct record base = p->record;
    if (base.durability == DURABILITY_ASYNC || (justification_reformed(&p->why) && !MUTANT(RECOVERY_PROVEN)))
        return false;
    base.primary = p->why.former;
    base.primary_dir = p->why.former_dir;
    for (int i = 0; i < p->why.n_seals; i++)
        seals[i] = p->why.seals[i].sealed;
    return p->why.takeover && given_up_bytes(p) == 0 && seals_suffice(&base, seals, p->why.n_seals);
}
