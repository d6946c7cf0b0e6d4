/* pg_data.h: carries out the plans for the data directory (node/pg/plan/data_plan.h).  Only the worker uses it. */
#ifndef PGMESH_NODE_PG_DATADIR_PG_DATA_H
#define PGMESH_NODE_PG_DATADIR_PG_DATA_H

#include "mesh/wire/pg.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/plan/data_plan.h"

struct data_run {
    struct data_goal goal;
    struct data_record record;
    struct data_facts facts;
    struct pg_dir_copy copy;   /* The directories of the job that this run has worked on. */
    char why[PG_DETAIL_SIZE];  /* Why the last action or the run has failed. */
    bool has_changed;          /* The run has stored the record. */
    bool is_source_unreadable; /* The source cannot read one of its files, so no rewind can succeed. */
};

/* Performs any action other than the two renames of a swap. */
typedef enum data_result data_performer(struct hand *h, struct data_run *run, enum data_action action);

/* Reads the record, and starts a run for the current goal. */
void pg_data_begin(struct hand *h, struct data_run *run, enum data_want want);
/* Observes, plans, stores and acts until the planner gives a verdict, and returns that. */
enum data_action pg_data_run(struct hand *h, struct data_run *run, data_performer *perform);
/* Sets run->why, and returns RESULT_FAILED. */
enum data_result pg_data_fail(struct data_run *run, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Offers run->copy, which is complete and flushed, for a swap.  The evidence about the old directory must be set.
 * Returns false with errno on failure. */
bool pg_data_offer(struct data_run *run) __attribute__((warn_unused_result));

enum pg_data_origin {
    ORIGIN_INITDB,
    ORIGIN_COPY,      /* A directory that is in the way is kept. */
    ORIGIN_LATER_COPY /* The source has confirmed that it has all the WAL of the directory that is replaced. */
};
/* Puts the first data of a cluster into place.  Returns false with errno on failure. */
bool pg_data_install(struct hand *h, const struct pg_dir_copy *copy, enum pg_data_origin origin)
    __attribute__((warn_unused_result));
/* Finishes an interrupted pg_data_install(), if there is one.  Returns false if that fails again. */
bool pg_data_finish_install(struct hand *h) __attribute__((warn_unused_result));

#endif
