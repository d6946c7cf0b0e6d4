#include "witness/signals.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "mesh/io/system/process.h"
#include "mesh/io/system/reexec.h"
#include "mesh/io/util/file.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/run.h"

enum {
    CHECK_MS = 60000,
    ARGS_MAX = 2 * LOOP_CLUSTERS_MAX + 2 /* --check, "--config FILE" for each cluster, "--" */
};

static struct {
    struct loop *loop;
    char *const *argv;
    const char *state_dir;
    pthread_t thread;
    sigset_t signals;
    bool again;
} watched;

void signals_block(void)
{
    watched.signals = process_block_signals();
}

/* Could a witness start with the files as they are now?  What speaks against it is logged. */
static bool check_files(void)
{
    char program[FILE_PATH_SIZE], good[1], errors[1024] = "";
    const char *args[ARGS_MAX + 1] = {"--check"};
    int n = 1;
    for (char *const *a = watched.argv + 1; *a && n < ARGS_MAX; a++)
        args[n++] = *a;

    struct run check = {.program = program,
                        .args = args,
                        .timeout_ms = CHECK_MS,
                        .output = {.at = good, .size = sizeof good}, /* a line for each file that is right */
                        .errors = {.at = errors, .size = sizeof errors, .newest = true}};
    struct problem problem = {0};
    if (!reexec_check_container(watched.state_dir, &problem))
        snprintf(errors, sizeof errors, "%s", problem.fact);
    else if (reexec_find_program(program) && run_program(&check))
        return true;

    for (char *end = strchr(errors, '\n'); end; end = strchr(end, '\n'))
        *end = ' ';
    log_event(LOG_LEVEL_ERROR, "reload_refused", "reload failed: keeping the previous configuration: %s",
              errors);
    loop_note_refused_reload(watched.loop);
    return false;
}

static void *watch_signals(void *arg)
{
    int number = 0;
    (void)arg;
    do {
        while (sigwait(&watched.signals, &number) != 0) {
        }
    } while (number == SIGHUP && !check_files());
    watched.again = number == SIGHUP;
    if (number == SIGHUP) {
        log_event(LOG_LEVEL_INFO, "reload", "restarting to reload the configuration");
        loop_stop_for_reload(watched.loop);
    } else {
        loop_stop(watched.loop);
    }
    return NULL;
}

bool signals_watch(struct loop *loop, char *const *argv, const char *state_dir)
{
    watched.loop = loop;
    watched.argv = argv;
    watched.state_dir = state_dir;
    errno = pthread_create(&watched.thread, NULL, watch_signals, NULL);
    return errno == 0;
}

bool signals_leave(void)
{
    pthread_cancel(watched.thread);
    pthread_join(watched.thread, NULL);
    return watched.again;
}
