/* json.h: reading a member's answers without fear: what is missing or of another type is empty; and writing what may be
 * missing. */
#ifndef PGMESH_MESH_IO_SYSTEM_JSON_H
#define PGMESH_MESH_IO_SYSTEM_JSON_H

#include <jansson.h>
#include <stdbool.h>

const char *json_text(const json_t *object, const char *key); /* "" */
/* What to show of an event or an answer: its "message", or else its "text". */
const char *json_message(const json_t *object);
long long json_number(const json_t *object, const char *key, long long otherwise);
bool json_flag(const json_t *object, const char *key);
/* Exactly n bytes, written in hex. */
bool json_hex(const json_t *object, const char *key, void *bytes, size_t n);

/* New references; null for "", for NULL, and for what is not UTF-8 (a client may have sent it, or it was cut within a letter). */
json_t *json_text_or_null(const char *text);
json_t *json_number_or_null(long long number); /* null when it is below 0: not known */
/* Returns a new string with the bytes in hex, or NULL if memory is short. */
json_t *json_hex_string(const void *bytes, size_t n);

#endif
