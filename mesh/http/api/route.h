/* route.h: one table: which path is answered by what, how, and who may ask. */
#ifndef PGMESH_MESH_HTTP_API_ROUTE_H
#define PGMESH_MESH_HTTP_API_ROUTE_H

#include "mesh/http/model/health.h"
#include "mesh/http/api/http.h"

enum method {
    METHOD_GET = 1,
    METHOD_HEAD = 2,
    METHOD_OPTIONS = 4,
    METHOD_POST = 8,
    METHOD_DELETE = 16,
    METHOD_PATCH = 32
};
#define METHOD_LOOK (METHOD_GET | METHOD_HEAD | METHOD_OPTIONS)
#define METHOD_CHANGE (METHOD_POST | METHOD_DELETE | METHOD_PATCH)

enum access {
    ACCESS_OPEN,    /* health checks and this program's own description */
    ACCESS_READ,    /* whoever, unless http_read = token: then any token */
    ACCESS_VIEW,    /* any token */
    ACCESS_OPERATE, /* operator or admin; over TLS, or from this host */
    ACCESS_ADMIN    /* admin; likewise */
};

enum freshness {
    FRESH_ANY,    /* says nothing of the cluster */
    FRESH_NEEDED, /* the member's word of this moment, or 503 */
    FRESH_TRIED,  /* of this moment if it can be had; what is said then tells that it cannot */
    FRESH_PARAMETERS /* needed, and with it the parameters of the whole cluster */
};

struct request {
    unsigned method; /* one of enum method */
    enum health_check check; /* the route's */
    struct health_limits limits;
    struct json_t *tags; /* that a health check asks for, by name; NULL: none */
    bool wants_html;
    const struct token *user; /* NULL: none was shown, or one that is nobody's */
    const char *peer;         /* address, for the log */
    bool fresh;               /* the snapshot is of this moment (enum freshness) */
    struct json_t *body;      /* an object, empty when there was none; NULL where it is only looked */
    instant now;
};

/* `json` (a reference that is taken) or `text` (not freed: a constant) or `own` (freed). */
struct reply {
    unsigned status;
    struct json_t *json;
    const char *text;
    char *own;
    const char *type; /* NULL: JSON */
};

typedef void route_answer(struct http *h, const struct request *r, struct reply *out);
/* Begins what takes its time; the reply comes by order.h, patroni_config.c or join.h.  true: under way; false: `out` says why not. */
typedef bool route_order(struct http *h, const struct request *r, struct reply *out);

struct route {
    const char *path;
    unsigned methods;
    enum access access;
    enum freshness fresh;
    enum health_check check;
    route_answer *answer;
    route_order *order;
};

/* By the target of a request line without its query: a path, with or without a slash at its end, or a whole address.  Of a path
 * that takes that method otherwise, what it does take; NULL: there is none. */
const struct route *route_find(const char *target, unsigned method);
/* What the route's path takes, as the header Allow has it. */
enum { ROUTE_ALLOW_SIZE = 64 };
const char *route_allow(char out[static ROUTE_ALLOW_SIZE], const struct route *route);
/* One of enum method, 0: none that we know. */
unsigned route_method(const char *name);

#endif
