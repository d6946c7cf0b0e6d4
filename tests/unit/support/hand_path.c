/* Those of node/pg/hand.c, which would bring all of the hand along. */
#include "node/pg/state/hand_state.h"

#include <stdarg.h>
#include <stdio.h>

bool hand_path(char out[static FILE_PATH_SIZE], const char *dir, const char *fmt, ...)
{
    va_list args;
    int n = snprintf(out, FILE_PATH_SIZE, "%s/", dir);
    va_start(args, fmt);
    n += vsnprintf(out + n, (size_t)(FILE_PATH_SIZE - n), fmt, args);
    va_end(args);
    return n < FILE_PATH_SIZE;
}

void hand_files_as_postgres(const struct hand *h, bool on)
{
    (void)h, (void)on;
}
