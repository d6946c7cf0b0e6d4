/* recover.c: pgmesh recover (recover.h). */
#include "mesh/cli/operate/recover.h"

#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/crypto/tty_secret.h"
#include "mesh/io/client/view.h"
#include "mesh/io/system/status_text.h"

enum { SERVES_TRIES = 60, SERVES_MS = 500 };
enum {
    RECOVER_ROOT_KEY,
    RECOVER_PASSPHRASE,
    RECOVER_VOTERS,
    RECOVER_FENCED,
    RECOVER_CONFIRM,
    RECOVER_LOSS,
    RECOVER_TO,
    RECOVER_DRY
};
// clang-format off
const struct option_row options_recover[] = {
    [RECOVER_ROOT_KEY] = {"root-key", "FILE", "the cluster's root key, which signs the new set of voters"},
    [RECOVER_PASSPHRASE] = {"passphrase-file", "FILE", "file (mode 0600) with the root key's passphrase "
                                                       "(default: prompt)"},
    [RECOVER_VOTERS] = {"voters", "MEMBER,...", "the new voters (default: all surviving voters)"},
    [RECOVER_FENCED] = {"fenced", "MEMBER,...", "for scripts: the members that you have confirmed are down; must include "
                                                "every unreachable member"},
    [RECOVER_CONFIRM] = {"confirm", "NAME", "confirm with this cluster name instead of prompting"},
    [RECOVER_LOSS] = {"allow-data-loss", NULL, "continue even if the surviving servers may lack acknowledged commits"},
    [RECOVER_TO] = {"to", "MEMBER", "with --allow-data-loss: the server whose data to keep (default: the "
                                    "one with the most WAL)"},
    [RECOVER_DRY] = {"dry-run", NULL, "only show the surviving members and what would be done"},
    {NULL, NULL, NULL},
};
// clang-format on

/* "db1, wit1" is "db1,wit1": an emergency is no time for a refused blank. */
static const char *read_names(char *room, size_t size, const char *list)
{
    size_t n = 0;
    if (list == NULL)
        return NULL;
    for (; *list != '\0' && n + 1 < size; list += text_blank(list) ? text_blank(list) : 1)
        if (!text_blank(list))
            room[n++] = *list;
    room[n] = '\0';
    return room;
}

/* false: return *code. */
static bool read_options(struct recovery *r, int *code)
{
    static char voters[MEMBERS_MAX * NAME_SIZE], fenced[MEMBERS_MAX * NAME_SIZE];
    const char *const *given = r->x->given;
    if (!args_read(r->x, 0, NULL, code))
        return false;
    r->root = (struct rootkey){given[RECOVER_ROOT_KEY], given[RECOVER_PASSPHRASE]};
    r->voters = read_names(voters, sizeof voters, given[RECOVER_VOTERS]);
    r->fenced = read_names(fenced, sizeof fenced, given[RECOVER_FENCED]);
    r->confirm = given[RECOVER_CONFIRM];
    r->loss = given[RECOVER_LOSS];
    r->to = given[RECOVER_TO];
    r->dry = given[RECOVER_DRY];
    if (r->to && !r->loss)
        *code = usage(r->x, "--to requires --allow-data-loss",
                      "--to chooses which server's data to keep "
                      "when commits may be lost.");
    else if ((r->confirm == NULL) != (r->fenced == NULL))
        *code = usage(r->x, "--confirm and --fenced must be used together",
                      "For an unattended run, name the cluster and every member that you have confirmed is "
                      "down.");
    else if (r->root.file == NULL && !r->dry)
        *code = usage(
            r->x, "the root key is required",
            "Recovery must be signed with the root key that \"pgmesh init\" created. Specify it with "
            "--root-key FILE, or use --dry-run.");
    return *code == EXIT_OK;
}

static int open_all(struct recovery *r)
{
    struct problem problem = {0};
    if (r->x->from != NULL)
        return usage(r->x, "this command needs a running member, but --from reads saved output",
                     "Omit --from to connect to a member.");
    int code = client_open(&r->client, r->x);
    if (code != EXIT_OK)
        return code;
    if (!cluster_load(r->client.cluster_file, &r->cluster, &problem))
        return output_problem(&r->x->out, EXIT_REFUSED, &problem);
    code = client_ask(&r->client, json_pack("{s:s}", "command", "recover"), &r->survey);
    return code == EXIT_OK ? client_roster(&r->client, &r->roster, &r->cluster) : code;
}

/* ---- confirmation -------------------------------------------------------------------------------------------------------- */

static bool listed(const char *list, const char *name, size_t n)
{
    for (const char *at = list; at; at = strchr(at, ',') ? strchr(at, ',') + 1 : NULL)
        if (strcspn(at, ",") == n && strncmp(at, name, n) == 0)
            return true;
    return false;
}

/* Every silent one is named, and nobody else: who is heard is not dead. */
static int check_fenced(const struct recovery *r)
{
    const char *silent = recover_silent(r);
    for (const char *at = silent; *at; at += strcspn(at, ","), at += *at == ',')
        if (!listed(r->fenced, at, strcspn(at, ",")))
            return output_fail(
                &r->x->out, EXIT_REFUSED,
                text("%.*s is unreachable, but is not listed in --fenced", (int)strcspn(at, ","), at),
                text("Unreachable members: %s.", silent),
                "Make sure that every unreachable member is down, and list them all with "
                "--fenced.");
    for (const char *at = r->fenced; *at; at += strcspn(at, ","), at += *at == ',')
        if (!listed(silent, at, strcspn(at, ",")))
            return output_fail(
                &r->x->out, EXIT_REFUSED,
                text("%.*s is listed in --fenced, but is not one of the unreachable members",
                     (int)strcspn(at, ","), at),
                text("Unreachable members: %s.", *silent ? silent : "none"), NULL);
    return EXIT_OK;
}

static int wrong_name(const struct recovery *r, const char *typed)
{
    return output_fail(&r->x->out, EXIT_OTHER_CLUSTER,
                       text("this is cluster %s, not %s", r->cluster.name, typed), "Nothing was done.",
                       "Check the cluster name that you entered. To reach a different cluster, use --config"
                       " or --control.");
}

static int confirm(const struct recovery *r)
{
    char typed[NAME_SIZE + 2] = "";
    if (r->confirm != NULL)
        return strcmp(r->confirm, r->cluster.name) == 0 ? check_fenced(r) : wrong_name(r, r->confirm);
    if (!isatty(STDIN_FILENO))
        return output_fail(&r->x->out, EXIT_USAGE, "confirmation is required, but no terminal is available",
                           "Standard input is not a terminal.",
                           "For an unattended run, use --confirm CLUSTER --fenced MEMBER,...");
    output_blank(&r->x->out);
    tty_show();
    if (*recover_silent(r))
        fprintf(stderr, "  To confirm that %s are down and that \"%s\" should continue without them, ",
                recover_silent(r), r->cluster.name);
    else
        fprintf(stderr, "  To confirm the recovery of \"%s\", ", r->cluster.name);
    fputs("type the cluster name: ", stderr);
    if (fgets(typed, sizeof typed, stdin) == NULL)
        typed[0] = '\0';
    typed[strcspn(typed, " \t\r\n")] = '\0';
    return strcmp(typed, r->cluster.name) == 0 ? EXIT_OK : wrong_name(r, *typed ? typed : "(nothing)");
}

/* ---- the deed -------------------------------------------------------------------------------------------------------------- */

/* The record as the root shall decide it, and the roster's line that says so. */
static int sign(struct recovery *r, const struct key *root, struct certificate *cert,
                char line[static ROSTER_LINE_SIZE])
{
    struct reform f = {.epoch = r->epoch + 1, .nonce = keys_random_u64()};
    const char *why = NULL;
    struct sync_member primary = {0};
    if (r->primary)
        primary = (struct sync_member){.id = r->primary->wal.id, .dir = r->primary->wal.dir};
    memset(cert, 0, sizeof *cert);
    cert->proposal.record = r->base.proposal.record;
    if (r->old.system_id != 0)
        reform_return_to(&cert->proposal.record, &r->old);
    else if (r->primary && r->primary->wal.wal_term > cert->proposal.record.term)
        reform_add_timeline(&cert->proposal.record, r->primary->timeline, r->primary->wal.wal_term);
    if (f.epoch >= REFORM_EPOCH_MAX ||
        !reform_record(&cert->proposal.record, &r->left, r->primary ? &primary : NULL, &why))
        return output_fail(&r->x->out, EXIT_REFUSED, "could not recover the quorum", why, NULL);
    record_hash(f.hash, &cert->proposal.record);
    cert->proposal.ballot = reform_ballot(&f);
    roster_sign_reform(line, &r->cluster, &f, r->roster.version + 1, root);
    return EXIT_OK;
}

static int submit(struct recovery *r, const struct certificate *cert, const char *line)
{
    json_auto_t *answer = NULL;
    json_t *request =
        json_pack("{s:s,s:s,s:o}", "command", "recover", "line", line, "record", status_certificate(cert));
    return client_ask(&r->client, request, &answer);
}

/* Somebody is primary, and writable: the takeover that follows by itself.  *status is then a new reference. */
static int await_primary(struct recovery *r, uint64_t term, json_t **status, struct view *v)
{
    for (int i = 0; i < SERVES_TRIES; i++) {
        json_decrefp(status);
        r->x->out.quiet = true;
        int code = client_ask(&r->client, json_pack("{s:s}", "command", "status"), status);
        r->x->out.quiet = false;
        if (code == EXIT_OK) {
            view_read(v, *status);
            if (v->serving && v->term > term)
                return EXIT_OK;
        }
        poll(NULL, 0, SERVES_MS);
    }
    return output_fail(&r->x->out, EXIT_NO_PRIMARY,
                       "the quorum has been restored, but no primary accepts writes yet",
                       text("pgmesh waited %d seconds.", SERVES_TRIES * SERVES_MS / 1000),
                       "\"pgmesh status\" and \"pgmesh why-not\" show what the cluster is waiting for. "
                       "If node.conf keeps the survivors from being promoted, edit it and reload the member.");
}

static int reform_voters(struct recovery *r, const struct key *root)
{
    static struct certificate cert;
    static struct view v;
    char line[ROSTER_LINE_SIZE];
    json_auto_t *status = NULL;
    int code = confirm(r);
    if (code != EXIT_OK || (code = sign(r, root, &cert, line)) != EXIT_OK ||
        (code = submit(r, &cert, line)) != EXIT_OK)
        return code;
    output_text(&r->x->out, 2, "%s; a failover follows to choose the primary",
                r->old.system_id ? "the cluster returns to its old data" : "the quorum has been restored");
    if ((code = await_primary(r, cert.proposal.record.term, &status, &v)) != EXIT_OK)
        return code;
    output_tone(&r->x->out, TONE_GOOD, 2, "%s is primary of term %llu", v.primary, v.term);
    recover_readmit(r, root);
    json_t *out = recover_json(r);
    json_object_update_new(
        out, json_pack("{s:b,s:I,s:s}", "done", 1, "new_term", (json_int_t)v.term, "new_primary", v.primary));
    output_json(&r->x->out, out);
    return EXIT_OK;
}

static int recover(struct recovery *r)
{
    struct key root;
    int code = recover_judge(r);
    if (code != EXIT_OK)
        return code;
    recover_report(r);
    if (r->dry) {
        output_json(&r->x->out, recover_json(r));
        output_blank(&r->x->out);
        output_text(&r->x->out, 2, "Nothing was done (--dry-run).");
        return EXIT_OK;
    }
    if ((code = rootkey_for(r->x, &r->cluster, &r->roster, &r->root, &root)) != EXIT_OK)
        return code;
    code = reform_voters(r, &root);
    keys_wipe(&root, sizeof root);
    return code;
}

int command_recover(struct inspect *x)
{
    static struct recovery r;
    r = (struct recovery){.x = x};
    int code = EXIT_OK;
    if (!read_options(&r, &code))
        return code;
    code = open_all(&r);
    if (code == EXIT_OK)
        code = recover(&r);
    json_decref(r.survey);
    return code;
}
