/* server_check.c: see server_check.h. */
#include "mesh/cli/pgconf/server_check.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/cli/common/output.h"
#include "mesh/io/config/config_quote.h"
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

enum node_answer server_check_settings(const struct pgconf *all, const struct pgconf_setting **bad,
                                       struct problem *p)
{
    enum node_answer is = NODE_GOOD;
    for (int next = 0; is == NODE_GOOD && next < all->n;)
        is = check_part(all, &next, p);
    *bad = NULL;
    for (int i = 0; is == NODE_BAD && i < all->n; i++)
        if (strstr(p->detail, text(" pg.%s = ", all->settings[i].name)) != NULL)
            *bad = &all->settings[i];
    return is;
}
