/* pg_listing.h: what pgBackRest's repositories hold, and how far each of their backups restores.  No I/O and no clock.
 *
 * A listing has only names.  It shows that a restore must fail, but only a test restore shows that one succeeds. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_LISTING_H
#define PGMESH_NODE_PG_ARCHIVE_PG_LISTING_H

#include "policy/wal_name.h"

enum { PG_LISTING_LABEL_SIZE = 64 };

struct listed_backup {
    char label[PG_LISTING_LABEL_SIZE];
    char prior[PG_LISTING_LABEL_SIZE]; /* the backup on which it builds; "": it is a full one */
    int repository;
    uint64_t system_id;
    int64_t began_s, ended_s;
    uint32_t timeline;
    uint32_t segment_bytes;
    lsn_t start, end;
    int64_t bytes;
    bool has_bad_pages; /* pgBackRest has seen a page with a wrong checksum. */
    bool has_directory; /* with a manifest; pgBackRest goes on naming a backup that somebody has removed */
};

/* Either a history file, or the segments of one timeline from one place to another, inclusive. */
struct listed_wal {
    int repository;
    uint64_t system_id;
    uint32_t timeline;
    bool is_history;
    uint64_t first, last;
    char directory[16]; /* of a history file, such as "15-1" */
};

struct pg_listing {
    char stanza[128];
    bool is_complete; /* Every repository for which we have asked was read. */
    bool
        lacks_stanza; /* One of them was read, but has no such stanza.  It may be a file system that is not mounted. */
    int n_backups, n_wal; /* The backups are in the order of their ends. */
    struct listed_backup *backups;
    struct listed_wal *wal;
};

/* The timelines that a restore follows, as from wal_history_parse(). */
struct listing_target {
    const struct wal_timeline *history;
    int n_timelines;
    bool uses_any_repository; /* Otherwise it takes WAL only from the backup's own. */
};

enum listing_verdict {
    LISTING_OFF_HISTORY,  /* The backup ends in WAL that the target timeline does not have. */
    LISTING_LACKS_FILES,  /* Its directory is missing, or a backup on which it builds. */
    LISTING_INCONSISTENT, /* The WAL from its start to its end is not all there. */
    LISTING_RESTORES
};

struct listing_reach {
    enum listing_verdict verdict;

    /* These are set for the last two verdicts. */
    lsn_t lsn; /* The replay gets all WAL before this position, which is the start of a segment, */
    struct wal_file missing; /* and then lacks this segment or history file. */
    lsn_t
        held; /* The end of the target's last segment in the repository.  If that exceeds `lsn`, there is a gap. */
};

/* Decides how far a backup restores.  PostgreSQL's search for the newest timeline stops at the first number without a
 * history file, so the replay needs one for every number after the backup's timeline. */
struct listing_reach pg_listing_find_reach(const struct pg_listing *listing,
                                           const struct listed_backup *backup, struct listing_target target);

/* Returns the backup with that label in that repository, or NULL. */
const struct listed_backup *pg_listing_find_backup(const struct pg_listing *listing, int repository,
                                                   const char *label);

#endif
