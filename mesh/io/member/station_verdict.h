/* station_verdict.h: decides for station_backup.c which backups are good, which are physical, and which one is repeated. */
#ifndef PGMESH_MESH_IO_MEMBER_STATION_VERDICT_H
#define PGMESH_MESH_IO_MEMBER_STATION_VERDICT_H

#include "mesh/io/member/station_backup.h"

struct core;

/* Stores the verdicts, and marks the schedules that are owed or held.  `is_archive_known` tells that `lacks_archive` has
 * been steady for long enough to act on it. */
void station_judge_backups(struct station *s, bool is_archive_known);

bool station_is_leading(const struct core *c);
/* Stores what a listing has shown of one schedule. */
void station_take_examination(struct station *s, const struct backup_examination *exam, int index);
/* Damage does not depend on the record, so the member that has found it stores the verdicts.  That of the tested backup
 * follows from the test's own run. */
void station_withdraw_affected(struct station *s, int tested, struct backup_damage damage);
/* Returns the index of a good backup that nobody has watched, and that we have not examined yet, or -1. */
int station_find_unexamined(const struct core *c, const struct station_backups *b);
/* Takes what the call that has just ended has found out about earlier backups. */
void station_take_findings(struct station_backups *b);

#endif
