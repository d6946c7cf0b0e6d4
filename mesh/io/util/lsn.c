/* lsn.c: see lsn.h. */
#include "mesh/io/util/lsn.h"

#include <stdlib.h>
#include <string.h>

/* Returns the end of one to eight hexadecimal digits, or NULL. */
static const char *parse_half(const char *text, lsn_t *half)
{
    size_t digits = strspn(text, "0123456789abcdefABCDEF");
    *half = strtoull(text, NULL, 16);
    return digits > 0 && digits <= 8 ? text + digits : NULL;
}

bool lsn_parse(const char *text, lsn_t *lsn)
{
    lsn_t high, low;
    const char *slash = parse_half(text + strspn(text, " \t"), &high);
    if (slash == NULL || *slash != '/' || parse_half(slash + 1, &low) == NULL)
        return false;
    *lsn = high << 32 | low;
    return true;
}
