#include "mesh/wire/admission.h"

#include "policy/mutant.h"

static bool is_listed(const struct sync_set *set, member_id id, dir_id dir)
{
    const struct sync_member *m = sync_set_find(set, id);
    return m && m->dir == dir;
}

bool admission_is_safe(member_id self, const struct pg_goal *goal, const struct sync_set *setting,
                       const struct pg_sample *sample, lsn_t shown)
{
    if (setting->k == 0 || MUTANT(ADMIT_AT_ONCE))
        return true;
    /* A setting may block all commits although the record has a set, and a takeover goes by the record. */
    const struct sync_set *set = setting->n == 0 && goal->recorded.n != 0 ? &goal->recorded : setting;
    bool listed = is_listed(set, self, goal->dir);
    unsigned holders = listed, streaming = 0;

    for (unsigned i = 0; sample && i < sample->n_standbys; i++) {
        const struct pg_standby *s = &sample->standbys[i];
        /* A standby of an earlier release connects even if it is ahead. */
        if (!s->streaming || !is_listed(set, s->id, s->dir) || s->flush_lsn > sample->lsn)
            continue;
        streaming++;
        holders += s->flush_lsn >= shown;
    }

    /* With k holders, every takeover has the WAL that we show.  Of n - k + 1 streaming standbys, one has
     * every acknowledged commit, and would have revealed that we lack it. */
    return holders >= set->k && (listed || streaming + set->k > set->n);
}
