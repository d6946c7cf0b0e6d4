/* What route_pgbouncer_databases may say, and the file that PgBouncer includes. */
// LINK: node/routing/pooler_databases.c
#include "node/routing/pooler_databases.h"
#include "tests/unit/support/suite.h"

#include <string.h>

static const struct hand_member members[] = {{.id = 1, .name = "db1", .app = {"10.0.1.1", 5432}},
                                             {.id = 2, .name = "db2", .app = {"10.0.2.1", 5432}},
                                             {.id = 3, .name = "db3", .app = {"fd00::3", 5432}},
                                             {.id = 4, .name = "db4", .app = {"10.0.4.1", 5499}}};
static struct pooler_databases databases;
static char out[POOLER_DATABASES_SIZE];
#define HEAD "; Written by pgmesh with every change of route; do not edit.\n[databases]\n"
#define LAST "; Shows pgmesh whether PgBouncer has read this far; nobody can connect to it.\n"

static const struct text_row {
    const char *name;
    struct routing route;
    const char *list, *text;
} text_rows[] = {
    {"readers go to the replicas",
     {.term = 7, .primary = 1, .n_replicas = 2, .replicas = {2, 3}},
     "orders",
     "; pgmesh: term 7, primary db1\n" HEAD "orders = host=10.0.1.1 port=5432 dbname=orders\n"
     "orders_ro = host=10.0.2.1,fd00::3 port=5432 dbname=orders\n"},
    {"without one, to the primary",
     {.term = 8, .primary = 2},
     "orders",
     "; pgmesh: term 8, primary db2\n" HEAD "orders = host=10.0.2.1 port=5432 dbname=orders\n"
     "orders_ro = host=10.0.2.1 port=5432 dbname=orders\n"},
    {"an entry has one port; the primary is no replica of itself",
     {.term = 8, .primary = 2, .n_replicas = 3, .replicas = {2, 3, 4}},
     "orders",
     "; pgmesh: term 8, primary db2\n" HEAD "orders = host=10.0.2.1 port=5432 dbname=orders\n"
     "orders_ro = host=fd00::3 port=5432 dbname=orders\n"},
    {"several databases",
     {.term = 1, .primary = 4},
     "orders,stock",
     "; pgmesh: term 1, primary db4\n" HEAD "orders = host=10.0.4.1 port=5499 dbname=orders\n"
     "orders_ro = host=10.0.4.1 port=5499 dbname=orders\nstock = host=10.0.4.1 port=5499 dbname=stock\n"
     "stock_ro = host=10.0.4.1 port=5499 dbname=stock\n"},
    {"with settings of PgBouncer's",
     {.term = 1, .primary = 1, .n_replicas = 1, .replicas = {2}},
     "my-app pool_size=50  connect_query='SELECT 1, ''a'''",
     "; pgmesh: term 1, primary db1\n" HEAD
     "my-app = host=10.0.1.1 port=5432 dbname=my-app pool_size=50  connect_query='SELECT 1, ''a'''\n"
     "my-app_ro = host=10.0.2.1 port=5432 dbname=my-app pool_size=50  connect_query='SELECT 1, ''a'''\n"},
    {"all databases",
     {.term = 1, .primary = 1, .n_replicas = 1, .replicas = {2}},
     "*",
     "; pgmesh: term 1, primary db1\n" HEAD "* = host=10.0.1.1 port=5432\n" LAST
     "template0 = host=10.0.1.1 port=5432 dbname=template0\n"},
    {"all, and one that has readers",
     {.term = 1, .primary = 1, .n_replicas = 1, .replicas = {2}},
     "* auth_user=pooler, a",
     "; pgmesh: term 1, primary db1\n" HEAD "a = host=10.0.1.1 port=5432 dbname=a\n"
     "a_ro = host=10.0.2.1 port=5432 dbname=a\n* = host=10.0.1.1 port=5432 auth_user=pooler\n" LAST
     "template0 = host=10.0.1.1 port=5432 dbname=template0\n"},
    {"a primary without an address", {.term = 1, .primary = 9}, "orders", ""},
};

START_TEST(texts)
{
    const struct text_row *row = &text_rows[_i];
    struct problem why = {0};
    ck_assert_msg(pooler_databases_read(&databases, row->list, &why), "%s", why.fact);
    out[0] = '\0';
    size_t n = pooler_databases_write(out, &databases, &row->route, members, ROWS(members));
    EXPECT_INT(n, strlen(row->text), row);
    EXPECT_TEXT(out, row->text, row);
    EXPECT_INT(pooler_databases_term(out), n ? row->route.term : 0, row);
}
END_TEST

START_TEST(terms)
{
    ck_assert_uint_eq(pooler_databases_term(""), 0);
    ck_assert_uint_eq(pooler_databases_term("[databases]\n"), 0);
    ck_assert_uint_eq(pooler_databases_term("; pgmesh: term x"), 0);
    ck_assert_uint_eq(pooler_databases_term("; pgmesh: term 18446744073709551615, primary a"), UINT64_MAX);
}
END_TEST

#define SIXTY "abcdefghijklmnopqrstuvwxyz_abcdefghijklmnopqrstuvwxyz_123456"

static const struct list_row {
    const char *name, *list;
    int n;             /* -1: refused */
    const char *words; /* the names; or what is said of it */
} list_rows[] = {
    {"one", "orders", 1, "orders"},
    {"three, with blanks", " orders, stock ,Log_2 ", 3, "orders stock Log_2"},
    {"a dash, a dot, digits first", "my-db,a.b,2024", 3, "my-db a.b 2024"},
    {"in quotes", "\"my-db\", \"orders\"", 2, "my-db orders"},
    {"all", "*", 0, ""},
    {"all, and one with its readers", "*,orders", 1, "orders"},
    {"settings", "orders pool_size=5 , stock pool_mode='session'", 2, "orders stock"},
    {"as long as the readers' name allows", SIXTY, 1, SIXTY},
    {"longer", SIXTY "7", -1, "at most 60 letters"},
    {"none", "", -1, "invalid database name \"\""},
    {"a comma too many", "orders,", -1, "invalid database name \"\""},
    {"a quote in a name", "orders\"; KILL \"", -1, "Use *"},
    {"a quote that does not end", "\"orders", -1, "Use *"},
    {"a name that PgBouncer's file cannot hold", "\"we ird\"", -1, "Use *"},
    {"letters beyond ASCII",
     "b\xc3\xbc"
     "cher",
     -1, "Use *"},
    {"the console", "pgbouncer", -1, "pgbouncer"},
    {"two words", "orders stock", -1, "invalid database setting \"stock\""},
    {"a typing error", "orders poolsize=5", -1, "invalid database setting \"poolsize\""},
    {"the host", "orders host=10.0.0.1", -1, "pgmesh sets host and port itself"},
    {"a password, which everybody could read", "orders user=a password=b", -1, "auth_file"},
    {"no value", "orders pool_size=", -1, "has no value"},
    {"a blank before the value", "orders pool_size= 5", -1, "has no value"},
    {"a value whose quotes do not end", "orders connect_query='SELECT 1", -1, "has no value"},
};

START_TEST(lists)
{
    const struct list_row *row = &list_rows[_i];
    struct problem why = {0};
    char names[256] = "", said[sizeof why.fact + sizeof why.hint];
    EXPECT_INT(pooler_databases_read(&databases, row->list, &why), row->n >= 0, row);
    if (row->n < 0) {
        snprintf(said, sizeof said, "%s %s", why.fact, why.hint);
        EXPECT(strstr(why.fact, "route_pgbouncer_databases") != NULL, row);
        EXPECT(strstr(said, row->words) != NULL, row);
        return;
    }
    for (int i = 0; i < databases.n; i++)
        snprintf(names + strlen(names), sizeof names - strlen(names), "%s%s", i ? " " : "",
                 databases.entries[i].name);
    EXPECT_INT(databases.n, row->n, row);
    EXPECT_TEXT(names, row->words, row);
    EXPECT_INT(databases.all, strchr(row->list, '*') != NULL, row);
}
END_TEST

/* As many as the option can hold are taken, and written whole. */
START_TEST(hundreds)
{
    static char list[CONFIG_LIST_SIZE];
    struct problem why = {0};
    struct routing r = {.term = 1, .primary = 1, .n_replicas = 2, .replicas = {2, 3}};
    for (size_t i = 0; i + 1 < sizeof list; i++)
        list[i] = (char)(i % 2 ? ',' : 'a' + i / 2 % 26);
    ck_assert_msg(pooler_databases_read(&databases, list, &why), "%s", why.fact);
    ck_assert_int_eq(databases.n, POOLER_ENTRIES_MAX);
    ck_assert_uint_gt(pooler_databases_write(out, &databases, &r, members, ROWS(members)), 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pooler_databases");
    TCase *tcase = suite_case(suite, "file");
    tcase_add_loop_test(tcase, texts, 0, ROWS(text_rows));
    tcase_add_test(tcase, terms);
    tcase_add_test(tcase, hundreds);
    tcase = suite_case(suite, "option");
    tcase_add_loop_test(tcase, lists, 0, ROWS(list_rows));
    return suite_run(suite);
}
