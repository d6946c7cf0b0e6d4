#include "mesh/io/util/local_time.h"

#include <stdio.h>
#include <time.h>

#include "mesh/io/util/timestamp.h"

enum { DAY_S = 86400, YEAR_S = 366 * DAY_S };

static bool refuse_time(struct problem *err, const char *typed, const char *why)
{
    problem_fact(err, "\"%.60s\" %s", typed, why);
    return problem_hint(
        err, "Specify a time of day, such as 02:00, or a date and time, such as '2026-12-24 02:00'. The time "
             "is local unless you add a zone, as in '2026-12-24 02:00Z'.");
}

/* Hours and minutes behind a date, or today's; false: it is written in another way. */
static bool read_local(struct tm *t, const char *typed, bool *day)
{
    int year, month, of_month, hour, minute;
    char rest;
    *day = sscanf(typed, "%4d-%2d-%2d%*[ T]%2d:%2d%c", &year, &month, &of_month, &hour, &minute, &rest) == 5;
    if (!*day && sscanf(typed, "%2d:%2d%c", &hour, &minute, &rest) != 2)
        return false;
    t->tm_hour = hour;
    t->tm_min = minute;
    if (*day) {
        t->tm_year = year - 1900;
        t->tm_mon = month - 1;
        t->tm_mday = of_month;
    }
    return true;
}

bool local_time_parse(uint64_t *at, const char *typed, uint64_t now, struct problem *err)
{
    time_t today = (time_t)now;
    struct tm t, asked;
    int64_t wall_us;
    bool day;

    localtime_r(&today, &t);
    t.tm_sec = 0;
    t.tm_isdst = -1;
    asked = t;

    if (read_local(&asked, typed, &day)) {
        t = asked;
        time_t when =
            mktime(&asked); /* puts a 30th of February right: then it is another time than was typed */
        if (when >= 0 && !day && (uint64_t)when <= now) {
            asked = t;
            asked.tm_mday++;
            when = mktime(&asked);
        }
        if (when < 0 || asked.tm_hour != t.tm_hour || asked.tm_min != t.tm_min ||
            (day && asked.tm_mday != t.tm_mday))
            return refuse_time(err, typed, "is not a valid time");
        *at = (uint64_t)when;
    } else {
        if (!timestamp_parse(&wall_us, typed, NULL))
            return refuse_time(err, typed, "is not a valid time");
        *at = (uint64_t)(wall_us / 1000000);
    }

    if (*at <= now)
        return refuse_time(err, typed, "is in the past");
    return *at <= now + YEAR_S || refuse_time(err, typed, "is more than a year away");
}

const char *local_time_print(char out[static LOCAL_TIME_SIZE], uint64_t at)
{
    time_t when = (time_t)at;
    struct tm t;
    if (localtime_r(&when, &t) == NULL || strftime(out, LOCAL_TIME_SIZE, "%Y-%m-%d %H:%M %Z", &t) == 0)
        snprintf(out, LOCAL_TIME_SIZE, "?");
    return out;
}
