/* agent_address.c: see agent_address.h. */
#include "node/agent_address.h"

#include <poll.h>
#include <stdatomic.h>
#include <string.h>

#include "mesh/io/system/workers.h"
#include "node/fence/virtual_address.h"

enum {
    CHECK_EVERY_MS = 1000, /* as often as the guard renews the addresses */
    LASTING_ABSENCES = 3, /* The guard adds them a moment after a promotion, or after a lease has returned. */
    STACK_BYTES = 128 * 1024
};

static struct virtual_addresses addresses;
static atomic_bool is_serving;
static _Atomic enum virtual_address_state state;

static void *check_addresses(void *unused)
{
    for (int absences = 0;; poll(NULL, 0, CHECK_EVERY_MS)) {
        bool has_devices = true, is_absent = false;
        for (const struct virtual_address *a = addresses.of; a < addresses.of + addresses.n; a++) {
            has_devices &= virtual_address_has_link(&addresses, a);
            is_absent |= atomic_load(&is_serving) && !virtual_address_is_held(a);
        }

        if (!is_absent)
            absences = 0;
        else if (absences < LASTING_ABSENCES)
            absences++;

        bool is_usable = has_devices && absences < LASTING_ABSENCES;
        atomic_store(&state, is_usable ? VIRTUAL_ADDRESS_USABLE : VIRTUAL_ADDRESS_UNUSABLE);
    }
    return unused;
}

const char *agent_address_list(const struct config *config)
{
    return strcmp(config->virtual_address, "none") == 0 ? "" : config->virtual_address;
}

bool agent_address_start(const struct config *config)
{
    if (config->virtual_address[0] == '\0')
        atomic_store(&state, VIRTUAL_ADDRESS_NOT_SET);
    if (agent_address_list(config)[0] == '\0')
        return true;

    /* agent_check() has refused an invalid value. */
    virtual_address_read(&addresses, config->virtual_address, config->virtual_address_device);
    return workers_start_without_signals(check_addresses, NULL, STACK_BYTES);
}

enum virtual_address_state agent_address_judge(const struct pg_sample *sample)
{
    atomic_store(&is_serving, sample->phase == PG_PRIMARY && !sample->frozen);
    return atomic_load(&state);
}
