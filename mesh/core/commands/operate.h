/* operate.h: operators' commands: who executes one, and what is no more than one change of the record. */
#ifndef PGMESH_MESH_CORE_COMMANDS_OPERATE_H
#define PGMESH_MESH_CORE_COMMANDS_OPERATE_H

#include "mesh/core/state/core_state.h"

enum reject on_command(struct core *c, const struct command *m, const uint8_t *bytes, size_t n,
                       member_id from);
enum reject on_answer(struct core *c, const struct answer *a);
void operate_drive(struct core *c);
void operate_decided(struct core *c);
/* An older voter would let an operator end a permanent pause.  A quorum of newer ones has a member in every other quorum. */
bool operate_quorum_keeps_pause(const struct core *c);

#endif
