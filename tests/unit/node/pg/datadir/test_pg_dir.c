/* What lies beside a data directory that goes, and what a second version needs beside one that stays. */
// LINK: tests/unit/support/hand_path.c node/pg/datadir/pg_dir.c node/pg/datadir/pg_owner.c node/pg/datadir/pg_remove.c node/pg/datadir/pg_separate.c node/pg/datadir/pg_swap.c node/pg/plan/*.c node/pg/state/pg_record*.c node/pg/state/pg_note.c node/pg/upgrade/pg_upgrade_space.c
#define _GNU_SOURCE
#include "node/pg/datadir/pg_dir_parts.h"

#include <jansson.h>

#include "node/pg/datadir/pg_separate.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/upgrade/pg_upgrade_space.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

/* A server's directory with one tablespace, 16384. */
static void make_server(const char *name, const char *version, const char *place)
{
    char path[64];
    ck_assert_int_eq(mkdir(scratch_path(name), 0700), 0);
    snprintf(path, sizeof path, "%s/PG_VERSION", name);
    scratch_text(path, version);
    for (int i = 0; i < 2; i++) {
        snprintf(path, sizeof path, "%s/%s", name, i ? "base" : "pg_tblspc");
        ck_assert_int_eq(mkdir(scratch_path(path), 0700), 0);
    }
    snprintf(path, sizeof path, "%s/pg_tblspc/16384", name);
    ck_assert_int_eq(symlink(place, scratch_path(path)), 0);
}

static void set_up(void)
{
    scratch_open();
    ck_assert_int_eq(mkdir(scratch_path("fast"), 0700), 0);
    for (int i = 0; i < 2; i++) {
        const char *folder = scratch_path(i ? "fast/PG_17_202406281" : "fast/PG_15_202209061");
        ck_assert_int_eq(mkdir(folder, 0700), 0);
    }
}

/* Runs shell commands in the scratch directory. */
static int run_shell(const char *commands)
{
    char line[2048];
    snprintf(line, sizeof line, "set -e; cd '%s'; %s", scratch_path("."), commands);
    return system(line); /* NOLINT(*-command-processor): the rows below are the only input */
}

#define V15 "PG_15_202209061"
#define V17 "PG_17_202406281"
#define WAL "000000010000000000000001"

/* data and data.new are of version 15, and both lead to the tablespace "fast".  `more` changes that. */
static const struct discard_row {
    const char *name, *more, *stay, *go;
    bool unmarked;
} discard_rows[] = {
    {"the same tablespace", ":", "fast/" V15, "data.new", false},
    {"another version's part of it", "echo 17 >data.new/PG_VERSION; rmdir fast/" V17 "; mkdir fast/" V17,
     "fast/" V15, "data.new fast/" V17, false},
    {"a tablespace of its own", "mkdir -p own/" V15 "; ln -s $PWD/own data.new/pg_tblspc/2", "own",
     "own/" V15, false},
    {"a link with a slash",
     "mkdir -p s/" V15 "; ln -s $PWD/s/ data.new/pg_tblspc/2; ln -s $PWD/s data/pg_tblspc/2", "s/" V15,
     "data.new", false},
    {"another OID, and a relative link",
     "mkdir -p s/" V15 "; ln -s $PWD/s data.new/pg_tblspc/2; ln -s ../../s data/pg_tblspc/3", "s/" V15,
     "data.new", false},
    {"the live WAL under another name",
     "mkdir w; touch w/" WAL "; ln -s w v; ln -s $PWD/w data.new/pg_wal; ln -s $PWD/v/ data/pg_wal", "w/" WAL,
     "data.new", false},
    {"the WAL inside the live directory",
     "mkdir data/pg_wal; touch data/pg_wal/" WAL "; ln -s $PWD/data/pg_wal data.new/pg_wal",
     "data/pg_wal/" WAL, "data.new", false},
    {"its own WAL below the live WAL",
     "p=w/pgmesh-0123456789abcdef; mkdir -p $p; touch w/" WAL " $p/" WAL
     "; ln -s $PWD/w data/pg_wal; ln -s $PWD/$p data.new/pg_wal",
     "w/" WAL, "w/pgmesh-0123456789abcdef", false},
    {"pgmesh's marker files in its WAL, beside a later clone's",
     "p=w/pgmesh-0123456789abcdef; mkdir -p $p/pgmesh-fedcba9876543210; ln -s $PWD/$p data.new/pg_wal;"
     "touch $p/pgmesh-archived-1 $p/pgmesh-lacks-1 $p/pgmesh-fetched.tmp",
     "w/pgmesh-0123456789abcdef/pgmesh-fedcba9876543210",
     "w/pgmesh-0123456789abcdef/pgmesh-archived-1 w/pgmesh-0123456789abcdef/pgmesh-lacks-1 "
     "w/pgmesh-0123456789abcdef/pgmesh-fetched.tmp",
     false},
    {"live WAL below its tablespace",
     "mkdir -p s/" V15 "/w; ln -s $PWD/s data.new/pg_tblspc/2; ln -s $PWD/s/" V15 "/w data/pg_wal",
     "s/" V15 "/w", "data.new", false},
    {"a live database inside it", "mkdir data.new/base/5; ln -s $PWD/data.new/base/5 data/base/5",
     "data.new/base/5", "", false},
    {"a live link that passes through it", "mkdir w; ln -s ../w data.new/w; ln -s ../data.new/w data/pg_wal",
     "data/pg_wal/.", "", false},
    {"the tablespace of data that were kept",
     "mkdir -p s/" V15 "; ln -s $PWD/s data.new/pg_tblspc/2; cp -a data.new data.old.2", "s/" V15, "data.new",
     false},
    {"somebody else's directory", "mkdir -p s/" V15 "; ln -s $PWD/s data.new/pg_tblspc/2",
     "data.new/base s/" V15, "", true},
    {"one that took the place of ours", "mv data.new ours; cp -a ours data.new", "data.new/base", "", false},
};

START_TEST(discards)
{
    const struct discard_row *row = &discard_rows[_i];
    struct pg_dir_copy c = {.n_spaces = 0};
    char check[512];
    make_server("data", "15\n", scratch_path("fast"));
    make_server("data.new", "15\n", scratch_path("fast"));
    snprintf(c.root, sizeof c.root, "%s", scratch_path("data"));
    snprintf(c.data_dir, sizeof c.data_dir, "%s", scratch_path("data"));
    snprintf(c.state_dir, sizeof c.state_dir, "%s", scratch_path("."));
    snprintf(c.fresh, sizeof c.fresh, "%s", scratch_path("data.new"));
    ck_assert(row->unmarked || pg_dir_mark(&c, c.fresh));
    EXPECT_INT(run_shell(row->more), 0, row);
    pg_dir_discard(&c);
    snprintf(check, sizeof check, "for f in %s; do test -e $f; done; for f in %s; do test ! -e $f; done",
             row->stay, row->go);
    EXPECT_INT(run_shell(check), 0, row);
}
END_TEST

START_TEST(avoids_what_is_not_its_own)
{
    static struct hand h;
    static struct config config;
    static struct pg_dir_copy c;
    struct pg_dir_space space = {.oid = 16384};
    h.config = &config;
    snprintf(config.data_dir, sizeof config.data_dir, "%s", scratch_path("data"));
    snprintf(config.state_dir, sizeof config.state_dir, "%s", scratch_path("."));
    make_server("data", "15\n", scratch_path("empty/"));
    ck_assert_int_eq(run_shell("mkdir empty data.new data.old.drop; touch data.new/a data.old.drop/a"), 0);
    ck_assert(pg_dir_prepare(&h, &c, &space, 1, PG_DIR_OURS, 1));
    ck_assert_str_eq(c.fresh, scratch_path("data.new.2"));
    ck_assert_str_eq(c.spaces[0], scratch_path("empty/pgmesh-0000000000000001"));
    struct data_job job = {.kind = JOB_CLONE};
    memcpy(job.root, c.root, sizeof job.root);
    memcpy(job.fresh, c.fresh, sizeof job.fresh);
    ck_assert(pg_dir_remove_old(&c) && pg_swap_move_out(&h, &job) && pg_swap_move_in(&h, &job));
    ck_assert_int_eq(run_shell("test -e data.new/a; test -e data.old.drop/a; test -e data.old.drop.2/base"),
                     0);
}
END_TEST

static const struct room_row {
    const char *name, *place;
    bool fits;
} room_rows[] = {
    {"a tablespace elsewhere", "fast", true},
    {"one in the data directory, which goes", "data/inner", false},
    {"one whose disk is not there", "away", false},
};

START_TEST(room)
{
    const struct room_row *row = &room_rows[_i];
    struct pg_dir_copy c = {.n_spaces = 0};
    struct problem why = {0};
    json_t *found = json_object();
    make_server("data", "15\n", scratch_path(row->place));
    ck_assert_int_eq(mkdir(scratch_path("data/inner"), 0700), 0);
    ck_assert_int_eq(mkdir(scratch_path("data.new"), 0700), 0);
    scratch_text("fast/PG_15_202209061/1", "a table");
    snprintf(c.root, sizeof c.root, "%s", scratch_path("data"));
    snprintf(c.fresh, sizeof c.fresh, "%s", scratch_path("data.new"));
    EXPECT_INT(pg_upgrade_check_space(&c, 15, false, "", found, &why), row->fits, row);
    EXPECT_INT(why.fact[0] == '\0', row->fits, row);
    if (row->fits)
        ck_assert_int_gt(json_integer_value(json_object_get(found, "bytes")), 0);
    json_decref(found);
}
END_TEST

#define OWN    "pgmesh-0123456789abcdef"
#define SPACE  "data/pg_tblspc/16384"
#define IN_OWN "mkdir fast/" OWN "; mv fast/PG_* fast/" OWN "; ln -sfn $PWD/fast/" OWN " " SPACE ";"

/* data is of version 17, and leads to the tablespace "fast", which has a directory of version 15 too.  `more` changes that. */
static const struct separate_row {
    const char *name, *more, *check;
} separate_rows[] = {
    {"another version", ":", "test \"$(ls " SPACE ")\" = " V17 " -a -d fast/" V15 " -a ! -e fast/" V17},
    {"nothing else", "rmdir fast/" V15, "test " SPACE " -ef fast"},
    {"an operator's file", "rmdir fast/" V15 "; touch fast/notes",
     "test \"$(ls " SPACE ")\" = " V17 " -a -f fast/notes"},
    {"another server's place", "mkdir fast/" OWN "; mv fast/" V15 " fast/" OWN,
     "test \"$(ls " SPACE ")\" = " V17 " -a -d fast/" OWN "/" V15},
    {"kept data in a clone's place", IN_OWN "cp -a data data.old; echo 15 >data.old/PG_VERSION",
     "test \"$(ls " SPACE ")\" = " V17 " -a \"$(ls fast/" OWN ")\" = " V15},
    {"what an earlier rewind has copied there", IN_OWN, "test " SPACE " -ef fast/" OWN},
    {"inside the data directory", "mv fast data; ln -sfn $PWD/data/fast " SPACE,
     "test " SPACE " -ef data/fast"},
    {"a volume that is missing", "rm -r fast", "test -L " SPACE},
    {"WAL above that of kept data",
     "mkdir -p w/" OWN " w/archive_status; touch w/" WAL " w/" OWN "/" WAL "; ln -s $PWD/w data/pg_wal",
     "test \"$(ls data/pg_wal | xargs)\" = '" WAL " archive_status' -a -f w/" OWN "/" WAL},
    {"WAL with a stray file", "mkdir w; touch w/" WAL " w/RECOVERYHISTORY; ln -s $PWD/w data/pg_wal",
     "test data/pg_wal -ef w"},
};

START_TEST(separates)
{
    const struct separate_row *row = &separate_rows[_i];
    static struct config config;
    static struct hand hand = {.config = &config};
    struct problem why = {0};

    make_server("data", "17\n", scratch_path("fast"));
    snprintf(config.data_dir, sizeof config.data_dir, "%s", scratch_path("data"));
    EXPECT_INT(run_shell(row->more), 0, row);

    EXPECT(pg_separate_locations(&hand, &why), row);
    EXPECT_INT(run_shell(row->check), 0, row);

    /* A second rewind finds nothing more to move. */
    EXPECT_INT(run_shell("ls -l data/pg_tblspc data | grep -e '->' >links"), 0, row);
    EXPECT(pg_separate_locations(&hand, &why), row);
    EXPECT_INT(run_shell("ls -l data/pg_tblspc data | grep -e '->' | cmp - links"), 0, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_dir");
    TCase *all = suite_case(suite, "pg_dir");
    tcase_add_checked_fixture(all, set_up, scratch_close);
    tcase_add_loop_test(all, discards, 0, ROWS(discard_rows));
    tcase_add_test(all, avoids_what_is_not_its_own);
    tcase_add_loop_test(all, room, 0, ROWS(room_rows));
    tcase_add_loop_test(all, separates, 0, ROWS(separate_rows));
    return suite_run(suite);
}
