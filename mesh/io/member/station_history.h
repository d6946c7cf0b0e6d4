/* station_history.h: asks the other members for the terms that this one missed, on behalf of "pgmesh history".
 *
 * A packet is a fixed heading and a JSON object:
 *
 *    question   {"inquiry": NUMBER, "through": TERM}
 *    answer     {"inquiry": NUMBER, "history": [the newest rows up to that term]}
 *
 * The core never sees these packets.  The link authenticates the member, and its rows are only displayed. */
#ifndef PGMESH_MESH_IO_MEMBER_STATION_HISTORY_H
#define PGMESH_MESH_IO_MEMBER_STATION_HISTORY_H

#include "mesh/io/system/control.h"
#include "mesh/io/transport/transport.h"

enum { INQUIRIES_MAX = 4, INQUIRY_ROWS = 16 };

struct station;

struct inquiry {
    struct json_t *rows; /* NULL if this inquiry is not in use */
    control_client client;
    instant until;
    int n_awaited;
    member_id awaited[MEMBERS_MAX];
};

/* Begins to answer {"command":"inquire","through":TERM} with the rows of all reachable members, as "history". */
void station_history_inquire(struct station *s, control_client client, const struct json_t *request,
                             instant now);

bool station_history_is_packet(const struct packet *p);
/* Takes an answer, or returns a question as a request for station_past_ask_for_member(). */
struct json_t *station_history_hear(struct station *s, const struct packet *p);
/* Sends the part of this member's `history` that such a request has asked for. */
void station_history_answer(struct station *s, member_id asker, const struct json_t *request,
                            const struct json_t *history, instant now);

/* Ends the inquiries that are complete or overdue.  The member's heartbeats cause a call often enough. */
void station_history_tend(struct station *s, instant now);

#endif
