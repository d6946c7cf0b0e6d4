/* backup.c: pgmesh backup: lists, sets, runs and removes backup schedules. */
#include <string.h>

#include "mesh/cli/common/order.h"
#include "mesh/cli/common/show.h"
#include "mesh/cli/operate/parameter_submit.h"
#include "mesh/io/backup/backup_ledger.h"
#include "mesh/io/client/backup_summary.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/local_time.h"
#include "mesh/io/system/json_fields.h"

enum {
    OPTION_COMMAND,
    OPTION_CRON,
    OPTION_EVERY,
    OPTION_ON,
    OPTION_NOW,
    OPTION_TEST_EVERY,
    OPTION_TEST_RATE,
    OPTION_TEST_FROM,
    OPTIONS
};
const struct option_row options_backup[] = {
    [OPTION_COMMAND] = {"command", "COMMAND",
                        "shell command that takes the backup; runs as PostgreSQL's "
                        "user"},
    [OPTION_CRON] = {"cron", "EXPRESSION", "when to run the backup: five fields as in crontab, in UTC"},
    [OPTION_EVERY] = {"every", "TIME", "run the backup at a fixed interval, such as 6h"},
    [OPTION_ON] = {"on", "primary|standby", "where to run the backup (default: primary)"},
    [OPTION_NOW] = {"now", NULL, "also run the backup once immediately"},
    [OPTION_TEST_EVERY] = {"test-every", "TIME",
                           "restore the last backup on a standby as a test, such as every 7d"},
    [OPTION_TEST_RATE] = {"test-rate", "SIZE",
                          "how much a test restore may write per second (default: 16MB)"},
    [OPTION_TEST_FROM] = {"test-from", "COMMAND",
                          "command that restores the last backup into %d; not needed with pgBackRest"},
    {NULL, NULL, NULL},
};

enum action { ACTION_LIST, ACTION_SCHEDULE, ACTION_UNSCHEDULE, ACTION_RUN };

static struct order order;

/* ---- listing ------------------------------------------------------------------------------------------------------- */

static const char *format_time(const json_t *object, const char *key)
{
    char local[LOCAL_TIME_SIZE];
    int64_t at_us = clock_parse(json_text(object, key));
    return at_us > 0 ? text("%s", local_time_print(local, (uint64_t)(at_us / 1000000))) : "–";
}

static void add_row(struct table *t, const json_t *schedule)
{
    const json_t *run = FIELD(schedule, last_run);
    const char *every = FIELD_TEXT(schedule, every);
    table_cell(t, TONE_STRONG, "%s", FIELD_TEXT(schedule, name));
    table_cell(t, TONE_PLAIN, "%s", *every != '\0' ? text("every %s", every) : FIELD_TEXT(schedule, cron));
    table_cell(t, TONE_PLAIN, "%s", FIELD_TEXT(schedule, on));
    table_cell(t, backup_summary_has_failed(schedule) ? TONE_WARN : TONE_PLAIN, "%s",
               json_is_object(run) ? text("%s on %s", FIELD_TEXT(run, state), FIELD_TEXT(run, member)) : "–");
    table_cell(t, FIELD_FLAG(schedule, overdue) ? TONE_WARN : TONE_PLAIN, "%s",
               format_time(FIELD(schedule, last_success), KEY(finished_at)));
    table_cell(t, TONE_PLAIN, "%s", format_time(schedule, KEY(next_at)));
}

static void print_warning(void *output, enum tone tone, const char *line)
{
    output_tone(output, tone, 2, "%s", line);
}

static void print_schedules(struct output *out, const struct view *v, const json_t *schedules)
{
    static const struct column columns[] = {{"SCHEDULE", 0, false},     {"WHEN", 2, false},
                                            {"ON", 3, false},           {"LAST RUN", 0, false},
                                            {"LAST SUCCESS", 0, false}, {"NEXT", 1, false}};
    struct table t = table_open(columns, 6);
    for (size_t i = 0; i < json_array_size(schedules); i++)
        add_row(&t, json_array_get(schedules, i));
    table_print(out, &t);
    if (*backup_summary_describe_test(v) != '\0')
        output_text(out, 2, "Last proven restore: %s", backup_summary_describe_test(v));
    if (*backup_summary_describe_running_test(v) != '\0')
        output_text(out, 2, "%s", backup_summary_describe_running_test(v));
    backup_summary_list_warnings(v, print_warning, out);
}

static int check_member_version(struct inspect *x, const struct view *v)
{
    if (FIELD(v->json, backup) != NULL)
        return EXIT_OK;
    return output_fail(&x->out, EXIT_REFUSED,
                       text("%s runs an older pgmesh that does not support backup schedules", v->self), NULL,
                       "Upgrade pgmesh on that member, or run the command on another member's host.");
}

static int list_schedules(struct inspect *x)
{
    static struct view v;
    json_auto_t *status = NULL;
    int code = view_ask(x, &v, &status);
    if (code == EXIT_OK)
        code = check_member_version(x, &v);
    if (code != EXIT_OK)
        return code;
    json_t *backup = FIELD(status, backup);
    if (json_is_object(backup)) {
        output_json(&x->out, json_incref(backup));
        print_schedules(&x->out, &v, FIELD(backup, schedules));
    } else {
        output_json(&x->out, json_pack("{s:n, s:[], s:[]}", KEY(last_success), "schedules", "unsupported"));
        output_text(&x->out, 0, "No backup is scheduled. See \"pgmesh backup --help\".");
    }
    return EXIT_OK;
}

/* ---- changing ------------------------------------------------------------------------------------------------------ */

static bool read_options(struct backup_schedule *s, const char *const given[static OPTIONS],
                         struct problem *err)
{
    const char *every = given[OPTION_EVERY], *cron = given[OPTION_CRON];
    int on = given[OPTION_ON] != NULL ? text_choice("primary|standby", given[OPTION_ON]) : 0;

    if (given[OPTION_COMMAND] == NULL)
        return problem_fact(err, "--command is required");
    if ((every == NULL) == (cron == NULL))
        return problem_fact(err, "exactly one of --cron and --every is required");
    if (on < 0)
        return problem_fact(err, "--on must be \"primary\" or \"standby\"");
    if (given[OPTION_TEST_EVERY] == NULL &&
        (given[OPTION_TEST_RATE] != NULL || given[OPTION_TEST_FROM] != NULL))
        return problem_fact(err, "--test-rate and --test-from require --test-every");

    s->on_standby = on == 1;
    s->since = (uint64_t)(clock_wall_us() / 1000000);
    s->extra_at = given[OPTION_NOW] != NULL ? s->since : 0;
    return backup_schedule_set_times(s, every != NULL, every != NULL ? every : cron, err) &&
           backup_schedule_set_command(s, given[OPTION_COMMAND], err) &&
           (given[OPTION_TEST_EVERY] == NULL ||
            backup_schedule_set_test(s, given[OPTION_TEST_EVERY], given[OPTION_TEST_RATE],
                                     given[OPTION_TEST_FROM], err));
}

static uint64_t read_time(const struct order *o, const char *name, const char *part, const char *key)
{
    const json_t *schedule = view_find_named(FIELD(FIELD(o->status, backup), schedules), name);
    int64_t at_us = clock_parse(json_text(json_object_get(schedule, part), key));
    return at_us > 0 ? (uint64_t)(at_us / 1000000) : 0;
}

/* A run counts as due only after the last one, which the primary has timed by its own clock. */
static uint64_t choose_run_time(const struct order *o, const char *name)
{
    uint64_t now = (uint64_t)(clock_wall_us() / 1000000),
             last = read_time(o, name, KEY(last_run), KEY(started_at));
    return last >= now && last < now + BACKUP_CLOCK_SKEW_S ? last + 1 : now;
}

static bool is_last_base(const struct view *v, const char *name)
{
    const json_t *schedules = FIELD(FIELD(v->json, backup), schedules);
    bool is_base = false;

    for (size_t i = 0; i < json_array_size(schedules); i++) {
        const json_t *one = json_array_get(schedules, i);

        if (!FIELD_FLAG(one, physical) || *FIELD_TEXT(one, withdrawn) != '\0')
            continue;
        if (!FIELD_IS(one, name, name))
            return false;
        is_base = true;
    }

    return is_base && FIELD_FLAG(v->log.json, backup_is_last_base);
}

/* Completes `s`, of which only what was typed is known, from the schedules in force. */
static int plan_change(struct order *o, enum action action, struct backup_schedule *s,
                       const struct backup_schedule **old)
{
    static struct backup_schedules all;
    struct output *out = &o->x->out;
    const char *hint = "\"pgmesh backup\" lists the schedules.";

    if (!backup_schedules_read(&all, &o->roster))
        return output_fail(out, EXIT_REFUSED, "out of memory", NULL, NULL);
    if (*s->name == '\0' && all.n == 0)
        return output_fail(out, EXIT_UNKNOWN, "no backup is scheduled", NULL,
                           "See \"pgmesh backup --help\".");
    if (*s->name == '\0' && all.n > 1)
        return usage(o->x, "a schedule name is required, because there are several schedules", hint);

    for (int i = 0; i < all.n; i++)
        if (*s->name == '\0' || strcmp(all.of[i].name, s->name) == 0)
            *old = &all.of[i];
    if (*old == NULL && action != ACTION_SCHEDULE)
        return output_fail(out, EXIT_UNKNOWN, text("backup schedule \"%s\" does not exist", s->name), NULL,
                           hint);
    if (*old == NULL && all.n >= BACKUP_SCHEDULES_MAX)
        return output_fail(out, EXIT_REFUSED,
                           text("a cluster can have at most %d backup schedules", BACKUP_SCHEDULES_MAX), NULL,
                           "Remove one with \"pgmesh backup unschedule NAME\".");

    if (action == ACTION_UNSCHEDULE && is_last_base(&o->view, (*old)->name))
        return output_fail(out, EXIT_REFUSED,
                           text("removing backup schedule \"%s\" would stop writes", (*old)->name),
                           "The witness stands in, and only this schedule's backup could replay its log.",
                           "First bring a standby back, or take a backup with another schedule.");

    if (*old == NULL || action == ACTION_UNSCHEDULE)
        return EXIT_OK;
    if (action == ACTION_RUN && !(*old)->valid)
        return output_fail(out, EXIT_REFUSED, text("backup schedule \"%s\" is invalid", (*old)->name), NULL,
                           "Set it again with \"pgmesh backup schedule\".");
    if (action == ACTION_RUN) {
        *s = **old;
        s->extra_at = choose_run_time(o, s->name);
    } else if (s->extra_at != 0) {
        s->since = s->extra_at = choose_run_time(o, s->name);
    } else {
        backup_schedule_inherit(s, *old, read_time(o, s->name, KEY(last_success), KEY(finished_at)));
    }
    return EXIT_OK;
}

static int sign_change(struct order *o, const struct config_parameter *p, bool set)
{
    const char *why = "Backup schedules are restricted because they run a program on the database servers.";
    struct roster_line line = {.kind = ROSTER_WAITING};
    char number[PARAMETER_NUMBER_SIZE];
    int code = order_unlock_admin(o, why, "\"pgmesh operator list\" shows the roles.");
    if (code != EXIT_OK)
        return code;

    cluster_judge_persons(&o->cluster, clock_wall_us() / 1000000);
    bool waits = parameters_take_two(&o->cluster);
    parameter_sign(line.text, &o->cluster, o->who->member.id, p->name, set ? p->value : NULL, waits,
                   parameters_version(&o->roster), &o->key);
    code = parameter_agree(o, line.text);
    if (code != EXIT_OK || !waits)
        return code;

    /* The line was signed again under the agreed version. */
    for (int i = 0; i < o->roster.n; i++)
        if (o->roster.line[i].kind == ROSTER_WAITING && parameter_line_same(&o->roster.line[i], &line))
            line = o->roster.line[i];
    parameter_number(number, &line);
    return output_refuse(&o->x->out, EXIT_WAITS, "second_person",
                         "the backup schedule needs approval by a second admin", why,
                         text("Another admin must run: pgmesh approve %s", number));
}

static bool is_stored(const struct config_parameter *p, const struct backup_schedule *old)
{
    struct config_parameter stored;
    return old != NULL && old->valid && backup_schedule_write(old, &stored, NULL) &&
           strcmp(stored.value, p->value) == 0;
}

/* The key is loaded last, so that neither a mistake nor an unchanged schedule asks for the passphrase. */
static int submit_change(struct order *o, enum action action, struct backup_schedule *s)
{
    const struct backup_schedule *old = NULL;
    struct config_parameter parameter;
    struct problem problem = {0};

    int code = check_member_version(o->x, &o->view);
    if (code == EXIT_OK)
        code = plan_change(o, action, s, &old);
    if (code != EXIT_OK)
        return code;
    if (!backup_schedule_write(s, &parameter, &problem))
        return output_problem(&o->x->out, EXIT_USAGE, &problem);

    if (is_stored(&parameter, old)) {
        code = parameter_agree(o, "");
        if (code == EXIT_OK)
            output_text(&o->x->out, 0, "Backup schedule \"%s\" is unchanged.", s->name);
        return code;
    }

    code = sign_change(o, &parameter, action != ACTION_UNSCHEDULE);
    if (code == EXIT_OK && action == ACTION_RUN)
        output_text(&o->x->out, 0, "Backup \"%s\" was requested. \"pgmesh backup\" shows its result.",
                    s->name);
    return code;
}

/* `name` is NULL for the only schedule. */
static int change_schedule(struct inspect *x, enum action action, const char *name)
{
    struct backup_schedule s = {.valid = true};
    struct problem problem = {0};
    if ((name != NULL && !backup_schedule_set_name(&s, name, &problem)) ||
        (action == ACTION_SCHEDULE && !read_options(&s, x->given, &problem)))
        return output_problem(&x->out, EXIT_USAGE, &problem);
    int code = order_look(&order, x);
    if (code == EXIT_OK)
        code = submit_change(&order, action, &s);
    return code == EXIT_OK ? list_schedules(x) : code;
}

int command_backup(struct inspect *x)
{
    char *const *words = x->words;
    int code = EXIT_OK;
    if (!args_read(x, 2, "Put the command and the cron expression in quotes.", &code))
        return code;

    int n = x->n_words, action = n == 0 ? ACTION_LIST : text_choice("list|schedule|unschedule|run", words[0]);
    bool has_options = false;
    for (int i = 0; i < OPTIONS; i++)
        has_options = has_options || x->given[i] != NULL;
    if (action < 0)
        return usage(x, text("unknown action \"%s\"", words[0]), "Use list, schedule, unschedule or run.");
    if (action != ACTION_SCHEDULE && has_options)
        return usage(
            x,
            "--command, --cron, --every, --on, --now and --test-* can only be used with \"pgmesh backup "
            "schedule\"",
            NULL);

    if (action == ACTION_LIST)
        return n == 2 ? usage(x, text("unexpected argument \"%s\"", words[1]), NULL) : list_schedules(x);
    if (n < 2 && action != ACTION_RUN)
        return usage(x, "no schedule name was specified", "Choose a name such as \"full\" or \"daily\".");
    return change_schedule(x, (enum action)action, words[1]);
}
