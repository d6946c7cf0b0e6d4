/* parameter_text.h: reads the value in an argument NAME=VALUE, which was either typed or pasted from postgresql.conf.
 *
 * If the value is one quoted string, it is read as PostgreSQL reads it, and a comment or a semicolon may follow.  Otherwise the
 * shell has probably removed the quotes, so the text is the value.  Whatever could be meant both ways is refused. */
#ifndef PGMESH_MESH_IO_CONFIG_PARAMETER_TEXT_H
#define PGMESH_MESH_IO_CONFIG_PARAMETER_TEXT_H

#include "mesh/io/config/pgconf.h"

/* Returns NULL, or a sentence that says why the argument is refused. */
const char *parameter_text_read(char value[static PGCONF_VALUE_SIZE], const char *name, const char *argument);

#endif
