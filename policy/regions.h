/* regions.h: which sites form a region.
 *
 * Regions only express preferences: which standbys the primary proposes as synchronous, which of equal candidates takes over, and
 * where readers and clones go.  No quorum and no seal is ever counted by region, so members need not agree on them. */
#ifndef PGMESH_POLICY_REGIONS_H
#define PGMESH_POLICY_REGIONS_H

#include <stddef.h>
#include <stdint.h>

#include "policy/base.h"

enum { REGION_SITES_MAX = 16 };

struct regions {
    bool near; /* "durability near": standbys in the primary's region are the synchronous ones */
    uint8_t n;
    struct region_site {
        char site[NAME_SIZE], region[NAME_SIZE];
    } of[REGION_SITES_MAX];
};

/* A site that no region lists is a region of its own name. */
const char *regions_find(const struct regions *r, const char *site);
/* Are both sites in one region?  False for all sites until an operator has defined a region or ordered "near". */
bool regions_join(const struct regions *r, const char *a, const char *b);
/* Are they in different regions?  False under the same condition. */
bool regions_separate(const struct regions *r, const char *a, const char *b);

/* Moves the site into that region; false if there is no room. */
bool regions_add(struct regions *r, const char *region, const char *site);
/* Returns whether there was such a region. */
bool regions_remove(struct regions *r, const char *region);

/* The stored form is "fra=eu ams=eu nyc=us".  Words of another form are skipped. */
void regions_parse(struct regions *r, const char *text);
/* False if the text does not fit. */
bool regions_print(const struct regions *r, char *out, size_t size);

#endif
