#include "mesh/io/client/backup_summary.h"

#include <string.h>

#include "mesh/io/system/json.h"

const char *backup_summary_describe_last(const struct view *v)
{
    const json_t *backup = json_object_get(v->json, "backup"),
                 *last = json_object_get(backup, "last_success");
    if (!json_is_object(last))
        return json_is_object(backup) ? "none yet" : "";
    long long age_s = json_number(last, "age_s", 0);
    return text("%s ago (%s, on %s)", age_s < 60 ? text("%lld s", age_s) : text_duration(age_s * 1000),
                json_text(last, "schedule"), json_text(last, "member"));
}

bool backup_summary_has_failed(const json_t *schedule)
{
    const char *state = json_text(json_object_get(schedule, "last_run"), "state");
    return strcmp(state, "failed") == 0 || strcmp(state, "interrupted") == 0;
}

static const char *describe_problem(const json_t *schedule)
{
    const json_t *run = json_object_get(schedule, "last_run");
    const char *name = json_text(schedule, "name"), *member = json_text(run, "member");
    if (!json_flag(schedule, "valid"))
        return text("backup schedule \"%s\" is invalid: set it again with \"pgmesh backup schedule\"", name);
    if (strcmp(json_text(run, "state"), "failed") == 0)
        return text("backup \"%s\" failed on %s with exit status %lld: see state/backup.log on that host",
                    name, member, json_number(run, "exit_status", 0));
    if (backup_summary_has_failed(schedule))
        return text("backup \"%s\" was interrupted on %s", name, member);
    return json_flag(schedule, "overdue") ? text("backup \"%s\" is overdue", name) : NULL;
}

void backup_summary_list_warnings(const struct view *v, summary_line *line, void *arg)
{
    const json_t *backup = json_object_get(v->json, "backup");
    const json_t *schedules = json_object_get(backup, "schedules"),
                 *unsupported = json_object_get(backup, "unsupported");
    for (size_t i = 0; i < json_array_size(schedules); i++) {
        const char *problem = describe_problem(json_array_get(schedules, i));
        if (problem != NULL)
            line(arg, TONE_WARN, problem);
    }
    for (size_t i = 0; i < json_array_size(unsupported); i++)
        if (json_is_string(json_array_get(unsupported, i)))
            line(arg, TONE_WARN,
                 text("%s runs an older pgmesh: scheduled backups do not run while it is the primary",
                      json_string_value(json_array_get(unsupported, i))));
}
