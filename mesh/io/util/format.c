#include "mesh/io/util/format.h"

#include <stdarg.h>
#include <stdio.h>

enum { TEXT_RING = 16 };

const char *tone_name(enum tone tone)
{
    static const char *const names[] = {[TONE_PLAIN] = "plain", [TONE_STRONG] = "strong",
                                        [TONE_FAINT] = "faint", [TONE_GOOD] = "good",
                                        [TONE_WARN] = "warn",   [TONE_BAD] = "bad"};
    return names[tone];
}

static char *ring_next(void)
{
    static char ring[TEXT_RING][TEXT_ROOM];
    static unsigned next;
    return ring[next++ % TEXT_RING];
}

const char *text(const char *format, ...)
{
    char *buffer = ring_next();
    va_list args;
    va_start(args, format);
    vsnprintf(buffer, TEXT_ROOM, format, args);
    va_end(args);
    return buffer;
}

const char *text_bytes(long long bytes)
{
    static const char *const units[] = {"B", "kB", "MB", "GB", "TB", "PB"};
    double value = (double)bytes;
    size_t unit = 0;
    while (value >= 1024 && unit < 5) {
        value /= 1024;
        unit++;
    }
    return text(unit == 0 || value >= 9.95 ? "%.0f %s" : "%.1f %s", value, units[unit]);
}

const char *text_count(long long n)
{
    const char *end = n < 1000 ? "" : text(",%03lld", n % 1000);
    return n < 1000 ? text("%lld", n) : text("%s%s", text_count(n / 1000), end);
}

const char *text_lsn(unsigned long long lsn)
{
    return text("%llX/%08llX", lsn >> 32, lsn & 0xFFFFFFFFu);
}

const char *text_duration(long long ms)
{
    if (ms < 1000)
        return text("%lld ms", ms);
    if (ms < 10000)
        return text("%.1f s", (double)ms / 1000);
    if (ms < 120 * 1000LL)
        return text("%lld s", ms / 1000);
    if (ms < 120 * 60000LL)
        return text("%lld min", ms / 60000);
    if (ms < 48 * 3600000LL)
        return text("%lld h", ms / 3600000);
    return text("%lld d", ms / 86400000);
}
