/* config_quote.h: writes a line "NAME = 'VALUE'" of a configuration file. */
#ifndef PGMESH_MESH_IO_CONFIG_CONFIG_QUOTE_H
#define PGMESH_MESH_IO_CONFIG_CONFIG_QUOTE_H

#include "mesh/io/util/text.h"

#include <stdio.h>

enum quote_style {
    QUOTE_PGMESH,    /* node.conf and the like: only a quote is doubled */
    QUOTE_POSTGRESQL /* postgresql.conf: backslashes and line breaks are escaped too */
};

void config_quote_put(struct text *t, enum quote_style style, const char *name, const char *value);
void config_quote_write(FILE *out, enum quote_style style, const char *name, const char *value);
/* The quoted value alone, with the end of the line. */
void config_quote_write_value(FILE *out, enum quote_style style, const char *value);

#endif
