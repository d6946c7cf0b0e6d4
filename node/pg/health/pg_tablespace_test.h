/* pg_tablespace_test.h: times a small write and flush on each file system that holds only tablespaces.
 *
 * The result is a finding, and is no input of the rule for giving up.  A tablespace may hold nothing but old or temporary
 * data, so its sickness must neither cost the primary its sessions nor keep the last standby from taking over. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_TABLESPACE_TEST_H
#define PGMESH_NODE_PG_HEALTH_PG_TABLESPACE_TEST_H

#include "mesh/io/system/disk_health.h"
#include "mesh/io/system/disk_tester.h"
#include "mesh/wire/pg.h"

struct pg_tablespace_test {
    struct disk_tester tester; /* It tests one file system after the other. */
    instant requested;
    int error;
    bool has_run;
    struct disk_health health;
};

/* Requests a test if one is due, and the data directory is complete in that phase. */
void pg_tablespace_test_request(struct pg_tablespace_test *t, const char *data_dir, enum pg_phase phase,
                                instant now);
/* Takes in the results that have arrived. */
void pg_tablespace_test_collect(struct pg_tablespace_test *t);
/* Returns the finding, or 0. */
uint64_t pg_tablespace_test_judge(struct pg_tablespace_test *t, int64_t patience_ms, bool is_cloning,
                                  instant now);

#endif
