/* status_parameters.c: PostgreSQL's parameters that are set for the whole cluster, and what became of them on each host. */
#include "mesh/io/status/status.h"

#include "mesh/core/state/core_state.h"
#include "mesh/io/cluster/roster_hba.h"
#include "mesh/io/lists/list_store.h"
#include "mesh/io/system/status_text.h"
#include "mesh/core/state/members.h"
#include "mesh/wire/parameter_result.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/text.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

/* {"rules": [...]}; the rules are null if their parts do not belong together, or their list is missing. */
static json_t *status_hba_rules(const struct parameters *now, const char *state_dir)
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

/* Adds the rules that wait for a second admin to that list, as one entry. */
static void status_hba_add_waiting(json_t *waiting, const struct cluster *c, const struct roster *r,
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

json_t *status_hba_with_file(json_t *answer, const char *data_dir)
{
    char path[FILE_PATH_SIZE];
    if (data_dir[0] != '\0' && file_path(path, data_dir, "pgmesh_hba.conf"))
        FIELD_SET(FIELD(answer, hba), file, status_text(path));
    return answer;
}

static json_t *person_or_root(const struct cluster *c, member_id who)
{
    return who == MEMBER_NONE ? json_null() : json_string(cluster_member_name(c, who));
}

static json_t *describe_parameter(const struct cluster *c, const struct parameter_line *p)
{
    return json_pack("{s:s, s:o, s:b, s:o}", KEY(name), p->is.name, KEY(value), status_text(p->is.value),
                     KEY(runs_program), (int)parameter_runs_program(p->is.name), KEY(by),
                     person_or_root(c, p->who));
}

static void add_set(json_t *set, const struct cluster *c, const struct roster *r,
                    const struct config_parameter *is)
{
    struct parameter_line p = {.is = *is};
    const struct roster_line *line = parameter_line_find(r, is->name);
    if (roster_hba_is_part(is->name) || (line != NULL && !parameter_line_read(&p, line->text)))
        return;
    json_t *one = describe_parameter(c, &p);
    FIELD_SET(one, approved_by, person_or_root(c, p.second));
    FIELD_SET(one, listed, json_boolean(line == NULL));
    json_array_append_new(set, one);
}

static void add_waiting(json_t *waiting, const struct cluster *c, const struct roster_line *line)
{
    struct parameter_line p;
    char number[PARAMETER_NUMBER_SIZE];
    if (line->kind != ROSTER_WAITING || !parameter_line_read(&p, line->text) || roster_hba_is_part(p.is.name))
        return;
    json_t *one = describe_parameter(c, &p);
    parameter_number(number, line);
    FIELD_SET(one, number, json_string(number));
    FIELD_SET(one, unset, json_boolean(!p.has_value));
    json_array_append_new(waiting, one);
}

/* `text` is the other value or the reason, and may be NULL. */
static void add_result(json_t *list, const char *name, enum parameter_state state, const char *text)
{
    json_t *one =
        json_pack("{s:o, s:s}", KEY(name), status_text(name), KEY(how), parameter_state_name(state));
    bool is_reason = state == PARAMETER_REFUSED || state == PARAMETER_UNLOADED || state == PARAMETER_UNKNOWN;

    if (text != NULL)
        json_object_set_new(one, is_reason ? KEY(reason) : KEY(value), status_text(text));
    json_array_append_new(list, one);
}

/* Lists the parameters that are not in force on a host.  Only if the host has reported `states` are the lists complete, and
 * only then does it get the field "unconfirmed". */
static void add_results(json_t *host, const struct parameters *now, const struct parameter_states *states,
                        const char *encoded)
{
    struct parameter_results details;
    json_t *apart = json_array();
    parameter_results_decode(&details, encoded);
    for (const struct parameter_result *r = details.of; r < details.of + details.n; r++) {
        const struct config_parameter *p = states != NULL ? parameters_find(now, r->name) : NULL;
        if (p == NULL || parameter_states_get(states, (unsigned)(p - now->of)) == r->state)
            add_result(apart, r->name, r->state, r->text);
    }

    json_t *unconfirmed = states != NULL ? json_array() : NULL;
    for (unsigned i = 0; states != NULL && i < now->n; i++) {
        const char *name = now->of[i].name;
        enum parameter_state state = parameter_states_get(states, i);
        if (state == PARAMETER_IN_FORCE || roster_hba_is_part(name))
            continue;

        if (state == PARAMETER_RESTART)
            add_result(unconfirmed, name, state, NULL);
        else if (state == PARAMETER_UNLOADED)
            add_result(unconfirmed, name, state, "its extension is not preloaded");
        else if (state == PARAMETER_UNKNOWN)
            add_result(unconfirmed, name, state, "PostgreSQL has not confirmed it");
        else if (parameter_results_find(&details, state, name) == NULL)
            add_result(apart, name, state, state == PARAMETER_REFUSED ? "see that server's log" : NULL);
    }

    FIELD_SET(host, apart, apart);
    if (unconfirmed != NULL)
        FIELD_SET(host, unconfirmed, unconfirmed);
}

/* Has it looked at those that are set now, and is it there to do so? */
static json_t *host_json(const struct status_view *v, const struct cluster_member *m, uint32_t digest,
                         const struct parameters *now)
{
    const struct core *c = v->core;
    int i = member_index(c, m->member.id);
    bool self = m->member.id == c->self,
         up = self || (i >= 0 && peer_fresh(c, i, span_ms(2 * (int64_t)c->set.lease_ms)));
    const struct heartbeat *h = i < 0 ? &(struct heartbeat){0} : &c->peers[i].beat;
    enum pg_phase phase = self ? c->sample.phase : h->pg.phase;
    unsigned follow_state = self ? c->sample.following.state : h->follow_state;
    uint32_t seen = self ? c->sample.parameters : h->parameters;
    json_t *out = json_pack("{s:s, s:b, s:b, s:b}", KEY(name), m->member.name, KEY(heard), (int)up, KEY(runs),
                            (int)(up && pg_applies_settings(phase, follow_state)), KEY(current),
                            (int)(up && seen == digest));

    const struct parameter_states *states = self ? &c->sample.parameter_states : &h->parameter_states;
    bool has_states = (self ? c->sample.states_digest : h->states_digest) == parameters_digest(now);
    add_results(out, now, has_states ? states : NULL,
                self ? c->sample.parameters_apart : h->parameters_apart);

    uint32_t own_rules = self ? c->sample.hba_own : h->hba_own;
    if (own_rules != 0) {
        FIELD_SET(out, own_hba_digest, json_sprintf("%08x", (unsigned)own_rules));
        FIELD_SET(out, own_hba_rules, json_integer(self ? c->sample.hba_own_count : h->hba_own_count));
    }
    return out;
}

json_t *status_parameters(const struct status_view *v, const struct roster *r, const char *state_dir)
{
    struct parameters *now = malloc(sizeof *now);
    json_t *set = json_array(), *waiting = json_array(), *hosts = json_array();
    uint32_t digest = 0;

    /* Servers report the digest of the roster's own parameters, so it is taken before the long list is
     * added. */
    if (now) {
        parameters_of_roster(now, r);
        digest = parameters_digest(now);
        list_store_expand(state_dir, now);
    }

    for (unsigned i = 0; now && i < now->n; i++)
        add_set(set, v->cluster, r, &now->of[i]);
    for (int i = 0; i < r->n; i++)
        add_waiting(waiting, v->cluster, &r->line[i]);

    for (int i = 0; now && i < v->cluster->n; i++) {
        const struct cluster_member *m = &v->cluster->members[i];
        if (m->member.role == ROLE_DATABASE && !m->member.revoked &&
            record_is_database(&v->core->disk.decided.proposal.record, m->member.id))
            json_array_append_new(hosts, host_json(v, m, digest, now));
    }

    json_t *hba = status_hba_rules(now, state_dir);
    status_hba_add_waiting(waiting, v->cluster, r, state_dir);
    free(now);
    return json_pack("{s:s, s:s, s:o, s:o, s:o, s:o}", KEY(cluster), v->cluster->name, KEY(self),
                     cluster_member_name(v->cluster, v->core->self), KEY(parameters), set, KEY(waiting),
                     waiting, KEY(hosts), hosts, KEY(hba), hba);
}
