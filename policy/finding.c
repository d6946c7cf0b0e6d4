/* finding.c: see finding.h. */
#include "policy/finding.h"

#include <stddef.h>
#include <string.h>

#define ROW(code, bit, name, effects, text, hint, manual) \
    {PREFLIGHT_##code, effects, name, text, hint, "On the target, " text "."},
const struct finding_row finding_rows[] = {FINDING_LIST(ROW){0}};

/* A sum and a union of bits differ if a bit occurs twice. */
#define SUM(code, bit, ...)   +(1ULL << (bit)) // NOLINT(bugprone-macro-parentheses)
#define UNION(code, bit, ...) | 1ULL << (bit)
static_assert((0 FINDING_LIST(SUM)) == (0 FINDING_LIST(UNION)), "two findings have the same bit");

/* A stopped server that is barred is not started for an election, so a bar whose test needs PostgreSQL would never end.
 * The first two of these are tested while it is stopped, and the others are evidence of damage. */
static_assert(((0 FINDING_LIST(FINDING_IF_BARS)) & ~(0 FINDING_LIST(FINDING_IF_OF_RUN))) ==
                  (PREFLIGHT_DISK_FULL | PREFLIGHT_FORBIDDEN | PREFLIGHT_CHECKSUM | PREFLIGHT_WAL_DISTRUSTED),
              "a finding could bar a stopped server for good");

const struct finding_row *finding_first(uint64_t findings)
{
    for (const struct finding_row *f = finding_rows; f->name != NULL; f++)
        if (findings & f->bit)
            return f;
    return NULL;
}

unsigned finding_count_defects(uint64_t findings)
{
    unsigned count = 0;
    for (uint64_t rest = findings & PREFLIGHT_DEFECTS; rest != 0; rest &= rest - 1)
        count++;
    return count;
}

uint64_t finding_parse(const char *name)
{
    for (const struct finding_row *f = finding_rows; f->name != NULL; f++)
        if (strcmp(f->name, name) == 0)
            return f->bit;
    return 0;
}
