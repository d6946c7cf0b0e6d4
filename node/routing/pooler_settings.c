/* pooler_settings.c: see pooler_settings.h. */
#include "node/routing/pooler_settings.h"

#include <stdlib.h>
#include <string.h>

enum demand { IS_ZERO, IS_SET, IS_BRIEF, OUTLASTS_PORT, IS_NOT_SESSION, LACKS_OPTIONS };

#define UNTESTED \
    "Server connections are not tested before each transaction, so requests are sent to a lost server."

static const struct rule {
    const char *name;
    enum demand demand;
    bool is_for_port; /* It does not apply with a file of routes. */
    const char *harm, *remedy;
} rules[] = {
    {"pool_mode", IS_NOT_SESSION, true, "Every change of primary disconnects the clients.",
     "Set it to transaction"},
    {"server_check_delay", IS_ZERO, true, UNTESTED, "Set it to 0"},
    {"server_check_query", IS_SET, true, UNTESTED, "Set it to a semicolon"},
    {"server_reset_query_always", IS_ZERO, true, UNTESTED, "Set it to 0"},
    {"server_connect_timeout", OUTLASTS_PORT, true,
     "A login that waits for the new primary can time out, after which PgBouncer rejects its clients.",
     "Raise it above local_port_wait"},
    {"query_wait_timeout", OUTLASTS_PORT, true, "Clients that wait for the new primary can be disconnected.",
     "Raise it above local_port_wait"},
    {"server_login_retry", IS_BRIEF, false,
     "After one failed login, PgBouncer rejects its clients for that long.", "Set it to 0.2"},
    {"min_pool_size", IS_ZERO, false,
     "A paused PgBouncer begins logins and aborts them, so it rejects clients after a switchover.",
     "Set it to 0"},
    {"so_reuseport", IS_ZERO, false, "A switchover pauses only one of the processes that share the port.",
     "Set it to 0"},
    {"ignore_startup_parameters", LACKS_OPTIONS, false,
     "A client's request for another search_path, or to be read-only, is silently ignored.",
     "Remove \"options\" from it"},
};

static bool meets_demand(enum demand demand, const char *value, uint32_t port_wait_ms)
{
    /* Times are in seconds, and a timeout of 0 never expires. */
    double number = strtod(value, NULL);

    switch (demand) {
    case IS_ZERO: return number == 0;
    case IS_SET: return *value != '\0';
    case IS_BRIEF: return number <= 1;
    case OUTLASTS_PORT: return number == 0 || number * 1000 > port_wait_ms;
    case IS_NOT_SESSION: return strcmp(value, "session") != 0;
    case LACKS_OPTIONS: return strstr(value, "options") == NULL;
    }
    return true;
}

bool pooler_settings_check(const struct pooler_setting *s, uint32_t port_wait_ms, struct problem *err)
{
    for (const struct rule *r = rules; r < rules + sizeof rules / sizeof rules[0]; r++) {
        if (strcmp(r->name, s->name) != 0 || (r->is_for_port && port_wait_ms == 0) ||
            meets_demand(r->demand, s->value, port_wait_ms))
            continue;

        if (s->database == NULL)
            problem_fact(err, "PgBouncer has %s = '%s'", s->name, s->value);
        else
            problem_fact(err, "PgBouncer has %s = '%s' for database \"%s\"", s->name, s->value, s->database);
        problem_detail(err, "%s", r->harm);
        return problem_hint(err, "%s in PgBouncer's configuration.", r->remedy);
    }
    return true;
}
