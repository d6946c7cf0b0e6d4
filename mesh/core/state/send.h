/* send.h: frames leave: our own, signed, and those of others, as they are. */
#ifndef PGMESH_MESH_CORE_STATE_SEND_H
#define PGMESH_MESH_CORE_STATE_SEND_H

#include "mesh/core/state/core_state.h"

/* To one member (with copies by way of others when its link is bad), or to all of a mask. */
void send_to(struct core *c, enum frame_kind kind, member_id to, size_t body_len);
void send_all(struct core *c, enum frame_kind kind, uint32_t to, size_t body_len);
/* Another's frame, as it came. */
void frame_pass_on(struct core *c, const uint8_t *bytes, size_t n, uint32_t to);

#endif
