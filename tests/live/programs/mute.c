/* mute: a subscriber that answers whenever it is asked, and confirms nothing.
 *
 *     mute CONNINFO SLOT
 *
 * Streams a logical slot; prints "streams" once it does, and ends with the connection. */
#include <endian.h>
#include <libpq-fe.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

/* Standby status update: what was written, flushed and applied, in this order; then the time, and no wish for an answer. */
static int say_nothing_is_flushed(PGconn *c)
{
    char message[1 + 4 * 8 + 1] = {'r'};
    uint64_t nothing = htobe64(1);
    memcpy(message + 1, &nothing, 8);
    memcpy(message + 9, &nothing, 8);
    return PQputCopyData(c, message, sizeof message) == 1 && PQflush(c) == 0;
}

int main(int argc, char **argv)
{
    char start[256], *data;
    int n;
    if (argc != 3) {
        fprintf(stderr, "usage: mute CONNINFO SLOT\n");
        return 2;
    }
    PGconn *c = PQconnectdb(argv[1]);
    snprintf(start, sizeof start, "START_REPLICATION SLOT \"%s\" LOGICAL 0/0", argv[2]);
    PGresult *r = PQexec(c, start);
    if (PQresultStatus(r) != PGRES_COPY_BOTH) {
        fprintf(stderr, "mute: %s", PQerrorMessage(c));
        return 1;
    }
    PQclear(r);
    puts("streams");
    fflush(stdout);
    while ((n = PQgetCopyData(c, &data, 0)) > 0) {
        int asked = n == 18 && data[0] == 'k' && data[17] == 1; /* a keepalive that wants an answer */
        PQfreemem(data);
        if (asked && !say_nothing_is_flushed(c))
            break;
    }
    PQfinish(c);
    return 0;
}
