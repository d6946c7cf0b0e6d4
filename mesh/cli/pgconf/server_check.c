/* server_check.c: see server_check.h. */
#include "mesh/cli/pgconf/server_check.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/cli/common/output.h"
#include "mesh/cli/pgconf/hba.h"
#include "mesh/io/config/config_quote.h"
#include "mesh/io/config/pgconf.h"
#include "mesh/io/system/pg_install.h"

struct trial {
    char folder[32], config_path[64];
    FILE *config;
};

static enum node_answer fail_write(struct problem *p)
{
    problem_fact(p, "could not write a temporary file in /tmp: %s", strerror(errno));
    return NODE_UNKNOWN;
}

/* Starts a node.conf in a new directory.  On failure there is nothing to close. */
static bool open_trial(struct trial *t, int major, struct problem *p)
{
    char programs[FILE_PATH_SIZE] = "auto";
    if (major > 0 && pg_install_newest() > 0 && !pg_install_of(programs, "auto", major))
        return problem_fact(p,
                            "PostgreSQL %d, which the database servers run, is not installed on this "
                            "host",
                            major);

    snprintf(t->folder, sizeof t->folder, "/tmp/pgmesh-check.XXXXXX");
    t->config = NULL;
    if (mkdtemp(t->folder) != NULL) {
        snprintf(t->config_path, sizeof t->config_path, "%s/node.conf", t->folder);
        t->config = fopen(t->config_path, "we");
    }
    if (t->config == NULL) {
        fail_write(p);
        rmdir(t->folder);
        return false;
    }

    fchmod(fileno(t->config), 0600);
    fprintf(t->config, "member = any\nbin_dir = %s\n", programs);
    return true;
}

static void close_trial(struct trial *t)
{
    fclose(t->config);
    unlink(t->config_path);
    rmdir(t->folder);
}

/* PostgreSQL's user must read the rules, which can contain passwords.  Their file has a random name in a directory
 * that nobody else can list. */
static bool write_rules(struct trial *t, char *path, const char *rules)
{
    int fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0)
        return false;
    bool ok =
        file_write_all(fd, rules, strlen(rules)) && fchmod(fd, 0644) == 0 && chmod(t->folder, 0711) == 0;
    close(fd);
    config_quote_write(t->config, QUOTE_PGMESH, "pg_hba_file", path);
    return ok && fflush(t->config) == 0;
}

/* The check names the place as "PATH:LINE is ...". */
static void find_bad_rule(char rule[static HBA_RULE_SIZE], const char *rules, const char *path,
                          const char *detail)
{
    struct text_lines lines = {.next = rules, .end = rules + strlen(rules)};
    size_t n = strlen(path);
    long number = strncmp(detail, path, n) == 0 && detail[n] == ':' ? strtol(detail + n + 1, NULL, 10) : 0;
    while (hba_rule_next(&lines, rule) && lines.number != number) {
    }
}

enum node_answer server_check_rules(const char *rules, int major, char bad_rule[static HBA_RULE_SIZE],
                                    struct problem *p)
{
    struct trial t;
    char path[64];
    bad_rule[0] = '\0';
    if (!open_trial(&t, major, p))
        return NODE_UNKNOWN;
    snprintf(path, sizeof path, "%s/rules.XXXXXX", t.folder);
    enum node_answer is = write_rules(&t, path, rules) ? node_check_rules(t.config_path, p) : fail_write(p);
    if (is == NODE_BAD)
        find_bad_rule(bad_rule, rules, path, p->detail);
    if (bad_rule[0] != '\0')
        problem_detail(p, "The rule is \"%.200s\".", bad_rule);
    unlink(path);
    close_trial(&t);
    return is;
}

static bool is_passed_on(const struct pgconf_setting *s)
{
    return !config_owns(s->name) && strlen(s->value) < CONFIG_PARAMETER_SIZE &&
           strpbrk(s->value, "\r\n") == NULL;
}

/* A node.conf has room for only so many parameters, so a long file is checked in several parts. */
static enum node_answer check_part(const struct pgconf *all, int *next, struct problem *p)
{
    struct trial t;
    if (!open_trial(&t, 0, p))
        return NODE_UNKNOWN;
    for (int n = 0; *next < all->n && n < CONFIG_PARAMETERS_MAX; ++*next) {
        const struct pgconf_setting *s = &all->settings[*next];
        if (!is_passed_on(s))
            continue;
        config_quote_write(t.config, QUOTE_PGMESH, text("pg.%s", s->name), s->value);
        n++;
    }
    enum node_answer is =
        fflush(t.config) == 0 ? node_check_config(t.config_path, false, "the file", p) : fail_write(p);
    close_trial(&t);
    return is;
}

/* ---- whole files ---- */

bool server_check_is_hba(const char *file)
{
    return fnmatch("*_hba*.conf", basename(file), 0) == 0;
}

static bool is_settings(const char *file)
{
    const char *name = basename(file);
    return fnmatch("postgresql*.conf", name, 0) == 0 ||
           (fnmatch("*conf.d/*.conf", file, 0) == 0 && strcmp(name, "pg_ident.conf") != 0);
}

/* Keeps the detail and the hint. */
static void add_place(struct problem *p, const char *file, int line)
{
    struct problem bare = *p;
    problem_fact_at(p, file, line, "%s", bare.fact);
    memcpy(p->detail, bare.detail, sizeof p->detail);
    memcpy(p->hint, bare.hint, sizeof p->hint);
}

/* Returns 0 for a rule that comes from an included file. */
static int find_line(const char *file, const char *wanted)
{
    char rule[HBA_RULE_SIZE];
    size_t n = 0;
    int number = 0;
    char *bytes = file_read(file, FILE_TEXT | FILE_ANYBODYS, SIZE_MAX, &n, NULL);
    if (bytes == NULL)
        return 0;
    struct text_lines lines = {.next = bytes, .end = bytes + n};
    while (number == 0 && hba_rule_next(&lines, rule))
        number = strcmp(rule, wanted) == 0 ? lines.number : 0;
    free(bytes);
    return number;
}

static enum node_answer check_hba(const char *file, struct problem *p)
{
    char rule[HBA_RULE_SIZE];
    size_t n;
    char *bytes = hba_read(file, &n, p);
    if (bytes == NULL)
        return NODE_BAD;
    struct text_lines lines = {.next = bytes, .end = bytes + n};
    enum node_answer is = NODE_GOOD;
    while (is == NODE_GOOD && hba_rule_next(&lines, rule))
        is = hba_rule_check(rule, p) ? NODE_GOOD : NODE_BAD;
    if (is == NODE_GOOD)
        is = server_check_rules(bytes, 0, rule, p);
    if (is == NODE_BAD)
        add_place(p, file, find_line(file, rule));
    free(bytes);
    return is;
}

/* Without quotes, PostgreSQL takes only a word or a number. */
static bool needs_quotes(const char *line)
{
    const char *name = line + strspn(line, " \t"), *value = name + strcspn(name, " \t='#\n");
    value += strspn(value, " \t=");
    size_t n = *value == '\'' ? 0 : strcspn(value, " \t\r\n#");
    for (size_t i = 0; i < n; i++) {
        unsigned char c = (unsigned char)value[i];
        if (!isalnum(c) && c < 0x80 && strchr(i == 0 ? "_.+-" : "_.+-:/", c) == NULL)
            return true;
    }
    return false;
}

/* The values reach PostgreSQL in quotes, so it would not notice that the file lacks them. */
static bool check_quotes(const char *file, struct problem *p)
{
    size_t n = 0;
    char *bytes = file_read(file, FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, &n, p);
    if (bytes == NULL)
        return false;
    struct text_lines lines = {.next = bytes, .end = bytes + n};
    bool good = true;
    while (good && text_lines_next(&lines))
        good = !needs_quotes(lines.line);
    free(bytes);
    if (good)
        return true;
    problem_fact_at(p, file, lines.number, "syntax error in the value");
    return problem_hint(p, "Put the value in single quotes.");
}

/* Checks the settings that pgmesh would pass on. */
static enum node_answer check_settings(const char *file, struct problem *p)
{
    struct pgconf all = {.is_copy = true};
    bool is_parsed = pgconf_read(&all, file, p) && check_quotes(file, p);
    enum node_answer is = is_parsed ? NODE_GOOD : NODE_BAD;
    for (int next = 0; is == NODE_GOOD && next < all.n;)
        is = check_part(&all, &next, p);

    if (is_parsed && is == NODE_BAD) {
        const struct pgconf_setting *bad = NULL;
        for (int i = 0; i < all.n; i++)
            if (strstr(p->detail, text(" pg.%s = ", all.settings[i].name)) != NULL)
                bad = &all.settings[i];
        p->detail[0] = '\0'; /* it names the temporary node.conf */
        add_place(p, bad != NULL ? bad->file : file, bad != NULL ? bad->line : 0);
    }
    pgconf_close(&all);
    return is;
}

enum node_answer server_check_file(const char *file, struct problem *p)
{
    if (server_check_is_hba(file))
        return check_hba(file, p);
    return is_settings(file) ? check_settings(file, p) : NODE_GOOD;
}
