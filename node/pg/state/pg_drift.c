#include "node/pg/state/pg_drift.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { ANY_VALUE = 0 };

static const char *const NAMES[GUARDED_COUNT] = {[GUARDED_STANDBY_NAMES] = "synchronous_standby_names",
                                                 [GUARDED_FSYNC] = "fsync",
                                                 [GUARDED_FULL_PAGE_WRITES] = "full_page_writes",
                                                 [GUARDED_RESTART_AFTER_CRASH] = "restart_after_crash",
                                                 [GUARDED_PRIMARY_CONNINFO] = "primary_conninfo",
                                                 [GUARDED_RESTORE_COMMAND] = "restore_command"};

const char *pg_drift_name(enum pg_guarded which)
{
    return NAMES[which];
}

void pg_drift_list(char *out, size_t size, unsigned set)
{
    size_t used = 0;
    out[0] = '\0';
    for (int i = 0; i < GUARDED_COUNT && used < size; i++)
        if (set & 1u << i)
            used += (size_t)snprintf(out + used, size - used, "%s%s", used ? ", " : "", NAMES[i]);
}

/* This is FNV-1a, with the top bit set so that no text yields ANY_VALUE. */
uint64_t pg_drift_digest(const char *value)
{
    if (!value)
        return ANY_VALUE;
    uint64_t digest = UINT64_C(14695981039346656037);
    for (const char *p = value; *p; p++)
        digest = (digest ^ (unsigned char)*p) * UINT64_C(1099511628211);
    return digest | UINT64_C(1) << 63;
}

void pg_drift_start(struct pg_drift *d, const struct pg_guarded_values *wanted)
{
    for (int i = 0; i < GUARDED_COUNT; i++) {
        d->of[i].written[0] = pg_drift_digest(wanted->of[i]);
        d->of[i].n = 1;
    }
    d->has_obeyed = false;
}

void pg_drift_expect(struct pg_drift *d, const struct pg_guarded_values *wanted)
{
    for (int i = 0; i < GUARDED_COUNT; i++) {
        uint64_t digest = pg_drift_digest(wanted->of[i]), *written = d->of[i].written;
        if (d->of[i].n == 0)
            written[d->of[i].n++] = ANY_VALUE;
        if (written[0] == digest)
            continue;
        memmove(written + 1, written, (PG_DRIFT_REMEMBERED - 1) * sizeof *written);
        written[0] = digest;
        d->of[i].n += d->of[i].n < PG_DRIFT_REMEMBERED;
    }
}

unsigned pg_drift_guarded(const struct pg_drift *d)
{
    unsigned set = 0;
    for (int i = 0; i < GUARDED_COUNT; i++)
        if (d->of[i].n && d->of[i].written[0] != ANY_VALUE)
            set |= 1u << i;
    return set;
}

static bool was_written(const struct pg_drift *d, int which, uint64_t digest)
{
    for (unsigned k = 0; k < d->of[which].n; k++)
        if (d->of[which].written[k] == digest || d->of[which].written[k] == ANY_VALUE)
            return true;
    return d->of[which].n == 0;
}

struct pg_drift_verdict pg_drift_judge(struct pg_drift *d, const struct pg_drift *before,
                                       const struct pg_guarded_values *seen)
{
    struct pg_drift_verdict v = {0};
    for (int i = 0; i < GUARDED_COUNT; i++) {
        if (!seen->of[i] || d->of[i].n == 0)
            continue;
        uint64_t digest = pg_drift_digest(seen->of[i]), latest = d->of[i].written[0];
        /* If values were written during the query, its result cannot confirm them, even if it matches. */
        bool unchanged = before->of[i].n == d->of[i].n &&
                         memcmp(before->of[i].written, d->of[i].written, sizeof d->of[i].written) == 0;
        if (latest == digest || latest == ANY_VALUE)
            d->of[i].n = unchanged ? 1 : d->of[i].n;
        else if (was_written(d, i, digest) || was_written(before, i, digest))
            v.pending |= 1u << i;
        else
            v.foreign |= 1u << i;
    }
    return v;
}

void pg_drift_note_primary(struct pg_drift *d, const struct pg_guarded_values *seen)
{
    const char *names = seen->of[GUARDED_STANDBY_NAMES];

    if (names != NULL && d->of[GUARDED_STANDBY_NAMES].n == 1)
        d->has_obeyed |= d->of[GUARDED_STANDBY_NAMES].written[0] == pg_drift_digest(names);
}

/* The cluster state lists a primary's old synchronous standbys until the new ones are proven to be in force, so such a
 * change may take any time.  Nothing vouches for a value from before a promotion, or from an earlier agent. */
unsigned pg_drift_find_unsafe(const struct pg_drift *d, unsigned pending)
{
    return d->has_obeyed ? pending & ~(1U << GUARDED_STANDBY_NAMES) : pending;
}

/* Returns the bit of the guarded setting that a line sets, or 0 if it sets none. */
static unsigned find_setting(const char *line)
{
    line += strspn(line, " \t\r");
    size_t n = strcspn(line, " \t\r='\n");
    for (int i = 0; i < GUARDED_COUNT; i++)
        if (strlen(NAMES[i]) == n && strncasecmp(line, NAMES[i], n) == 0)
            return 1u << i;
    return 0;
}

unsigned pg_drift_strip(char *text, unsigned set)
{
    unsigned found = 0;
    char *to = text;
    for (const char *line = text; *line;) {
        size_t n = strcspn(line, "\n");
        n += line[n] == '\n';
        unsigned setting = find_setting(line) & set;
        if (!setting) {
            memmove(to, line, n);
            to += n;
        }
        found |= setting;
        line += n;
    }
    *to = '\0';
    return found;
}
