/* text.h: texts read line by line, and put together piece by piece, in room that the caller gives.  Once a piece has not fitted nothing more is
 * added, and text_length() tells: half a configuration must not pass for a whole one. */
#ifndef PGMESH_MESH_IO_UTIL_TEXT_H
#define PGMESH_MESH_IO_UTIL_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct text {
    char *at;          /* always ends with a NUL */
    size_t size, used; /* used == size: something did not fit */
};

void text_put(struct text *t, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Without its NUL; 0: nothing was put, or not all of it fitted. */
size_t text_length(const struct text *t);

/* The lines of a text, one after the other: begin with {.next = text, .end = text + n}. */
struct text_lines {
    const char *next, *end;
    const char *line, *line_end; /* the present one, without its line feed */
    int number;                  /* from 1 */
};
bool text_lines_next(struct text_lines *l);
/* Copies the line at *from without its line feed, cut to fit, and moves past it.  Returns false at the end. */
bool text_take_line(char *out, size_t size, const char **from);
/* Cuts `line` into words at the separators.  Returns their number, or max + 1 if there are more. */
int text_split(char *line, const char *separators, char **words, int max);
const char *text_skip_spaces(const char *p, const char *end);
/* Accepts one to twelve digits and nothing else. */
bool text_read_decimal(const char *text, int64_t *value);

/* Continues an FNV-1a hash.  Its values are stored, and compared between releases, so it must never change. */
#define TEXT_HASH_START 2166136261u
uint32_t text_hash(uint32_t hash, const char *text);

/* Returns the position of the word among n others, or -1. */
int text_find(const char *word, const char *const *words, size_t n);
/* The list ends with NULL, and case does not matter. */
bool text_is_listed(const char *word, const char *const *list);

/* Which of "a|b|c" the word is, capital letters or not: 0, 1, ...; -1: none of them. */
int text_choice(const char *choices, const char *word);
/* on, yes, true and 1, or off, no, false and 0; false: the word is none of them. */
bool text_on_off(bool *on, const char *word);

/* What web pages and word processors put into a text, and nobody sees: no-break and other blanks that are not the plain one, and
 * characters without a width.  Its name for people, "a no-break space", and its bytes; NULL: none begins here. */
const char *text_unseen(const char *s, int *bytes);
/* The name of the first one in n bytes; NULL: there is none. */
const char *text_unseen_in(const char *s, size_t n);
/* Writes each as <U+00A0>, so that people see what is wrong.  false: there is none. */
bool text_reveal(char *out, size_t size, const char *s);
/* Makes each a plain blank. */
void text_plain_blanks(char *s);

/* The bytes of the blank that begins here, 0: none.  A tab is one, and so is what nobody sees. */
int text_blank(const char *s);
const char *text_skip_blanks(const char *s);

/* The next line of a file whose fields hold neither blanks nor quotes: with plain blanks and without its comment; what is longer is
 * cut.  false: there is none. */
bool text_next_line(char *out, size_t size, const char **from);
/* Such a field, or a whole line, within `s`: without blanks and quotes around it, and without the commas or semicolons that a
 * spreadsheet leaves at its end. */
char *text_bare(char *s);
/* The fields of such a line, separated by blanks, or as a spreadsheet does it; max + 1: there are more. */
int text_fields(char *line, const char **fields, int max);

/* Do the quotes of a word processor or a web page (“ ” „ ‘ ’ « ») enclose all of the text?  Then it is what is between them. */
bool text_typeset_quotes(const char **text, size_t *n);

#endif
