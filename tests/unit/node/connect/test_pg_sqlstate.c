/* What a server's refusal says of its health: an answer, unless it says that the server itself is broken. */
// LINK: node/connect/pg_sqlstate.c
#include "node/connect/pg_sqlstate.h"
#include "tests/unit/support/suite.h"

#include <string.h>

static const struct code_row {
    const char *name, *sqlstate;
    bool data_gone;
    enum pg_refusal wanted;
} codes[] = {
    {"silence", "", false, PG_REFUSAL_NONE},
    {"no right to connect (REVOKE CONNECT)", "42501", false, PG_REFUSAL_ANSWER},
    {"the database takes no connections", "55000", false, PG_REFUSAL_ANSWER},
    {"the database is gone", "3D000", false, PG_REFUSAL_ANSWER},
    {"too many connections", "53300", false, PG_REFUSAL_ANSWER},
    {"out of memory", "53200", false, PG_REFUSAL_ANSWER},
    {"wrong password", "28P01", false, PG_REFUSAL_ANSWER},
    {"role may not log in, or pg_hba says no", "28000", false, PG_REFUSAL_ANSWER},
    {"a setting that this version does not know", "42704", false, PG_REFUSAL_ANSWER},
    {"a login trigger that writes, on a standby", "25006", false, PG_REFUSAL_ANSWER},
    {"a login trigger that raises", "P0001", false, PG_REFUSAL_ANSWER},
    {"a statement that somebody cancelled", "57014", false, PG_REFUSAL_ANSWER},
    {"a session that an administrator ended", "57P01", false, PG_REFUSAL_ANSWER},
    {"an internal error", "XX000", false, PG_REFUSAL_ANSWER},
    {"a code of an extension", "ZZ999", false, PG_REFUSAL_ANSWER},
    {"starting, or shutting down", "57P03", false, PG_REFUSAL_STARTING},
    {"its disk gives errors", "58030", false, PG_REFUSAL_BROKEN},
    {"its disk is full", "53100", false, PG_REFUSAL_BROKEN},
    {"its data are corrupt", "XX001", false, PG_REFUSAL_BROKEN},
    {"a preloaded library is missing", "58P01", false, PG_REFUSAL_ANSWER},
    {"its data directory is gone", "58P01", true, PG_REFUSAL_BROKEN},
    {"no right to connect, and the data are gone", "42501", true, PG_REFUSAL_ANSWER},
};

START_TEST(a_refusal_is_an_answer)
{
    const struct code_row *row = &codes[_i];
    EXPECT_INT(pg_sqlstate_judge(row->sqlstate, !row->data_gone), row->wanted, row);
}
END_TEST

static const struct text_row {
    const char *name, *message, *sqlstate, *words;
} texts[] = {
    {"as libpq puts it",
     "connection to server on socket \"/s/.s.PGSQL.5432\" failed: FATAL:  42501: permission denied for database "
     "\"postgres\"\nDETAIL:  User does not have CONNECT privilege.\nLOCATION:  CheckMyDatabase, postinit.c:397\n",
     "42501", "permission denied for database \"postgres\""},
    {"in another language", "Verbindung ... fehlgeschlagen: SCHWERWIEGEND:  53300: sorry, too many clients\n",
     "53300", "sorry, too many clients"},
    {"nobody there",
     "connection to server on socket \"/s\" failed: No such file or directory\n\tIs the server\n", "",
     "connection to server on socket \"/s\" failed: No such file or directory"},
    {"what looks like a code", "could not open:  ABCDE\n", "", "could not open:  ABCDE"},
    {"too short for one", "x:  42", "", "x:  42"},
    {"nothing", "", "", ""},
};

START_TEST(a_message_is_taken_apart)
{
    const struct text_row *row = &texts[_i];
    char code[PG_SQLSTATE_SIZE], words[200];
    pg_sqlstate_read(row->message, code, words, sizeof words);
    EXPECT_TEXT(code, row->sqlstate, row);
    EXPECT_TEXT(words, row->words, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_refusal");
    TCase *tcase = suite_case(suite, "pg_refusal");
    tcase_add_loop_test(tcase, a_refusal_is_an_answer, 0, ROWS(codes));
    tcase_add_loop_test(tcase, a_message_is_taken_apart, 0, ROWS(texts));
    return suite_run(suite);
}
