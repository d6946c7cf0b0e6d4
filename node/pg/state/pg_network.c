#include "node/pg/state/pg_network.h"

#include <string.h>

#include "node/pg/state/hand_state.h"
#include "node/connect/pg_tls.h"
#include "node/connect/port_test.h"

enum { LEAD_MS = 300 /* head start of the preferred address */, GIVE_UP_MS = 1000, TURN_MS = 50 };

unsigned pg_network_find(struct hand *h, const struct hand_member *to, unsigned preferred)
{
    struct port_test first, second;
    unsigned way = preferred;

    if (!pg_network_is_choice(to))
        return 0;
    port_test_begin(&first, to, hand_member_at(to, preferred));
    port_test_begin(&second, to, hand_member_at(to, !preferred));

    while (!atomic_load(&h->closing) && !atomic_load(&h->interrupt)) {
        bool is_over = port_test_poll(&first, TURN_MS);
        int64_t ms = hand_ms_since(first.began);

        if (first.result == CONNECT_OK)
            break;
        port_test_poll(&second, is_over ? TURN_MS : 0);
        if (second.result == CONNECT_OK && (is_over || ms >= LEAD_MS))
            way = !preferred;
        if (way != preferred || ms >= GIVE_UP_MS || (is_over && !second.is_pending))
            break;
    }

    port_test_cancel(&first);
    port_test_cancel(&second);
    return way;
}

bool pg_network_is(const struct hand *h, const struct hand_member *m, unsigned way, const char *host,
                   uint64_t port)
{
    char name[ADDRESS_HOST_SIZE];
    const struct address *at = hand_member_at(m, way);
    if (!at->host[0] || at->port != port)
        return false;
    pg_tls_name(name, h->config, m->name, at->host);
    return strcmp(host, at->host) == 0 || strcmp(host, hand_member_dial(m, at->host)) == 0 ||
           (h->config->pg_tls == CONFIG_TLS_VERIFY && strcmp(host, name) == 0);
}

const struct address *pg_network_address(struct hand *h, const struct hand_member *to)
{
    return hand_member_at(to, pg_network_find(h, to, 0));
}
