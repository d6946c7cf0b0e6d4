/* pgconf.h: a postgresql.conf with all that it includes, read as PostgreSQL reads it.
 *
 * Of a parameter that is set more than once the last line counts. */
#ifndef PGMESH_MESH_IO_CONFIG_PGCONF_H
#define PGMESH_MESH_IO_CONFIG_PGCONF_H

#include <stdio.h>

#include "mesh/io/util/file.h"

/* Files whose names end like this hold none of the owner's settings (interlock.h), so they are skipped. */
#define PGCONF_INTERLOCK "pgmesh.interlock"

enum { PGCONF_NAME_SIZE = 64, PGCONF_VALUE_SIZE = 4096, PGCONF_MAX = 512 };

struct pgconf_setting {
    char name[PGCONF_NAME_SIZE]; /* in small letters */
    char *value;                 /* without its quotes */
    char file[FILE_PATH_SIZE];
    int line;
};
struct pgconf {
    int n;
    struct pgconf_setting *settings; /* each name once, in the order in which they first came */
    bool is_copy;                    /* it may lie here without what it includes */
    bool reads_interlock;            /* PGCONF_INTERLOCK is not skipped. */
};

/* Adds what stands in `file`.  False: it cannot be read, or PostgreSQL would refuse it. */
bool pgconf_read(struct pgconf *c, const char *file, struct problem *err);
/* Returns the text of the file, to be freed, with everything that it includes in its place; NULL if there is no such file.
 * Whatever cannot be read is left out, and a malformed line stays as it is, because PostgreSQL reports those itself. */
char *pgconf_flatten(const char *file);
/* Like pgconf_read(), but goes on after an error, and takes any encoding.  If `text` is not NULL, it stands for the
 * contents of `file`.  If `files` is not NULL, the real path of each file is printed to it, and a missing file
 * is printed as it is named. */
bool pgconf_survey(struct pgconf *c, const char *file, const char *text, FILE *files, struct problem *err);
/* Copies the last value of a parameter in a text from pgconf_flatten(), which may be NULL.  Returns false and leaves `out`
 * as it is if the text does not set it. */
bool pgconf_find_in_text(char *out, size_t size, const char *text, const char *wanted);
/* Tells whether one line of such a file sets that parameter. */
bool pgconf_line_sets(const char *line, const char *end, const char *wanted);
/* Reads a quoted value, starting just after its opening quote.  Returns the position after the closing quote, or NULL if
 * that is missing or the value is too long. */
const char *pgconf_read_quoted(char out[static PGCONF_VALUE_SIZE], const char *p, const char *end);
/* Resolves `path` relative to the file that names it. */
bool pgconf_complete_path(char out[static FILE_PATH_SIZE], const char *file, const char *path);
/* As if that line of the file had it. */
bool pgconf_set(struct pgconf *c, const char *name, const char *value, const char *file, int line,
                struct problem *err);
const struct pgconf_setting *pgconf_find(const struct pgconf *c, const char *name);
/* Its value; `otherwise` where nobody sets it. */
const char *pgconf_value(const struct pgconf *c, const char *name, const char *otherwise);
/* "on" and "true" are one. */
bool pgconf_is_same_value(const char *a, const char *b);
/* As a line of such a file. */
void pgconf_write(FILE *out, const struct pgconf_setting *s);
void pgconf_close(struct pgconf *c);

#endif
