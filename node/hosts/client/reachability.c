/* reachability.c: see reachability.h.  Questions and answers travel over the actor's pipe as pointers; whoever takes one frees it. */
#include "node/hosts/client/reachability.h"

#include "node/hosts/client/sock_diag.h"

#include <netdb.h>

/* Looks are seconds apart, because each makes the kernel walk its whole table of connections. */
enum { LOOK_MS = 2000, NAMES_MS = 60000, PLACES_EACH = 4 };

struct question {
    uint32_t number;
    int n;
    struct address at[];
};
struct found {
    uint32_t number;
    int n;
    uint8_t contacts[HOST_CLUSTERS_MAX];
};

/* The actor's own. */
struct reachability_probe {
    struct question *question; /* NULL: none yet */
    int n_places;
    uint16_t of[HOST_CLUSTERS_MAX * PLACES_EACH]; /* the cluster that a place belongs to */
    struct diag_place places[HOST_CLUSTERS_MAX * PLACES_EACH];
    uint8_t told[HOST_CLUSTERS_MAX];
    bool anew; /* nothing was told since the question */
    int64_t named_ms;
};

static void add_place(struct reachability_probe *k, int cluster, const struct sockaddr *a)
{
    struct diag_place *p = &k->places[k->n_places];
    memset(p, 0, sizeof *p);
    p->port = k->question->at[cluster].port;
    if (a->sa_family == AF_INET6) {
        p->ip = ((const struct sockaddr_in6 *)a)->sin6_addr;
    } else if (a->sa_family == AF_INET) {
        p->ip.s6_addr[10] = p->ip.s6_addr[11] = 0xff;
        memcpy(&p->ip.s6_addr[12], &((const struct sockaddr_in *)a)->sin_addr, 4);
    } else {
        return;
    }
    k->of[k->n_places++] = (uint16_t)cluster;
}

/* Most are numbers already, and ask nobody. */
static void find_places(struct reachability_probe *k)
{
    static const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    k->n_places = 0;
    for (int i = 0; i < k->question->n; i++) {
        struct addrinfo *found = NULL;
        const char *host = k->question->at[i].host;
        if (!host[0] || getaddrinfo(host, NULL, &hints, &found) != 0)
            continue;
        int of_this = 0;
        for (const struct addrinfo *a = found; a && of_this < PLACES_EACH; a = a->ai_next, of_this++)
            add_place(k, i, a->ai_addr);
        freeaddrinfo(found);
    }
    k->named_ms = zclock_mono();
}

/* Of several addresses of one primary the worst that is open counts. */
static void check_primaries(struct reachability_probe *k, zsock_t *pipe)
{
    struct found *f = zmalloc(sizeof *f);
    if (zclock_mono() - k->named_ms > NAMES_MS)
        find_places(k);
    sock_diag_look(k->places, k->n_places);
    for (int i = 0; i < k->n_places; i++)
        f->contacts[k->of[i]] =
            (uint8_t)contact_sum((enum host_contact)f->contacts[k->of[i]], k->places[i].contact);

    if (!k->anew && memcmp(f->contacts, k->told, sizeof k->told) == 0) {
        free(f);
        return;
    }

    memcpy(k->told, f->contacts, sizeof k->told);
    k->anew = false;
    f->number = k->question->number;
    f->n = k->question->n;
    zsock_send(pipe, "p", f);
}

static void run_checker(zsock_t *pipe, void *arg)
{
    struct reachability_probe *k = zmalloc(sizeof *k);
    zpoller_t *poller = zpoller_new(pipe, NULL);
    int64_t due = 0;
    (void)arg;
    zsock_signal(pipe, 0);

    for (;;) {
        int64_t left = due - zclock_mono();
        int wait_ms = left > 0 ? (int)left : 0;
        bool idle = !k->question || k->question->n == 0;
        if (zpoller_wait(poller, idle ? -1 : wait_ms)) {
            struct question *q;
            if (zsock_recv(pipe, "p", &q) != 0) /* "$TERM" is no pointer */
                break;
            free(k->question);
            k->question = q;
            k->anew = true;
            find_places(k);
        } else if (zpoller_terminated(poller)) {
            break;
        }

        if (k->question)
            check_primaries(k, pipe);
        due = zclock_mono() + LOOK_MS;
    }

    zpoller_destroy(&poller);
    free(k->question);
    free(k);
}

void reachability_open(struct reach *r)
{
    r->actor = zactor_new(run_checker, NULL);
}

void reachability_close(struct reach *r)
{
    uint8_t contacts[HOST_CLUSTERS_MAX];
    while (r->actor && reachability_take(r, contacts) > 0) {
    }
    zactor_destroy(&r->actor);
}

void reachability_ask(struct reach *r, const struct address *primaries, int n)
{
    struct question *q = zmalloc(sizeof *q + (size_t)n * sizeof q->at[0]);
    q->number = ++r->number;
    q->n = n;
    memcpy(q->at, primaries, (size_t)n * sizeof q->at[0]);
    zsock_send(r->actor, "p", q);
}

int reachability_take(struct reach *r, uint8_t contacts[static HOST_CLUSTERS_MAX])
{
    int n = 0;
    while (n == 0 && zsock_events(r->actor) & ZMQ_POLLIN) {
        struct found *f;
        if (zsock_recv(r->actor, "p", &f) != 0)
            break;
        if (f->number == r->number) {
            n = f->n;
            memcpy(contacts, f->contacts, sizeof f->contacts);
        }
        free(f);
    }
    return n;
}
