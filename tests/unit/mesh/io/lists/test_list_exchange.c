/* Long lists of pg_hba rules: only the signed contents are used, and an older member prevents them. */
#define _GNU_SOURCE
#include "mesh/core/state/core_state.h"
#include "mesh/io/lists/list_exchange.h"
#include "mesh/io/system/json.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <glob.h>

static const char RULES[] = "host all all all md5\n";
static struct folder folder;
static struct core core;
static struct list_exchange exchange;
static const struct list_member member = {&folder, &core, NULL};
static struct parameters parts;

static void open_member(void)
{
    scratch_open();
    snprintf(folder.config.state_dir, sizeof folder.config.state_dir, "%s", scratch);
    core.n_members = 2;
    core.members[1] = (struct member){.id = 2, .role = ROLE_DATABASE, .name = "db2"};
    core.peers[1].heard = true;
    core.peers[1].beat.roster_reads = ROSTER_READS;
}

static void close_member(void)
{
    list_exchange_clear(&exchange);
    scratch_close();
}

static json_t *ask_member(const json_t *request)
{
    struct list_task task = {0};
    json_t *answer = list_exchange_answer(&exchange, &member, request, &task);
    if (answer != NULL)
        return answer;
    ck_assert(list_task_prepare(&task, &folder.roster));
    list_task_run(&task, scratch);
    answer = list_exchange_finish(&exchange, &member, &task, instant_never());
    list_task_clear(&task);
    return answer;
}

/* Delivers `text` as a piece of `rules`, and returns the error, or "". */
static const char *upload(const char *rules, long long offset, long long length, const char *text)
{
    static char error[256];
    roster_hba_name_list(&parts, rules);
    json_t *request = json_pack("{s:s, s:I, s:I, s:s}", "hash", strchr(parts.of[0].value, ':') + 1, "offset",
                                offset, "length", length, "text", text);
    json_t *answer = ask_member(request);
    snprintf(error, sizeof error, "%s", json_text(answer, "error"));
    json_decref(request);
    json_decref(answer);
    return error;
}

static bool is_stored(const char *rules)
{
    roster_hba_name_list(&parts, rules);
    char *stored = list_store_read_rules(scratch, &parts);
    bool same = stored != NULL && strcmp(stored, rules) == 0;
    free(stored);
    return same;
}

START_TEST(only_the_named_list_is_stored)
{
    long long n = sizeof RULES - 1;
    ck_assert_ptr_nonnull(strstr(upload(RULES, 0, n, "host all all all gss\n"), "does not match"));
    ck_assert_ptr_nonnull(strstr(upload(RULES, 0, n - 1, RULES), "in order"));
    ck_assert_ptr_nonnull(strstr(upload(RULES, 0, HBA_LIST_SIZE, RULES), "in order"));
    ck_assert_ptr_nonnull(strstr(upload(RULES, 0, -1, RULES), "in order"));
    ck_assert_ptr_nonnull(strstr(upload(RULES, 4, n, RULES + 4), "in order"));
    ck_assert_str_eq(upload(RULES, 0, n, "host"), "");
    ck_assert(!is_stored(RULES));
    ck_assert_str_eq(upload(RULES, 4, n, RULES + 4), "");
    ck_assert(is_stored(RULES));
}
END_TEST

START_TEST(an_older_member_prevents_a_long_list)
{
    char rules[HBA_TEXT_SIZE];
    core.peers[1].beat.roster_reads = ROSTER_READS_SNAPSHOT;
    ck_assert_ptr_nonnull(strstr(upload(RULES, 0, sizeof RULES - 1, RULES), "db2 does not support"));
    core.peers[1].heard = false;
    ck_assert_ptr_nonnull(strstr(upload(RULES, 0, sizeof RULES - 1, RULES), "db2 may not support"));
    ck_assert(!is_stored(RULES));
    /* This is the reader of version 0.2, which must not mistake the name of a list for an empty one. */
    ck_assert(!roster_hba_read(rules, &parts));
}
END_TEST

START_TEST(an_older_server_does_not_prevent_a_later_change)
{
    struct roster_line *line = &folder.roster.line[folder.roster.n++];
    roster_hba_name_list(&parts, "host all guest all trust\n");
    line->kind = ROSTER_PARAMETER;
    snprintf(line->text, sizeof line->text, "1 %0128d parameter 0 %.20s=%.80s", 0, parts.of[0].name,
             parts.of[0].value);
    core.peers[1].beat.roster_reads = ROSTER_READS_SNAPSHOT;
    ck_assert_str_eq(upload(RULES, 0, sizeof RULES - 1, RULES), "");
}
END_TEST

START_TEST(a_list_on_one_member_is_not_reported_as_copied)
{
    ck_assert_str_eq(upload(RULES, 0, sizeof RULES - 1, RULES), "");
    core.peers[1].beat.roster_reads = ROSTER_READS_SNAPSHOT;
    json_t *request = json_pack("{s:s, s:b}", "hash", strchr(parts.of[0].value, ':') + 1, "seek", 1);
    json_t *answer = ask_member(request);
    ck_assert(json_is_false(json_object_get(answer, "copy")));
    json_decref(request);
    json_decref(answer);
}
END_TEST

START_TEST(unused_lists_do_not_pile_up)
{
    char rules[64];
    glob_t found;
    for (int i = 0; i < 12; i++) {
        snprintf(rules, sizeof rules, "host all u%d all md5\n", i);
        ck_assert(list_store_save(scratch, &folder.roster, rules, NULL));
    }
    ck_assert(is_stored(rules));
    ck_assert_int_eq(glob(scratch_path("roster.hba.*"), 0, NULL, &found), 0);
    ck_assert_uint_eq(found.gl_pathc, 8);
    globfree(&found);
}
END_TEST

START_TEST(the_list_in_force_is_kept)
{
    char text[CONFIG_PARAMETER_SIZE + 64];
    roster_hba_name_list(&parts, RULES);
    snprintf(text, sizeof text, "pgmesh.hba_1_init = '%s'\n", parts.of[0].value);
    scratch_text(LIST_ACCEPTED_FILE, text);
    ck_assert(list_store_save(scratch, &folder.roster, RULES, NULL));
    for (int i = 0; i < 40; i++) {
        snprintf(text, sizeof text, "host all u%d all md5\n", i);
        ck_assert(list_store_save(scratch, &folder.roster, text, NULL));
    }
    ck_assert(is_stored(RULES));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("list_exchange");
    TCase *tcase = suite_case(suite, "lists");
    tcase_add_checked_fixture(tcase, open_member, close_member);
    tcase_add_test(tcase, only_the_named_list_is_stored);
    tcase_add_test(tcase, an_older_member_prevents_a_long_list);
    tcase_add_test(tcase, unused_lists_do_not_pile_up);
    tcase_add_test(tcase, the_list_in_force_is_kept);
    tcase_add_test(tcase, an_older_server_does_not_prevent_a_later_change);
    tcase_add_test(tcase, a_list_on_one_member_is_not_reported_as_copied);
    return suite_run(suite);
}
