/* compaction.c: see compaction.h. */
#include "mesh/cli/members/compaction.h"

#include "mesh/cli/members/voter_steps.h"
#include "mesh/cli/operate/parameter_submit.h"
#include "mesh/core/state/quorum_proof.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/cluster/roster_snapshot.h"
#include "mesh/io/cluster/roster_space.h"
#include "mesh/io/util/text.h"
#include "mesh/io/system/json_fields.h"

#include <string.h>

enum {
    LOW_BYTES = 1536, /* more than any one line needs */
    LIST_SIZE = VOTERS_MAX * (NAME_SIZE + 1)
};

/* ---- the record that the root key vouches for ---- */

static struct proof {
    struct step proven; /* the newest record that follows from the cluster file and the roster */
    struct step shown;  /* the newest one that the member has shown */
} proof;

static bool is_proven(const struct cluster *c, const struct step *known, const struct step *next)
{
    static struct member members[CLUSTER_ENTRIES_MAX];
    struct reform reform = cluster_reform(c);
    for (int i = 0; i < c->n; i++)
        members[i] = c->members[i].member;
    const struct belief belief = {.cluster = &c->id,
                                  .members = members,
                                  .n_members = c->n,
                                  .reform = &reform,
                                  .attested = &c->attested,
                                  .ballot = known->ballot,
                                  .record = &known->record};
    return ballot_cmp(next->ballot, known->ballot) > 0 &&
           quorum_proof_judge(&belief, next->ballot, &next->record, next->accepted, next->n_accepted) ==
               DOUBT_NONE;
}

/* The member may lack the record of a quorum recovery.  Nobody then counts as a known voter, so only a later snapshot can
 * prove a record. */
static void skip_recovery(struct step *known, const struct cluster *c)
{
    struct reform reform = cluster_reform(c);

    known->ballot = reform_ballot(&reform);
    for (int i = 0; i < known->record.voters.n; i++)
        known->record.voters.v[i].id = MEMBER_NONE;
}

/* One member's word is not enough, because every member and host that is behind will believe the snapshot. */
static void verify_step(const struct order *o, const struct step *step, void *arg)
{
    struct proof *p = arg;
    struct step known = p->proven;

    if (ballot_epoch(known.ballot) < cluster_reform(&o->cluster).epoch && !ballot_reforms(step->ballot))
        skip_recovery(&known, &o->cluster);

    p->shown = *step;
    if (is_proven(&o->cluster, &known, &p->shown))
        p->proven = p->shown;
}

static void list_voters(char list[static LIST_SIZE], const struct cluster *c, const struct voters *voters)
{
    struct text t = {list, LIST_SIZE, 0};
    list[0] = '\0';
    for (int i = 0; i < voters->n; i++)
        text_put(&t, "%s%s", i ? "," : "", cluster_member_name(c, voters->v[i].id));
}

/* `vouched` stands in for changes of the voters that earlier versions left unverifiable. */
static int find_record(struct order *o, const char *vouched)
{
    struct proof *p = &proof;
    char voters[LIST_SIZE];
    const char *why;

    p->shown = p->proven = (struct step){.record = o->cluster.first};
    int code = voter_steps_visit(o, verify_step, p);
    if (code != EXIT_OK)
        return code;

    if (ballot_epoch(p->shown.ballot) != cluster_reform(&o->cluster).epoch ||
        ballot_cmp(p->shown.ballot, o->cluster.attested.ballot) < 0)
        return output_fail(&o->x->out, EXIT_REFUSED,
                           "cannot compact the roster: the member that this "
                           "command is connected to has an outdated cluster state",
                           NULL, "Run the command on the primary's host.");

    list_voters(voters, &o->cluster, &p->shown.record.voters);
    if (vouched != NULL && strcmp(vouched, voters) != 0)
        return output_fail(&o->x->out, EXIT_REFUSED, "--voters does not match the member's list of voters",
                           text("According to the member that this command is connected to, the voters are "
                                "%s.",
                                voters),
                           NULL);

    if (ballot_cmp(p->shown.ballot, p->proven.ballot) == 0 ||
        (vouched != NULL && record_valid(&p->shown.record, &why)))
        return EXIT_OK;
    return output_fail(
        &o->x->out, EXIT_REFUSED, "could not verify the current voters, so the roster was not compacted",
        "An earlier change to the set of voters cannot be verified, because this member lacks its "
        "certificate or the keys that signed it.",
        text("If \"pgmesh members\" shows the same voters on the other hosts, run \"pgmesh root compact "
             "--voters %s\".",
             voters));
}

/* ---- the snapshot ---- */

static struct compaction compaction;

static int sign_snapshot(struct order *o, const struct key *root, const char *vouched, member_id replaced)
{
    int code = find_record(o, vouched);
    if (code != EXIT_OK)
        return code;

    compaction.ballot = proof.shown.ballot;
    compaction.record = &proof.shown.record;
    compaction.replaced = replaced;
    if (roster_compact(&compaction, &o->roster, &o->cluster, root))
        return EXIT_OK;
    return output_fail(&o->x->out, EXIT_REFUSED, "the roster has too little free space to be compacted", NULL,
                       "Remove operators who are no longer needed, and repeat the command.");
}

static int submit_snapshot(struct order *o)
{
    /* The snapshot voids every line of a forgotten operator, so a change that this member has missed would be undone. */
    int code = compaction.operators > 0 ? parameter_agree(o, "") : EXIT_OK;
    if (code == EXIT_OK)
        code = client_roster_add(&o->client, compaction.lines);
    if (code == EXIT_OK && compaction.waiting > 0)
        output_notice(&o->x->out,
                      "compacting the roster has canceled parameter changes that were waiting for approval",
                      "Repeat \"pgmesh set\" for each change that \"pgmesh pending\" no longer lists.");
    return code == EXIT_OK ? client_roster(&o->client, &o->roster, &o->cluster) : code;
}

/* The roster is read again, because it may have changed while the passphrase was typed. */
static int compact_roster(struct order *o, const struct key *root, const char *vouched)
{
    int code = client_roster(&o->client, &o->roster, &o->cluster);
    if (code == EXIT_OK)
        code = sign_snapshot(o, root, vouched, MEMBER_NONE);
    return code == EXIT_OK ? submit_snapshot(o) : code;
}

/* Asks the member whether all members can read a snapshot.  If not, *problem says why. */
static int check_versions(struct order *o, struct problem *problem)
{
    json_auto_t *answer = NULL;
    int code = client_ask(&o->client, json_pack("{s:s}", "command", "roster"), &answer);
    const json_t *barred = FIELD(answer, compaction_barred);
    if (code == EXIT_OK && barred == NULL) {
        problem_fact(problem, "this member runs a version of pgmesh that cannot compact the roster");
        problem_hint(problem, "Upgrade all members and application hosts, and repeat the command.");
    } else if (json_is_object(barred)) {
        problem_fact(problem, "%s", FIELD_TEXT(barred, error));
        problem_detail(problem, "%s", FIELD_TEXT(barred, detail));
        problem_hint(problem, "%s", FIELD_TEXT(barred, hint));
    }
    return code;
}

void compaction_warn_of_hosts(struct order *o, const char *feature)
{
    struct site_key_line site_keys[HOST_SITES_MAX];
    bool has_hosts = false;
    for (int i = site_keys_of_roster(site_keys, &o->roster); i-- > 0;)
        has_hosts = has_hosts || site_keys[i].n_keys > 0;
    if (has_hosts && !snapshot_exists(&o->roster))
        output_notice(
            &o->x->out, text("application hosts older than version 0.2 do not support %s", feature),
            "pgmesh can check the version of running application hosts only. Upgrade any that are switched "
            "off before they start again.");
}

static int require_versions(struct order *o)
{
    struct problem problem = {0};
    int code = check_versions(o, &problem);
    if (code == EXIT_OK && !problem.fact[0])
        compaction_warn_of_hosts(o, "a compacted roster");
    return code == EXIT_OK && problem.fact[0] ? output_problem(&o->x->out, EXIT_REFUSED, &problem) : code;
}

static void report_compaction(struct order *o)
{
    const struct compaction *k = &compaction;
    struct output *out = &o->x->out;
    size_t free_bytes = roster_space_free(&o->roster, &o->cluster);
    output_json(out,
                json_pack("{s:s, s:s, s:{s:i, s:i, s:i, s:i}, s:I}", "cluster", o->cluster.name, "command",
                          "root", "freed", "members", k->members, "operators", k->operators, "parameters",
                          k->parameters, "sites", k->sites, "free_bytes", (json_int_t)free_bytes));
    output_tone(out, TONE_GOOD, 2, "the roster is compacted, and has %zu bytes free", free_bytes);
    output_text(out, 2, "roster entries freed: members %d, operators %d, parameters %d, sites %d", k->members,
                k->operators, k->parameters, k->sites);
}

int compaction_run(struct inspect *x, const struct rootkey *file, const char *voters)
{
    static struct order order;
    struct key root = {0};

    int code = order_look(&order, x);
    if (code == EXIT_OK)
        code = require_versions(&order);
    if (code == EXIT_OK)
        code = find_record(&order, voters);
    if (code == EXIT_OK)
        code = rootkey_of(&order, file, &root);
    if (code == EXIT_OK)
        code = compact_roster(&order, &root, voters);
    if (code == EXIT_OK)
        report_compaction(&order);

    keys_wipe(&root, sizeof root);
    return code;
}

/* ---- for other commands ---- */

static bool is_full(const struct cluster *c, enum compaction_need need, bool count_revoked)
{
    bool persons = need == COMPACTION_FOR_OPERATOR;
    return cluster_count(c, persons, count_revoked) >= (persons ? OPERATORS_MAX : MEMBERS_MAX);
}

static int refuse_full(struct order *o, enum compaction_need need)
{
    bool persons = need == COMPACTION_FOR_OPERATOR;
    return output_fail(
        &o->x->out, EXIT_REFUSED,
        text("the cluster has reached the maximum of %d %s", persons ? OPERATORS_MAX : MEMBERS_MAX,
             persons ? "operators" : "members"),
        NULL,
        text("Remove one with \"pgmesh %s remove NAME --root-key FILE\".", persons ? "operator" : "member"));
}

static bool requires_snapshot(const struct order *o, enum compaction_need need)
{
    bool first = !snapshot_exists(&o->roster);
    if (need == COMPACTION_FOR_SERVER || need == COMPACTION_FOR_OPERATOR)
        return is_full(&o->cluster, need, true) || (first && o->cluster.n >= MEMBERS_MAX);
    return need == COMPACTION_FOR_ROOT && first && o->roster.n_roots >= ROSTER_ROOTS_RELEASED;
}

int compaction_check_place(struct order *o, enum compaction_need need)
{
    if (is_full(&o->cluster, need, false))
        return refuse_full(o, need);
    return requires_snapshot(o, need) ? require_versions(o) : EXIT_OK;
}

/* A new root key adds a line for each member that only the cluster file names so far. */
static bool is_short_of_space(const struct order *o, enum compaction_need need)
{
    size_t wanted = LOW_BYTES;
    for (int i = 0; need == COMPACTION_FOR_ROOT && i < o->cluster.n; i++)
        if (roster_version(&o->roster, ROSTER_MEMBER, o->cluster.members[i].member.id) == 0)
            wanted += ROSTER_LINE_SIZE / 2;
    return roster_space_free(&o->roster, &o->cluster) < wanted;
}

int compaction_make_room(struct order *o, const struct key *root, enum compaction_need need)
{
    struct problem problem = {0};
    bool required = requires_snapshot(o, need), attests = need == COMPACTION_FOR_KEY;
    if (!required && !attests &&
        !(is_short_of_space(o, need) && roster_space_can_shrink(&o->roster, &o->cluster)))
        return EXIT_OK;

    int code = check_versions(o, &problem);
    if (code != EXIT_OK)
        return code;
    if (problem.fact[0] != '\0') /* The member refuses the change itself if it does not fit. */
        return required ? output_problem(&o->x->out, EXIT_REFUSED, &problem) : EXIT_OK;
    if (!required)
        compaction_warn_of_hosts(o, "a compacted roster");

    code = compact_roster(o, root, NULL);
    if (code != EXIT_OK)
        return code;

    output_tone(&o->x->out, TONE_FAINT, 2,
                "obsolete entries were removed from the roster (the list of members and keys) "
                "to make room");
    return need != COMPACTION_FOR_ROOT && requires_snapshot(o, need) ? refuse_full(o, need) : EXIT_OK;
}

int compaction_check_new_key(struct order *o, const char *name)
{
    struct problem problem = {0};
    int code = check_versions(o, &problem);
    if (code != EXIT_OK)
        return code;
    if (problem.fact[0] == '\0') {
        compaction_warn_of_hosts(o, "a compacted roster");
        return EXIT_OK;
    }
    return output_fail(
        &o->x->out, EXIT_REFUSED, text("cannot give %s a new key under the same name", name),
        text("That needs pgmesh 0.2 or later everywhere, and %s. %s", problem.fact, problem.detail),
        text("%s Or add a key under another name (docs/runbooks/lost-key.md).", problem.hint));
}

int compaction_replace_operator(struct order *o, const struct key *root, member_id replaced,
                                const struct cluster_member *successor)
{
    char line[ROSTER_LINE_SIZE];
    int code = sign_snapshot(o, root, NULL, replaced);
    if (code != EXIT_OK)
        return code;
    struct text t = {compaction.lines, sizeof compaction.lines, strlen(compaction.lines)};
    roster_sign_member(line, &o->cluster, successor, o->roster.version + 2, root);
    text_put(&t, "\n%s", line);
    return submit_snapshot(o);
}
