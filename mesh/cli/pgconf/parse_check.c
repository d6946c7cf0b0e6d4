/* parse_check.c: see parse_check.h. */
#include "mesh/cli/pgconf/parse_check.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/cli/pgconf/hba.h"
#include "mesh/cli/pgconf/server_check.h"

bool parse_check_is_hba(const char *file)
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
    char *text = file_read(file, FILE_TEXT | FILE_ANYBODYS, SIZE_MAX, &n, NULL);
    if (text == NULL)
        return 0;
    struct text_lines lines = {.next = text, .end = text + n};
    while (number == 0 && hba_rule_next(&lines, rule))
        number = strcmp(rule, wanted) == 0 ? lines.number : 0;
    free(text);
    return number;
}

static enum node_answer check_hba(const char *file, struct problem *p)
{
    char rule[HBA_RULE_SIZE];
    size_t n;
    char *text = hba_read(file, &n, p);
    if (text == NULL)
        return NODE_BAD;
    struct text_lines lines = {.next = text, .end = text + n};
    enum node_answer is = NODE_GOOD;
    while (is == NODE_GOOD && hba_rule_next(&lines, rule))
        is = hba_rule_check(rule, p) ? NODE_GOOD : NODE_BAD;
    if (is == NODE_GOOD)
        is = server_check_rules(text, 0, rule, p);
    if (is == NODE_BAD)
        add_place(p, file, find_line(file, rule));
    free(text);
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
    char *text = file_read(file, FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, &n, p);
    if (text == NULL)
        return false;
    struct text_lines lines = {.next = text, .end = text + n};
    bool good = true;
    while (good && text_lines_next(&lines))
        good = !needs_quotes(lines.line);
    free(text);
    if (good)
        return true;
    problem_fact_at(p, file, lines.number, "syntax error in the value");
    return problem_hint(p, "Put the value in single quotes.");
}

static enum node_answer check_settings(const char *file, struct problem *p)
{
    struct pgconf all = {.is_copy = true};
    const struct pgconf_setting *bad;
    bool is_parsed = pgconf_read(&all, file, p) && check_quotes(file, p);
    enum node_answer is = is_parsed ? server_check_settings(&all, &bad, p) : NODE_BAD;
    if (is_parsed && is == NODE_BAD) {
        p->detail[0] = '\0'; /* it names the temporary node.conf */
        add_place(p, bad != NULL ? bad->file : file, bad != NULL ? bad->line : 0);
    }
    pgconf_close(&all);
    return is;
}

enum node_answer parse_check_file(const char *file, struct problem *p)
{
    if (parse_check_is_hba(file))
        return check_hba(file, p);
    return is_settings(file) ? check_settings(file, p) : NODE_GOOD;
}
