/* Lines of the log: as JSON they parse, whatever a hook or PostgreSQL printed. */
// LINK: node/guard/guard_log.c
#define _GNU_SOURCE
#include "mesh/io/system/log.h"
#include "node/guard/guard_log.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <jansson.h>
#include <string.h>
#include <unistd.h>

static const struct line_row {
    const char *name, *text, *message;
} line_rows[] = {
    {"letters of two to four bytes", "ä € 𝄞", "ä € 𝄞"},
    {"marks and control characters", "a\"b\\c\nd\x7f", "a\"b\\c\nd\x7f"},
    {"Latin-1", "caf\xe9 au lait", "caf\xef\xbf\xbd au lait"},
    {"a letter that is cut", "a\xe2\x82", "a\xef\xbf\xbd\xef\xbf\xbd"},
    {"a byte that begins nothing", "\xff\x80", "\xef\xbf\xbd\xef\xbf\xbd"},
    {"a slash written in two bytes", "\xc0\xaf", "\xef\xbf\xbd\xef\xbf\xbd"},
    {"half of a surrogate pair", "\xed\xa0\x80", "\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd"},
    {"beyond Unicode", "\xf4\x90\x80\x80", "\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd"},
};

static int ends[2], kept;

static void catch_begin(void)
{
    kept = dup(STDERR_FILENO);
    ck_assert_int_eq(pipe(ends), 0);
    ck_assert_int_ge(dup2(ends[1], STDERR_FILENO), 0);
}

/* What went to standard error since then: one object, or NULL. */
static json_t *catch_end(void)
{
    char line[8192];
    dup2(kept, STDERR_FILENO);
    close(ends[1]);
    ssize_t n = read(ends[0], line, sizeof line);
    close(ends[0]);
    close(kept);
    return n > 0 && memchr(line, '\n', (size_t)n) == line + n - 1 ? json_loadb(line, (size_t)n, 0, NULL)
                                                                  : NULL;
}

START_TEST(json_lines)
{
    const struct line_row *row = &line_rows[_i];
    catch_begin();
    log_open("test", CONFIG_LOG_INFO, CONFIG_LOG_JSON);
    log_event(LOG_LEVEL_INFO, "hook_output", "%s", row->text);
    json_t *json = catch_end();
    EXPECT(json != NULL, row);
    EXPECT_TEXT(json_string_value(json_object_get(json, "message")), row->message, row);
    json_decref(json);

    catch_begin();
    guard_log_json();
    guard_log("%s", row->text);
    json = catch_end();
    EXPECT(json != NULL, row);
    EXPECT_TEXT(json_string_value(json_object_get(json, "event.action")), "guard", row);
    json_decref(json);
}
END_TEST

START_TEST(fields_of_an_event)
{
    catch_begin();
    log_open("test", CONFIG_LOG_INFO, CONFIG_LOG_JSON);
    json_t *emitted = json_pack("{s:i, s:i, s:s}", "outage_ms", 918, "term", 2, "observer", "app1");
    log_event_with_fields(LOG_LEVEL_INFO, "+outage", "any text", emitted);
    json_decref(emitted);
    json_t *json = catch_end(), *fields = json_object_get(json, "pgmesh");
    ck_assert_int_eq(json_integer_value(json_object_get(fields, "outage_ms")), 918);
    ck_assert_int_eq(json_integer_value(json_object_get(fields, "term")), 2);
    ck_assert_str_eq(json_string_value(json_object_get(fields, "observer")), "app1");
    json_decref(json);
}
END_TEST

/* A program that does not start heeds log_format, though the file is refused; a check tells people. */
START_TEST(refusals)
{
    static const struct {
        const char *name, *conf;
        bool check, json;
    } rows[] = {
        {"json", "member = a\nlog_format = json\nlese = 1\n", false, true},
        {"in capital letters, with a comment", "log_format = 'JSON' # for Loki\n", false, true},
        {"text", "member = a\n", false, false},
        {"a check", "log_format = json\n", true, false},
    };
    struct problem why = {.fact = "no", .hint = "so"};
    scratch_text("node.conf", rows[_i].conf);
    catch_begin();
    log_refusal("test", scratch_path("node.conf"), rows[_i].check, &why);
    json_t *json = catch_end();
    EXPECT((json != NULL) == rows[_i].json, &rows[_i]);
    json_decref(json);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("log");
    TCase *tcase = suite_case(suite, "json");
    tcase_add_loop_test(tcase, json_lines, 0, ROWS(line_rows));
    tcase_add_test(tcase, fields_of_an_event);
    TCase *files = suite_case(suite, "files");
    tcase_add_checked_fixture(files, scratch_open, scratch_close);
    tcase_add_loop_test(files, refusals, 0, 4);
    return suite_run(suite);
}
