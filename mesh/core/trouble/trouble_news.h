/* trouble_news.h: spreads the primary's own account of its trouble through heartbeats.
 *
 * A primary whose disk has stalled cannot store a RELEASE, and one that was paused learns of that only afterwards.
 * Its heartbeats say both, so that the others can explain the failover, test their disks before it, and damp the next
 * one. */
#ifndef PGMESH_MESH_CORE_TROUBLE_TROUBLE_NEWS_H
#define PGMESH_MESH_CORE_TROUBLE_TROUBLE_NEWS_H

#include "mesh/core/state/core_state.h"

/* The reason for giving up a term after silence.  Released versions use the same words, and members compare them. */
extern const char TROUBLE_NO_ANSWER[];
/* The same after lateness. */
extern const char TROUBLE_OFTEN_LATE[];
/* The same after a stall.  The name of the disk precedes it. */
#define TROUBLE_DISK_STALLED " disk does not answer"
/* The same after a forced or automatic switchover has run out of time.  The name of its target follows it. */
#define TROUBLE_FORCED       "too slow for the forced switchover to "

/* Looks for a pause of this process between the last step and `now`.  Call it before c->now advances. */
void trouble_news_note_step(struct core *c, instant now);
void trouble_news_fill(const struct core *c, struct heartbeat *h);
void trouble_news_hear(struct core *c, member_id from, const struct heartbeat *h);
/* Tells whether the primary, which is another member, says that its PostgreSQL or one of its disks is late. */
bool trouble_news_is_ailing(const struct core *c);
/* Returns the successor that the primary of `term` has named, in a heartbeat or in its RELEASE, or MEMBER_NONE. */
member_id trouble_news_find_heir(const struct core *c, uint64_t term);
void trouble_news_drive(struct core *c);
/* Returns the number of terms in the current series of those that were given up for silence. */
unsigned trouble_news_count_repeats(const struct core *c);
/* Notes that the primary of `term` has begun a switchover that no operator asked for. */
void trouble_news_note_switchover(struct core *c, uint64_t term);
/* Tells whether that has happened within GIVE_UP_DAMPED_MS. */
bool trouble_news_has_switched_over(const struct core *c);

#endif
