/* sim_host.h: what a simulated host has: clocks, a guard, a disk, a PostgreSQL. */
#ifndef PGMESH_TESTS_SIM_SIM_HOST_H
#define PGMESH_TESTS_SIM_SIM_HOST_H

#include "mesh/core/state/core_types.h"
#include "node/pg/plan/data_plan.h"
#include "node/pg/plan/pg_stream.h"
#include "tests/sim/sim_base.h"

/* ---- hosts -------------------------------------------------------------------------------------------------------- */
struct clock {
    ns_t since;   /* real time of the last change */
    int64_t base; /* reading then */
    int32_t ppm;  /* rate error */
    bool stopped; /* a paused VM */
};

struct guard {
    bool armed;   /* a deadline was given */
    bool gone;    /* killed: nobody watches the deadline but the anchor */
    ns_t wake_at; /* the EV_GUARD under way, 0 none */
    instant deadline;
    uint64_t term;
    ns_t froze_at;   /* 0: not frozen, nor freezing */
    ns_t expired_at; /* when it saw the deadline pass */
    instant spared;  /* The agent has asked it not to kill before then. */
};

struct disk {
    uint8_t bytes[DURABLE_MAX];
    size_t len; /* 0: nothing there */
    struct {
        uint8_t bytes[DURABLE_MAX];
        size_t len;
        uint64_t generation;
    } copy[SIM_COPIES]; /* the store as it stood at some moments */
    int copies;
    uint64_t generation; /* raised by every STORE */
    ns_t write_ns;       /* how long a STORE takes, mean */
    ns_t stalled_since, stalled_until;
    bool spares_data; /* The data are on another disk, which the stall does not affect. */
};

/* ---- PostgreSQL ----------------------------------------------------------------------------------------------------- */
struct branch { /* one history of WAL: made by initdb or a promotion, written by one server only */
    uint32_t timeline;
    uint16_t parent;
    lsn_t fork;    /* where it left its parent */
    uint64_t term; /* of the record it was promoted under */
    member_id maker;
    lsn_t acked; /* highest commit that a client was told about */
    ns_t acked_at;
    lsn_t unsynced, unflushed; /* the same under an altered synchronous_standby_names, and synchronous_commit */
    lsn_t announced;           /* of the latter, the highest that a heartbeat has warned of; and that heartbeat */
    uint64_t announced_nonce, announced_seq;
    lsn_t heard[MEMBERS_MAX]; /* the highest of which each member had been warned when it last spoke */
};
enum { BRANCH_ROOT = 0, BRANCH_NONE = 0xffff };
struct content { /* what lies in a data directory: all of `branch` and its parents up to `lsn` */
    uint16_t branch;
    lsn_t lsn;
};

enum op {
    OP_NONE,
    OP_START_PRIMARY,
    OP_START_STANDBY,
    OP_KILL,
    OP_STOP,
    OP_SWITCH,
    OP_WRITABLE,
    OP_INIT,
    OP_REWIND,
    OP_CLONE,
    OP_UPGRADE,
    OP_CUT,
    OP_REPLAY,
    OP_FETCH,
    OP_REAP
};

struct sender { /* a walsender, for one standby */
    bool up;
    uint32_t conn;
    dir_id dir; /* of application_name */
    lsn_t flush;
    lsn_t waiting; /* a confirmation that it has not read yet */
    uint32_t view; /* the setting it knows */
    ns_t last_heard;
};

struct pg {
    enum pg_phase phase;
    bool frozen;
    bool hung;          /* answers nobody, confirms nothing (disk hangs) */
    bool halted;        /* ... because every process of it is: no answer can come */
    bool busy;          /* ... because of a load, which keeps its disk working */
    bool limps;         /* ... but that disk is far too slow */
    bool exists;        /* a data directory */
    bool refuses;       /* its configuration: no start as a primary succeeds */
    bool forbids;       /* an operator's program: no promotion of it is allowed */
    ns_t forbidden;     /* until then it says that one was not */
    bool torn;          /* half rewound or half copied: unusable */
    bool clean;         /* shut down cleanly */
    bool restored;      /* came back from an old backup */
    bool writable_once; /* primary mode: PRIMARY, or on the way there */
    bool closed;        /* a primary that admits no application (mesh/wire/admission.h) */
    lsn_t shown;        /* the end of its WAL when it became writable */
    struct content at;  /* of a primary: inserted; of a standby: flushed */
    lsn_t flushed;      /* of a primary */
    lsn_t replay;
    ns_t delay_ns;     /* a standby replays so much later; 0: at once */
    lsn_t replay_next; /* how far it will be when that has passed once more */
    lsn_t consistent;     /* no promotion below this LSN */
    uint32_t history_max; /* highest .history file seen */
    uint64_t system_id;
    uint64_t renewed;          /* of data that are upgraded beside these, 0: none are */
    uint32_t renewed_timeline; /* on which they begin */
    uint32_t start; /* raised by every start and death of a server */
    /* hand */
    struct pg_goal goal;
    enum pg_progress progress;
    enum op op;
    struct data_record record; /* of the data directory, as the agent stores it */
    enum data_want want;
    struct data_facts facts;   /* of the planner's current run */
    bool has_fresh;            /* A complete new directory waits beside the data. */
    lsn_t copy_from;
    ns_t sampled_at, beat_at;
    uint32_t tick_life;
    uint32_t op_seq;
    bool op_stalled; /* its time came while frozen */
    bool sealed;
    lsn_t sealed_lsn;
    lsn_t damaged_at;     /* replay cannot pass the record that begins here; 0: there is none */
    bool no_sessions;     /* a standby answers no query */
    bool started_sealed;  /* it has had no upstream since its start */
    uint64_t fetched_seq; /* the goal for which WAL was last copied from another standby */
    ns_t promote_ns, replay_ns;
    uint64_t armed_term; /* the guard freezes it whenever no deadline of that term lies ahead */
    uint32_t promote_timeline;
    uint64_t promote_term;
    bool sample_due;
    /* standby */
    int upstream; /* index of the member, -1 none */
    dir_id name_dir;
    uint64_t follows_term; /* of the goal for which that upstream was set */
    ns_t chain_whole_at;   /* when it was last seen not to stream from a feeder without WAL */
    uint32_t conn; /* 0: not connected */
    ns_t last_msg, retry_at;
    ns_t flush_ns; /* how late it confirms what it receives */
    /* primary */
    struct sync_set setting[16]; /* by number modulo 16 */
    uint32_t setting_now;        /* newest number */
    bool waits_known;            /* do the backends know that somebody must confirm? */
    uint32_t waits_view;         /* the newest setting that they know */
    struct sender sender[SIM_MEMBERS];
    lsn_t wait[SIM_CLIENTS]; /* commits not yet acknowledged, 0 none */
    ns_t wait_since[SIM_CLIENTS];
    bool altered;             /* the setting was changed from outside, and some backend may still have that */
    ns_t noticed_at;          /* when the agent will find it out; 0: it has */
    struct sync_set intended; /* what it then puts back */
    uint32_t sync_drifts;
    bool promoted_by_hand;
    bool shows_tampering; /* the next start finds that WAL is missing, or that the standby ran alone */
    dir_id distrusted;    /* these two as in struct pg_sample */
    uint64_t diverged_term;
    bool void_reloads; /* a standby's reloads apply nothing */
    /* order */
    bool order_active, order_written, order_proven;
    struct pg_sync_order order;
    enum pg_progress order_progress;
    lsn_t order_mark, order_lsn;
    ns_t order_since;
};

#endif
