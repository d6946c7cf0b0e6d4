/* config_line.h: one line "key = value" of node.conf and pgmesh.conf, for every program that reads them.
 *
 * A value stands in quotes, single or double, or ends at a #.  In single quotes '' is a quote.  Double quotes, and those of word processors,
 * are quotes where they enclose all of the value; the released version 1 took them for a part of it, and `former` is what it read. */
#ifndef PGMESH_MESH_IO_CONFIG_CONFIG_LINE_H
#define PGMESH_MESH_IO_CONFIG_CONFIG_LINE_H

#include <stddef.h>

enum { CONFIG_LINE_NAME_SIZE = 80, CONFIG_LINE_VALUE_SIZE = 1024 };

enum config_line_kind {
    CONFIG_LINE_EMPTY, /* or a comment */
    CONFIG_LINE_SET,   /* name and value */
    CONFIG_LINE_WRONG, /* name, and `why` the value cannot be read */
    CONFIG_LINE_OTHER  /* no line of that form: it may be a secret, so nobody repeats it */
};
struct config_line {
    char name[CONFIG_LINE_NAME_SIZE];
    char value[CONFIG_LINE_VALUE_SIZE];
    char former[CONFIG_LINE_VALUE_SIZE]; /* "": as `value` */
    const char *why;
};

/* Where a # ends an unquoted value: in node.conf anywhere; in pgmesh.conf only behind a blank. */
enum config_line_rule { CONFIG_LINE_NODE, CONFIG_LINE_OPERATOR };

/* The line from p to end, without its line feed. */
enum config_line_kind config_line_read(struct config_line *l, const char *p, const char *end,
                                       enum config_line_rule rule);

/* What a path begins with, for people, when it was written for a shell or copied from a web page: a double quote, ~, $ or a blank
 * that is none.  It would be a file of that very name.  NULL: it begins with none of them. */
const char *config_path_beginning(const char *path);
/* The same, but NULL as well when there is such a file in `folder` already: what is in use stays where it is. */
const char *config_path_odd(const char *folder, const char *path);
/* What nobody sees in the path (text_unseen()); NULL: there is nothing, or the file or folder of that name is in use. */
const char *config_path_unseen(const char *folder, const char *path);

/* Copies the next entry of a list that is separated by commas or blanks, such as listen_addresses, and moves *at behind
 * it.  Returns false at the end of the list. */
bool config_line_next_entry(const char **at, char *out, size_t size);

#endif
