#include "node/pg/health/pg_cancel_count.h"

#include <string.h>

#include "node/preload/commit_library.h"

static bool ends_with(const char *text, const char *end, const char *suffix)
{
    size_t n = strlen(suffix);
    return (size_t)(end - text) >= n && memcmp(end - n, suffix, n) == 0;
}

/* Tells whether the text at `at` is the start of a logged WARNING, and not part of a logged statement.  The warning has
 * SQLSTATE 57P01 if the session is being terminated. */
static bool begins_message(const char *text, const char *at)
{
    static const char *const before[] = {"WARNING:  ",       "WARNING:  01000: ", "WARNING:  57P01: ",
                                         "WARNING,01000,\"", "WARNING,57P01,\"",  "\"message\":\""};
    for (size_t i = 0; i < sizeof before / sizeof *before; i++)
        if (ends_with(text, at, before[i]))
            return true;
    return false;
}

static uint32_t count_warning(const char *text, size_t n, size_t known, const char *words)
{
    uint32_t count = 0;
    const char *at = memmem(text, n, words, strlen(words));

    while (at) {
        size_t offset = (size_t)(at - text);
        count += offset + strlen(words) > known && begins_message(text, at);
        at = memmem(at + 1, n - offset - 1, words, strlen(words));
    }
    return count;
}

uint32_t pg_cancel_count(const char *text, size_t n, size_t known)
{
    return count_warning(text, n, known, "canceling wait for synchronous replication") +
           count_warning(text, n, known, "canceling the wait for synchronous replication");
}

uint32_t pg_cancel_count_held(const char *text, size_t n, size_t known)
{
    return count_warning(text, n, known, COMMIT_LIBRARY_WARNING);
}

static bool is_english(const char *locale)
{
    return !locale[0] || strcmp(locale, "C") == 0 || strcmp(locale, "POSIX") == 0 ||
           strncmp(locale, "C.", 2) == 0 || strncmp(locale, "en_", 3) == 0;
}

/* From PostgreSQL 19 on, the value is a list such as "warning, backend:error", with one level for all other processes. */
static bool hides_warnings(const char *levels)
{
    static const char *const quiet[] = {"error", "log", "fatal", "panic"};
    static const char backend[] = "backend:";
    const char *level = "";

    for (const char *p = levels + strspn(levels, ", "); *p != '\0'; p += strspn(p, ", ")) {
        if (strncasecmp(p, backend, strlen(backend)) == 0) {
            level = p + strlen(backend);
            break;
        }
        if (p[strcspn(p, ":, ")] != ':')
            level = p;
        p += strcspn(p, ", ");
    }
    for (size_t i = 0; i < sizeof quiet / sizeof *quiet; i++)
        if (strncasecmp(level, quiet[i], strlen(quiet[i])) == 0)
            return true;
    return false;
}

bool pg_cancel_is_logged(const char *log_destination, const char *log_min_messages, const char *lc_messages,
                         const char *lang)
{
    /* Without the collector PostgreSQL writes csvlog and jsonlog to stderr, in the plain format. */
    bool to_file = strcasestr(log_destination, "stderr") || strcasestr(log_destination, "csvlog") ||
                   strcasestr(log_destination, "jsonlog");
    bool suppressed = hides_warnings(log_min_messages);
    return to_file && !suppressed && is_english(lc_messages[0] || !lang ? lc_messages : lang);
}
