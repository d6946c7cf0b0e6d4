/* When a witness is listed and receives WAL, and what older programs see of that.  The simulator has the failovers. */
// LINK: tests/unit/support/rig.c tests/unit/support/rig_word.c tests/sim/sign_sim.c
#include "mesh/core/state/log_view.h"
#include "tests/unit/support/rig_log.h"

static const struct row {
    const char *name;
    enum durability durability;
    unsigned upsets;
    bool lists_standby, lists_witness, sends;
    enum log_obstacle obstacle;
} rows[] = {
    {"a whole cluster", DURABILITY_STRICT, 0, true, true, false, LOG_USABLE},
    {"a late flush", DURABILITY_STRICT, FLUSH_WAITS, true, true, true, LOG_USABLE},
    {"remote_apply waits for replay", DURABILITY_SYNC, APPLY_WAITS, true, true, false, LOG_USABLE},
    {"a frozen primary", DURABILITY_STRICT, FLUSH_WAITS | FROZEN, true, true, false, LOG_USABLE},
    {"the standby is away", DURABILITY_STRICT, STANDBY_AWAY, false, true, true, LOG_USABLE},
    {"a restart needs the standby", DURABILITY_STRICT, STANDBY_AWAY | RESTARTED, true, true, true,
     LOG_USABLE},
    {"a clone, strict", DURABILITY_STRICT, STANDBY_CLONED, true, true, false, LOG_NO_BASE},
    {"a clone, sync", DURABILITY_SYNC, STANDBY_CLONED, false, false, false, LOG_NO_BASE},
    {"a clone and a backup", DURABILITY_STRICT, STANDBY_CLONED | BACKUP, false, true, true, LOG_USABLE},
    {"given up WAL", DURABILITY_SYNC, STANDBY_CLONED | BACKUP | GIVEN_UP, false, false, false, LOG_ABANDONED},
    {"full, strict", DURABILITY_STRICT, STANDBY_AWAY | FULL, true, true, false, LOG_FULL},
    {"full, sync", DURABILITY_SYNC, STANDBY_AWAY | FULL, false, false, false, LOG_FULL},
    {"a hung disk", DURABILITY_STRICT, HUNG, true, false, false, LOG_SICK},
    {"a downgraded standby", DURABILITY_STRICT, STANDBY_OLD, true, false, false, LOG_OLD_MEMBER},
    {"the option is turned off", DURABILITY_STRICT, TURNED_OFF, true, false, false, LOG_ABSENT},
};

START_TEST(follows_the_rules_and_recovers)
{
    const struct row *row = &rows[_i];
    struct rig *r = start_whole(row->durability, NULL);
    const struct record *record = decided(r->core);
    const struct standing_in *s = &r->core->standing_in;

    upset(r, row->upsets);
    run_obeying(r, 3000);
    EXPECT_INT(seal_needed(record, DB2), row->lists_standby, row);
    EXPECT_INT(seal_needed(record, W1), row->lists_witness, row);
    EXPECT_INT(s->order.run != 0, row->sends, row);
    EXPECT_INT(s->order.is_alone, row->lists_witness && !row->lists_standby, row);
    EXPECT_INT(s->obstacle, row->obstacle, row);

    upset(r, 0);
    run_obeying(r, 11000);
    EXPECT(seal_needed(record, DB2) && seal_needed(record, W1) && s->order.run == 0, row);
}
END_TEST

START_TEST(is_turned_on_while_the_standby_is_away)
{
    const bool is_older = _i == 1;
    struct rig *r = rig_new(DB1);

    only_db2(&r->disk);
    strict(&r->disk);
    r->accepted = r->disk.decided.proposal;
    r->beat[DB2].allows_log = !is_older;
    r->beat[DB3].allows_log = true;
    rig_start(r);
    run_obeying(r, 5000);

    r->alive &= ~(1u << (DB2 - 1));
    r->pg.standbys[0].flush_lsn = 0;
    r->pg.standbys[0].streaming = false;
    run_obeying(r, 2000);
    offer_log(r);
    run_obeying(r, 2000);

    ck_assert_int_eq(r->core->standing_in.obstacle, is_older ? LOG_OLD_MEMBER : LOG_USABLE);
    ck_assert_int_eq(r->core->standing_in.order.is_alone, !is_older);
    ck_assert_int_eq(r->core->standing_in.base.member, DB2);
}
END_TEST

static void order_patching(struct rig *r, enum command_kind kind)
{
    for (int id = 1; id <= APP1; id++)
        r->beat[id].reads = FRAME_VERSION_SITES;
    run_obeying(r, 200);

    struct command command = rig_command(r, kind, DB2);
    rig_clear(r);
    rig_submit(r, &command);
    run_obeying(r, 300);
}

START_TEST(the_only_standby_is_patched_while_the_witness_can_stand_in)
{
    enum command_kind kind = _i == 0 ? COMMAND_REST : COMMAND_RESTART;
    struct rig *r = start_whole(DURABILITY_STRICT, NULL);
    const struct record *record = decided(r->core);
    r->beat[DB3].pg.phase = PG_DOWN;

    upset(r, FULL);
    order_patching(r, kind);
    ck_assert(!r->answer.done && strstr(r->answer.detail, "its log is full") != NULL);

    upset(r, 0);
    run_obeying(r, 3000);
    order_patching(r, kind);
    ck_assert_msg(r->answer.done, "%s", r->answer.text);
    run_obeying(r, 2000);
    ck_assert(!seal_needed(record, DB2) && seal_needed(record, W1) && !record->joint);

    upset(r, HUNG);
    run_obeying(r, 3000);
    ck_assert(seal_needed(record, DB2) && !seal_needed(record, W1));
    ck_assert_int_eq(record->durability, DURABILITY_STRICT);
}
END_TEST

START_TEST(starts_for_a_lagging_standby_only_if_commits_wait)
{
    struct rig *r = start_whole(DURABILITY_SYNC, NULL);

    r->pg.lsn += 0x1000;
    run_obeying(r, 1500);
    ck_assert_int_eq(r->core->standing_in.order.run, 0);

    r->pg.commit_wait_ms = 300;
    run_obeying(r, 100);
    ck_assert_int_ne(r->core->standing_in.order.run, 0);
}
END_TEST

START_TEST(a_full_log_stays_listed_only_while_a_standby_drains_it)
{
    const enum durability durability = _i == 0 ? DURABILITY_STRICT : DURABILITY_SYNC;
    struct rig *r = start_whole(durability, NULL);
    const struct record *record = decided(r->core);
    struct log_report *log = &get_log(r)->report;

    log->state.begin = (struct wal_position){RIG_TERM, RIG_TIMELINE, RIG_LSN};
    log->state.end = log->state.complete = (struct wal_position){RIG_TERM, RIG_TIMELINE, RIG_LSN + 0x1000};
    r->pg.lsn = log->state.end.lsn;
    upset(r, FULL);
    run_obeying(r, 1500);
    ck_assert_int_eq(record->joint, durability == DURABILITY_SYNC);

    r->pg.standbys[0].flush_lsn = r->pg.lsn;
    run_obeying(r, 1500);
    ck_assert(seal_needed(record, DB2) && !seal_needed(record, W1));
}
END_TEST

START_TEST(turns_to_the_backup_only_if_wal_is_gone)
{
    struct rig *r = start_whole(DURABILITY_STRICT, NULL);
    const struct sender_order *order = &r->core->standing_in.order;

    upset(r, STANDBY_AWAY);
    r->pg.backup_reach = r->pg.lsn = RIG_LSN + 0x100;
    run_obeying(r, 500);
    ck_assert_uint_eq(order->base.lsn, RIG_LSN);

    r->pg.sender.state = SENDER_WAL_GONE;
    run_obeying(r, 100);
    r->pg.sender.state = SENDER_STREAMING;
    run_obeying(r, 500);
    ck_assert_uint_eq(order->base.lsn, r->pg.backup_reach);
}
END_TEST

static const struct trim_row {
    const char *name;
    dir_id reader;
    unsigned used_percent;
    bool has_gap, is_trimmed, is_not_fetched;
} trims[] = {
    {"the log would fill", 102, 80, false, true, false},
    {"it has room", 102, 70, false, false, false},
    {"the standby has never read the archive", 0, 99, false, false, false},
    {"another directory has", 202, 99, false, false, false},
    {"the archive has a gap", 102, 99, true, false, false},
    {"the primary could not fetch its WAL back", 102, 99, false, false, true},
};

START_TEST(relies_on_the_archive_only_if_it_must_and_can)
{
    const struct trim_row *row = &trims[_i];
    struct rig *r = start_whole(DURABILITY_STRICT, NULL);

    r->beat[DB2].log.of[0].archive_reader = row->reader;
    upset(r, STANDBY_AWAY);
    r->pg.archived_lsn = r->pg.lsn = RIG_LSN + 0x100;
    r->pg.fetches_back = true;
    r->pg.fetched_lsn = row->is_not_fetched ? RIG_LSN : r->pg.archived_lsn;
    r->pg.preflight = row->has_gap ? PREFLIGHT_ARCHIVE_GAP : 0;
    get_log(r)->report.state.size_bytes = 100;
    get_log(r)->report.state.used_bytes = row->used_percent;
    run_obeying(r, 500);

    EXPECT_INT(r->core->standing_in.order.base.lsn, row->is_trimmed ? r->pg.archived_lsn : RIG_LSN, row);
    EXPECT_INT(r->core->standing_in.base.dir, 102, row);
}
END_TEST

START_TEST(a_standby_that_reads_the_archive_stays_the_base_if_wal_is_gone)
{
    struct rig *r = start_whole(DURABILITY_STRICT, NULL);

    r->beat[DB2].log.of[0].archive_reader = 102;
    upset(r, STANDBY_AWAY);
    r->pg.backup_reach = r->pg.archived_lsn = r->pg.lsn = RIG_LSN + 0x100;
    r->pg.fetches_back = true;
    r->pg.sender.state = SENDER_WAL_GONE;
    run_obeying(r, 200);
    ck_assert_uint_eq(r->core->standing_in.order.base.lsn, RIG_LSN);

    r->pg.fetched_lsn = r->pg.archived_lsn;
    run_obeying(r, 200);
    ck_assert_uint_eq(r->core->standing_in.order.base.lsn, r->pg.archived_lsn);
    ck_assert_uint_eq(r->core->standing_in.base.dir, 102);
}
END_TEST

START_TEST(a_backup_stands_only_for_wal_that_was_fetched_back)
{
    struct rig *r = start_whole(DURABILITY_STRICT, NULL);
    const struct sender_order *order = &r->core->standing_in.order;
    struct log_report *log = &get_log(r)->report;

    r->pg.fetches_back = true;
    upset(r, STANDBY_CLONED | BACKUP);
    run_obeying(r, 500);
    log->base.term = RIG_TERM;
    log->state.begin = order->base;
    log->state.end = log->state.complete = (struct wal_position){RIG_TERM, RIG_TIMELINE, RIG_LSN};
    run_obeying(r, 500);

    r->pg.backup_reach = RIG_LSN;
    run_obeying(r, 500);
    ck_assert_uint_eq(order->base.lsn, ARCHIVED_LSN);

    r->pg.fetched_lsn = ARCHIVED_LSN + 8;
    run_obeying(r, 500);
    ck_assert_uint_eq(order->base.lsn, r->pg.fetched_lsn);

    /* A later backup leads past a segment only if that is missing for good, and has filled the log. */
    r->pg.backup_end = ARCHIVED_LSN + 16;
    log->is_full = true;
    run_obeying(r, 500);
    ck_assert_uint_eq(order->base.lsn, r->pg.fetched_lsn);
    r->pg.missing_lsn = r->pg.fetched_lsn;
    run_obeying(r, 500);
    ck_assert_uint_eq(order->base.lsn, r->pg.backup_end);
    log->is_full = false;

    /* Without a command that reads the archive, waiting would only fill the log. */
    r->pg.fetches_back = false;
    run_obeying(r, 500);
    ck_assert_uint_eq(order->base.lsn, RIG_LSN);
}
END_TEST

START_TEST(a_clone_is_no_base_until_it_is_consistent)
{
    struct rig *r = start_whole(DURABILITY_STRICT, NULL);

    r->pg.backup_reach = ARCHIVED_LSN;
    r->beat[DB2].pg.dir = r->pg.standbys[0].dir = 202;
    r->beat[DB2].pg.phase = PG_STARTING;
    run_obeying(r, 500);
    ck_assert_uint_eq(r->core->standing_in.order.base.lsn, ARCHIVED_LSN);

    r->beat[DB2].pg.phase = PG_RECOVERY;
    run_obeying(r, 500);
    ck_assert_uint_eq(r->core->standing_in.order.base.lsn, RIG_LSN);
}
END_TEST

/* The log begins after the end of the archive, as far as we know that ourselves. */
static const struct successor_row {
    const char *name;
    struct wal_position heard;
    lsn_t own, base;
} successors[] = {
    {"the archive has reached the log", {RIG_TERM, RIG_TIMELINE, 0x4c0}, ARCHIVED_LSN, 0x4a0},
    {"it has not", {RIG_TERM, RIG_TIMELINE, 0x490}, ARCHIVED_LSN, ARCHIVED_LSN},
    {"the witness has heard nothing", {0}, ARCHIVED_LSN, ARCHIVED_LSN},
    {"it has heard of WAL beyond a fork",
     {RIG_TERM - 1, RIG_TIMELINE - 1, 0x4c0},
     ARCHIVED_LSN,
     ARCHIVED_LSN},
    {"no backup is good any more", {RIG_TERM, RIG_TIMELINE, 0x4c0}, 0, 0},
};

static void fill_log(struct rig *r, lsn_t end)
{
    struct wal_log_state *log = &get_log(r)->report.state;

    log->begin = (struct wal_position){RIG_TERM, RIG_TIMELINE, 0x4a0};
    log->end = log->complete = (struct wal_position){RIG_TERM, RIG_TIMELINE, end};
}

START_TEST(continues_a_log_that_the_archive_has_reached)
{
    const struct successor_row *row = &successors[_i];
    struct rig *r = start_whole(DURABILITY_STRICT, NULL);

    upset(r, STANDBY_CLONED);
    fill_log(r, RIG_LSN);
    get_log(r)->backup_reach = row->heard;
    r->pg.backup_reach = row->own;
    run_obeying(r, 500);
    EXPECT_INT(r->core->standing_in.base.at.lsn, row->base, row);
}
END_TEST

START_TEST(erases_a_large_log_only_if_the_archive_stays_behind)
{
    struct rig *r = start_whole(DURABILITY_STRICT, NULL);
    const struct sender_order *order = &r->core->standing_in.order;
    const bool does_archive = _i == 0;

    upset(r, STANDBY_CLONED);
    fill_log(r, r->pg.lsn = 50 << 20);
    run_obeying(r, 100);
    r->core->standing_in.recovered = r->core->now;
    r->pg.backup_reach = ARCHIVED_LSN;
    run_obeying(r, 1000);
    ck_assert_int_eq(order->run, 0);

    r->pg.backup_reach = does_archive ? 16 << 20 : ARCHIVED_LSN;
    run_obeying(r, does_archive ? 100 : 2100);
    ck_assert_int_ne(order->run, 0);
    ck_assert_uint_eq(order->base.lsn, r->pg.backup_reach);
}
END_TEST

START_TEST(fills_the_log_for_a_standby_that_is_leaving)
{
    struct rig *r = start_whole(DURABILITY_STRICT, NULL);
    const struct sender_order *order = &r->core->standing_in.order;

    r->beat[DB2].log.of[0].is_leaving = true;
    run_obeying(r, 500);
    ck_assert_int_eq(order->run, 0);

    upset(r, BACKUP);
    run_obeying(r, 500);
    ck_assert(r->core->log_news.of[0].stands_in && seal_needed(decided(r->core), DB2));
    ck_assert_uint_eq(order->base.lsn, ARCHIVED_LSN);

    r->beat[DB2].log.of[0].is_leaving = false;
    run_obeying(r, 100);
    ck_assert_uint_eq(order->base.lsn, RIG_LSN);
}
END_TEST

/* ---- several witnesses ---- */

static void offer_second_log(struct rig *r)
{
    r->beat[W2].log = (struct log_news_list){
        1, {{.witness = W2, .dir = witness_log_derive_dir(LOG_ID + 1, 0), .report.state.id = LOG_ID + 1}}};
}

static void move_to_site(struct rig *r, member_id id, const char *site)
{
    strcpy(r->core->members[member_index(r->core, id)].site, site);
}

enum mishap { NO_MISHAP, LOST, SICK_DISK, CLOSED_PORT, LOG_IS_FULL, BLIP };

/* The primary is in site a, and its standby in site b. */
static const struct choice_row {
    const char *name;
    enum durability durability;
    bool stands_in;
    const char *first_site, *second_site;
    enum mishap mishap; /* of the first witness */
    member_id listed;
} choices[] = {
    {"equals", DURABILITY_STRICT, false, "c", "c", NO_MISHAP, W1},
    {"one is with the primary", DURABILITY_STRICT, false, "a", "b", NO_MISHAP, W2},
    {"one is with the standby", DURABILITY_STRICT, false, "b", "c", NO_MISHAP, W2},
    {"a worse one stands in", DURABILITY_STRICT, true, "a", "c", NO_MISHAP, W1},
    {"an idle one is lost", DURABILITY_STRICT, false, "c", "b", LOST, W2},
    {"the one that stands in is lost", DURABILITY_STRICT, true, "c", "a", LOST, W2},
    {"the same in sync mode", DURABILITY_SYNC, true, "c", "a", LOST, W2},
    {"its disk hangs", DURABILITY_STRICT, true, "c", "c", SICK_DISK, W2},
    {"its port is closed", DURABILITY_STRICT, true, "c", "b", CLOSED_PORT, W2},
    {"the port of an idle one is closed", DURABILITY_STRICT, false, "c", "b", CLOSED_PORT, W2},
    {"its log is full", DURABILITY_STRICT, true, "c", "c", LOG_IS_FULL, W1},
    {"it stalls for a moment", DURABILITY_STRICT, true, "c", "c", BLIP, W1},
    {"only one with the primary is left", DURABILITY_STRICT, false, "c", "a", LOST, MEMBER_NONE},
};

START_TEST(chooses_the_best_witness)
{
    const struct choice_row *row = &choices[_i];
    struct rig *r = start_whole(row->durability, NULL);
    const struct record *record = decided(r->core);
    const struct sender_order *order = &r->core->standing_in.order;

    upset(r, row->stands_in ? STANDBY_AWAY : 0);
    run_obeying(r, 2000);
    move_to_site(r, DB2, "b");
    move_to_site(r, W1, row->first_site);
    move_to_site(r, W2, row->second_site);
    offer_second_log(r);

    if (row->mishap == LOST)
        r->alive &= ~(1u << (W1 - 1));
    get_log(r)->report.is_full = row->mishap == LOG_IS_FULL;
    for (int ms = 0; ms < 8000; ms += 100) {
        bool is_closed = row->mishap == CLOSED_PORT && order->witness == W1;
        r->pg.sender.state = is_closed ? SENDER_FAILED : SENDER_IDLE;
        get_log(r)->report.disk_ms = row->mishap == SICK_DISK || (row->mishap == BLIP && ms < 500) ? 5000 : 0;
        run_obeying(r, 100);

        /* The choice is stable, and commits never stop waiting for somebody. */
        EXPECT(ms < 4000 || (record_find_witness(record) == row->listed && !record->joint), row);
        EXPECT(row->durability != DURABILITY_STRICT || r->sync.set.k == 1, row);
    }
    EXPECT_INT(seal_needed(record, DB2), !row->stands_in, row);
    EXPECT(sync_set_find(&record->sync[0], DB1) == NULL, row);
}
END_TEST

/* Three of the five voters would survive the loss of the primary's site, and could fail over without that witness. */
START_TEST(a_witness_in_the_primarys_site_is_listed_only_when_needed)
{
    struct rig *r = start_whole(DURABILITY_STRICT, NULL);
    const struct record *record = decided(r->core);

    move_to_site(r, DB2, "b");
    move_to_site(r, W1, "a");
    run_obeying(r, 1000);
    ck_assert(seal_needed(record, DB2) && !seal_needed(record, W1));

    upset(r, STANDBY_AWAY);
    run_obeying(r, 2500);
    ck_assert(!seal_needed(record, DB2) && seal_needed(record, W1));

    upset(r, 0);
    run_obeying(r, 1500);
    ck_assert(seal_needed(record, DB2) && !seal_needed(record, W1));

    /* Without a quorum elsewhere, there is no failover to protect. */
    move_to_site(r, W2, "a");
    run_obeying(r, 1000);
    ck_assert(seal_needed(record, DB2) && seal_needed(record, W1));
}
END_TEST

START_TEST(the_size_is_remembered_until_the_option_is_turned_off)
{
    struct rig *r = start_whole(DURABILITY_STRICT, NULL);

    ck_assert_uint_eq(log_view_find_wanted_mb(r->core, 32), 32);
    get_log(r)->report.state.size_bytes = 64 << 20;
    run_obeying(r, 100);
    ck_assert_uint_eq(log_view_find_wanted_mb(r->core, 32), 64);

    r->beat[W1].log.n = 0;
    r->beat[W1].allows_log = r->beat[W2].allows_log = true;
    run_obeying(r, 100);
    ck_assert_uint_eq(log_view_find_wanted_mb(r->core, 64), 64);

    r->beat[W1].allows_log = false;
    run_obeying(r, 100);
    ck_assert_uint_eq(log_view_find_wanted_mb(r->core, 64), 0);

    /* A witness that we have not heard since our start may have the log. */
    r->core->peers[member_index(r->core, W2)].heard = false;
    ck_assert_uint_eq(log_view_find_wanted_mb(r->core, 64), 64);
}
END_TEST

START_TEST(leaves_the_set_before_the_voters)
{
    struct rig *r = start_whole(DURABILITY_STRICT, NULL);
    const struct record *record = decided(r->core);
    struct command command = rig_command(r, _i == 0 ? COMMAND_VOTE_TAKE : COMMAND_MEMBER_REMOVE, W1);

    rig_submit(r, &command);
    for (int t = 0; t < 2000; t += 50) {
        run_obeying(r, 50);
        ck_assert(record_voter(record, W1) != NULL || !seal_needed(record, W1));
    }
    ck_assert_ptr_null(record_voter(record, W1));
}
END_TEST

static void add_witness_to_databases(struct durable *d)
{
    struct record *record = &d->decided.proposal.record;
    record->databases[record->n_databases++] = W1;
}

START_TEST(is_no_database_after_an_older_primary)
{
    struct rig *r = start_whole(DURABILITY_SYNC, add_witness_to_databases);
    ck_assert(!record_is_database(decided(r->core), W1));
}
END_TEST

START_TEST(is_a_database_on_the_wire)
{
    static uint8_t ours[FRAME_BODY_MAX], theirs[FRAME_BODY_MAX];
    struct record record = *decided(start_whole(DURABILITY_SYNC, NULL)->core);
    size_t n = wire_put_record(ours, &record);

    struct record read;
    ck_assert(wire_get_record(&read, ours, n));
    ck_assert_int_eq(record_classify(&record, &read, NULL), CHANGE_NONE);

    record.databases[record.n_databases++] = W1;
    ck_assert_uint_eq(wire_put_record(theirs, &record), n);
    ck_assert_mem_eq(ours, theirs, n);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("standing_in");
    TCase *tcase = suite_case(suite, "standing_in");
    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, follows_the_rules_and_recovers, 0, ROWS(rows));
    tcase_add_loop_test(tcase, is_turned_on_while_the_standby_is_away, 0, 2);
    tcase_add_loop_test(tcase, the_only_standby_is_patched_while_the_witness_can_stand_in, 0, 2);
    tcase_add_test(tcase, starts_for_a_lagging_standby_only_if_commits_wait);
    tcase_add_loop_test(tcase, a_full_log_stays_listed_only_while_a_standby_drains_it, 0, 2);
    tcase_add_test(tcase, turns_to_the_backup_only_if_wal_is_gone);
    tcase_add_loop_test(tcase, relies_on_the_archive_only_if_it_must_and_can, 0, ROWS(trims));
    tcase_add_test(tcase, a_backup_stands_only_for_wal_that_was_fetched_back);
    tcase_add_test(tcase, a_standby_that_reads_the_archive_stays_the_base_if_wal_is_gone);
    tcase_add_test(tcase, a_clone_is_no_base_until_it_is_consistent);
    tcase_add_loop_test(tcase, continues_a_log_that_the_archive_has_reached, 0, ROWS(successors));
    tcase_add_loop_test(tcase, erases_a_large_log_only_if_the_archive_stays_behind, 0, 2);
    tcase_add_test(tcase, fills_the_log_for_a_standby_that_is_leaving);
    tcase_add_loop_test(tcase, chooses_the_best_witness, 0, ROWS(choices));
    tcase_add_test(tcase, a_witness_in_the_primarys_site_is_listed_only_when_needed);
    tcase_add_test(tcase, the_size_is_remembered_until_the_option_is_turned_off);
    tcase_add_loop_test(tcase, leaves_the_set_before_the_voters, 0, 2);
    tcase_add_test(tcase, is_no_database_after_an_older_primary);
    tcase_add_test(tcase, is_a_database_on_the_wire);
    return suite_run(suite);
}
