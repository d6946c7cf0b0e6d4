#include "mesh/io/client/backup_summary.h"

#include <limits.h>
#include <string.h>

#include "mesh/io/backup/backup_order.h"
#include "mesh/io/system/json_fields.h"

static const char *describe_seconds(long long s)
{
    return s < 60 ? text("%lld s", s) : text_duration(s * 1000);
}

static const char *find_time_of_day(const char *timestamp)
{
    const char *separator = strchr(timestamp, 'T');

    return separator != NULL ? separator + 1 : timestamp;
}

static const json_t *find_schedule(const json_t *backup, const char *name)
{
    const json_t *schedules = FIELD(backup, schedules);

    for (size_t i = 0; i < json_array_size(schedules); i++)
        if (FIELD_IS(json_array_get(schedules, i), name, name))
            return json_array_get(schedules, i);
    return NULL;
}

/* Members of 0.6 do not have the field. */
static const char *describe_listing(const json_t *repository)
{
    long long age_s = FIELD_NUMBER(repository, age_s, -1);

    if (repository == NULL)
        return "";
    return age_s < 0 ? ", repository not examined" : text(", listed %s ago", describe_seconds(age_s));
}

const char *backup_summary_describe_last(const struct view *v)
{
    const json_t *backup = FIELD(v->json, backup), *last = FIELD(backup, last_success);
    if (FIELD_FLAG(backup, none_good))
        return "none";
    if (!json_is_object(last))
        return json_is_object(backup) ? "none yet" : "";

    const char *age = describe_seconds(FIELD_NUMBER(last, age_s, 0)), *name = FIELD_TEXT(last, schedule);
    const char *listing = describe_listing(FIELD(find_schedule(backup, name), repository));
    if (*FIELD_TEXT(last, member) == '\0')
        return text("%s ago (found in the repository)%s", age, listing);
    return text("%s ago (%s, on %s)%s", age, name, FIELD_TEXT(last, member), listing);
}

const char *backup_summary_describe_test(const struct view *v)
{
    const json_t *schedules = FIELD(FIELD(v->json, backup), schedules), *last = NULL;
    bool is_scheduled = false;
    for (size_t i = 0; i < json_array_size(schedules); i++) {
        const json_t *test = FIELD(json_array_get(schedules, i), restore_test);
        is_scheduled = is_scheduled || json_is_object(test);
        if (FIELD_NUMBER(FIELD(test, last_success), age_s, LLONG_MAX) < FIELD_NUMBER(last, age_s, LLONG_MAX))
            last = FIELD(test, last_success);
    }
    if (last == NULL)
        return is_scheduled ? "none yet" : "";
    return text("%s ago, took %s (%s, on %s)", describe_seconds(FIELD_NUMBER(last, age_s, 0)),
                describe_seconds(FIELD_NUMBER(last, duration_s, 0)), FIELD_TEXT(last, schedule),
                FIELD_TEXT(last, member));
}

const char *backup_summary_describe_running_test(const struct view *v)
{
    const json_t *schedules = FIELD(FIELD(v->json, backup), schedules);

    for (size_t i = 0; i < json_array_size(schedules); i++) {
        const json_t *schedule = json_array_get(schedules, i);
        const json_t *run = FIELD(FIELD(schedule, restore_test), last_run);

        if (FIELD_IS(run, state, WORD(backup, running)) || FIELD_IS(run, state, WORD(backup, starting)))
            return text("Test restore running: backup \"%s\" on %s, since %.8s UTC",
                        FIELD_TEXT(schedule, name), FIELD_TEXT(run, member),
                        find_time_of_day(FIELD_TEXT(run, started_at)));
    }
    return "";
}

bool backup_summary_has_failed(const json_t *schedule)
{
    const char *state = FIELD_TEXT(FIELD(schedule, last_run), state);
    return strcmp(state, WORD(backup, failed)) == 0 || strcmp(state, WORD(backup, interrupted)) == 0;
}

static const char *describe_problem(const json_t *schedule)
{
    const json_t *run = FIELD(schedule, last_run);
    const char *name = FIELD_TEXT(schedule, name), *member = FIELD_TEXT(run, member);
    if (!FIELD_FLAG(schedule, valid))
        return text("backup schedule \"%s\" is invalid: set it again with \"pgmesh backup schedule\"", name);
    if (FIELD_IS(run, state, WORD(backup, failed)))
        return text("backup \"%s\" failed on %s with exit status %lld: see state/backup.log on that host",
                    name, member, FIELD_NUMBER(run, exit_status, 0));
    if (backup_summary_has_failed(schedule))
        return text("backup \"%s\" was interrupted on %s", name, member);
    if (*FIELD_TEXT(schedule, withdrawn) != '\0')
        return text("backup \"%s\" no longer counts: %s", name, FIELD_TEXT(schedule, withdrawn));
    return FIELD_FLAG(schedule, overdue) ? text("backup \"%s\" is overdue", name) : NULL;
}

static const char *describe_test_problem(const json_t *schedule)
{
    const json_t *test = FIELD(schedule, restore_test), *run = FIELD(test, last_run);
    const char *name = FIELD_TEXT(schedule, name), *member = FIELD_TEXT(run, member);
    if (FIELD_NUMBER(run, exit_status, 0) == BACKUP_EXIT_NO_ROOM)
        return text("%s has too little disk space for a test restore of backup \"%s\"", member, name);
    if (FIELD_IS(run, state, WORD(backup, failed)))
        return text("test restore of backup \"%s\" failed on %s: see state/restore_test.log on that host",
                    name, member);
    return FIELD_FLAG(test, overdue) ? text("test restore of backup \"%s\" is overdue", name) : NULL;
}

/* Returns the name of a good backup if none is known to be physical, or NULL.  Members of 0.5 do not tell. */
static const char *find_doubtful(const json_t *schedules)
{
    const char *name = NULL;

    for (size_t i = 0; i < json_array_size(schedules); i++) {
        const json_t *schedule = json_array_get(schedules, i);

        if (!json_is_object(FIELD(schedule, last_success)) || *FIELD_TEXT(schedule, withdrawn) != '\0')
            continue;
        if (FIELD(schedule, physical) == NULL || FIELD_FLAG(schedule, physical))
            return NULL;
        name = FIELD_TEXT(schedule, name);
    }
    return name;
}

void backup_summary_list_warnings(const struct view *v, summary_line *line, void *arg)
{
    const json_t *backup = FIELD(v->json, backup);
    const json_t *schedules = FIELD(backup, schedules), *unsupported = FIELD(backup, unsupported);
    for (size_t i = 0; i < json_array_size(schedules); i++) {
        const json_t *schedule = json_array_get(schedules, i);
        const char *problem = describe_problem(schedule);
        if (problem != NULL)
            line(arg, TONE_WARN, problem);

        if (FIELD_FLAG(FIELD(schedule, repository), fails))
            line(arg, TONE_WARN,
                 text("the repository of backup \"%s\" cannot be listed: see the primary's log",
                      FIELD_TEXT(schedule, name)));

        const char *test_problem = describe_test_problem(schedule);
        if (test_problem != NULL)
            line(arg, TONE_WARN, test_problem);
    }

    const char *doubtful = v->log.witness != NULL ? find_doubtful(schedules) : NULL;
    if (doubtful != NULL)
        line(
            arg, TONE_WARN,
            text(
                "backup \"%s\" is not known to be physical, so it cannot replay the witness log: take a base "
                "backup on a schedule, or prove this one with --test-every",
                doubtful));

    for (size_t i = 0; i < json_array_size(unsupported); i++)
        if (json_is_string(json_array_get(unsupported, i)))
            line(arg, TONE_WARN,
                 text("%s runs an older pgmesh: scheduled backups do not run while it is the primary",
                      json_string_value(json_array_get(unsupported, i))));
}
