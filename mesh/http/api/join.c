#include "mesh/http/api/join.h"

#include "mesh/http/api/answer.h"
#include "mesh/http/api/gate.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/log.h"

#include <stdlib.h>
#include <string.h>

enum { HEX_DIGITS = 2 * HASH_SIZE };

struct join {
    struct http *http;
    join_told *told;
    void *arg;
    bool asking; /* the one question that the member has */
    struct gate gate;
    char peer[64];
};

bool join_open(struct http *h, join_told *told, void *arg)
{
    struct join *j = h->join = calloc(1, sizeof *j);
    if (j == NULL)
        return false;
    j->http = h;
    j->told = told;
    j->arg = arg;
    return true;
}

/* ---- the member's answer ---------------------------------------------------------------------------------------------- */

static const struct refusal {
    const char *reason, *code, *fact, *hint;
    unsigned status;
} refusals[] = {
    {"unknown", "not_found", "there is no invitation for this token",
     "A token is valid only on the member that created the invitation, and only until it expires.", 404},
    {"ended", "ended", "the invitation has expired", "Ask your administrator to invite this host again, "
                                                     "under another member name.", 410},
    {"used", "used", "the token has already been used",
     "If you did not use it, it may have been stolen. Ask your administrator to revoke that member at once.",
     410},
    {"recalled", "recalled", "the invitation was withdrawn",
     "Contact the administrator who invited this host.", 410},
    {"malformed", "usage", "\"claim\" and \"taker\" must each be 64 hex digits",
     "Use \"pgmesh join\" to send this request.", 400},
};

static unsigned answer_refused(struct http *h, const json_t *answer, struct reply *out)
{
    const char *reason = FIELD_TEXT(answer, reason);
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        const struct refusal *r = &refusals[i];
        if (strcmp(reason, r->reason) != 0)
            continue;
        h->counters.joins_unknown += r->status == 404;
        h->counters.joins_used += strcmp(reason, "used") == 0;
        h->counters.joins_ended += r->status == 410 && strcmp(reason, "used") != 0;
        answer_error(out, r->status, r->code, r->fact, NULL, r->hint);
        return r->status;
    }
    answer_error(out, 503, "no_contact", "the member could not process the request",
                 FIELD_TEXT(answer, error), "Try again in a moment, and see the member's log.");
    return 503;
}

static bool take(void *arg, json_t *answer, const char *why)
{
    struct join *j = arg;
    struct http *h = j->http;
    struct reply reply = {.status = 200};
    const char *closed = FIELD_TEXT(answer, closed), *name = FIELD_TEXT(answer, name);
    j->asking = false;
    if (answer == NULL) {
        answer_error(&reply, 503, "no_contact", "the member that handles join requests does not answer", why,
                     "Try again in a moment.");
    } else if (*closed == '\0') {
        unsigned status = answer_refused(h, answer, &reply);
        if (status == 410)
            log_event(LOG_LEVEL_WARNING, "http-join", "%s: refused: %s", j->peer, FIELD_TEXT(answer, error));
    } else {
        h->counters.joins++;
        log_event(LOG_LEVEL_INFO, "http-join", "%s: sent the encrypted member directory of \"%s\" to the "
                                               "joining host", j->peer, name);
        reply.json = json_pack("{s:s, s:s, s:s}", "cluster", FIELD_TEXT(answer, cluster), "member", name,
                               "closed", closed);
    }
    j->told(j->arg, &reply);
    return true;
}

/* ---- the question ----------------------------------------------------------------------------------------------------- */

static bool is_hex(const json_t *body, const char *key)
{
    const char *text = json_text(body, key);
    return strlen(text) == HEX_DIGITS && strspn(text, "0123456789abcdefABCDEF") == HEX_DIGITS;
}

bool join_ask(struct http *h, const struct request *r, struct reply *out)
{
    struct join *j = h->join;
    if (!is_hex(r->body, "claim") || !is_hex(r->body, "taker")) {
        h->counters.malformed++;
        return answer_error(out, 400, "usage", "\"claim\" and \"taker\" must each be 64 hex digits", NULL,
                            "Use \"pgmesh join\" to send this request.");
    }
    if (!gate_admit(&j->gate, r->peer, r->now)) {
        h->counters.joins_limited++;
        return answer_error(out, 429, "too_many", "too many requests from this address", NULL,
                            "Try again in a few seconds.");
    }
    json_t *request =
        json_pack("{s:s, s:s, s:s, s:s}", "command", "invite", "claim", FIELD_TEXT(r->body, claim), "taker",
                  FIELD_TEXT(r->body, taker), "from", r->peer);
    if (j->asking || request == NULL) {
        json_decref(request);
    } else if (member_ask(h->line, request, JOIN_TIMEOUT_MS, take, j, r->now)) {
        j->asking = true;
        snprintf(j->peer, sizeof j->peer, "%s", r->peer);
        return true;
    }
    return answer_error(out, 503, "no_contact", "the member is busy", "Another host is joining.",
                        "Try again in a moment.");
}
