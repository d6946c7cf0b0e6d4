/* pg_record_import.h: exchanges the record with releases up to 0.3, which keep each fact in a file of its own.
 *
 * Their files are read on top of the record, so whatever such a release did after a downgrade counts.  The files that
 * describe a job or a fault are removed with the next write.  Those that a healthy server has are kept up to date, so
 * that it can be downgraded. */
#ifndef PGMESH_NODE_PG_STATE_PG_RECORD_IMPORT_H
#define PGMESH_NODE_PG_STATE_PG_RECORD_IMPORT_H

#include "node/pg/plan/data_record.h"

/* Returns false with errno if a file is unreadable.  Sets *is_imported if there are files to remove. */
bool pg_record_import(const char *state_dir, struct data_record *r, bool *is_imported);
bool pg_record_remove_imported(const char *state_dir) __attribute__((warn_unused_result));
/* Call these before and after the record is written.  A failed export is logged, and repeated with the next write. */
bool pg_record_begin_export(const char *state_dir, const struct data_record *before,
                            const struct data_record *next) __attribute__((warn_unused_result));
void pg_record_export(const char *state_dir, const struct data_record *r);

#endif
