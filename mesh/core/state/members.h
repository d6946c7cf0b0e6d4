/* members.h: tracks the other members and their restarts, detects from their heartbeats that our own vote file is
 * lost or out of date, and tells which database servers could be promoted. */
#ifndef PGMESH_MESH_CORE_STATE_MEMBERS_H
#define PGMESH_MESH_CORE_STATE_MEMBERS_H

#include "mesh/core/state/core_state.h"
#include "mesh/wire/promotion_bar.h"

/* Checks that the frame comes from the newest known run of its sender's process, and notes a newer run.  Returns
 * the reason to reject the frame, or REJECT_NONE. */
enum reject members_incarnation(struct core *c, const struct frame *f);
void members_recall(struct core *c);
void members_keep(struct core *c);
/* Tells whether the voters of the decided cluster state for which `counts` is true are a quorum. */
bool members_form_quorum(const struct core *c, bool (*counts)(const struct core *c, int index));
/* Sets c->vouching.done once we have heard from a quorum, ourselves included, that knows of no newer version of
 * our vote file.  Until then we must not vote, because the file may have been rolled back. */
void members_vouch(struct core *c);
bool peer_fresh(const struct core *c, int index, span within);
/* Tells whether the member is this one, or was heard within a lease. */
bool member_is_present(const struct core *c, int index);
/* Tells whether another server that is present runs as a standby. */
bool members_have_standby(const struct core *c);
/* Detects from another member's report `h` that our vote file is out of date, and then treats the file as lost.  That
 * is so if the member heard another process of ours whose vote file counter was at least the one we started with. */
void members_heard_of_self(struct core *c, const struct heard *h);
/* If our vote file was lost, learns from a quorum our voter epoch, a counter that each readmission increases. */
void members_find_epoch(struct core *c);
/* If our vote file was lost and another member is the only voter, begins a new file.  That voter is in every quorum until
 * we have a vote again, so nothing can depend on what we have forgotten. */
void members_renew_store(struct core *c);
/* Returns what the sender of `h` had last heard from `who`, or NULL if it had heard nothing. */
const struct heard *heard_find(const struct heartbeat *h, member_id who);
/* Returns how long the sender of `h` had not heard from `who` when it sent that heartbeat. */
span heard_age(const struct heartbeat *h, member_id who);
/* Tells whether the sender of `h` hears `who` over their own link, and not only through other members. */
bool heard_directly(const struct heartbeat *h, member_id who);
/* Returns the sequence number of the last heartbeat that the sender of `h` had received from `who`.  Returns 0 if
 * there was none, or if it came from another process than the one with this nonce. */
uint64_t heard_seq(const struct heartbeat *h, member_id who, uint64_t nonce);
void lost_store(struct core *c, uint64_t at_least, const char *why);
/* The next four functions report what a server's configuration allows: promotion, acknowledging commits, serving
 * readers, and delayed replay (docs/guides/replication.md#standby-roles).  A server that we have never heard has the
 * defaults.  Which servers a failover needs depends not on this, but only on the recorded synchronous standbys. */
/* Tells whether our configuration, the cluster state and our WAL allow this server to be promoted. */
bool may_be_promoted(const struct core *c);
bool database_confirms(const struct core *c, int index);
bool database_takes_readers(const struct core *c, int index);
uint32_t database_delay_ms(const struct core *c, int index);
/* Tells whether these final WAL positions (seals) prove that a failover loses no commit.  Like seals_suffice(),
 * this uses the synchronous standbys that `base` lists, whatever their configuration says now. */
bool seals_prove(const struct core *c, const struct record *base, const struct sealed *seals, size_t n);
/* Returns a server's report on its PostgreSQL.  For a peer, this comes from its last heartbeat.  For this member,
 * it is the report that we would send now. */
struct pg_report member_report(const struct core *c, int index);
bool member_has_virtual_address(const struct core *c, int i);
/* Counts what makes a server a worse successor than another. */
unsigned member_count_defects(const struct core *c, int i);
/* Stores the end of a server's WAL in *end, and returns true.  A stopped server's report names only its last checkpoint,
 * so if it has not read its WAL, this stores that lower bound and returns false. */
bool member_find_wal_end(const struct core *c, int index, struct sealed *end);
/* Tells whether our WAL receiver claims to be streaming, but has been idle for so long that it must be hung. */
bool receiver_hangs(const struct pg_sample *s);
/* Tells whether the server's settings and preflight checks allow a promotion, whatever its PostgreSQL is doing
 * now. */
bool database_is_willing(const struct core *c, int index);
/* Tells whether it is this server's turn to scrub, and no clone, backup or change of primary needs the disks. */
bool database_may_scrub(const struct core *c);
/* Returns the number of the list of buffers that our primary offers, or 0. */
uint16_t database_find_warm_list(const struct core *c);
/* Tells whether a server with this report could state where its WAL ends, as a failover requires. */
bool report_can_seal(const struct pg_report *g);
/* Returns why a server, which may be this member, cannot be promoted according to its report, or BAR_NONE. */
enum promotion_bar database_bar(const struct core *c, int index);
/* database_eligible() tells whether the server can be promoted and its heartbeats arrive on time.
 * database_barred() returns the reason why not, as a static sentence for the operator, or NULL if the server is
 * eligible. */
bool database_eligible(const struct core *c, int index);
const char *database_barred(const struct core *c, int index);

/* Returns a reachable server that may have the last commits and is still starting, or MEMBER_NONE.  That is the primary
 * of the decided term or a synchronous standby.  Nobody is told to accept a loss of data before it is done. */
member_id members_find_recovering(const struct core *c);
/* Tells whether two members are in different regions.  Always returns false if the cluster does not use
 * regions. */
bool member_is_remote(const struct core *c, member_id id, member_id other);
/* Tells whether `r` lists this server, with its current data directory, as a synchronous standby. */
bool directory_is_listed(const struct core *c, const struct record *r);
/* Tells whether an operator has ordered a failover to this server, and accepts data loss. */
bool is_forced_on_us(const struct core *c);
/* Tells whether our WAL may differ from the cluster's.  If so, this server neither states its WAL position for a
 * failover nor is promoted, unless an operator accepts data loss. */
bool wal_is_suspect(const struct core *c);

#endif
