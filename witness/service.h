/* service.h: the process that serves one cluster's witness log.
 *
 * It has one thread, which takes orders only between two flushes.  A report therefore covers everything that was
 * acknowledged under earlier orders. */
#ifndef PGMESH_WITNESS_SERVICE_H
#define PGMESH_WITNESS_SERVICE_H

#include "mesh/io/config/config.h"
#include "witness/session.h"

enum { SERVICE_TICK_MS = 100 }; /* A report is sent at least this often, unless the disk hangs. */

/* Both ends run the same executable, so these travel as they are. */
struct service_order {
    char cluster[NAME_SIZE], member[NAME_SIZE];
    enum config_log_level log_level;
    enum config_log_format log_format;
    struct ring_setup ring;
    int n_listen;
    struct address listen[ADDRESSES_MAX];

    /* Only these change after the first order. */
    struct session_rules rules;
    uint64_t gate; /* counts the changes of who may write */
};

struct service_report {
    uint64_t gate;
    struct log_report log;
};

/* Takes orders from a SOCK_SEQPACKET socket until that is closed.  Returns an exit status. */
int service_run(int parent_fd);

#endif
