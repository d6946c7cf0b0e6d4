#include "mesh/io/member/station_history.h"

#include <string.h>

#include "mesh/core/state/members.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/system/json_fields.h"

/* An older member takes this for a piece of a list that it has not asked for (list_exchange.h), and ignores it. */
static const char HEADING[] = "pgmh: the history of terms, in JSON, form 1\n";

enum { HEADING_SIZE = sizeof HEADING - 1, INQUIRY_MS = 2000, REACHABLE_MS = 3000 };

static_assert(HEADING_SIZE == 44, "the heading is as long as that of a piece of a list");

static void send_object(struct station *s, member_id to, const json_t *object, instant now)
{
    uint8_t bytes[HEADING_SIZE + FRAME_BODY_MAX];
    size_t n = json_dumpb(object, (char *)bytes + HEADING_SIZE, FRAME_BODY_MAX, JSON_COMPACT);

    memcpy(bytes, HEADING, HEADING_SIZE);
    if (n > 0 && n <= FRAME_BODY_MAX)
        transport_send(s->transport, to, bytes, HEADING_SIZE + n, now);
}

static bool can_ask(const struct core *c, int i)
{
    return i != c->self_index && !c->members[i].revoked && peer_fresh(c, i, span_ms(REACHABLE_MS)) &&
           c->peers[i].beat.roster_reads >= ROSTER_READS_LIST;
}

void station_history_inquire(struct station *s, control_client client, const json_t *request, instant now)
{
    const struct core *c = s->core;
    struct inquiry *q = s->inquiries;

    while (q < s->inquiries + INQUIRIES_MAX && q->rows != NULL)
        q++;
    if (q == s->inquiries + INQUIRIES_MAX) {
        control_answer(s->control, client,
                       json_pack("{s:s}", KEY(error), "too many commands are in progress"), true, now);
        return;
    }

    json_auto_t *question = json_pack("{s:I, s:I}", "inquiry", (json_int_t)client, KEY(through),
                                      (json_int_t)FIELD_NUMBER(request, through, 0));
    *q = (struct inquiry){
        .rows = json_array(), .client = client, .until = instant_add(now, span_ms(INQUIRY_MS))};
    for (int i = 0; i < c->n_members && q->n_awaited < MEMBERS_MAX; i++)
        if (can_ask(c, i)) {
            q->awaited[q->n_awaited++] = c->members[i].id;
            send_object(s, c->members[i].id, question, now);
        }
}

bool station_history_is_packet(const struct packet *p)
{
    return p->len >= HEADING_SIZE && memcmp(p->bytes, HEADING, HEADING_SIZE) == 0;
}

static void take_rows(struct inquiry *q, member_id from, json_t *rows)
{
    for (int i = 0; i < q->n_awaited; i++)
        if (q->awaited[i] == from) {
            q->awaited[i] = q->awaited[--q->n_awaited];
            json_array_extend(q->rows, rows);
            return;
        }
}

json_t *station_history_hear(struct station *s, const struct packet *p)
{
    json_auto_t *object = json_loadb((const char *)p->bytes + HEADING_SIZE, p->len - HEADING_SIZE, 0, NULL);
    json_int_t number = json_number(object, "inquiry", 0), through = FIELD_NUMBER(object, through, 0);

    /* The request is built here, so that another member can ask for nothing but the history. */
    if (through > 0)
        return json_pack("{s:s, s:I, s:I}", KEY(command), "history", "inquiry", number, KEY(through),
                         through);

    for (struct inquiry *q = s->inquiries; q < s->inquiries + INQUIRIES_MAX; q++)
        if (q->rows != NULL && q->client == (control_client)number)
            take_rows(q, p->from, FIELD(object, history));
    return NULL;
}

void station_history_answer(struct station *s, member_id asker, const json_t *request, const json_t *history,
                            instant now)
{
    const json_t *all = FIELD(history, history);
    json_t *rows = json_array();

    for (size_t i = json_array_size(all); i-- > 0 && json_array_size(rows) < INQUIRY_ROWS;)
        if (FIELD_NUMBER(json_array_get(all, i), term, 0) <= FIELD_NUMBER(request, through, 0))
            json_array_append(rows, json_array_get(all, i));

    json_auto_t *answer = json_pack("{s:I, s:o}", "inquiry", (json_int_t)json_number(request, "inquiry", 0),
                                    KEY(history), rows);
    send_object(s, asker, answer, now);
}

void station_history_tend(struct station *s, instant now)
{
    for (struct inquiry *q = s->inquiries; q < s->inquiries + INQUIRIES_MAX; q++) {
        if (q->rows == NULL || (s->running && q->n_awaited > 0 && !instant_due_any(now, q->until)))
            continue;

        if (s->running)
            control_answer(s->control, q->client, json_pack("{s:O}", KEY(history), q->rows), true, now);
        json_decrefp(&q->rows);
    }
}
