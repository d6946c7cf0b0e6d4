/* borrowed.so: a libmicrohttpd whose answers hold until the next question, as since its version 1.0.
 *
 * Loaded by LD_PRELOAD.  Each answer of MHD_get_connection_info() and MHD_get_daemon_info() lies in a page of its own, and
 * the next question takes that page away: a program that still reads the answer before ends with SIGSEGV at that line. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <microhttpd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* The two functions share the pages, which is stricter than the library: it keeps one answer for each connection. */
static void *lend(const void *answer, size_t size)
{
    static char *pages;
    static int lent;
    size_t page = (size_t)getpagesize();
    if (pages == NULL)
        pages = mmap(NULL, 2 * page, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (pages == MAP_FAILED || mprotect(pages + (size_t)lent * page, page, PROT_NONE) != 0)
        abort();
    lent = !lent;
    char *next = pages + (size_t)lent * page;
    if (mprotect(next, page, PROT_READ | PROT_WRITE) != 0)
        abort();
    return answer != NULL ? memcpy(next, answer, size) : NULL;
}

const union MHD_ConnectionInfo *MHD_get_connection_info(struct MHD_Connection *c,
                                                        enum MHD_ConnectionInfoType what, ...)
{
    static const union MHD_ConnectionInfo *(*ask)(struct MHD_Connection *, enum MHD_ConnectionInfoType, ...);
    if (ask == NULL)
        *(void **)&ask = dlsym(RTLD_NEXT, "MHD_get_connection_info");
    return lend(ask(c, what), sizeof(union MHD_ConnectionInfo));
}

const union MHD_DaemonInfo *MHD_get_daemon_info(struct MHD_Daemon *daemon, enum MHD_DaemonInfoType what, ...)
{
    static const union MHD_DaemonInfo *(*ask)(struct MHD_Daemon *, enum MHD_DaemonInfoType, ...);
    if (ask == NULL)
        *(void **)&ask = dlsym(RTLD_NEXT, "MHD_get_daemon_info");
    return lend(ask(daemon, what), sizeof(union MHD_DaemonInfo));
}
