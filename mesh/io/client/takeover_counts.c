#include "mesh/io/client/takeover_counts.h"

#include "mesh/io/util/file.h"
#include "mesh/io/system/json_fields.h"

#include <stdlib.h>
#include <string.h>

enum { FILE_MAX = 16 * 1024 };

const double takeover_bounds[TAKEOVER_BOUNDS] = {0.1, 0.25, 0.5, 1, 2, 5, 10, 30, 60};

/* In the file and in answers; the rows of a history have the same names but for the first. */
static const char *const names[TAKEOVER_SPANS] = {"took_ms", KEY(outage_ms), KEY(waited_ms), KEY(judged_ms),
                                                  KEY(ready_ms)};

long long takeover_took_ms(const json_t *row)
{
    long long judged = FIELD_NUMBER(row, judged_ms, -1), ready = FIELD_NUMBER(row, ready_ms, -1);
    return judged >= 0 && ready >= 0 ? judged + ready : -1;
}

void takeover_counts_add(struct takeover_counts *c, const json_t *row)
{
    uint64_t term = (uint64_t)FIELD_NUMBER(row, term, 0);
    if (term <= c->through)
        return;
    c->through = term;

    if (FIELD_IS(row, kind, WORD(takeover, first)) || FIELD_IS(row, kind, WORD(takeover, change)) ||
        FIELD_IS(row, kind, WORD(takeover, upgrade)) || FIELD_IS(row, kind, WORD(takeover, restore)) ||
        FIELD_IS(row, kind, WORD_REFORMED))
        return;

    c->failovers += FIELD_IS(row, kind, WORD(takeover, failover));
    c->handovers += FIELD_IS(row, kind, WORD(takeover, handover));
    c->planned +=
        FIELD_IS(row, kind, WORD(takeover, switchover)) || FIELD_IS(row, kind, WORD(takeover, handover));

    for (int i = 0; i < TAKEOVER_SPANS; i++) {
        long long ms = i == TAKEOVER_TOOK ? takeover_took_ms(row) : json_number(row, names[i], -1);
        if (ms < 0)
            continue;
        for (int b = 0; b < TAKEOVER_BOUNDS; b++)
            c->of[i].within[b] += (double)ms / 1000 <= takeover_bounds[b];
        c->of[i].n++;
        c->of[i].sum_ms += (uint64_t)ms;
    }
}

json_t *takeover_counts_json(const struct takeover_counts *c)
{
    json_t *out = json_pack("{s:I, s:I, s:I, s:I}", "through", (json_int_t)c->through, "failovers",
                            (json_int_t)c->failovers, "planned", (json_int_t)c->planned, "handovers",
                            (json_int_t)c->handovers);
    for (int i = 0; i < TAKEOVER_SPANS; i++) {
        json_t *within = json_array();
        for (int b = 0; b < TAKEOVER_BOUNDS; b++)
            json_array_append_new(within, json_integer((json_int_t)c->of[i].within[b]));
        json_object_set_new(out, names[i],
                            json_pack("{s:I, s:I, s:o}", "n", (json_int_t)c->of[i].n, "sum",
                                      (json_int_t)c->of[i].sum_ms, "within", within));
    }
    return out;
}

static uint64_t count_of(const json_t *object, const char *key)
{
    long long n = json_number(object, key, 0);
    return n > 0 ? (uint64_t)n : 0;
}

struct takeover_counts takeover_counts_of(const json_t *object)
{
    struct takeover_counts c = {.through = count_of(object, KEY(through)),
                                .failovers = count_of(object, KEY(failovers)),
                                .handovers = count_of(object, KEY(handovers)),
                                .planned = count_of(object, KEY(planned))};
    for (int i = 0; i < TAKEOVER_SPANS; i++) {
        const json_t *one = json_object_get(object, names[i]), *within = FIELD(one, within);
        c.of[i].n = count_of(one, KEY(n));
        c.of[i].sum_ms = count_of(one, KEY(sum));
        for (size_t b = 0; b < TAKEOVER_BOUNDS; b++) {
            json_int_t n = json_integer_value(json_array_get(within, b));
            c.of[i].within[b] = n > 0 ? (uint64_t)n : 0;
        }
    }
    return c;
}

struct takeover_counts takeover_counts_load(const char *state_dir)
{
    char path[FILE_PATH_SIZE];
    size_t n;
    struct problem problem = {.fact = ""};
    char *text = file_path(path, state_dir, "counts")
                     ? file_read(path, FILE_TEXT | FILE_ITSELF, FILE_MAX, &n, &problem)
                     : NULL;
    json_t *object = text != NULL ? json_loadb(text, n, 0, NULL) : NULL;
    struct takeover_counts c = takeover_counts_of(object);
    json_decref(object);
    free(text);
    return c;
}

bool takeover_counts_save(const struct takeover_counts *c, const char *state_dir, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    json_auto_t *object = takeover_counts_json(c);
    char *text = json_dumps(object, JSON_COMPACT);
    bool good = text != NULL && file_path(path, state_dir, "counts")
                    ? file_replace(path, text, strlen(text), 0600, err)
                    : problem_fact(err, "could not save the failover counters");
    free(text);
    return good;
}
