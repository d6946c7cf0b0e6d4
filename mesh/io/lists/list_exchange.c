/* list_exchange.c: see list_exchange.h. */
#include "mesh/io/lists/list_exchange.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/core/state/core_state.h"
#include "mesh/io/cluster/roster_change.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/status_text.h"
#include "mesh/io/util/clock.h"

/* A question may be lost, so it is soon repeated.  The check for missing lists reads them all, so it is
 * rare. */
enum { PIECE_MAX = 16 * 1024, ASK_AGAIN_MS = 1000, CHECK_EVERY_MS = 60000 };

static const char MAGIC[4] = {'p', 'g', 'm', 'h'};

struct header {
    char magic[sizeof MAGIC];
    uint8_t hash[HASH_SIZE];
    uint32_t offset, length;
};
static_assert(sizeof(struct header) == 44 && sizeof(struct header) + PIECE_MAX <= FRAME_MAX,
              "the header has no padding, and the transport carries a whole piece");

struct piece {
    uint8_t hash[HASH_SIZE];
    size_t offset, length, n;
    const void *bytes;
};

/* ---- putting a list together ---- */

static void clear_arrival(struct list_arrival *a)
{
    free(a->text);
    a->text = NULL;
    a->have = a->length = 0;
}

/* Returns false unless the piece is the next one of this list. */
static bool append_piece(struct list_arrival *a, const struct piece *p)
{
    if (memcmp(a->hash, p->hash, HASH_SIZE) != 0 || p->offset != a->have || p->n == 0)
        return false;
    if (a->text == NULL && p->length < HBA_LIST_SIZE) {
        a->text = calloc(1, p->length + 1);
        a->length = p->length;
    }
    if (a->text == NULL || p->length != a->length || p->n > a->length - a->have)
        return false;
    memcpy(a->text + a->have, p->bytes, p->n);
    a->have += p->n;
    return true;
}

static void plan_storing(struct list_arrival *a, enum list_task_kind kind, struct list_task *task)
{
    task->kind = kind;
    task->text = a->text;
    memcpy(task->hash, a->hash, HASH_SIZE);
    a->text = NULL;
    clear_arrival(a);
}

void list_exchange_clear(struct list_exchange *x)
{
    clear_arrival(&x->uploaded);
    clear_arrival(&x->fetched);
    *x = (struct list_exchange){0};
}

/* ---- between members ---- */

static void send_piece(const struct list_member *m, member_id to, const struct piece *p, instant now)
{
    uint8_t bytes[sizeof(struct header) + PIECE_MAX];
    struct header h = {.offset = htonl((uint32_t)p->offset), .length = htonl((uint32_t)p->length)};
    memcpy(h.magic, MAGIC, sizeof MAGIC);
    memcpy(h.hash, p->hash, HASH_SIZE);
    memcpy(bytes, &h, sizeof h);
    memcpy(bytes + sizeof h, p->bytes, p->n);
    transport_send(m->transport, to, bytes, sizeof h + p->n, now);
}

static void ask_for_piece(struct list_exchange *x, const struct list_member *m, member_id whom, instant now)
{
    struct piece question = {.offset = x->fetched.have, .bytes = ""};
    memcpy(question.hash, x->fetched.hash, HASH_SIZE);
    send_piece(m, whom, &question, now);
}

void list_exchange_plan_search(struct list_exchange *x, const struct list_member *m, struct list_task *task,
                               instant now)
{
    const struct roster *r = &m->folder->roster;
    if (x->roster == r->digest && !instant_due_any(now, x->due))
        return;
    x->roster = r->digest;
    x->due = instant_add(now, span_ms(ASK_AGAIN_MS));
    task->kind = LIST_SEARCH;
    task->turn = x->turn++;
}

static void fetch_missing(struct list_exchange *x, const struct list_member *m,
                          const struct list_task *search, instant now)
{
    const struct core *c = m->core;
    const uint8_t *hash = search->hash;
    x->fetching = search->is_done;
    x->due = instant_add(now, span_ms(x->fetching ? ASK_AGAIN_MS : CHECK_EVERY_MS));
    /* After a lost packet the same list is continued, or a lossy link would never deliver a long one. */
    if (!x->fetching || memcmp(hash, x->fetched.hash, HASH_SIZE) != 0)
        clear_arrival(&x->fetched);
    if (!x->fetching)
        return;
    memcpy(x->fetched.hash, hash, HASH_SIZE);
    for (int i = 0; i < c->n_members; i++)
        if (i != c->self_index && !c->members[i].revoked &&
            c->peers[i].beat.roster_reads >= ROSTER_READS_RULES)
            ask_for_piece(x, m, c->members[i].id, now);
}

static void answer_question(const struct list_member *m, const struct list_task *t, instant now)
{
    struct piece p = {.offset = t->offset, .length = t->text != NULL ? strlen(t->text) : 0};
    if (p.offset >= p.length)
        return;
    memcpy(p.hash, t->hash, HASH_SIZE);
    p.bytes = t->text + p.offset;
    p.n = p.length - p.offset < PIECE_MAX ? p.length - p.offset : PIECE_MAX;
    send_piece(m, t->asker, &p, now);
}

static uint32_t find_voter_bit(const struct core *c, member_id id)
{
    int i = record_voter_index(&c->disk.decided.proposal.record, id);

    return i >= 0 ? 1U << i : 0;
}

bool list_exchange_is_packet(const struct packet *p)
{
    return p->len >= sizeof(struct header) && memcmp(p->bytes, MAGIC, sizeof MAGIC) == 0;
}

void list_exchange_hear(struct list_exchange *x, const struct list_member *m, const struct packet *p,
                        struct list_task *task, instant now)
{
    struct header h;
    memcpy(&h, p->bytes, sizeof h);
    struct piece piece = {.offset = ntohl(h.offset),
                          .length = ntohl(h.length),
                          .n = p->len - sizeof h,
                          .bytes = p->bytes + sizeof h};
    memcpy(piece.hash, h.hash, HASH_SIZE);

    /* A packet without a length asks for a piece. */
    if (piece.length == 0) {
        *task = (struct list_task){.kind = LIST_SEND_PIECE, .asker = p->from, .offset = piece.offset};
        memcpy(task->hash, piece.hash, HASH_SIZE);
        return;
    }

    if (memcmp(piece.hash, x->sought, HASH_SIZE) == 0) {
        x->copied = true;
        x->holders |= find_voter_bit(m->core, p->from);
    }

    /* The first member to answer is asked for the next piece.  The same piece from the others is dropped here. */
    if (!x->fetching || !append_piece(&x->fetched, &piece))
        return;
    x->due = instant_add(now, span_ms(ASK_AGAIN_MS));
    if (x->fetched.have < x->fetched.length) {
        ask_for_piece(x, m, p->from, now);
        return;
    }

    x->fetching = false;
    plan_storing(&x->fetched, LIST_STORE_FETCHED, task);
}

/* ---- from and to the command ---- */

/* An older database server would keep its previous rules.  Once the cluster has a long list, no member prevents
 * a change, because access must always be revocable.  The command then warns about such a server. */
static bool check_members(const struct list_member *m, struct problem *err)
{
    const struct core *c = m->core;
    uint8_t hash[HASH_SIZE];
    for (int i = 0; i < m->folder->roster.n; i++)
        if (roster_hba_names_list(hash, &m->folder->roster.line[i]))
            return true;

    for (int i = 0; i < c->n_members; i++) {
        const struct member *member = &c->members[i];
        const struct peer *p = &c->peers[i];
        if (i == c->self_index || role_is_person(member->role) || member->revoked)
            continue;
        if (p->heard && p->beat.roster_reads < ROSTER_READS_RULES) {
            problem_fact(err, "%s does not support so many cluster-wide rules", member->name);
            problem_detail(err,
                           "It runs an older pgmesh version, which needs the rules to fit into the roster.");
            return problem_hint(err, "Upgrade pgmesh on that member, and run the command again.");
        }
        if (!p->heard) {
            problem_fact(err, "%s may not support so many cluster-wide rules", member->name);
            problem_detail(err,
                           "The member's pgmesh version is unknown, because it has been unreachable since "
                           "the local member started.");
            return problem_hint(err, "Start that member, or revoke it, and run the command again.");
        }
    }
    return true;
}

static bool take_upload(struct list_arrival *a, const struct list_member *m, const struct piece *p,
                        struct problem *err)
{
    if (p->offset == 0) {
        if (!check_members(m, err))
            return false;
        clear_arrival(a);
        memcpy(a->hash, p->hash, HASH_SIZE);
    }
    if (!append_piece(a, p)) {
        problem_fact(err, "the member did not receive the list in order");
        return problem_hint(err,
                            "Another command may be changing rules or parameters. Run the command again.");
    }
    return true;
}

/* Asks the other members for the beginning of the list, because only one that has all of it answers.  Returns true
 * once a quorum has it, including another member if there is one. */
static bool seek_copy(struct list_exchange *x, const struct list_member *m,
                      const uint8_t hash[static HASH_SIZE])
{
    const struct core *c = m->core;
    struct piece question = {.bytes = ""};
    bool alone = true;
    x->copied = x->copied && memcmp(x->sought, hash, HASH_SIZE) == 0;
    if (!x->copied)
        x->holders = find_voter_bit(c, c->self);
    bool is_safe = x->copied && quorum_reached(&c->disk.decided.proposal.record.voters, x->holders);

    memcpy(x->sought, hash, HASH_SIZE);
    memcpy(question.hash, hash, HASH_SIZE);
    for (int i = 0; !is_safe && i < c->n_members; i++) {
        if (i == c->self_index || role_is_person(c->members[i].role) || c->members[i].revoked)
            continue;
        alone = false;
        if (c->peers[i].beat.roster_reads >= ROSTER_READS_RULES)
            send_piece(m, c->members[i].id, &question, clock_now());
    }
    return is_safe || alone;
}

json_t *list_exchange_answer(struct list_exchange *x, const struct list_member *m, const json_t *request,
                             struct list_task *task)
{
    struct problem problem = {0};
    const char *text = json_text(request, "text");
    struct piece p = {.offset = (size_t)json_number(request, "offset", 0),
                      .length = (size_t)json_number(request, "length", 0),
                      .n = strlen(text),
                      .bytes = text};
    if (!json_hex(request, "hash", p.hash, HASH_SIZE))
        return json_pack("{s:s}", "error", "field \"hash\" of the request is not a valid hash");

    if (json_is_true(json_object_get(request, "seek")))
        return json_pack("{s:b}", "copy", seek_copy(x, m, p.hash));
    if (p.n == 0) {
        task->kind = LIST_READ;
        memcpy(task->hash, p.hash, HASH_SIZE);
        return NULL;
    }

    if (!take_upload(&x->uploaded, m, &p, &problem))
        return status_refusal(&problem);
    if (x->uploaded.have < x->uploaded.length)
        return json_object();
    plan_storing(&x->uploaded, LIST_STORE_UPLOADED, task);
    return NULL;
}

/* ---- the files ---- */

static bool is_missing(const char *state_dir, const uint8_t hash[static HASH_SIZE])
{
    char *rules = list_store_read(state_dir, hash);
    bool missing = rules == NULL;
    free(rules);
    return missing;
}

static bool find_missing(struct list_task *t, const char *state_dir)
{
    uint8_t missing[ROSTER_PARAMETERS_MAX + 1][HASH_SIZE];
    unsigned n = list_store_find_accepted(missing[0], state_dir) && is_missing(state_dir, missing[0]);
    for (int i = 0; i < t->roster->n && n <= ROSTER_PARAMETERS_MAX; i++)
        n += roster_hba_names_list(missing[n], &t->roster->line[i]) && is_missing(state_dir, missing[n]);
    if (n > 0)
        memcpy(t->hash, missing[t->turn % n], HASH_SIZE);
    return n > 0;
}

bool list_task_prepare(struct list_task *t, const struct roster *r)
{
    t->roster = malloc(sizeof *t->roster);
    if (t->roster == NULL)
        return problem_fact(&t->problem, "out of memory");
    roster_copy(t->roster, r);
    return true;
}

void list_task_run(struct list_task *t, const char *state_dir)
{
    if (t->kind == LIST_SEARCH)
        t->is_done = find_missing(t, state_dir);
    else if (t->kind == LIST_SEND_PIECE || t->kind == LIST_READ)
        t->text = list_store_read(state_dir, t->hash);
    else if (roster_hba_has_hash(t->text, t->hash))
        t->is_done = list_store_save(state_dir, t->roster, t->text, &t->problem);
    else
        problem_fact(&t->problem, "the received list does not match its hash");
}

json_t *list_exchange_finish(struct list_exchange *x, const struct list_member *m, const struct list_task *t,
                             instant now)
{
    if (t->kind == LIST_READ)
        return json_pack("{s:o}", "text", json_text_or_null(t->text));
    if (t->kind == LIST_STORE_UPLOADED)
        return t->is_done ? json_object() : status_refusal(&t->problem);
    if (t->kind == LIST_SEARCH) {
        fetch_missing(x, m, t, now);
    } else if (t->kind == LIST_SEND_PIECE) {
        answer_question(m, t, now);
    } else if (!t->is_done) {
        log_problem(LOG_LEVEL_ERROR, "pg_hba-failed", &t->problem);
        x->due = instant_add(now, span_ms(CHECK_EVERY_MS));
    }
    return NULL;
}

void list_task_clear(struct list_task *t)
{
    free(t->text);
    free(t->roster);
    *t = (struct list_task){0};
}
