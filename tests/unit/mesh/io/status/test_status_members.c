/* A member and its peer give the same status of that member, and the same reason why it cannot be promoted. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c
#include "mesh/core/consensus/heartbeat.h"
#include "mesh/io/status/status_members.h"
#include "mesh/io/system/json.h"
#include "tests/unit/support/rig.h"
#include "tests/unit/support/suite.h"

#include <jansson.h>

static json_t *describe_db2(const struct rig *r)
{
    static struct cluster cluster = {
        .name = "orders", .n = 1, .members = {{.member = {.id = DB2, .role = ROLE_DATABASE}}}};
    const struct status_view v = {.cluster = &cluster, .core = r->core, .now = r->core->now};
    json_t *members = status_members(&v), *db2 = json_incref(json_array_get(members, 0));
    json_decref(members);
    json_object_del(db2, "hears"); /* This comes from the links, which the two rigs do not share. */
    return db2;
}

static const struct row {
    const char *name, *bar;
    enum pg_phase phase;
    uint64_t findings;
    uint32_t delay_ms, timeline;
    bool no_priority, no_candidate, rests, removed, unchecked, foreign, recloned;
    bool unsealable, tries; /* `tries`: It starts a takeover when the primary is gone. */
} rows[] = {
    {"fit", "none", .tries = true},
    {"a finding that bars nothing", "none", .findings = PREFLIGHT_SLOTS, .tries = true},
    {"a new directory", "none", .recloned = true, .unsealable = true, .tries = true},
    {"removed", "not_database", .removed = true},
    {"in maintenance", "maintenance", .rests = true},
    {"broken", "broken", .phase = PG_BROKEN, .unsealable = true},
    {"being copied", "not_standby", .phase = PG_BUSY, .unsealable = true},
    {"delayed", "delayed", .delay_ms = 5000, .no_candidate = true},
    {"vetoed", "finding", .findings = PREFLIGHT_FORBIDDEN},
    {"candidate = off", "not_candidate", .no_candidate = true},
    {"priority = 0", "not_candidate", .no_priority = true},
    {"not checked yet", "unchecked", .unchecked = true},
    {"another cluster's data", "other_cluster", .foreign = true},
    {"on a dead timeline", "timeline", .timeline = RIG_TIMELINE + 1},
};

static void edit_record(struct rig *r, const struct row *row)
{
    struct record *record = &r->core->disk.decided.proposal.record;
    if (row->rests) {
        record->has_care = true;
        record->care.resting[record->care.n_resting++] = DB2;
    }
    if (row->recloned)
        record->sync[0].m[0].dir++;
}

static struct rig *start_db2(const struct row *row)
{
    struct rig *r = rig_running(DB2);
    r->pg.phase = row->phase ? row->phase : PG_RECOVERY;
    r->pg.timeline = row->timeline ? row->timeline : RIG_TIMELINE;
    r->pg.system_id = row->unchecked ? 0 : RIG_SYSTEM + row->foreign;
    r->pg.preflight = row->findings;
    r->pg.connections = 7;
    r->pg.connections_max = 100;
    r->pg.replay_lsn = RIG_LSN - 1;
    r->core->set.delay_ms = row->delay_ms;
    r->core->set.candidate = !row->no_candidate;
    r->core->set.priority = row->no_priority ? 0 : 50;
    edit_record(r, row);
    rig_wait(r, 500);
    return r;
}

START_TEST(a_member_and_its_peer_agree)
{
    const struct row *row = &rows[_i];
    struct rig *self = start_db2(row), *peer = rig_running(W1);
    edit_record(peer, row);
    heartbeat_describe_self(self->core, &peer->beat[DB2]);
    rig_beat(peer, DB2);
    if (row->removed)
        self->core->disk.decided.proposal.record.databases[1] =
            peer->core->disk.decided.proposal.record.databases[1] = DB3;
    json_t *own = describe_db2(self), *seen = describe_db2(peer);
    ck_assert_msg(json_equal(own, seen), "%s: %s, and %s", row->name, json_dumps(own, 0),
                  json_dumps(seen, 0));
    EXPECT(strcmp(json_text(own, "promotion_bar"), row->bar) == 0, row);
    EXPECT(strcmp(json_text(own, "postgres"), "none") != 0, row);
    EXPECT(json_flag(own, "sealable") == !row->unsealable, row);
    EXPECT(row->phase ? json_is_null(json_object_get(own, "lag_ms")) : json_number(own, "lag_ms", 0) >= 400,
           row);
    json_decref(own);
    json_decref(seen);
}
END_TEST

START_TEST(the_reason_predicts_whether_it_tries_to_take_over)
{
    const struct row *row = &rows[_i];
    if (row->removed)
        return; /* A record cannot lose a database in this way while the core runs. */
    struct rig *r = start_db2(row);
    for (int voter = DB3; voter <= W2; voter++)
        r->beat[voter].verdict = VERDICT_GONE;
    rig_clear(r);
    rig_silence(r);
    rig_run(r, 2000);
    EXPECT((rig_count(r, FRAME_PREPARE) > 0) == row->tries, row);
}
END_TEST

START_TEST(a_standby_whose_receiver_hangs_does_not_stream)
{
    static const struct {
        uint32_t idle_ms;
        bool streams;
    } steps[] = {{0, true}, {5000, true}, {8000, false}, {UINT32_MAX, false}, {0, true}};
    struct rig *self = start_db2(&rows[0]), *peer = rig_running(W1);
    const struct status_view v = {.core = peer->core, .now = peer->core->now};
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        self->pg.receiver_idle_ms = steps[i].idle_ms;
        rig_sample(self);
        peer->beat[DB2].trouble[0] = '\0';
        heartbeat_describe_self(self->core, &peer->beat[DB2]);
        rig_beat(peer, DB2);
        json_t *seen = describe_db2(peer);
        ck_assert(json_flag(seen, "streaming") == steps[i].streams);
        ck_assert(json_is_null(json_object_get(seen, "trouble")) == steps[i].streams);
        ck_assert(healthy(&v) == steps[i].streams);
        json_decref(seen);
    }
}
END_TEST

/* The loop's index says how far the paused replay is behind. */
START_TEST(a_lag_that_is_not_measured_yet_is_not_zero)
{
    struct rig *r = rig_running(W1);
    r->beat[DB2].pg.preflight = PREFLIGHT_REPLAY_PAUSED;
    r->beat[DB2].pg.replay_lsn = r->beat[DB1].pg.lsn - (lsn_t)_i;
    rig_beat(r, DB2);

    json_t *seen = describe_db2(r);
    ck_assert_int_eq(json_number(seen, "lag_ms", -1), _i == 0 ? 0 : -1);
    json_decref(seen);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("status of members");
    TCase *t = suite_case(s, "members");
    tcase_add_loop_test(t, a_member_and_its_peer_agree, 0, ROWS(rows));
    tcase_add_loop_test(t, the_reason_predicts_whether_it_tries_to_take_over, 0, ROWS(rows));
    tcase_add_test(t, a_standby_whose_receiver_hangs_does_not_stream);
    tcase_add_loop_test(t, a_lag_that_is_not_measured_yet_is_not_zero, 0, 2);
    return suite_run(s);
}
