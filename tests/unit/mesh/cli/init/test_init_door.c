/* The folders that `init --start` hands to other hosts: to whom, how often, and what is left. */
// LINK: mesh/cli/join/join_client.c
// LINK: mesh/cli/join/join_server.c mesh/cli/join/parcel.c mesh/cli/common/node_check.c mesh/cli/pgconf/extra_files.c mesh/cli/spec/plan.c
// LINK: mesh/cli/spec/plan_check.c mesh/cli/spec/plan_warnings.c mesh/cli/spec/make.c mesh/cli/spec/make_write.c mesh/cli/common/output.c
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <sys/socket.h>

#include "mesh/cli/join/join_server.h"
#include "mesh/cli/join/join_client.h"
#include "mesh/cli/join/parcel.h"
#include "mesh/io/system/json.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static struct door door;
static struct output out;
static const struct address address = {"10.0.2.1", 7400};
static char folder[256];

static void set_up(void)
{
    static const char *const files[] = {"cluster", "node.conf", "member.key", "state/store"};
    uint8_t root[KEY_SIZE] = {7};
    char path[300];
    scratch_open();
    keys_begin();
    snprintf(folder, sizeof folder, "%s/db2", scratch);
    mkdir(folder, 0755);
    mkdir(scratch_path("db2/state"), 0700);
    for (size_t i = 0; i < ROWS(files); i++) {
        snprintf(path, sizeof path, "db2/%s", files[i]);
        scratch_write(path, files[i], strlen(files[i]), 0600);
    }
    door = (struct door){.fd = -1, .cluster = "orders", .n = 1};
    door.guests[0] =
        (struct door_guest){.name = "db2", .folder = folder, .addresses = &address, .n_addresses = 1};
    invite_token_make(&door.token, root);
    output_begin(&out, fopen("/dev/null", "w"), fopen("/dev/null", "w"));
}

/* `taker`: one digit, 64 times.  `proved`: for which `done` the proof is. */
static json_t *ask_by(const struct invite_token *t, bool proved, char taker, const char *member, bool done,
                      const char *from)
{
    char number[2 * HASH_SIZE + 1] = "", shown[2 * HASH_SIZE + 1];
    uint8_t proof[HASH_SIZE], bytes[HASH_SIZE];
    memset(number, taker, sizeof number - 1);
    hex_get(bytes, sizeof bytes, number, sizeof number - 1);
    invite_prove(proof, t, bytes, member, proved);
    hex_put(shown, proof, HASH_SIZE);
    json_t *request =
        json_pack("{s:s,s:s,s:s,s:b}", "proof", shown, "taker", number, "member", member, "done", done);
    json_t *answer = join_server_answer(&door, request, from, &out);
    json_decref(request);
    return answer;
}

static json_t *ask(const struct invite_token *t, char taker, const char *member, bool done, const char *from)
{
    return ask_by(t, done, taker, member, done, from);
}

static bool is_refused(const struct invite_token *t, char taker, const char *member, bool done,
                       const char *from)
{
    json_t *answer = ask(t, taker, member, done, from);
    bool refused = *json_text(answer, "error") != '\0' && json_object_size(answer) == 1;
    json_decref(answer);
    return refused;
}

static bool is_given(char taker, const char *from)
{
    json_t *answer = ask(&door.token, taker, "db2", false, from);
    static uint8_t closed[INVITE_CLOSED_MAX], open[INVITE_CLOSED_MAX];
    size_t n, size;
    bool good = base64_get(closed, sizeof closed, &n, json_text(answer, "closed")) &&
                invite_open(open, &size, &door.token, closed, n) &&
                memmem(open, size, "member.key", 10) != NULL;
    json_decref(answer);
    return good;
}

START_TEST(who_has_the_token_is_told_who_waits)
{
    json_t *answer = ask(&door.token, '1', "", false, "10.0.2.1");
    const json_t *one = json_array_get(json_object_get(answer, "waiting"), 0);
    ck_assert_str_eq(json_text(answer, "cluster"), "orders");
    ck_assert_str_eq(json_text(one, "name"), "db2");
    json_decref(answer);
    struct invite_token other = door.token;
    other.secret[0] ^= 1;
    ck_assert(is_refused(&other, '1', "", false, "10.0.2.1"));
    ck_assert(is_refused(&other, '1', "db2", false, "10.0.2.1"));
}
END_TEST

START_TEST(a_folder_goes_to_one_host)
{
    ck_assert(is_refused(&door.token, '1', "db3", false, "10.0.2.1"));
    ck_assert_msg(is_refused(&door.token, '1', "db2", true, "10.0.2.1"), "done before it was given");
    ck_assert(is_given('1', "10.0.2.1"));
    ck_assert(is_given('1', "10.0.2.1")); /* a connection broke */
    ck_assert(is_given('2', "10.0.2.1")); /* the command was typed again */
    ck_assert(is_refused(&door.token, '3', "db2", false, "10.0.9.9"));
    ck_assert(!door.guests[0].gone);
}
END_TEST

START_TEST(what_has_gone_is_not_here_any_more)
{
    ck_assert(is_given('1', "10.0.2.1"));
    ck_assert_int_eq(access(folder, F_OK), 0);
    json_decref(ask(&door.token, '2', "db2", true, "10.0.9.9"));
    ck_assert_msg(!door.guests[0].gone, "a stranger says that he has it");
    ck_assert(!is_refused(&door.token, '1', "db2", true, "10.0.2.1"));
    ck_assert(door.guests[0].gone);
    ck_assert_int_ne(access(folder, F_OK), 0);
    ck_assert(!is_refused(&door.token, '1', "db2", true, "10.0.2.1")); /* its answer was lost */
    ck_assert(is_refused(&door.token, '1', "db2", false, "10.0.2.1"));
}
END_TEST

/* What an adopted PostgreSQL brought along goes with the folder; what no such folder has does not. */
START_TEST(files_beside_node_conf_go_too)
{
    struct problem err = {0};
    size_t n;
    scratch_text("db2/pg_hba.conf", "local all all peer\n");
    scratch_write("db2/server.key", "secret", 6, 0600);
    scratch_text("db2/notes", "mine");
    uint8_t *parcel = parcel_pack(folder, &n, &err);
    ck_assert_msg(parcel != NULL, "%s", err.fact);
    mkdir(scratch_path("new"), 0755);
    ck_assert_msg(parcel_unpack(scratch_path("new"), parcel, n, &err), "%s", err.fact);
    free(parcel);
    ck_assert_str_eq(scratch_read("new/pg_hba.conf", &n), "local all all peer\n");
    ck_assert_str_eq(scratch_read("new/server.key", &n), "secret");
    ck_assert_int_ne(access(scratch_path("new/notes"), F_OK), 0);
}
END_TEST

/* Else whoever hears the request for a folder could have it removed. */
START_TEST(what_was_heard_is_good_for_nothing_else)
{
    ck_assert(is_given('1', "10.0.2.1"));
    json_t *answer = ask_by(&door.token, false, '1', "db2", true, "10.0.2.1");
    ck_assert_str_ne(json_text(answer, "error"), "");
    ck_assert_int_eq(access(folder, F_OK), 0);
    json_decref(answer);
}
END_TEST

START_TEST(of_two_at_one_address_one_becomes_the_member)
{
    ck_assert(is_given('1', "10.0.2.1"));
    ck_assert(is_given('2', "10.0.2.1"));
    ck_assert(is_refused(&door.token, '1', "db2", true, "10.0.2.1"));
    ck_assert_int_eq(access(folder, F_OK), 0);
    ck_assert(!is_refused(&door.token, '2', "db2", true, "10.0.2.1"));
    ck_assert(is_refused(&door.token, '1', "db2", true, "10.0.2.1"));
}
END_TEST

/* As behind a firewall that drops what comes: the queue of the listener is full. */
START_TEST(a_host_that_never_answers_is_told_so)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof at;
    struct problem err = {0};
    int fd = socket(AF_INET, SOCK_STREAM, 0), first = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert(bind(fd, (struct sockaddr *)&at, size) == 0 && listen(fd, 0) == 0);
    ck_assert(getsockname(fd, (struct sockaddr *)&at, &size) == 0 &&
              connect(first, (struct sockaddr *)&at, size) == 0);
    struct address there = {.host = "127.0.0.1", .port = ntohs(at.sin_port)};
    json_t *request = json_object();
    ck_assert_ptr_null(join_client_call(&there, request, 100, &err));
    ck_assert_ptr_nonnull(strstr(err.fact, "Connection timed out"));
    json_decref(request);
    close(first);
    close(fd);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("init_door");
    TCase *answers = suite_case(suite, "answers");
    tcase_add_checked_fixture(answers, set_up, scratch_close);
    tcase_add_test(answers, who_has_the_token_is_told_who_waits);
    tcase_add_test(answers, a_folder_goes_to_one_host);
    tcase_add_test(answers, what_has_gone_is_not_here_any_more);
    tcase_add_test(answers, files_beside_node_conf_go_too);
    tcase_add_test(answers, what_was_heard_is_good_for_nothing_else);
    tcase_add_test(answers, of_two_at_one_address_one_becomes_the_member);
    tcase_add_test(answers, a_host_that_never_answers_is_told_so);
    return suite_run(suite);
}
