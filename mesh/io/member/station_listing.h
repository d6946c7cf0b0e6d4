/* station_listing.h: has the primary list each repository after a backup, in each new term, and regularly.
 *
 * Each repository has a job of its own, so one that hangs delays neither another nor anything else. */
#ifndef PGMESH_MESH_IO_MEMBER_STATION_LISTING_H
#define PGMESH_MESH_IO_MEMBER_STATION_LISTING_H

#include "mesh/io/member/station_backup.h"

/* Takes the results of the listings that have ended, and starts those that are due. */
void station_tend_listings(struct station *s, instant now);

#endif
