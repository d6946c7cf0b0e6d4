/* The tables of events and answers: every row is consistent, and released programs still understand what they parse. */
#define _GNU_SOURCE
#include "mesh/io/status/status.h"
#include "mesh/io/system/event_fields.h"
#include "mesh/io/storage/journal.h"
#include "mesh/io/system/json.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#define SAMPLE_NUMBER 7
#define SAMPLE_ID     UINT64_MAX
#define SAMPLE_TEXT   "word"
#define SAMPLE_ANSWER ANSWER_PAUSED
static const struct event_values samples = {
#define X(name, type, meaning) .name = SAMPLE_##type,
    EVENT_FIELD_LIST(X)
#undef X
};

/* An unknown field or placeholder is an assertion failure. */
START_TEST(every_event_can_be_formatted)
{
    struct emitted_event e;
    char text[EVENT_TEXT_SIZE];
    for (int code = 0; code < EVENT_CODES; code++) {
        const struct event_row *row = event_row((enum event_code)code);
        event_fill(&e, (enum event_code)code, &samples);
        ck_assert_msg(strpbrk(event_format(text, &e), "{}") == NULL, "%s", text);
        ck_assert_msg(strlen(text) > 0 && strlen(text) < sizeof text - 1, "%s", row->name);
        ck_assert_msg(row->meaning[strlen(row->meaning) - 1] == '.', "%s", row->name);
    }
}
END_TEST

static const enum event_code frozen[] = {
#define X(code, sentence) EV_##code,
    EVENT_FROZEN_LIST(X)
#undef X
};

START_TEST(released_programs_parse_the_frozen_sentences)
{
    struct emitted_event e;
    struct event_values values = samples;
    char text[EVENT_TEXT_SIZE];
    const char *key;
    json_t *value;
    if (frozen[_i] == EV_RELEASED_PLANNED)
        values.reason = "planned switchover, ordered by word";
    event_fill(&e, frozen[_i], &values);
    event_format_stored(text, &e);
    json_t *parsed = event_fields(event_row(e.code)->name, text, strlen(text));
    json_t *emitted = event_json_fields(&e);
    ck_assert_msg(json_object_size(parsed) >= 3, "%s", text);
    json_object_foreach(parsed, key, value) {
        ck_assert_msg(json_equal(value, json_object_get(emitted, key)), "%s of %s", key, text);
    }
    json_decref(parsed);
    json_decref(emitted);
}
END_TEST

START_TEST(long_strings_are_shortened)
{
    struct emitted_event e;
    char text[EVENT_TEXT_SIZE], name[1000] = "";
    memset(name, 'x', sizeof name - 1);
    event_fill(&e, EV_TAKEOVER_REFUSED, &(struct event_values){.member = name, .reason = name});
    ck_assert_uint_eq(strlen(event_field_text(&e, &e.fields[0])), EVENT_STRINGS_SIZE - 1);
    ck_assert_str_eq(event_field_text(&e, &e.fields[1]), "");
    ck_assert_uint_eq(strlen(event_format(text, &e)), sizeof text - 1);
}
END_TEST

START_TEST(every_answer_survives_the_wire)
{
    for (int code = ANSWER_OTHER + 1; code < ANSWER_CODES; code++)
        ck_assert_int_eq(answer_code_of_sentence(answer_sentence((enum answer_code)code)), code);
    ck_assert_int_eq(answer_code_of_sentence("no permission: vera is a viewer"), ANSWER_NO_PERMISSION);
    ck_assert_int_eq(answer_code_of_sentence("something new"), ANSWER_OTHER);
    char text[EVENT_TEXT_SIZE];
    answer_format(text, sizeof text, ANSWER_OTHER, "something new");
    ck_assert_str_eq(text, "something new");
}
END_TEST

static bool count_line(void *arg, const struct journal_line *line)
{
    int *count = arg;
    json_t *notes = journal_line_notes(line);
    ck_assert_int_eq(json_number(json_object_get(notes, "fields"), "term", -1), (long long)line->term);
    json_decref(notes);
    ++*count;
    return true;
}

/* The journal is longer than one piece of a reading, and mixes lines with stored fields and lines of a released version. */
START_TEST(the_journal_keeps_fields_whatever_the_text)
{
    enum { EVENTS = 12000 };
    static struct journal j;
    struct journal_reading reading;
    char text[EVENT_TEXT_SIZE];
    int count = 0;
    ck_assert(journal_open(&j, scratch, NULL));
    for (int term = 1; term <= EVENTS; term++) {
        json_t *fields = json_pack("{s:i}", "term", term);
        snprintf(text, sizeof text, "term %d: primary db1 on timeline 1", term);
        if (term % 7 == 0)
            journal_event(&j, (uint64_t)term, "+decided", text);
        else
            journal_event_with_fields(&j, (uint64_t)term, "+decided", "reworded", "reworded", fields);
        json_decref(fields);
    }
    journal_reading_open(&reading, scratch, JOURNAL_ALL);
    while (journal_reading_go(&reading, JOURNAL_EVENT, count_line, &count)) {
    }
    journal_reading_close(&reading);
    ck_assert_int_eq(count, EVENTS);
    count = 0;
    ck_assert(journal_visit_recent(&j, j.recent_since_us, count_line, &count) && count > 0);
    journal_close(&j);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("event");
    TCase *tcase = suite_case(suite, "tables");
    tcase_add_checked_fixture(tcase, scratch_open, scratch_close);
    tcase_add_test(tcase, every_event_can_be_formatted);
    tcase_add_loop_test(tcase, released_programs_parse_the_frozen_sentences, 0,
                        (int)(sizeof frozen / sizeof frozen[0]));
    tcase_add_test(tcase, long_strings_are_shortened);
    tcase_add_test(tcase, every_answer_survives_the_wire);
    tcase_add_test(tcase, the_journal_keeps_fields_whatever_the_text);
    return suite_run(suite);
}
