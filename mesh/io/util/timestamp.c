#include "mesh/io/util/timestamp.h"

#include <stdio.h>
#include <string.h>

#include "mesh/io/util/clock.h"
#include "mesh/io/util/text.h"

enum { MINUTE_US = 60000000 };

/* Copies what is shaped like `shape`, 0 being any digit and a blank a T, too; how many characters. */
static size_t copy_shaped(char *out, const char *text, const char *shape)
{
    size_t i = 0;
    for (; shape[i]; i++) {
        bool fits = shape[i] == '0'   ? text[i] >= '0' && text[i] <= '9'
                    : shape[i] == ' ' ? text[i] == ' ' || text[i] == 'T'
                                      : text[i] == shape[i];
        if (!fits)
            return 0;
        out[i] = text[i];
        if (shape[i] == ' ')
            out[i] = 'T';
    }
    return i;
}

static int two_digits(const char *text)
{
    bool are = text[0] >= '0' && text[0] <= '9' && text[1] >= '0' && text[1] <= '9';
    return are ? (text[0] - '0') * 10 + text[1] - '0' : -1;
}

/* Minutes east of Greenwich. */
static bool read_zone(int *minutes, const char *text)
{
    text += strspn(text, " ");
    *minutes = 0;
    if (text_choice("Z|UTC|GMT", text) >= 0)
        return true;
    if (text[0] != '+' && text[0] != '-')
        return false;
    int hours = two_digits(text + 1), rest = 0;
    if (hours < 0 || hours > 15)
        return false;
    const char *after = text + 3;
    after += *after == ':';
    if (*after && ((rest = two_digits(after)) < 0 || rest > 59 || after[2] != '\0'))
        return false;
    *minutes = (hours * 60 + rest) * (text[0] == '-' ? -1 : 1);
    return text[3] != ':' || text[4] != '\0';
}

static bool refuse_timestamp(struct problem *err, const char *text, const char *why)
{
    problem_fact(err, "\"%.60s\" %s", text, why);
    return problem_hint(err, "Specify a date, time and time zone, such as 2026-11-21 18:04:00+00.");
}

bool timestamp_parse(int64_t *wall_us, const char *text, struct problem *err)
{
    char whole[] = "0000-00-00T00:00:00.000000Z", again[CLOCK_TEXT_SIZE];
    int minutes;
    size_t n = copy_shaped(whole, text, "0000-00-00 00:00");
    if (n == 0)
        return refuse_timestamp(err, text, "is not a valid time");
    size_t seconds = copy_shaped(whole + n, text + n, ":00");
    n += seconds;
    if (seconds && text[n] == '.') {
        size_t digits = strspn(text + n + 1, "0123456789");
        memcpy(whole + n + 1, text + n + 1, digits < 6 ? digits : 6);
        n += 1 + digits;
    }
    if (text[n + strspn(text + n, " ")] == '\0')
        return refuse_timestamp(err, text, "has no time zone");
    *wall_us = clock_parse(whole);
    bool exists =
        *wall_us >= 0 && strcmp(clock_print(again, *wall_us), whole) == 0; /* February has no 30th */
    if (!exists || !read_zone(&minutes, text + n))
        return refuse_timestamp(err, text, "is not a valid time");
    *wall_us -= (int64_t)minutes * MINUTE_US;
    return true;
}

const char *timestamp_print(char out[static MOMENT_TEXT_SIZE], int64_t wall_us)
{
    char text[CLOCK_TEXT_SIZE];
    clock_print(text, wall_us);
    snprintf(out, MOMENT_TEXT_SIZE, "%.10s %.15s+00", text, text + 11);
    return out;
}
