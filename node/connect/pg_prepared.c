/* pg_prepared.c: see pg_prepared.h. */
#include "node/connect/pg_prepared.h"

#include <libpq-events.h>
#include <stdio.h>
#include <stdlib.h>

enum { STATEMENTS_MAX = 16 };

/* libpq keeps this list with the connection, so it cannot outlive the session that it describes. */
struct statements {
    int n;
    const char *of[STATEMENTS_MAX];
};

static int handle_event(PGEventId id, void *event, void *statements)
{
    (void)event;
    if (id == PGEVT_CONNDESTROY)
        free(statements);
    return 1;
}

/* Returns NULL if there is no connection or no memory. */
static struct statements *find_statements(PGconn *c)
{
    struct statements *known = PQinstanceData(c, handle_event);
    if (known)
        return known;

    known = calloc(1, sizeof *known);
    if (!known || !PQregisterEventProc(c, handle_event, "pgmesh", known)) {
        free(known);
        return NULL;
    }
    PQsetInstanceData(c, handle_event, known);
    return known;
}

/* This uses SQL, because a session may be a replication connection, which lacks the extended query protocol. */
static PGresult *prepare_statement(PGconn *c, int number, const char *sql, struct pg_link_wait wait)
{
    char *command;
    if (asprintf(&command, "PREPARE periodic_%d AS %s", number, sql) < 0)
        return NULL;

    PGresult *r = pg_link_query(c, command, wait);
    free(command);
    return r;
}

PGresult *pg_prepared_query(PGconn *c, const char *sql, struct pg_link_wait wait)
{
    struct statements *known = find_statements(c);
    int number = 0;
    while (known && number < known->n && known->of[number] != sql)
        number++;
    if (!known || number == STATEMENTS_MAX)
        return pg_link_query(c, sql, wait);

    /* A PREPARE that is canceled may still have created its statement, so a failure uses up the number. */
    if (number == known->n) {
        known->n++;
        PGresult *r = prepare_statement(c, number, sql, wait);
        if (PQresultStatus(r) != PGRES_COMMAND_OK)
            return r;
        PQclear(r);
        known->of[number] = sql;
    }

    char command[32];
    snprintf(command, sizeof command, "EXECUTE periodic_%d", number);
    return pg_link_query(c, command, wait);
}
