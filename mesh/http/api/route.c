#include "mesh/http/api/route.h"

#include "mesh/http/api/answer.h"
#include "mesh/http/api/join.h"
#include "mesh/http/api/peers.h"
#include "mesh/http/api/order.h"
#include "mesh/http/api/patroni.h"

#include <stdio.h>
#include <string.h>

#define CHECK(path, check) \
    { \
        path, METHOD_LOOK, ACCESS_OPEN, FRESH_NEEDED, check, patroni_health, NULL \
    }
#define READ(path, answer) \
    { \
        path, METHOD_LOOK, ACCESS_READ, FRESH_NEEDED, HEALTH_PRIMARY, answer, NULL \
    }
#define FIXED(path, answer) \
    { \
        path, METHOD_LOOK, ACCESS_OPEN, FRESH_ANY, HEALTH_PRIMARY, answer, NULL \
    }
#define ORDER(path, access, order) \
    { \
        path, METHOD_POST, access, FRESH_NEEDED, HEALTH_PRIMARY, NULL, order \
    }

// clang-format off
static const struct route routes[] = {
    {"/", METHOD_LOOK, ACCESS_OPEN, FRESH_TRIED, HEALTH_PRIMARY, answer_root, NULL},
    CHECK("/primary", HEALTH_PRIMARY),
    CHECK("/master", HEALTH_PRIMARY),
    CHECK("/leader", HEALTH_PRIMARY),
    CHECK("/read-write", HEALTH_PRIMARY),
    CHECK("/replica", HEALTH_REPLICA),
    CHECK("/read-only", HEALTH_READ_ONLY),
    CHECK("/standby-leader", HEALTH_STANDBY_LEADER),
    CHECK("/standby_leader", HEALTH_STANDBY_LEADER),
    CHECK("/sync", HEALTH_SYNC),
    CHECK("/synchronous", HEALTH_SYNC),
    CHECK("/quorum", HEALTH_SYNC),
    CHECK("/read-only-sync", HEALTH_READ_ONLY_SYNC),
    CHECK("/read-only-synchronous", HEALTH_READ_ONLY_SYNC),
    CHECK("/read-only-quorum", HEALTH_READ_ONLY_SYNC),
    CHECK("/async", HEALTH_ASYNC),
    CHECK("/asynchronous", HEALTH_ASYNC),
    CHECK("/health", HEALTH_RUNNING),
    CHECK("/liveness", HEALTH_LIVENESS),
    CHECK("/readiness", HEALTH_READINESS),
    READ("/patroni", patroni_member),
    READ("/cluster", patroni_cluster),
    READ("/history", patroni_history),
    READ("/status", failover_member),
    READ("/events", failover_events),
    READ("/overview", overview_answer),
    {"/clusters", METHOD_LOOK, ACCESS_READ, FRESH_TRIED, HEALTH_PRIMARY, peers_answer, NULL},
    {"/course", METHOD_LOOK, ACCESS_READ, FRESH_ANY, HEALTH_PRIMARY, overview_course, NULL},
    READ("/failover/status", failover_status),
    READ("/failover/metrics", failover_metrics),
    READ("/failover/health", failover_health),
    READ("/failover/history", failover_history),
    {"/metrics", METHOD_LOOK, ACCESS_READ, FRESH_TRIED, HEALTH_PRIMARY, metrics_answer, NULL},
    FIXED("/page.css", answer_style),
    FIXED("/page.js", answer_script),
    FIXED("/openapi.json", answer_openapi),
    {"/failover/check-health", METHOD_POST, ACCESS_VIEW, FRESH_NEEDED, HEALTH_PRIMARY, failover_health, NULL},
    ORDER("/failover/trigger", ACCESS_ADMIN, order_trigger),
    ORDER("/failover", ACCESS_ADMIN, order_failover),
    {"/switchover", METHOD_POST | METHOD_DELETE, ACCESS_OPERATE, FRESH_NEEDED, HEALTH_PRIMARY, NULL, order_switchover},
    {"/restart", METHOD_POST | METHOD_DELETE, ACCESS_OPERATE, FRESH_NEEDED, HEALTH_PRIMARY, NULL, order_restart},
    {"/config", METHOD_LOOK, ACCESS_READ, FRESH_PARAMETERS, HEALTH_PRIMARY, settings_answer, NULL},
    {"/config", METHOD_PATCH, ACCESS_OPERATE, FRESH_NEEDED, HEALTH_PRIMARY, NULL, settings_change},
    ORDER("/pause", ACCESS_OPERATE, order_pause),
    ORDER("/resume", ACCESS_OPERATE, order_resume),
    ORDER("/reinitialize", ACCESS_OPERATE, order_reinitialize),
    {"/join", METHOD_POST, ACCESS_OPEN, FRESH_ANY, HEALTH_PRIMARY, NULL, join_ask},
};
// clang-format on

/* Of "http://db1:8008/primary", as a request line may have it (RFC 9112, 3.2.2), the path. */
static const char *path_of(const char *target)
{
    const char *host = strncasecmp(target, "http://", 7) == 0    ? target + 7
                       : strncasecmp(target, "https://", 8) == 0 ? target + 8
                                                                 : NULL;
    if (host == NULL)
        return target;
    const char *path = strchr(host, '/');
    return path != NULL ? path : "/";
}

const struct route *route_find(const char *target, unsigned method)
{
    const char *path = path_of(target);
    const struct route *found = NULL;
    size_t n = strlen(path);
    n -= n > 1 && path[n - 1] == '/';
    for (size_t i = 0; i < sizeof routes / sizeof routes[0]; i++)
        if (strlen(routes[i].path) == n && strncmp(routes[i].path, path, n) == 0 &&
            (found == NULL || (routes[i].methods & method)))
            found = &routes[i];
    return found;
}

static const struct {
    const char *name;
    enum method method;
} methods[] = {{"GET", METHOD_GET},   {"HEAD", METHOD_HEAD},     {"OPTIONS", METHOD_OPTIONS},
               {"POST", METHOD_POST}, {"DELETE", METHOD_DELETE}, {"PATCH", METHOD_PATCH}};

const char *route_allow(char out[static ROUTE_ALLOW_SIZE], const struct route *route)
{
    unsigned all = 0;
    size_t used = 0;
    for (size_t i = 0; i < sizeof routes / sizeof routes[0]; i++)
        all |= strcmp(routes[i].path, route->path) == 0 ? routes[i].methods : 0;
    out[0] = '\0';
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++)
        if (all & methods[i].method)
            used += (size_t)snprintf(out + used, ROUTE_ALLOW_SIZE - used, "%s%s", used ? ", " : "",
                                     methods[i].name);
    return out;
}

unsigned route_method(const char *name)
{
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++)
        if (strcmp(methods[i].name, name) == 0)
            return methods[i].method;
    return 0;
}
