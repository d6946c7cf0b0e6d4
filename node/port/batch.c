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
#include <unistd.h>

enum { BATCH_NS = 250 * 1000, NEARBY_RTT_US = 100, NEARBY_WINDOW_BYTES = 512 * 1024 };

static bool set_receive_buffer(int fd, int bytes)
{
    int half = bytes / 2; /* The kernel doubles the value. */
    return setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &half, sizeof half) == 0;
}

/* Returns -1 if it is unknown. */
static int get_receive_buffer(int fd)
{
    int bytes;
    socklen_t size = sizeof bytes;
    return getsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, &size) == 0 ? bytes : -1;
}

/* The kernel silently caps the buffer by net.core.rmem_max, whose default is below what is wanted here. */
static int probe_nearby_window(void)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    int granted = set_receive_buffer(fd, NEARBY_WINDOW_BYTES) ? get_receive_buffer(fd) : -1;
    close(fd);
    return granted;
}

static bool is_nearby(int fd)
{
    struct tcp_info info = {.tcpi_min_rtt = UINT32_MAX};
    socklen_t size = sizeof info;
    return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 && info.tcpi_min_rtt < NEARBY_RTT_US;
}

/* A sender that is briefly stopped by a full window joins its pieces into large packets, which saves it much
 * of its work.  The kernel would instead keep enlarging the window.  A distant sender needs that to fill the
 * path, so only a nearby one is limited.
 *
 * A buffer is never made smaller, because data within a window that was already offered would be dropped.
 * Older kernels do not adapt the window to a new buffer size, so both are set. */
void batch_limit_window(const struct port *p, struct endpoint *e)
{
    int fd = e->watch.fd, present = get_receive_buffer(fd);
    e->window_decided = true;
    if (present < 0 || present > p->nearby_window || !is_nearby(fd))
        return;
    set_receive_buffer(fd, p->nearby_window);
    setsockopt(fd, IPPROTO_TCP, TCP_WINDOW_CLAMP, &p->nearby_window, sizeof p->nearby_window);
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
    p->nearby_window = probe_nearby_window();
    p->batch_timer = (struct watch){WATCH_BATCH, timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)};
    if (!watch_add(p, &p->batch_timer, EPOLLIN | EPOLLET))
        watch_close(&p->batch_timer);
}
