#include "mesh/http/model/watch.h"

#include "mesh/http/model/health.h"
#include "mesh/io/system/json_fields.h"

#include <stdio.h>
#include <string.h>

const struct watch_database *watch_find(const struct watch *w, const char *name)
{
    for (int i = 0; i < w->n; i++)
        if (strcmp(w->of[i].name, name) == 0)
            return &w->of[i];
    return NULL;
}

uint64_t watch_failures(const struct watch *w)
{
    uint64_t n = 0;
    for (int i = 0; i < w->n; i++)
        n += w->of[i].failures_total;
    return n;
}

static struct watch_database *entry(struct watch *w, const char *name)
{
    struct watch_database *d = (struct watch_database *)watch_find(w, name);
    if (d != NULL || w->n == DATABASES_MAX)
        return d;
    d = &w->of[w->n++];
    *d = (struct watch_database){0};
    snprintf(d->name, sizeof d->name, "%s", name);
    return d;
}

static void look_at(struct watch *w, struct watch_database *d, bool healthy, int64_t wall_us)
{
    w->recoveries += healthy && d->failures > 0;
    d->failures = healthy ? 0 : d->failures + 1;
    d->failures_total += !healthy;
    if (healthy)
        d->down_since_us = 0;
    else if (d->down_since_us == 0)
        d->down_since_us = wall_us;
}

void watch_look(struct watch *w, const struct view *v, int64_t wall_us)
{
    if (v == NULL) {
        w->unanswered++;
        return;
    }
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        struct watch_database *d = m->is_database ? entry(w, m->name) : NULL;
        if (d != NULL)
            look_at(w, d, health_database(v, m), wall_us);
    }
}

/* ---- from one start to the next ------------------------------------------------------------------------------------------- */

json_t *watch_json(const struct watch *w)
{
    json_t *databases = json_array();
    for (int i = 0; i < w->n; i++)
        json_array_append_new(databases, json_pack("{s:s, s:I, s:I, s:I}", "name", w->of[i].name, "failures",
                                                   (json_int_t)w->of[i].failures, "failures_total",
                                                   (json_int_t)w->of[i].failures_total, "down_since_us",
                                                   (json_int_t)w->of[i].down_since_us));
    return json_pack("{s:I, s:o}", "recoveries", (json_int_t)w->recoveries, "databases", databases);
}

static uint64_t count_of(const json_t *object, const char *key)
{
    long long n = json_number(object, key, 0);
    return n > 0 ? (uint64_t)n : 0;
}

void watch_resume(struct watch *w, const json_t *kept)
{
    size_t i;
    json_t *one;
    w->recoveries += count_of(kept, KEY(recoveries));
    json_array_foreach(FIELD(kept, databases), i, one)
    {
        struct watch_database *d = entry(w, FIELD_TEXT(one, name));
        uint64_t failures = count_of(one, KEY(failures));
        if (d == NULL)
            return;
        d->failures_total += count_of(one, KEY(failures_total));
        if (failures == 0)
            continue;
        if (d->failures == 0) { /* it recovered while nobody looked */
            w->recoveries++;
            continue;
        }
        d->failures += failures;
        if (FIELD_NUMBER(one, down_since_us, 0) > 0)
            d->down_since_us = FIELD_NUMBER(one, down_since_us, 0);
    }
}
