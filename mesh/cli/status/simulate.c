/* simulate.c: pgmesh simulate: what each side would do, by the policy's own rules, from what one member sees now. */
#include <string.h>

#include "mesh/cli/common/show.h"
#include "mesh/io/system/json_fields.h"

struct simulation {
    struct inspect *x;
    struct view view;
    bool cut;           /* else: lose */
    uint32_t meant;     /* members of the sites named, or the members named */
    json_t *targets;    /* as typed */
    json_t *sides;      /* answers */
    enum { WRITES_STOP, WRITES_INTERRUPTED, WRITES_GO_ON } writes;
    long long interruption_ms;
};

/* ---- one side ------------------------------------------------------------------------------------------------------- */

/* The rule "a commit on two sites", with that member as the primary, once who is not there has left the sync set.  Returns
 * whether it blocks commits. */
static bool tell_sites(const struct view *v, uint32_t there, const struct view_member *primary, json_t *steps)
{
    if (v->sites_wanted != 2 || v->durability == DURABILITY_ASYNC || view_elsewhere(v, there, primary))
        return false;
    if (v->durability == DURABILITY_STRICT)
        view_add_sentence(steps, "Commits are blocked: they must reach two sites, but this side has no database server "
                          "outside site %s.", primary->site);
    else
        view_add_sentence(steps, "Commits are stored in site %s only, until a standby in another site is back.",
                          primary->site);
    return v->durability == DURABILITY_STRICT;
}

/* The primary keeps its lease: what of commits? */
static void stays(const struct simulation *m, const struct view_side *s, json_t *steps)
{
    const struct view *v = &m->view;
    view_add_sentence(steps, "%s remains the primary of term %llu, because it can still reach a quorum.", v->primary,
                      v->term);
    bool strict = v->durability == DURABILITY_STRICT;
    int wanted = strict && s->wanted == 0 ? 1 : s->wanted;
    if (wanted == 0)
        view_add_sentence(steps, "Commits do not wait for a standby (%s).",
                          v->durability == DURABILITY_ASYNC ? "async" : "there is no synchronous standby");
    else if (view_assess(v, view_find(v, v->primary), s->there).has_log && s->confirming == v->log.witness->in_sync)
        view_add_sentence(steps, "Commits continue after a short wait: %s stands in, until a standby returns or its log is full.",
                          v->log.witness->name);
    else if (s->confirming >= wanted)
        view_add_sentence(steps,
                          "Commits continue: this side has %d of the synchronous standbys, and each commit needs %d.",
                          s->confirming, wanted);
    else if (view_would_wait(v, s->there, view_find(v, v->primary)))
        view_add_sentence(steps,
                          "Commits are blocked: this side has %d of the synchronous standbys, and strict durability "
                          "requires %d.",
                          s->confirming, wanted);
    else if (strict || (v->near && view_best(v, s->there) != NULL))
        view_add_sentence(steps, "Commits wait for about a second, then %s become synchronous.",
                          v->near ? "standbys in other regions" : "other standbys");
    else
        view_add_sentence(steps,
                          "Commits wait for about a second, and then continue with %d of the %d synchronous standbys "
                          "that are normally required%s.",
                          s->confirming, s->wanted,
                          s->confirming == 0 ? "; from then on, there is no automatic failover" : "");
}

static void is_fenced(const struct simulation *m, json_t *steps)
{
    const struct view *v = &m->view;
    view_add_sentence(steps,
                      "%s cannot renew its lease: its guard stops PostgreSQL within %lld ms. No commit is "
                      "acknowledged after that.",
                      v->primary, v->lease_left_ms > 0 ? v->lease_left_ms : view_lease_ms(v));
    view_add_sentence(steps, "When the old primary reaches the other members again, it becomes a standby, or resumes as "
                      "primary if there was no failover.");
}

static void takes_over(struct simulation *m, struct view_side *s, json_t *steps)
{
    const struct view *v = &m->view;
    struct view_estimate e;
    view_estimate_among(v, s->there, &e);
    const struct view_member *who = s->who = e.who;
    view_add_sentence(steps, "The lease of %s expires within %lld ms; %d of %d voters then agree to a failover.",
                      v->primary, view_lease_ms(v), s->votes, s->voters);
    if (s->who == NULL) {
        view_add_sentence(steps, "There is no automatic failover: %s.", s->blocked);
        return;
    }
    if (e.quarantine_ms > view_lease_ms(v))
        view_add_sentence(steps, "Members that were started recently take part only after %.1f s.", (double)e.quarantine_ms / 1000);
    view_add_sentence(steps,
                      "The standbys on this side report where their WAL ends%s. %s is the best candidate, and becomes "
                      "the primary of term %llu.%s",
                      v->durability == DURABILITY_ASYNC ? "" : ", which proves that no acknowledged commit is missing",
                      who->name, v->term + 1, view_rivals_text(v, &e));
    if (tell_sites(v, s->there, who, steps))
        return;
    if (e.commits_wait) {
        view_add_sentence(steps, "Commits are blocked: this side has too few synchronous standbys for strict durability.");
        return;
    }
    view_add_sentence(steps, "Writes resume after about %.1f s.", (double)e.ms / 1000);
    m->writes = WRITES_INTERRUPTED;
    m->interruption_ms = e.ms;
}

static void applications(const struct view *v, const struct view_side *s, bool writable, json_t *steps)
{
    for (int i = 0; i < v->n; i++)
        if (s->there >> i & 1 && v->members[i].role == ROLE_OBSERVER)
            view_add_sentence(steps,
                              writable ? "Applications that use observer %s reach the primary on this side."
                              : "Applications that use observer %s cannot reach a primary.",
                              v->members[i].name);
}

static void side(struct simulation *m, const char *title, uint32_t there)
{
    struct view_side s;
    json_t *steps = json_array();
    view_side(&m->view, there, &s);
    view_add_sentence(steps, "This side has %d of %d voters, which is %s (quorum rule: %s).", s.votes, s.voters,
                      s.quorum ? "a quorum" : "not a quorum", rule_words[m->view.rule]);
    if (s.primary && s.quorum) {
        stays(m, &s, steps);
        tell_sites(&m->view, there, view_find(&m->view, m->view.primary), steps);
        m->writes = view_would_wait(&m->view, there, view_find(&m->view, m->view.primary)) ? WRITES_STOP : WRITES_GO_ON;
    } else if (s.primary) {
        is_fenced(m, steps);
    } else if (s.quorum && *m->view.primary != '\0') {
        takes_over(m, &s, steps);
    } else {
        view_add_sentence(steps, "This side cannot elect a primary%s; standbys continue to serve reads.",
                          s.quorum ? ": the cluster has no primary" : "");
    }
    applications(&m->view, &s, (s.primary && s.quorum) || s.who != NULL, steps);
    json_array_append_new(
        m->sides, json_pack("{s:s,s:o,s:i,s:i,s:b,s:b,s:s?,s:s?,s:o}", "side", title, "members",
                            view_list_names(&m->view, there), "votes", s.votes, "voters", s.voters, "quorum", s.quorum,
                            "has_primary", s.primary, "takes_over", s.who == NULL ? NULL : s.who->name,
                            "blocked", s.blocked[0] == '\0' || s.primary ? NULL : s.blocked, "steps", steps));
}

/* ---- the whole ------------------------------------------------------------------------------------------------------ */

static void run(struct simulation *m)
{
    const struct view *v = &m->view;
    uint32_t up = view_up(v);
    m->sides = json_array();
    m->interruption_ms = -1;
    if (m->cut && (up & m->meant) != 0)
        side(m, text("cut off: %s", summary_names(m->targets, "nobody")), up & m->meant);
    if ((up & ~m->meant) != 0)
        side(m, m->cut ? "the others" : "remaining members", up & ~m->meant);
}

static void print(struct simulation *m)
{
    struct output *o = &m->x->out;
    size_t i, k;
    json_t *one, *sentence;
    output_tone(o, TONE_STRONG, 2, "if %s %s · cluster %s · term %llu · as %s sees it now",
                summary_names(m->targets, "nobody"), m->cut ? "were cut off" : "were lost", m->view.cluster, m->view.term,
                m->view.self);
    json_array_foreach(m->sides, i, one)
    {
        output_blank(o);
        output_tone(o, TONE_STRONG, 2, "  %s · %s", FIELD_TEXT(one, side),
                    summary_names(FIELD(one, members), "nobody"));
        json_array_foreach(FIELD(one, steps), k, sentence)
            output_text(o, 7, "    %zu. %s", k + 1, json_string_value(sentence));
    }
    output_blank(o);
    if (m->writes == WRITES_GO_ON)
        output_tone(o, TONE_GOOD, 2, "Writes continue.");
    else if (m->writes == WRITES_INTERRUPTED)
        output_tone(o, TONE_WARN, 2, "Writes stop for about %.1f s.", (double)m->interruption_ms / 1000);
    else
        output_tone(o, TONE_BAD, 2, "Writes stop until the missing members return, or an operator intervenes.");
}

static void print_json(struct simulation *m)
{
    static const char *const writes[] = {"stop", "interrupted", "go_on"};
    output_json(&m->x->out,
                json_pack("{s:s,s:I,s:s?,s:s,s:s,s:O,s:O,s:s,s:o}", "cluster", m->view.cluster, "term",
                          (json_int_t)m->view.term, "primary",
                          *m->view.primary == '\0' ? NULL : m->view.primary, "self", m->view.self, "event",
                          m->cut ? "cut" : "lose", "targets", m->targets, "sides", m->sides, "writes",
                          writes[m->writes], "interruption_ms",
                          json_number_or_null(m->interruption_ms)));
}

/* ---- what is meant -------------------------------------------------------------------------------------------------- */

static int mean(struct simulation *m, const char *word)
{
    const char *known[2 * MEMBERS_MAX];
    size_t n = 0;
    uint32_t found = 0;
    for (int i = 0; i < m->view.n; i++) {
        const struct view_member *one = &m->view.members[i];
        const char *name = m->cut ? one->site : one->name;
        bool again = false;
        for (size_t k = 0; k < n; k++)
            again = again || strcmp(known[k], name) == 0;
        if (!again)
            known[n++] = name;
        if (strcmp(name, word) == 0 || (m->cut && strcmp(one->region, word) == 0))
            found |= 1u << i;
    }
    for (int i = 0; i < m->view.n && found == 0 && m->cut; i++) /* a member can be cut off as well */
        if (strcmp(m->view.members[i].name, word) == 0)
            found = 1u << i;
    m->meant |= found;
    json_array_append_new(m->targets, json_string(word));
    if (found != 0)
        return EXIT_OK;
    return output_fail(&m->x->out, EXIT_UNKNOWN,
                       text("cluster %s has no %s \"%s\"", m->view.cluster, m->cut ? "site" : "member", word),
                       text_meant(word, known, n), "\"pgmesh status\" lists members and sites.");
}

int command_simulate(struct inspect *x)
{
    static struct simulation m;
    char *const *words = x->words;
    int code = EXIT_OK;
    json_auto_t *answer = NULL;
    m = (struct simulation){.x = x};
    if (!args_collect(x, MEMBERS_MAX + 1, &code))
        return code;
    int n = x->n_words;
    m.cut = n > 0 && strcmp(words[0], "cut") == 0;
    if (n < 2 || (!m.cut && strcmp(words[0], "lose") != 0))
        return usage(x,
                     n == 0   ? "a subcommand is required"
                     : n == 1 ? "no site or member was specified"
                              : text("cannot simulate \"%s\"", words[0]),
                     "Use \"simulate cut SITE...\" or \"simulate lose MEMBER...\".");
    if ((code = view_ask(x, &m.view, &answer)) != EXIT_OK)
        return code;
    m.targets = json_array();
    for (int i = 1; i < n && i <= MEMBERS_MAX && code == EXIT_OK; i++)
        code = mean(&m, words[i]);
    if (code == EXIT_OK) {
        run(&m);
        print_json(&m);
        print(&m);
    }
    json_decref(m.targets);
    json_decref(m.sides);
    return code;
}
