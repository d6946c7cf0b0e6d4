#include "mesh/wire/connect_test.h"

const struct connect_failure *connect_test_find(const struct connect_failures *list, member_id to)
{
    for (int i = 0; i < list->n; i++)
        if (list->of[i].to == to)
            return &list->of[i];
    return NULL;
}

void connect_test_record(struct connect_failures *list, member_id to, enum connect_result result,
                         instant began)
{
    const struct connect_failure *former = connect_test_find(list, to);

    if (former != NULL)
        list->of[former - list->of] = list->of[--list->n];

    if (result > CONNECT_OK && list->n < DATABASES_MAX)
        list->of[list->n++] =
            (struct connect_failure){.to = to, .result = (uint8_t)result, .began_ns = began.boot_ns};
}

const char *connect_test_describe(unsigned result)
{
    switch (result) {
    case CONNECT_REFUSED: return "connection refused";
    case CONNECT_TIMED_OUT: return "connection timed out";
    case CONNECT_NO_ROUTE: return "no route to host";
    case CONNECT_NO_LOGIN: return "the replication login failed";
    default: return "connection failed";
    }
}
