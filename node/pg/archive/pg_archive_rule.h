/* pg_archive_rule.h: decides the archive status of a file in pg_wal.  Pure.
 *
 * A file is "done" only on the word of a server that was responsible for archiving it, or if the archive returns
 * it and is known to work.  Everything else ends as "ready", so a mistake causes
 * a visible duplicate rather than a silent hole. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_RULE_H
#define PGMESH_NODE_PG_ARCHIVE_PG_ARCHIVE_RULE_H

#include "node/pg/server/pg_wal_status.h"

#define PG_ARCHIVE_LACKS "pgmesh-lacks-" /* the prefix of a gap's marker file, followed by FROM-TO */
#define PG_ARCHIVE_PASSED \
    "-passed-" /* and then by this and the time of the gap, once there is a later backup */
#define PG_ARCHIVE_SINCE "pgmesh-since-" /* and of a primary's, followed by its timeline and first position */
enum { ARCHIVE_HISTORIES_SIZE = 4096 };  /* room for 240 names; a quorum recovery alone adds 17 */

/* A primary's answer to the question how far it has archived. */
struct archive_answer {
    uint32_t timeline; /* that primary's timeline, or 0 if there is no answer */
    uint64_t open;     /* the position of its first unarchived segment */
    char histories
        [ARCHIVE_HISTORIES_SIZE]; /* the marker of its gap, if any, and its unarchived history files */
};

/* What the archive has under a name (pg_archive_get.h).  An error proves nothing. */
enum archive_found { ARCHIVE_ERROR, ARCHIVE_ABSENT, ARCHIVE_PRESENT, ARCHIVE_DIFFERENT };

/* What a server knows about a file.  A member that is zero proves nothing. */
struct archive_evidence {
    enum { ARCHIVE_AS_STANDBY, ARCHIVE_AT_PROMOTION, ARCHIVE_AS_PRIMARY } role;
    uint32_t timeline;                   /* our timeline */
    uint64_t end;                        /* the position of our first incomplete segment */
    uint64_t fork;                       /* and of the first segment of our timeline */
    bool reelected;                      /* we were the primary of that timeline, so our marks are reliable */
    const struct archive_answer *answer; /* the last answer of our primary */
    const char *former;                  /* the former primary's marks, as a text for wal_is_done_in() */
    uint32_t former_timeline;            /* the timeline of which that server was the primary */
    bool waited;                         /* it has had enough time to answer */
    bool placeholder;                    /* the file stands for a timeline whose real history we lack */
    enum archive_found found;            /* what the archive has under the file's name */
    bool accepts_others; /* archive_command took another file between two refusals of this one */
};

/* Returns the status that the file must have.  `now` is its present status. */
enum wal_status pg_archive_rule_mark(const struct wal_file *f, enum wal_status now,
                                     const struct archive_evidence *e);

/* A range of missing WAL segments, as WAL positions.  It is empty unless `to`, which is exclusive, exceeds `from`. */
struct wal_gap {
    uint64_t from, to;
    bool inherited; /* The former primary lacked this WAL too, and its archiver has gone on without it. */
    /* Nobody has said how far the WAL before `to` is archived.  The range is empty, and so is that of its marker. */
    bool is_unverified;
    /* A base backup has begun after the gap, which was found at this Unix time; 0: none has. */
    uint32_t passed_since;
};
/* Tells whether the answer names a gap that no backup has passed yet. */
bool pg_archive_rule_has_open_gap(const struct archive_answer *answer);
/* Returns the WAL that neither the archive nor this server has, given the position of our oldest segment. */
struct wal_gap pg_archive_rule_find_gap(const struct archive_answer *answer, uint64_t first);

/* Whether the archive can still need a standby's copy of a file. */
enum wal_need {
    WAL_NEED_UNKNOWN,
    WAL_NEED_NONE, /* The primary has the file, or has had it since its promotion. */
    WAL_NEED_GAP   /* The primary is looking for it. */
};
/* `listing` has the names in the primary's pg_wal, each between spaces.  It is NULL if the primary gave no answer. */
enum wal_need pg_archive_rule_find_need(const char *name, bool is_ready, const char *listing);

#endif
