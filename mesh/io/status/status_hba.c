/* status_hba.c: see status_hba.h. */
#include "mesh/io/status/status_hba.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/io/lists/list_store.h"
#include "mesh/io/system/status_text.h"
#include "mesh/io/util/text.h"
#include "mesh/io/system/json_fields.h"

json_t *status_hba_rules(const struct parameters *now, const char *state_dir)
{
    char *rules = list_store_read_rules(state_dir, now);
    if (rules == NULL)
        return json_pack("{s:n}", KEY(rules));
    json_t *list = json_array();
    struct text_lines lines = {.next = rules, .end = rules + strlen(rules)};
    while (text_lines_next(&lines))
        json_array_append_new(list, json_stringn(lines.line, (size_t)(lines.line_end - lines.line)));
    free(rules);
    return json_pack("{s:o}", KEY(rules), list);
}

/* "RULE; RULE" */
static json_t *join_rules(const char *rules)
{
    size_t size = 2 * strlen(rules) + 1;
    struct text t = {calloc(1, size), size, 0};
    if (t.at == NULL)
        return NULL;
    struct text_lines lines = {.next = rules, .end = rules + strlen(rules)};
    while (text_lines_next(&lines))
        text_put(&t, "%s%.*s", t.used ? "; " : "", (int)(lines.line_end - lines.line), lines.line);
    json_t *joined = json_string(t.at);
    free(t.at);
    return joined;
}

void status_hba_add_waiting(json_t *waiting, const struct cluster *c, const struct roster *r,
                            const char *state_dir)
{
    char first[CONFIG_PARAMETER_NAME_SIZE], number[PARAMETER_NUMBER_SIZE];
    struct parameter_line line;

    roster_hba_name(first, 0);
    for (int i = 0; i < r->n; i++) {
        if (r->line[i].kind != ROSTER_WAITING || !parameter_line_read(&line, r->line[i].text) ||
            strcmp(line.is.name, first) != 0)
            continue;

        struct parameters *parts = malloc(sizeof *parts);
        if (parts == NULL)
            return;
        roster_hba_waiting(parts, r, r->line[i].version);
        parameter_number(number, &r->line[i]);

        char *rules = list_store_read_rules(state_dir, parts);
        if (rules != NULL)
            json_array_append_new(waiting,
                                  json_pack("{s:s, s:o, s:b, s:s, s:s}", KEY(name), HBA_RESULT_NAME,
                                            KEY(value), join_rules(rules), KEY(runs_program), 1, KEY(by),
                                            cluster_member_name(c, line.who), KEY(number), number));
        free(rules);
        free(parts);
    }
}

void status_hba_add_own(json_t *host, uint32_t digest, uint32_t count)
{
    if (digest == 0)
        return;
    FIELD_SET(host, own_hba_digest, json_sprintf("%08x", (unsigned)digest));
    FIELD_SET(host, own_hba_rules, json_integer(count));
}

json_t *status_hba_with_file(json_t *answer, const char *data_dir)
{
    char path[FILE_PATH_SIZE];
    if (data_dir[0] != '\0' && file_path(path, data_dir, "pgmesh_hba.conf"))
        FIELD_SET(FIELD(answer, hba), file, status_text(path));
    return answer;
}
