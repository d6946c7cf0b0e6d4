/* archive_summary.h: the WAL archive in words, for "pgmesh status", "pgmesh doctor" and the page. */
#ifndef PGMESH_MESH_IO_CLIENT_ARCHIVE_SUMMARY_H
#define PGMESH_MESH_IO_CLIENT_ARCHIVE_SUMMARY_H

#include "mesh/io/client/view.h"

/* "up to date" or "40 s behind", for example; "" if `primary` is NULL or does not archive. */
const char *archive_summary_describe_age(const struct view_member *primary);
/* "2026-11-21 18:04:00 UTC"; "" if the time up to which commits are archived is not known. */
const char *archive_summary_describe_time(const struct view_member *primary);
/* Names the missing WAL, if `primary` is the member that was asked, and says why it is missing and what to do. */
const char *archive_summary_describe_gap(const struct view *v, const struct view_member *primary);

#endif
