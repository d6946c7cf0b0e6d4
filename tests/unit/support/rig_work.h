/* rig_work.h: drives a primary through the operations that the record keeps. */
#ifndef PGMESH_TESTS_UNIT_SUPPORT_RIG_WORK_H
#define PGMESH_TESTS_UNIT_SUPPORT_RIG_WORK_H

#include "tests/unit/support/rig_rows.h"

static inline void wait(struct rig *r, int ms)
{
    for (int t = 0; t < ms; t += 50) {
        rig_run(r, 50);
        if (r->core->upkeep.running)
            rig_obey(r);
        rig_sample(r);
    }
}

static inline const struct work *work(const struct rig *r)
{
    return &decided(r->core)->care.work;
}

/* Every member reads such records. */
static inline struct rig *running(void)
{
    struct rig *r = rig_running(DB1);
    for (int id = 1; id <= APP1; id++)
        r->beat[id].reads = FRAME_VERSION_SITES;
    wait(r, 100);
    return r;
}

static inline struct rig *order(struct rig *r, enum command_kind kind, member_id target, uint64_t in_s)
{
    struct command m = rig_command(r, kind, target);
    m.when = in_s ? RIG_WALL_S + (uint64_t)(r->us / 1000000) + in_s : 0;
    rig_clear(r);
    rig_submit(r, &m);
    wait(r, 300);
    return r;
}

static inline bool confirms(const struct rig *r, member_id id)
{
    return sync_set_find(&decided(r->core)->sync[0], id) != NULL;
}

/* Its heartbeats say that it has been down for the work, and streams again. */
static inline void back(struct rig *r, member_id id)
{
    r->beat[id].restarted = work(r)->id;
    wait(r, 100);
}

static inline void run(struct rig *r, enum pg_phase phase)
{
    r->pg.phase = phase;
    r->pg.answering = phase == PG_PRIMARY;
    r->pg.confirmed_dead = r->pg.clean = phase == PG_DOWN;
    r->pg.progress = PG_GOAL_REACHED;
    rig_sample(r);
}

#endif
