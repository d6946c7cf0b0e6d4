/* pg_evidence.h: the one rule that permits pgmesh to destroy a data directory, or the WAL in it that the cluster lacks.
 *
 * A rewind, a clone that drops the old directory, and a delayed standby that discards WAL all ask this function.  It
 * does no I/O.  Its callers fill in only what they have read, and the zero value of every field permits nothing. */
#ifndef PGMESH_NODE_PG_PLAN_PG_EVIDENCE_H
#define PGMESH_NODE_PG_PLAN_PG_EVIDENCE_H

/* What the directory holds. */
enum pg_holding {
    HOLDING_UNKNOWN,
    HOLDING_NOTHING,
    HOLDING_FOREIGN,    /* It belongs to another cluster. */
    HOLDING_SUPERSEDED, /* An upgrade or a restore has replaced the cluster's data. */
    HOLDING_CARRIED,    /* The new directory has hard links to its table files, so it cannot run again. */
    HOLDING_TORN,       /* A rewind was permitted, and has not finished. */
    HOLDING_OURS
};

/* Whether the cluster has our history up to the fork, which is the base to which the diverged WAL applies. */
enum pg_base { BASE_UNKNOWN, BASE_DIFFERS, BASE_SHARED };

/* Our WAL past the fork. */
enum pg_chain {
    CHAIN_UNKNOWN,
    CHAIN_BROKEN, /* Something was written beyond the last record that can be reached from the fork. */
    CHAIN_EMPTY,
    CHAIN_WHOLE
};

struct pg_evidence {
    enum pg_holding holding;
    enum pg_base base;
    enum pg_chain chain;
    bool is_copy_read; /* The whole chain was read back from DATA.diverged. */
    bool is_only_copy; /* An earlier examination found data that exist nowhere else. */
    bool has_unsaved;  /* Logs or unarchived WAL could not be moved aside. */
    bool is_fixed;     /* The directory cannot be renamed, so it cannot be kept beside a clone. */
};

/* Returns NULL if the data may be destroyed, and otherwise the reason why they must be kept. */
const char *pg_evidence_find_objection(const struct pg_evidence *e) __attribute__((warn_unused_result));

#endif
