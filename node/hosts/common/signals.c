/* signals.c: see signals.h. */
#define _GNU_SOURCE
#include "node/hosts/common/signals.h"

#include "mesh/io/util/clock.h"
#include "mesh/io/util/file.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/process.h"

#include <errno.h>
#include <linux/close_range.h>
#include <signal.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

const char program_name[] = "pgmesh-hosts";

static int signals = -1;
static bool again;

void signals_begin(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGHUP);
    sigprocmask(SIG_BLOCK, &set, NULL);
    signal(SIGPIPE, SIG_IGN);
    signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

int *signals_signals(void)
{
    return &signals;
}

void signals_alive(void)
{
    enum { EVERY_MS = 2000 };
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

/* After an upgrade the file that we run has been replaced: its path is what counts, not the file. */
static bool find_program(char path[static FILE_PATH_SIZE])
{
    static const char gone[] = " (deleted)";
    ssize_t n = readlink("/proc/self/exe", path, FILE_PATH_SIZE - 1);
    size_t tail = sizeof gone - 1;
    if (n <= 0)
        return false;
    path[n] = '\0';
    if ((size_t)n > tail && strcmp(path + n - tail, gone) == 0)
        path[(size_t)n - tail] = '\0';
    return true;
}

void signals_reexec(char *const *argv)
{
    char path[FILE_PATH_SIZE];
    sigset_t none;
    if (!again || !find_program(path))
        return;
    log_event(LOG_LEVEL_INFO, "reload", "begins anew with its files as they are");
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    close_range(3, ~0U, CLOSE_RANGE_CLOEXEC);
    execv(path, argv);
    log_event(LOG_LEVEL_ERROR, "reload", "could not execute \"%s\": %s", path, strerror(errno));
}
