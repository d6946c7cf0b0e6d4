/* emulation.h: leaves out a test that QEMU's user mode cannot run, and says so.
 *
 * packaging/arm64.sh sets UNIT_EMULATED, and tests/run/unit.sh counts the printed line as a skipped check. */
#ifndef PGMESH_TESTS_UNIT_SUPPORT_EMULATION_H
#define PGMESH_TESTS_UNIT_SUPPORT_EMULATION_H

#include <stdio.h>
#include <stdlib.h>

/* Returns true if the caller must not add these tests. */
static inline bool skip_if_emulated(const char *tests, const char *why)
{
    if (getenv("UNIT_EMULATED") == NULL)
        return false;
    printf("%s # SKIP %s\n", tests, why);
    return true;
}

#endif
