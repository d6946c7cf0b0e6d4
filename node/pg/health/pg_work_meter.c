/* pg_work_meter.c: see pg_work_meter.h. */
#include "node/pg/health/pg_work_meter.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "mesh/io/system/procfs.h"
#include "node/fence/fence.h"

enum { TEXT_BYTES = 4096, SECTOR_BYTES = 512, CHILDREN_MAX = 4096 };
/* The columns of a block device's stat file. */
enum { STAT_READS = 0, STAT_SECTORS_READ = 2, STAT_WRITES = 4, STAT_SECTORS_WRITTEN = 6, STAT_COLUMNS };

/* Reads the beginning of a file.  `text` is empty if that fails. */
static bool read_text(const char *directory, const char *name, char text[static TEXT_BYTES])
{
    char path[FENCE_PATH + 32];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    FILE *file = directory[0] ? fopen(path, "re") : NULL;
    size_t n = file ? fread(text, 1, TEXT_BYTES - 1, file) : 0;
    if (file)
        fclose(file);
    text[n] = '\0';
    return n > 0;
}

/* Adds up the numbers that follow `key`. */
static uint64_t sum_values(const char *text, const char *key)
{
    uint64_t sum = 0;
    for (const char *at = strstr(text, key); at; at = strstr(at + 1, key))
        sum += strtoull(at + strlen(key), NULL, 10);
    return sum;
}

static bool add_block_device(struct pg_work_disk *disk, const char *directory)
{
    char text[TEXT_BYTES], *at = text;
    uint64_t columns[STAT_COLUMNS];
    if (!read_text(directory, "stat", text))
        return false;
    for (int i = 0; i < STAT_COLUMNS; i++)
        columns[i] = strtoull(at, &at, 10);

    disk->writes += columns[STAT_WRITES];
    disk->operations += columns[STAT_READS] + columns[STAT_WRITES];
    disk->bytes += (columns[STAT_SECTORS_READ] + columns[STAT_SECTORS_WRITTEN]) * SECTOR_BYTES;
    return true;
}

/* The pages that a memory node has written back include those that went to a file server. */
static bool add_writeback(struct pg_work_disk *disk, const char *directory)
{
    static const char key[] = "\nnr_written ";
    char text[TEXT_BYTES];
    if (!read_text(directory, "vmstat", text) || !strstr(text, key))
        return false;

    uint64_t pages = sum_values(text, key);
    disk->writes += pages;
    disk->bytes += pages * (uint64_t)sysconf(_SC_PAGESIZE);
    return true;
}

/* Returns true if any directory that matches the pattern had counters. */
static bool add_each(struct pg_work_disk *disk, const char *pattern,
                     bool (*add)(struct pg_work_disk *, const char *))
{
    glob_t found = {0};
    bool any = false;
    if (glob(pattern, GLOB_NOSORT, NULL, &found) == 0)
        for (size_t i = 0; i < found.gl_pathc; i++)
            any |= add(disk, found.gl_pathv[i]);
    globfree(&found);
    return any;
}

bool pg_work_meter_read_disk(struct pg_work_disk *disk, dev_t device)
{
    char directory[64];
    snprintf(directory, sizeof directory, "/sys/dev/block/%u:%u", major(device), minor(device));
    return add_block_device(disk, directory);
}

void pg_work_meter_read_host(struct pg_work_disk *disk)
{
    /* Btrfs, ZFS and NFS have no device of their own.  They complete no more than the whole host does, so its counters can
     * delay a failover, but cannot cause one.  A process's counters would not do: they stand still during a long flush. */
    bool has_devices = add_each(disk, "/sys/block/*", add_block_device);
    bool has_writeback = add_each(disk, "/sys/devices/system/node/node[0-9]*", add_writeback);
    disk->is_unmetered = !has_devices || !has_writeback;
}

static char read_state(pid_t pid)
{
    struct procfs_stat stat = {0};
    procfs_read_stat(pid, &stat);
    return stat.state;
}

static FILE *open_children(pid_t postmaster)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/task/%d/children", (int)postmaster, (int)postmaster);
    return fopen(path, "re");
}

static uint64_t count_process_bytes(pid_t pid)
{
    char text[256] = "";
    procfs_read(pid, "io", text, sizeof text);
    return sum_values(text, "wchar: ") + sum_values(text, "read_bytes: ");
}

uint64_t pg_work_meter_count_bytes(pid_t postmaster)
{
    char word[16];
    uint64_t bytes = count_process_bytes(postmaster); /* This includes the children that have exited. */
    FILE *children = bytes != 0 ? open_children(postmaster) : NULL;
    if (!children)
        return 0;

    for (int i = 0; i < CHILDREN_MAX && fscanf(children, "%15s", word) == 1; i++)
        bytes += count_process_bytes((pid_t)strtol(word, NULL, 10));
    fclose(children);
    return bytes;
}

static void read_children(struct pg_work_reading *reading, pid_t postmaster)
{
    char word[16], times[96];
    FILE *children = open_children(postmaster);
    if (!children) {
        reading->awaits_disk = true;
        return;
    }
    long runnable = 0;
    for (int i = 0; i < CHILDREN_MAX && fscanf(children, "%15s", word) == 1; i++) {
        pid_t pid = (pid_t)strtol(word, NULL, 10);
        char state = read_state(pid);
        runnable += state == 'R';
        reading->awaits_disk |= state == 'D';
        procfs_read(pid, "schedstat", times, sizeof times);
        reading->run_us += strtoull(times, NULL, 10) / 1000;
    }
    fclose(children);
    reading->is_crowded = runnable > sysconf(_SC_NPROCESSORS_ONLN);
}

void pg_work_meter_read_processes(struct pg_work_reading *reading, pid_t postmaster, const char *cgroup)
{
    char text[TEXT_BYTES];
    read_text(cgroup, "cpu.pressure", text);
    text[strcspn(text, "\n")] = '\0'; /* The first line is about "some" processes, the second about all. */
    reading->queued_us = sum_values(text, "total=");
    /* Only the first of these files includes the quotas of parent cgroups, but older kernels lack it. */
    if (!read_text(cgroup, "cpu.stat.local", text))
        read_text(cgroup, "cpu.stat", text);
    reading->throttled_us = sum_values(text, "throttled_usec ");
    char state = read_state(postmaster);
    reading->is_suspended = state == 'T';
    reading->awaits_disk = state == 'D';
    reading->is_crowded = false;
    reading->run_us = 0;
    read_children(reading, postmaster);
}
