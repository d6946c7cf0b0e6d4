/* answer.c: see answer.h. */
#include "mesh/wire/answer.h"

#include <stdio.h>
#include <string.h>

static const struct {
    const char *name, *sentence, *text;
} rows[ANSWER_CODES] = {{NULL, "", ""},
                        {NULL, "", ""},
#define X(code, name, sentence, text) {name, sentence, text},
                        ANSWER_CODE_LIST(X)
#undef X
};

const char *answer_code_name(enum answer_code code)
{
    return rows[code].name;
}

const char *answer_sentence(enum answer_code code)
{
    return rows[code].sentence;
}

const char *answer_display(enum answer_code code)
{
    return rows[code].text;
}

enum answer_code answer_code_of_sentence(const char *sentence)
{
    size_t length = strlen(sentence);
    for (int i = ANSWER_OTHER + 1; i < ANSWER_CODES; i++) {
        size_t n = strlen(rows[i].sentence);
        bool has_reason = rows[i].sentence[n - 1] == ':';
        if ((has_reason ? length >= n : length == n) && memcmp(sentence, rows[i].sentence, n) == 0)
            return (enum answer_code)i;
    }
    return ANSWER_OTHER;
}

void answer_format(char *out, size_t size, enum answer_code code, const char *sentence)
{
    size_t n = strlen(rows[code].sentence);
    snprintf(out, size, "%s%s", rows[code].text, strlen(sentence) > n ? sentence + n : "");
}
