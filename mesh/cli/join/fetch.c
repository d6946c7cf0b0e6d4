/* fetch.c: see fetch.h. */
#include "mesh/cli/join/fetch.h"

#include "mesh/io/system/run.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ARGUMENTS_MAX = 24, NOT_FOUND = 127 };

/* The answer's body, then a line with its status. */
static int judge(const struct run *r, const char *url, struct problem *err)
{
    char *last = strrchr(r->output.at, '\n');
    int code = last != NULL ? atoi(last + 1) : 0;
    if (r->status == NOT_FOUND) {
        problem_fact(err, "the program curl is not installed");
        problem_hint(
            err,
            "Install it (apt-get install curl), or create this host's member directory with \"pgmesh member "
            "add\" and copy it to this host.");
        return FETCH_IMPOSSIBLE;
    }
    if (r->status != 0 || r->output.lost > 0 || code < 100) {
        problem_fact(err, "could not connect to %s", url);
        if (r->errors.n > 0)
            problem_detail(err, "%.*s", (int)strcspn(r->errors.at, "\n"), r->errors.at);
        problem_hint(
            err,
            "pgmesh-http must be running on the host of the member that stores the invitation, and "
            "must listen on an address that this host can reach (http_listen).");
        return 0;
    }
    *last = '\0';
    return code;
}

/* curl's own configuration is not read (-q), redirections are not followed, and nothing but HTTP is spoken.  A member is a host of
 * the same cluster: a company's proxy in root's environment does not lead to it, and must not see the claim. */
int fetch_post(const struct fetch *f, const char *body, char **answer, struct problem *err)
{
    char most[16], said[FETCH_BODY_MAX];
    const char *args[ARGUMENTS_MAX] = {"-q",
                                       "-sS",
                                       "-g",
                                       "--proto",
                                       "=http,https",
                                       "--noproxy",
                                       "*",
                                       "-H",
                                       "Content-Type: application/json",
                                       "--data-binary",
                                       "@-",
                                       "-w",
                                       "\n%{http_code}",
                                       "--max-time",
                                       most};
    int n = 15;
    snprintf(most, sizeof most, "%u", f->timeout_s);
    if (f->ca_file != NULL) {
        args[n++] = "--cacert";
        args[n++] = f->ca_file;
    }
    args[n++] = "--";
    args[n++] = f->url;
    char *text = malloc(FETCH_MAX);
    *answer = NULL;
    if (text == NULL) {
        problem_fact(err, "out of memory");
        return 0;
    }
    struct run r = {.program = "curl",
                    .args = args,
                    .input = body,
                    .output = {.at = text, .size = FETCH_MAX},
                    .errors = {.at = said, .size = sizeof said}};
    run_program(&r);
    int code = judge(&r, f->url, err);
    if (code <= 0)
        free(text);
    else
        *answer = text;
    return code;
}
