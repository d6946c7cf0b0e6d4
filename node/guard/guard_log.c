#include "node/guard/guard_log.h"

#include <stdarg.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

static bool json;

void guard_log_json(void)
{
    json = true;
    tzset(); /* else the first gmtime_r() does, which reads a file: the disk may hang when the guard has something to say */
}

/* The log's fields (mesh/io/system/log.c), which the guard cannot share: it has no library.  What is not ASCII can only be a part of a path, and
 * may be no UTF-8. */
static size_t put_object(char *line, size_t size, const char *text)
{
    char when[32], message[1024];
    struct timespec now;
    struct tm tm;
    size_t n = 0;

    clock_gettime(CLOCK_REALTIME, &now);
    strftime(when, sizeof when, "%Y-%m-%dT%H:%M:%S", gmtime_r(&now.tv_sec, &tm));

    for (const char *p = text; *p && n < sizeof message - 3; p++) {
        bool mark = *p == '"' || *p == '\\', newline = *p == '\n';
        if (mark || newline)
            message[n++] = '\\';
        if (newline)
            message[n++] = 'n';
        else
            message[n++] = (char)(*p >= ' ' && *p < 127 ? *p : '?');
    }
    message[n] = '\0';

    return (size_t)snprintf(
        line, size,
        "{\"@timestamp\":\"%s.%06ldZ\",\"ecs.version\":\"8.11\",\"log.level\":\"warning\","
        "\"event.action\":\"guard\",\"message\":\"%s\",\"service.type\":\"pgmesh\","
        "\"process.name\":\"pgmesh-guard\"}\n",
        when, now.tv_nsec / 1000, message);
}

void guard_log(const char *format, ...)
{
    char text[500], line[1400];
    va_list args;
    va_start(args, format);
    int n = vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (n < 0)
        return;
    size_t length = json ? put_object(line, sizeof line, text)
                         : (size_t)snprintf(line, sizeof line, "pgmesh-guard: %s\n", text);
    if (write(STDERR_FILENO, line, length) < 0)
        return;
}
