/* pg_config_include.h: a configuration file of PostgreSQL as one text, with all that it includes in its place, as PostgreSQL reads it
 * (guc-file.l): include, include_if_exists, include_dir. */
#ifndef PGMESH_NODE_PG_SERVER_PG_CONFIG_INCLUDE_H
#define PGMESH_NODE_PG_SERVER_PG_CONFIG_INCLUDE_H

/* To be freed; NULL when there is no such file.  What cannot be read is left out: PostgreSQL itself says what is wrong with it. */
char *pg_config_include_read(const char *path);

#endif
