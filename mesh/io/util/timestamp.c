#include "mesh/io/util/timestamp.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "mesh/io/util/clock.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/text.h"

enum { WORD_SIZE = 64, DAY_S = 86400 };

/* Each abbreviation is followed by the offsets that the tz database gives it today, and by one blank. */
static const char abbreviations[] =
    " Z+00 UT+00 UTC+00 GMT+00 WET+00 WEST+01 BST+01 CET+01 CEST+02 MET+01 MEST+02 EET+02 EEST+03 MSK+03 WAT+01"
    " CAT+02 SAST+02 EAT+03 IDT+03 PKT+05 WIB+07 WITA+08 WIT+09 HKT+08 JST+09 KST+09 AWST+08 ACST+09:30"
    " ACDT+10:30 AEST+10 AEDT+11 CHST+10 NZST+12 NZDT+13 NST-03:30 NDT-02:30 AST-04 ADT-03 EST-05 EDT-04 MST-07"
    " MDT-06 PDT-07 AKST-09 AKDT-08 HST-10 HDT-09 SST-11 CST-06,-05,+08 CDT-05,-04 PST-08,+08 IST+05:30,+02,+01 ";

/* The parts of a time, in whichever order they were written.  A part that is absent is -1 or "". */
struct parts {
    int year, month, day, hour, minute, second, weekday, half, us;
    char offset[WORD_SIZE], zone[WORD_SIZE];
};

static bool refuse_timestamp(struct problem *err, const char *text, const char *why, const char *which)
{
    problem_fact(err, "\"%.60s\" %s%s", text, why, which);
    return problem_hint(err, "Specify a date, time and time zone, such as 2026-11-21 18:04:00+00.");
}

/* Sets a part, unless it was given before. */
static bool set_part(int *part, int value)
{
    bool first = *part < 0;
    *part = value;
    return first;
}

/* Reads a number of up to `most` digits, after the character `before` unless that is 0. */
static bool read_number(const char **at, char before, size_t most, int *part)
{
    const char *digits = *at + (before != 0);
    size_t n = before && **at != before ? 0 : strspn(digits, "0123456789");
    if (n == 0 || n > most)
        return false;
    *at = digits + n;
    return set_part(part, (int)strtol(digits, NULL, 10));
}

static bool read_numbers(struct parts *p, const char **at)
{
    size_t n = strspn(*at, "0123456789");
    if ((*at)[n] == '-') {
        bool ok = n == 4 && read_number(at, 0, 4, &p->year) && read_number(at, '-', 2, &p->month) &&
                  read_number(at, '-', 2, &p->day);
        *at += toupper((unsigned char)**at) == 'T';
        return ok;
    }
    if ((*at)[n] != ':')
        return n == 4 ? read_number(at, 0, 4, &p->year) : read_number(at, 0, 2, &p->day);
    if (!read_number(at, 0, 2, &p->hour) || !read_number(at, ':', 2, &p->minute))
        return false;
    if (read_number(at, ':', 2, &p->second) && (**at == '.' || **at == ','))
        for (int unit = 100000; isdigit((unsigned char)*++*at); unit /= 10)
            p->us += (**at - '0') * unit;
    return true;
}

static bool read_word(struct parts *p, const char *word)
{
    int month = text_choice("jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec", word);
    int weekday = text_choice("sun|mon|tue|wed|thu|fri|sat", word), half = text_choice("am|pm", word);
    if (month >= 0)
        return set_part(&p->month, month + 1);
    if (weekday >= 0 || half >= 0)
        return weekday >= 0 ? set_part(&p->weekday, weekday) : set_part(&p->half, half);
    /* Go repeats the offset where a zone has no abbreviation. */
    char *part = isalpha((unsigned char)word[0]) || p->offset[0] ? p->zone : p->offset;
    return part[0] == '\0' && snprintf(part, WORD_SIZE, "%s", word) > 0;
}

/* Returns the length of the blank, comma or quotation mark that begins here, or 0.  Tickets and chats add special ones. */
static int measure_separator(const char *at)
{
    static const char *const marks[] = {"\r", "\n", ",", "'", "\"", "`", "“", "”",  "„",
                                        "‘",  "’",  "‚", "«", "»",  "‹", "›", "「", "」"};
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        if (strncmp(at, marks[i], strlen(marks[i])) == 0)
            return (int)strlen(marks[i]);
    return text_blank(at);
}

static bool read_parts(struct parts *p, const char *at)
{
    char word[WORD_SIZE];
    *p = (struct parts){-1, -1, -1, -1, -1, -1, -1, -1, 0, "", ""};
    while (*at) {
        if (isdigit((unsigned char)*at)) {
            if (!read_numbers(p, &at))
                return false;
            continue;
        }
        int n = measure_separator(at);
        if (n == 0 && (sscanf(at, "%63[A-Za-z0-9_/:+-]%n", word, &n) != 1 || !read_word(p, word)))
            return false;
        at += n;
    }
    return p->year >= 0 && p->month >= 0 && p->day >= 0;
}

/* Reads +H, +HH, +HHMM or +HH:MM into seconds east of Greenwich. */
static bool read_offset(int *seconds, const char *text)
{
    int hours = -1, minutes = -1;
    const char *at = text;
    if (*at != '+' && *at != '-')
        return false;
    if (strlen(at) == 5 && !strchr(at, ':') && read_number(&at, *at, 4, &hours)) {
        minutes = hours % 100;
        hours /= 100;
    } else if (read_number(&at, *at, 2, &hours) && (strlen(at) != 3 || !read_number(&at, ':', 2, &minutes))) {
        minutes = 0;
    }
    *seconds = (hours * 3600 + minutes * 60) * (text[0] == '-' ? -1 : 1);
    return *at == '\0' && hours >= 0 && hours <= 15 && minutes <= 59;
}

static int find_offset_at(time_t when)
{
    struct tm t;
    return localtime_r(&when, &t) ? (int)t.tm_gmtoff : 0;
}

/* Finds the offsets with which the clocks of a zone have shown the time `shown`, and returns their number.  The C
 * library takes an unknown name for UTC, so we look for the zone's file first. */
static int find_offsets(int out[static 2], const char *zone, time_t shown)
{
    char path[256], magic[sizeof "TZif"];
    snprintf(path, sizeof path, "/usr/share/zoneinfo/%s", zone);
    file_tree_read_start(path, magic, sizeof magic);
    if (strcmp(magic, "TZif") != 0)
        return -1;

    int n = 0;
    const char *own = getenv("TZ");
    char *saved = own ? strdup(own) : NULL;
    setenv("TZ", path, 1);
    tzset();

    /* The offsets of a day before and a day after cover both sides of a change of the clocks. */
    for (time_t near = shown - DAY_S; near <= shown + DAY_S; near += (time_t)2 * DAY_S) {
        int offset = find_offset_at(near);
        if (find_offset_at(shown - offset) == offset && (n == 0 || out[0] != offset))
            out[n++] = offset;
    }

    saved ? setenv("TZ", saved, 1) : unsetenv("TZ");
    tzset();
    free(saved);
    return n;
}

/* Returns why the zone in *p gives no single offset, or NULL.  Replaces an abbreviation there with its offsets. */
static const char *resolve_zone(int *offset, struct parts *p, time_t shown, bool names)
{
    int offsets[2] = {0};
    size_t n = strlen(p->zone);
    bool named = strchr(p->zone, '/') != NULL;

    if (p->offset[0] && !read_offset(offset, p->offset)) {
        memcpy(p->zone, p->offset, WORD_SIZE);
        return "has an invalid offset from UTC: ";
    }
    if (n == 0)
        return p->offset[0] ? NULL : "has no time zone";
    if (!named && strpbrk(p->zone + 1, "+-"))
        return "is ambiguous, because programs disagree on the sign in ";

    for (const char *a = abbreviations + 1; *a != '\0'; a += strcspn(a, " ") + 1)
        if (strncasecmp(a, p->zone, n) == 0 && (a[n] == '+' || a[n] == '-'))
            snprintf(p->zone, WORD_SIZE, "%.*s", (int)strcspn(a + n, " "), a + n);
    if (strchr(p->zone, ','))
        return p->offset[0] ? NULL : "is ambiguous, because its zone can mean any of ";

    if (named && !names)
        return "must have an offset from UTC in place of ";
    int found = -1;
    if (named)
        found = find_offsets(offsets, p->zone, shown);
    else if (read_offset(offsets, p->zone))
        found = 1;
    if (found <= 0)
        return found < 0 ? "has an unknown time zone: " : "does not exist, because the clocks skipped it in ";

    if (p->offset[0])
        return *offset == offsets[0] || *offset == offsets[found - 1] ? NULL
                                                                      : "has an offset that contradicts ";
    *offset = offsets[0];
    return found == 1 ? NULL : "is ambiguous, because the clocks showed it twice in ";
}

static bool parse_time(int64_t *wall_us, const char *text, bool names, struct problem *err)
{
    struct parts p;
    int offset = 0;
    if (!read_parts(&p, text))
        return refuse_timestamp(err, text, "is not a valid time", "");
    if (p.hour < 0)
        return refuse_timestamp(err, text, "has no time of day", "");
    if (p.hour > (p.half < 0 ? 23 : 12) || p.minute > 59 || p.second > 59)
        return refuse_timestamp(err, text, "has a time of day that does not exist", "");

    /* timegm() normalizes a date such as February 30, which then differs from what was written. */
    struct tm t = {.tm_year = p.year - 1900, .tm_mon = p.month - 1, .tm_mday = p.day, .tm_min = p.minute};
    t.tm_hour = p.half < 0 ? p.hour : p.hour % 12 + 12 * p.half;
    t.tm_sec = p.second < 0 ? 0 : p.second;
    time_t shown = timegm(&t);
    if (shown < 0 || t.tm_mon != p.month - 1 || t.tm_mday != p.day)
        return refuse_timestamp(err, text, shown < 0 ? "is before 1970" : "has a date that does not exist",
                                "");
    if (p.weekday >= 0 && p.weekday != t.tm_wday)
        return refuse_timestamp(err, text, "has the wrong day of the week for its date", "");

    const char *why = resolve_zone(&offset, &p, shown, names);
    *wall_us = ((int64_t)shown - offset) * 1000000 + p.us;
    return !why || refuse_timestamp(err, text, why, p.zone);
}

bool timestamp_parse(int64_t *wall_us, const char *text, struct problem *err)
{
    return parse_time(wall_us, text, false, err);
}

bool timestamp_parse_typed(int64_t *wall_us, const char *text, struct problem *err)
{
    return parse_time(wall_us, text, true, err);
}

const char *timestamp_print(char out[static MOMENT_TEXT_SIZE], int64_t wall_us)
{
    char text[CLOCK_TEXT_SIZE];
    clock_print(text, wall_us);
    snprintf(out, MOMENT_TEXT_SIZE, "%.10s %.15s+00", text, text + 11);
    return out;
}
