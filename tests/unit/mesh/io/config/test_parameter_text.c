/* The value in an argument of "pgmesh set" is read as it was meant, or refused. */
#include "mesh/io/config/parameter_text.h"
#include "tests/unit/support/suite.h"

static const struct row {
    const char *name, *text, *value; /* A NULL value means that the text is refused. */
} rows[] = {
    {"work_mem", "64MB", "64MB"},
    {"work_mem", "'64MB'", "64MB"},
    {"work_mem", "\t64MB\t\t# min 64kB\r\n", "64MB"},
    {"work_mem", "64MB # min 64kB", "64MB"},
    {"work_mem", " 64MB#min", "64MB"},
    {"work_mem", "\u00a064MB\u00a0", "64MB"},
    {"work_mem", " 64 MB", "64 MB"},
    {"work_mem", " 64MB # first\njit = off", NULL},
    {"jit", "off ", "off"},
    {"jit", " off;", "off"},
    {"search_path", "", ""},
    {"search_path", "''", ""},
    {"search_path", " 'app, public' ", "app, public"},
    {"search_path", " 'app, public'; # it's ours", "app, public"},
    {"search_path", "\"$user\", public", "\"$user\", public"},
    {"search_path", " 'app', 'public'", NULL},
    {"search_path", " app, public # ours", NULL},
    {"search_path", " app, public;", NULL},
    {"search_path", " ‘app’ # ours", NULL},
    {"search_path", " # none", NULL},
    {"archive_command", "'find %p -exec cp {} /a \\;'", "find %p -exec cp {} /a \\;"},
    {"cluster_name", " 'it''s \\'a\\' \\\\ \\101 # b'", "it's 'a' \\ A # b"},
    {"cluster_name", "it's # ours", "it's # ours"},
    {"pg.cluster_name", " 'a\\b' # from node.conf", "a\\b"},
    {"cluster_name", "a#1", "a#1"},
    {"cluster_name", "a #1", "a #1"},
    {"cluster_name", "'''", "'''"},
    {"log_line_prefix", "%m ", "%m "},
    {"log_line_prefix", " '%m [%p] '\t# special values", "%m [%p] "},
    {"archive_command", "'/opt/a b' %p '%f'", "'/opt/a b' %p '%f'"},
    {"archive_command", "find %p -exec cp {} /a \\;", "find %p -exec cp {} /a \\;"},
    {"archive_command", " 'cp ''%p'' /a'   # shared", "cp '%p' /a"},
    {"archive_command", " 'cp %p /a' -- shared", NULL},

    /* Versions 0.4 and 0.5 store different texts for these. */
    {"myapp.x", " a#b", NULL},
    {"myapp.x", " a;", NULL},
    {"myapp.x", " 7f3a#b", NULL},
    {"myapp.x", "7f3a;", NULL},
    {"myapp.x", "10.0.0.1; # ours", NULL},
    {"myapp.x", " inf#1", NULL},
    {"Cluster_Name", " a;", NULL},
    {"pg.application_name", " a#b", NULL},
    {"log_directory", " /logs/a#1", NULL},
    {"temp_tablespaces", " t#1", NULL},
    {"default_tablespace", " a#b", NULL},
    {"unix_socket_group", " a#b", NULL},
    {"archive_command", " /opt/push#2", NULL},

    /* No value of these parameters has the sign, so it ends the value, as in version 0.5. */
    {"log_statement", " ddl;", "ddl"},
    {"pg.log_statement", " ddl;", "ddl"},
    {"wal_compression", " pglz# saves space", "pglz"},
    {"TimeZone", " Europe/Paris;", "Europe/Paris"},
    {"search_path", " public;", "public"},
    {"shared_preload_libraries", " pg_stat_statements# for the dashboard", "pg_stat_statements"},
    {"log_directory", " /logs;", "/logs"},
    {"auto_explain.log_format", " json;", "json"},

    /* Only version 0.4 accepts these. */
    {"myapp.x", "'^\\d+$'", "^\\d+$"},
    {"myapp.x", "'it''s C:\\'", "it's C:\\"},
    {"myapp.x", "abc;", "abc;"},
    {"myapp.x", "'tis", "'tis"},
    {"myapp.x", "'a', 'b'", "'a', 'b'"},
    {"myapp.x", "‘a’", "‘a’"},
    {"pg.cluster_name", "a #1", "a #1"},

    /* These are read as in version 0.5. */
    {"myapp.x", "1st #2", "1st"},
    {"myapp.x", " a #b", "a"},
    {"myapp.x", " a ;", "a"},
    {"myapp.x", "'a'; # b", "a"},
    {"myapp.x", " '^\\d+$'", "^d+$"},
    {"myapp.x", "-1;", "-1"},
    {"myapp.x", " 1.5min;", "1.5min"},
};

START_TEST(value_is_read_or_refused)
{
    char value[PGCONF_VALUE_SIZE], argument[256];
    const struct row *row = &rows[_i];
    snprintf(argument, sizeof argument, "%s=%s", row->name, row->text);
    const char *why = parameter_text_read(value, row->name, argument);
    ck_assert_pstr_eq(why == NULL ? value : NULL, row->value);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("parameter_text");
    tcase_add_loop_test(suite_case(suite, "values"), value_is_read_or_refused, 0, ROWS(rows));
    return suite_run(suite);
}
