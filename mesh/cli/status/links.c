/* links.c: pgmesh links: the matrix of who hears whom. */
#include "mesh/cli/status/links.h"

#include "mesh/io/system/json_fields.h"

enum link_state {
    LINK_UNKNOWN, /* the hearing member is not heard itself */
    LINK_DIRECT,  /* over its own link */
    LINK_RELAYED, /* that link is silent; what the other says comes by way of others */
    LINK_SILENT   /* not at all */
};
static const char *const link_state_names[] = {"unknown", "direct", "relayed", "silent"};
struct link {
    enum link_state state;
    bool one_way;     /* DIRECT, and the other does not hear it directly */
    long long rtt_us; /* -1 not measured */
    long long age_ms; /* since it heard the other, -1 never */
};

/* ---- what is known ------------------------------------------------------------------------------------------------ */

/* Has a process that hears others. */
static bool link_counts(const struct view_member *m)
{
    return m->role != ROLE_OPERATOR;
}

static struct link one_side(const struct view *v, const struct view_member *a, const struct view_member *b)
{
    const json_t *j = view_find_named(FIELD(a->json, hears), b->name);
    long long limit = view_lease_ms(v);
    struct link l = {.state = LINK_UNKNOWN, .rtt_us = -1, .age_ms = -1};
    bool heard = a->is_self || (a->heard_ms >= 0 && a->heard_ms <= limit);
    if (!heard || FIELD(a->json, hears) == NULL)
        return l;
    l.age_ms = FIELD_NUMBER(j, age_ms, -1);
    l.rtt_us = FIELD_NUMBER(j, rtt_us, -1);
    l.state = l.age_ms < 0 || l.age_ms > limit ? LINK_SILENT
              : FIELD_FLAG(j, direct)         ? LINK_DIRECT
                                              : LINK_RELAYED;
    return l;
}

/* Does `a` hear `b`? */
static struct link link_between(const struct view *v, const struct view_member *a,
                                const struct view_member *b)
{
    struct link l = one_side(v, a, b);
    enum link_state back = one_side(v, b, a).state;
    l.one_way = l.state == LINK_DIRECT && (back == LINK_RELAYED || back == LINK_SILENT);
    return l;
}

/* ---- sentences ---------------------------------------------------------------------------------------------------- */

static const char *trouble(const struct view_member *a, const struct view_member *b, struct link ab,
                           struct link ba)
{
    const char *ways = ab.state == LINK_SILENT || ba.state == LINK_SILENT
                           ? "and no other member forwards their messages"
                           : "but other members forward their messages";
    if (ab.one_way || ba.one_way) {
        const struct view_member *deaf = ab.one_way ? b : a, *other = ab.one_way ? a : b;
        bool relayed = (ab.one_way ? ba : ab).state == LINK_RELAYED;
        return text("the link works one way only: %s receives no messages from %s%s", deaf->name, other->name,
                    relayed ? ", except through other members" : ", not even through other members");
    }
    bool silent_a = ab.state == LINK_SILENT || ab.state == LINK_RELAYED;
    bool silent_b = ba.state == LINK_SILENT || ba.state == LINK_RELAYED;
    if (silent_a && silent_b)
        return text("%s and %s cannot reach each other, %s", a->name, b->name, ways);
    if (silent_a || silent_b)
        return text("%s receives no direct messages from %s", silent_a ? a->name : b->name,
                    silent_a ? b->name : a->name);
    return NULL;
}

/* A member that nobody hears is one trouble, not one with each. */
static bool lost(const struct view *v, const struct view_member *m)
{
    return !m->is_self && (m->heard_ms < 0 || m->heard_ms > view_lease_ms(v));
}

/* Neither decides nor has data, and was not started yet: nothing of a failover rests on it. */
static bool missed(const struct view_member *m)
{
    return !FIELD_FLAG(m->json, maintenance) && (m->voter || m->heard_ms >= 0 || m->is_self || m->role == ROLE_DATABASE);
}

json_t *links_troubles(const struct view *v, bool all)
{
    json_t *list = json_array();
    for (int i = 0; i < v->n; i++) {
        const struct view_member *a = &v->members[i];
        if (!link_counts(a) || (!all && !missed(a)))
            continue;
        if (lost(v, a)) {
            view_add_sentence(list, a->heard_ms < 0 ? "%s has never been reachable from %s"
                              : "%s is not reachable from %s",
                              a->name, v->self);
            continue;
        }
        for (int k = i + 1; k < v->n; k++) {
            const struct view_member *b = &v->members[k];
            if (!link_counts(b) || lost(v, b))
                continue;
            const char *s = trouble(a, b, link_between(v, a, b), link_between(v, b, a));
            if (s != NULL)
                view_add_sentence(list, "%s", s);
        }
    }
    return list;
}

/* ---- the matrix ----------------------------------------------------------------------------------------------------- */

static void cell(struct table *t, const struct view *v, const struct view_member *a,
                 const struct view_member *b)
{
    struct link l = link_between(v, a, b);
    const char *rtt = l.rtt_us < 0      ? "+"
                      : l.rtt_us < 9950 ? text("%.1f", (double)l.rtt_us / 1000)
                                        : text("%.0f", (double)l.rtt_us / 1000);
    if (a == b)
        table_cell(t, TONE_FAINT, "·");
    else if (l.state == LINK_UNKNOWN)
        table_cell(t, TONE_FAINT, "?");
    else if (l.state == LINK_SILENT)
        table_cell(t, TONE_BAD, "✗");
    else if (l.state == LINK_RELAYED || l.one_way)
        table_cell(t, TONE_WARN, "%s", l.one_way ? "←" : "✗~");
    else
        table_cell(t, TONE_PLAIN, "%s", rtt);
}

static void matrix(struct output *o, const struct view *v)
{
    struct column columns[MEMBERS_MAX + 1] = {{"RECEIVER", 0, false}};
    const struct view_member *shown[MEMBERS_MAX];
    int n = 0;
    for (int i = 0; i < v->n; i++)
        if (link_counts(&v->members[i]))
            shown[n++] = &v->members[i];
    for (int i = 0; i < n; i++)
        columns[i + 1] = (struct column){shown[i]->name, i + 1, true};
    struct table t = table_open(columns, n + 1);
    for (int i = 0; i < n; i++) {
        table_cell(&t, TONE_STRONG, "%s", shown[i]->name);
        for (int k = 0; k < n; k++)
            cell(&t, v, shown[i], shown[k]);
    }
    table_print(o, &t);
}

void links_print(struct output *o, const struct view *v)
{
    json_auto_t *troubles = links_troubles(v, true);
    matrix(o, v);
    output_blank(o);
    if (json_array_size(troubles) == 0)
        output_tone(o, TONE_GOOD, 2, "  Every member has a working direct link to every other.");
    output_list(o, TONE_WARN, troubles);
}

static json_t *links_json(const struct view *v)
{
    json_t *list = json_array();
    for (int i = 0; i < v->n; i++)
        for (int k = 0; k < v->n; k++) {
            const struct view_member *a = &v->members[i], *b = &v->members[k];
            if (i == k || !link_counts(a) || !link_counts(b))
                continue;
            struct link l = link_between(v, a, b);
            json_array_append_new(list,
                                  json_pack("{s:s,s:s,s:s,s:b,s:o,s:o}", "member", a->name, "hears", b->name,
                                            "state", link_state_names[l.state], "one_way", l.one_way, "age_ms",
                                            json_number_or_null(l.age_ms), "rtt_us",
                                            json_number_or_null(l.rtt_us)));
        }
    return json_pack("{s:s,s:s,s:o,s:o}", "cluster", v->cluster, "self", v->self, "links", list, "troubles",
                     links_troubles(v, true));
}

int command_links(struct inspect *x)
{
    static struct view v;
    json_auto_t *answer = NULL;
    int code = EXIT_OK;
    if (!args_none(x, &code) || (code = view_ask(x, &v, &answer)) != EXIT_OK)
        return code;
    output_json(&x->out, links_json(&v));
    output_text(
        &x->out, 2,
        "cluster %s · round trip in ms · ✗ down, ✗~ relayed by others, ← one way only, ? not known to %s",
        v.cluster, v.self);
    output_blank(&x->out);
    links_print(&x->out, &v);
    return EXIT_OK;
}
