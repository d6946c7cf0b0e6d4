/* adopt_report.c: the part of adopt.h that speaks. */
#include "mesh/cli/init/adopt.h"

#include <stdarg.h>
#include <stdlib.h>

#include "mesh/cli/pgconf/hba.h"
#include "mesh/cli/init/adopt_patroni.h"
#include "mesh/io/config/hba_rule.h"

void adopt_add_note(struct adoption *a, const char *format, ...)
{
    va_list args;
    if (a->n_notes == ADOPT_NOTES_MAX)
        return;
    va_start(args, format);
    vsnprintf(a->notes[a->n_notes++], sizeof a->notes[0], format, args);
    va_end(args);
}

void adopt_note_patroni(struct adoption *a)
{
    const char *notes[ADOPT_PATRONI_NOTES_MAX];
    char *settings = adopt_patroni_read_settings(a->from.data);
    if (settings == NULL)
        return;

    char *yaml = adopt_patroni_read_config(a->from.data);
    int n = adopt_patroni_list_dependents(yaml != NULL ? yaml : "", settings, notes);
    for (int i = 0; i < n; i++)
        adopt_add_note(a, "%s", notes[i]);
    free(yaml);
    free(settings);
}

void adopt_note_logins(struct adoption *a, const char *hba_path, const char *user)
{
    enum { LISTED_MAX = 4 };
    char rule[HBA_RULE_SIZE];
    size_t n;
    struct problem unreadable;
    char *rules = hba_read(hba_path, &n, &unreadable);
    if (rules == NULL)
        return;

    user = user != NULL ? user : "postgres";
    struct text_lines lines = {.next = rules, .end = rules + n};
    struct hba_login login = {0};
    for (int seen = 0, listed = 0; !login.decides && hba_rule_next_login(&lines, user, rule, &login);
         seen++) {
        bool kept = login.peer && (login.map[0] == '\0' || (seen == 0 && login.decides));
        if (kept || listed > LISTED_MAX)
            continue;
        listed++;
        adopt_add_note(
            a,
            "The pg_hba rule \"%.160s\"%s will no longer apply to role %s, because pgmesh's rule \"local all %s "
            "peer\" comes first. Scripts that log in as that role on the socket must run as user %s, or connect "
            "over TCP.",
            rule, listed > LISTED_MAX ? " and later local rules" : "", user, user, user);
    }
    free(rules);
}

static const char *show_value(const char *value)
{
    return value[0] != '\0' ? value : "''";
}

void adopt_tell_changes(struct output *out, const struct adoption *a)
{
    static const struct column columns[] = {
        {"PARAMETER", 0, false}, {"NOW", 0, false}, {"UNDER PGMESH", 0, false}};

    output_text(out, 2, "These settings will change:");
    output_blank(out);
    struct table t = table_open(columns, 3);
    for (int i = 0; i < a->n_changes; i++) {
        const struct adopt_change *c = &a->changes[i];
        table_cell(&t, c->chosen ? TONE_WARN : TONE_PLAIN, "%s", c->name);
        table_cell(&t, TONE_PLAIN, "%s", show_value(c->now));
        table_cell(&t, TONE_PLAIN, "%s", show_value(c->then));
    }
    table_print(out, &t);
    output_blank(out);

    for (int i = 0; i < a->n_notes; i++)
        output_text(out, 2, "- %s", a->notes[i]);
    output_blank(out);
}

void adopt_tell(struct output *out, const struct adoption *a)
{
    output_text(out, 2, "%s is adopted in place, from %s. Parameters copied to every database server: %d.",
                a->from.name, a->from.data, a->n_parameters);
    output_blank(out);
    adopt_tell_changes(out, a);
}

json_t *adopt_json(const struct adoption *a)
{
    json_t *changes = json_array(), *notes = json_array();
    for (int i = 0; i < a->n_changes; i++)
        json_array_append_new(changes, json_pack("{s:s,s:o,s:o}", "parameter", a->changes[i].name, "now",
                                                 output_string(a->changes[i].now), "then",
                                                 output_string(a->changes[i].then)));
    for (int i = 0; i < a->n_notes; i++)
        json_array_append_new(notes, output_string(a->notes[i]));
    return json_pack("{s:o,s:o,s:o,s:i,s:o,s:o}", "name", output_string(a->from.name), "data_dir",
                     output_string(a->from.data), "config_file", output_string(a->from.conf), "parameters",
                     a->n_parameters, "changes", changes, "notes", notes);
}
