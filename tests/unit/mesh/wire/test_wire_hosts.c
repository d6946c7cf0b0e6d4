/* The messages between application hosts and relays: what is written is read back, nothing else is accepted, and what a newer program
 * appends is skipped. */
#include "tests/unit/support/draw.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>

static union {
    struct hosts_hello hello;
    struct hosts_news news;
    struct hosts_ping ping;
    struct hosts_pong pong;
    struct hosts_members members;
    struct hosts_refused refused;
} one, two;
static uint8_t bytes[HOSTS_MESSAGE_MAX + 1], again[HOSTS_MESSAGE_MAX];

#define X(name, kind) \
    static void draw_message_##name(struct draw *d) \
    { \
        draw_hosts_##name(d, &one.name); \
    } \
    static size_t put_##name(uint8_t *out, const void *x) \
    { \
        return wire_put_hosts_##name(out, x); \
    } \
    static bool get_##name(const uint8_t *from, size_t n) \
    { \
        return wire_get_hosts_##name(&two.name, from, n); \
    }
WIRE_HOSTS_LIST(X)
#undef X

static const struct message {
    const char *name;
    enum hosts_kind kind;
    void (*draw)(struct draw *d);
    size_t (*put)(uint8_t *out, const void *x);
    bool (*get)(const uint8_t *from, size_t n);
} messages[] = {
#define X(name, kind) {#name, HOSTS_##kind, draw_message_##name, put_##name, get_##name},
    WIRE_HOSTS_LIST(X)
#undef X
};

/* From a copy that ends where its block ends, so that the address sanitizer sees a read past it. */
static bool accepts(const struct message *m, size_t n)
{
    uint8_t *copy = malloc(n + 1);
    memcpy(copy + 1, bytes, n);
    bool got = m->get(copy + 1, n) && m->put(again, &two) == n && memcmp(again, bytes, n) == 0;
    free(copy);
    return got;
}

START_TEST(values_come_back)
{
    const struct message *row = &messages[_i];
    for (uint64_t seed = 0; seed <= 100; seed++) {
        struct draw d = {.state = seed, .largest = seed == 0};
        row->draw(&d);
        size_t n = row->put(bytes, &one);
        EXPECT(n <= HOSTS_MESSAGE_MAX && hosts_kind(bytes, n) == row->kind, row);
        EXPECT(accepts(row, n), row);
    }
}
END_TEST

START_TEST(cut_short_or_too_long)
{
    const struct message *row = &messages[_i];
    struct draw d = {.state = 5};
    row->draw(&d);
    size_t n = row->put(bytes, &one);
    for (size_t cut = 0; cut < n; cut += cut < 300 || cut + 300 > n ? 1 : 97)
        EXPECT(!accepts(row, cut), row);
    bytes[n] = 0;
    EXPECT(!accepts(row, n + 1), row);
    bytes[0] = HOSTS_KIND_END;
    EXPECT(!accepts(row, n) && hosts_kind(bytes, n) == 0, row);
}
END_TEST

START_TEST(garbage)
{
    const struct message *row = &messages[_i];
    struct draw d = {.state = 6};
    for (int i = 0; i < 500; i++) {
        size_t n = 1 + draw_below(&d, i % 10 ? 300 : HOSTS_MESSAGE_MAX);
        draw_octets(&d, bytes, n);
        bytes[0] = (uint8_t)row->kind;
        bytes[1] |= 0x90; /* an array */
        if (row->kind != HOSTS_PONG &&
            row->kind != HOSTS_REFUSED) /* of one number each: garbage may be one */
            EXPECT(!accepts(row, n), row);
    }
}
END_TEST

START_TEST(what_a_newer_program_appends_is_skipped)
{
    static const uint8_t pong[] = {HOSTS_PONG, 0x93, 0x07, 0xa2, 'h', 'i', 0x91, 0xc3};
    static const uint8_t refused[] = {HOSTS_REFUSED, 0x92, 0x66, 0xc0};
    ck_assert(wire_get_hosts_pong(&two.pong, pong, sizeof pong));
    ck_assert_uint_eq(two.pong.digest, 7);
    ck_assert(wire_get_hosts_refused(&two.refused, refused, sizeof refused));
    ck_assert_str_eq(hosts_refusal_name(two.refused.why), "other");
}
END_TEST

START_TEST(texts_longer_than_allowed_are_refused)
{
    struct hosts_members m = {.cluster_file = draw_blob, .cluster_file_len = HOSTS_TEXT_MAX};
    size_t n = wire_put_hosts_members(bytes, &m);
    uint8_t *count = memchr(bytes, 0xc5, n);
    ck_assert(count && wire_get_hosts_members(&two.members, bytes, n));
    count[2]++;
    ck_assert(!wire_get_hosts_members(&two.members, bytes, n));
}
END_TEST

/* The same on every processor: hosts and relays compare it. */
START_TEST(digests)
{
    struct hosts_known k = {.ballot = {7, 8, 9}, .roster = 10, .counter = 11, .first = true}, other = k;
    for (int i = 0; i < CLUSTER_ID_SIZE; i++)
        k.cluster.b[i] = other.cluster.b[i] = (uint8_t)i;
    uint64_t digest = hosts_digest(&k);
    ck_assert_uint_eq(digest, 13291077332242507539u);
    other.first = false;
    ck_assert_uint_eq(hosts_digest(&other), digest);
    other.counter++;
    ck_assert_uint_ne(hosts_digest(&other), digest);
    other = k, other.ballot.member++;
    ck_assert_uint_ne(hosts_digest(&other), digest);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("wire_hosts");
    TCase *tcase = suite_case(suite, "each message");
    tcase_add_loop_test(tcase, values_come_back, 0, ROWS(messages));
    tcase_add_loop_test(tcase, cut_short_or_too_long, 0, ROWS(messages));
    tcase_add_loop_test(tcase, garbage, 0, ROWS(messages));
    tcase = suite_case(suite, "formats");
    tcase_add_test(tcase, what_a_newer_program_appends_is_skipped);
    tcase_add_test(tcase, texts_longer_than_allowed_are_refused);
    tcase_add_test(tcase, digests);
    return suite_run(suite);
}
