#include "mesh/io/client/answer_code.h"

#include "mesh/io/system/json.h"

#include <string.h>

static const struct {
    const char *name, *sentence;
} codes[] = {{NULL, ""},
#define X(code, name, sentence) {name, sentence},
             ANSWER_CODE_LIST(X)
#undef X
};
enum { N_CODES = sizeof codes / sizeof codes[0] };

const char *answer_code_name(enum answer_code code)
{
    return codes[code].name;
}

enum answer_code answer_code_of_sentence(const char *sentence)
{
    for (int i = 1; i < N_CODES; i++) {
        size_t n = strlen(codes[i].sentence);
        bool begins = codes[i].sentence[n - 1] == ':';
        if (begins ? strncmp(sentence, codes[i].sentence, n) == 0 : strcmp(sentence, codes[i].sentence) == 0)
            return (enum answer_code)i;
    }
    return ANSWER_OTHER;
}

enum answer_code answer_code_read(const json_t *final)
{
    const char *name = json_text(final, "code");
    for (int i = 1; i < N_CODES && *name != '\0'; i++)
        if (strcmp(name, codes[i].name) == 0)
            return (enum answer_code)i;
    return answer_code_of_sentence(json_text(final, "text"));
}
