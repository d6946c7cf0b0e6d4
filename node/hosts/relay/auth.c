/* auth.c: see auth.h.  The site keys are sorted by key, then by cluster. */
#include "node/hosts/relay/auth.h"

#include "mesh/io/crypto/keys.h"

enum { ASKED_PER_TURN = 64, PARTS_MAX = 16 };

bool relay_auth_open(struct gate *g)
{
    g->socket = zsock_new_rep("@inproc://zeromq.zap.01");
    return g->socket != NULL;
}

void relay_auth_close(struct gate *g)
{
    zsock_destroy(&g->socket);
    free(g->site_keys);
}

/* ---- the site keys --------------------------------------------------------------------------------------------------------- */

static int compare_keys(const void *a, const void *b)
{
    const struct gate_site_key *x = a, *y = b;
    int keys = memcmp(x->key, y->key, KEY_SIZE);
    return keys ? keys : (int)x->cluster - (int)y->cluster;
}

void relay_auth_set(struct gate *g, uint16_t cluster, const struct gate_site_key *site_keys, int n)
{
    int kept = 0;
    for (int i = 0; i < g->n; i++)
        if (g->site_keys[i].cluster != cluster)
            g->site_keys[kept++] = g->site_keys[i];
    struct gate_site_key *all = realloc(g->site_keys, (size_t)(kept + n + 1) * sizeof *all);
    g->n = kept;
    if (!all)
        return; /* nobody of that cluster is let in */
    for (int i = 0; i < n; i++) {
        all[kept + i] = site_keys[i];
        all[kept + i].cluster = cluster;
    }
    g->site_keys = all;
    g->n = kept + n;
    qsort(all, (size_t)g->n, sizeof *all, compare_keys);
}

static const struct gate_site_key *find_key(const struct gate *g, const uint8_t key[static KEY_SIZE], int *n)
{
    int low = 0, high = g->n;
    while (low < high) {
        int middle = (low + high) / 2;
        if (memcmp(g->site_keys[middle].key, key, KEY_SIZE) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    *n = 0;
    while (low + *n < g->n && memcmp(g->site_keys[low + *n].key, key, KEY_SIZE) == 0)
        ++*n;
    return *n ? &g->site_keys[low] : NULL;
}

const struct gate_site_key *relay_auth_find(const struct gate *g, const char *name, int *n)
{
    uint8_t key[KEY_SIZE];
    *n = 0;
    return name && hex_get(key, sizeof key, name, strlen(name)) ? find_key(g, key, n) : NULL;
}

/* ---- the handshake ------------------------------------------------------------------------------------------------------- */

/* version, request, domain, address, identity, mechanism, key */
static bool is_welcome(const struct gate *g, zmsg_t *request, char name[static GATE_NAME_SIZE])
{
    zframe_t *part[PARTS_MAX] = {zmsg_first(request)};
    int n = 1, site_keys;
    for (; n < PARTS_MAX; n++) {
        part[n] = zmsg_next(request);
        if (!part[n])
            break;
    }

    if (n != 7 || !zframe_streq(part[5], "CURVE") || zframe_size(part[6]) != KEY_SIZE)
        return false;
    hex_put(name, zframe_data(part[6]), KEY_SIZE);
    return find_key(g, zframe_data(part[6]), &site_keys) != NULL;
}

void relay_auth_serve(struct gate *g)
{
    for (int i = 0; i < ASKED_PER_TURN && zsock_events(g->socket) & ZMQ_POLLIN; i++) {
        zmsg_t *request = zmsg_recv(g->socket);
        char name[GATE_NAME_SIZE] = "";
        if (!request)
            return;
        bool welcome = is_welcome(g, request, name);
        zmsg_first(request);
        zframe_t *number = zmsg_next(request);

        /* Until the keys of all clusters are known, a refusal is only temporary: 300 in ZAP. */
        const char *refusal = g->complete ? "400" : "300";
        zsock_send(g->socket, "sfsssz", "1.0", number, welcome ? "200" : refusal,
                   welcome ? "OK" : "unknown key", welcome ? name : "");
        g->refused += !welcome && g->complete;
        zmsg_destroy(&request);
    }
}
