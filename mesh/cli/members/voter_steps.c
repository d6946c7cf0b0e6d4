/* voter_steps.c: see voter_steps.h. */
#include "mesh/cli/members/voter_steps.h"

#include "mesh/io/system/json_fields.h"
#include "mesh/wire/wire_hosts.h"
#include "policy/reform.h"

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

static void add_to_chain(const struct order *o, const struct step *step, void *arg)
{
    struct voter_chain *chain = arg;
    const struct record *last = chain->n > 0 ? &chain->steps[chain->n - 1].record : &o->cluster.first;

    if (ballot_cmp(step->ballot, chain->through) > 0)
        return;
    if (ballot_reforms(step->ballot))
        chain->n = 0;
    else if (voters_same(&last->voters, &step->record.voters))
        return;

    if (chain->n == CHAIN_MAX) {
        int oldest = ballot_reforms(chain->steps[0].ballot);
        chain->n--;
        memmove(chain->steps + oldest, chain->steps + oldest + 1, (size_t)(chain->n - oldest) * sizeof *step);
    }
    chain->steps[chain->n++] = *step;
}

int voter_steps_collect(struct order *o, struct ballot through, struct voter_chain *chain)
{
    chain->through = through;
    chain->n = 0;
    return voter_steps_visit(o, add_to_chain, chain);
}
