/* status_text.h: small values in a member's answers. */
#ifndef PGMESH_MESH_IO_SYSTEM_STATUS_TEXT_H
#define PGMESH_MESH_IO_SYSTEM_STATUS_TEXT_H

#include "mesh/io/util/problem.h"
#include "mesh/wire/wire.h"

struct json_t; /* jansson; every function returns a new reference */

enum { STATUS_LSN_SIZE = 24 };
/* "0/5A3F0210" */
const char *status_lsn(char out[static STATUS_LSN_SIZE], lsn_t lsn);
/* A string; where the text is not UTF-8, which JSON must be, with "?" for what is not ASCII. */
struct json_t *status_text(const char *text);
struct json_t *status_text_of(const char *text, size_t n);
/* A certificate as the journal has it: the hex of its packed form; null: out of memory. */
struct json_t *status_certificate(const struct certificate *c);
/* Reads what stands under "record" in an answer or a request; false: there is no certificate. */
bool status_read_certificate(struct certificate *c, const struct json_t *object);
/* The answer to a request that is refused: error, detail, hint. */
struct json_t *status_refusal(const struct problem *p);

#endif
