/* journal_rollup.c: counts the terms of journal.2 before it is removed. */
#include "mesh/io/status/status.h"

#include "mesh/io/util/clock.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/log.h"
#include "mesh/io/client/takeover_counts.h"
#include "mesh/io/storage/journal.h"

/* Of the terms that stay, those are counted as well whose events may begin in journal.2.  The last minutes are not: there may be
 * more to tell of them. */
enum { SETTLED_US = 600 * 1000000 };

void journal_rollup_count(const struct status_view *v, struct journal *journal)
{
    uint64_t leaving = 0;
    json_auto_t *answer = status_history(v, &leaving);
    struct takeover_counts counts = takeover_counts_load(v->state_dir);
    size_t i;
    json_t *row;
    json_array_foreach(FIELD(answer, history), i, row) {
        if ((uint64_t)FIELD_NUMBER(row, term, 0) > leaving &&
            FIELD_NUMBER(row, at_us, 0) + SETTLED_US > clock_wall_us())
            break;
        takeover_counts_add(&counts, row);
    }

    /* The oldest part of the journal may go only when its takeovers are in the saved counts. */
    struct problem problem = {.fact = ""};
    if (answer != NULL && takeover_counts_save(&counts, v->state_dir, &problem)) {
        journal_drop(journal);
    } else {
        log_problem(LOG_LEVEL_WARNING, "counts-failed", &problem);
        journal->leaving = false; /* tried again when the member starts, or the journal turns over */
    }
}
