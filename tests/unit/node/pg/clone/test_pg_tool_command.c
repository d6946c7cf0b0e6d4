/* Which commands count as moving the tablespace "fast", whose OID is 16385, as sparing a linked pg_wal, or as directing a recovery. */
// LINK: node/pg/clone/pg_tool_command.c
#include "node/pg/clone/pg_tool_command.h"
#include "tests/unit/support/suite.h"

static const struct row {
    const char *name, *command;
    bool moves;
} rows[] = {
    {"no option", "barman recover orders latest /new", false},
    {"Barman", "barman recover --tablespace fast:/other orders latest /new", true},
    {"within ssh", "ssh backup \"barman recover --tablespace='fast:/other' orders latest /new\"", true},
    {"another tablespace", "barman recover --tablespace faster:/other orders latest /new", false},
    {"a host of that name", "rsync -a fast:/backup/ /new", false},
    {"pgBackRest", "pgbackrest --tablespace-map=slow=/a --tablespace-map=fast=/b restore", true},
    {"all of them", "pgbackrest --tablespace-map-all=/other restore", true},
    {"no directory", "pgbackrest restore --tablespace-map-all", false},
    {"the OID", "tar -xf /backup/16385.tar -C /other", true},
    {"a longer number", "wal-g backup-fetch /new base_000163850", false},
    {"a clone's script", "copy.sh \"$PGMESH_COPY_SPACES\"", true},
};

START_TEST(recognizes_a_move)
{
    const struct row *row = &rows[_i];

    EXPECT_INT(pg_tool_command_moves(row->command, "16385", "fast"), row->moves, row);
}
END_TEST

static const struct wal_row {
    const char *name, *command;
    bool spares;
} wal_rows[] = {
    {"pgBackRest", "pgbackrest --stanza=orders --delta --pg1-path=\"$PGMESH_COPY_DATA\" restore", true},
    {"WAL-G", "wal-g backup-fetch /new LATEST", true},
    {"Barman", "ssh backup \"barman recover --remote-ssh-command 'ssh db1' orders latest /new\"", true},
    {"emptying the link", "cp -a /backup/. /new && rm -rf /new/pg_wal/*", false},
    {"filling it", "tar -xf base.tar -C /new && tar -xf pg_wal.tar -C /new/pg_wal", false},
    {"a relative path", "cp -a /backup/. /new && cd /new && rsync --delete -a /wal/ pg_wal", false},
    {"leaving it out", "rsync -a --exclude pg_wal /backup/ /new", true},
    {"replacing it first", "cp -a /backup/. /new && rm -rf /new/pg_wal && cp -a /wal /new/pg_wal", true},
    {"a script", "fetch.sh /new", false},
    {"a script that is vouched for", "fetch.sh /new $PGMESH_COPY_WAL", true},
};

START_TEST(recognizes_writes_through_pg_wal)
{
    const struct wal_row *row = &wal_rows[_i];

    EXPECT_INT(pg_tool_command_spares_wal(row->command), row->spares, row);
}
END_TEST

static const struct recovery_row {
    const char *name, *command;
    bool directs;
} recovery_rows[] = {
    {"a target", "pgbackrest --type=time \"--target=%t\" restore", false},
    {"a timeline", "pgbackrest --target-timeline=2 restore", true},
    {"a variable", "PGBACKREST_TARGET_TIMELINE=2 pgbackrest restore", true},
    {"any parameter", "pgbackrest --recovery-option=recovery_target_name=a restore", true},
    {"a type", "pgbackrest --type 'preserve' restore", true},
    {"no recovery", "pgbackrest --type=none restore", true},
    {"the same value of another option",
     "pgbackrest --archive-mode=preserve --repo1-cipher-type=none restore", false},
    {"the name of a stanza", "pgbackrest --stanza=timeline restore", false},
};

START_TEST(recognizes_who_directs_the_recovery)
{
    const struct recovery_row *row = &recovery_rows[_i];

    EXPECT_INT(pg_tool_command_directs_recovery(row->command), row->directs, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_tool_command");

    tcase_add_loop_test(suite_case(suite, "all"), recognizes_a_move, 0, ROWS(rows));
    tcase_add_loop_test(suite_case(suite, "WAL"), recognizes_writes_through_pg_wal, 0, ROWS(wal_rows));
    tcase_add_loop_test(suite_case(suite, "recovery"), recognizes_who_directs_the_recovery, 0,
                        ROWS(recovery_rows));
    return suite_run(suite);
}
