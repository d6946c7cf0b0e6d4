#include "mesh/cli/operate/region.h"

#include <string.h>

#include "mesh/cli/operate/parameter_submit.h"
#include "mesh/io/client/status_summary.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/system/json_fields.h"

enum { WORDS_MAX = 2 + REGION_SITES_MAX };

static struct order order;

/* The value NULL removes the setting. */
static int store_setting(struct order *o, const char *name, const char *value)
{
    char line[ROSTER_LINE_SIZE];
    int code = order_unlock_admin(o, NULL, "\"pgmesh operator list\" shows the roles.");
    if (code != EXIT_OK)
        return code;
    parameter_sign(line, &o->cluster, o->who->member.id, name, value, false, parameters_version(&o->roster),
                   &o->key);
    return parameter_agree(o, line);
}

static const char *find_older_database(const struct view *v)
{
    for (int i = 0; i < v->n; i++)
        if (v->members[i].is_database && strcmp(FIELD_TEXT(v->members[i].json, pgmesh_version), "0.1") == 0 &&
            !FIELD_FLAG(v->members[i].json, supports_restore)) /* Otherwise only its guard is that old. */
            return v->members[i].name;
    return NULL;
}

/* An older member stores the setting and ignores it.  `undoes`: that does no harm. */
static int check_members(struct order *o, bool undoes)
{
    const char *older = undoes ? NULL : find_older_database(&o->view);
    if (FIELD(o->view.json, near) == NULL)
        older = o->view.self;
    if (older == NULL)
        return EXIT_OK;
    return output_fail(&o->x->out, EXIT_REFUSED, text("%s does not support regions", older),
                       "That member runs pgmesh 0.1.", "Upgrade all members, and run the command again.");
}

/* ---- the list ------------------------------------------------------------------------------------------------------------ */

static void add_once(json_t *list, const char *name)
{
    if (!view_is_listed(list, name))
        json_array_append_new(list, json_string(name));
}

static json_t *find_region(json_t *list, const char *name)
{
    if (view_find_named(list, name) == NULL)
        json_array_append_new(
            list, json_pack("{s:s, s:[], s:[], s:b}", "name", name, "sites", "members", "has_primary", 0));
    return view_find_named(list, name);
}

static json_t *list_regions(const struct order *o)
{
    const struct regions *regions = &o->cluster.regions;
    json_t *list = json_array();
    for (int i = 0; i < regions->n; i++)
        add_once(FIELD(find_region(list, regions->of[i].region), sites), regions->of[i].site);
    for (int i = 0; i < o->view.n; i++) {
        const struct view_member *m = &o->view.members[i];
        json_t *region = find_region(list, regions_find(regions, m->site));
        add_once(FIELD(region, sites), m->site);
        add_once(FIELD(region, members), m->name);
        if (m->is_primary)
            json_object_set_new(region, "has_primary", json_true());
    }
    return list;
}

static void print_regions(struct order *o)
{
    static const struct column columns[] = {
        {"REGION", 0, false}, {"SITES", 0, false}, {"MEMBERS", 0, false}, {"", 0, false}};
    json_auto_t *list = list_regions(o);
    output_json(&o->x->out, json_pack("{s:s, s:b, s:O}", "cluster", o->cluster.name, "near",
                                      o->cluster.regions.near, "regions", list));
    struct table table = table_open(columns, 4);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *region = json_array_get(list, i);
        table_cell(&table, TONE_PLAIN, "%s", FIELD_TEXT(region, name));
        table_cell(&table, TONE_PLAIN, "%s", summary_names(FIELD(region, sites), "none"));
        table_cell(&table, TONE_PLAIN, "%s", summary_names(FIELD(region, members), "none"));
        table_cell(&table, TONE_PLAIN, "%s", FIELD_FLAG(region, has_primary) ? "has the primary" : "");
    }
    table_print(&o->x->out, &table);
}

/* ---- changes --------------------------------------------------------------------------------------------------------------- */

static int check_names(struct inspect *x, const char *const *names, int n)
{
    for (int i = 0; i < n; i++)
        if (!cluster_name_valid(names[i]))
            return usage(x, text("invalid name \"%.40s\"", names[i]),
                         text("A name begins with a letter and has up to %d characters of a-z, 0-9, _ and -.",
                              NAME_SIZE - 1));
    return EXIT_OK;
}

/* Application hosts may be in a site without members, so that is no error. */
static void notice_empty_site(struct order *o, const char *site)
{
    for (int i = 0; i < o->view.n; i++)
        if (strcmp(o->view.members[i].site, site) == 0)
            return;
    output_notice(&o->x->out, text("no member is in site \"%s\"", site),
                  "Check the spelling. If the site has only application hosts, ignore this notice.");
}

static int change_region(struct order *o, const char *region, const char *const *sites, int n)
{
    char value[CONFIG_PARAMETER_SIZE];
    struct regions *regions = &o->cluster.regions, wanted = *regions;
    bool fits = true;

    if (!regions_remove(&wanted, region) && n == 0)
        return output_fail(&o->x->out, EXIT_UNKNOWN, text("region \"%s\" is not defined", region), NULL,
                           "\"pgmesh region list\" shows the regions.");
    for (int i = 0; i < n; i++)
        fits = fits && regions_add(&wanted, region, sites[i]);
    if (!fits || !regions_print(&wanted, value, sizeof value))
        return output_fail(&o->x->out, EXIT_REFUSED, "the cluster's regions would contain too many sites",
                           text("Regions can list at most %d sites, with %zu bytes of names in total.",
                                REGION_SITES_MAX, sizeof value - 1),
                           "Remove the regions that have only one site, because such a site is its "
                           "own region by default.");

    for (int i = 0; i < n; i++)
        notice_empty_site(o, sites[i]);
    int code = store_setting(o, PARAMETER_REGIONS, wanted.n > 0 ? value : NULL);
    if (code == EXIT_OK)
        *regions = wanted;
    return code;
}

int command_region(struct inspect *x)
{
    int code = EXIT_OK;
    if (!args_collect(x, WORDS_MAX, &code))
        return code;
    const char *const *words = (const char *const *)x->words;
    int n = x->n_words;
    if (n > WORDS_MAX)
        return usage(x, "too many sites", text("Regions can list at most %d sites.", REGION_SITES_MAX));

    bool lists = n == 0 || args_match(x, "list", 1);
    if (!lists && !(n > 2 && strcmp(words[0], "set") == 0) && !args_match(x, "remove", 2))
        return usage(x, "invalid arguments", "Specify list, set NAME SITE... or remove NAME.");

    code = check_names(x, words + 1, n - 1);
    if (code == EXIT_OK)
        code = order_look(&order, x);
    if (code == EXIT_OK && !lists)
        code = check_members(&order, n == 2);
    if (code == EXIT_OK && !lists)
        code = change_region(&order, words[1], words + 2, n - 2);
    if (code == EXIT_OK)
        print_regions(&order);
    return code;
}

int region_keep_near(struct inspect *x, bool near)
{
    int code = order_look(&order, x);
    if (code != EXIT_OK)
        return code;

    if (near && order.view.sites_wanted == 2)
        return output_fail(
            &x->out, EXIT_REFUSED, "cannot keep the synchronous standbys near the primary",
            "Durability is set to \"sites 2\", which requires each commit to be stored in two sites.",
            "Run \"pgmesh durability sites 1\" first.");
    if (near && order.view.durability == DURABILITY_ASYNC)
        return output_fail(&x->out, EXIT_REFUSED, "cannot keep the synchronous standbys near the primary",
                           "Durability is async, so there are no synchronous standbys.",
                           "Run \"pgmesh durability sync\" first.");

    code = check_members(&order, !near);
    if (code == EXIT_OK && near != order.cluster.regions.near)
        code = store_setting(&order, PARAMETER_NEAR, near ? "on" : NULL);
    if (code != EXIT_OK)
        return code;

    output_json(&x->out, json_pack("{s:s, s:s, s:b, s:b}", "cluster", order.cluster.name, "command",
                                   "durability", "ok", 1, "near", near));
    output_text(
        &x->out, 2,
        near ? "synchronous standbys are chosen in the primary's region, as long as it has enough standbys"
             : "synchronous standbys are chosen in any region");
    return EXIT_OK;
}

/* ---- --region ---------------------------------------------------------------------------------------------------------------- */

const char *region_choose_target(struct order *o, const char *region, int *code)
{
    static char name[NAME_SIZE];
    const struct view *v = &o->view;
    const struct view_member *primary = view_find(v, v->primary);
    const char *known[MEMBERS_MAX];
    uint32_t there = 0;
    for (int i = 0; i < v->n; i++) {
        known[i] = v->members[i].region;
        there |= strcmp(known[i], region) == 0 ? 1u << i : 0;
    }

    const struct view_member *best = view_choose_target(v, there & view_up(v));
    if (there == 0)
        *code = output_fail(
            &o->x->out, EXIT_UNKNOWN, text("cluster %s has no member in region \"%s\"", v->cluster, region),
            text_meant(region, known, (size_t)v->n), "\"pgmesh region list\" shows the regions.");
    else if (v->serving && strcmp(primary->region, region) == 0)
        *code = output_fail(&o->x->out, EXIT_REFUSED, text("the primary is already in region %s", region),
                            NULL, "Use --to MEMBER to choose another server there.");
    else if (best == NULL)
        *code = output_fail(&o->x->out, EXIT_REFUSED, text("no standby in region %s can be promoted", region),
                            NULL, "\"pgmesh ready\" shows the reason for each standby.");
    else
        return snprintf(name, sizeof name, "%s", best->name) > 0 ? name : NULL;
    return NULL;
}
