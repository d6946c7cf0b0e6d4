#include "mesh/http/api/answer.h"

#include "mesh/http/api/patroni.h"
#include "mesh/io/system/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool answer_error(struct reply *out, unsigned status, const char *code, const char *fact, const char *detail,
                  const char *hint)
{
    json_t *message = json_string(fact);
    out->status = status;
    out->json = json_pack("{s:{s:s, s:o, s:o, s:o}}", "error", "code", code, "message",
                          message != NULL ? message : json_string("invalid request"), "detail",
                          json_text_or_null(detail), "hint", json_text_or_null(hint));
    return false;
}

void answer_stale(struct http *h, struct reply *out)
{
    answer_error(out, 503, "no_contact", "the pgmesh member behind this HTTP server does not answer",
                 h->snapshot.why, "Check that the member is running on this host, and see its log.");
}

/* ---- fixed texts ---------------------------------------------------------------------------------------------------- */

static const char answer_page_text[] = {
#embed "mesh/http/assets/page.html" suffix(, 0)
};
static const char answer_style_text[] = {
#embed "mesh/http/assets/page.css" suffix(, 0)
};
static const char answer_script_text[] = {
#embed "mesh/http/assets/page.js" suffix(, 0)
};
static const char answer_openapi_text[] = {
#embed "mesh/http/assets/openapi.json" suffix(, 0)
};

void answer_openapi(struct http *h, const struct request *r, struct reply *out)
{
    (void)h, (void)r;
    static const char mark[] = "@VERSION@";
    static char *document;
    const char *at = strstr(answer_openapi_text, mark);
    size_t size = strlen(answer_openapi_text) + sizeof PGMESH_VERSION;
    if (document == NULL && at != NULL && (document = malloc(size)) != NULL)
        snprintf(document, size, "%.*s%s%s", (int)(at - answer_openapi_text), answer_openapi_text,
                 PGMESH_VERSION, at + strlen(mark));
    *out = (struct reply){.status = 200, .text = document != NULL ? document : answer_openapi_text};
}

void answer_style(struct http *h, const struct request *r, struct reply *out)
{
    (void)h, (void)r;
    *out = (struct reply){.status = 200, .text = answer_style_text, .type = "text/css; charset=utf-8"};
}

void answer_script(struct http *h, const struct request *r, struct reply *out)
{
    (void)h, (void)r;
    *out =
        (struct reply){.status = 200, .text = answer_script_text, .type = "text/javascript; charset=utf-8"};
}

void answer_root(struct http *h, const struct request *r, struct reply *out)
{
    if (r->wants_html && r->method != METHOD_OPTIONS)
        *out = (struct reply){.status = 200, .text = answer_page_text, .type = "text/html; charset=utf-8"};
    else if (!r->fresh)
        answer_stale(h, out);
    else
        patroni_health(h, r, out);
}
