/* list.c: see list.h. */
#include "node/hosts/relay/list.h"

#include "mesh/io/system/json.h"

#include <string.h>

enum { HOSTS_AT_ONCE = 20 };

static const char *const contacts[CONTACT_END] = {"none", "connected", "connecting", "stalled"};

/* CONTACT_END: any, or none of these words. */
static enum host_contact contact_of(const char *word)
{
    int i = 0;
    while (i < CONTACT_END && strcmp(contacts[i], word) != 0)
        i++;
    return (enum host_contact)i;
}

static json_t *host_json(const struct relay_host_seen *h)
{
    static const char *const poolers[] = {"none", "open", "held"};
    return json_pack("{s:s, s:s, s:s, s:s, s:I}", "name", h->name, "site", h->site, "state",
                     contacts[evidence_contact(h->evidence)], "pooler",
                     poolers[evidence_pooler(h->evidence) % 3], "heard_ms", (json_int_t)h->silent_ms);
}

json_t *list_answer(const struct relay *r, int cluster, const json_t *request, instant now)
{
    struct relay_host_seen seen[HOSTS_AT_ONCE];
    const char *state = json_text(request, "state");
    long long after = json_number(request, "after", 0);
    uint32_t at = (uint32_t)(after < 0 ? 0 : after);
    if (strcmp(json_text(request, "command"), "hosts") != 0)
        return json_pack("{s:s, s:s}", "error", "unknown command", "hint",
                         "A relay supports only the request \"hosts\".");
    if (state[0] && contact_of(state) == CONTACT_END)
        return json_pack("{s:s}", "error", "invalid host state");
    int n =
        relay_list(r, cluster, json_text(request, "site"), contact_of(state), &at, seen, HOSTS_AT_ONCE, now);
    json_t *hosts = json_array();
    for (int i = 0; i < n; i++)
        json_array_append_new(hosts, host_json(&seen[i]));
    return json_pack("{s:o, s:I}", "hosts", hosts, "next", (json_int_t)at);
}
