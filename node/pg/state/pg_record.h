/* pg_record.h: stores the record of the data directory (node/pg/plan/data_record.h) in state_dir, as hand.record.
 *
 * The agent and an operator's command both use it, so it is read afresh each time.  Any thread may call these. */
#ifndef PGMESH_NODE_PG_STATE_PG_RECORD_H
#define PGMESH_NODE_PG_STATE_PG_RECORD_H

#include "node/pg/plan/data_record.h"

#define PG_RECORD_FILE "hand.record"

enum pg_record_status {
    RECORD_READ,
    /* The checksum is wrong.  The record that is returned assumes the worst: the directory is torn, and the only copy. */
    RECORD_DAMAGED,
    /* The system refused, or a later version wrote the file.  errno says why.  Such a record cannot be written. */
    RECORD_UNREADABLE
};

/* Reads the record, and adds what the state files of an earlier release say. */
enum pg_record_status pg_record_read(const char *state_dir, struct data_record *out);
/* Makes a changed record durable, and advances its generation.  Returns false with errno on failure, which is EAGAIN if
 * somebody else has changed the record since it was read. */
bool pg_record_write(const char *state_dir, struct data_record *r) __attribute__((warn_unused_result));
bool pg_record_is_same(const struct data_record *a, const struct data_record *b);

/* Returns the record, for a caller that changes it and writes it back, or asks one thing of it.  If it is unreadable,
 * this assumes that nothing is to be created or adopted. */
struct data_record pg_record_get(const char *state_dir);

#endif
