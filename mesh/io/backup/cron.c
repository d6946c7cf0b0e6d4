#include "mesh/io/backup/cron.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

/* February 29 can be eight years away, and a given weekday on it 40. */
enum { FIELDS = 5, DAY_S = 86400, DAY_MINUTES = 1440, SEARCH_DAYS = 41 * 366 };

static const struct field {
    const char *name;
    unsigned long first, last;
    const char *words; /* three letters for each value, from the first */
} fields[FIELDS] = {{"minute", 0, 59, ""},
                    {"hour", 0, 23, ""},
                    {"day of month", 1, 31, ""},
                    {"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
                    {"day of week", 0, 7, "sunmontuewedthufrisat"}};

static const char *const nicknames[][2] = {
    {"@hourly", "0 * * * *"},  {"@daily", "0 0 * * *"},  {"@midnight", "0 0 * * *"}, {"@weekly", "0 0 * * 0"},
    {"@monthly", "0 0 1 * *"}, {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}};

static bool read_number(const char **at, unsigned long *number)
{
    char *end;
    if (!isdigit((unsigned char)**at))
        return false;
    *number = strtoul(*at, &end, 10);
    *at = end;
    return true;
}

static bool read_value(const struct field *f, const char **at, unsigned long *value)
{
    for (size_t i = 0; f->words[3 * i] != '\0'; i++)
        if (strncasecmp(*at, f->words + 3 * i, 3) == 0) {
            *value = f->first + i;
            *at += 3;
            return true;
        }
    return read_number(at, value) && *value >= f->first && *value <= f->last;
}

static bool read_range(const struct field *f, const char **at, uint64_t *bits)
{
    unsigned long from = f->first, to = f->last, step = 1;
    if (**at == '*') {
        (*at)++;
    } else if (!read_value(f, at, &from)) {
        return false;
    } else if (**at != '-') {
        *bits |= UINT64_C(1) << from;
        return true;
    } else {
        (*at)++;
        if (!read_value(f, at, &to))
            return false;
    }

    if (f->last == 7 && to == 0 && from > 0) /* "sat-sun" */
        to = 7;
    if (**at == '/') {
        (*at)++;
        if (!read_number(at, &step) || step == 0 || step > f->last - f->first + 1)
            return false;
    }

    for (unsigned long value = from; value <= to; value += step)
        *bits |= UINT64_C(1) << value;
    return from <= to;
}

static bool read_field(const struct field *f, const char *at, const char *end, uint64_t *bits)
{
    while (read_range(f, &at, bits)) {
        if (*at != ',')
            return at == end;
        at++;
    }
    return false;
}

bool cron_parse(struct cron *out, const char *text, struct problem *err)
{
    uint64_t *bits[FIELDS] = {&out->minutes, &out->hours, &out->days, &out->months, &out->weekdays};
    const char *at = text + strspn(text, " ");
    int n = 0;

    for (size_t i = 0; i < sizeof nicknames / sizeof *nicknames; i++)
        if (strcmp(at, nicknames[i][0]) == 0)
            at = nicknames[i][1];
    if (*at == '@') {
        problem_fact(err, "invalid cron expression \"%s\"", text);
        return problem_hint(err, "Use @hourly, @daily, @weekly, @monthly, @yearly, or five fields.");
    }

    *out = (struct cron){.either_day = true};
    for (; n < FIELDS && *at != '\0'; n++) {
        const struct field *f = &fields[n];
        const char *end = strchrnul(at, ' ');
        if (!read_field(f, at, end, bits[n])) {
            problem_fact(err, "invalid %s \"%.*s\" in cron expression", f->name, (int)(end - at), at);
            problem_detail(err, "Valid values are %lu to %lu, and valid steps are 1 to %lu.", f->first,
                           f->last, f->last - f->first + 1);
            return problem_hint(err, "For example, '30 2 * * sun' is every Sunday at 02:30 UTC.");
        }

        /* As in cron, a match of either day field suffices, unless one of them begins with "*". */
        if (*at == '*' && (bits[n] == &out->days || bits[n] == &out->weekdays))
            out->either_day = false;
        at = end + strspn(end, " ");
    }
    if (n < FIELDS || *at != '\0') {
        problem_fact(err, "cron expression \"%s\" does not have five fields", text);
        return problem_hint(err, "Specify minute, hour, day of month, month and day of week, in quotes.");
    }

    /* Both 0 and 7 mean Sunday. */
    out->weekdays |= out->weekdays >> 7;
    return cron_find_next(out, 0) != 0 || problem_fact(err, "cron expression \"%s\" never matches", text);
}

static bool matches_day(const struct cron *c, uint64_t day)
{
    struct tm date;
    time_t midnight = (time_t)(day * DAY_S);
    if (gmtime_r(&midnight, &date) == NULL || !(c->months >> (date.tm_mon + 1) & 1))
        return false;
    bool by_month = c->days >> date.tm_mday & 1, by_week = c->weekdays >> date.tm_wday & 1;
    return c->either_day ? by_month || by_week : by_month && by_week;
}

uint64_t cron_find_next(const struct cron *c, uint64_t after)
{
    for (uint64_t day = after / DAY_S; day < after / DAY_S + SEARCH_DAYS; day++) {
        if (!matches_day(c, day))
            continue;
        for (uint64_t minute = 0; minute < DAY_MINUTES; minute++) {
            uint64_t at = day * DAY_S + minute * 60;
            if (at > after && (c->hours >> minute / 60 & 1) && (c->minutes >> minute % 60 & 1))
                return at;
        }
    }
    return 0;
}
