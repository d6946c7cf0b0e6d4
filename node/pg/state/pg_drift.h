/* pg_drift.h: compares the safety-critical settings of a running server with the values that pgmesh wrote.
 *
 * A reload takes effect with a delay, so an unexpected value was not always set outside pgmesh.  We therefore
 * remember the values written since the server last showed the latest one.  A setting with one of those
 * earlier values is "pending"; any other value is "drift".  This module does no I/O;
 * node/pg/settings/pg_drift_watch.h queries the server and repairs drift. */
#ifndef PGMESH_NODE_PG_STATE_PG_DRIFT_H
#define PGMESH_NODE_PG_STATE_PG_DRIFT_H

#include <stddef.h>
#include <stdint.h>

enum pg_guarded {
    GUARDED_STANDBY_NAMES,
    GUARDED_FSYNC,
    GUARDED_FULL_PAGE_WRITES,
    GUARDED_RESTART_AFTER_CRASH,
    GUARDED_PRIMARY_CONNINFO,
    GUARDED_RESTORE_COMMAND,
    GUARDED_COUNT
};

/* A SELECT list of the guarded settings, which reads no table.  A setting that the role may not read is NULL. */
#define PG_DRIFT_COLUMNS \
    "current_setting('synchronous_standby_names') AS synchronous_standby_names," \
    " current_setting('fsync') AS fsync, current_setting('full_page_writes') AS full_page_writes," \
    " current_setting('restart_after_crash') AS restart_after_crash," \
    " CASE WHEN pg_has_role('pg_read_all_settings', 'USAGE') THEN current_setting('primary_conninfo') END" \
    " AS primary_conninfo, current_setting('restore_command') AS restore_command"

/* A value for each guarded setting.  Among wanted values, NULL means that any value will do.  Among observed
 * values, it means that the setting could not be read. */
struct pg_guarded_values {
    const char *of[GUARDED_COUNT];
};

enum { PG_DRIFT_REMEMBERED = 8 };

struct pg_drift {
    struct {
        uint64_t written[PG_DRIFT_REMEMBERED]; /* digests, the latest first */
        unsigned n;
    } of[GUARDED_COUNT];
    bool has_obeyed; /* This server has shown the wanted synchronous_standby_names as a primary. */
};

/* Sets of settings, as bits 1 << enum pg_guarded. */
struct pg_drift_verdict {
    unsigned foreign; /* has a value that pgmesh did not write */
    unsigned pending; /* still has an earlier value */
};

const char *pg_drift_name(enum pg_guarded which);
/* Returns a digest for comparing values, or 0 for NULL. */
uint64_t pg_drift_digest(const char *value);
/* Writes the names of the settings in `set`, separated by commas. */
void pg_drift_list(char *out, size_t size, unsigned set);

/* Records the values with which a server starts. */
void pg_drift_start(struct pg_drift *d, const struct pg_guarded_values *wanted);
/* Records values that are about to be written for a running server.  If none were recorded before, the
 * server's current values count as pending, whatever they are. */
void pg_drift_expect(struct pg_drift *d, const struct pg_guarded_values *wanted);
/* Returns the settings for which a particular value is wanted. */
unsigned pg_drift_guarded(const struct pg_drift *d);
/* Compares the server's values, `seen`, with those that pgmesh has written.  `before` is a copy of *d from before
 * the query.  Once the server shows the latest value of a setting, the earlier ones are dropped from *d. */
struct pg_drift_verdict pg_drift_judge(struct pg_drift *d, const struct pg_drift *before,
                                       const struct pg_guarded_values *seen);
/* Notes that the values which were just judged are those of a primary. */
void pg_drift_note_primary(struct pg_drift *d, const struct pg_guarded_values *seen);
/* Returns those of the `pending` settings that put commits at risk if the reload never takes effect. */
unsigned pg_drift_find_unsafe(const struct pg_drift *d, unsigned pending);

/* Removes the lines for the settings in `set` from a configuration file's text.  Returns the settings removed. */
unsigned pg_drift_strip(char *text, unsigned set);

#endif
