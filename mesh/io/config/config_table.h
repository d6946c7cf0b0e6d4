/* config_table.h: what config.c and config_table.c share. */
#ifndef PGMESH_MESH_IO_CONFIG_CONFIG_TABLE_H
#define PGMESH_MESH_IO_CONFIG_CONFIG_TABLE_H

#include "mesh/io/config/config.h"

#include <stddef.h>
#include <stdint.h>

enum { CONFIG_OPTIONS_MAX = 128 };

/* What a profile chooses in place of an option's default. */
struct config_choice {
    enum config_profile profile;
    const char *name, *value;
};
extern const struct config_choice config_choices[];
extern const size_t config_choices_n;

/* A size that may be "any" as well. */
bool config_takes_any(const struct config_option *o);

/* How many addresses that list of the configuration has; the count is kept beside it. */
uint8_t *config_addresses_count(struct config *c, const struct address *list);

/* "600ms", "5s", "2min", "1h", "3d": the largest unit that gives a whole number. */
const char *config_print_time(char out[static 24], int64_t ms);

#endif
