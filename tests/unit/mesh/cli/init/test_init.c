/* pgmesh init: what is refused and how it is told; what is made can be started from. */
// LINK: mesh/cli/common/node_check.c mesh/cli/pgconf/extra_files.c mesh/cli/spec/plan.c mesh/cli/spec/plan_check.c mesh/cli/spec/plan_warnings.c mesh/cli/spec/make.c mesh/cli/spec/address_check.c mesh/cli/spec/make_write.c
// LINK: mesh/cli/common/output.c
#define _GNU_SOURCE
#include "mesh/cli/spec/make.h"
#include "mesh/cli/spec/address_check.h"
#include "mesh/cli/spec/plan.h"
#include "mesh/io/cluster/folder.h"
#include "mesh/io/storage/store.h"
#include "mesh/wire/wire.h"
#include "policy/quorum.h"
#include "tests/unit/support/suite.h"

#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static struct plan plan;
static struct made made;
static struct problem problem;
static char folder[64];

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    (void)st, (void)kind, (void)at;
    return remove(path);
}

static void setup(void)
{
    strcpy(folder, "/tmp/pgmesh-test-init-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(folder));
    memset(&problem, 0, sizeof problem);
    plan_begin(&plan);
    plan.cluster = "orders";
}

static void teardown(void)
{
    nftw(folder, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

/* Members parted by spaces. */
static bool members(const char *list)
{
    char copy[2048], *rest = copy;
    snprintf(copy, sizeof copy, "%s", list);
    for (char *one = strsep(&rest, " "); one != NULL; one = strsep(&rest, " "))
        if (!plan_member_add(&plan, one, one, &problem))
            return false;
    return true;
}

#define THREE "db1,database,fra,10.0.0.1:7400 db2,database,ams,10.0.0.2:7400 wit1,witness,lux,10.0.0.3:7400"

/* ---- refused ---- */

// clang-format off
#define NAME_40  "a-name-of-forty-characters-that-is-legal-"
#define NAME_120 NAME_40 NAME_40 NAME_40 "x"
static const struct bad_row {
    const char *name, *members, *fact;
    const char *cluster, *primary, *no_vote;
    bool sites;
} bad[] = {
    {.name = "a name with a capital", .members = "Db1,database,fra,10.0.0.1:7400", .fact = ": invalid member name \"Db1\""},
    {.name = "a name with a slash", .members = "../x,database,fra,10.0.0.1:7400", .fact = ": invalid member name \"../x\""},
    {.name = "a name of 32 characters", .members = "abcdefghijklmnopqrstuvwxyzabcdef,database,fra,10.0.0.1:7400", .fact = "invalid member name"},
    {.name = "no name", .members = ",database,fra,10.0.0.1:7400", .fact = ": invalid member name \"\""},
    {.name = "an unknown role", .members = "db1,databse,fra,10.0.0.1:7400", .fact = "invalid member role \"databse\""},
    {.name = "an operator as member", .members = "db1,operator,fra,10.0.0.1:7400", .fact = "invalid member role \"operator\""},
    {.name = "a site with a space in it", .members = "db1,database,f_ra!,10.0.0.1:7400", .fact = ": invalid site name \"f_ra!\""},
    {.name = "no address", .members = "db1,database,fra", .fact = "incomplete member specification"},
    {.name = "an option, but no address", .members = "db1,database,fra,priority=3", .fact = "incomplete member specification"},
    {.name = "a malformed host name", .members = "db1,database,fra,db/1:7400", .fact = "invalid address \"db/1:7400\""},
    {.name = "any address", .members = "db1,database,fra,0.0.0.0:7400", .fact = ": \"0.0.0.0:7400\" is a wildcard address, which cannot be connected to"},
    {.name = "port 0", .members = "db1,database,fra,10.0.0.1:0", .fact = "has port 0"},
    {.name = "any address of IPv6", .members = "db1,database,fra,[::]:7400", .fact = "\"[::]:7400\" is a wildcard address"},
    {.name = "loopback among others", .members = THREE " db4,database,fra,127.0.0.1:7400", .fact = "127.0.0.1:7400 is not reachable from other hosts"},
    {.name = "loopback of IPv6 among others", .members = THREE " wit2,witness,fra,[::1]:7400", .fact = "[::1]:7400 is not reachable from other hosts"},
    {.name = "host names that are too long", .members = "db1,database,fra," NAME_120 ".a," NAME_120 ".b", .fact = "the host names are too long"},
    {.name = "too many addresses", .members = "db1,database,fra,10.0.0.1:1,10.0.0.1:2,10.0.0.1:3,10.0.0.1:4,10.0.0.1:5", .fact = "more than 4 addresses"},
    {.name = "an unknown option", .members = "db1,database,fra,10.0.0.1:7400,leese=3", .fact = "unknown option \"leese\""},
    {.name = "the member's name again", .members = "db1,database,fra,10.0.0.1:7400,member=x", .fact = "unknown option \"member\""},
    {.name = "an option twice", .members = "db1,database,fra,10.0.0.1:7400,priority=3,priority=4", .fact = "option \"priority\" is given twice"},
    {.name = "an open quote", .members = "db1,database,fra,10.0.0.1:7400,pg_hba='host", .fact = "unterminated quote"},
    {.name = "one name twice", .members = THREE " db1,database,fra,10.0.0.4:7400", .fact = "two members named \"db1\""},
    {.name = "the operator's name", .members = THREE " operator,observer,fra,10.0.0.4:7400", .fact = "is also the operator's name"},
    {.name = "one address twice", .members = THREE " db4,database,fra,10.0.0.1:7400,data=/d4,pg=10.0.0.1:5433", .fact = "10.0.0.1:7400 is used twice"},
    {.name = "one PostgreSQL twice", .members = THREE " db4,database,fra,10.0.0.1:7401,data=/d4", .fact = "10.0.0.1:5432 is used twice"},
    {.name = "one data directory twice", .members = THREE " db4,database,fra,10.0.0.1:7401,pg=10.0.0.1:5433", .fact = "would use the same data directory"},
    {.name = "a witness with PostgreSQL", .members = THREE " wit2,witness,fra,10.0.0.4:7400,pg=10.0.0.4:5432", .fact = "but is not a database server"},
    {.name = "a witness with applications", .members = THREE " wit2,witness,fra,10.0.0.4:7400,app=10.0.0.4", .fact = "but is not a database server"},
    {.name = "three replication networks", .members = "db1,database,fra,10.0.0.1,pg=10.1.0.1,10.2.0.1,10.3.0.1", .fact = "more than 2 PostgreSQL addresses"},
    {.name = "one network twice", .members = "db1,database,fra,10.0.0.1,pg=10.1.0.1,10.1.0.1:5432", .fact = "10.1.0.1:5432 is given twice"},
    {.name = "a wildcard for PostgreSQL", .members = "db1,database,fra,10.0.0.1,pg=0.0.0.0", .fact = "0.0.0.0:5432 is a wildcard address, which cannot be connected to"},
    {.name = "PostgreSQL at loopback, others elsewhere", .members = THREE " db4,database,fra,10.0.0.4,pg=127.0.0.1", .fact = "127.0.0.1:5432 is not reachable from other hosts"},
    {.name = "applications at loopback", .members = THREE " db4,database,fra,10.0.0.4,app=[::1]:5432", .fact = "[::1]:5432 is not reachable from other hosts"},
    {.name = "a number of PostgreSQL that is none", .members = "db1,database,fra,10.0.0.1,pg=10.1.0.300", .fact = ": invalid PostgreSQL address \"10.1.0.300\""},
    {.name = "a name that is too long", .members = "db1,database,fra,10.0.0.1,pg=" NAME_120 ".example", .fact = "invalid PostgreSQL address"},
    {.name = "port 0 of PostgreSQL", .members = "db1,database,fra,10.0.0.1,pg=10.1.0.1:0", .fact = "\"10.1.0.1:0\" has port 0"},
    {.name = "port 70000 of PostgreSQL", .members = "db1,database,fra,10.0.0.1,pg=10.1.0.1:70000", .fact = ": invalid PostgreSQL address \"10.1.0.1:70000\""},
    {.name = "half a bracket", .members = "db1,database,fra,10.0.0.1,pg=[fd00::1:5432", .fact = ": invalid PostgreSQL address \"[fd00::1:5432\""},
    {.name = "applications twice", .members = "db1,database,fra,10.0.0.1,app=10.1.0.1,app=10.1.0.2", .fact = "app= is given twice"},
    {.name = "applications at any address", .members = "db1,database,fra,10.0.0.1,app=[::]:5432", .fact = "[::]:5432 is a wildcard address, which cannot be connected to"},
    {.name = "applications led to another member", .members = THREE " db4,database,fra,10.0.0.4,app=10.0.0.1", .fact = "10.0.0.1:5432 is used twice"},
    {.name = "names without end", .members = "db1,database,fra,10.0.0.1,app=" NAME_120 ",pg=" NAME_120 ".a," NAME_120 ".b", .fact = "the PostgreSQL addresses are too long"},
    {.name = "no database", .members = "wit1,witness,fra,10.0.0.1:7400", .fact = "the cluster has no database server"},
    {.name = "a primary that is none", .members = THREE, .primary = "wit1", .fact = "\"wit1\" is not a database server"},
    {.name = "a primary that is not there", .members = THREE, .primary = "db9", .fact = "\"db9\" is not a database server"},
    {.name = "a bad cluster name", .members = THREE, .cluster = "or ders", .fact = "invalid cluster name \"or ders\""},
    {.name = "no vote for a stranger", .members = THREE, .no_vote = "db9", .fact = "\"db9\" is not a voter"},
    {.name = "rule sites in two sites", .members = "db1,database,fra,10.0.0.1:7400 db2,database,ams,10.0.0.2:7400", .sites = true, .fact = "the voters are in only 2 sites"},
    {.name = "ten voters", .members = THREE " a,witness,fra,1.1.1.1:1 b,witness,fra,1.1.1.1:2 c,witness,fra,1.1.1.1:3 d,witness,fra,1.1.1.1:4"
                                            " e,witness,fra,1.1.1.1:5 f,witness,fra,1.1.1.1:6 g,witness,fra,1.1.1.1:7", .fact = "the cluster has too many voters"},
    {.name = "a value out of range", .members = "db1,database,fra,10.0.0.1:7400,priority=100000", .fact = "priority=100000"},
    {.name = "a lease longer than agreed", .members = "db1,database,fra,10.0.0.1:7400,lease=30s", .fact = "\"lease\" is longer than the cluster allows"},
};
// clang-format on

START_TEST(refused_with_a_reason)
{
    const struct bad_row *row = &bad[_i];
    plan.out = folder;
    if (row->cluster != NULL)
        plan.cluster = row->cluster;
    plan.primary = row->primary;
    plan.rule_given = row->sites;
    plan.rule = RULE_SITES;
    if (row->no_vote != NULL)
        plan.no_vote[plan.n_no_vote++] = row->no_vote;
    bool good = members(row->members) && plan_check(&plan, &problem) && make_all(&made, &plan, &problem);
    EXPECT(!good, row);
    ck_assert_msg(strstr(problem.fact, row->fact) != NULL, "row \"%s\": the fact is \"%s\"", row->name,
                  problem.fact);
    ck_assert_msg(problem.detail[0] != '\0' || problem.hint[0] != '\0' ||
                      strstr(row->name, "twice") != NULL || strstr(row->name, "too many") != NULL,
                  "row \"%s\" gets neither detail nor hint", row->name);
    make_close(&made);
}
END_TEST

START_TEST(an_occupied_folder_is_left_alone)
{
    char file[96];
    ck_assert(make_target_free(folder, &problem));
    snprintf(file, sizeof file, "%s/x", folder);
    fclose(fopen(file, "w"));
    ck_assert(!make_target_free(folder, &problem));
    ck_assert_ptr_nonnull(strstr(problem.fact, "exists and is not empty"));
    ck_assert(problem.detail[0] != '\0' && problem.hint[0] != '\0');
}
END_TEST

/* ---- noticed ---- */

// clang-format off
static const struct notice_row {
    const char *name, *members, *notice;
} noticed[] = {
    {"three sites, three voters", THREE, NULL},
    {"all on one host", "db1,database,a,127.0.0.1:7401 db2,database,b,127.0.0.1:7402,data=/d2,pg=127.0.0.1:5433 w1,witness,c,[::1]:7403", NULL},
    {"loopback beside another address", "db1,database,a,10.0.0.1:7400 db2,database,b,127.0.0.1:7400,10.0.0.2:7400 w1,witness,c,10.0.0.3:7400", NULL},
    {"two voters", "db1,database,fra,10.0.0.1:7400 db2,database,ams,10.0.0.2:7400", "an even number of voters (2)"},
    {"one site", "db1,database,fra,10.0.0.1:7400 db2,database,fra,10.0.0.2:7400 db3,database,fra,10.0.0.3:7400", "all voters are in one site"},
    {"one database", "db1,database,fra,10.0.0.1:7400 w1,witness,ams,10.0.0.2:7400 w2,witness,lux,10.0.0.3:7400", "only one database"},
    {"one voter", "db1,database,fra,10.0.0.1:7400", "only one voter"},
    {"a delayed standby alone", "db1,database,fra,10.0.0.1 db2,database,ams,10.0.0.2,delay=1h w1,witness,lux,10.0.0.3", "no standby is allowed to take over from db1"},
    {"no candidate", "db1,database,fra,10.0.0.1 db2,database,ams,10.0.0.2,candidate=off w1,witness,lux,10.0.0.3", "no standby is allowed to take over from db1"},
    {"no delay", "db1,database,fra,10.0.0.1 db2,database,ams,10.0.0.2,delay=0ms,priority=5 w1,witness,lux,10.0.0.3", NULL},
    {"a site that holds too many", "db1,database,fra,10.0.0.1:7400 db2,database,fra,10.0.0.2:7400 w1,witness,lux,10.0.0.3:7400", "no quorum remains if site \"fra\""},
    {"witnesses outvote", "db1,database,a,10.0.0.1:7400 db2,database,b,10.0.0.2:7400 w1,witness,c,10.0.0.3:7400 w2,witness,d,10.0.0.4:7400 w3,witness,e,10.0.0.5:7400", "the database servers alone are not a quorum"},
    {"even within a site", "db1,database,fra,10.0.0.1:7400 db2,database,fra,10.0.0.2:7400 db3,database,ams,10.0.0.3:7400 w1,witness,lux,10.0.0.4:7400", "site \"fra\" has an even number"},
};
// clang-format on

START_TEST(worth_a_notice)
{
    const struct notice_row *row = &noticed[_i];
    bool found = false;
    EXPECT(members(row->members) && plan_check(&plan, &problem), row);
    for (int i = 0; i < plan.n_notices; i++)
        found = found || (row->notice != NULL && strstr(plan.notices[i].fact, row->notice) != NULL);
    EXPECT(row->notice == NULL ? plan.n_notices == 0 : found, row);
}
END_TEST

/* ---- made ---- */

static struct folder *made_folder(const char *name, unsigned role)
{
    char path[256];
    snprintf(path, sizeof path, "%s/out/%s/node.conf", folder, name);
    struct folder *f = folder_open(path, 1u << role, &problem);
    ck_assert_msg(f != NULL, "%s: %s (%s)", name, problem.fact, problem.detail);
    return f;
}

static void make_cluster(void)
{
    static char out[96];
    snprintf(out, sizeof out, "%s/out", folder);
    plan.out = out;
    ck_assert_msg(members(THREE " app1,observer,fra,10.0.0.4:7400"), "%s", problem.fact);
    ck_assert(plan_set(&plan, "lease=900ms", &problem));
    ck_assert(plan_set(&plan, "pg_listen=127.0.0.1", &problem));
    ck_assert(plan_member_add(
        &plan,
        "db3,database,lux,[fd00::1]:7400,10.0.0.5:7400,pg=db3.example:6000,data=/srv/pg,"
        "pg_hba='host all all 10.0.0.0/8 scram-sha-256',pg_hba='local all all peer',pg.work_mem='8MB',lease=700ms",
        "db3", &problem));
    plan.primary = "db2";
    ck_assert_msg(plan_check(&plan, &problem), "%s", problem.fact);
    ck_assert_msg(make_all(&made, &plan, &problem), "%s (%s)", problem.fact, problem.detail);
    ck_assert_msg(make_write(&made, &plan, &problem), "%s (%s)", problem.fact, problem.detail);
}

START_TEST(folders_that_the_daemons_accept)
{
    make_cluster();
    static const struct {
        const char *name;
        unsigned role;
    } all[] = {{"db1", ROLE_DATABASE},
               {"db2", ROLE_DATABASE},
               {"db3", ROLE_DATABASE},
               {"wit1", ROLE_WITNESS},
               {"app1", ROLE_OBSERVER}};
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        struct folder *f = made_folder(all[i].name, all[i].role);
        ck_assert_int_eq(f->config.core.lease_ms, strcmp(all[i].name, "db3") == 0 ? 700 : 900);
        folder_close(&f);
    }
    make_close(&made);
}
END_TEST

START_TEST(a_member_has_what_was_asked_for)
{
    make_cluster();
    struct folder *f = made_folder("db3", ROLE_DATABASE);
    ck_assert_str_eq(f->config.data_dir, "/srv/pg");
    ck_assert_int_eq(f->config.pg_port, 6000);
    ck_assert_str_eq(f->config.pg_listen, "127.0.0.1");
    ck_assert_int_eq(f->config.n_hba, 2);
    ck_assert_str_eq(f->config.hba[0], "host all all 10.0.0.0/8 scram-sha-256");
    ck_assert_int_eq(f->config.n_parameters, 1);
    ck_assert_str_eq(f->config.parameters[0].value, "8MB");
    ck_assert_int_eq(f->self->n_mesh, 2);
    ck_assert_str_eq(f->self->pg[0].host, "db3.example");
    folder_close(&f);
    make_close(&made);
}
END_TEST

// clang-format off
static const struct network_row {
    const char *name, *member, *words;
} network_rows[] = {
    {"nothing said", "db1,database,fra,10.0.0.1", " mesh=10.0.0.1:7400 pg=10.0.0.1:5432"},
    {"loopback first", "db1,database,fra,127.0.0.1,10.0.0.1", " mesh=127.0.0.1:7400,10.0.0.1:7400 pg=10.0.0.1:5432"},
    {"another port", "db1,database,fra,10.0.0.1,pg_port=5433", " mesh=10.0.0.1:7400 pg=10.0.0.1:5433"},
    {"a network for replication", "db1,database,fra,10.0.0.1,pg=10.1.0.1", " mesh=10.0.0.1:7400 pg=10.1.0.1:5432"},
    {"two", "db1,database,fra,10.0.0.1,pg=10.1.0.1,10.2.0.1,priority=5", " mesh=10.0.0.1:7400 pg=10.1.0.1:5432,10.2.0.1:5432"},
    {"each said by itself", "db1,database,fra,10.0.0.1,pg=10.1.0.1,pg=db1.example:5433", " mesh=10.0.0.1:7400 pg=10.1.0.1:5432,db1.example:5433"},
    {"in quotes, at the server's port", "db1,database,fra,10.0.0.1,pg='10.1.0.1, fd00::1',pg_port=6000", " mesh=10.0.0.1:7400 pg=10.1.0.1:6000,[fd00::1]:6000"},
    {"one for applications", "db1,database,fra,10.0.0.1,app=db1.example", " mesh=10.0.0.1:7400 pg=10.0.0.1:5432 app=db1.example:5432"},
    {"applications on the second", "db1,database,fra,10.0.0.1,pg=10.1.0.1,10.2.0.1,app=10.2.0.1", " mesh=10.0.0.1:7400 pg=10.1.0.1:5432,10.2.0.1:5432 app=10.2.0.1:5432"},
    {"an address of the mesh behind pg=", "db1,database,fra,10.0.0.1,pg=10.1.0.1:5432,10.2.0.1:7400", " mesh=10.0.0.1:7400,10.2.0.1:7400 pg=10.1.0.1:5432"},
};
// clang-format on

START_TEST(networks_as_typed)
{
    const struct network_row *row = &network_rows[_i];
    char line[1024];
    plan.out = folder;
    ck_assert_msg(plan_member_add(&plan, row->member, "", &problem), "%s", problem.fact);
    ck_assert_msg(plan_check(&plan, &problem) && make_all(&made, &plan, &problem), "%s: %s", row->name,
                  problem.fact);
    cluster_member_line(line, sizeof line, &made.cluster.members[0]);
    ck_assert_msg(strcmp(strstr(line, " mesh="), row->words) == 0, "%s: %s", row->name, line);
    make_close(&made);
}
END_TEST

// clang-format off
static const struct neighbour_row {
    const char *name, *member, *fact;
} neighbour_rows[] = {
    {"a host of its own", "db4,database,fra,10.0.0.9", NULL},
    {"another port on a host", "wit4,witness,fra,10.0.0.1:7401", NULL},
    {"its own addresses in another order", "db1,database,fra,10.0.0.9,10.0.0.1", NULL},
    {"the mesh of another", "db4,database,fra,10.0.0.9,10.0.0.2:7400", "member db2 already uses that address"},
    {"the PostgreSQL of another", "db4,database,fra,10.0.0.9,pg=10.0.0.2", "member db2 already uses that address"},
    {"applications led to another", "db4,database,fra,10.0.0.9,app=10.0.0.2", "member db2 already uses that address"},
    {"loopback", "db1,database,fra,127.0.0.1", "address 127.0.0.1:7400 is not reachable from other hosts"},
    {"loopback of PostgreSQL", "db1,database,fra,10.0.0.1,pg=127.0.0.1", "address 127.0.0.1:5432 is not reachable from other hosts"},
};
// clang-format on

START_TEST(neighbours)
{
    const struct neighbour_row *row = &neighbour_rows[_i];
    static struct plan one;
    struct cluster_member m = {0};
    plan.out = folder;
    EXPECT(members(THREE) && plan_check(&plan, &problem) && make_all(&made, &plan, &problem), row);
    plan_begin(&one);
    EXPECT(plan_member_add(&one, row->member, "", &problem) && plan_check_one(&one, &problem), row);
    snprintf(m.member.name, sizeof m.member.name, "%s", one.members[0].name);
    make_addresses(&m, &one.members[0]);
    EXPECT(address_check_peers(&made.cluster, &m, &problem) == (row->fact == NULL), row);
    EXPECT(row->fact == NULL || (strcmp(problem.fact, row->fact) == 0 && *problem.hint != '\0'), row);
    make_close(&made);
}
END_TEST

START_TEST(the_first_record)
{
    make_cluster();
    const struct record *r = &made.cluster.first;
    const char *why = "";
    ck_assert_msg(record_valid(r, &why), "%s", why);
    ck_assert_uint_eq(r->term, 1);
    ck_assert_uint_eq(r->timeline, 0);
    ck_assert_uint_eq(r->system_id, 0);
    ck_assert_int_eq(r->voters.n, 4);
    ck_assert_int_eq(r->n_databases, 3);
    ck_assert_int_eq(r->durability, DURABILITY_SYNC);
    ck_assert_int_eq(r->sync[0].n, 0);
    ck_assert_uint_eq(r->lease_ms_max, 3000);
    ck_assert_str_eq(cluster_member_name(&made.cluster, r->primary), "db2");
    ck_assert(r->primary_dir != 0);
    ck_assert_int_eq(r->voters.rule, quorum_default_rule(&r->voters));
    make_close(&made);
}
END_TEST

static void loaded_store(const char *name, struct durable *d)
{
    static uint8_t bytes[DURABLE_MAX];
    struct store store;
    char path[256];
    size_t n;
    snprintf(path, sizeof path, "%s/out/%s/state", folder, name);
    ck_assert_msg(store_open(&store, path, &problem), "%s", problem.fact);
    ck_assert_int_eq(store_load(&store, bytes, sizeof bytes, &n, &problem), STORE_GOOD);
    ck_assert(wire_get_durable(d, bytes, n));
    store_close(&store);
}

START_TEST(a_store_to_begin_with)
{
    static struct durable d;
    make_cluster();
    loaded_store("db2", &d);
    ck_assert(d.dir == made.cluster.first.primary_dir);
    ck_assert_uint_eq(d.counter, 0);
    ck_assert_uint_eq(d.lease_ms_max, 3000);
    ck_assert_mem_eq(d.decided.proposal.record.nonce, made.cluster.first.nonce, 16);
    loaded_store("db1", &d);
    ck_assert(d.dir == 0);
    ck_assert(!d.lost);
    make_close(&made);
}
END_TEST

// clang-format off
static const struct mode_row {
    const char *name;
    int mode; /* -1: must not be there */
} modes[] = {
    {"root.key", 0600},           {"db1/member.key", 0600},  {"db1/pg.pass", 0600},   {"db1/state", 0700},
    {"wit1/member.key", 0600},    {"wit1/pg.pass", -1},      {"app1/pg.pass", 0600},  {"operator/operator.key", 0600},
    {"operator/member.key", -1},  {"operator/pgmesh.conf", 0644}, {"db1/node.conf", 0644}, {"db1/cluster", 0644},
};
// clang-format on

START_TEST(secrets_are_secret)
{
    char path[256];
    struct stat st;
    umask(022);
    make_cluster();
    for (int i = 0; i < ROWS(modes); i++) {
        snprintf(path, sizeof path, "%s/out/%s", folder, modes[i].name);
        int got = stat(path, &st) == 0 ? (int)(st.st_mode & 0777) : -1;
        EXPECT_INT(got, modes[i].mode, &modes[i]);
    }
    make_close(&made);
}
END_TEST

START_TEST(two_clusters_of_one_name_are_two)
{
    struct cluster_id first;
    make_cluster();
    first = made.cluster.id;
    make_close(&made);
    ck_assert(make_all(&made, &plan, &problem));
    ck_assert_mem_ne(first.b, made.cluster.id.b, CLUSTER_ID_SIZE);
    make_close(&made);
}
END_TEST

START_TEST(a_failed_write_leaves_nothing)
{
    char blocked[128];
    make_cluster();
    ck_assert(!make_write(&made, &plan, &problem)); /* OUT is there by now */
    ck_assert_ptr_nonnull(strstr(problem.fact, "could not rename the directory"));
    snprintf(blocked, sizeof blocked, "%s.partial-%d", plan.out, (int)getpid());
    ck_assert_int_ne(access(blocked, F_OK), 0);
    make_close(&made);
}
END_TEST

START_TEST(members_from_a_file)
{
    char path[96];
    snprintf(path, sizeof path, "%s/members", folder);
    FILE *f = fopen(path, "w");
    fputs("# the databases\n  db1,database,fra,10.0.0.1:7400  \n\nwit1,witnes,lux,10.0.0.2:7400\n", f);
    fclose(f);
    ck_assert(!plan_members_file(&plan, path, &problem));
    ck_assert_int_eq(plan.n_members, 1);
    ck_assert_str_eq(plan.members[0].name, "db1");
    ck_assert_msg(strstr(problem.fact, "members:4: invalid member role \"witnes\"") != NULL, "%s", problem.fact);
}
END_TEST

/* ---- members as people save them ---- */

static unsigned drawn;

static unsigned draw(unsigned below)
{
    drawn = drawn * 1103515245u + 12345u;
    return (drawn >> 16) % below;
}

#define ONE_OF(...) \
    (((const char *const[]){__VA_ARGS__})[draw(sizeof((const char *[]){__VA_ARGS__}) / sizeof(char *))])

/* A field in quotes of either kind, or in none where it needs none. */
static void put_field(FILE *f, const char *field, char separator)
{
    const char *value = strchr(field, '=');
    unsigned how = draw(4);
    if (how == 0 && strchr(field, separator) == NULL)
        fputs(field, f);
    else if (how == 1 && value && strncmp(field, "pg.", 3) != 0)
        fprintf(f, "%.*s%s=%s\"%s\"", (int)(value - field), field, ONE_OF("", " "), ONE_OF("", " "),
                value + 1);
    else
        fprintf(f, how == 2 ? "\"%s\"" : "'%s'", field);
}

static void tell(char out[static 2048], const struct plan_member *m)
{
    FILE *f = fmemopen(out, 2048, "w");
    fprintf(f, "%s %d %s", m->name, (int)m->role, m->site);
    for (int i = 0; i < m->n_mesh; i++)
        fprintf(f, " [%s]:%d", m->mesh[i].host, (int)m->mesh[i].port);
    fprintf(f, " pg [%s]:%d", m->pg[0].host, (int)m->pg[0].port);
    for (int i = 0; i < m->n_values; i++)
        fprintf(f, " {%s}={%s}", m->values[i].name, m->values[i].value);
    fclose(f);
}

START_TEST(a_members_file_and_its_variants_mean_the_same)
{
    static const char *const rows[][8] = {
        {"db1", "database", "fra", "10.0.0.1:7400", "pg_hba=host all a,b 10.0.0.0/8 md5", "pg.work_mem=8MB",
         "lease=2s"},
        {"db2", "database", "ams", "fd00::2", "10.0.0.2", "pg=10.0.0.2:6000", "data=/srv/pg#2"},
        {"wit1", "witness", "lux", "10.0.0.3"},
    };
    static struct plan clean;
    char path[96];
    plan_begin(&clean);
    ck_assert(plan_member_add(
        &clean,
        "db1,database,fra,10.0.0.1:7400,'pg_hba=host all a,b 10.0.0.0/8 md5',pg.work_mem=8MB,lease=2s", "",
        &problem));
    ck_assert(plan_member_add(&clean, "db2,database,ams,fd00::2,10.0.0.2,pg=10.0.0.2:6000,data=/srv/pg#2", "",
                              &problem));
    ck_assert(plan_member_add(&clean, "wit1,witness,lux,10.0.0.3", "", &problem));

    drawn = (unsigned)_i;
    snprintf(path, sizeof path, "%s/members", folder);
    FILE *f = fopen(path, "w");
    const char *end = ONE_OF("\n", "\r\n", "\r");
    char separator = *ONE_OF(",", ";", "\t");
    fputs(ONE_OF("", "\xef\xbb\xbf"), f);
    for (int row = 0; row < ROWS(rows); row++) {
        fprintf(f, "%s%s", ONE_OF("", "# ours, since May", " \t", ",,,,", ";;;"), end);
        for (int i = 0; i < 8 && rows[row][i]; i++) {
            fprintf(f, "%s%s", i ? (char[]){separator, '\0'} : "", ONE_OF("", "", " ", "\u00a0"));
            put_field(f, rows[row][i], separator);
            fputs(ONE_OF("", "", " ", "\u00a0"), f);
        }
        fprintf(f, "%s%s", ONE_OF("", (char[]){separator, separator, '\0'}, "  # the first, of three"),
                row + 1 < ROWS(rows) ? end : ONE_OF("", end));
    }
    fclose(f);
    ck_assert_msg(plan_members_file(&plan, path, &problem), "seed %d: %s (%s)", _i, problem.fact,
                  problem.detail);
    ck_assert_int_eq(plan.n_members, clean.n_members);
    for (int i = 0; i < plan.n_members; i++) {
        char wanted[2048], read[2048];
        tell(wanted, &clean.members[i]);
        tell(read, &plan.members[i]);
        ck_assert_msg(strcmp(read, wanted) == 0, "seed %d: %s instead of %s", _i, read, wanted);
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("init");
    TCase *t = suite_case(suite, "init");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_loop_test(t, refused_with_a_reason, 0, ROWS(bad));
    tcase_add_loop_test(t, worth_a_notice, 0, ROWS(noticed));
    tcase_add_test(t, an_occupied_folder_is_left_alone);
    tcase_add_test(t, folders_that_the_daemons_accept);
    tcase_add_test(t, a_member_has_what_was_asked_for);
    tcase_add_loop_test(t, networks_as_typed, 0, ROWS(network_rows));
    tcase_add_loop_test(t, neighbours, 0, ROWS(neighbour_rows));
    tcase_add_test(t, the_first_record);
    tcase_add_test(t, a_store_to_begin_with);
    tcase_add_test(t, secrets_are_secret);
    tcase_add_test(t, two_clusters_of_one_name_are_two);
    tcase_add_test(t, a_failed_write_leaves_nothing);
    tcase_add_test(t, members_from_a_file);
    tcase_add_loop_test(t, a_members_file_and_its_variants_mean_the_same, 0, 200);
    return suite_run(suite);
}
