#include "mesh/io/client/answer_code.h"

#include "mesh/io/system/json_fields.h"

#include <string.h>

enum answer_code answer_code_read(const json_t *final)
{
    const char *name = FIELD_TEXT(final, code);
    for (int i = ANSWER_OTHER + 1; i < ANSWER_CODES && *name != '\0'; i++)
        if (strcmp(name, answer_code_name((enum answer_code)i)) == 0)
            return (enum answer_code)i;
    return answer_code_of_sentence(FIELD_TEXT(final, text));
}
