#include "mesh/io/util/units.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "mesh/io/util/text.h"

#define MOST 4e18

struct unit {
    const char *name;
    long long factor;
};

/* Is the rest of the text this unit?  One that is written out may have its plural. */
static bool is_unit(const char *rest, const char *name)
{
    size_t n = strlen(name);
    if (strncasecmp(rest, name, n) != 0)
        return false;
    rest += n;
    if (n > 2 && tolower((unsigned char)*rest) == 's')
        rest++;
    return *text_skip_blanks(rest) == '\0';
}

static long long parse_quantity(const char *text, long long bare, const struct unit *units)
{
    char *end;
    text = text_skip_blanks(text);
    text += *text == '+';
    if (!isdigit((unsigned char)text[*text == '.']) || tolower((unsigned char)text[1]) == 'x')
        return -1;
    double value = strtod(text, &end), factor = value == 0 || bare > 0 ? (double)bare : -1;
    const char *unit = text_skip_blanks(end);
    bool whole = memchr(text, '.', (size_t)(end - text)) == NULL;
    if (*unit == '\0' && !whole && bare > 1 && bare != QUANTITY_S) /* 1.000 is a thousand to some */
        return -1;
    if (*unit != '\0')
        for (factor = -1; units->name && factor < 0; units++)
            factor = is_unit(unit, units->name) ? (double)units->factor : -1;
    return factor < 0 || value * factor > MOST ? -1 : (long long)(value * factor + 0.5);
}

long long units_ms(const char *text, long long bare)
{
    static const struct unit units[] = {{"ms", 1},
                                        {"msec", 1},
                                        {"millisecond", 1},
                                        {"s", QUANTITY_S},
                                        {"sec", QUANTITY_S},
                                        {"second", QUANTITY_S},
                                        {"m", QUANTITY_MIN},
                                        {"min", QUANTITY_MIN},
                                        {"minute", QUANTITY_MIN},
                                        {"h", QUANTITY_H},
                                        {"hour", QUANTITY_H},
                                        {"d", QUANTITY_D},
                                        {"day", QUANTITY_D},
                                        {"w", 7LL * QUANTITY_D},
                                        {"week", 7LL * QUANTITY_D},
                                        {NULL, 0}};

    /* "1M" may be meant as a month, and must not be taken for a minute. */
    size_t n = strlen(text);
    while (n > 0 && text[n - 1] == ' ')
        n--;
    bool month = n > 1 && text[n - 1] == 'M' && !isalpha((unsigned char)text[n - 2]);
    return month ? -1 : parse_quantity(text, bare, units);
}

long long units_bytes(const char *text, long long bare)
{
    static const struct unit units[] = {
        {"b", 1},           {"byte", 1},       {"k", 1LL << 10},   {"kb", 1LL << 10},  {"kib", 1LL << 10},
        {"m", 1LL << 20},   {"mb", 1LL << 20}, {"mib", 1LL << 20}, {"g", 1LL << 30},   {"gb", 1LL << 30},
        {"gib", 1LL << 30}, {"t", 1LL << 40},  {"tb", 1LL << 40},  {"tib", 1LL << 40}, {NULL, 0}};
    return parse_quantity(text, bare, units);
}
