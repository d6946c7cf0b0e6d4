/* voter_steps.c: see voter_steps.h. */
#include "mesh/cli/members/voter_steps.h"

#include "mesh/io/system/json_fields.h"
#include "mesh/wire/wire_hosts.h"

#include <string.h>

/* This only ends the conversation with a member that keeps promising more. */
enum { REQUESTS_MAX = 1000 };

static int fetch_steps(struct order *o, struct ballot above, struct hosts_news *news)
{
    static uint8_t bytes[HOSTS_MESSAGE_MAX];
    json_auto_t *answer = NULL;
    json_t *request =
        json_pack("{s:s, s:{s:I, s:s, s:i}}", "command", "follow", "ballot", "round", (json_int_t)above.round,
                  "nonce", text("%016llx", (unsigned long long)above.nonce), "member", above.member);
    int code = client_ask(&o->client, request, &answer);
    const char *hex = FIELD_TEXT(answer, news);
    size_t n = strlen(hex) / 2;
    if (code == EXIT_OK &&
        (n > sizeof bytes || !hex_get(bytes, n, hex, strlen(hex)) || !wire_get_hosts_news(news, bytes, n)))
        code = output_fail(&o->x->out, EXIT_REFUSED,
                           "could not read the history of voter changes from the member", NULL,
                           "Check that the member runs the same pgmesh version as this command.");
    return code;
}

int voter_steps_visit(struct order *o,
                      void (*visit)(const struct order *o, const struct step *step, void *arg), void *arg)
{
    static struct hosts_news news;
    struct ballot above = {0};

    for (int i = 0; i < REQUESTS_MAX; i++) {
        int code = fetch_steps(o, above, &news);
        if (code != EXIT_OK)
            return code;

        for (int k = 0; k < news.n_steps; k++) {
            above = news.steps[k].ballot;
            visit(o, &news.steps[k], arg);
        }
        if (!news.more && news.n_steps < NEWS_STEPS_MAX)
            break;
    }
    return EXIT_OK;
}
