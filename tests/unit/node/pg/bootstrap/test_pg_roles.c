/* Whose server is asked before it is adopted whether it takes pgmesh's roles. */
// LINK: node/fence/fence_page.c node/pg/bootstrap/pg_roles.c
#include "node/pg/bootstrap/pg_roles.h"

#include "node/pg/archive/pg_archive_check.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/bootstrap/pg_initdb.h"
#include "node/pg/bootstrap/pg_passwords.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_stop.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/settings/pg_dry_run.h"
#include "node/pg/datadir/pg_data.h"
#include "node/pg/state/pg_record.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>
#include <string.h>

static const struct try_row {
    const char *name;
    bool adopts, runs, standby, may;
} try_rows[] = {
    {"a primary without our superuser", true, true, false, false},
    {"its standby, which takes no role but from there", true, true, true, true},
    {"no server runs", true, false, false, true},
    {"a directory that is ours", false, true, false, true},
};
static const struct try_row *row;

bool pg_archive_check_adoption(struct hand *h, struct problem *err)
{
    (void)h, (void)err;
    return true;
}
bool pg_process_adopts(struct hand *h)
{
    (void)h;
    return row->adopts;
}
pid_t pg_process_foreign(struct hand *h)
{
    (void)h;
    return row->runs ? 42 : 0;
}
bool pg_process_has_signal_file(struct hand *h)
{
    (void)h;
    return row->standby;
}
PGconn *pg_conn_open_former(struct hand *h, pid_t server, int timeout_ms, struct problem *err)
{
    (void)h, (void)timeout_ms;
    ck_assert_int_eq(server, 42);
    problem_fact(err, "role \"postgres\" is no superuser");
    return NULL;
}

START_TEST(a_standby_is_not_asked_for_roles)
{
    static struct config config;
    struct hand hand = {.config = &config};
    struct problem why = {0};
    row = &try_rows[_i];
    EXPECT(pg_roles_try(&hand, &why) == row->may, row);
    EXPECT((strstr(why.fact, "is no superuser") == NULL) == row->may, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("roles");
    tcase_add_loop_test(suite_case(suite, "try"), a_standby_is_not_asked_for_roles, 0, ROWS(try_rows));
    return suite_run(suite);
}

/* ---- not called here ------------------------------------------------------------------------------------------------------ */

#define NEVER(declaration) \
    declaration \
    { \
        abort(); \
    }
// clang-format off
#pragma GCC diagnostic ignored "-Wunused-parameter"
NEVER(bool hand_ends(const struct hand *h))
NEVER(enum pg_outcome hand_fail(struct hand *h, const char *fmt, ...))
NEVER(int64_t hand_ms_since(instant t))
NEVER(void hand_phase(struct hand *h, enum pg_phase phase))
NEVER(void hand_progress(struct hand *h, enum pg_progress progress, const char *fmt, ...))
NEVER(bool pg_conn_is_true(struct hand *h, PGconn *c, const char *sql, int timeout_ms))
NEVER(PGconn *pg_conn_open(struct hand *h, enum pg_conn_kind kind, const struct hand_member *to, int timeout_ms, bool worker, enum pg_conn_trouble *trouble, char *why, size_t why_size))
NEVER(PGresult *pg_conn_query(struct hand *h, PGconn *c, const char *sql, int timeout_ms, bool worker))
NEVER(enum pg_conn_trouble pg_conn_result(struct hand *h, const PGresult *r, char *why, size_t why_size))
NEVER(void pg_dir_discard(const struct pg_dir_copy *c))
NEVER(bool pg_dir_is_empty(struct hand *h))
NEVER(bool pg_dir_prepare(struct hand *h, struct pg_dir_copy *c, const struct pg_dir_space *spaces, int n, unsigned how, dir_id id))
NEVER(bool pg_data_install(struct hand *h, const struct pg_dir_copy *copy, enum pg_data_origin origin))
NEVER(struct data_record pg_record_get(const char *state_dir))
NEVER(bool pg_record_write(const char *state_dir, struct data_record *r))
NEVER(bool pg_dir_sync(const struct pg_dir_copy *c))
NEVER(int pg_initdb(struct hand *h, const char *folder, const char *wal, struct pg_run *r))
NEVER(bool pg_passwords_put_sql(struct hand *h, PGconn *c, struct text *sql, struct problem *err))
NEVER(bool pg_process_control(struct hand *h, struct pg_control *out, struct problem *err))
NEVER(void pg_process_look(struct hand *h))
NEVER(bool pg_process_note(struct hand *h, const char *name, const char *text))
NEVER(bool pg_stop_foreign(struct hand *h, pid_t pid))
NEVER(const char *pg_run_first_error(struct pg_run *r))
NEVER(bool pg_dry_run_start(struct hand *h, const struct pg_config_state *s, struct problem *err))
