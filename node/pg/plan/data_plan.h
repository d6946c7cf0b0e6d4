/* data_plan.h: decides what happens next to the data directory.  It does no I/O.
 *
 * The worker repeats four things: it observes, calls data_plan(), stores the record if that has changed, and performs
 * the action (node/pg/datadir/pg_data.h).  One such series is a "run", which ends with a verdict instead of an action.
 * Whatever a run has learned, apart from the record, is forgotten when it ends, so a run after a crash is no special
 * case.  The simulator and a table test call the same function. */
#ifndef PGMESH_NODE_PG_PLAN_DATA_PLAN_H
#define PGMESH_NODE_PG_PLAN_DATA_PLAN_H

#include "node/pg/plan/data_record.h"
#include "node/pg/plan/pg_evidence.h"

#define DATA_TORN_TEXT "a rewind was interrupted: the data directory must be re-cloned"

enum data_want {
    WANT_NOTHING, /* Only finish or undo what was interrupted. */
    WANT_SERVER,  /* A server is about to be started. */
    WANT_REWIND,
    WANT_CLONE,
    WANT_UPGRADE /* Make the new data that a command has prepared. */
};

struct data_goal {
    enum data_want want;
    dir_id id;
    uint64_t system_id;
    bool is_back; /* With WANT_UPGRADE: the order is for a rollback, a restore or an undo. */
};

enum data_action {
    /* These read, or write only files that pgmesh has made. */
    DATA_EXAMINE_FORK, /* Compare the WAL with the primary's, and save what has diverged. */
    DATA_EXAMINE_OLD,  /* Ask the source, and read what the directory holds. */
    DATA_SAVE_LOCAL,   /* Save what a rewind would overwrite, and exists only on this host. */
    DATA_CHECK_NEW,    /* Check that the new directory has the data that the cluster has accepted. */
    DATA_DISCARD,      /* Remove the job's files.  A rollback's directory is moved back instead. */
    DATA_FLUSH,        /* Make the directory in place durable. */
    DATA_RESUME_OLD,   /* Likewise, for old data that go on serving after a failed clone. */
    /* These run only after the record is on disk. */
    DATA_REWIND,
    DATA_RELINK,
    DATA_COPY,
    DATA_BUILD, /* Run pg_upgrade, or replay WAL for a restore or a rollback. */
    DATA_MOVE_OUT,
    DATA_MOVE_IN,
    DATA_ACTIONS,
    DATA_STORE, /* Store the record, and plan again. */
    /* The verdicts. */
    DATA_PROCEED,       /* The directory is as the goal needs it. */
    DATA_REPLACED,      /* The directory has new contents, so look at it before anything else. */
    DATA_AGAIN,         /* Begin a new run, which may have another goal. */
    DATA_AWAIT_SOURCE,  /* A rewind needs a server that does not answer. */
    DATA_AWAIT_COMMAND, /* An operator's command is still writing to the new directory. */
    DATA_FAIL
};

enum data_result {
    RESULT_NOT_TRIED,
    RESULT_DONE,
    RESULT_FAILED,
    RESULT_LATER,    /* Nothing was changed, and a later attempt may succeed. */
    RESULT_UNTOUCHED /* A rewind failed before its first write, or the checked data are in place already. */
};

enum data_presence { DATA_UNKNOWN, DATA_ABSENT, DATA_PRESENT };

struct data_facts {
    /* These are observed before each plan. */
    bool is_record_unreadable;
    enum data_presence data, fresh; /* The data directory, unless it is empty; the new directory of a swap. */
    bool is_fixed;                  /* The data directory cannot be renamed, so a swap moves its entries. */
    bool is_preparing;              /* A command's process still works on the job. */
    bool is_interrupted;            /* The goal is no longer wanted. */

    /* The actions of this run set these. */
    enum data_result results[DATA_ACTIONS];
    struct pg_evidence evidence;
    struct data_saved_wal saved; /* All zeros if nothing has diverged. */
    bool prefers_clone;          /* A clone would be much faster than the rewind. */
    bool may_relink;             /* The source has upgraded the data that this directory holds. */
    bool may_resume;             /* No rewind is pending, and no other source is left to try. */
    char root[DATA_PATH_SIZE], new_root[DATA_PATH_SIZE];
};

struct data_plan {
    struct data_record record;
    enum data_action action;
    bool must_store; /* If the record cannot be stored, the run fails.  Otherwise that is only reported. */
    const char
        *why; /* For DATA_FAIL, unless an action has given the reason; or why a rewind became a clone. */
};

struct data_plan data_plan(const struct data_goal *goal, const struct data_record *record,
                           const struct data_facts *facts);

/* Adds the result of an action to the facts of the run. */
void data_note_result(struct data_facts *facts, enum data_action action, enum data_result result);

/* Returns the id under which the directory is complete, or 0 if it has none. */
dir_id data_find_id(const struct data_record *r);
/* Forgets everything that was known about the directory's previous contents. */
void data_renew(struct data_record *r, dir_id id);
bool data_is_swapping(const struct data_record *r);
/* Tells whether an operator's command has prepared the job. */
bool data_is_commanded(const struct data_job *job);
/* Tells whether a command has prepared the new data that the goal names. */
bool data_is_prepared(const struct data_job *job, const struct data_goal *goal);

/* A cutover's promotion skips this many timeline numbers, so that a later failover in the old cluster does not reuse
 * ours. */
enum { CUTOVER_TIMELINES_SKIPPED = 16 };
/* Gives up an unfinished cutover, before the server follows the outside server again.  `timeline_max` is the highest
 * timeline whose history file the directory has. */
void data_abandon_cutover(struct data_record *r, uint32_t timeline_max);

#endif
