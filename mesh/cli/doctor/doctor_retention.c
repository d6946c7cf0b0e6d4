/* doctor_retention.c: for how long replication slots keep WAL, and which WAL is kept for a gap in the archive. */
#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "mesh/cli/doctor/doctor.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/listing.h"

/* The keys are PostgreSQL's parameters, and not fields of the status. */
static const char *read_setting(const json_t *settings, const char *name)
{
    return json_text(settings, name);
}

static long long read_number(const json_t *settings, const char *name)
{
    return atoll(read_setting(settings, name));
}

/* Returns how often a quiet primary completes a segment for the archive, or 0 if it does not. */
static long long find_switch_ms(const struct doctor *d, const json_t *settings)
{
    long long within_ms = d->config.archive_within_ms;
    long long timeout_ms = read_number(settings, "archive_timeout") * 1000;

    if (strcmp(read_setting(settings, "archive_mode"), "off") == 0)
        return 0;
    return within_ms == 0 || (timeout_ms != 0 && timeout_ms < within_ms) ? timeout_ms : within_ms;
}

void doctor_check_slot_time(struct doctor *d, const json_t *answer)
{
    const json_t *settings = FIELD(answer, settings);
    long long limit_bytes = read_number(settings, "max_slot_wal_keep_size") * 1024 * 1024;
    long long segment_bytes = read_number(settings, "wal_segment_size");
    long long switch_ms = find_switch_ms(d, settings);

    if (limit_bytes <= 0 || segment_bytes <= 0 || switch_ms == 0)
        return;

    bool restores = *read_setting(settings, "restore_command") != '\0';
    doctor_say(
        d, "postgres", FINDING_NOTE,
        text("a replication slot of %s lasts %s at most, if a commit completes a segment of %s every %s",
             text_bytes(limit_bytes), text_duration(limit_bytes / segment_bytes * switch_ms),
             text_bytes(segment_bytes), text_duration(switch_ms)),
        restores
            ? "A standby that is away for longer returns through the archive. For the reader of any other "
              "slot, raise max_slot_wal_keep_size."
            : "A standby that is away for longer is re-cloned. Set restore_command, so that it returns "
              "through the archive, or raise max_slot_wal_keep_size.");
}

void doctor_list_kept_wal(struct doctor *d)
{
    char wal[FILE_PATH_SIZE], path[FILE_PATH_SIZE], first[NAME_MAX + 1] = "", last[NAME_MAX + 1] = "";
    long long files = 0, bytes = 0;
    struct stat st;

    if (*d->config.data_dir == '\0' || !file_path(wal, d->config.data_dir, "pg_wal"))
        return;

    struct listing entries = listing_open(wal, "");
    for (const char *name; (name = listing_next(&entries)) != NULL;) {
        if (fnmatch("*.kept", name, 0) != 0 || !file_path(path, wal, name) || stat(path, &st) != 0)
            continue;
        if (files++ == 0 || strcmp(name, first) < 0)
            snprintf(first, sizeof first, "%s", name);
        if (strcmp(name, last) > 0)
            snprintf(last, sizeof last, "%s", name);
        bytes += st.st_size;
    }

    if (!listing_close(&entries))
        doctor_say(d, "disk", FINDING_NOTE,
                   text("could not look for kept WAL in %s: %s", wal, strerror(errno)),
                   "Run this command as a user who can read that directory.");
    else if (files > 0)
        doctor_say(
            d, "disk", FINDING_NOTE,
            text("%s has %s of WAL that is missing in the archive: %s%s%s", wal, text_bytes(bytes), first,
                 files > 1 ? " to " : "", files > 1 ? last : ""),
            "Do not delete these files, which may be the only copies. pgmesh removes them when the gap in the "
            "archive has ended.");
}
