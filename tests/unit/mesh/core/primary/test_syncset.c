/* Changing the sync set: joint, in force, caught up, and only then away from the old one; or back. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c tests/sim/sign_sim.c
#include "tests/unit/support/rig_rows.h"
#include "tests/unit/support/suite.h"

static const struct sync_set none, both = {.k = 1, .n = 2, .m = {{DB2, 102}, {DB3, 103}}},
                                   db2 = {.k = 1, .n = 1, .m = {{DB2, 102}}},
                                   db3 = {.k = 1, .n = 1, .m = {{DB3, 103}}};

/* The hand does what it is told, at once, at the LSN at which it is. */
static void wait(struct rig *r, int ms, bool obeying)
{
    for (int t = 0; t < ms; t += 50) {
        rig_run(r, 50);
        if (obeying && r->core->upkeep.running)
            rig_obey(r);
        rig_sample(r);
    }
}
static void row_set(struct rig *r, member_id id, bool streaming, lsn_t flushed)
{
    for (int i = 0; i < r->pg.n_standbys; i++)
        if (r->pg.standbys[i].id == id)
            r->pg.standbys[i].streaming = streaming, r->pg.standbys[i].flush_lsn = flushed;
}
/* The record as it is now, and PostgreSQL's setting in force. */
static struct rig *settled(void (*disk)(struct durable *), bool db2_streams, bool db3_streams)
{
    struct rig *r = rig_new(DB1);
    if (disk)
        disk(&r->disk);
    row_set(r, DB2, db2_streams, RIG_LSN);
    row_set(r, DB3, db3_streams, RIG_LSN);
    r->accepted = r->disk.decided.proposal;
    rig_start(r);
    rig_sample(r);
    return r;
}
static const struct record *now(struct rig *r)
{
    return decided(r->core);
}

static const struct settle_row {
    const char *name;
    void (*disk)(struct durable *);
    bool db2, db3; /* streaming */
    bool joint;
    const struct sync_set *set;
} settle_rows[] = {
    {"both listed, both streaming: left alone", NULL, true, true, false, &both},
    {"one is gone: it leaves", NULL, true, false, false, &db2},
    {"one came: it is taken up", only_db2, true, true, false, &both},
    {"one replaces the other", only_db3, true, false, false, &db2},
    {"from nobody to both", empty, true, true, false, &both},
    {"nobody is left: the empty set, under sync", NULL, false, false, false, &none},
    {"nobody is left under strict: writes wait", strict, false, false, false, &both},
    {"commits on two sites: who is elsewhere confirms", two_sites, true, true, false, &db3},
    {"nobody is elsewhere: commits go on in one site", two_sites, true, false, false, &db2},
    {"async wants nobody", async_empty, true, true, false, &none},
    {"a joint found after a restart is left forward", joint, true, true, false, &both},
    {"a joint whose new set is gone is left backwards", joint, true, false, false, &db2},
};

START_TEST(settles)
{
    const struct settle_row *row = &settle_rows[_i];
    struct rig *r = settled(row->disk, row->db2, row->db3);
    wait(r, 15000, true);
    EXPECT_INT(now(r)->joint, row->joint, row);
    EXPECT(sync_set_equal(&now(r)->sync[0], row->set), row);
    EXPECT(sync_set_equal(&r->core->upkeep.in_pg, row->set) && r->core->upkeep.known, row);
}
END_TEST

/* ---- standbys that are to confirm nothing ---------------------------------------------------------------------------- */

static void strict_two(struct durable *d)
{
    strict(d);
    d->decided.proposal.record.sync[0].k = 2;
}
static const struct sync_set both_confirm = {.k = 2, .n = 2, .m = {{DB2, 102}, {DB3, 103}}};
static const struct off_row {
    const char *name;
    void (*disk)(struct durable *);
    uint8_t k;
    uint32_t off; /* by member */
    const struct sync_set *set;
} off_rows[] = {
    {"one leaves by a joint", NULL, 1, 1u << DB3, &db2},
    {"it does not come", only_db2, 1, 1u << DB3, &db2},
    {"nobody confirms: the empty set, under sync", NULL, 1, 1u << DB2 | 1u << DB3, &none},
    {"strict: the other is enough", strict, 1, 1u << DB3, &db2},
    {"strict: the last one stays", strict, 1, 1u << DB2 | 1u << DB3, &both},
    {"strict: both are needed", strict_two, 2, 1u << DB3, &both_confirm},
};

START_TEST(who_is_to_confirm_nothing_leaves)
{
    const struct off_row *row = &off_rows[_i];
    struct rig *r = rig_new(DB1);
    if (row->disk)
        row->disk(&r->disk);
    r->setup.settings.sync_standbys = row->k;
    for (int id = DB2; id <= DB3; id++)
        r->beat[id].confirms_off = row->off >> id & 1;
    r->accepted = r->disk.decided.proposal;
    rig_start(r);
    rig_sample(r);
    wait(r, 15000, true);
    EXPECT(!now(r)->joint, row);
    EXPECT(sync_set_equal(&now(r)->sync[0], row->set), row);
}
END_TEST

/* The agent of the primary is started again, as at a reload: its standbys stream all the time, and one is heard later than the others. */
START_TEST(who_is_not_heard_yet_after_a_restart_stays)
{
    struct rig *r = rig_new(DB1);
    r->alive &= ~(1u << (DB3 - 1));
    r->accepted = r->disk.decided.proposal;
    rig_start(r);
    rig_sample(r);
    uint64_t before = now(r)->version;
    wait(r, 500, true);
    ck_assert(lease_held(r->core) && r->core->upkeep.known);
    r->alive |= 1u << (DB3 - 1);
    wait(r, 1000, true);
    ck_assert_uint_eq(now(r)->version, before);
    ck_assert(sync_set_equal(&now(r)->sync[0], &both));
}
END_TEST

static void until_joint(struct rig *r)
{
    for (int i = 0; i < 1000 && !now(r)->joint; i++) {
        rig_run(r, 10);
        if (now(r)->joint)
            break;
        if (r->core->upkeep.running)
            rig_obey(r), rig_sample(r);
        else
            rig_sample(r);
    }
    ck_assert(now(r)->joint);
    rig_clear(r);
}

/* Anything weaker is decided before PostgreSQL is weakened; anything else is a joint first. */
START_TEST(the_record_first_then_postgresql)
{
    struct rig *r = settled(only_db2, true, true);
    until_joint(r);
    ck_assert(sync_set_equal(&now(r)->sync[0], &db2) && sync_set_equal(&now(r)->sync[1], &both));
    wait(r, 50, false);
    ck_assert(sync_set_equal(&r->sync.set, &both));
    ck_assert_int_eq(r->sync.n_before, 3); /* walsenders of either set must have confirmed, or be gone */
    wait(r, 1000, false);
    ck_assert(now(r)->joint); /* not in force yet */
    rig_obey(r), rig_sample(r);
    wait(r, 200, true);
    ck_assert(!now(r)->joint && sync_set_equal(&now(r)->sync[0], &both));
}
END_TEST

START_TEST(a_joint_waits_until_the_new_set_has_caught_up)
{
    struct rig *r = settled(only_db3, true, false);
    until_joint(r);
    ck_assert(sync_set_equal(&now(r)->sync[1], &db2));
    wait(r, 50, false);
    r->pg.lsn += 100; /* db2 has not flushed where the setting came into force */
    rig_obey(r), rig_sample(r);
    wait(r, 500, true);
    ck_assert(now(r)->joint);
    row_set(r, DB2, true, r->pg.sync_lsn - 1);
    wait(r, 200, true);
    ck_assert(now(r)->joint);
    row_set(r, DB2, true, r->pg.sync_lsn);
    wait(r, 200, true);
    ck_assert(!now(r)->joint && sync_set_equal(&now(r)->sync[0], &db2));
}
END_TEST

START_TEST(a_clone_is_another_member)
{
    struct rig *r = settled(NULL, true, true);
    wait(r, 2000, true);
    r->beat[DB3].pg.dir = 777;
    r->pg.standbys[1].dir = 777;
    rig_run(r, 100);
    wait(r, 5000, true);
    const struct sync_member *m = sync_set_find(&now(r)->sync[0], DB3);
    ck_assert(m && m->dir == 777);
}
END_TEST

/* A row under an old name does not count for the directory that its member has now. */
START_TEST(a_row_under_an_old_name_is_nobodys)
{
    struct rig *r = settled(NULL, true, true);
    wait(r, 2000, true);
    r->beat[DB3].pg.dir = 777; /* but the walsender still says 103 */
    rig_run(r, 100);
    wait(r, 5000, true);
    ck_assert(sync_set_equal(&now(r)->sync[0], &db2));
}
END_TEST

START_TEST(what_is_gone_for_a_moment_is_in_no_joint)
{
    struct rig *r = settled(only_db2, true, false);
    r->core->set.standby_timeout_ms = 3000;
    wait(r, 1000, true);
    row_set(r, DB2, false, RIG_LSN); /* gone for a moment, when db3 comes */
    row_set(r, DB3, true, RIG_LSN);
    wait(r, 1500, true);
    ck_assert(!now(r)->joint && sync_set_equal(&now(r)->sync[0], &db2));
    row_set(r, DB2, true, RIG_LSN);
    wait(r, 1500, true);
    ck_assert(sync_set_equal(&now(r)->sync[0], &both));
}
END_TEST

/* The checkpoint before a switchover may take long, and commits wait for a standby that dies meanwhile. */
START_TEST(who_goes_during_a_checkpoint_leaves)
{
    struct rig *r = settled(NULL, true, true);
    wait(r, 1000, true);
    struct command m = rig_command(r, COMMAND_SWITCHOVER, DB2);
    rig_submit(r, &m);
    ck_assert_int_eq(r->core->operation.phase, OPERATION_CHECKPOINT);
    row_set(r, DB3, false, RIG_LSN);
    wait(r, 4000, true);
    ck_assert_int_eq(r->core->operation.phase, OPERATION_CHECKPOINT);
    ck_assert(!now(r)->joint && sync_set_equal(&now(r)->sync[0], &db2));
}
END_TEST

/* Its walsender says "streaming" for seconds after the host has vanished without a reset. */
START_TEST(who_neither_confirms_nor_is_heard_is_gone)
{
    struct rig *r = settled(NULL, true, true);
    wait(r, 2000, true);
    r->pg.lsn += 100;
    row_set(r, DB2, true, r->pg.lsn);
    wait(r, 3000, true);
    ck_assert(sync_set_equal(&now(r)->sync[0], &both)); /* slow, but alive: patience */
    wait(r, 3000, true);
    ck_assert(sync_set_equal(&now(r)->sync[0], &db2));

    struct rig *q = settled(NULL, true, true);
    wait(q, 2000, true);
    q->pg.lsn += 100;
    row_set(q, DB2, true, q->pg.lsn);
    q->alive &= ~(1u << (DB3 - 1));
    wait(q, 800, true);
    ck_assert(sync_set_equal(&now(q)->sync[0], &both));
    wait(q, 1200, true);
    ck_assert(sync_set_equal(&now(q)->sync[0], &db2));

    struct rig *p = settled(NULL, true, true);
    wait(p, 2000, true);
    p->pg.lsn += 100;
    row_set(p, DB2, true, p->pg.lsn);
    p->via[DB3] = W1; /* the way between the two hosts is cut; it is heard of all the same */
    wait(p, 800, true);
    ck_assert(sync_set_equal(&now(p)->sync[0], &both));
    wait(p, 1200, true);
    ck_assert(sync_set_equal(&now(p)->sync[0], &db2));
}
END_TEST

static void repeat_reading(struct rig *r, int ms)
{
    for (int t = 0; t < ms; t += 50) {
        r->pg.standbys_age_ms += 50;
        wait(r, 50, true);
    }
}

/* The positions were last read while a commit was under way. */
START_TEST(an_old_reading_drops_only_a_standby_that_is_not_heard)
{
    struct rig *r = settled(NULL, true, true);
    wait(r, 2000, true);
    r->pg.lsn += 100;
    repeat_reading(r, 20000);
    ck_assert(sync_set_equal(&now(r)->sync[0], &both));

    r->alive &= ~(1u << (DB2 - 1) | 1u << (DB3 - 1));
    repeat_reading(r, 2000);
    ck_assert(sync_set_equal(&now(r)->sync[0], &none));

    r->alive |= 1u << (DB2 - 1) | 1u << (DB3 - 1);
    repeat_reading(r, 5000);
    ck_assert(!now(r)->joint && sync_set_equal(&now(r)->sync[0], &none));
}
END_TEST

START_TEST(an_old_reading_does_not_keep_a_stopped_server)
{
    struct rig *r = settled(NULL, true, true);
    wait(r, 2000, true);
    r->pg.lsn += 100;
    r->beat[DB2].pg.phase = r->beat[DB3].pg.phase = PG_DOWN;
    repeat_reading(r, 6000);
    ck_assert(sync_set_equal(&now(r)->sync[0], &none));
}
END_TEST

START_TEST(a_new_reading_shows_who_has_stopped)
{
    struct rig *r = settled(NULL, true, true);
    wait(r, 2000, true);
    r->pg.lsn += 100;
    repeat_reading(r, 20000);

    r->pg.standbys_age_ms = 0;
    row_set(r, DB2, true, r->pg.lsn);
    wait(r, 1000, true);
    ck_assert(sync_set_equal(&now(r)->sync[0], &db2));
}
END_TEST

/* Its mesh port alone is cut: its WAL says that it is there. */
START_TEST(who_confirms_stays_whatever_way_it_is_heard)
{
    struct rig *r = settled(NULL, true, true);
    r->via[DB3] = W1;
    for (int i = 0; i < 40; i++) {
        r->pg.lsn += 100;
        row_set(r, DB2, true, r->pg.lsn);
        row_set(r, DB3, true, r->pg.lsn);
        wait(r, 100, true);
    }
    ck_assert(sync_set_equal(&now(r)->sync[0], &both));
}
END_TEST

static void confirm_all(struct rig *r, int ms, bool db2_streams)
{
    for (int i = 0; i < ms / 100; i++) {
        r->pg.lsn += 100;
        row_set(r, DB2, db2_streams, r->pg.lsn);
        row_set(r, DB3, true, r->pg.lsn);
        wait(r, 100, true);
    }
}

/* It could not be sealed: a takeover would need it, and wait for it. */
START_TEST(who_confirms_without_an_agent_leaves_if_others_suffice)
{
    struct rig *r = settled(NULL, true, true);
    wait(r, 500, true);
    r->alive &= ~(1u << (DB3 - 1));
    confirm_all(r, 4000, true);
    ck_assert(sync_set_equal(&now(r)->sync[0], &both)); /* agents restart */
    confirm_all(r, 3000, true);
    ck_assert(sync_set_equal(&now(r)->sync[0], &db2));
    r->alive |= 1u << (DB3 - 1);
    confirm_all(r, 1000, true);
    ck_assert(sync_set_equal(&now(r)->sync[0], &both));

    struct rig *q = settled(NULL, true, true);
    wait(q, 500, true);
    q->alive &= ~(1u << (DB3 - 1));
    confirm_all(q, 7000, false); /* the last one that has the commits */
    ck_assert_int_eq(now(q)->sync[0].n, 1);
    ck_assert_int_eq(now(q)->sync[0].m[0].id, DB3);
}
END_TEST

/* ---- standbys that are slow ------------------------------------------------------------------------------------------- */

/* db2 makes progress all the time, `behind` bytes after the primary, which writes 100 in every 100 ms. */
static void trail(struct rig *r, int ms, lsn_t behind, bool commit_waits)
{
    if (commit_waits && r->pg.commit_wait_ms == 0)
        r->pg.commit_wait_lsn = r->pg.lsn + 100;
    for (int t = 0; t < ms; t += 100) {
        r->pg.lsn += 100;
        lsn_t flushed = r->pg.standbys[0].flush_lsn + 1;
        row_set(r, DB2, true, r->pg.lsn > flushed + behind ? r->pg.lsn - behind : flushed);
        bool waits = commit_waits && r->core->upkeep.in_pg.k != 0;
        r->pg.commit_wait_ms = waits ? r->pg.commit_wait_ms + 100 : 0;
        wait(r, 100, true);
    }
}

static void strict_db2(struct durable *d)
{
    strict(d), only_db2(d);
}

static const struct slow_row {
    const char *name;
    void (*disk)(struct durable *);
    int ms;
    lsn_t behind;
    bool commit_waits, agent_gone;
    const struct sync_set *set;
} slow_rows[] = {
    {"a commit has waited for less than twice standby_timeout", only_db2, 1900, 9000, true, false, &db2},
    {"for longer", only_db2, 2300, 9000, true, false, &none},
    {"under strict it goes on waiting", strict_db2, 3000, 9000, true, false, &db2},
    {"a bulk load that no commit waits for", only_db2, 6500, 9000, false, false, &db2},
    {"the same while its agent is restarted", only_db2, 6500, 9000, false, true, &db2},
    {"it has flushed the commit, which waits for replay", only_db2, 3000, 0, true, false, &db2},
};

START_TEST(a_slow_standby_leaves_when_commits_wait)
{
    const struct slow_row *row = &slow_rows[_i];
    struct rig *r = settled(row->disk, true, false);
    trail(r, 3000, 0, false);
    if (row->agent_gone)
        r->alive &= ~(1u << (DB2 - 1));
    uint64_t before = now(r)->version;
    trail(r, row->ms, row->behind, row->commit_waits);
    EXPECT(!now(r)->joint && sync_set_equal(&now(r)->sync[0], row->set), row);
    EXPECT(sync_set_equal(&r->core->upkeep.in_pg, row->set), row);
    EXPECT_INT(now(r)->version - before, row->set == &none, row);
}
END_TEST

START_TEST(a_slow_standby_returns_when_it_keeps_up)
{
    struct rig *r = settled(only_db2, true, false);
    trail(r, 3000, 0, false);
    trail(r, 2300, 2200, true);
    ck_assert(rig_said(r, "+standby-slow"));
    uint64_t before = now(r)->version;
    trail(r, 4000, 2200, false);
    trail(r, 2000, 0, false);
    ck_assert_uint_eq(now(r)->version, before);
    trail(r, 2000, 0, false);
    ck_assert(sync_set_equal(&now(r)->sync[0], &db2));
}
END_TEST

/* The proof that the new set is in force waits for the same standby as the commits do. */
START_TEST(a_joint_does_not_wait_for_a_slow_standby)
{
    struct rig *r = settled(empty, false, false);
    wait(r, 4000, true);
    row_set(r, DB2, true, RIG_LSN);
    until_joint(r);
    wait(r, 100, false);
    r->pg.commit_wait_lsn = r->pg.lsn += 100;
    r->pg.commit_wait_ms = 2100;
    wait(r, 300, false);
    ck_assert(!now(r)->joint && now(r)->sync[0].n == 0);
    ck_assert_int_eq(r->sync.set.k, 0);
}
END_TEST

START_TEST(only_the_slow_one_leaves)
{
    struct rig *r = rig_new(DB1);
    r->disk.decided.proposal.record.sync[0].k = r->setup.settings.sync_standbys = 2;
    r->accepted = r->disk.decided.proposal;
    rig_start(r);
    wait(r, 4000, true);
    r->pg.commit_wait_lsn = r->pg.lsn += 100;
    r->pg.commit_wait_ms = 2100;
    row_set(r, DB2, true, r->pg.lsn);
    wait(r, 500, true);
    ck_assert(!now(r)->joint && sync_set_equal(&now(r)->sync[0], &db2));
}
END_TEST

/* ---- restarts ----------------------------------------------------------------------------------------------------------- */

/* Both agents are restarted, and the standby's takes its time. */
START_TEST(a_new_agent_keeps_a_standby_that_it_has_not_heard)
{
    struct rig *r = rig_new(DB1);
    only_db2(&r->disk);
    row_set(r, DB3, false, RIG_LSN);
    r->alive &= ~(1u << (DB2 - 1));
    r->accepted = r->disk.decided.proposal;
    rig_start(r);
    trail(r, 6500, 0, false);
    ck_assert(!rig_said(r, "+sync-empty") && sync_set_equal(&now(r)->sync[0], &db2));
    ck_assert(r->sync.unchanged);
}
END_TEST

START_TEST(a_joint_is_always_proven)
{
    struct rig *r = settled(joint, true, true);
    wait(r, 1000, false);
    ck_assert(r->syncs > 0 && !r->sync.unchanged);
}
END_TEST

START_TEST(the_set_is_not_emptied_while_a_standby_arrives)
{
    struct rig *r = settled(only_db2, true, false);
    wait(r, 2000, true);
    row_set(r, DB2, false, RIG_LSN);
    wait(r, 950, true);
    row_set(r, DB3, true, RIG_LSN);
    wait(r, 1000, true);
    ck_assert(!rig_said(r, "+sync-empty"));
    ck_assert(!now(r)->joint && sync_set_equal(&now(r)->sync[0], &db3));
}
END_TEST

START_TEST(from_nobody_a_commit_must_be_seen_to_wait)
{
    struct rig *r = settled(empty, true, false);
    until_joint(r);
    wait(r, 50, false);
    ck_assert(r->sync.from_empty);
    struct rig *q = settled(only_db2, true, true);
    until_joint(q);
    wait(q, 50, false);
    ck_assert(!q->sync.from_empty);
}
END_TEST

START_TEST(an_undecided_change_leaves_the_setting_alone)
{
    struct rig *r = settled(NULL, true, false);
    r->voting = 0x1e;
    wait(r, 300, true);
    r->voting = 0;
    r->promising = 0x1e;
    for (int i = 0; i < 200 && !r->core->disk.has_own; i++)
        wait(r, 50, true);
    ck_assert(r->core->disk.has_own);
    rig_clear(r);
    wait(r, 1000, true);
    ck_assert_int_eq(r->syncs, 0);
}
END_TEST

START_TEST(an_order_that_failed_is_given_again)
{
    struct rig *r = settled(only_db2, true, true);
    until_joint(r);
    wait(r, 50, false);
    uint64_t seq = r->sync.seq;
    r->pg.sync_seq = seq;
    r->pg.sync_progress = PG_GOAL_FAILED;
    rig_sample(r);
    wait(r, 500, false);
    ck_assert(r->sync.seq > seq);
    r->pg.sync_seq = seq; /* an answer to the old one */
    r->pg.sync_progress = PG_GOAL_REACHED;
    rig_sample(r);
    ck_assert(!r->core->upkeep.known);
}
END_TEST

START_TEST(without_a_lease_nothing_changes)
{
    struct rig *r = settled(NULL, true, false);
    for (member_id id = DB2; id <= W2; id++)
        r->grants[id] = false;
    wait(r, 3000, true);
    ck_assert(sync_set_equal(&now(r)->sync[0], &both));
}
END_TEST

/* Under strict a commit in one site is none: the record keeps its set, and PostgreSQL is told a name that nobody has. */
START_TEST(strict_waits_for_another_site)
{
    struct rig *r = settled(strict_two_sites, true, false);
    wait(r, 3000, true);
    ck_assert(sync_set_equal(&now(r)->sync[0], &both) && !now(r)->joint);
    ck_assert(r->core->upkeep.in_pg.n == 0 && r->core->upkeep.in_pg.k == 1);
    row_set(r, DB3, true, RIG_LSN);
    wait(r, 1000, true);
    ck_assert(sync_set_equal(&now(r)->sync[0], &db3) && sync_set_equal(&r->core->upkeep.in_pg, &db3));
}
END_TEST

static void strict_joint(struct durable *d)
{
    struct record *x = &d->decided.proposal.record;
    strict_two_sites(d);
    x->joint = true;
    x->sync[0] = db3;
    x->sync[1] = (struct sync_set){.k = 1, .n = 1, .m = {{DB3, 777}}};
}

/* The other site is cut off during a joint.  With the set given up nobody could take over, and no other could be formed. */
START_TEST(strict_keeps_a_joint_that_nobody_can_replace)
{
    struct rig *r = settled(strict_joint, true, false);
    wait(r, 8000, true);
    ck_assert(sync_set_equal(&now(r)->sync[0], &db3));
    row_set(r, DB3, true, RIG_LSN);
    wait(r, 8000, true);
    ck_assert(!now(r)->joint && sync_set_equal(&now(r)->sync[0], &db3));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("syncset");
    TCase *tcase = suite_case(suite, "syncset");
    tcase_add_loop_test(tcase, settles, 0, ROWS(settle_rows));
    tcase_add_loop_test(tcase, who_is_to_confirm_nothing_leaves, 0, ROWS(off_rows));
    tcase_add_test(tcase, who_is_not_heard_yet_after_a_restart_stays);
    tcase_add_test(tcase, the_record_first_then_postgresql);
    tcase_add_test(tcase, a_joint_waits_until_the_new_set_has_caught_up);
    tcase_add_test(tcase, a_clone_is_another_member);
    tcase_add_test(tcase, a_row_under_an_old_name_is_nobodys);
    tcase_add_test(tcase, what_is_gone_for_a_moment_is_in_no_joint);
    tcase_add_test(tcase, who_goes_during_a_checkpoint_leaves);
    tcase_add_test(tcase, who_neither_confirms_nor_is_heard_is_gone);
    tcase_add_test(tcase, an_old_reading_drops_only_a_standby_that_is_not_heard);
    tcase_add_test(tcase, an_old_reading_does_not_keep_a_stopped_server);
    tcase_add_test(tcase, a_new_reading_shows_who_has_stopped);
    tcase_add_test(tcase, who_confirms_stays_whatever_way_it_is_heard);
    tcase_add_test(tcase, who_confirms_without_an_agent_leaves_if_others_suffice);
    tcase_add_loop_test(tcase, a_slow_standby_leaves_when_commits_wait, 0, ROWS(slow_rows));
    tcase_add_test(tcase, a_slow_standby_returns_when_it_keeps_up);
    tcase_add_test(tcase, a_joint_does_not_wait_for_a_slow_standby);
    tcase_add_test(tcase, only_the_slow_one_leaves);
    tcase_add_test(tcase, a_new_agent_keeps_a_standby_that_it_has_not_heard);
    tcase_add_test(tcase, a_joint_is_always_proven);
    tcase_add_test(tcase, the_set_is_not_emptied_while_a_standby_arrives);
    tcase_add_test(tcase, from_nobody_a_commit_must_be_seen_to_wait);
    tcase_add_test(tcase, an_undecided_change_leaves_the_setting_alone);
    tcase_add_test(tcase, an_order_that_failed_is_given_again);
    tcase_add_test(tcase, without_a_lease_nothing_changes);
    tcase_add_test(tcase, strict_waits_for_another_site);
    tcase_add_test(tcase, strict_keeps_a_joint_that_nobody_can_replace);
    return suite_run(suite);
}
