/* A roster that travels in parts never leaves a member without its parameters in between. */
#define _GNU_SOURCE
#include "mesh/io/transport/roster_parts.h"
#include "tests/unit/support/roster_world.h"
#include "tests/unit/support/suite.h"

static struct copy away;
static struct roster_parts parts;
static char halves[2][ROSTER_MAX + 1];

/* The member that is away misses a compaction, and then so many changes that the roster needs two frames. */
static void outgrow_frame(void)
{
    char name[NAME_SIZE];
    world_open();
    copy_open(&away, "away");
    submit(sign_parameter(&here, ADMIN, "work_mem", "1MB"));
    submit(sign_parameter(&here, ADMIN, "jit", NULL));
    ck_assert(gossip(&here, &away));
    compact(&here);
    member_id first = cluster_next_id(&here.cluster), last = first;
    for (int i = 0; i < 50; i++) {
        snprintf(name, sizeof name, "m%d", i);
        struct cluster_member m = make_entry(name, i % 2 ? ROLE_OPERATOR : ROLE_WITNESS);
        m.mesh[0].port = (uint16_t)(8000 + i);
        if (take_lines(&here, sign_entry(&m), false))
            last = m.member.id;
    }
    for (member_id id = first; id <= last; id++)
        submit(sign_revocation(id));
    char *text = copy_text(&here);
    ck_assert_uint_gt(strlen(text), ROSTER_FRAME_MAX);
    int cut = (int)((char *)memrchr(text, '\n', ROSTER_FRAME_MAX) - text) + 1;
    snprintf(halves[0], sizeof halves[0], "%.*s", cut, text);
    snprintf(halves[1], sizeof halves[1], ROSTER_HEADING "\n%s", text + cut);
    free(text);
}

static void receive_part(member_id from, int half)
{
    size_t len;
    struct roster_part part = {from, here.roster.digest, halves[half], strlen(halves[half])};
    char *text = roster_parts_add(&parts, &away.roster, &part, &len);
    char *terminated = text ? strndup(text, len) : NULL;
    if (terminated)
        take_text(&away, terminated, false);
    free(terminated);
    free(text);
    ck_assert_str_eq(find_parameter(&away, "work_mem"), "1MB");
}

START_TEST(the_first_part_alone_voids_parameters)
{
    take_text(&away, halves[0], false);
    ck_assert_str_eq(find_parameter(&away, "work_mem"), "");
}
END_TEST

/* Pairs of sender and part: in order, from the middle, with a loss, and from two senders of which one dies. */
static const char *const arrivals[] = {"1011", "111011", "101011", "102021"};

START_TEST(parameters_stay_in_force)
{
    for (const char *at = arrivals[_i]; *at; at += 2)
        receive_part((member_id)(at[0] - '0'), at[1] - '0');
    ck_assert(away.roster.digest == here.roster.digest);
    roster_parts_clear(&parts);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("roster_parts");
    TCase *tcase = suite_case(suite, "parts");
    tcase_add_checked_fixture(tcase, outgrow_frame, scratch_close);
    tcase_add_test(tcase, the_first_part_alone_voids_parameters);
    tcase_add_loop_test(tcase, parameters_stay_in_force, 0, ROWS(arrivals));
    return suite_run(suite);
}
