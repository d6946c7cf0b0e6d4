#include "mesh/http/exchange.h"

#include "mesh/http/api/answer.h"
#include "mesh/http/model/client_cert.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/units.h"

#include <jansson.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

/* ---- who may ----------------------------------------------------------------------------------------------------------- */

static const char *header_of(const struct exchange *x, const char *name)
{
    return MHD_lookup_connection_value(x->connection, MHD_HEADER_KIND, name);
}

/* Who shows a client certificate that counts; NULL, and perhaps why it does not. */
static const struct token *by_certificate(struct exchange *x, const char **why)
{
    struct http *h = x->server->http;
    char name[NAME_SIZE];
    const union MHD_ConnectionInfo *tls =
        h->client_certificates ? MHD_get_connection_info(x->connection, MHD_CONNECTION_INFO_GNUTLS_SESSION)
                               : NULL;
    enum client_cert shown = tls != NULL && tls->tls_session != NULL
                                 ? client_cert_look(tls->tls_session, name, why)
                                 : CLIENT_CERT_NONE;
    const struct token *user = shown == CLIENT_CERT_GOOD ? token_of_certificate(&h->tokens, name) : NULL;
    if (shown == CLIENT_CERT_GOOD && user == NULL)
        *why = "the certificate's name is not listed in http_tokens";
    h->counters.refused_token += *why != NULL;
    return user;
}

/* A token says more than a certificate: it is shown on purpose.  `why` says what is wrong with what was shown. */
static void find_user(struct exchange *x, const char **why)
{
    const char *header = header_of(x, "Authorization"), *token = token_of_header(header);
    if (header == NULL) {
        x->request.user = by_certificate(x, why);
        return;
    }
    x->request.user = token != NULL ? token_find(&x->server->http->tokens, token) : NULL;
    x->server->http->counters.refused_token += x->request.user == NULL;
}

static bool refuse_token(struct exchange *x, const char *what)
{
    if (x->request.method & METHOD_CHANGE)
        log_event(LOG_LEVEL_WARNING, "http-refused", "%s %s from %s: %s",
                  x->request.method == METHOD_POST     ? "POST"
                  : x->request.method == METHOD_DELETE ? "DELETE"
                                                       : "PATCH",
                  x->route->path, x->peer, what);
    return answer_error(&x->reply, 401, "unauthorized", what,
                        x->server->http->client_certificates
                            ? "The header \"Authorization: Bearer TOKEN\" or a client certificate is required."
                            : "The header \"Authorization: Bearer TOKEN\" is required.",
                        "Create a token with \"pgmesh-http --make-token NAME:ROLE\", and add it to the http_tokens "
                        "file.");
}

/* A browser shows its certificate whatever page makes it ask; it always says that one did. */
static bool by_a_page(const struct exchange *x)
{
    return x->request.user != NULL && x->request.user->certificate && (x->request.method & METHOD_CHANGE) &&
           (header_of(x, "Origin") != NULL || header_of(x, "Sec-Fetch-Site") != NULL);
}

static bool refuse_role(struct exchange *x, const char *fact, const char *detail, const char *hint)
{
    x->server->http->counters.refused_role++;
    return answer_error(&x->reply, 403, "permission", fact, detail, hint);
}

/* `why`: what is wrong with what was shown, or NULL. */
static bool may(struct exchange *x, const char *why)
{
    static const enum token_role least[] = {[ACCESS_OPEN] = TOKEN_NOBODY,
                                            [ACCESS_READ] = TOKEN_NOBODY,
                                            [ACCESS_VIEW] = TOKEN_VIEWER,
                                            [ACCESS_OPERATE] = TOKEN_OPERATOR,
                                            [ACCESS_ADMIN] = TOKEN_ADMIN};
    struct http *h = x->server->http;
    enum access access = x->route->access;
    if (access == ACCESS_READ && h->config->http_read == CONFIG_HTTP_READ_TOKEN)
        access = ACCESS_VIEW;
    enum token_role role = x->request.user != NULL ? x->request.user->role : TOKEN_NOBODY;
    if (least[access] == TOKEN_NOBODY)
        return true;
    if (!h->tls && !x->local)
        return refuse_role(x, "tokens are accepted only over TLS or from this host",
                           "This request came from another host over an unencrypted connection.",
                           "Set http_tls_cert and http_tls_key in node.conf, and connect with https.");
    if (role == TOKEN_NOBODY)
        return refuse_token(x, why != NULL ? why : "the request has no valid token");
    if (by_a_page(x))
        return refuse_role(x, "commands from a browser cannot be authenticated with a client certificate",
                           "Another website could send commands in your name.",
                           "Use a token, or a client other than a browser.");
    if (role >= least[access])
        return true;
    log_event(LOG_LEVEL_WARNING, "http-refused", "%s from %s: permission denied for user \"%s\" with role "
                                                 "%s", x->route->path,
              x->peer, x->request.user->name, token_role_name(role));
    return refuse_role(x,
                       x->request.user->certificate ? "this certificate's role does not permit the request"
                                                    : "this token's role does not permit the request",
                       token_role_name(role), "The role is set in the http_tokens file, and \"detail\" shows "
                                              "yours. Ask for a role with more privileges.");
}

/* ---- what is asked ----------------------------------------------------------------------------------------------------- */

static bool bad_request(struct exchange *x, const char *fact, const char *detail, const char *hint)
{
    x->server->http->counters.malformed++;
    return answer_error(&x->reply, 400, "usage", fact, detail, hint);
}

static int replication_of(const char *value)
{
    return value == NULL                               ? REPLICATION_OTHER
           : strcmp(value, "streaming") == 0           ? REPLICATION_STREAMING
           : strcmp(value, "in archive recovery") == 0 ? REPLICATION_ARCHIVE
                                                       : REPLICATION_OTHER;
}

/* Limits and tags, as Patroni has them; what it does not know it passes over, and so do we. */
static enum MHD_Result take_argument(void *arg, enum MHD_ValueKind kind, const char *key, const char *value)
{
    struct exchange *x = arg;
    struct health_limits *l = &x->request.limits;
    (void)kind;
    if (strcmp(key, "lag") == 0 || strcmp(key, "lag_ms") == 0) {
        bool time = key[3] != '\0';
        long long n = value == NULL ? -1 : time ? units_ms(value, 1) : units_bytes(value, 1);
        *(time ? &l->lag_ms : &l->lag_bytes) = n;
        if (n < 0)
            bad_request(x, "invalid lag limit", value,
                        "Use a size such as lag=10MB (kB, MB, GB), or a time such as lag_ms=500 or "
                        "lag_ms=2s.");
    } else if (strcmp(key, "replication_state") == 0) {
        l->replication = replication_of(value);
    } else if (strcmp(key, "mode") == 0) {
        l->received = value != NULL && strcmp(value, "write") == 0;
    } else if (strcmp(key, "whole") == 0) {
        l->whole = true;
    } else if (strncmp(key, "tag_", 4) == 0) {
        if (x->request.tags == NULL)
            x->request.tags = json_object();
        if (json_object_get(x->request.tags, key + 4) == NULL)
            json_object_set_new(x->request.tags, key + 4, json_text_or_null(value));
    } else if (strcasestr(key, "token") != NULL || strcasecmp(key, "authorization") == 0) {
        bad_request(x, "a token must not be sent in the URL",
                    "URLs are often logged, so replace this token.",
                    "Send the header \"Authorization: Bearer TOKEN\".");
    }
    return x->reply.status == 0 ? MHD_YES : MHD_NO;
}

static bool read_body(struct exchange *x)
{
    json_error_t error;
    x->body[x->body_len] = '\0';
    size_t n = strspn(x->body, " \t\r\n");
    if (x->discarded > 0) {
        x->server->http->counters.too_large++;
        return answer_error(&x->reply, 413, "usage", "the request body is too long", NULL,
                            "No request needs more than a few hundred bytes.");
    }
    if (!(x->request.method & METHOD_CHANGE))
        return true;
    x->request.body =
        n >= x->body_len ? json_object() : json_loadb(x->body, x->body_len, JSON_REJECT_DUPLICATES, &error);
    if (json_is_object(x->request.body))
        return true;
    return bad_request(x, "the request body is not a JSON object", NULL,
                       "An example is {\"candidate\": \"db2\"}. See /openapi.json for details.");
}

bool exchange_judge(struct exchange *x)
{
    struct http *h = x->server->http;
    if (x->route == NULL) {
        h->counters.not_found++;
        return answer_error(&x->reply, 404, "not_found", "unknown path", NULL,
                            "/openapi.json lists the available paths.");
    }
    if ((x->route->methods & x->request.method) == 0) {
        char allow[ROUTE_ALLOW_SIZE], hint[ROUTE_ALLOW_SIZE + 16];
        snprintf(hint, sizeof hint, "Allowed methods: %s.", route_allow(allow, x->route));
        return answer_error(&x->reply, 405, "usage", "this method is not allowed for this path", NULL, hint);
    }
    const char *why = NULL;
    find_user(x, &why);
    return may(x, why) && read_body(x) &&
           MHD_get_connection_values(x->connection, MHD_GET_ARGUMENT_KIND, take_argument, x) >= 0 &&
           x->reply.status == 0;
}

static bool is_loopback(const struct sockaddr *a)
{
    const uint8_t *six = ((const struct sockaddr_in6 *)(const void *)a)->sin6_addr.s6_addr;
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
    if (a->sa_family == AF_INET)
        return (ntohl(((const struct sockaddr_in *)(const void *)a)->sin_addr.s_addr) >> 24) == 127;
    return a->sa_family == AF_INET6 && (memcmp(six, in6addr_loopback.s6_addr, 16) == 0 ||
                                        (memcmp(six, mapped, 12) == 0 && six[12] == 127));
}

static bool same_address(const struct sockaddr *a, const struct sockaddr *b)
{
    if (a->sa_family == AF_INET && b->sa_family == AF_INET)
        return ((const struct sockaddr_in *)(const void *)a)->sin_addr.s_addr ==
               ((const struct sockaddr_in *)(const void *)b)->sin_addr.s_addr;
    return a->sa_family == AF_INET6 && b->sa_family == AF_INET6 &&
           memcmp(&((const struct sockaddr_in6 *)(const void *)a)->sin6_addr,
                  &((const struct sockaddr_in6 *)(const void *)b)->sin6_addr, sizeof(struct in6_addr)) == 0;
}

/* A connection between one address and itself never left the host: the kernel takes no such packet from outside. */
bool exchange_is_local(const struct sockaddr *peer, int fd)
{
    struct sockaddr_storage own;
    socklen_t size = sizeof own;
    return is_loopback(peer) || (getsockname(fd, (struct sockaddr *)&own, &size) == 0 &&
                                 same_address(peer, (const struct sockaddr *)&own));
}
