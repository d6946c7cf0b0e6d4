/* log_news.h: what the core exchanges with a witness log and its sender, and what heartbeats say about them. */
#ifndef PGMESH_MESH_WIRE_LOG_NEWS_H
#define PGMESH_MESH_WIRE_LOG_NEWS_H

#include "policy/witness_log.h"

/* A copy of the data that has, or can fetch from the archive, all WAL before `at`, and so can replay a log that begins there. */
struct log_base {
    uint64_t term;    /* whose primary says so; 0: nobody has said anything */
    member_id member; /* MEMBER_NONE: a backup and the archive */
    dir_id dir;
    struct wal_position at; /* zeros: there is no base */
};

static inline bool log_base_is_backup(const struct log_base *base)
{
    return base->member == MEMBER_NONE && base->at.lsn != 0;
}

/* From the witness's core to its log.  A log acknowledges nothing before its first permit. */
struct log_permit {
    uint64_t number;
    member_id writer; /* who may append, trim and reset; MEMBER_NONE: nobody */
    uint64_t term;
    struct log_base base;  /* to be stored with the next flush, for a primary whose agent restarts */
    dir_id archive_reader; /* likewise: the directory that has shown that it can read the archive */
    lsn_t base_end;        /* likewise: where the base's own WAL ends */

    /* Where that term's timeline began.  A reader learns from it whether the log has the commits of earlier terms. */
    struct wal_position fork;
};

/* From the log to the witness's core. */
struct log_report {
    struct wal_log_state state; /* Its id is 0 while the log is being opened, or has failed. */
    uint64_t permit;      /* `state` covers all that earlier permits than this one will ever acknowledge */
    struct log_base base; /* as stored */
    bool is_full;
    uint32_t disk_ms; /* how long the last write or test took, or the current one has waited */
    uint64_t bytes_per_s;
    char error[TEXT_SIZE]; /* "": the disk works */
    dir_id archive_reader; /* These two are as stored, and reach other members in struct log_news. */
    lsn_t base_end;
};

/* From the primary's core to its sender. */
struct sender_order {
    member_id witness; /* MEMBER_NONE: there is nothing to do */
    dir_id log_id;     /* as in struct wal_log_state */
    dir_id dir;        /* for application_name */
    uint64_t term;
    uint64_t run; /* 0: stay idle.  With each new number, begin again by witness_log_needs_reset(). */
    struct wal_position base; /* Trim up to here, also while idle; zeros: do not. */
    bool is_alone;          /* No standby is listed: report "applied", and let logical clients wait for us. */
    bool is_archive_shared; /* A standby reads our archive, so what we can read there is not only ours. */
    lsn_t archive_needed;   /* The base needs the WAL from here on from the archive; 0 if it needs none. */
    uint8_t n_history;
    struct history_row history[HISTORY_MAX];
};

enum sender_state {
    SENDER_IDLE,
    SENDER_STARTING,
    SENDER_STREAMING,
    SENDER_FAILED, /* until an attempt succeeds; also while idle, if the log cannot be reached */
    SENDER_FULL,
    SENDER_WAL_GONE,
    SENDER_DIFFERS /* The log has WAL of our own timeline that we lack. */
};

struct sender_report {
    enum sender_state state;
    char error[TEXT_SIZE];
};

/* Why the witness could not stand in.  The numbers are sent in heartbeats. */
enum log_obstacle {
    LOG_USABLE,
    LOG_UNWANTED, /* by the durability, the number of standbys or the rule on sites; or the witness is leaving */
    LOG_ABSENT,
    LOG_NO_VOTE,
    LOG_SICK,
    LOG_OLD_MEMBER,
    LOG_FULL,
    LOG_SLOW,
    LOG_SENDER_FAILS,
    LOG_NO_BASE,
    LOG_ABANDONED /* It holds the only copy of a timeline that a forced failover gave up. */
};

/* A database sends this once it knows of a log, and thereby shows that it can use one. */
struct log_news {
    member_id witness;
    dir_id dir;               /* witnesses: as a sync set would list the log; 0: it cannot be used */
    struct log_report report; /* The primary fills in only its base, and its sender's error. */
    bool sends;               /* the primary: the sender is meant to run */
    bool stands_in;           /* the primary: the log acknowledges commits */
    uint8_t obstacle;         /* the primary: enum log_obstacle */
    uint8_t is_leaving;       /* a standby: its data are about to be replaced by a clone */

    /* A good backup and the archive lead up to here; zeros: not known.  A witness repeats the highest that it has
     * heard from a primary, for a successor that was away. */
    struct wal_position backup_reach;

    /* A server's directory, if it has shown that it can read the archive; otherwise 0.  A witness repeats what it last
     * heard from the log's base, for a primary whose agent restarts. */
    dir_id archive_reader;

    lsn_t base_end;      /* a witness: where the base's own WAL ended when it was last heard, or 0 */
    uint8_t has_expired; /* the primary: the archive no longer has the WAL between that end and the log */
};

struct log_news_list {
    uint8_t n;
    struct log_news of[1];
};

#endif
