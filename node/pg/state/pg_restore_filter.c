#include "node/pg/state/pg_restore_filter.h"

#include <string.h>

#include "mesh/io/config/pgconf.h"
#include "policy/wal_name.h"

#define FILTER_BEGIN   "case %f in "
#define FILTER_END     "*.history) exit 1 ;; esac; "
/* PostgreSQL shuts down if the command is missing, or exits as ssh does without a connection.  That would hide the stall. */
#define SOFTEN_FAILURE "*) trap ''case $? in 12[67]|255) exit 1 ;; esac'' EXIT ;; esac; "

/* Refuses the segments of `parent` from its fork on.  A fork below the first segment stands for an unknown one. */
static void put_fork(struct text *t, uint32_t parent, lsn_t fork, uint32_t segment_bytes)
{
    if (segment_bytes == 0 || fork < segment_bytes)
        return;

    const struct wal_file first = wal_file_at(parent, fork, segment_bytes);
    text_put(t, "%.8s[!.]*) [ %%f \"<\" %s ] || exit 1 ;; ", first.name, first.name);
}

static void put_lineage(struct text *t, const struct pg_lineage *lineage, uint32_t segment_bytes)
{
    text_put(t, "%s", SOFTEN_FAILURE FILTER_BEGIN);
    for (unsigned i = 0; i < lineage->n; i++)
        text_put(t, "%s%s", i ? "|" : "", wal_file_history(lineage->timelines[i]).name);
    text_put(t, ") ;; ");
    for (unsigned i = 1; i < lineage->n; i++)
        put_fork(t, lineage->timelines[i - 1], lineage->forks[i], segment_bytes);
}

void pg_restore_filter_put(struct text *t, const struct pg_lineage *lineage, uint32_t segment_bytes,
                           const char *value, const char *conf)
{
    char written[PGCONF_VALUE_SIZE] = "";
    if (value == NULL) {
        pgconf_find_in_text(written, sizeof written, conf, "restore_command");
        value = written;
    }
    if ((lineage != NULL && lineage->n == 0) || value[0] == '\0')
        return;

    text_put(t, "restore_command = '%s", FILTER_BEGIN);
    if (lineage != NULL)
        put_lineage(t, lineage, segment_bytes);
    else
        text_put(t, "*) exit 1 ;; ");
    text_put(t, "%s", FILTER_END);
    for (const char *p = value; *p; p++)
        text_put(t, strchr("'\\\n", *p) ? "\\%c" : "%c", *p == '\n' ? 'n' : *p);
    text_put(t, "'\n");
}

const char *pg_restore_filter_skip(const char *command)
{
    const char *end =
        strncmp(command, FILTER_BEGIN, strlen(FILTER_BEGIN)) == 0 ? strstr(command, FILTER_END) : NULL;
    return end ? end + strlen(FILTER_END) : command;
}
