/* A text put together piece by piece: whole, or known not to be; and words that were meant. */
#include "mesh/io/util/suggest.h"
#include "mesh/io/util/text.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>
#include <string.h>

START_TEST(pieces)
{
    char room[8];
    struct text t = {room, sizeof room, 0};
    text_put(&t, "%s", "abc");
    text_put(&t, "%d", 12);
    ck_assert_str_eq(room, "abc12");
    ck_assert_uint_eq(text_length(&t), 5);
}
END_TEST

START_TEST(too_long)
{
    char room[8];
    struct text t = {room, sizeof room, 0};
    text_put(&t, "%s", "abc");
    text_put(&t, "%s", "defgh");
    ck_assert_uint_eq(text_length(&t), 0);
    text_put(&t, "%s", "i"); /* would fit where the last piece did not, and must not */
    ck_assert_uint_eq(text_length(&t), 0);
    ck_assert_uint_lt(strlen(room), sizeof room);
}
END_TEST

START_TEST(one_of_several_words)
{
    ck_assert_int_eq(text_choice("async|sync|strict", "Sync"), 1);
    ck_assert_int_eq(text_choice("async|sync|strict", "async|sync"), -1);
    ck_assert_int_eq(text_choice("async|sync|strict", "syn"), -1);
    ck_assert_int_eq(text_choice("async|sync|strict", ""), -1);
}
END_TEST

static const struct unseen_row {
    const char *name, *text, *shown, *plain;
} unseen_rows[] = {
    {"nothing", "", "", ""},
    {"plain", "64 MB", "64 MB", "64 MB"},
    {"letters of all lengths", "Köln – 東京 👍", "Köln – 東京 👍", "Köln – 東京 👍"},
    {"a no-break space", "\u00a064MB", "<U+00A0>64MB", " 64MB"},
    {"a narrow one", "1\u202fs", "1<U+202F>s", "1 s"},
    {"no width at all", "/srv/\u200bpg\ufeff", "/srv/<U+200B>pg<U+FEFF>", "/srv/ pg "},
    {"of an emoji", "👨\u200d💻", "👨\u200d💻", "👨\u200d💻"},
    {"half a letter at the end", "a\xe2\x80", "a\xe2\x80", "a\xe2\x80"},
};

START_TEST(what_nobody_sees)
{
    const struct unseen_row *row = &unseen_rows[_i];
    char shown[64], plain[64];
    bool is = strcmp(row->text, row->shown) != 0;
    EXPECT_INT(text_reveal(shown, sizeof shown, row->text), is, row);
    EXPECT_TEXT(shown, row->shown, row);
    size_t n = strlen(row->text);
    char *alone = malloc(n + 1); /* without an end */
    memcpy(alone + 1, row->text, n);
    EXPECT((text_unseen_in(alone + 1, n) != NULL) == is, row);
    free(alone);
    strcpy(plain, row->text);
    text_plain_blanks(plain);
    EXPECT_TEXT(plain, row->plain, row);
}
END_TEST

static const struct fields_row {
    const char *name, *line, *fields; /* the latter with a | behind each */
} fields_rows[] = {
    {"none", " \t", ""},
    {"blanks", " a\tb  c ", "a|b|c|"},
    {"too many", "a b c d", "a|b|c|more"},
    {"a spreadsheet", "a;b;", "a|b|"},
    {"one that puts quotes", "\"a\",\"b\",\"\"", "a|b||"},
    {"a separator within a field", "a http://b/?c;d,e", "a|http://b/?c;d,e|"},
    {"quotes of all kinds", "'a' “b” „c“;", "a|b|c|"},
    {"a quote alone", "\" a", "\"|a|"},
};

START_TEST(fields)
{
    const struct fields_row *row = &fields_rows[_i];
    const char *found[3];
    char line[64], all[64];
    struct text t = {all, sizeof all, 0};
    strcpy(line, row->line);
    all[0] = '\0';
    int n = text_fields(line, found, 3);
    for (int i = 0; i < n && i < 3; i++)
        text_put(&t, "%s|", found[i]);
    text_put(&t, "%s", n > 3 ? "more" : "");
    EXPECT_TEXT(all, row->fields, row);
}
END_TEST

static const struct meant_row {
    const char *name, *typed, *meant;
} meant_rows[] = {
    {"a letter is missing", "switchver", "switchover"},
    {"capitals", "STATUS", "status"},
    {"nothing like it", "vacuum", NULL},
    {"longer than any word", "ssssssssssssssssssssssssssssssssssssssssssssssssssssssssssssssssssssssss",
     NULL},
};

START_TEST(what_was_meant)
{
    static const char *const words[] = {"status", "switchover", "members"};
    const struct meant_row *row = &meant_rows[_i];
    const char *found = text_nearest(row->typed, words, 3);
    EXPECT_TEXT(found ? found : "", row->meant ? row->meant : "", row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("text");
    TCase *tcase = suite_case(suite, "text");
    tcase_add_test(tcase, pieces);
    tcase_add_test(tcase, too_long);
    tcase_add_test(tcase, one_of_several_words);
    tcase_add_loop_test(tcase, what_nobody_sees, 0, ROWS(unseen_rows));
    tcase_add_loop_test(tcase, fields, 0, ROWS(fields_rows));
    tcase_add_loop_test(tcase, what_was_meant, 0, ROWS(meant_rows));
    return suite_run(suite);
}
