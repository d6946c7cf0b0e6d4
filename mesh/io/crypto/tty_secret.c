#include "mesh/io/crypto/tty_secret.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <termios.h>
#include <unistd.h>

static struct termios before;      /* as we found it */
static volatile int quiet_fd = -1; /* -1: it is as we found it */

void tty_show(void)
{
    if (quiet_fd >= 0)
        tcsetattr(quiet_fd, TCSANOW, &before); /* what was typed stays for whoever reads next */
    quiet_fd = -1;
}

static void show_and_end(int signal)
{
    tty_show();
    raise(signal); /* SA_RESETHAND: this time it ends the process */
}

/* A process that is interrupted leaves the terminal as it found it. */
static void show_at_end(void)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    struct sigaction end = {.sa_handler = show_and_end, .sa_flags = (int)SA_RESETHAND | SA_NODEFER}, now;
    atexit(tty_show);
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        if (sigaction(signals[i], NULL, &now) == 0 && now.sa_handler == SIG_DFL)
            sigaction(signals[i], &end, NULL);
}

static int make_quiet(int fd)
{
    static int first = 1;
    struct termios quiet;
    if (quiet_fd >= 0)
        return 0; /* what is typed by now was not shown: it is an answer */
    int own = fcntl(fd, F_DUPFD_CLOEXEC, 3);
    if (own < 0 || tcgetattr(own, &before) != 0)
        return -1;
    quiet = before;
    quiet.c_lflag &= ~(tcflag_t)ECHO;
    if (first)
        show_at_end();
    first = 0;
    quiet_fd = own;
    return tcsetattr(own, TCSAFLUSH, &quiet); /* what was typed by now was seen, and is lost */
}

ssize_t tty_ask_secret(int fd, const char *prompt, char *line, size_t size)
{
    ssize_t n = -1;
    if (make_quiet(fd) == 0) {
        dprintf(fd, "%s", prompt);
        do
            n = read(fd, line, size);
        while (n < 0 && errno == EINTR);
    }
    dprintf(fd, "\n");
    return n;
}
