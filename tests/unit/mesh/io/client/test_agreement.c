/* Commands append letters to one setting while links fail at random.  Once all links work, the setting has every letter whose
 * command succeeded, and none whose command was refused.  The rosters and the members' answers are the real ones. */
#include "mesh/io/client/agreement.h"

#include <stdio.h>
#include <stdlib.h>

#include "mesh/core/state/core_state.h"
#include "mesh/io/member/loop_state.h"
#include "tests/unit/support/cluster_base.h"
#include "tests/unit/support/draw.h"
#include "tests/unit/support/suite.h"

enum {
    MEMBERS = 3,
    COMMANDS = 3,
    LETTERS = 26,
    TICK_MS = 400,
    TICKS_MAX = 5000,
    SEEDS = 100,
    FLAW_SEEDS = 400
};
static const char SETTING[] = "pgmesh.letters";

enum flaw { FLAW_NONE, FLAW_NO_QUORUM, FLAW_SHARED_VERSIONS, FLAW_NO_COMPARISON, FLAWS };

static struct cluster_base base;
static struct folder folders[MEMBERS];
static struct core cores[MEMBERS];
static struct running {
    struct agreement agreement;
    bool is_running;
    int member, letter;
    int unanswered; /* requests that are still to be lost */
} commands[COMMANDS];
static enum agreement_result results[LETTERS];
static struct draw dice;
static enum flaw flaw;
static long long now_ms;
static int isolated, n_letters;

static void open_members(uint64_t seed)
{
    dice = (struct draw){.state = seed};
    now_ms = n_letters = 0;
    isolated = -1;

    for (int i = 0; i < MEMBERS; i++) {
        struct core *c = &cores[i];
        folders[i].cluster = base.cluster;
        roster_clear(&folders[i].roster);
        memset(c, 0, sizeof *c);
        c->self = (member_id)(i + 1);
        c->self_index = (uint8_t)i;
        c->n_members = MEMBERS;
        c->disk.decided.proposal.record = base.cluster.first;
        for (int k = 0; k < MEMBERS; k++)
            c->members[k] = base.cluster.members[k].member;
    }
}

static void merge_text(int member, const char *text, size_t n)
{
    int news;
    struct folder *f = &folders[member];
    if (n > 0 && !roster_merge(&f->roster, &f->cluster, text, n, "roster", &news, &(struct problem){0}))
        ck_abort_msg("a roster was refused");
    cores[member].roster.digest = f->roster.digest;
}

/* Heartbeats and rosters get lost independently.  A member that is cut off notices that only after a while. */
static void pass_time(void)
{
    static char text[ROSTER_MAX];
    now_ms += TICK_MS;
    for (int to = 0; to < MEMBERS; to++) {
        for (int from = 0; from < MEMBERS; from++) {
            struct peer *peer = &cores[to].peers[from];
            if (from == to || from == isolated || to == isolated) {
                peer->heard = peer->heard && draw_below(&dice, 8) > 0;
                continue;
            }

            if (draw_below(&dice, 2) == 0) {
                peer->heard = true;
                peer->at = cores[to].now = (instant){1, 1};
                peer->beat.roster = folders[from].roster.digest;
            }
            if (draw_below(&dice, 4) == 0)
                merge_text(to, text, roster_text(&folders[from].roster, text));
        }
    }
}

static json_t *answer_request(int member, const json_t *request)
{
    static char text[ROSTER_MAX];
    const struct folder *f = &folders[member];
    const char *lines = json_text(request, "line");
    bool overruled =
        flaw != FLAW_NO_COMPARISON && station_settings_is_outdated(&cores[member], &f->roster, request);
    if (*lines != '\0' && !overruled)
        merge_text(member, text, (size_t)snprintf(text, sizeof text, ROSTER_HEADING "\n%s\n", lines));

    json_t *state = station_settings_describe(&cores[member], f, request);
    json_object_set_new(state, "overruled", json_boolean(overruled));
    if (flaw == FLAW_NO_QUORUM)
        json_object_set_new(state, "current", json_true());
    if (flaw == FLAW_SHARED_VERSIONS)
        json_object_set(state, "next", json_object_get(state, "version"));
    return json_pack("{s:o, s:o}", "roster", json_stringn(text, roster_text(&f->roster, text)), "settings",
                     state);
}

static const char *read_letters(int member)
{
    static struct parameters now;
    parameters_of_roster(&now, &folders[member].roster);
    return parameters_find(&now, SETTING) != NULL ? parameters_find(&now, SETTING)->value : "";
}

/* With a NULL name, the command appends its letter. */
static void begin_command(struct running *c, int member, const char *name)
{
    char value[64], line[ROSTER_LINE_SIZE];
    const struct parameter_signer signer = {&base.cluster, OPS + 1, &base.keys[OPS]};
    const struct roster *roster = &folders[member].roster;
    c->is_running = true;
    c->member = member;
    c->unanswered = 0;
    c->letter = n_letters++;

    snprintf(value, sizeof value, "%.40s%c", read_letters(member), 'a' + c->letter);
    parameter_sign(line, &base.cluster, signer.who, name != NULL ? name : SETTING, value, false,
                   parameters_version(roster), signer.key);
    agreement_begin(&c->agreement, line, roster, &signer, now_ms);
}

/* Returns false once no command is running. */
static bool step_commands(bool loses_answers)
{
    bool is_any_running = false;
    for (struct running *c = commands; c < commands + COMMANDS; c++) {
        if (!c->is_running)
            continue;

        if (loses_answers && draw_below(&dice, 100) == 0)
            c->unanswered = 1 + (int)draw_below(&dice, 20);
        bool is_lost = c->unanswered > 0;
        c->unanswered -= is_lost;

        json_auto_t *answer = NULL;
        if (!is_lost || draw_below(&dice, 2) == 0)
            answer = answer_request(c->member, c->agreement.request);
        results[c->letter] = agreement_step(&c->agreement, is_lost ? NULL : answer, now_ms);
        c->is_running = results[c->letter] <= AGREEMENT_WAIT;
        is_any_running = true;
    }
    return is_any_running;
}

static void finish_commands(void)
{
    for (int tick = 0; step_commands(false) || tick < 50; tick++) {
        if (tick == TICKS_MAX)
            ck_abort_msg("a command does not end");
        pass_time();
    }
}

/* The revocation of an admin does this, without a quorum. */
static void endorse_settings(int member)
{
    static char text[ROSTER_MAX];
    char *copies = parameters_endorse(&folders[member].roster, &base.cluster, &base.root);
    merge_text(member, text, (size_t)snprintf(text, sizeof text, ROSTER_HEADING "%s\n", copies));
    free(copies);
}

static bool keeps_promises(uint64_t seed)
{
    open_members(seed);
    for (int tick = 0; tick < TICKS_MAX && n_letters < LETTERS; tick++) {
        struct running *c = &commands[draw_below(&dice, COMMANDS)];
        if (!c->is_running && draw_below(&dice, 3) == 0)
            begin_command(c, (int)draw_below(&dice, MEMBERS), NULL);
        if (draw_below(&dice, 12) == 0)
            isolated = (int)draw_below(&dice, MEMBERS + 1) - 1;
        if (isolated >= 0 && (tick == 100 || tick == 200))
            endorse_settings(isolated);
        step_commands(true);
        pass_time();
    }

    isolated = -1;
    finish_commands();
    for (int i = 0; i < n_letters; i++) {
        bool is_there = strchr(read_letters(0), 'a' + i) != NULL;
        if (results[i] != AGREEMENT_UNCERTAIN && is_there != (results[i] == AGREEMENT_STORED))
            return false;
    }
    return true;
}

START_TEST(no_result_is_false)
{
    int counts[AGREEMENT_REFUSED + 1] = {0};
    flaw = FLAW_NONE;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        ck_assert_msg(keeps_promises(seed), "seed %d", (int)seed);
        for (int i = 0; i < n_letters; i++)
            counts[results[i]]++;
    }

    for (int result = AGREEMENT_STORED; result <= AGREEMENT_REFUSED; result++)
        ck_assert_msg(counts[result] > 0, "result %d never occurred", result);
}
END_TEST

START_TEST(each_rule_is_needed)
{
    uint64_t seed = 1;
    flaw = (enum flaw)_i;
    while (seed <= FLAW_SEEDS && keeps_promises(seed))
        seed++;
    ck_assert_uint_le(seed, FLAW_SEEDS);
}
END_TEST

START_TEST(simultaneous_plain_changes_succeed_with_a_bare_quorum)
{
    static const char *const names[COMMANDS] = {"app.a", "app.b", "app.c"};
    flaw = FLAW_NONE;
    open_members((uint64_t)_i);
    isolated = WIT1;

    for (int i = 0; i < COMMANDS; i++)
        begin_command(&commands[i], i % 2, names[i]);
    finish_commands();
    for (int i = 0; i < COMMANDS; i++) {
        ck_assert_int_eq(results[i], AGREEMENT_STORED);
        ck_assert_ptr_nonnull(parameter_line_find(&folders[DB2].roster, names[i]));
    }
}
END_TEST

START_TEST(change_survives_a_reload_of_the_member)
{
    struct running *c = &commands[0];
    flaw = FLAW_NONE;
    open_members(1);

    begin_command(c, DB1, NULL);
    for (int tick = 0; tick < TICKS_MAX && !c->agreement.is_written; tick++) {
        step_commands(false);
        pass_time();
    }
    ck_assert(c->is_running);

    c->unanswered = 3;
    finish_commands();
    ck_assert_int_eq(results[0], AGREEMENT_STORED);
}
END_TEST

/* The member is reloaded before it reads the request that has the lines. */
static void swallow_lines(struct running *c)
{
    for (int tick = 0; tick < TICKS_MAX && c->agreement.phase != AGREEMENT_WRITING; tick++) {
        step_commands(false);
        pass_time();
    }
    ck_assert_int_eq(agreement_step(&c->agreement, NULL, now_ms), AGREEMENT_WAIT);
}

START_TEST(swallowed_change_is_sent_again)
{
    const char *name = _i == 0 ? SETTING : "app.a";
    flaw = FLAW_NONE;
    open_members(1);

    begin_command(&commands[0], DB1, name);
    swallow_lines(&commands[0]);
    finish_commands();
    ck_assert_int_eq(results[0], AGREEMENT_STORED);
    ck_assert_ptr_nonnull(parameter_line_find(&folders[DB2].roster, name));
}
END_TEST

START_TEST(swallowed_change_does_not_replace_a_later_one)
{
    flaw = FLAW_NONE;
    open_members(1);

    begin_command(&commands[0], DB1, NULL);
    swallow_lines(&commands[0]);
    commands[0].is_running = false;
    begin_command(&commands[1], DB2, NULL);
    finish_commands();

    commands[0].is_running = true;
    finish_commands();
    ck_assert_int_eq(results[0], AGREEMENT_UNCERTAIN);
    ck_assert_str_eq(read_letters(DB1), "b");
}
END_TEST

START_TEST(voter_without_its_state_confirms_nothing)
{
    flaw = FLAW_NONE;
    open_members(1);
    isolated = WIT1;
    cores[DB1].peers[DB2].beat.lost = true;

    begin_command(&commands[0], DB1, NULL);
    finish_commands();
    ck_assert_int_eq(results[0], AGREEMENT_NO_QUORUM);
}
END_TEST

int main(void)
{
    cluster_base_make(&base);
    Suite *suite = suite_create("agreement");
    TCase *tcase = suite_case(suite, "partitions");
    tcase_set_timeout(tcase, 300);
    tcase_add_test(tcase, no_result_is_false);
    tcase_add_loop_test(tcase, each_rule_is_needed, FLAW_NONE + 1, FLAWS);
    tcase_add_loop_test(tcase, simultaneous_plain_changes_succeed_with_a_bare_quorum, 0, 10);
    tcase_add_test(tcase, change_survives_a_reload_of_the_member);
    tcase_add_loop_test(tcase, swallowed_change_is_sent_again, 0, 2);
    tcase_add_test(tcase, swallowed_change_does_not_replace_a_later_one);
    tcase_add_test(tcase, voter_without_its_state_confirms_nothing);
    return suite_run(suite);
}
