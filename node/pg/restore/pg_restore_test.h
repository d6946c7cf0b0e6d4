/* pg_restore_test.h: a scheduled test restore, which runs as a process of its own beside a standby.
 *
 * It fetches a backup into DATA.pgmesh-test, replays the archive there up to the primary's last complete segment, verifies the
 * files, and removes the directory again.  While the directory may exist, state_dir has the file PG_RESTORE_TEST_MARK. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_TEST_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_TEST_H

struct hand;
struct json_t;

/* `order` comes from pg_backup_runner.c.  If it has no rate, this only removes what an earlier test has left.  Prints why
 * the test failed, and returns its exit status (mesh/io/backup/backup_order.h). */
int pg_restore_test_run(struct hand *h, const struct json_t *order);

#endif
