/* disk_health.c: see disk_health.h. */
#include "mesh/io/system/disk_health.h"

#include <errno.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "policy/finding.h"

/* A sick disk must have been prompt for RECOVERY_TICKS, so that one quick test does not clear its finding. */
enum { BLOCK_BYTES = 4096, FULL_BYTES = 256 * 1024, RECOVERY_TICKS = 6 };

int disk_health_write_block(int fd)
{
    char block[BLOCK_BYTES];
    memset(block, 'x', sizeof block); /* Some file systems do not store zeros. */
    return pwrite(fd, block, sizeof block, 0) >= 0 && fdatasync(fd) == 0 ? 0 : errno;
}

int disk_health_check_space(int fd)
{
    struct statvfs space;
    if (fstatvfs(fd, &space) != 0)
        return errno;
    if (space.f_flag & ST_RDONLY)
        return EROFS;

    /* A file system without a limit reports no blocks at all. */
    return space.f_blocks != 0 && (uint64_t)space.f_bavail * space.f_frsize < FULL_BYTES ? ENOSPC : 0;
}

bool disk_health_is_failure(int error)
{
    return error == EIO || error == EROFS || error == EUCLEAN;
}

static uint64_t choose_finding(const struct disk_health *health, const struct disk_facts *facts)
{
    bool is_full = facts->error == ENOSPC || facts->error == EDQUOT;
    bool is_recovering =
        health->finding == facts->finding && lateness_count(&health->lateness, RECOVERY_TICKS) > 0;
    if (is_recovering || lateness_is_notable(&health->lateness))
        return facts->finding;
    if (is_full || disk_health_is_failure(facts->error))
        return facts->finding == PREFLIGHT_LOG_DISK ? PREFLIGHT_LOG_UNWRITABLE : facts->finding;
    if (facts->error != 0)
        return PREFLIGHT_DISK_UNTESTED;

    /* A stop or start of the server discards the results, but does not cure the disk. */
    return facts->is_untested && !facts->is_cloning ? health->finding : 0;
}

uint64_t disk_health_judge(struct disk_health *health, const struct disk_facts *facts, instant now)
{
    lateness_note(&health->lateness, now, facts->waited_ms, facts->patience_ms);
    uint64_t finding = choose_finding(health, facts);
    bool is_new = finding != health->finding;
    health->finding = finding;

    /* The finding lapses during a clone, and the first slow test afterward does not bring it back yet. */
    bool is_prompt = facts->waited_ms == 0 && lateness_count(&health->lateness, RECOVERY_TICKS) == 0;
    if (finding == 0 && health->reported != NULL && !facts->is_untested && is_prompt) {
        log_event(LOG_LEVEL_INFO, "disk_cleared", "the %s disk has passed its test", health->reported);
        health->reported = NULL;
    }
    if (finding == 0 || !is_new)
        return finding;

    health->reported = facts->name;
    if (facts->error != 0)
        log_event(LOG_LEVEL_WARNING, "disk_sick", "could not complete the test of the %s disk: %s",
                  facts->name, strerror(facts->error));
    else
        log_event(LOG_LEVEL_WARNING, "disk_sick", "the %s disk is slow or stalled: a test has waited %lld ms",
                  facts->name, (long long)facts->waited_ms);
    return finding;
}
