#include "node/pg/plan/pg_step.h"

#include <string.h>

/* ---- the table ------------------------------------------------------------------------------------------------------- */

// clang-format off
#define REST    STEP_REST
#define DONE    STEP_REACHED
#define FAIL    STEP_FAIL
#define WAIT    STEP_WAIT
#define KILL    STEP_KILL
#define INITDB  STEP_INITDB
#define ADOPT   STEP_ADOPT
#define START_P STEP_START_PRIMARY
#define START_S STEP_START_STANDBY
#define START_X STEP_START_SEALED
#define PRIMARY STEP_PRIMARY
#define PROMOTE STEP_PROMOTE
#define IS_ONE  STEP_PROMOTED
#define FOLLOW  STEP_FOLLOW
#define SEAL    STEP_SEAL
#define REWIND  STEP_REWIND
#define CLONE   STEP_CLONE
#define STOP    STEP_SHUTDOWN
#define UPGRADE STEP_UPGRADE
/* A primary that is stopping when it shall serve: a switchover was undone, and its stop may wait for a standby that died. */
static const enum pg_step TABLE[GOAL_COUNT][STATE_COUNT] = {
    /*                  absent  down     starting starting recovery promot-  primary  stop-  busy  broken
                                         standby  primary           ing               ping               */
    [GOAL_NONE]     = { REST,   REST,    REST,    REST,    REST,    REST,    REST,    REST,  REST, REST  },
    [GOAL_KEEP]     = { REST,   REST,    WAIT,    WAIT,    REST,    WAIT,    REST,    WAIT,  REST, REST  },
    [GOAL_DOWN]     = { DONE,   DONE,    KILL,    KILL,    KILL,    KILL,    KILL,    KILL,  KILL, FAIL  },
    [GOAL_INIT]     = { INITDB, ADOPT,   KILL,    WAIT,    FAIL,    WAIT,    PRIMARY, WAIT,  WAIT, ADOPT },
    [GOAL_PRIMARY]  = { FAIL,   START_P, FAIL,    WAIT,    FAIL,    WAIT,    PRIMARY, KILL,  WAIT, FAIL  },
    [GOAL_PROMOTE]  = { FAIL,   START_X, WAIT,    KILL,    PROMOTE, PROMOTE, IS_ONE,  KILL,  WAIT, FAIL  },
    [GOAL_FOLLOW]   = { FAIL,   START_S, FOLLOW,  KILL,    FOLLOW,  KILL,    KILL,    KILL,  WAIT, FAIL  },
    [GOAL_REWIND]   = { CLONE,  REWIND,  KILL,    KILL,    KILL,    KILL,    KILL,    KILL,  WAIT, CLONE },
    [GOAL_CLONE]    = { CLONE,  CLONE,   KILL,    KILL,    KILL,    KILL,    KILL,    KILL,  WAIT, CLONE },
    [GOAL_SEAL]     = { FAIL,   START_X, SEAL,    KILL,    SEAL,    KILL,    KILL,    KILL,  WAIT, FAIL  },
    [GOAL_SHUTDOWN] = { DONE,   DONE,    KILL,    KILL,    STOP,    STOP,    STOP,    STOP,  WAIT, FAIL  },
    [GOAL_UPGRADE]  = { FAIL,   UPGRADE, KILL,    WAIT,    FAIL,    WAIT,    STOP,    STOP,  WAIT, FAIL  },
};
// clang-format on

enum pg_step pg_step_for(enum pg_goal_kind goal, enum pg_state state)
{
    return TABLE[goal][state];
}

enum pg_state pg_step_find_state(struct pg_standing s)
{
    switch (s.phase) {
    case PG_NONE:
    case PG_ABSENT: return STATE_ABSENT;
    case PG_DOWN: return STATE_DOWN;
    case PG_STARTING: return s.is_started_primary ? STATE_STARTING_PRIMARY : STATE_STARTING_STANDBY;
    case PG_RECOVERY: return STATE_RECOVERY;
    case PG_PROMOTING: return STATE_PROMOTING;
    case PG_PRIMARY: return STATE_PRIMARY;
    case PG_STOPPING: return STATE_STOPPING;
    case PG_BUSY: return STATE_BUSY;
    case PG_BROKEN: return STATE_BROKEN;
    }
    return STATE_BROKEN;
}

enum pg_goal_kind pg_step_find_meaning(const struct pg_goal *goal, struct pg_standing s)
{
    if (goal->kind == GOAL_DOWN && goal->gently) /* The guard thaws the server for this, or else kills it. */
        return GOAL_SHUTDOWN;
    bool is_copied =
        (goal->kind == GOAL_REWIND || goal->kind == GOAL_CLONE) && goal->dir && s.dir == goal->dir;
    return is_copied ? GOAL_FOLLOW : goal->kind;
}

/* sync and not_after are read at their point of use from the newest goal; a change of theirs interrupts nothing. */
bool pg_step_same(const struct pg_goal *a, const struct pg_goal *b)
{
    return a->kind == b->kind && a->term == b->term && a->timeline == b->timeline && a->dir == b->dir &&
           a->system_id == b->system_id && a->back == b->back && a->replaced == b->replaced &&
           a->upstream == b->upstream && a->checkpoint == b->checkpoint && a->successor == b->successor &&
           a->delayed == b->delayed && a->fetch_from == b->fetch_from && a->fetch_to == b->fetch_to &&
           a->fetch_timeline == b->fetch_timeline && a->feeder == b->feeder &&
           a->copy_orders == b->copy_orders && a->n_slots == b->n_slots &&
           memcmp(a->slots, b->slots, a->n_slots * sizeof a->slots[0]) == 0;
}
