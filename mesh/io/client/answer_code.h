/* answer_code.h: the code of a member's final answer (mesh/wire/answer.h).  An answer of an older member, or one that was saved, has
 * no "code", and is recognized by its sentence. */
#ifndef PGMESH_MESH_IO_CLIENT_ANSWER_CODE_H
#define PGMESH_MESH_IO_CLIENT_ANSWER_CODE_H

#include "mesh/wire/answer.h"

struct json_t; /* jansson */

/* Of a member's final answer. */
enum answer_code answer_code_read(const struct json_t *final);

#endif
