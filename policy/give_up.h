/* give_up.h: the one rule that decides whether pgmesh stops the primary's PostgreSQL.
 *
 * PostgreSQL is killed only if another server has taken over, or is shown to be able to do better.  Otherwise it waits,
 * frozen if it has no lease, for a bounded time.  A kill ends every session and costs a crash recovery, so it must cure
 * something.  A primary that commits promptly is therefore only switched over, and so is one that commits at all in async
 * mode, where a kill loses commits.  But if the healthy members could serve, they do so within a stated time.
 * See docs/internals/protocol.md, "Giving up". */
#ifndef PGMESH_POLICY_GIVE_UP_H
#define PGMESH_POLICY_GIVE_UP_H

#include <stdint.h>

enum {
    /* Clients that connect directly hang on a frozen server, because its kernel still acknowledges their packets. */
    GIVE_UP_FROZEN_MS = 10000,
    /* What looks like work may be a livelock, or another program's use of the same disk. */
    GIVE_UP_SILENT_MS = 60000,
    /* For this long, a trouble of the next primary is suspected of having followed from the last one. */
    GIVE_UP_DAMPED_MS = 600000
};

enum trouble {
    TROUBLE_UNFIT,    /* The server cannot be this term's primary, however long it waits. */
    TROUBLE_HALTED,   /* A signal has suspended all its processes. */
    TROUBLE_SILENT,   /* It does not complete the test write. */
    TROUBLE_LIMPING,  /* It completes test writes, but they are often late. */
    TROUBLE_STALLED,  /* One of its disks does not answer, although PostgreSQL may. */
    TROUBLE_STARTING, /* It is not writable yet. */
    TROUBLE_NO_LEASE
};

struct trouble_facts {
    enum trouble trouble;
    int64_t lasted_ms;
    int64_t patience_ms; /* the configured time limit for this trouble */
    int64_t idle_ms;     /* since its disk or its processors were last seen to work */
    int64_t own_disk_ms; /* for how long its own disk has completed test writes quickly */
    int64_t blocked_ms;  /* for how long commits have waited during a stall, with a sound successor at hand */
    int64_t unsent_ms;   /* since its WAL last arrived at a standby, or applications last wrote some */
    int64_t uncommitted_ms; /* since another session than the test's was seen to commit */
    int64_t unwritten_ms;   /* for how long the test write has failed; 0: only new sessions do */
    int64_t limped_ms;      /* since a late test write last completed */
    int late_percent;       /* the share of the last minute in which it was late without an excuse */
    bool has_successor; /* Another server would take over, and every disk that the election needs is quick. */
    bool has_sound_successor; /* Such a server would also commit, and needs no sick disk for that. */
    bool is_successor_fit;    /* Applications could reach that server, and in async mode it has kept up. */
    bool prefers_restart;     /* It starts again in its term, and on_crash does not demand a failover. */
    bool can_switch_over;     /* That server has caught up, and our own disks answer. */
    bool has_switched_over;   /* A primary has tried that of its own accord within GIVE_UP_DAMPED_MS. */
    bool data_disk_hangs;     /* It has done so for GIVE_UP_SILENT_MS. */
    bool is_used;             /* More WAL is flushed, here or on a standby, than the test writes explain. */
    bool is_loaded;           /* Within patience_ms, its disk or its processors were saturated by a load. */
    bool is_async;
    bool is_needed_as_standby; /* A successor would commit nothing until this server has rejoined. */
    bool needs_order;          /* No election would follow, because of a pause or of observe_only. */
    bool is_forced;            /* An operator has asked for a failover, and accepts a loss of data. */
    bool voters_left;          /* So many voters were shut down that no election is possible. */
    unsigned repeats;          /* recent terms that were given up for silence or lateness */
};

enum remedy { REMEDY_WAIT, REMEDY_SWITCH_OVER, REMEDY_SHUT_DOWN, REMEDY_KILL };

enum remedy give_up_choose_remedy(const struct trouble_facts *f);
/* Tells whether a disk that needs `write_ms` for a test write does clearly better than a primary that has been silent
 * for `silent_ms`. */
bool give_up_disk_is_quick(int64_t write_ms, int64_t silent_ms, int64_t patience_ms);

#endif
