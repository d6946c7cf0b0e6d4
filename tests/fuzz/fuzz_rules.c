/* The packets in which members exchange a long list of pg_hba rules.  The input is a series of packets, each after
 * two bytes with its length.  The member is fetching RULES, and must store nothing else under their hash. */
#include "mesh/core/state/core_state.h"
#include "mesh/io/crypto/keys.h"
#include "mesh/io/lists/list_exchange.h"
#include "mesh/io/util/clock.h"
#include "tests/fuzz/support/temporary.h"

#include <stdio.h>
#include <string.h>

static const char RULES[] = "host all all all scram-sha-256\n";
static struct folder folder;
static struct core core;

/* This takes the place of the transport, and sends nothing. */
void transport_send(struct transport *t, member_id to, const uint8_t *bytes, size_t n, instant now)
{
    (void)t, (void)to, (void)now;
    assert(n <= FRAME_MAX && list_exchange_is_packet(&(struct packet){.bytes = bytes, .len = n}));
}

/* The copy has exactly the packet's size, so that the sanitizer sees a read past its end. */
static void hear_packet(struct list_exchange *x, const uint8_t *data, size_t n)
{
    uint8_t *copy = malloc(n ? n : 1);
    assert(copy);
    const struct packet p = {.from = 2, .bytes = memcpy(copy, data, n), .len = n};
    const struct list_member member = {.folder = &folder, .core = &core};
    struct list_task task = {0};
    if (list_exchange_is_packet(&p))
        list_exchange_hear(x, &member, &p, &task, clock_now());
    if (task.kind != LIST_NO_TASK && list_task_prepare(&task, &folder.roster)) {
        list_task_run(&task, folder.config.state_dir);
        list_exchange_finish(x, &member, &task, clock_now());
    }
    if (task.is_done) {
        char *stored = list_store_read(folder.config.state_dir, x->fetched.hash);
        assert(stored && strcmp(stored, RULES) == 0);
        free(stored);
    }
    assert(x->fetched.have <= x->fetched.length && x->fetched.length < HBA_LIST_SIZE);
    list_task_clear(&task);
    free(copy);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct list_exchange x = {.fetching = true};
    keys_begin();
    snprintf(folder.config.state_dir, sizeof folder.config.state_dir, "%s", temporary_open());
    sign_hash(x.fetched.hash, RULES, strlen(RULES));
    for (size_t at = 0, n; at + 2 <= size; at += 2 + n) {
        n = (size_t)data[at] << 8 | data[at + 1];
        n = n < size - at - 2 ? n : size - at - 2;
        hear_packet(&x, data + at + 2, n);
    }
    list_exchange_clear(&x);
    return 0;
}
