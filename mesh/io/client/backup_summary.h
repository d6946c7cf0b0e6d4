/* backup_summary.h: scheduled backups in words, for "pgmesh status", "pgmesh backup" and the page. */
#ifndef PGMESH_MESH_IO_CLIENT_BACKUP_SUMMARY_H
#define PGMESH_MESH_IO_CLIENT_BACKUP_SUMMARY_H

#include "mesh/io/client/status_summary.h"

/* "3 h ago (diff, on db1)", "none" or "none yet"; "" if there is no schedule. */
const char *backup_summary_describe_last(const struct view *v);
/* "2 d ago, took 40 min (full, on db2)", or "none yet"; "" if no test restore is scheduled. */
const char *backup_summary_describe_test(const struct view *v);
/* A whole line about the test restore that is running, or "". */
const char *backup_summary_describe_running_test(const struct view *v);
/* Did the last run of this element of "schedules" end without a backup? */
bool backup_summary_has_failed(const json_t *schedule);
/* One line for each schedule that needs attention. */
void backup_summary_list_warnings(const struct view *v, summary_line *line, void *arg);

#endif
