#include "mesh/io/status/journal_rollup.h"

#include "mesh/io/util/clock.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/log.h"
#include "mesh/io/client/takeover_counts.h"

/* Of the terms that stay, those are counted as well whose events may begin in journal.2.  The last minutes are not: there may be
 * more to tell of them. */
enum { SETTLED_US = 600 * 1000000 };

static struct takeover_counts count_terms(const struct status_view *v, const json_t *history,
                                          uint64_t leaving)
{
    struct takeover_counts counts = takeover_counts_load(v->state_dir);
    size_t i;
    json_t *row;
    json_array_foreach((json_t *)history, i, row) {
        if ((uint64_t)FIELD_NUMBER(row, term, 0) > leaving &&
            FIELD_NUMBER(row, at_us, 0) + SETTLED_US > clock_wall_us())
            break;
        takeover_counts_add(&counts, row);
    }
    return counts;
}

void journal_rollup_count(struct past **past, const struct status_view *v, struct journal *journal)
{
    struct problem problem = {.fact = ""};
    if (*past == NULL) {
        json_auto_t *request = json_pack("{s:s}", KEY(command), "history");
        *past = request != NULL ? status_past_begin(v, request) : NULL;
    }

    /* The history is read in portions, over several calls. */
    json_t *answer = *past != NULL ? status_past_go(*past, v) : NULL;
    if (*past != NULL && answer == NULL)
        return;

    /* The oldest part of the journal may go only when its takeovers are in the saved counts. */
    struct takeover_counts counts =
        count_terms(v, FIELD(answer, history), *past != NULL ? status_past_leaving(*past) : 0);
    json_decref(answer);
    if (*past != NULL && takeover_counts_save(&counts, v->state_dir, &problem)) {
        journal_drop(journal);
    } else {
        log_problem(LOG_LEVEL_WARNING, "counts-failed", &problem);
        journal->leaving = false; /* tried again when the member starts, or the journal turns over */
    }
    status_past_end(past);
}
