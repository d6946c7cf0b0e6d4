/* output.h: the one layer through which the inspector speaks: paragraphs, tables, JSON, complaints.
 *
 * Knows the terminal: its width (COLUMNS, else asked of the terminal, else 100), whether colour is welcome (a terminal, no
 * NO_COLOR, TERM not "dumb"), whether it reads UTF-8 (by LC_ALL, LC_CTYPE, LANG; if not, the few signs used here
 * are written in ASCII).  A line never breaks by itself: text is wrapped, a table drops its least important columns.
 * Only a terminal gets values cut short.
 * What comes from elsewhere (names, reasons, server messages) is made harmless: control characters become '?'.
 *
 * With --output json the commands hand one JSON document to output_json(); complaints become {"error": {...}} there,
 * and go to standard error as text as well. */
#ifndef PGMESH_MESH_CLI_COMMON_OUTPUT_H
#define PGMESH_MESH_CLI_COMMON_OUTPUT_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "mesh/io/util/suggest.h"
#include "mesh/io/util/format.h"
#include "mesh/io/util/problem.h"

/* Exit codes of the program.  "make docs" copies each comment, with the name in JSON, into the manual. */
enum exit_code {
    EXIT_OK = 0,            /* ok: the command succeeded */
    EXIT_REFUSED = 1,       /* refused: the command was refused or failed, or a check found an error */
    EXIT_USAGE = 2,         /* usage: the command line is invalid */
    EXIT_NO_CONTACT = 3,    /* no_contact: no member responds */
    EXIT_NO_PRIMARY = 4,    /* no_primary: there is no primary or no quorum */
    EXIT_PERMISSION = 5,    /* permission: the socket or key is not accessible, or the role is insufficient */
    EXIT_UNKNOWN = 6,       /* unknown_name: the name of a member or site is unknown or ambiguous */
    EXIT_OTHER_CLUSTER = 7, /* other_cluster: the member, key or name belongs to another cluster */
    EXIT_STALE = 8,         /* stale: the cluster state changed while the command was being prepared */
    EXIT_WAITS = 9          /* waits: the command is waiting for a second admin's approval */
};

struct output {
    FILE *to;     /* stdout, or a test's file */
    FILE *errors; /* stderr */
    bool json, colour, utf8;
    bool quiet; /* complaints are not told: the caller has another way to go */
    int width;
    bool whole;       /* a file or pipe: no value is cut short */
    bool all_columns; /* nor does a table drop a column, because COLUMNS does not ask for a width */
};
/* Looks at `to` and the environment. */
void output_begin(struct output *o, FILE *to, FILE *errors);

/* How many terminal cells a UTF-8 text takes (every character of ours takes one). */
int text_cells(const char *s);
/* Returns the bytes in hex, in one of the buffers of text().  These are never wiped, so it is not for secrets. */
const char *text_hex(const void *bytes, size_t n);

/* One paragraph, wrapped; further lines start `hang` cells to the right.  Nothing in JSON mode. */
void output_text(struct output *o, int hang, const char *format, ...) __attribute__((format(printf, 3, 4)));
/* The same, in a tone. */
void output_tone(struct output *o, enum tone tone, int hang, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* "  label  paragraph", the paragraph hanging beside its label. */
void output_field(struct output *o, const char *label, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Prints each string of the array as an indented paragraph. */
void output_list(struct output *o, enum tone tone, const json_t *sentences);
void output_blank(struct output *o);
/* A JSON string of a text that may be no UTF-8 (an argument, a path, a file's content): what is none becomes '?'.  NULL: null. */
json_t *output_string(const char *s);
/* Prints the document with sorted keys where order carries nothing; takes the reference.  Nothing in text mode. */
void output_json(struct output *o, json_t *document);

/* PostgreSQL's manner: fact, DETAIL, HINT (either may be NULL); returns `code` for the caller to return. */
int output_fail(struct output *o, enum exit_code code, const char *fact, const char *detail,
                const char *hint);
/* The same for an order that a member refused: `reason` is the member's own code (mesh/io/client/answer_code.h), or NULL. */
int output_refuse(struct output *o, enum exit_code code, const char *reason, const char *fact,
                  const char *detail, const char *hint);
/* The same for a problem that mesh/io found. */
int output_problem(struct output *o, enum exit_code code, const struct problem *p);
/* A NOTICE on standard error: worth knowing, stops nothing. */
void output_notice(struct output *o, const char *fact, const char *hint);

/* Tells whether a person is there to answer questions. */
bool output_can_ask(const struct output *o);
/* A question with yes for an answer; false if nobody can be asked. */
bool output_ask(const struct output *o, const char *question);

/* ---- tables ---- */

struct column {
    const char *title;
    int rank; /* 0 always stands; a narrow terminal loses the highest first */
    bool right;
};
struct cell {
    char *text;
    enum tone tone;
};
struct table {
    const struct column *columns;
    int n_columns;
    int n_cells, room; /* row by row */
    struct cell *cells;
};
struct table table_open(const struct column *columns, int n_columns);
/* The next cell, left to right, top to bottom. */
void table_cell(struct table *t, enum tone tone, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Prints the table, except in JSON mode, and closes it. */
void table_print(struct output *o, struct table *t);

/* Is the name in a list like "max_connections, port"? */
bool text_lists(const char *list, const char *name);
/* "Perhaps \"db1\" was meant." when one of the words is near, else NULL. */
const char *text_suggest(const char *word, const char *const *words, size_t n);
/* What to say of a word that is none of them: "It could be db1 or db2." when it begins several, "Perhaps \"db1\" was
 * meant." when one is near, else NULL. */
const char *text_meant(const char *word, const char *const *words, size_t n);

#endif
