/* client_roster.c: reads a member's roster, adds to it, and waits until the other members have it (client.h). */
#include <poll.h>
#include <string.h>

#include "mesh/cli/common/client.h"
#include "mesh/io/cluster/roster.h"
#include "mesh/io/system/json_fields.h"

int client_roster(struct client *c, struct roster *roster, struct cluster *cluster)
{
    struct problem problem = {0};
    json_auto_t *got = NULL;
    int news = 0;
    if (c->recorded != NULL)
        return EXIT_OK;
    int code = client_ask_any(c, json_pack("{s:s}", "command", "roster"), &got);
    const char *lines = FIELD_TEXT(got, roster);
    if (code == EXIT_OK && *lines != '\0' &&
        !roster_merge(roster, cluster, lines, strlen(lines), "the member's roster", &news, &problem))
        code = output_problem(&c->x->out, EXIT_REFUSED, &problem);
    return code;
}

int client_roster_add(struct client *c, const char *lines)
{
    json_auto_t *answer = NULL;
    return client_ask(c, json_pack("{s:s,s:s}", "command", "roster", "line", lines), &answer);
}

int client_roster_await(struct client *c, json_t **answer)
{
    enum { TRIES = 200, PAUSE_MS = 50 };
    size_t awaited = 0;
    *answer = NULL;
    for (int i = 0; i < TRIES; i++) {
        json_decref(*answer);
        int code = client_ask(c, json_pack("{s:s}", "command", "roster"), answer);
        if (code != EXIT_OK)
            return code;

        const json_t *behind = FIELD(*answer, behind);
        bool reachable = false;
        for (size_t k = 0; k < json_array_size(behind); k++)
            reachable = reachable || FIELD_FLAG(json_array_get(behind, k), reachable);
        /* A member that is behind and misses a few heartbeats is still waited for. */
        if (reachable)
            awaited = json_array_size(behind);
        else if (awaited == 0 || json_array_size(behind) < awaited)
            break;
        poll(NULL, 0, PAUSE_MS);
    }
    return EXIT_OK;
}

void client_roster_spread(struct client *c)
{
    json_auto_t *answer = NULL;
    bool was_quiet = c->x->out.quiet;

    c->x->out.quiet = true;
    client_roster_await(c, &answer);
    c->x->out.quiet = was_quiet;
}
