/* What "pgmesh ready" says of servers that serve, and will not for long. */
#include "mesh/io/client/status_warnings.h"
#include "tests/unit/support/suite.h"

#include <string.h>

static const struct row {
    const char *name, *of_primary, *of_standby; /* findings of their pre-flight */
    const char *said;                           /* the only concern's words; NULL: there is none */
} rows[] = {
    {"nothing", "", "", NULL},
    {"the primary's disk is full", "disk_full", "", "db1: the WAL disk is almost full"},
    {"a standby's bars its promotion, and is told as that", "", "disk_full", NULL},
    {"damaged pages", "checksum", "",
     "damaged pages: switch over to db2, and then run \"pgmesh reinit db1\""},
    {"a standby's", "", "checksum",
     "db2: PostgreSQL's data files have damaged pages: run \"pgmesh reinit db2\""},
    {"a standby's archive", "", "archive_late", NULL},
    {"an archive that may lose WAL", "archive_far", "", "db1: WAL archiving is so far behind"},
    {"an archive that has lost some", "archive_gap", "", "db1: WAL is missing in the archive"},
    {"a standby that could not archive", "", "archive_setup", "db2: pgBackRest cannot archive"},
    {"slots, of anybody", "", "slot_wal", "db2: a replication slot is retaining WAL"},
    {"a certificate", "", "certificate",
     "db2: a TLS certificate of PostgreSQL, or of its authority, has expired or expires soon"},
    {"a finding of a newer version", "not_invented_yet", "", NULL},
    {"what can wait is no concern", "restart", "", NULL},
};

START_TEST(concerns)
{
    static struct view v;
    const struct row *r = &rows[_i];
    json_t *answer =
        json_pack("{s:s, s:s, s:[{s:s, s:s, s:s, s:b, s:[s]}, {s:s, s:s, s:s, s:b, s:s, s:[s]}]}", "self",
                  "wit1", "primary", "db1", "members", "name", "db1", "role", "database", "state", "up",
                  "ready", 1, "preflight", r->of_primary, "name", "db2", "role", "database", "state", "up",
                  "streaming", 1, "postgres", pg_phase_name(PG_RECOVERY), "preflight", r->of_standby);
    view_read(&v, answer);
    json_t *list = status_warnings_list(&v, false);
    EXPECT_INT(json_array_size(list), r->said != NULL, r);
    if (r->said != NULL)
        EXPECT(strstr(json_string_value(json_array_get(list, 0)), r->said) != NULL, r);
    json_decref(list);
    json_decref(answer);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("concerns");
    tcase_add_loop_test(suite_case(suite, "concerns"), concerns, 0, ROWS(rows));
    return suite_run(suite);
}
