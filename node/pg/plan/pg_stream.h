/* pg_stream.h: decides when a standby may receive WAL, and when it certainly receives no more.  It does no I/O. */
#ifndef PGMESH_NODE_PG_PLAN_PG_STREAM_H
#define PGMESH_NODE_PG_PLAN_PG_STREAM_H

enum wal_match {
    WAL_UNANSWERED, /* The server did not answer, or is not yet the primary on the goal's timeline. */
    WAL_PREFIX,
    WAL_DIVERGED, /* We have a record that the primary lacks, although it was on the same timeline there. */
    WAL_INCOMPARABLE /* One server has no WAL to compare: it was removed, or is past a timeline fork. */
};

/* Tells from a comparison with the primary's WAL whether the standby may stream. */
bool pg_stream_is_permitted(enum wal_match match);
/* Tells whether a standby that was told to reload has stopped receiving.  `has_source` is what the server itself
 * reports of its settings, because an error in a configuration file makes it ignore the reload. */
bool pg_stream_is_cut(bool has_source, bool is_receiving);

#endif
