/* fuse_disk: a disk in memory that can be stalled or throttled, to be put behind a loop device.
 *
 *     fuse_disk FILE CONTROL
 *
 * It mounts itself on FILE, and serves in the background until FILE is unmounted.  CONTROL is read before every request,
 * and holds four numbers: 1 to stall or 2 to fail all writes, operations a second, megabytes a second, and milliseconds
 * for a flush.  0 means no limit.  The program speaks the kernel's protocol itself, so it needs no library. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum {
    TRANSFER_MAX = 1 << 20,
    PAGE_BYTES = 4096,
    /* As on a cloud volume, adjacent transfers count as one operation up to this size. */
    MERGED_BYTES = 256 << 10,
    STALL_POLL_US = 4000,
    /* Nothing can kill a process that waits for the disk, so a stall must end even if its test was killed. */
    STALL_MAX_S = 120
};
static const int64_t DISK_BYTES = INT64_C(4) << 30;
/* An idle disk saves up this much time, which makes up for sleeps that last too long. */
static const double BURST_S = 0.05;

enum { STALLS = 1, FAILS = 2 };

struct limits {
    long stalled, iops, mb_per_s, flush_ms;
};

struct disk {
    int fuse, control, memory;
    struct limits limits;
    double stalled_since_s, busy_until_s;
    uint64_t next_offset;
    uint64_t request; /* the number of the request that is being served */
};

static double read_clock_s(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void read_limits(struct disk *d)
{
    char text[64] = "", *at = text;
    if (pread(d->control, text, sizeof text - 1, 0) < 0)
        text[0] = '\0';
    d->limits.stalled = strtol(at, &at, 10);
    d->limits.iops = strtol(at, &at, 10);
    d->limits.mb_per_s = strtol(at, &at, 10);
    d->limits.flush_ms = strtol(at, &at, 10);
}

static void await_end_of_stall(struct disk *d)
{
    for (read_limits(d); d->limits.stalled == STALLS; read_limits(d)) {
        if (d->stalled_since_s == 0)
            d->stalled_since_s = read_clock_s();
        if (read_clock_s() - d->stalled_since_s > STALL_MAX_S)
            return;
        usleep(STALL_POLL_US);
    }
    d->stalled_since_s = 0;
}

static void delay_transfer(struct disk *d, uint64_t offset, uint32_t bytes)
{
    await_end_of_stall(d);
    double now_s = read_clock_s();
    double operations = (offset != d->next_offset) + (double)bytes / MERGED_BYTES;
    double by_count_s = d->limits.iops ? operations / (double)d->limits.iops : 0;
    double by_size_s = d->limits.mb_per_s ? bytes / ((double)d->limits.mb_per_s * 1e6) : 0;
    d->next_offset = offset + bytes;
    if (d->busy_until_s < now_s - BURST_S)
        d->busy_until_s = now_s - BURST_S;
    d->busy_until_s += by_size_s > by_count_s ? by_size_s : by_count_s;
    if (d->busy_until_s > now_s)
        usleep((useconds_t)((d->busy_until_s - now_s) * 1e6));
}

static void send_reply(const struct disk *d, int error, void *body, size_t bytes)
{
    struct fuse_out_header header = {
        .len = (uint32_t)(sizeof header + bytes), .error = -error, .unique = d->request};
    struct iovec parts[] = {{&header, sizeof header}, {body, bytes}};
    /* ENOENT means that the request was interrupted. */
    if (writev(d->fuse, parts, 2) < 0 && errno != ENOENT)
        perror("fuse_disk: could not reply");
}

static void serve_read(struct disk *d, const struct fuse_read_in *in)
{
    static char bytes[TRANSFER_MAX];
    delay_transfer(d, in->offset, in->size);
    ssize_t n = pread(d->memory, bytes, in->size < sizeof bytes ? in->size : sizeof bytes, (off_t)in->offset);
    send_reply(d, n < 0 ? errno : 0, bytes, n < 0 ? 0 : (size_t)n);
}

static void serve_write(struct disk *d, const struct fuse_write_in *in)
{
    delay_transfer(d, in->offset, in->size);
    if (d->limits.stalled == FAILS) {
        send_reply(d, EIO, NULL, 0);
        return;
    }
    ssize_t n = pwrite(d->memory, in + 1, in->size, (off_t)in->offset);
    struct fuse_write_out out = {.size = (uint32_t)n};
    send_reply(d, n < 0 ? errno : 0, &out, n < 0 ? 0 : sizeof out);
}

static void serve_flush(struct disk *d)
{
    await_end_of_stall(d);
    if (d->limits.flush_ms)
        usleep((useconds_t)d->limits.flush_ms * 1000);
    send_reply(d, d->limits.stalled == FAILS ? EIO : 0, NULL, 0);
}

/* A loop device asks only to discard or to zero a range, and a hole does both. */
static void serve_discard(const struct disk *d, const struct fuse_fallocate_in *in)
{
    int mode = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    send_reply(d, fallocate(d->memory, mode, (off_t)in->offset, (off_t)in->length) ? errno : 0, NULL, 0);
}

static void serve_request(struct disk *d, const struct fuse_in_header *header)
{
    static struct fuse_init_out init = {.major = 7,
                                        .minor = 31,
                                        .flags = FUSE_BIG_WRITES | FUSE_MAX_PAGES,
                                        .max_write = TRANSFER_MAX,
                                        .max_pages = TRANSFER_MAX / PAGE_BYTES};
    static struct fuse_statfs_out space = {.st.bsize = PAGE_BYTES};
    static struct fuse_open_out opened = {.open_flags = FOPEN_DIRECT_IO};
    struct fuse_attr_out file = {
        .attr_valid = 86400,
        .attr = {.ino = 1, .size = (uint64_t)DISK_BYTES, .mode = S_IFREG | 0600, .nlink = 1}};
    const void *body = header + 1;
    d->request = header->unique;
    switch (header->opcode) {
    case FUSE_INIT: send_reply(d, 0, &init, sizeof init); break;
    case FUSE_GETATTR:
    case FUSE_SETATTR: send_reply(d, 0, &file, sizeof file); break;
    case FUSE_STATFS: send_reply(d, 0, &space, sizeof space); break;
    case FUSE_OPEN: send_reply(d, 0, &opened, sizeof opened); break;
    case FUSE_READ: serve_read(d, body); break;
    case FUSE_WRITE: serve_write(d, body); break;
    case FUSE_FSYNC: serve_flush(d); break;
    case FUSE_FALLOCATE: serve_discard(d, body); break;
    case FUSE_FLUSH:
    case FUSE_RELEASE: send_reply(d, 0, NULL, 0); break;
    case FUSE_FORGET:
    case FUSE_INTERRUPT: break;
    default: send_reply(d, ENOSYS, NULL, 0);
    }
}

static int report_failure(const char *what)
{
    perror(what);
    return 1;
}

int main(int argc, char **argv)
{
    static union {
        struct fuse_in_header header;
        char bytes[TRANSFER_MAX + 2 * PAGE_BYTES];
    } request;
    struct disk d = {0};
    char options[96];
    if (argc != 3) {
        fprintf(stderr, "usage: fuse_disk FILE CONTROL\n");
        return 2;
    }
    d.control = open(argv[2], O_RDONLY);
    if (d.control < 0)
        return report_failure("fuse_disk: could not open the control file");
    d.memory = memfd_create("disk", 0);
    if (d.memory < 0 || ftruncate(d.memory, DISK_BYTES) != 0)
        return report_failure("fuse_disk: could not reserve memory");
    d.fuse = open("/dev/fuse", O_RDWR);
    snprintf(options, sizeof options, "fd=%d,rootmode=100600,user_id=0,group_id=0", d.fuse);
    if (d.fuse < 0 || mount("fuse_disk", argv[1], "fuse", MS_NOSUID | MS_NODEV, options) != 0)
        return report_failure("fuse_disk: could not mount the disk");
    if (daemon(0, 1) != 0)
        return report_failure("fuse_disk: could not go into the background");

    /* A real disk does not slow down when the processors are busy.  This one works without the priority, too. */
    (void)sched_setscheduler(0, SCHED_RR, &(struct sched_param){.sched_priority = 1});
    for (;;) {
        if (read(d.fuse, &request, sizeof request) > 0)
            serve_request(&d, &request.header);
        else if (errno != EINTR && errno != ENOENT)
            return 0;
    }
}
