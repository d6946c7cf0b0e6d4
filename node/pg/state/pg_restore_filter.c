#include "node/pg/state/pg_restore_filter.h"

#include <inttypes.h>
#include <string.h>

#include "mesh/io/config/pgconf.h"

#define FILTER_BEGIN "case %f in "
#define FILTER_END   "*.history) exit 1 ;; esac; "

void pg_restore_filter_put(struct text *t, const struct pg_lineage *lineage, uint64_t fork_segment,
                           const char *value, const char *conf)
{
    char written[PGCONF_VALUE_SIZE] = "";
    if (value == NULL) {
        pgconf_find_in_text(written, sizeof written, conf, "restore_command");
        value = written;
    }
    if (lineage->n == 0 || value[0] == '\0')
        return;
    text_put(t, "restore_command = '%s", FILTER_BEGIN);
    for (unsigned i = 0; i < lineage->n; i++)
        text_put(t, "%s%08X.history", i ? "|" : "", lineage->timelines[i]);
    text_put(t, ") ;; ");
    if (lineage->n > 1 && fork_segment != 0) {
        uint32_t parent = lineage->timelines[lineage->n - 2];
        text_put(t, "%08X[!.]*) [ %%f \"<\" %08X%016" PRIX64 " ] || exit 1 ;; ", parent, parent,
                 fork_segment);
    }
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
