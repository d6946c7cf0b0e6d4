/* node.conf: what is read, what is refused, how it is told, and that help and sample come from the same table. */
#define _GNU_SOURCE
#include "mesh/io/cluster/cluster.h"
#include "mesh/io/config/config.h"
#include "mesh/io/cluster/folder.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"
#include "tests/unit/support/core_defaults.h"

static struct config config;
static struct problem problem;

static bool parse(const char *text)
{
    memset(&problem, 0, sizeof problem);
    return config_parse(text, strlen(text), "/etc/pgmesh/node.conf", &config, &problem);
}

/* ---- refused ----------------------------------------------------------------------------------------------------- */

static const struct refused_row {
    const char *name, *text, *fact, *hint;
} refused_rows[] = {
    {"empty", "", "\"member\" is not set", "member = "},
    {"an unknown option, nearly right", "member = a\nleese = 600ms\n", ":2: unknown option \"leese\"",
     "Did you mean \"lease\"?"},
    {"an unknown option, nothing like it", "member = a\nfrobnicate = 1\n", "unknown option", "--help"},
    {"capitals are another name", "Member = a\n", "unknown option \"Member\"", "\"member\""},
    {"an option twice", "member = a\nlease = 1s\n\nlease = 2s\n", ":4: \"lease\" is set twice", ""},
    {"no equals sign", "member a\n", "syntax error", "key = value"},
    {"no name", "= a\n", "syntax error", ""},
    {"a number that is a word", "member = a\npg_port = many\n", "\"pg_port\" cannot be \"many\"",
     "from 1 to 65535"},
    {"a number out of range", "member = a\npg_port = 65536\n", "\"pg_port\" cannot be", "from 1 to 65535"},
    {"a number with a sign", "member = a\npg_port = -1\n", "\"pg_port\" cannot be", ""},
    {"a number with a tail", "member = a\npriority = 10x\n", "\"priority\" cannot be", ""},
    {"a time without a unit", "member = a\nlease = 600\n", "\"lease\" cannot be \"600\"",
     "unit (ms, s, min, h, d)"},
    {"a time with an unknown unit", "member = a\nlease = 1h\n", "\"lease\" cannot be", ""},
    {"a time that is too short", "member = a\nlease = 10ms\n", "\"lease\" cannot be", "from 200ms"},
    {"a time in another notation", "member = a\nlease = 0x1s\n", "\"lease\" cannot be", ""},
    {"a switch that is neither", "member = a\ncandidate = maybe\n", "\"candidate\" cannot be", "on or off"},
    {"a choice that is none", "member = a\non_crash = panic\n", "\"on_crash\" cannot be",
     "auto|failover|restart"},
    {"a beginning of a choice", "member = a\non_crash = fail\n", "\"on_crash\" cannot be", ""},
    {"an empty choice", "member = a\non_crash =\n", "\"on_crash\" cannot be", ""},
    {"two choices", "member = a\non_crash = failover|restart\n", "\"on_crash\" cannot be", ""},
    {"a name with a capital", "member = DB1\n", "\"member\" cannot be \"DB1\"", "lower-case letter"},
    {"an empty name", "member =\n", "\"member\" cannot be", ""},
    {"a quote that stays open", "member = 'a\n", "closing quote is missing", ""},
    {"a tail after a quote", "member = 'a' b\n", "unexpected text after the closing quote", ""},
    {"an address by name", "member = a\nlisten = localhost:1\n", "\"listen\" cannot be", "numeric"},
    {"an address without a port", "member = a\nlisten = 127.0.0.1\n", "\"listen\" cannot be", ""},
    {"a delay of hosts for ever", "member = a\nhosts_delay = 1h\n", "\"hosts_delay\" cannot be", "to 1min"},
    {"no room for hosts", "member = a\nrelay_hosts = 0\n", "\"relay_hosts\" cannot be", "from 16"},
    {"too many addresses", "member = a\nlisten = 1.1.1.1:1,1.1.1.2:1,1.1.1.3:1,1.1.1.4:1,1.1.1.5:1\n",
     "\"listen\" cannot be", ""},
    {"an empty pg_hba line", "member = a\npg_hba =\n", "\"pg_hba\" cannot be", ""},
    {"a restore out of nothing", "member = a\nbootstrap = restore\nrestore_to = latest\n",
     "\"bootstrap = restore\" requires \"restore_from\"", "base backup"},
    {"a restore to no time", "member = a\nbootstrap = restore\nrestore_from = /backup\n",
     "requires \"restore_to\"", "latest"},
    {"a restore to a time anywhere",
     "member = a\nbootstrap = restore\nrestore_from = /backup\nrestore_to = '2026-11-21 18:04:00'\n",
     "restore_to: \"2026-11-21 18:04:00\" has no time zone", "+00"},
    {"certificates checked by nobody's word", "member = a\npg_tls = verify-full\n",
     "\"pg_tls = verify-full\" requires \"pg_tls_ca\"", "CA certificates"},
    {"authorities, and nothing is checked", "member = a\npg_tls_ca = ca.crt\n",
     "\"pg_tls_ca\" requires \"pg_tls = verify-full\"", "Otherwise no certificate"},
    {"a certificate without its key", "member = a\npg_tls = verify-full\npg_tls_ca = ca.crt\npg_tls_cert = a.crt\n",
     "\"pg_tls_cert\" requires \"pg_tls_key\"", "set together"},
    {"a key without its certificate", "member = a\npg_tls = verify-full\npg_tls_ca = ca.crt\npg_tls_key = a.key\n",
     "\"pg_tls_key\" requires \"pg_tls_cert\"", ""},
    {"half a way to check", "member = a\npg_tls = verify-ca\npg_tls_ca = ca.crt\n", "\"pg_tls\" cannot be", "prefer|verify-full"},
    {"a parameter twice", "member = a\npg.work_mem = 1MB\npg.Work_Mem = 2MB\n",
     ":3: \"pg.Work_Mem\" is set twice", ""},
    {"a parameter without a name", "member = a\npg. = 1\n", "cannot be", ""},
    {"a parameter that is no word", "member = a\npg.a;b = 1\n", "cannot be", ""},
    {"a lease that fencing eats up", "member = a\nlease = 600ms\nfence = 500ms\n", "\"lease\" is too short",
     "Raise lease"},
    {"too many confirming standbys", "member = a\nsync_standbys = 9\n", "\"sync_standbys\" cannot be",
     "from 1 to 8"},
};

START_TEST(refused)
{
    const struct refused_row *row = &refused_rows[_i];
    EXPECT(!parse(row->text), row);
    ck_assert_msg(strstr(problem.fact, row->fact) != NULL, "row \"%s\": the fact is \"%s\"", row->name,
                  problem.fact);
    ck_assert_msg(strstr(problem.hint, row->hint) != NULL, "row \"%s\": the hint is \"%s\"", row->name,
                  problem.hint);
    EXPECT(strstr(problem.fact, "/etc/pgmesh/node.conf") != NULL, row);
}
END_TEST

/* ---- read ---------------------------------------------------------------------------------------------------------- */

static const struct time_row {
    const char *name, *text;
    uint32_t ms;
} time_rows[] = {
    {"milliseconds", "750ms", 750},
    {"seconds", "2s", 2000},
    {"minutes", "1min", 60000},
    {"a fraction", "1.5s", 1500},
    {"a blank before the unit", "2 s", 2000},
    {"quoted", "'700ms'", 700},
    {"with a comment", "2s # long", 2000},
};

START_TEST(times)
{
    const struct time_row *row = &time_rows[_i];
    char text[128];
    snprintf(text, sizeof text, "member = a\nlease = %s\n", row->text);
    ck_assert_msg(parse(text), "row \"%s\": %s", row->name, problem.fact);
    EXPECT_INT(config.core.lease_ms, row->ms, row);
}
END_TEST

START_TEST(the_defaults_are_those_of_the_table)
{
    ck_assert(parse("member = db1"));
    ck_assert_str_eq(config.member, "db1");
    ck_assert_str_eq(config.cluster_file, "/etc/pgmesh/cluster");
    ck_assert_str_eq(config.control_socket, "/etc/pgmesh/state/control.sock");
    ck_assert_str_eq(config.bin_dir, "auto");
    ck_assert_str_eq(config.data_dir, "");
    ck_assert_str_eq(config.cgroup, "auto");
    ck_assert_int_eq(config.pg_port, 5432);
    ck_assert_int_eq(config.n_listen, 0);
    ck_assert(config.realtime);
    ck_assert_int_eq(config.bootstrap, CONFIG_BOOTSTRAP_INITDB);
    ck_assert_int_eq(config.log_level, CONFIG_LOG_INFO);
}
END_TEST

/* Two places know the core's defaults; they must say the same. */
START_TEST(the_core_has_the_same_defaults)
{
    struct core_settings core;
    core_settings_default(&core);
    config_default(&config);
    const struct {
        const char *name;
        long long table, own;
    } rows[] = {
        {"lease", config.core.lease_ms, core.lease_ms},
        {"fence", config.core.fence_ms, core.fence_ms},
        {"boot_grace", config.core.boot_grace_ms, core.boot_grace_ms},
        {"unfenced_max", config.core.unfenced_max_ms, core.unfenced_max_ms},
        {"stagger", config.core.stagger_ms, core.stagger_ms},
        {"seal_wait", config.core.seal_wait_ms, core.seal_wait_ms},
        {"promote_timeout", config.core.promote_timeout_ms, core.promote_timeout_ms},
        {"start_timeout", config.core.start_timeout_ms, core.start_timeout_ms},
        {"answer_timeout", config.core.answer_timeout_ms, core.answer_timeout_ms},
        {"standby_timeout", config.core.standby_timeout_ms, core.standby_timeout_ms},
        {"switchover_timeout", config.core.switchover_timeout_ms, core.switchover_timeout_ms},
        {"sync_standbys", config.core.sync_standbys, core.sync_standbys},
        {"priority", config.core.priority, core.priority},
        {"candidate", config.core.candidate, core.candidate},
        {"confirms", config.core.confirms, core.confirms},
        {"readers", config.core.readers, core.readers},
        {"delay", config.core.delay_ms, core.delay_ms},
        {"observe_only", config.core.observe_only, core.observe_only},
        {"on_crash", config.core.on_crash, core.on_crash},
    };
    for (int i = 0; i < ROWS(rows); i++)
        EXPECT_INT(rows[i].table, rows[i].own, &rows[i]);
}
END_TEST

START_TEST(comments_quotes_and_line_ends)
{
    ck_assert_msg(parse("# a comment\n\n  member=db1 # trailing\r\n"
                        "data_dir = '/srv/pg data/it''s'\n"
                        "key_file = /run/secrets/key\n"
                        "candidate = no\n"),
                  "%s", problem.fact);
    ck_assert_str_eq(config.member, "db1");
    ck_assert_str_eq(config.key_file, "/run/secrets/key");
    ck_assert(!config.core.candidate);
    ck_assert_str_eq(config.data_dir, "/srv/pg data/it's");
}
END_TEST

/* Double quotes around all of a value; elsewhere they belong to it. */
START_TEST(double_quotes_are_quotes)
{
    ck_assert_msg(parse("member = \"db1\" # first\r\ndata_dir = \"/srv/pg#2/orders\"\n"
                        "pg.work_mem = \"64MB\"\npg.search_path = \"Sales\"\npg.log_line_prefix = \"%m\" %u\n"
                        "pg_hba = \"host all all 10.0.0.0/8 scram-sha-256\"\n"),
                  "%s", problem.fact);
    ck_assert_str_eq(config.member, "db1");
    ck_assert_str_eq(config.data_dir, "/srv/pg#2/orders");
    ck_assert_str_eq(config.parameters[0].value, "64MB");
    ck_assert_str_eq(config.parameters[1].value, "\"Sales\"");
    ck_assert_str_eq(config.parameters[2].value, "\"%m\" %u");
    ck_assert_str_eq(config.hba[0], "host all all 10.0.0.0/8 scram-sha-256");
}
END_TEST

/* What a shell would have made of it, or what came with a blank from a web page: refused, unless it lies there already. */
START_TEST(a_data_directory_never_moves)
{
    static const struct {
        const char *name, *line, *there, *data_dir, *fact;
    } rows[] = {
        {"quoted", "data_dir = \"/srv/pg\"\n", NULL, "/srv/pg", NULL},
        {"quoted, and in use", "data_dir = \"/srv/pg\"\n", "\"", "%s/\"/srv/pg\"", NULL},
        {"quoted, and being copied", "data_dir = \"data\"\n", "\"data\".pass", "%s/\"data\"", NULL},
        {"home", "data_dir = ~/pg\n", NULL, NULL, "cannot begin with ~"},
        {"home, and in use", "data_dir = ~/pg\n", "~", "%s/~/pg", NULL},
        {"a variable", "data_dir = \"$HOME/pg\"\n", NULL, NULL, "cannot begin with $"},
        {"a no-break space", "data_dir = \u00a0/srv/pg\n", NULL, NULL, "cannot begin with a no-break space"},
        {"one at the end", "data_dir = /srv/pg\u00a0\n", NULL, NULL, "contains a no-break space"},
        {"the same, and in use", "data_dir = pg\u00a0\n", "pg\u00a0", "%s/pg\u00a0", NULL},
        {"in the name of a folder that is there", "data_dir = 東\u3000京/pg\n", "東\u3000京", "%s/東\u3000京/pg", NULL},
        {"of one that is not", "data_dir = 東\u3000京/pg\n", NULL, NULL, "contains an ideographic space"},
        {"what a page puts behind a slash", "data_dir = /srv/\u200bpg\n", NULL, NULL, "contains a zero-width space"},
        {"what Windows puts before a path", "data_dir = \u202a/srv/pg\n", NULL, NULL, "cannot begin with an invisible"},
        {"a word processor's quotes", "data_dir = “/srv/pg”\n", NULL, "/srv/pg", NULL},
        {"the same, and in use", "data_dir = “/srv/pg”\n", "“", "%s/“/srv/pg”", NULL},
        {"half a quote", "data_dir = \"/srv/pg\n", NULL, NULL, "cannot begin with a double quote"},
    };
    for (int i = 0; i < ROWS(rows); i++) {
        char text[200], path[200], wanted[200];
        snprintf(text, sizeof text, "member = a\n%s", rows[i].line);
        snprintf(path, sizeof path, "%s/node.conf", scratch);
        if (rows[i].there)
            scratch_text(rows[i].there, "");
        memset(&problem, 0, sizeof problem);
        bool good = config_parse(text, strlen(text), path, &config, &problem);
        EXPECT(good == (rows[i].fact == NULL), &rows[i]);
        if (rows[i].fact)
            EXPECT(strstr(problem.fact, rows[i].fact) != NULL, &rows[i]);
        else
            snprintf(wanted, sizeof wanted, rows[i].data_dir, scratch);
        if (rows[i].fact == NULL)
            EXPECT_TEXT(config.data_dir, wanted, &rows[i]);
        if (rows[i].there)
            unlink(scratch_path(rows[i].there));
    }
}
END_TEST

START_TEST(a_no_break_space_is_named)
{
    static const char *const lines[] = {"member\u00a0= db1\n", "member =\u00a0db1\n", "\u00a0member = db1\n",
                                        "member =\u202fdb1\n"};
    for (int i = 0; i < ROWS(lines); i++) {
        memset(&problem, 0, sizeof problem);
        ck_assert(!config_parse(lines[i], strlen(lines[i]), "node.conf", &config, &problem));
        ck_assert_ptr_nonnull(strstr(problem.hint, "no-break space"));
    }
}
END_TEST

/* As Notepad and PowerShell save them. */
START_TEST(files_from_windows)
{
    static const char plain[] = "\xef\xbb\xbf# db1\r\nmember = db1\r\n", wide[] = "\xff\xfem\0e\0";
    scratch_write("node.conf", plain, sizeof plain - 1, 0644);
    ck_assert_msg(config_load(scratch_path("node.conf"), &config, &problem), "%s", problem.fact);
    ck_assert_str_eq(config.member, "db1");
    scratch_write("node.conf", wide, sizeof wide - 1, 0644);
    ck_assert(!config_load(scratch_path("node.conf"), &config, &problem));
    ck_assert_ptr_nonnull(strstr(problem.fact, "is in UTF-16"));
    scratch_write("node.conf", wide + 2, sizeof wide - 3, 0644);
    ck_assert(!config_load(scratch_path("node.conf"), &config, &problem));
    ck_assert_ptr_nonnull(strstr(problem.fact, "is in UTF-16"));
}
END_TEST

START_TEST(lists_are_kept_in_order)
{
    ck_assert_msg(
        parse(
            "member = db1\nlisten = 10.0.0.1:7400,[fd00::1]:7401\n"
            "pg_hba = 'host all all 10.0.0.0/8 scram-sha-256'\npg_hba = 'local all all peer'\n"
            "pg.shared_buffers = 1GB\npg.archive_command = 'cp %p ''/a b/%f'''\nwatchdog = /dev/watchdog\n"),
        "%s", problem.fact);
    ck_assert_int_eq(config.n_listen, 2);
    ck_assert_str_eq(config.listen[1].host, "fd00::1");
    ck_assert_int_eq(config.listen[1].port, 7401);
    ck_assert_int_eq(config.n_hba, 2);
    ck_assert_str_eq(config.hba[1], "local all all peer");
    ck_assert_int_eq(config.n_parameters, 2);
    ck_assert_str_eq(config.parameters[0].name, "shared_buffers");
    ck_assert_str_eq(config.parameters[1].value, "cp %p '/a b/%f'");
    ck_assert_str_eq(config.watchdog, "/dev/watchdog");
}
END_TEST

START_TEST(a_profile_chooses_what_no_line_says)
{
    ck_assert_msg(parse("member = a\n"), "%s", problem.fact);
    ck_assert_int_eq(config.profile, CONFIG_PROFILE_STANDARD);
    ck_assert_int_eq(config.core.lease_ms, 600);
    ck_assert_msg(parse("lease = 900ms\nmember = a\nprofile = relaxed\nanswer_timeout = 4s\n"), "%s",
                  problem.fact);
    ck_assert_int_eq(config.core.lease_ms, 900);
    ck_assert_int_eq(config.core.answer_timeout_ms, 4000);
    ck_assert_int_eq(config.core.standby_timeout_ms, 5000);
    ck_assert_msg(parse("member = a\nprofile = observe-only\n"), "%s", problem.fact);
    ck_assert(config.core.observe_only);
    ck_assert_int_eq(config.core.lease_ms, 600);
    ck_assert_msg(parse("member = a\nprofile = strict\n"), "%s", problem.fact);
    ck_assert_int_eq(config.core.answer_timeout_ms, 2000);
    ck_assert(!config.core.observe_only);
    /* Each can be carried out: names and values are those of the table. */
    ck_assert_msg(parse("member = a\nprofile = relaxed\n"), "%s", problem.fact);
    ck_assert_int_eq(config.core.lease_ms, 2000);
    ck_assert_msg(parse("member = a\nprofile = quick\n"), "%s", problem.fact);
    ck_assert_int_eq(config.core.lease_ms, 300);
    ck_assert_int_eq(config.core.fence_ms, 50);
    ck_assert(!parse("member = a\nprofile = brave\n"));
    ck_assert_ptr_nonnull(strstr(problem.hint, "observe-only"));
}
END_TEST

START_TEST(a_sample_reads_as_the_defaults)
{
    const struct config_value set[] = {{"member", "db1"}, {"data_dir", "/it's here"}, {"pg_hba", "a b"},
                                       {"pg_hba", "c#d"}, {"pg.work_mem", "4MB"},     {"lease", "700ms"}};
    char *text = NULL;
    size_t n = 0;
    FILE *f = open_memstream(&text, &n);
    config_print_sample(f, set, ROWS(set));
    fclose(f);
    ck_assert_msg(parse(text), "%s", problem.fact);
    ck_assert_str_eq(config.data_dir, "/it's here");
    ck_assert_str_eq(config.hba[1], "c#d");
    ck_assert_str_eq(config.parameters[0].value, "4MB");
    ck_assert_int_eq(config.core.lease_ms, 700);
    /* Each option stands there, and at its default when uncommented. */
    for (size_t i = 0; i < config_options_n; i++) {
        char line[80];
        const struct config_option *o = &config_options[i];
        snprintf(line, sizeof line, "%s%s", o->name, o->type == CONFIG_PARAMETERS ? "" : " = ");
        ck_assert_msg(strstr(text, line) != NULL, "option %s", o->name);
    }
    free(text);
}
END_TEST

START_TEST(help_names_every_option)
{
    char *text = NULL;
    size_t n = 0;
    FILE *f = open_memstream(&text, &n);
    config_print_help(f);
    fclose(f);
    for (size_t i = 0; i < config_options_n; i++) {
        ck_assert_msg(strstr(text, config_options[i].name) != NULL, "option %s", config_options[i].name);
        ck_assert_msg(strstr(text, config_options[i].help) != NULL, "option %s", config_options[i].name);
    }
    free(text);
}
END_TEST

START_TEST(all_defaults_are_legal_values)
{
    char text[512];
    for (size_t i = 0; i < config_options_n; i++) {
        const struct config_option *o = &config_options[i];
        if (o->fallback == NULL || o->type == CONFIG_HBA || o->type == CONFIG_PARAMETERS)
            continue;
        snprintf(text, sizeof text, "member = a\n%s = '%s'\n", o->name, o->fallback);
        ck_assert_msg(parse(text), "option %s: %s", o->name, problem.fact);
    }
}
END_TEST

/* ---- files --------------------------------------------------------------------------------------------------------- */

static bool load(const char *name)
{
    memset(&problem, 0, sizeof problem);
    return config_load(scratch_path(name), &config, &problem);
}

START_TEST(a_file_is_read_with_its_folder)
{
    scratch_text("node.conf", "member = db1\n");
    ck_assert_msg(load("node.conf"), "%s", problem.fact);
    ck_assert_str_eq(config.folder, scratch);
    ck_assert_str_eq(config.key_file, scratch_path("member.key"));
}
END_TEST

START_TEST(an_inherited_option_can_be_appended_again)
{
    ck_assert(parse("member = a\nhook = /a\nvirtual_address = 10.0.0.1\nhook = /b\nvirtual_address = none\n"));
    ck_assert_str_eq(config.hook, "/b");
    ck_assert_str_eq(config.virtual_address, "none");
}
END_TEST

START_TEST(suspicious_files_are_refused)
{
    static char huge[FILE_TEXT_MAX + 1];
    ck_assert(!load("missing"));
    ck_assert_ptr_nonnull(strstr(problem.fact, "No such file"));
    scratch_write("open", "member = a\n", 11, 0666);
    ck_assert(!load("open"));
    ck_assert_ptr_nonnull(strstr(problem.fact, "writable by all users"));
    scratch_write("nul", "member = a\0\n", 12, 0644);
    ck_assert(!load("nul"));
    ck_assert_ptr_nonnull(strstr(problem.fact, "NUL"));
    memset(huge, '\n', sizeof huge);
    scratch_write("huge", huge, sizeof huge, 0644);
    ck_assert(!load("huge"));
    ck_assert_ptr_nonnull(strstr(problem.fact, "too large"));
    ck_assert_int_eq(mkdir(scratch_path("folder"), 0755), 0);
    ck_assert(!load("folder"));
    ck_assert_ptr_nonnull(strstr(problem.fact, "not a regular file"));
    ck_assert_int_eq(mkfifo(scratch_path("pipe"), 0600), 0);
    ck_assert(!load("pipe")); /* and does not wait for a writer */
    scratch_text("itself", "member = a\n");
    ck_assert(load("itself"));
    ck_assert_int_eq(symlink("itself", scratch_path("link")), 0);
    ck_assert(!load("link"));
    ck_assert_ptr_nonnull(strstr(problem.fact, "symbolic link"));
    if (geteuid() == 0) {
        scratch_text("foreign", "member = a\n");
        ck_assert_int_eq(chown(scratch_path("foreign"), 12345, 12345), 0);
        ck_assert(!load("foreign"));
        ck_assert_ptr_nonnull(strstr(problem.fact, "is owned by another user"));
    }
}
END_TEST

START_TEST(the_roster_is_asked)
{
    static struct cluster cluster = {.name = "orders", .n = 2, .first = {.lease_ms_max = 3000}};
    cluster.members[0] = (struct cluster_member){
        .member = {.id = 1, .name = "db1", .role = ROLE_DATABASE}, .n_mesh = 1, .n_pg = 1};
    cluster.members[1] =
        (struct cluster_member){.member = {.id = 2, .name = "wit1", .role = ROLE_WITNESS}, .n_mesh = 1};
    ck_assert(parse("member = db9\n"));
    ck_assert(!config_check_cluster(&config, &cluster, &problem));
    ck_assert_ptr_nonnull(strstr(problem.fact, "\"db9\" is not a member of cluster \"orders\""));
    ck_assert(parse("member = db1\n"));
    ck_assert(!config_check_cluster(&config, &cluster, &problem));
    ck_assert_ptr_nonnull(strstr(problem.fact, "\"data_dir\" is not set"));
    ck_assert(parse("member = wit1\n"));
    ck_assert(config_check_cluster(&config, &cluster, &problem));
    ck_assert(parse("member = wit1\nlease = 4s\n"));
    ck_assert(!config_check_cluster(&config, &cluster, &problem));
    ck_assert_ptr_nonnull(strstr(problem.fact, "longer than the cluster allows"));
}
END_TEST

static const struct initdb_row {
    const char *name, *options;
    bool good;
} initdb_rows[] = {{"none", "", true},
                   {"a locale and a segment size", "--locale=de_DE.UTF-8  --wal-segsize=64", true},
                   {"ICU", "--locale-provider=icu --icu-locale=de-DE --encoding=UTF8", true},
                   {"no checksums", "--no-data-checksums", true},
                   {"no value", "--locale=", false},
                   {"a value apart", "--locale de_DE.UTF-8", false},
                   {"a short one", "-E UTF8", false},
                   {"the folder for WAL, which has an option of its own", "--waldir=/srv/wal", false},
                   {"what pgmesh sets", "--username=me", false},
                   {"what only begins like one", "--data-checksumsX", false}};

START_TEST(options_of_initdb)
{
    const struct initdb_row *row = &initdb_rows[_i];
    config_default(&config);
    snprintf(config.initdb_options, sizeof config.initdb_options, "%s", row->options);
    EXPECT_INT(config_check_initdb(&config, &problem), row->good, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("config");
    TCase *tcase = suite_case(suite, "config");
    tcase_add_checked_fixture(tcase, scratch_open, scratch_close);
    tcase_add_loop_test(tcase, refused, 0, ROWS(refused_rows));
    tcase_add_loop_test(tcase, times, 0, ROWS(time_rows));
    tcase_add_test(tcase, the_defaults_are_those_of_the_table);
    tcase_add_test(tcase, a_no_break_space_is_named);
    tcase_add_test(tcase, the_core_has_the_same_defaults);
    tcase_add_test(tcase, comments_quotes_and_line_ends);
    tcase_add_test(tcase, double_quotes_are_quotes);
    tcase_add_test(tcase, a_data_directory_never_moves);
    tcase_add_test(tcase, files_from_windows);
    tcase_add_test(tcase, lists_are_kept_in_order);
    tcase_add_test(tcase, a_profile_chooses_what_no_line_says);
    tcase_add_test(tcase, a_sample_reads_as_the_defaults);
    tcase_add_test(tcase, help_names_every_option);
    tcase_add_test(tcase, all_defaults_are_legal_values);
    tcase_add_test(tcase, a_file_is_read_with_its_folder);
    tcase_add_test(tcase, an_inherited_option_can_be_appended_again);
    tcase_add_test(tcase, suspicious_files_are_refused);
    tcase_add_test(tcase, the_roster_is_asked);
    tcase_add_loop_test(tcase, options_of_initdb, 0, ROWS(initdb_rows));
    return suite_run(suite);
}
