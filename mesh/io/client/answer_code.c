#include "mesh/io/client/answer_code.h"

#include "mesh/io/system/json.h"

#include <string.h>

enum answer_code answer_code_read(const json_t *final)
{
    const char *name = json_text(final, "code");
    for (int i = ANSWER_OTHER + 1; i < ANSWER_CODES && *name != '\0'; i++)
        if (strcmp(name, answer_code_name((enum answer_code)i)) == 0)
            return (enum answer_code)i;
    return answer_code_of_sentence(json_text(final, "text"));
}
