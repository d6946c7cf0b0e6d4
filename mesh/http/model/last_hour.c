#include "mesh/http/model/last_hour.h"

#include "mesh/io/system/json_fields.h"

#include <stdio.h>
#include <string.h>

/* WAL that was written while nobody looked belongs to no step. */
enum { LOOKS_APART_S = 10 };

static int64_t step_at(int64_t wall_us)
{
    return wall_us / 1000000 / COURSE_STEP_S;
}

/* Its place, emptied if it holds what is older than an hour. */
static struct course_step *step_of(struct course *c, int64_t number)
{
    struct course_step *s = &c->steps[number % COURSE_STEPS];
    if (s->number == number)
        return s;
    *s = (struct course_step){.number = number};
    for (int i = 0; i < DATABASES_MAX; i++)
        s->of[i] = (struct course_database){-1, -1};
    return s;
}

static const struct course_step *step_seen(const struct course *c, int64_t number)
{
    const struct course_step *s = &c->steps[number % COURSE_STEPS];
    return s->number == number ? s : NULL;
}

/* Was anything known of that database within the hour until then? */
static bool was_seen(const struct course *c, int place, int64_t last)
{
    for (int i = 0; i < COURSE_STEPS; i++) {
        const struct course_step *s = &c->steps[i];
        if (s->number > last - COURSE_STEPS && (s->of[place].lag_bytes >= 0 || s->of[place].connections >= 0))
            return true;
    }
    return false;
}

/* A new one takes the place of one that has left the cluster.  -1: there is no room. */
static int place_of(struct course *c, const char *name, int64_t last)
{
    int place = 0;
    for (int i = 0; i < c->n; i++)
        if (strcmp(c->names[i], name) == 0)
            return i;
    while (place < c->n && was_seen(c, place, last))
        place++;
    if (place == DATABASES_MAX || *name == '\0')
        return -1;
    c->n += place == c->n;
    snprintf(c->names[place], sizeof c->names[place], "%s", name);
    return place;
}

static void raise_to(int64_t *most, int64_t value)
{
    *most = value > *most ? value : *most;
}

static void look_at_wal(struct course *c, struct course_step *s, const struct view *v, int64_t wall_us)
{
    const struct view_member *primary = view_find(v, v->primary);
    int64_t lsn = v->serving ? primary->lsn : -1;
    bool follows = c->lsn > 0 && wall_us - c->lsn_us < LOOKS_APART_S * 1000000LL;
    if (follows && lsn > c->lsn)
        s->wal_bytes += lsn - c->lsn;
    if (lsn > 0) {
        c->lsn = lsn;
        c->lsn_us = wall_us;
    }
}

void last_hour_look(struct course *c, const struct view *v, int64_t wall_us)
{
    struct course_step *s = step_of(c, step_at(wall_us));

    /* A dead primary seems to serve until its lease expires, and the election fits between two looks. */
    s->unserved += !v->serving || (c->served_term != 0 && c->served_term != v->term);
    c->served_term = v->serving ? v->term : 0;

    c->running = 0;
    look_at_wal(c, s, v, wall_us);
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        int place = m->is_database && m->heard ? place_of(c, m->name, s->number) : -1;
        if (place < 0)
            continue;
        if (m->postgres == PG_PRIMARY || m->postgres == PG_RECOVERY)
            c->running |= 1U << place;
        raise_to(&s->of[place].lag_bytes, m->is_primary ? 0 : m->lag_bytes);
        raise_to(&s->of[place].connections, m->connections);
    }
}

/* ---- written, and read again ---------------------------------------------------------------------------------------------- */

json_t *last_hour_json(const struct course *c, int64_t wall_us)
{
    int64_t first = step_at(wall_us) - COURSE_STEPS + 1;
    json_t *unserved = json_array(), *wal = json_array(), *databases = json_array();

    for (int64_t n = first; n < first + COURSE_STEPS; n++) {
        const struct course_step *s = step_seen(c, n);
        json_array_append_new(unserved, json_number_or_null(s != NULL ? (long long)s->unserved : -1));
        json_array_append_new(wal, json_number_or_null(s != NULL ? s->wal_bytes : -1));
    }

    for (int i = 0; i < c->n; i++) {
        if (!was_seen(c, i, first + COURSE_STEPS - 1))
            continue;
        json_t *lag = json_array(), *connections = json_array();
        for (int64_t n = first; n < first + COURSE_STEPS; n++) {
            const struct course_step *s = step_seen(c, n);
            json_array_append_new(lag, json_number_or_null(s != NULL ? s->of[i].lag_bytes : -1));
            json_array_append_new(connections, json_number_or_null(s != NULL ? s->of[i].connections : -1));
        }
        json_array_append_new(databases,
                              json_pack("{s:s, s:o, s:o, s:b}", "name", c->names[i], "lag_bytes", lag,
                                        "connections", connections, "current", c->running >> i & 1));
    }

    return json_pack("{s:i, s:I, s:o, s:o, s:o}", "step_s", COURSE_STEP_S, "from_s",
                     (json_int_t)first * COURSE_STEP_S, "unserved_s", unserved, "wal_bytes", wal, "databases",
                     databases);
}

static int64_t number_at(const json_t *list, size_t i)
{
    const json_t *one = json_array_get(list, i);
    return json_is_integer(one) && json_integer_value(one) >= 0 ? json_integer_value(one) : -1;
}

static void resume_databases(struct course *c, struct course_step *s, const json_t *databases, size_t at)
{
    size_t i;
    json_t *one;
    json_array_foreach((json_t *)databases, i, one) {
        int place = place_of(c, FIELD_TEXT(one, name), s->number);
        if (place < 0)
            continue;
        s->of[place].lag_bytes = number_at(FIELD(one, lag_bytes), at);
        s->of[place].connections = number_at(FIELD(one, connections), at);
    }
}

void last_hour_resume(struct course *c, const json_t *kept, int64_t wall_us)
{
    const json_t *unserved = FIELD(kept, unserved_s), *wal = FIELD(kept, wal_bytes);
    int64_t last = step_at(wall_us), first = FIELD_NUMBER(kept, from_s, 0) / COURSE_STEP_S;
    if (FIELD_NUMBER(kept, step_s, 0) != COURSE_STEP_S || first <= 0)
        return;
    for (size_t i = 0; i < json_array_size(unserved) && i < COURSE_STEPS; i++) {
        int64_t number = first + (int64_t)i;
        bool wanted = number > last - COURSE_STEPS && number <= last && step_seen(c, number) == NULL;
        if (!wanted || number_at(unserved, i) < 0)
            continue;
        struct course_step *s = step_of(c, number);
        s->unserved = (unsigned)number_at(unserved, i);
        s->wal_bytes = number_at(wal, i) > 0 ? number_at(wal, i) : 0;
        resume_databases(c, s, FIELD(kept, databases), i);
    }
}
