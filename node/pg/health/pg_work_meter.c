#include "node/pg/health/pg_work_meter.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "mesh/io/system/procfs.h"
#include "node/fence/fence.h"

enum { TEXT_BYTES = 4096, SECTOR_BYTES = 512, CHILDREN_MAX = 4096, BACKLOG_REQUESTS = 4 };
/* The columns of a block device's stat file. */
enum {
    STAT_READS = 0,
    STAT_SECTORS_READ = 2,
    STAT_WRITES = 4,
    STAT_SECTORS_WRITTEN = 6,
    STAT_IN_FLIGHT = 8,
    STAT_COLUMNS
};
/* The columns of an NFS operation in mountstats. */
enum { NFS_COMPLETED = 0, NFS_BYTES_SENT = 3, NFS_BYTES_RECEIVED = 4, NFS_COLUMNS };

static FILE *open_file(const char *directory, const char *name)
{
    char path[FENCE_PATH + 32];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    return directory[0] ? fopen(path, "re") : NULL;
}

/* Reads the beginning of a file.  `text` is empty if that fails. */
static bool read_text(const char *directory, const char *name, char text[static TEXT_BYTES])
{
    FILE *file = open_file(directory, name);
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

    disk->reads += columns[STAT_READS];
    disk->writes += columns[STAT_WRITES];
    disk->is_backlogged |= columns[STAT_IN_FLIGHT] >= BACKLOG_REQUESTS;
    disk->operations += columns[STAT_READS] + columns[STAT_WRITES];
    disk->bytes += (columns[STAT_SECTORS_READ] + columns[STAT_SECTORS_WRITTEN]) * SECTOR_BYTES;

    if (columns[STAT_IN_FLIGHT] > 0 && disk->n_queues < PG_WORK_QUEUES) {
        struct pg_work_queue *queue = &disk->queues[disk->n_queues++];
        snprintf(queue->name, sizeof queue->name, "%s", strrchr(directory, '/') + 1);
        queue->operations = columns[STAT_READS] + columns[STAT_WRITES];
    }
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

/* Finds the words by which mountstats introduces the NFS mount of that device. */
static bool find_nfs_heading(char heading[static TEXT_BYTES], dev_t device, const char *proc)
{
    char line[TEXT_BYTES], wanted[32], number[32], point[1024];
    FILE *mounts = open_file(proc, "mountinfo");
    if (!mounts)
        return false;

    bool is_found = false;
    snprintf(wanted, sizeof wanted, "%u:%u", major(device), minor(device));
    while (!is_found && fgets(line, sizeof line, mounts))
        is_found = strstr(line, " - nfs") && sscanf(line, "%*s %*s %31s %*s %1023s", number, point) == 2 &&
                   strcmp(number, wanted) == 0;
    fclose(mounts);

    if (is_found)
        snprintf(heading, TEXT_BYTES, " mounted on %s with fstype nfs", point);
    return is_found;
}

/* Returns false if the line is not about reads or writes. */
static bool add_nfs_operation(struct pg_work_disk *disk, char *line)
{
    char name[16];
    if (sscanf(line, "%15s", name) != 1)
        return false;

    bool is_write = strcmp(name, "WRITE:") == 0 || strcmp(name, "COMMIT:") == 0;
    if (!is_write && strcmp(name, "READ:") != 0)
        return false;

    uint64_t columns[NFS_COLUMNS];
    char *at = strchr(line, ':') + 1;
    for (int i = 0; i < NFS_COLUMNS; i++)
        columns[i] = strtoull(at, &at, 10);

    disk->reads += is_write ? 0 : columns[NFS_COMPLETED];
    disk->writes += is_write ? columns[NFS_COMPLETED] : 0;
    disk->is_backlogged = true;
    disk->operations += columns[NFS_COMPLETED];
    disk->bytes += columns[NFS_BYTES_SENT] + columns[NFS_BYTES_RECEIVED];
    return true;
}

bool pg_work_meter_read_nfs(struct pg_work_disk *disk, dev_t device, const char *proc)
{
    char line[TEXT_BYTES], heading[TEXT_BYTES];
    FILE *stats = find_nfs_heading(heading, device, proc) ? open_file(proc, "mountstats") : NULL;
    if (!stats)
        return false;

    bool is_ours = false, any = false;
    while (fgets(line, sizeof line, stats)) {
        if (strstr(line, " mounted on "))
            is_ours = strstr(line, heading) != NULL;
        else if (is_ours)
            any |= add_nfs_operation(disk, line);
    }
    fclose(stats);
    return any;
}

void pg_work_meter_read_host(struct pg_work_disk *disk)
{
    /* Btrfs and ZFS have no device of their own.  They complete no more than the whole host does, so a load
     * shows in its counters.  A process's counters would not do: they stand still during a long flush. */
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
