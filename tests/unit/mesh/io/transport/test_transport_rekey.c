/* The transport while a key is rotated: links stay up, and a retired key is refused. */
#define _GNU_SOURCE
#include "mesh/io/transport/transport.h"
#include "tests/unit/support/transport_ends.h"

static struct key next;

static void renew(int i, const struct transport_peer *p)
{
    ck_assert_msg(transport_renew(ends[i].transport, p, &problem), "%s", problem.fact);
}

/* B's key is rotated, in the order in which its steps come, while it sends to A: the link is never down, and when A was told
 * that the former key is retired nothing that B still sends with it would pass. */
START_TEST(a_peers_key_is_rotated_under_a_link)
{
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    AWAIT(transport_link_up(ends[B].transport, id_of(A)) == 0, B, A);
    keys_generate(&next, NULL);
    renew(A, &(struct transport_peer[]){peer_of(B, -1, &next, &ends[B].key)}[0]);
    ck_assert(transport_rekey(ends[B].transport, &next, &problem) && !transport_renewed(ends[B].transport));
    while (!transport_renewed(ends[B].transport)) {
        transport_send(ends[B].transport, id_of(A), (const uint8_t *)"hello", 5, clock_now());
        serve();
        ck_assert_int_eq(transport_link_up(ends[B].transport, id_of(A)), 0);
    }
    renew(A, &(struct transport_peer[]){peer_of(B, -1, &next, NULL)}[0]);
    ends[A].got = 0;
    AWAIT(ends[A].got > 3, B, A);
    ck_assert_uint_eq(counted(A).refused_key, 0);
}
END_TEST

/* ... and what is sent by a connection of the retired key is refused, although its handshake was good at its time. */
START_TEST(a_connection_of_a_retired_key_is_refused)
{
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    AWAIT(transport_link_up(ends[B].transport, id_of(A)) == 0, B, A);
    keys_generate(&next, NULL);
    renew(A, &(struct transport_peer[]){peer_of(B, -1, &next, NULL)}[0]);
    while (transport_receive(ends[A].transport, clock_now(), &(struct packet){0}) == TRANSPORT_PACKET)
        ck_abort_msg("what waited was let in");
    ends[A].got = 0;
    AWAIT(counted(A).refused_sender > 0 && counted(A).refused_key > 0, B, A);
    ck_assert_uint_eq(ends[A].got, 0);
}
END_TEST

/* A listens with a new key from some moment on; B, told of it before, has its next link at the door by then. */
START_TEST(a_server_changes_its_key)
{
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    AWAIT(transport_link_up(ends[B].transport, id_of(A)) == 0, B, A);
    keys_generate(&next, NULL);
    ck_assert(transport_listens_anew(ends[A].transport));
    ck_assert(transport_rekey(ends[A].transport, &next, &problem));
    ck_assert(!transport_listens_anew(ends[A].transport));
    renew(B, &(struct transport_peer[]){peer_of(A, A, &next, &ends[A].key)}[0]);
    for (int i = 0; i < 40; i++) { /* nothing changes while it listens with the former one */
        transport_send(ends[B].transport, id_of(A), (const uint8_t *)"hello", 5, clock_now());
        serve();
        ck_assert_int_eq(transport_link_up(ends[B].transport, id_of(A)), 0);
    }
    renew(B, &(struct transport_peer[]){peer_of(A, A, &next, NULL)}[0]);
    for (int i = 0; i < 40; i++) {
        transport_send(ends[B].transport, id_of(A), (const uint8_t *)"hello", 5, clock_now());
        serve();
        ck_assert_int_eq(transport_link_up(ends[B].transport, id_of(A)), 0);
    }
    transport_listen_anew(ends[A].transport);
    AWAIT(transport_listens_anew(ends[A].transport) && transport_renewed(ends[B].transport), B, A);
    ends[A].got = 0;
    AWAIT(ends[A].got > 3 && transport_link_up(ends[B].transport, id_of(A)) == 0, B, A);
}
END_TEST

/* B was away while A's key changed, and may have to try either. */
START_TEST(either_key_of_a_server_is_found)
{
    open_end(A, B, ends[B].key.public, -1, 0, 0);
    open_end(B, A, ends[A].key.public, A, 0, 0);
    keys_generate(&next, NULL);
    renew(B, &(struct transport_peer[]){peer_of(A, A, &next, &ends[A].key)}[0]);
    AWAIT(transport_link_up(ends[B].transport, id_of(A)) == 0, B, A);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("transport_rekey");
    TCase *tcase = suite_case(suite, "rekey");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_peers_key_is_rotated_under_a_link);
    tcase_add_test(tcase, a_connection_of_a_retired_key_is_refused);
    tcase_add_test(tcase, a_server_changes_its_key);
    tcase_add_test(tcase, either_key_of_a_server_is_found);
    return suite_run(suite);
}
