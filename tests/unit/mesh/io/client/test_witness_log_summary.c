/* What the status says of two servers in strict mode whose witness keeps WAL. */
#include "mesh/io/client/status_fault.h"
#include "mesh/io/client/status_summary.h"
#include "mesh/io/client/witness_log_summary.h"
#include "tests/unit/support/suite.h"

#define BOTH    "'db2','wit1'"
#define ALONE   "'wit1'"
#define BUSY    "'stands_in':true,'used_bytes':2048,'left_s':600"
/* This ends one sync set, and begins the one that replaces it. */
#define BECOMES "]},'joint':{'k':1,'members':["
#define BACKUP  BUSY ",'base':null,'base_is_backup':true,'allows_failover':false"
#define FILLING BACKUP ",'stands_in':false,'lacks_commits':true,'within_reach':[]"

static const struct row {
    const char *name, *set, *standby, *log;
    const char *said, *not_said;
} rows[] = {
    {"healthy", BOTH, "up", "'has_backup':true", "wit1 keeps up to 1.0 MB", "wait"},
    {"no backup", BOTH, "up", "'has_backup':false", "0 bytes at risk. Commits then wait", "cannot"},
    {"asked on the witness", BOTH, "up", "'listed':true", "provided that a backup can replay", "cannot"},
    {"two copies", ALONE, "silent", BUSY, "each commit has at least 2 copies", "blocked"},
    {"the time left", ALONE, "silent", BUSY,
     "about 10 min at the current rate; a failover to db2 could use it", "cannot"},
    {"the standby is away", ALONE, "silent", BUSY, "db2 must return first", "takes over"},
    {"the standby catches up", ALONE, "up", BUSY, "db2 takes over", "blocked"},
    {"the log begins too late", ALONE, "up", BUSY ",'within_reach':[]", "db2 cannot replay", "takes over"},
    {"a backup is the base", ALONE, "silent", BACKUP, "restored from a backup and the log of wit1",
     "must return"},
    {"the standby is leaving", BOTH BECOMES ALONE, "silent", BUSY, "db2 must return first", "too few voters"},
    {"a successor is leaving", "'db1','wit1'" BECOMES ALONE, "up", BACKUP, "restored from a backup",
     "to prove"},
    {"a successor with a lost log", "'db1','wit1'" BECOMES ALONE, "up", BACKUP ",'sealable':false",
     "was lost", "restored from"},
    {"the log is being filled", "'db1','wit1'" BECOMES ALONE, "up", FILLING,
     "a restore from it would lose some", "second copy"},
    {"commits had one copy", BECOMES ALONE, "up", BACKUP, "only db1 can resume", "restored from"},
    {"a lost log", BOTH, "up", "'sealable':false", "is unreachable or was lost", "takes over"},
    {"a full log", ALONE, "silent", "'obstacle':'full','reason':'its log is full'", "Writes are blocked",
     "keeps up to"},
    {"a sick log that has left", "'db2'", "up",
     "'sealable':false,'obstacle':'sick','reason':'of its disk','error':'EIO'",
     "wit1 cannot stand in for a standby, because of its disk: EIO", "no automatic failover"},
};

static json_t *build_status(const struct row *row)
{
    char json[2048];

    snprintf(
        json, sizeof json,
        "{'self':'db1','primary':'db1','durability':'strict','voters':['db1','db2','wit1'],"
        "'sync':{'k':1,'members':[%s]},'members':["
        "{'id':1,'name':'db1','role':'database','state':'up','vote':true,'ready':true},"
        "{'id':2,'name':'db2','role':'database','state':'%s','vote':true,'streaming':true,'postgres':'%s'},"
        "{'id':3,'name':'wit1','role':'witness','state':'up','vote':true}],"
        "'witness_log':{'member':'wit1','sealable':true,'size_bytes':1048576,'base':'db2',"
        "'allows_failover':true,'within_reach':['db2'],%s}}",
        row->set, row->standby, pg_phase_name(PG_RECOVERY), row->log);
    for (char *quote = json; (quote = strchr(quote, '\'')) != NULL;)
        *quote = '"';
    return json_loads(json, 0, NULL);
}

static void print_line(void *out, enum tone tone, const char *line)
{
    fprintf(out, "%s: %s\n", tone_name(tone), line);
}

START_TEST(says_where_the_second_copy_is)
{
    static struct view v;
    const struct row *row = &rows[_i];
    json_auto_t *status = build_status(row);
    struct view_estimate estimate;
    char said[4096];
    FILE *out = fmemopen(said, sizeof said, "w");

    view_read(&v, status);
    view_estimate(&v, &estimate);
    summary_lines(&v, print_line, out);
    fprintf(out, "%s %s", view_estimate_text(&v, &estimate), status_fault_describe_writes(&v));
    fclose(out);
    ck_assert_msg(strstr(said, row->said) != NULL && strstr(said, row->not_said) == NULL, "%s: %s", row->name,
                  said);
}
END_TEST

START_TEST(says_what_a_failover_must_copy)
{
    static struct view v;
    const struct row row = {.set = ALONE, .standby = "up", .log = "'to':{'lsn':'0/03000000'}"};
    json_auto_t *status = build_status(&row);
    struct view_estimate estimate;

    FIELD_SET(status, self, json_string("wit1"));
    FIELD_SET(json_array_get(FIELD(status, members), 0), state, json_string("silent"));
    FIELD_SET(json_array_get(FIELD(status, members), 1), lsn, json_string("0/01000000"));
    view_read(&v, status);
    view_estimate(&v, &estimate);
    ck_assert_ptr_nonnull(
        strstr(view_estimate_text(&v, &estimate), "copied and replayed 32 MB of WAL from wit1"));

    FIELD_SET(FIELD(status, witness_log), from, json_pack("{ss}", "lsn", "0/02000000"));
    view_read(&v, status);
    view_estimate(&v, &estimate);
    ck_assert_ptr_nonnull(strstr(view_estimate_text(&v, &estimate), "db2 must first replay 16 MB"));
}
END_TEST

START_TEST(suggests_a_restore_only_if_the_primary_is_gone)
{
    static struct view v;
    const struct row row = {
        .set = ALONE, .standby = "silent", .log = BUSY ",'base':null,'base_is_backup':true"};
    json_auto_t *status = build_status(&row);
    json_t *primary = json_array_get(FIELD(status, members), 0);
    struct view_estimate estimate;

    FIELD_SET(primary, ready, json_false());
    FIELD_SET(primary, postgres, json_string(pg_phase_name(PG_PRIMARY)));
    view_read(&v, status);
    view_estimate(&v, &estimate);
    ck_assert_ptr_nonnull(strstr(view_estimate_text(&v, &estimate), "once wit1 or a standby has caught up"));

    FIELD_SET(status, self, json_string("wit1"));
    FIELD_SET(primary, state, json_string("silent"));
    view_read(&v, status);
    view_estimate(&v, &estimate);
    ck_assert_ptr_nonnull(strstr(view_estimate_text(&v, &estimate), "restore-witness.md"));

    FIELD_SET(FIELD(status, witness_log), lacks_commits, json_true());
    view_read(&v, status);
    view_estimate(&v, &estimate);
    ck_assert_ptr_null(strstr(view_estimate_text(&v, &estimate), "restore-witness.md"));
}
END_TEST

static bool has_warning(const struct view *v, const char *words)
{
    json_auto_t *list = json_array();

    witness_log_summary_add(list, v, false);
    return json_array_size(list) > 0 && strstr(json_string_value(json_array_get(list, 0)), words) != NULL;
}

START_TEST(warns_if_the_option_has_no_effect)
{
    static struct view v;
    const struct row row = {
        .set = "'db2'", .standby = "up", .log = "'obstacle':'unwanted','reason':'of async'"};
    json_auto_t *status = build_status(&row);

    view_read(&v, status);
    ck_assert(!has_warning(&v, ""));
    json_auto_t *notes = json_array();
    witness_log_summary_add(notes, &v, true);
    ck_assert_ptr_nonnull(strstr(json_string_value(json_array_get(notes, 0)), "because of async"));

    json_object_del(status, KEY(witness_log));
    view_read(&v, status);
    ck_assert(!has_warning(&v, ""));

    FIELD_SET(status, keep_wal_bytes, json_integer(64 << 20));
    view_read(&v, status);
    ck_assert(has_warning(&v, "set keep_wal = 64MB"));
}
END_TEST

static const struct lag_row {
    const char *name, *log;
    long long bytes, ms;
    bool is_told;
} lags[] = {
    {"a slow standby", BUSY, 3 << 20, 4000, true},
    {"the sender pauses", "'to':{'lsn':'0/03000000'}", 3 << 20, 4000, true},
    {"a sudden load", BUSY, 40 << 20, 500, true},
    {"a standby that has faltered", BUSY, 3 << 20, 500, false},
    {"only its replay is late", BUSY, 0, 4000, false},
    {"commits wait for the standby", "'stands_in':false", 3 << 20, 4000, false},
};

START_TEST(warns_of_a_standby_that_falls_behind)
{
    static struct view v;
    const struct lag_row *row = &lags[_i];
    json_auto_t *status = build_status(&(struct row){.set = BOTH, .standby = "up", .log = row->log});
    json_t *standby = json_array_get(FIELD(status, members), 1);
    struct view_estimate estimate;

    FIELD_SET(standby, lag_bytes, json_integer(row->bytes));
    FIELD_SET(standby, lag_ms, json_integer(row->ms));
    view_read(&v, status);
    view_estimate(&v, &estimate);
    EXPECT_INT(has_warning(&v, "if db1 or wit1 is lost, writes stop"), row->is_told, row);
    EXPECT_INT(estimate.replay_bytes, row->is_told ? row->bytes : 0, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("witness_log_summary");

    tcase_add_loop_test(suite_case(suite, "status"), says_where_the_second_copy_is, 0, ROWS(rows));
    tcase_add_test(suite_case(suite, "failover"), says_what_a_failover_must_copy);
    tcase_add_test(suite_case(suite, "promotion"), suggests_a_restore_only_if_the_primary_is_gone);
    tcase_add_test(suite_case(suite, "warnings"), warns_if_the_option_has_no_effect);
    tcase_add_loop_test(suite_case(suite, "lag"), warns_of_a_standby_that_falls_behind, 0, ROWS(lags));
    return suite_run(suite);
}
