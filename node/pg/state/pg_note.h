/* pg_note.h: small files named hand.NAME in state_dir, each of which is replaced atomically. */
#ifndef PGMESH_NODE_PG_STATE_PG_NOTE_H
#define PGMESH_NODE_PG_STATE_PG_NOTE_H

#include <stddef.h>

/* Makes `text` the file's durable contents, or removes the file if `text` is NULL.  Returns false with errno. */
bool pg_note_write(const char *state_dir, const char *name, const char *text)
    __attribute__((warn_unused_result));
/* Returns false if the file cannot be read.  It is known to be absent only if errno is then ENOENT. */
bool pg_note_read(const char *state_dir, const char *name, char *text, size_t size);

#endif
