/* Receivers that answer as Slack and PagerDuty say that theirs do, and what is posted to them.
 *
 *   Slack, incoming webhooks    POST application/json, {"text": not empty, at most 40,000 characters}; 200 "ok", 400
 *                               "invalid_payload" or "no_text", 403, 404 "no_service", 410, 429 with Retry-After, 5xx
 *   PagerDuty, Events API v2    POST application/json to /v2/enqueue: routing_key (32 characters), event_action (trigger,
 *                               acknowledge, resolve), dedup_key (255 characters at most; wanted but for a trigger), for a
 *                               trigger payload: summary (1024 at most), source, severity (critical, error, warning,
 *                               info), timestamp in ISO 8601; 202, 400 with "errors", 429, 5xx
 *   PagerDuty, change events    the same to /v2/change/enqueue: routing_key, payload with a summary; no event_action */
// LINK: mesh/http/model/note.c mesh/http/model/hook.c
#define _GNU_SOURCE
#include "mesh/http/model/hook.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/log.h"
#include "tests/unit/support/suite.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#define ROUTING_KEY "0123456789abcdef0123456789abcdef"
#define SLACK_PATH  "/services/T0001/B0001/secret"
#define DUTY_PATH   "/v2/enqueue"
#define CHANGE_PATH "/v2/change/enqueue"

/* ---- the receivers ----------------------------------------------------------------------------------------------------- */

static bool length(const json_t *j, const char *key, size_t least, size_t most)
{
    const char *text = json_string_value(json_object_get(j, key));
    return text != NULL && strlen(text) >= least && strlen(text) <= most;
}

static bool one_of(const char *text, const char *const *words)
{
    for (; *words; words++)
        if (strcmp(*words, text) == 0)
            return true;
    return false;
}

static const char *slack(const char *path, const json_t *j)
{
    if (strcmp(path, SLACK_PATH) != 0)
        return "404 Not Found|no_service";
    if (!json_is_object(j))
        return "400 Bad Request|invalid_payload";
    return length(j, "text", 1, 40000) ? "200 OK|ok" : "400 Bad Request|no_text";
}

static bool duty_payload(const json_t *p)
{
    static const char *const severities[] = {"critical", "error", "warning", "info", NULL};
    const json_t *details = json_object_get(p, "custom_details");
    return length(p, "summary", 1, 1024) && length(p, "source", 1, 1024) &&
           one_of(json_text(p, "severity"), severities) && clock_parse(json_text(p, "timestamp")) > 0 &&
           length(p, "component", 0, 1024) && length(p, "group", 0, 1024) && length(p, "class", 0, 1024) &&
           (details == NULL || json_is_object(details));
}

static const char *duty(const char *path, const json_t *j)
{
    static const char *const actions[] = {"trigger", "acknowledge", "resolve", NULL};
    const char *action = json_text(j, "event_action");
    bool trigger = strcmp(action, "trigger") == 0;
    if (strcmp(path, CHANGE_PATH) == 0)
        return length(j, "routing_key", 32, 32) &&
                       length(json_object_get(j, "payload"), "summary", 1, 1024) &&
                       json_object_get(j, "event_action") == NULL
                   ? "202 Accepted|{\"status\":\"success\",\"message\":\"Change event processed\"}"
                   : "400 Bad Request|{\"status\":\"invalid event\"}";
    if (strcmp(path, DUTY_PATH) != 0)
        return "404 Not Found|";
    if (!length(j, "routing_key", 32, 32) || !one_of(action, actions) ||
        !length(j, "dedup_key", trigger ? 0 : 1, 255) ||
        (trigger && !duty_payload(json_object_get(j, "payload"))) || !length(j, "client", 0, 1024))
        return "400 Bad Request|{\"status\":\"invalid event\",\"message\":\"Event object is invalid\",\"errors\":[\"?\"]}";
    return "202 Accepted|{\"status\":\"success\",\"message\":\"Event processed\",\"dedup_key\":\"x\"}";
}

/* ---- one request ------------------------------------------------------------------------------------------------------------ */

static struct sockaddr_in address;
static int listening;
static char request[16384];

static void receiver_open(void)
{
    socklen_t size = sizeof address;
    /* Those of whoever runs the tests do not lead to it. */
    unsetenv("http_proxy");
    unsetenv("ALL_PROXY");
    unsetenv("all_proxy");
    address = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    listening = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(bind(listening, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(listen(listening, 16), 0);
    ck_assert_int_eq(getsockname(listening, (struct sockaddr *)&address, &size), 0);
}

static void receiver_close(void)
{
    close(listening);
}

/* A whole request into `request`; its connection. */
static int take(void)
{
    struct pollfd p = {.fd = listening, .events = POLLIN};
    ck_assert_int_eq(poll(&p, 1, 20000), 1);
    int fd = accept(listening, NULL, NULL);
    size_t n = 0, wanted = sizeof request;
    while (n < wanted) {
        ssize_t got = recv(fd, request + n, sizeof request - 1 - n, 0);
        ck_assert_int_gt(got, 0);
        n += (size_t)got;
        request[n] = '\0';
        const char *body = strstr(request, "\r\n\r\n"), *header = strcasestr(request, "\r\ncontent-length:");
        if (body != NULL && header != NULL)
            wanted = (size_t)(body + 4 - request) + (size_t)atol(header + 17);
    }
    return fd;
}

static void answer(int fd, const char *status, const char *headers, const char *body)
{
    char text[1024];
    int n = snprintf(text, sizeof text, "HTTP/1.1 %s\r\n%sContent-Length: %zu\r\nConnection: close\r\n\r\n%s",
                     status, headers, strlen(body), body);
    ck_assert_int_eq(send(fd, text, (size_t)n, MSG_NOSIGNAL), n);
    close(fd);
}

/* Serves one request as the service would; the status that it was answered with. */
static int serve(void)
{
    char method[16], path[128], status[64];
    int fd = take();
    ck_assert_int_eq(sscanf(request, "%15s %127s HTTP/1.1", method, path), 2);
    ck_assert_str_eq(method, "POST");
    ck_assert_ptr_nonnull(strcasestr(request, "\r\ncontent-type: application/json\r\n"));
    json_t *j = json_loads(strstr(request, "\r\n\r\n") + 4, 0, NULL);
    const char *said = strncmp(path, "/v2", 3) == 0 ? duty(path, j) : slack(path, j);
    json_decref(j);
    snprintf(status, sizeof status, "%.*s", (int)strcspn(said, "|"), said);
    answer(fd, status, "", strchr(said, '|') + 1);
    return atoi(status);
}

/* ---- what is posted ------------------------------------------------------------------------------------------------------- */

static struct hooks hooks;

static void hook_to(enum note_format format, const char *path, const char *key)
{
    hooks.n = 1;
    hooks.of[0].format = format;
    snprintf(hooks.of[0].url, sizeof hooks.of[0].url, "http://127.0.0.1:%u%s", ntohs(address.sin_port), path);
    snprintf(hooks.of[0].key, sizeof hooks.of[0].key, "%s", key);
    ck_assert(hook_start(&hooks));
}

static struct note note_of(enum note_kind kind, bool over)
{
    struct note n = {.kind = kind, .over = over, .severity = "warning", .at_us = clock_wall_us(), .term = 7};
    snprintf(n.key, sizeof n.key, "pgmesh/orders/%s/7", note_kind_name(kind));
    memset(n.text, 'x', sizeof n.text - 1); /* the longest there is */
    memcpy(n.text, "<db2> & \"db1\"\n", 14);
    return n;
}

static void post(enum note_kind kind, bool over)
{
    struct note n = note_of(kind, over);
    hook_post(&hooks, &n, "orders", "wit1");
}

static void await_counts(unsigned long sent, unsigned long failed)
{
    for (int i = 0; i < 2000 && (atomic_load(&hooks.sent) != sent || atomic_load(&hooks.failed) != failed);
         i++)
        poll(NULL, 0, 10);
    ck_assert_uint_eq(atomic_load(&hooks.sent), sent);
    ck_assert_uint_eq(atomic_load(&hooks.failed), failed);
    ck_assert_int_eq(poll(&(struct pollfd){.fd = listening, .events = POLLIN}, 1, 0), 0);
}

static const struct service_row {
    const char *name, *path, *key;
    enum note_format format;
    int status;
} services[] = {
    {"Slack", SLACK_PATH, "", NOTE_SLACK, 200},
    {"PagerDuty", DUTY_PATH, ROUTING_KEY, NOTE_PAGERDUTY, 202},
};

START_TEST(every_kind_is_accepted)
{
    const struct service_row *row = &services[_i];
    unsigned long sent = 0;
    hook_to(row->format, row->path, row->key);
    for (int kind = 0; kind < NOTE_KINDS; kind++)
        for (int over = 0; over < 2; over++) {
            struct note n = note_of((enum note_kind)kind, over);
            hook_post(&hooks, &n, "orders", "wit1");
            EXPECT_INT(serve(), row->status, row);
            sent++;
        }
    await_counts(sent, 0);
}
END_TEST

/* What the receivers refuse, they refuse: or the test above would prove nothing. */
static const struct wrong_row {
    const char *name, *path, *body;
    int status;
} wrong_rows[] = {
    {"no text", SLACK_PATH, "{\"message\":\"x\"}", 400},
    {"an empty text", SLACK_PATH, "{\"text\":\"\"}", 400},
    {"no JSON", SLACK_PATH, "text=x", 400},
    {"another webhook", "/services/T0001/B0001/other", "{\"text\":\"x\"}", 404},
    {"no routing key", DUTY_PATH, "{\"event_action\":\"resolve\",\"dedup_key\":\"x\",\"client\":\"x\"}", 400},
    {"a short routing key", DUTY_PATH,
     "{\"routing_key\":\"x\",\"event_action\":\"resolve\",\"dedup_key\":\"x\",\"client\":\"x\"}", 400},
    {"another action", DUTY_PATH,
     "{\"routing_key\":\"" ROUTING_KEY "\",\"event_action\":\"close\",\"dedup_key\":\"x\",\"client\":\"x\"}",
     400},
    {"a resolve of nothing", DUTY_PATH,
     "{\"routing_key\":\"" ROUTING_KEY "\",\"event_action\":\"resolve\",\"dedup_key\":\"\",\"client\":\"x\"}",
     400},
    {"a trigger without payload", DUTY_PATH,
     "{\"routing_key\":\"" ROUTING_KEY
     "\",\"event_action\":\"trigger\",\"dedup_key\":\"x\",\"client\":\"x\"}",
     400},
};

START_TEST(what_is_wrong_is_refused)
{
    const struct wrong_row *row = &wrong_rows[_i];
    json_t *j = json_loads(row->body, 0, NULL);
    EXPECT_INT(atoi(strncmp(row->path, "/v2", 3) == 0 ? duty(row->path, j) : slack(row->path, j)),
               row->status, row);
    json_decref(j);
}
END_TEST

static const struct answer_row {
    const char *name, *status, *headers;
    bool again;
} answer_rows[] = {
    {"too many, and when to come again", "429 Too Many Requests", "Retry-After: 1\r\n", true},
    {"too many", "429 Too Many Requests", "", true},
    {"a fault of theirs", "500 Internal Server Error", "", true},
    {"they are down", "503 Service Unavailable", "Retry-After: 1\r\n", true},
    {"not understood", "400 Bad Request", "", false},
    {"forbidden", "403 Forbidden", "", false},
    {"no such webhook", "404 Not Found", "", false},
    {"an archived channel", "410 Gone", "", false},
};

START_TEST(answers)
{
    const struct answer_row *row = &answer_rows[_i];
    struct note n = note_of(NOTE_PRIMARY_DOWN, false);
    hook_to(NOTE_PAGERDUTY, DUTY_PATH, ROUTING_KEY);
    hook_post(&hooks, &n, "orders", "wit1");
    answer(take(), row->status, row->headers, "");
    if (row->again)
        EXPECT_INT(serve(), 202, row);
    await_counts(row->again, !row->again);
}
END_TEST

/* A refusal's text is logged, unless it repeats what is secret. */
static const struct said_row {
    const char *name, *said, *logged;
} said_rows[] = {
    {"a reason", "action_prohibited", "status 400: action_prohibited\n"},
    {"the key", "no service has the key " ROUTING_KEY, "(response not shown, because it contains the URL or key)\n"},
    {"a piece of it", "no service has the key 89abcdef...", "(response not shown, because it contains the URL or key)\n"},
    {"a piece of the address", "no such page: v2/enqueue", "(response not shown, because it contains the URL or key)\n"},
    {"the key where the text is cut",
     "----------------------------------------------------------------------------------------------------"
     "-------------- " ROUTING_KEY,
     "(response not shown, because it contains the URL or key)\n"},
};

START_TEST(no_secret_is_logged)
{
    const struct said_row *row = &said_rows[_i];
    char line[1024] = "";
    size_t n = 0;
    int ends[2], kept = dup(STDERR_FILENO);
    ck_assert_int_eq(pipe(ends), 0);
    ck_assert_int_ge(dup2(ends[1], STDERR_FILENO), 0);
    log_open("test", CONFIG_LOG_INFO, CONFIG_LOG_TEXT);
    hook_to(NOTE_PAGERDUTY, DUTY_PATH, ROUTING_KEY);
    post(NOTE_PAUSED, false);
    answer(take(), "400 Bad Request", "", row->said);
    while (strchr(line, '\n') == NULL && n < sizeof line - 1) {
        ck_assert_int_eq(poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, 20000), 1);
        ssize_t got = read(ends[0], line + n, sizeof line - 1 - n);
        ck_assert_int_gt(got, 0);
        line[n += (size_t)got] = '\0';
    }
    dup2(kept, STDERR_FILENO);
    EXPECT(strstr(line, row->logged) != NULL, row);
}
END_TEST

/* ---- in which order ------------------------------------------------------------------------------------------------------- */

static bool requested(const char *piece)
{
    return strstr(request, piece) != NULL;
}

/* The first try of "no primary serves" is answered with that; then its end comes, and another thing.  What is posted after it? */
static const struct order_row {
    const char *name, *status;
    bool end_first; /* the end comes while the beginning is being posted */
    bool end;       /* the end is posted */
} order_rows[] = {
    {"was not taken", "429 Too Many Requests", false, false},
    {"was not taken, and the end is there already", "429 Too Many Requests", true, false},
    {"they are down", "503 Service Unavailable", false, false},
    {"may have been taken", "504 Gateway Timeout", false, true},
    {"may have been taken, and the end is there already", "504 Gateway Timeout", true, true},
    {"was taken", "202 Accepted", false, true},
    {"was taken, and the end is there already", "202 Accepted", true, true},
};

START_TEST(an_end_never_overtakes_its_beginning)
{
    const struct order_row *row = &order_rows[_i];
    bool taken = strncmp(row->status, "202", 3) == 0;
    hook_to(NOTE_PAGERDUTY, DUTY_PATH, ROUTING_KEY);
    post(NOTE_PRIMARY_DOWN, false);
    int fd = take();
    EXPECT(requested("\"trigger\"") && requested("primary_down"), row);
    if (row->end_first)
        post(NOTE_PRIMARY_DOWN, true);
    answer(fd, row->status, "", "");
    if (taken && !row->end_first)
        await_counts(1, 0);
    if (!row->end_first)
        post(NOTE_PRIMARY_DOWN, true);
    if (row->end) {
        EXPECT_INT(serve(), 202, row);
        EXPECT(requested("\"resolve\"") && requested("primary_down"), row);
    }
    post(NOTE_PAUSED, false);
    EXPECT_INT(serve(), 202, row);
    EXPECT(requested("\"trigger\"") && requested("paused"), row);
    await_counts(1ul + taken + row->end, 0);
}
END_TEST

/* What they cannot digest holds up nothing but its own end. */
START_TEST(another_thing_does_not_wait)
{
    hook_to(NOTE_PAGERDUTY, DUTY_PATH, ROUTING_KEY);
    post(NOTE_PRIMARY_DOWN, false);
    answer(take(), "500 Internal Server Error", "", "");
    post(NOTE_PAUSED, false);
    ck_assert_int_eq(serve(), 202);
    ck_assert(requested("paused"));
    ck_assert_int_eq(serve(), 202);
    ck_assert(requested("primary_down"));
    await_counts(2, 0);
}
END_TEST

START_TEST(a_refused_beginning_has_no_end)
{
    hook_to(NOTE_SLACK, SLACK_PATH, "");
    post(NOTE_PRIMARY_DOWN, false);
    answer(take(), "403 Forbidden", "", "action_prohibited");
    await_counts(0, 1);
    post(NOTE_PRIMARY_DOWN, true);
    post(NOTE_PAUSED, false);
    ck_assert_int_eq(serve(), 200);
    ck_assert(!requested(":white_check_mark:"));
    await_counts(1, 1);
}
END_TEST

/* One event that is refused says nothing of another one's end. */
START_TEST(a_refused_event_is_alone)
{
    hook_to(NOTE_PAGERDUTY, DUTY_PATH, ROUTING_KEY);
    post(NOTE_EVENT, false);
    answer(take(), "400 Bad Request", "", "");
    await_counts(0, 1);
    struct note n = note_of(NOTE_EVENT, true);
    strcat(n.key, "/another");
    hook_post(&hooks, &n, "orders", "wit1");
    ck_assert_int_eq(serve(), 202);
    ck_assert(requested("\"resolve\"") && requested("/another"));
    await_counts(1, 1);
}
END_TEST

START_TEST(what_was_planned_calls_nobody)
{
    struct note n = note_of(NOTE_PRIMARY_CHANGED, false);
    n.planned = true;
    hook_to(NOTE_PAGERDUTY, DUTY_PATH, ROUTING_KEY);
    hook_post(&hooks, &n, "orders", "wit1");
    ck_assert_int_eq(serve(), 202);
    ck_assert(requested("POST " CHANGE_PATH " ") && !requested("trigger"));
    await_counts(1, 0);
}
END_TEST

/* A proxy is sent the whole address, a receiver the path alone.  The receiver stands for both. */
START_TEST(a_proxy_of_the_environment_is_used)
{
    char proxy[64];
    snprintf(proxy, sizeof proxy, "http://127.0.0.1:%u", ntohs(address.sin_port));
    setenv("http_proxy", proxy, 1);
    hook_to(NOTE_SLACK, SLACK_PATH, "");
    post(NOTE_PAUSED, false);
    answer(take(), "200 OK", "", "ok");
    ck_assert(requested("POST http://127.0.0.1:"));
    await_counts(1, 0);
    setenv("no_proxy", "127.0.0.1", 1);
    post(NOTE_PAUSED, true);
    ck_assert_int_eq(serve(), 200);
    await_counts(2, 0);
    unsetenv("http_proxy");
    unsetenv("no_proxy");
}
END_TEST

START_TEST(a_long_answer_is_an_answer)
{
    static char text[256 * 1024];
    static const char head[] = "HTTP/1.1 200 OK\r\nContent-Length: 262144\r\nConnection: close\r\n\r\n";
    hook_to(NOTE_JSON, "/", "");
    post(NOTE_PAUSED, false);
    int fd = take();
    memset(text, 'x', sizeof text);
    ck_assert_int_eq(send(fd, head, sizeof head - 1, MSG_NOSIGNAL), (ssize_t)sizeof head - 1);
    for (size_t done = 0; done < sizeof text;) {
        ssize_t n = send(fd, text + done, sizeof text - done, MSG_NOSIGNAL);
        if (n <= 0)
            break; /* it has heard enough */
        done += (size_t)n;
    }
    close(fd);
    await_counts(1, 0);
}
END_TEST

static const struct pause_row {
    const char *name;
    int tries;
    long asked_s, pause_s;
} pause_rows[] = {
    {"the first", 1, 0, 1},
    {"the third", 3, 0, 25},
    {"as asked", 1, 30, 30},
    {"not sooner than ours", 3, 2, 25},
    {"not later than that", 1, 86400, HOOK_RETRY_AFTER_MAX_S},
};

START_TEST(pauses)
{
    const struct pause_row *row = &pause_rows[_i];
    EXPECT_INT(hook_pause_s(row->tries, row->asked_s), row->pause_s, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("hook");
    TCase *posts = suite_case(suite, "post");
    tcase_set_timeout(posts, 60);
    tcase_add_checked_fixture(posts, receiver_open, receiver_close);
    tcase_add_loop_test(posts, every_kind_is_accepted, 0, ROWS(services));
    tcase_add_loop_test(posts, answers, 0, ROWS(answer_rows));
    tcase_add_loop_test(posts, no_secret_is_logged, 0, ROWS(said_rows));
    tcase_add_loop_test(posts, an_end_never_overtakes_its_beginning, 0, ROWS(order_rows));
    tcase_add_test(posts, another_thing_does_not_wait);
    tcase_add_test(posts, a_refused_beginning_has_no_end);
    tcase_add_test(posts, a_refused_event_is_alone);
    tcase_add_test(posts, what_was_planned_calls_nobody);
    tcase_add_test(posts, a_proxy_of_the_environment_is_used);
    tcase_add_test(posts, a_long_answer_is_an_answer);
    tcase_add_loop_test(suite_case(suite, "wrong"), what_is_wrong_is_refused, 0, ROWS(wrong_rows));
    tcase_add_loop_test(suite_case(suite, "pauses"), pauses, 0, ROWS(pause_rows));
    return suite_run(suite);
}
