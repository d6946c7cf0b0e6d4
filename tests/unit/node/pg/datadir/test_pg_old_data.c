/* The way back from a major upgrade takes the data that it has replaced, and no other directory that lies beside them. */
// LINK: tests/unit/support/hand_path.c node/pg/datadir/pg_old_data.c
#define _GNU_SOURCE
#include "node/pg/datadir/pg_old_data.h"

#include <jansson.h>

#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_process.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

enum { NOW = 17, BEFORE = 15, STRANGER = 99 };

static struct config config;
static struct hand hand;

/* Of node/pg/server/pg_process.c, which would bring all of the hand along.  A directory's "control": its system id and the time of its last
 * checkpoint. */
bool pg_process_control_of(struct hand *h, const char *data_dir, struct pg_control *out, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    long long time = 0;
    unsigned id = 0;
    (void)h, (void)err;
    FILE *f = hand_path(path, data_dir, "control") ? fopen(path, "re") : NULL;
    bool ok = f && fscanf(f, "%u %lld", &id, &time) == 2;
    if (f)
        fclose(f);
    *out = (struct pg_control){.system_id = id, .data_id = id, .checkpoint_s = time};
    return ok;
}
bool pg_process_control(struct hand *h, struct pg_control *out, struct problem *err)
{
    return pg_process_control_of(h, h->config->data_dir, out, err);
}
bool pg_dir_sync_file_system(const char *path)
{
    return path != NULL;
}

static void make(const char *name, const char *version, unsigned system_id, int time)
{
    char path[64], text[64];
    ck_assert_int_eq(mkdir(scratch_path(name), 0700), 0);
    snprintf(path, sizeof path, "%s/PG_VERSION", name);
    scratch_text(path, version);
    snprintf(path, sizeof path, "%s/control", name);
    snprintf(text, sizeof text, "%u %d\n", system_id, time);
    scratch_text(path, text);
}

/* As an upgrade leaves it: marked in its place, then renamed. */
static void replace(const char *to, int time, uint64_t next)
{
    make("data", "15\n", BEFORE, time);
    ck_assert(pg_old_data_mark(&hand, next));
    ck_assert_int_eq(rename(scratch_path("data"), scratch_path(to)), 0);
}

static void set_up(void)
{
    scratch_open();
    snprintf(config.data_dir, sizeof config.data_dir, "%s", scratch_path("data"));
    hand = (struct hand){.config = &config};
}

static void none(void)
{
}
static void others(void)
{
    make("data.old", "15\n", BEFORE, 100); /* of a former primary, with WAL of its own */
    make("data.old.2", "15\n", STRANGER, 300);
}
static void linked_before(void)
{
    replace("data.old", 200, NOW + 1); /* another upgrade's, which was gone back from */
}
static void newer(void)
{
    make("data", "18\n", BEFORE, 200); /* left by the way back itself */
    ck_assert(pg_old_data_mark(&hand, NOW));
    ck_assert_int_eq(rename(scratch_path("data"), scratch_path("data.old")), 0);
}
static void one(void)
{
    others();
    replace("data.old.3", 200, NOW);
}
static void two(void)
{
    replace("data.old", 300, NOW); /* the first name was free again */
    replace("data.old.2", 200, NOW);
}

static const struct row {
    const char *name;
    void (*before)(void);
    const char *kept; /* NULL: it is refused */
} rows[] = {
    {"nothing is there", none, NULL},
    {"other data that were put aside", others, NULL},
    {"those of another upgrade", linked_before, NULL},
    {"those of a newer version", newer, NULL},
    {"those of before, beside others", one, "data.old.3"},
    {"the newest of two, whatever its number", two, "data.old"},
};

START_TEST(finds)
{
    const struct row *row = &rows[_i];
    char path[PG_DIR_PATH] = "";
    uint64_t system_id = 0;
    struct problem why = {0};
    json_t *found = json_object();
    row->before();
    make("data", "17\n", NOW, 400);
    bool ok = pg_old_data_find(&hand, PG_OLD_DATA_UPGRADE, path, &system_id, found, &why);
    EXPECT_INT(ok, row->kept != NULL, row);
    EXPECT_INT(why.fact[0] != '\0', row->kept == NULL, row);
    EXPECT_TEXT(path, row->kept ? scratch_path(row->kept) : "", row);
    EXPECT_INT(system_id, row->kept ? BEFORE : 0, row);
    json_decref(found);
}
END_TEST

START_TEST(undoes_only_its_own_kind)
{
    char path[PG_DIR_PATH] = "";
    uint64_t system_id = 0;
    struct problem why = {0};
    json_t *found = json_object();
    replace("data.old", 200, NOW);
    make("data", _i ? "15\n" : "17\n", NOW, 400);
    ck_assert_int_eq(pg_old_data_find(&hand, PG_OLD_DATA_RESTORE, path, &system_id, found, &why), _i);
    ck_assert_int_eq(pg_old_data_find(&hand, PG_OLD_DATA_UPGRADE, path, &system_id, found, &why), !_i);
    json_decref(found);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_upgrade_kept");
    TCase *all = suite_case(suite, "pg_upgrade_kept");
    tcase_add_checked_fixture(all, set_up, scratch_close);
    tcase_add_loop_test(all, finds, 0, ROWS(rows));
    tcase_add_loop_test(all, undoes_only_its_own_kind, 0, 2);
    return suite_run(suite);
}
