#include "node/connect/pg_sqlstate.h"

#include <stdio.h>
#include <string.h>

enum pg_refusal pg_sqlstate_judge(const char *sqlstate, bool data_there)
{
    static const struct {
        const char *sqlstate;
        enum pg_refusal means;
    } special[] = {
        {"57P03", PG_REFUSAL_STARTING}, /* cannot_connect_now */
        {"58030", PG_REFUSAL_BROKEN},   /* io_error */
        {"53100", PG_REFUSAL_BROKEN},   /* disk_full */
        {"XX001", PG_REFUSAL_BROKEN},   /* data_corrupted */
    };
    if (!sqlstate[0])
        return PG_REFUSAL_NONE;
    for (size_t i = 0; i < sizeof special / sizeof *special; i++)
        if (strcmp(sqlstate, special[i].sqlstate) == 0)
            return special[i].means;
    return strcmp(sqlstate, "58P01") == 0 && !data_there ? PG_REFUSAL_BROKEN : PG_REFUSAL_ANSWER;
}

/* "SEVERITY:  CODE: text", whatever language the severity is in. */
static const char *code_in(const char *message)
{
    static const char letters[] = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ";
    for (const char *at = strstr(message, ":  "); at; at = strstr(at + 3, ":  "))
        if (strspn(at + 3, letters) == PG_SQLSTATE_SIZE - 1 && at[3 + PG_SQLSTATE_SIZE - 1] == ':')
            return at + 3;
    return NULL;
}

void pg_sqlstate_read(const char *message, char sqlstate[static PG_SQLSTATE_SIZE], char *words, size_t size)
{
    const char *code = code_in(message), *from = message;
    snprintf(sqlstate, PG_SQLSTATE_SIZE, "%.5s", code ? code : "");
    if (code)
        from = code + PG_SQLSTATE_SIZE + strspn(code + PG_SQLSTATE_SIZE, " ");
    if (size)
        snprintf(words, size, "%.*s", (int)strcspn(from, "\n"), from);
}
