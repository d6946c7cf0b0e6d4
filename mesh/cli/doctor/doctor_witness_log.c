/* doctor_witness_log.c: finds what would limit the use of a witness log later.  Its present faults are among the
 * findings of "pgmesh ready". */
#include "mesh/cli/doctor/doctor.h"

#include <errno.h>
#include <unistd.h>

#include "mesh/io/wal_log/wal_log.h"
#include "mesh/io/wal_log/wal_socket.h"

enum { CONNECT_TIMEOUT_MS = 2000 }; /* long enough for a lost SYN to be repeated */

/* A standby does not use the log's port until a failover depends on it. */
static void check_port(struct doctor *d, const struct view_member *witness)
{
    struct address addresses[ADDRESSES_MAX];
    int n = 0;

    for (; n < ADDRESSES_MAX; n++) {
        const char *mesh = json_string_value(json_array_get(witness->addresses, (size_t)n));
        if (mesh == NULL || !address_parse(&addresses[n], mesh, strlen(mesh), false))
            break;
        addresses[n].port = wal_log_port(addresses[n].port);
    }
    if (n == 0)
        return;

    int fd = wal_socket_connect(addresses, n, CONNECT_TIMEOUT_MS, -1);
    if (fd < 0) {
        const char *fact = text("could not connect to the log of %s: %s", witness->name, strerror(errno));
        doctor_say(d, "witness", FINDING_BAD, fact,
                   text("Open TCP port %u of the witness to every database server.", addresses[0].port));
        return;
    }
    close(fd);
    doctor_say(d, "witness", FINDING_GOOD, text("this host reaches the log of %s", witness->name), NULL);
}

void doctor_witness_log(struct doctor *d)
{
    const struct view_log *log = &d->view.log;

    if (log->witness == NULL)
        return;

    const char *name = log->witness->name;
    if (d->host && d->x->from == NULL && d->config.data_dir[0] != '\0' && log->witness->heard)
        check_port(d, log->witness);
    if (log->is_usable)
        doctor_say(d, "witness", FINDING_GOOD,
                   text("%s can stand in for a standby, with a log of %s", name,
                        text_bytes(FIELD_NUMBER(log->json, size_bytes, 0))),
                   NULL);
    if (json_is_false(FIELD(log->json, has_backup)))
        doctor_say(
            d, "witness", FINDING_NOTE,
            text(
                "%s cannot stand in after a failover or during a clone, because no backup could replay its log",
                name),
            "Archive the WAL, and run \"pgmesh backup schedule\" (docs/guides/witness-wal.md).");
    if (d->host && !d->is_pod && d->config.keep_wal_mb > 0 && d->config.wal_dir[0] == '\0')
        doctor_say(d, "witness", FINDING_NOTE, "the witness log shares a disk with the vote file",
                   "Set \"wal_dir\" to a directory on another disk, so that WAL cannot delay a vote.");
}
