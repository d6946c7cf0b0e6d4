#include "mesh/wire/planned_loss.h"

#include "policy/finding.h"

const struct planned_loss_row planned_loss_rows[] = {
    {PLANNED_LOSS_UNLOGGED, "has unlogged tables, which a change of primary empties",
     "To keep a table's rows, first run ALTER TABLE ... SET LOGGED (docs/guides/maintenance.md)."},
    {PLANNED_LOSS_OWN_SLOT, "has logical replication slots that will not move to the new primary",
     "Their subscribers must be set up again on the new primary. \"pgmesh doctor\" on the old primary lists "
     "the slots (docs/guides/logical-replication.md)."},
    {PLANNED_LOSS_UNCOPIED_SLOT, "does not yet have a copy of a logical replication slot",
     "The switchover waits up to half of switchover_timeout for the copy, and then continues without the "
     "slot."},
    {0}};

unsigned planned_loss_find(uint64_t primary, uint64_t successor)
{
    return (primary & PREFLIGHT_UNLOGGED ? PLANNED_LOSS_UNLOGGED : 0) |
           (primary & (PREFLIGHT_SLOTS | PREFLIGHT_SLOT_UNPROTECTED) ? PLANNED_LOSS_OWN_SLOT : 0) |
           (successor & PREFLIGHT_SLOTS ? PLANNED_LOSS_UNCOPIED_SLOT : 0);
}
