/* A restart that is ordered over HTTP: it is answered when it is done, whatever the member says meanwhile. */
// LINK: mesh/http/api/order.c mesh/http/api/order_losses.c mesh/http/model/token.c
#include "mesh/http/api/order.h"
#include "mesh/http/api/answer.h"
#include "mesh/http/model/member.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json.h"
#include "mesh/io/crypto/keys.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>
#include <string.h>

static struct cluster cluster = {.name = "orders", .n = 1, .members = {{.member = {.id = 1, .name = "db1"}}}};
static struct http http;
static member_take *take;
static void *taker;
static long long id; /* of the order */
static unsigned status;

/* In place of member.c: the test answers. */
bool member_ask(struct member_line *line, json_t *request, int64_t timeout_ms, member_take *by, void *arg,
                instant now)
{
    (void)line, (void)timeout_ms, (void)now;
    const char *hex = json_text(request, "frame");
    static uint8_t frame[FRAME_MAX];
    struct frame f;
    struct command c;
    size_t n = strlen(hex) / 2;
    if (n > 0) {
        ck_assert(hex_get(frame, n, hex, 2 * n));
        ck_assert_int_eq(frame_open(&f, frame, n, &cluster.id), REJECT_NONE);
        ck_assert(wire_get_command(&c, f.body, f.body_len));
        id = (uint32_t)c.id;
    }
    json_decref(request);
    take = by;
    taker = arg;
    return true;
}

bool answer_error(struct reply *out, unsigned code, const char *name, const char *fact, const char *detail,
                  const char *hint)
{
    (void)name, (void)fact, (void)detail, (void)hint;
    out->status = code;
    return false;
}

static void told(void *arg, struct reply *reply)
{
    (void)arg;
    status = reply->status;
    json_decref(reply->json);
}

static void answer(const char *text)
{
    char filled[200];
    snprintf(filled, sizeof filled, text, id);
    json_t *j = json_loads(filled, 0, NULL);
    ck_assert_ptr_nonnull(j);
    take(taker, j, NULL);
    json_decref(j);
}

static void give_restart(void)
{
    static const struct token user = {.name = "otto", .role = TOKEN_OPERATOR};
    uint8_t seed[32];
    keys_begin();
    keys_generate(&http.key, seed);
    http.cluster = http.founded = &cluster;
    http.signer = &cluster.members[0];
    http.snapshot.status = json_loads(
        "{\"cluster_id\":\"00000000000000000000000000000000\",\"self\":\"db1\",\"planned\":null,\"version\":7,"
        "\"ballot\":{\"round\":1,\"nonce\":\"1\",\"member\":1},"
        "\"members\":[{\"id\":1,\"name\":\"db1\",\"role\":\"database\"}]}",
        0, NULL);
    view_read(&http.snapshot.view, http.snapshot.status);
    ck_assert(order_open(&http, told, NULL));
    struct request r = {
        .method = METHOD_POST, .user = &user, .peer = "::1", .body = json_object(), .now = clock_now()};
    struct reply out = {0};
    ck_assert(order_restart(&http, &r, &out));
    json_decref(r.body);
    answer("{\"final\":true,\"done\":true,\"text\":\"the order is kept\"}");
}

static const struct restart_row {
    const char *name, *answers[3];
    unsigned status; /* 0: it goes on */
} rows[] = {
    {"not begun yet", {"{\"planned\":null,\"version\":7}"}, 0},
    {"under way", {"{\"planned\":{\"id\":%lld,\"state\":\"goes\"},\"version\":8}"}, 0},
    {"done",
     {"{\"planned\":{\"id\":%lld,\"state\":\"goes\"},\"version\":8}", "{\"planned\":null,\"version\":10}"},
     200},
    {"done between two looks", {"{\"planned\":null,\"version\":11}"}, 200},
    {"stopped", {"{\"planned\":{\"id\":%lld,\"state\":\"stopped\",\"why\":\"x\"},\"version\":8}"}, 503},
    {"the agent stops meanwhile",
     {"{\"planned\":{\"id\":%lld,\"state\":\"goes\"},\"version\":8}",
      "{\"error\":\"the member has stopped\"}"},
     0},
};

START_TEST(a_restart_is_followed)
{
    const struct restart_row *row = &rows[_i];
    give_restart();
    for (int i = 0; i < ROWS(row->answers) && row->answers[i]; i++) {
        EXPECT_INT(status, 0, row);
        order_tend(&http, instant_add(clock_now(), span_ms(ORDER_LOOK_MS)));
        answer(row->answers[i]);
    }
    EXPECT_INT(status, row->status, row);
    json_decref(http.snapshot.status);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("http_order");
    TCase *tcase = suite_case(suite, "restart");
    tcase_add_loop_test(tcase, a_restart_is_followed, 0, ROWS(rows));
    return suite_run(suite);
}
