#include "node/pg/server/pg_environment.h"

#include <stdio.h>
#include <string.h>

static bool is_named(const char *entry, const char *name)
{
    size_t n = strlen(name);
    return strncmp(entry, name, n) == 0 && entry[n] == '=';
}

/* libpq's variables are PG followed by letters, except PGCONNECT_TIMEOUT.  Those of other tools have an
 * underscore, as in PGBACKREST_STANZA. */
bool pg_environment_is_libpq(const char *entry)
{
    size_t n = strspn(entry, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    return strncmp(entry, "PG", 2) == 0 && (entry[n] == '=' || is_named(entry, "PGCONNECT_TIMEOUT"));
}

static bool is_left_out(const char *entry)
{
    static const char *const names[] = {"HOME",           "USER",           "LOGNAME",       "LC_ALL",
                                        "LC_MESSAGES",    "LD_PRELOAD",     "NOTIFY_SOCKET", "MAINPID",
                                        "WATCHDOG_PID",   "WATCHDOG_USEC",  "LISTEN_PID",    "LISTEN_FDS",
                                        "LISTEN_FDNAMES", "JOURNAL_STREAM", "INVOCATION_ID"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (is_named(entry, names[i]))
            return true;
    return strncmp(entry, "PGMESH_", 7) == 0 || pg_environment_is_libpq(entry);
}

struct filling {
    struct pg_environment *out;
    size_t n, used;
};

static void put_variable(struct filling *f, const char *name, const char *value)
{
    char *at = f->out->own + f->used;
    size_t room = PG_ENVIRONMENT_TEXT - f->used;
    int n = snprintf(at, room, "%s=%s", name, value);
    if (n < 0 || (size_t)n >= room || f->n == PG_ENVIRONMENT_MAX)
        return;
    f->out->of[f->n++] = at;
    f->used += (size_t)n + 1;
}

void pg_environment_make(struct pg_environment *out, char *const *from, const char *user, const char *home)
{
    static const char path[] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    struct filling f = {.out = out};
    const char *all = NULL;
    bool has_path = false;

    for (char *const *p = from; *p; p++) {
        all = is_named(*p, "LC_ALL") && (*p)[7] ? *p + 7 : all;
        has_path = has_path || is_named(*p, "PATH");
    }

    put_variable(&f, "HOME", home);
    put_variable(&f, "USER", user);
    put_variable(&f, "LOGNAME", user);
    put_variable(&f, "LC_MESSAGES", "C");
    if (all)
        put_variable(&f, "LANG", all);
    if (!has_path)
        put_variable(&f, "PATH", path);

    for (char *const *p = from; *p && f.n < PG_ENVIRONMENT_MAX; p++)
        if (!is_left_out(*p) && !(all && is_named(*p, "LANG")))
            out->of[f.n++] = *p;
    out->of[f.n] = NULL;
}
