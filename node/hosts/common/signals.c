/* signals.c: see signals.h. */
#include "node/hosts/common/signals.h"

#include "mesh/io/system/reexec.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/process.h"

#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

const char program_name[] = "pgmesh-hosts";

static int signals = -1;
static bool again;

void signals_begin(void)
{
    sigset_t set = process_block_signals();
    signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

int *signals_get_descriptor(void)
{
    return &signals;
}

void signals_alive(void)
{
    enum { EVERY_MS = 2000 }; /* Well within the units' WatchdogSec of 10 s. */
    static long long told;
    long long now = clock_ms();
    if (now - told < EVERY_MS)
        return;
    told = now;
    process_notify("WATCHDOG=1");
}

bool signals_ends(bool (*check)(void *arg, struct problem *err), void *arg)
{
    static bool ends;
    struct signalfd_siginfo signal;
    struct problem problem = {0};
    signals_alive();
    if (read(signals, &signal, sizeof signal) != (ssize_t)sizeof signal)
        return ends;
    again = signal.ssi_signo == SIGHUP;
    ends = !again || check(arg, &problem);
    if (ends)
        return true;
    again = false;
    log_problem(LOG_LEVEL_ERROR, "reload_refused", &problem);
    return false;
}

bool signals_goes_on(void)
{
    return again;
}

void signals_reexec(char *const *argv)
{
    if (!again)
        return;
    log_event(LOG_LEVEL_INFO, "reload", "restarting to reload the configuration");

    /* The signals stay blocked, because a second SIGHUP would kill the new program before it can read it. */
    reexec_reload(argv);
}
