#include "mesh/io/backup/backup_schedule.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/io/util/text.h"
#include "mesh/io/util/units.h"
#include "mesh/wire/wire_text.h"

#define PREFIX     "pgmesh.backup_"
#define SUFFIX     "_command"
#define TEST       " #test="
#define USE_SCRIPT "Put the command in a script on every database server, and schedule that script."

enum { EVERY_MAX_DAYS = 366, TEST_RATE_MB = 16, TEST_RATE_MAX_MB = 10240 };

bool backup_schedule_set_name(struct backup_schedule *s, const char *name, struct problem *err)
{
    size_t n = strlen(name);
    if (n == 0 || n >= sizeof s->name || strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_") != n) {
        problem_fact(err, "invalid schedule name \"%s\"", name);
        return problem_detail(err, "A name has at most %d lowercase letters, digits and underscores.",
                              NAME_SIZE - 1);
    }
    memcpy(s->name, name, n + 1);
    s->id = text_hash(TEXT_HASH_START, name);
    return true;
}

bool backup_schedule_set_times(struct backup_schedule *s, bool every, const char *when, struct problem *err)
{
    long long ms = every ? units_ms(when, 0) : 0;
    if (strlen(when) >= sizeof s->when)
        return problem_fact(err, "\"%s\" is longer than %d bytes", when, BACKUP_WHEN_SIZE - 1);
    if (every && (ms < QUANTITY_S || ms > (long long)EVERY_MAX_DAYS * QUANTITY_D)) {
        problem_fact(err, "invalid interval \"%s\"", when);
        return problem_hint(err, "Specify an interval between 1s and %dd, such as 6h.", EVERY_MAX_DAYS);
    }
    snprintf(s->when, sizeof s->when, "%s", when);
    /* A crontab may separate its fields with tabs, which a parameter cannot contain. */
    for (char *tab = strchr(s->when, '\t'); tab != NULL; tab = strchr(tab, '\t'))
        *tab = ' ';
    s->every_s = (uint32_t)(ms / QUANTITY_S);
    return every || cron_parse(&s->cron, s->when, err);
}

bool backup_schedule_set_command(struct backup_schedule *s, const char *command, struct problem *err)
{
    size_t n = strlen(command);
    if (strspn(command, " ") == n)
        return problem_fact(err, "the backup command is empty");
    if (n >= sizeof s->command || !wire_text_valid(command, n) || strstr(command, TEST) != NULL) {
        problem_fact(err, "the backup command is too long, or is not a single line of text");
        return problem_hint(err, USE_SCRIPT);
    }
    memcpy(s->command, command, n + 1);
    s->tool = backup_command_inspect(command);
    return true;
}

bool backup_schedule_set_test(struct backup_schedule *s, const char *when, const char *rate, const char *from,
                              struct problem *err)
{
    struct backup_schedule times;
    long long bytes = rate != NULL ? units_bytes(rate, 1 << 20) : TEST_RATE_MB << 20;
    size_t n = from != NULL ? strlen(from) : 0;
    if (bytes < 1 << 20 || bytes >> 20 > TEST_RATE_MAX_MB)
        return problem_fact(err, "the rate of a test restore must be between 1MB and %dMB", TEST_RATE_MAX_MB);
    if (n > 0 && (n >= sizeof s->test_from || !wire_text_valid(from, n) || !strstr(from, "%d")))
        return problem_fact(err, "--test-from must be one line with a command that restores into %%d");
    if (!backup_schedule_set_times(&times, true, when, err))
        return false;
    memcpy(s->test_when, times.when, sizeof s->test_when);
    s->test_rate = (uint32_t)(bytes >> 20);
    snprintf(s->test_from, sizeof s->test_from, "%s", n > 0 ? from : "");
    return true;
}

struct backup_schedule backup_schedule_derive_test(const struct backup_schedule *s)
{
    struct backup_schedule test = *s;
    test.valid = s->valid && backup_schedule_set_times(&test, true, s->test_when, NULL);
    test.on_standby = true;
    test.extra_at = s->since; /* The first backup is tested as soon as it exists. */
    return test;
}

bool backup_schedule_write(const struct backup_schedule *s, struct config_parameter *out, struct problem *err)
{
    snprintf(out->name, sizeof out->name, PREFIX "%s" SUFFIX, s->name);
    uint64_t now = s->extra_at == s->since && s->since != 0 ? 1 : s->extra_at;
    int n = snprintf(out->value, sizeof out->value, "%s=%s;on=%s;since=%llu;now=%llu;run=%s",
                     s->every_s ? "every" : "cron", s->when, s->on_standby ? "standby" : "primary",
                     (unsigned long long)s->since, (unsigned long long)now, s->command);
    if (s->test_when[0] != '\0' && n < (int)sizeof out->value)
        n += snprintf(out->value + n, sizeof out->value - (size_t)n, TEST "%s;rate=%u;from=%s", s->test_when,
                      (unsigned)s->test_rate, s->test_from);
    if (n < (int)sizeof out->value)
        return true;
    problem_fact(err, "the backup command is %d bytes too long", n - (int)sizeof out->value + 1);
    return problem_hint(err, USE_SCRIPT);
}

/* Reads "KEY=VALUE;" and moves past it. */
static bool read_field(const char **at, const char *key, char value[static BACKUP_WHEN_SIZE])
{
    size_t skip = strlen(key), n = strcspn(*at, ";");
    if (strncmp(*at, key, skip) != 0 || (*at)[n] != ';' || n - skip >= BACKUP_WHEN_SIZE)
        return false;
    snprintf(value, BACKUP_WHEN_SIZE, "%.*s", (int)(n - skip), *at + skip);
    *at += n + 1;
    return true;
}

static bool read_command(struct backup_schedule *s, const char *text)
{
    char command[CONFIG_PARAMETER_SIZE], when[BACKUP_WHEN_SIZE], rate[BACKUP_WHEN_SIZE];
    const char *at = strstr(text, TEST);
    snprintf(command, sizeof command, "%.*s", (int)(at != NULL ? (size_t)(at - text) : strlen(text)), text);
    return backup_schedule_set_command(s, command, NULL) &&
           (at == NULL ||
            (read_field(&at, TEST, when) && read_field(&at, "rate=", rate) && strncmp(at, "from=", 5) == 0 &&
             backup_schedule_set_test(s, when, rate, at + 5, NULL)));
}

static bool read_value(struct backup_schedule *s, const char *at)
{
    char when[BACKUP_WHEN_SIZE], on[BACKUP_WHEN_SIZE], since[BACKUP_WHEN_SIZE], now[BACKUP_WHEN_SIZE], *end;
    bool every = read_field(&at, "every=", when);
    if ((!every && !read_field(&at, "cron=", when)) || !read_field(&at, "on=", on) ||
        !read_field(&at, "since=", since) || !read_field(&at, "now=", now) || strncmp(at, "run=", 4) != 0)
        return false;
    s->on_standby = strcmp(on, "standby") == 0;
    s->since = strtoull(since, &end, 10);
    s->extra_at = strcmp(now, "1") == 0 ? s->since : strtoull(now, NULL, 10);
    return *end == '\0' && s->since > 0 && s->since <= UINT32_MAX && s->extra_at <= UINT32_MAX &&
           (s->on_standby || strcmp(on, "primary") == 0) && backup_schedule_set_times(s, every, when, NULL) &&
           read_command(s, at + 4);
}

bool backup_schedule_read(struct backup_schedule *s, const struct config_parameter *p)
{
    char name[CONFIG_PARAMETER_NAME_SIZE];
    size_t n = strlen(p->name), frame = strlen(PREFIX SUFFIX);
    *s = (struct backup_schedule){.valid = false};
    if (n <= frame || strncmp(p->name, PREFIX, strlen(PREFIX)) != 0 ||
        strcmp(p->name + n - strlen(SUFFIX), SUFFIX) != 0)
        return false;
    snprintf(name, sizeof name, "%.*s", (int)(n - frame), p->name + strlen(PREFIX));
    if (!backup_schedule_set_name(s, name, NULL))
        return false;
    s->valid = read_value(s, p->value);
    return true;
}

bool backup_schedules_read(struct backup_schedules *out, const struct roster *r)
{
    struct parameters *all = malloc(sizeof *all);
    if (all == NULL)
        return false;
    parameters_of_roster(all, r);
    out->n = 0;
    for (unsigned i = 0; i < all->n && out->n < BACKUP_SCHEDULES_MAX; i++)
        out->n += backup_schedule_read(&out->of[out->n], &all->of[i]);
    free(all);
    return true;
}

uint64_t backup_schedule_find_next(const struct backup_schedule *s, uint64_t after)
{
    if (!s->valid)
        return 0;
    uint64_t from = after > s->since ? after : s->since;
    uint64_t regular =
        s->every_s ? from - (from - s->since) % s->every_s + s->every_s : cron_find_next(&s->cron, from);
    return s->extra_at > after && s->extra_at < regular ? s->extra_at : regular;
}

void backup_schedule_inherit(struct backup_schedule *s, const struct backup_schedule *old,
                             uint64_t succeeded_at)
{
    uint64_t due = backup_schedule_find_next(old, succeeded_at);
    if (due == 0)
        return;
    bool has_same_times = strcmp(s->when, old->when) == 0, is_owed = due <= s->since;
    /* A new cron expression does not apply to the past, or moving a backup from 02:00 to 03:00 would start one at noon. */
    if (has_same_times || (s->every_s != 0 && !is_owed)) {
        s->since = old->since;
        s->extra_at = old->extra_at;
    } else if (is_owed) {
        s->since = s->extra_at = due;
    }
}
