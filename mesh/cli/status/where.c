/* where.c: pgmesh where: the primary or the replicas, for scripts. */
#include <string.h>

#include "mesh/cli/common/show.h"
#include "mesh/io/util/conninfo.h"
#include "mesh/io/system/json_fields.h"

enum { WHERE_ROLE, WHERE_FORMAT, WHERE_ALL };
const struct option_row options_where[] = {
    [WHERE_ROLE] = {"role", "primary|replica",
                    "show the primary (default), or the standbys that serve reads"},
    [WHERE_FORMAT] = {"format", "conninfo|uri|host|env|json", "format of the result (default: conninfo)"},
    [WHERE_ALL] = {"all", NULL,
                   "list every database server, the primary first, for clients that find the "
                   "primary themselves"},
    {NULL, NULL, NULL},
};

struct question {
    bool replica, all, json;
    enum conninfo_format format;
};

static int take_option(struct inspect *x, struct question *q, int option, const char *value)
{
    if (option == WHERE_ROLE) {
        int role = text_choice("primary|master|leader|replica|standby|secondary", value);
        q->replica = role >= 3;
        if (role < 0)
            return usage(x, text("invalid role \"%s\"", value), "Valid roles are primary and replica.");
    } else if (option == WHERE_FORMAT) {
        int format = text_choice("conninfo|uri|host|env|json", value);
        q->json = format == 4;
        q->format = q->json ? CONNINFO_KEYWORDS : (enum conninfo_format)format;
        if (format < 0)
            return usage(x, text("invalid format \"%s\"", value),
                         "Valid formats are conninfo, uri, host, env and json.");
    }
    return EXIT_OK;
}

struct answer_list {
    int n;
    const char *names[CONNINFO_HOSTS_MAX];
    struct address hosts[CONNINFO_HOSTS_MAX];
};

static void add(struct answer_list *l, const struct view_member *m)
{
    const char *at = m ? FIELD_TEXT(m->json, pg_address) : "";
    if (l->n == CONNINFO_HOSTS_MAX || !address_parse(&l->hosts[l->n], at, strlen(at), false))
        return;
    l->names[l->n++] = m->name;
}

static bool is_in_own_region(const struct view *v, const struct view_member *m)
{
    const struct view_member *self = view_find(v, v->self);
    const char *region = self != NULL ? self->region : FIELD_TEXT(FIELD(v->json, host), region);
    return v->has_regions && strcmp(region, m->region) == 0;
}

static void gather(struct answer_list *l, const struct view *v, const struct question *q)
{
    const json_t *replicas = FIELD(FIELD(v->json, route), replicas);
    if (!v->serving && !q->replica)
        return;
    if (!q->replica)
        add(l, view_find(v, v->primary));
    for (int anywhere = 0; q->replica && l->n == 0 && anywhere <= 1; anywhere++)
        for (size_t i = 0; i < json_array_size(replicas); i++) {
            const json_t *one = json_array_get(replicas, i);
            const struct view_member *m = json_is_string(one) ? view_find(v, json_string_value(one)) : NULL;
            if (m != NULL && (anywhere || is_in_own_region(v, m)))
                add(l, m);
        }
    for (int k = 0; k < v->n && q->all; k++)
        if (v->members[k].is_database && !v->members[k].is_primary)
            add(l, &v->members[k]);
}

static int none(struct inspect *x, const struct view *v, const struct question *q)
{
    if (q->replica)
        return output_fail(
            &x->out, EXIT_NO_PRIMARY, "no replica is available for reads",
            "According to this member, no standby is streaming within the lag limit.",
            "\"pgmesh status\" shows the lag of each standby. The limit is set by replica_lag_kb.");
    return output_fail(&x->out, EXIT_NO_PRIMARY, "no primary is accepting writes",
                       *v->primary
                           ? text("The primary of term %llu is %s, which is not ready or not reachable.",
                                  v->term, v->primary)
                           : NULL,
                       "\"pgmesh status\" shows the state.");
}

static void print_json(struct inspect *x, const struct view *v, const struct answer_list *l,
                       const struct question *q, const char *conninfo)
{
    json_t *list = json_array();
    for (int i = 0; i < l->n; i++)
        json_array_append_new(list, json_pack("{s:s, s:s, s:i}", "name", l->names[i], "host",
                                              l->hosts[i].host, "port", (int)l->hosts[i].port));
    x->out.json = true;
    output_json(&x->out, json_pack("{s:s, s:I, s:s, s:o, s:s#}", "cluster", v->cluster, "term",
                                   (json_int_t)v->term, "role", q->replica ? "replica" : "primary", "servers",
                                   list, "conninfo", conninfo, (int)strcspn(conninfo, "\n")));
}

int command_where(struct inspect *x)
{
    static struct view v;
    struct question q = {.format = CONNINFO_KEYWORDS};
    struct answer_list l = {0};
    char out[CONNINFO_SIZE];
    json_auto_t *answer = NULL;
    const char *value;
    int code = EXIT_OK, option;
    while ((option = args_next(x, &value, &code)) >= 0)
        if ((code = take_option(x, &q, option, value)) != EXIT_OK)
            return code;
    if (option == ARGS_STOP || !args_none(x, &code))
        return code;
    q.all = x->given[WHERE_ALL];
    if (q.replica && q.all)
        return usage(x, "\"--all\" cannot be used with \"--role replica\"", NULL);
    if ((code = view_ask_any(x, &v, &answer)) != EXIT_OK)
        return code;
    gather(&l, &v, &q);
    if (l.n == 0)
        return none(x, &v, &q);
    conninfo_print(out, q.format, q.replica ? CONNINFO_PREFER_STANDBY : CONNINFO_READ_WRITE, l.hosts, l.n);
    if (q.json || x->out.json)
        print_json(x, &v, &l, &q, out);
    else
        fputs(out, x->out.to);
    return EXIT_OK;
}
