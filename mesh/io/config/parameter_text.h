/* parameter_text.h: reads the value in an argument NAME=VALUE, which was either typed or pasted from postgresql.conf.
 *
 * A blank after the equal sign means that it was pasted, and is read as PostgreSQL reads it.  Otherwise the text is the value, apart
 * from its quotes.  Scripts depend on each form in docs/reference/parameters.md, so none may get another meaning. */
#ifndef PGMESH_MESH_IO_CONFIG_PARAMETER_TEXT_H
#define PGMESH_MESH_IO_CONFIG_PARAMETER_TEXT_H

#include "mesh/io/config/pgconf.h"

/* Returns NULL, or a sentence that says why the argument is refused.  That is valid until the next call. */
const char *parameter_text_read(char value[static PGCONF_VALUE_SIZE], const char *name, const char *argument);

#endif
