#include "node/pg/plan/pg_stall.h"

#include <stdio.h>
#include <string.h>

enum {
    /* A repair restarts or clones the standby, so a stall first gets time to end by itself. */
    REPAIR_MS = 10000,
    SOURCE_MS =
        30000,      /* how long the archive or the witness log may fail before we clone the standby again */
    NEAR_LINES = 12 /* more log lines than one attempt to fetch WAL produces */
};

enum pg_stall_action pg_stall_judge(const struct pg_stall_facts *f)
{
    if (f->command_ms >= PG_STALL_COMMAND_MS)
        return f->source == WAL_SOURCE_ARCHIVE ? STALL_WAIT : STALL_END_COMMAND;
    if (f->ms < REPAIR_MS)
        return STALL_WAIT;
    if (f->source != WAL_SOURCE_PRIMARY)
        return f->source == WAL_SOURCE_NONE || f->ms >= SOURCE_MS ? STALL_COPY : STALL_WAIT;
    /* A clone would not help, because it would have the same trouble connecting. */
    if (f->cause == STALL_STREAM)
        return STALL_WAIT;
    if (!f->restarted)
        return STALL_RESTART;
    return f->cause == STALL_WAL ? STALL_COPY : STALL_WAIT;
}

static enum pg_stall_cause classify(const char *message)
{
    static const struct {
        const char *begin;
        enum pg_stall_cause cause;
    } known[] = {{"could not connect to the primary", STALL_STREAM},
                 {"streaming replication receiver", STALL_STREAM},
                 {"could not start WAL streaming", STALL_STREAM},
                 {"could not receive ", STALL_STREAM},
                 {"could not send data to WAL stream", STALL_STREAM},
                 {"terminating walreceiver due to timeout", STALL_STREAM},
                 {"database system identifier differs", STALL_STREAM},
                 {"could not write to file \"pg_wal/", STALL_STREAM},
                 {"could not create file \"pg_wal/", STALL_STREAM},
                 {"could not load library ", STALL_LIBRARY},
                 {"incorrect resource manager data checksum", STALL_WAL},
                 {"invalid record ", STALL_WAL},
                 {"invalid resource manager ID", STALL_WAL},
                 {"invalid magic number", STALL_WAL},
                 {"invalid info bits", STALL_WAL},
                 {"invalid contrecord length", STALL_WAL},
                 {"invalid block_id", STALL_WAL},
                 {"out-of-order block_id", STALL_WAL},
                 {"out-of-sequence timeline ID", STALL_WAL},
                 {"record with ", STALL_WAL},
                 {"record length ", STALL_WAL},
                 {"there is no contrecord flag", STALL_WAL},
                 {"contrecord is requested", STALL_WAL},
                 {"unexpected pageaddr", STALL_WAL},
                 {"could not read from log segment", STALL_WAL},
                 {"could not read from WAL segment", STALL_WAL},
                 {"WAL file is from different database system", STALL_WAL},
                 {"highest timeline ", STALL_WAL},
                 {"new timeline ", STALL_WAL}};

    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (strncmp(message, known[i].begin, strlen(known[i].begin)) == 0)
            return known[i].cause;
    return STALL_UNKNOWN;
}

static const char *find_message(const char *line, const char *end)
{
    static const char *const severities[] = {"LOG:  ", "FATAL:  "};
    for (size_t i = 0; i < sizeof severities / sizeof *severities; i++) {
        const char *at = memmem(line, (size_t)(end - line), severities[i], strlen(severities[i]));
        if (at)
            return at + strlen(severities[i]);
    }
    return NULL;
}

/* Finds the newest log message that explains why replay has stopped.  PostgreSQL logs the normal end of the WAL like
 * damaged WAL, so we ignore such a message within NEAR_LINES after an error of the WAL receiver. */
enum pg_stall_cause pg_stall_find_cause(const char *log, char *out, size_t size)
{
    const char *found = "";
    enum pg_stall_cause cause = STALL_UNKNOWN;
    int since_stream = NEAR_LINES;
    for (const char *line = log, *end; *line; line = end + (*end == '\n')) {
        end = strchrnul(line, '\n');
        const char *message = find_message(line, end);
        enum pg_stall_cause is = message ? classify(message) : STALL_UNKNOWN;
        bool of_receiver = is == STALL_STREAM || is == STALL_LIBRARY;
        since_stream = of_receiver ? 0 : since_stream + 1;
        if (of_receiver || (is == STALL_WAL && since_stream > NEAR_LINES)) {
            found = message;
            cause = is;
        }
    }
    snprintf(out, size, "%.*s", (int)strcspn(found, "\n"), found);
    return cause;
}
