/* fence_page.h: the page of memory that the guard and the agent share: until when PostgreSQL may acknowledge.
 *
 * The agent writes the lease deadline and the term for which PostgreSQL is armed; the guard reads them and writes back
 * what it did.  The deadline stands under a sequence lock; an agent that dies while writing leaves the lock odd, and the
 * guard goes on with the last whole deadline, which is never later than the one that was being written is allowed to be.
 *
 *   not armed   no PostgreSQL runs as primary (none, or a standby): the guard leaves it alone
 *   armed T     PostgreSQL runs, or may at any moment run, as the primary of term T: it must be frozen whenever no
 *               deadline of term T lies ahead
 *
 * After an upgrade a new agent runs under the old guard until the service is restarted, so the page says how it is laid out.
 * A change of what is there, or of what it means, is a new number (what is added at the end reads 0 beside an older program); an agent refuses a page whose number it does not know
 * (fence_page_known), since a deadline in the wrong place would fence nothing.
 *
 * The agent arms before it starts or promotes a primary and waits until the guard has seen it (fence_page_arm); it
 * disarms when every process is confirmed dead. */
#ifndef PGMESH_NODE_FENCE_FENCE_PAGE_H
#define PGMESH_NODE_FENCE_FENCE_PAGE_H

#include <stdatomic.h>
#include <stddef.h>

#include "policy/instant.h"

enum { FENCE_PAGE_LAYOUT = 1 };
struct fence_page {
    /* by the agent */
    _Atomic uint32_t lock; /* odd: being written */
    /* by the guard, once; in no layout anywhere else.  0: a guard from before there were numbers, whose layout was 1 */
    _Atomic uint32_t layout;
    _Atomic uint64_t lease_term;
    _Atomic int64_t boot_ns, raw_ns;
    _Atomic uint64_t armed_term; /* 0: not armed */
    _Atomic uint32_t
        dismissed; /* PostgreSQL is fenced and another guard takes over: this page means nothing any more */
    /* by the guard */
    _Atomic uint64_t seen_term; /* the armed_term it acts on */
    _Atomic uint32_t frozen;    /* it holds PostgreSQL frozen */
    _Atomic uint32_t freezes, thaws, kills;
    _Atomic int64_t thawed_boot_ns; /* when it thawed last */
    _Atomic int64_t late_ns;        /* the latest that its timer was in the last hour or two; 0 from an older guard */
    /* By the agent: until when a frozen server of that term should not be killed.  A frozen server is safe for any length
     * of time, so a torn read does no harm and these need no lock. */
    _Atomic uint64_t stay_term;
    _Atomic int64_t stay_boot_ns, stay_raw_ns;
    _Atomic uint64_t shutdown_term; /* by the agent: a frozen server of that term is to be shut down cleanly */
};

_Static_assert(offsetof(struct fence_page, layout) == 4 && offsetof(struct fence_page, late_ns) == 80,
               "another layout: give it the next number");

struct fence_lease {
    uint64_t term;
    instant until;
};

/* Both programs run this.  Reads both clocks. */
instant fence_now(void);

/* Makes a page (the guard), or maps one by its descriptor (the agent).  NULL on failure. */
struct fence_page *fence_page_make(int *fd);
struct fence_page *fence_page_map(int fd);
/* Is its layout one that this program knows? */
bool fence_page_known(const struct fence_page *page);

/* The guard's read; false: the page is being written, *out is untouched. */
bool fence_page_read(struct fence_page *page, struct fence_lease *out);
/* Returns the last request of fence_page_stay_frozen().  Its term is 0 if there was none. */
struct fence_lease fence_page_read_stay(struct fence_page *page);

/* The agent's side.  `bell` is an eventfd that wakes the guard; -1: nobody to wake. */
void fence_page_lease(struct fence_page *page, int bell, instant until, uint64_t term);
/* Asks the guard not to kill a frozen server of that term before `until`.  A guard of an older release ignores this. */
void fence_page_stay_frozen(struct fence_page *page, instant until, uint64_t term);
/* Asks the guard to shut a frozen server of that term down cleanly; 0 withdraws the request.  An older guard kills it. */
void fence_page_shut_down(struct fence_page *page, int bell, uint64_t term);
/* Is a deadline for that term still ahead? */
bool fence_page_held(struct fence_page *page, uint64_t term);
/* Arms for `term`; true once the guard acts on it (at most `wait_ms` later), or at once without a guard. */
bool fence_page_arm(struct fence_page *page, int bell, uint64_t term, int wait_ms);
void fence_page_disarm(struct fence_page *page, int bell);

#endif
