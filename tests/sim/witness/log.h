/* log.h: the logs of the witnesses, and each primary's sender.  They obey the cores by the contract in
 * mesh/wire/log_news.h, and use the rules of policy/witness_log.h as the real ones do. */
#ifndef PGMESH_TESTS_SIM_WITNESS_LOG_H
#define PGMESH_TESTS_SIM_WITNESS_LOG_H

#include "tests/sim/sim_fault.h"
#include "tests/sim/sim_host.h"

struct layout;

struct sim_log {
    bool exists, is_off, is_stalled, has_no_room;
    ns_t stalled_since;
    struct log_report report;
    struct log_permit permit;
    uint32_t conn;          /* of its writer */
    struct content content; /* the WAL that it really ends with */
    lsn_t readable_from;    /* It really has all WAL from here on. */
    lsn_t ever_flushed;
};

struct sim_sender {
    struct sender_order order;
    int host; /* of the witness that was last named in an order; 0: none */
    enum sender_state state;
    lsn_t sent, standby_flush;
    ns_t standby_advanced;
};

/* log.c */
void log_make(struct world *w, const struct layout *l);
/* Returns the host of one of the logs. */
int log_draw_host(struct world *w);
void log_start(struct world *w, int host);
void log_tell_core(struct world *w, int host, bool repeats);
void log_take_permit(struct world *w, int host, const struct log_permit *permit);
bool log_is_reachable(const struct world *w, int host, int from);
bool log_admits(const struct world *w, int writer);
void log_reset(struct world *w, int writer, struct wal_position at);
void log_trim(struct world *w, int writer, struct wal_position to);
void log_take_piece(struct world *w, int host, int writer, uint32_t conn, lsn_t from, lsn_t to);
bool log_copy_wal(struct world *w, int host, int i);
/* Stores the seal that the log could give, if a server that is left could make use of it. */
bool log_find_useful_seal(const struct world *w, int host, struct sealed *seal);
void log_forget(struct world *w, int host, bool is_noticed);
void log_set_fault(struct world *w, int host, enum fault_kind kind, bool on);
lsn_t log_find_backup_reach(const struct world *w, int i);

/* sender.c */
void sender_take_order(struct world *w, int i, const struct sender_order *order);
void sender_stop(struct world *w, int i);
void sender_poll(struct world *w, int i);
void sender_send(struct world *w, int i);
void sender_sample(struct world *w, int i, struct pg_sample *s);

/* plan_log.c */
void plan_log_add_faults(struct world *w, ns_t from, ns_t *end);
void plan_log_takes_over(struct world *w);
void plan_log_is_harmed(struct world *w);
void plan_log_outlasts_pause(struct world *w);
void plan_log_after_failover(struct world *w);
void plan_witness_is_lost(struct world *w);

#endif
