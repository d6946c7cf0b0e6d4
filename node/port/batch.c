/* batch.c: collects the bytes of a long stream for a moment, instead of waking up for each packet.
 *
 * PostgreSQL sends 8 kB at a time.  Forwarding each piece as it arrives costs a wakeup here and another in the
 * receiver, which together cost more than the copying.  Only the stream's own socket is left alone, so other
 * connections are not delayed, and the end of the stream is delayed by BATCH_NS at most. */
#include "node/port/port.h"

#include <linux/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/timerfd.h>

enum { BATCH_NS = 250 * 1000, NEARBY_RTT_US = 100, NEARBY_BUFFER_BYTES = 256 * 1024 };

/* A sender that is briefly stopped by a full window joins its pieces into large packets, which saves it much
 * of its work.  The kernel would instead enlarge the window without need.  A distant sender does need a large
 * window to fill the path, so only a nearby one is limited. */
void batch_limit_window(const struct endpoint *e)
{
    static const int bytes = NEARBY_BUFFER_BYTES;
    struct tcp_info info = {.tcpi_min_rtt = UINT32_MAX};
    socklen_t size = sizeof info;
    if (getsockopt(e->watch.fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
        info.tcpi_min_rtt < NEARBY_RTT_US)
        setsockopt(e->watch.fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes);
}

/* If there is no timer or no free slot, the stream is simply forwarded as it arrives. */
void batch_start(struct port *p, struct endpoint *e)
{
    static const struct itimerspec once = {.it_value.tv_nsec = BATCH_NS};
    if (e->batching || p->n_batched == BATCHED_MAX)
        return;
    if (p->n_batched == 0 && timerfd_settime(p->batch_timer.fd, 0, &once, NULL) != 0)
        return;
    p->batched[p->n_batched++] = e;
    e->batching = true;
    endpoint_rearm(p, e);
}

void batch_end_all(struct port *p)
{
    while (p->n_batched > 0) {
        struct endpoint *e = p->batched[--p->n_batched];
        e->batching = false;
        endpoint_rearm(p, e);
    }
}

/* The timer is never read: it is edge-triggered, and setting it again clears it. */
void batch_init(struct port *p)
{
    p->batch_timer = (struct watch){WATCH_BATCH, timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)};
    if (!watch_add(p, &p->batch_timer, EPOLLIN | EPOLLET))
        watch_close(&p->batch_timer);
}
