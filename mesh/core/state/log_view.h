/* log_view.h: what any member knows about the witness log, from its record and the heartbeats. */
#ifndef PGMESH_MESH_CORE_STATE_LOG_VIEW_H
#define PGMESH_MESH_CORE_STATE_LOG_VIEW_H

#include "mesh/core/state/core_state.h"

/* The way around a refusal to give up the standby that is the last base. */
#define LOG_VIEW_BASE_HINT "First schedule a physical backup, or run \"pgmesh durability sync\"."

struct log_status {
    member_id witness;
    bool is_listed;    /* A failover needs its seal. */
    bool is_reachable; /* Otherwise `report` is the last that was heard. */
    bool stands_in;
    enum log_obstacle obstacle;
    const char *sender_error;
    struct log_report report;
    struct log_base base;
    bool has_expired;     /* The archive no longer has WAL that the base needs. */
    bool lacks_commits;   /* The base is a backup, but a restore of it and the log would lose commits. */
    bool allows_failover; /* The base is a standby that could replay the log.  A backup needs a restore. */
};

/* Returns the last news of that member, which may be this one, or NULL if it has sent none. */
const struct log_news *log_view_find_news(const struct core *c, member_id id);
/* Returns where the WAL of the base ended when we last heard that standby, or 0. */
lsn_t log_view_find_base_end(const struct core *c, const struct log_base *base);
/* Returns the witness that the record lists, or else the primary's choice, or else one that offers a log, or
 * MEMBER_NONE. */
member_id log_view_find_witness(const struct core *c);
/* Returns the size of the largest log that a witness offers.  Without any, that is still `remembered_mb`, until the option
 * is turned off or three database servers have no witness left. */
uint32_t log_view_find_wanted_mb(const struct core *c, uint32_t remembered_mb);
/* Returns how far a good backup and the archive lead, or 0.  That is at least to the beginning of `log`, which may be
 * NULL, if an earlier primary has said so. */
lsn_t log_view_find_backup_reach(const struct core *c, const struct log_news *log);
/* Tells whether that standby is waiting for the log to be filled, so that a backup can be the base during its clone. */
bool log_view_is_leaving(const struct core *c, member_id standby);
struct sealed log_view_make_seal(const struct core *c, const struct log_news *news);
/* Stores the seal that the listed witness would give now.  Returns false if none is to be expected. */
bool log_view_predict_seal(const struct core *c, struct sealed *seal);
/* Likewise, but also finds a full log that is no longer listed, from which a forced failover saves what it can. */
bool log_view_find_copyable(const struct core *c, struct sealed *end);
/* Returns what keeps that witness from standing in, whichever server is the primary. */
enum log_obstacle log_view_find_obstacle(const struct core *c, member_id witness);
/* A server of an earlier release takes no seal from a witness, so it could not win an election. */
bool log_view_has_old_member(const struct core *c);
/* Tells whether the witness has a log that this primary does not use, but that a successor could. */
bool log_view_is_spare(const struct core *c, member_id witness);
/* Tells whether a server with this report has all that the listed log has acknowledged, or could copy the rest. */
bool log_view_is_within_reach(const struct core *c, const struct pg_report *g);
/* Returns false if no witness keeps WAL. */
bool log_view_describe(const struct core *c, struct log_status *status);
/* Tells whether commits would stop without one particular base of the log, and stores that standby, or MEMBER_NONE for the
 * backups.  Every command that takes a base away asks this. */
bool log_view_find_last_base(const struct core *c, member_id *base);
const char *log_view_name_obstacle(enum log_obstacle obstacle);
/* Returns a clause that can follow "the witness cannot stand in, because". */
const char *log_view_explain_obstacle(enum log_obstacle obstacle);
/* Tells whether this server is copying the log for a failover, or replaying the copy. */
bool log_view_is_copying(const struct core *c);

#endif
