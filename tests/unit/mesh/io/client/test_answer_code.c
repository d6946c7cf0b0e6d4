/* What a member's final answer means to the one who gave the order: by its code, or by the sentence of a member that gives none. */
#include "mesh/io/client/answer_code.h"
#include "mesh/io/client/command_sign.h"
#include "tests/unit/support/suite.h"

#include <jansson.h>
#include <string.h>

static const struct {
    const char *name, *final, *code;
    enum command_again again;
    enum command_refusal refusal;
} answers[] = {
    {"a code", "{'done': false, 'code': 'record_changed', 'text': 'words of a later release'}",
     "record_changed", COMMAND_AGAIN, REFUSAL_OTHER},
    {"the sentence of release 1", "{'done': false, 'text': 'the record has changed'}", "record_changed",
     COMMAND_AGAIN, REFUSAL_OTHER},
    {"another change", "{'text': 'another change is under way'}", "another_change", COMMAND_AGAIN_SOON,
     REFUSAL_OTHER},
    {"a standby that was not heard", "{'text': 'too few standbys of the sync set are alive to take over'}",
     "too_few_sync", COMMAND_AGAIN_UNFIT, REFUSAL_OTHER},
    {"nobody executes", "{'text': 'no member can execute this command now'}", "no_executor", COMMAND_FINAL,
     REFUSAL_NO_PRIMARY},
    {"the beginning of several", "{'text': 'no permission: anna is a viewer'}", "no_permission",
     COMMAND_FINAL, REFUSAL_PERMISSION},
    {"two persons", "{'text': 'the order waits for a second person'}", "second_person", COMMAND_FINAL,
     REFUSAL_WAITS},
    {"an upgrade that came too early", "{'text': 'not every member has heard the root key\\u0027s word'}",
     "root_not_heard", COMMAND_FINAL, REFUSAL_OTHER},
    {"a switchover that was undone", "{'text': 'the target is not heard any more'}", "target_lost",
     COMMAND_FINAL, REFUSAL_OTHER},
    {"done", "{'done': true, 'text': 'switched over'}", "switched_over", COMMAND_FINAL, REFUSAL_OTHER},
    {"a name that contains a sentence", "{'text': 'db1 says: the record has changed'}", NULL, COMMAND_FINAL,
     REFUSAL_OTHER},
    {"a code that is not known yet", "{'code': 'of_tomorrow', 'text': 'something new'}", NULL, COMMAND_FINAL,
     REFUSAL_OTHER},
    {"nothing", "{}", NULL, COMMAND_FINAL, REFUSAL_OTHER},
};

START_TEST(an_answer_has_a_code)
{
    char text[200];
    snprintf(text, sizeof text, "%s", answers[_i].final);
    for (char *p = text; *p; p++)
        if (*p == '\'')
            *p = '"';
    json_t *final = json_loads(text, 0, NULL);
    const char *name = answer_code_name(answer_code_read(final));
    EXPECT(final != NULL, &answers[_i]);
    EXPECT_TEXT(name ? name : "none", answers[_i].code ? answers[_i].code : "none", &answers[_i]);
    EXPECT_INT(command_sign_again(final), answers[_i].again, &answers[_i]);
    EXPECT_INT(command_sign_refusal(final), answers[_i].refusal, &answers[_i]);
    json_decref(final);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("answer_code");
    tcase_add_loop_test(suite_case(suite, "codes"), an_answer_has_a_code, 0, ROWS(answers));
    return suite_run(suite);
}
