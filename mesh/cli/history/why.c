/* why.c: pgmesh why [TERM]: a term's dossier, for people. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/cli/history/why.h"
#include "mesh/cli/history/eyewitness.h"
#include "mesh/io/storage/failover_cause.h"
#include "mesh/io/client/loss_report.h"
#include "mesh/cli/history/past_keys.h"
#include "mesh/io/cluster/key_history.h"

#include "mesh/cli/common/client.h"
#include "mesh/io/system/event_fields.h"
#include "mesh/io/util/file.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/wire/justification.h"

enum { WHY_CERTIFICATE, WHY_CLUSTER_FILE, WHY_ROSTER, WHY_REPORT };
const struct option_row options_why[] = {
    [WHY_CERTIFICATE] =
        {"certificate", "FILE",
         "read failover certificates from this file: one per line, newest first, in hexadecimal as in "
         "the JSON "
         "output"},
    [WHY_CLUSTER_FILE] = {"cluster-file", "FILE",
                          "cluster file with the trusted keys (default: the file \"cluster\" next to the "
                          "configuration file)"},
    [WHY_ROSTER] =
        {"roster", "FILE",
         "a member's state/roster file, for members and keys added after the cluster was created "
         "(default: ask the member)"},
    [WHY_REPORT] = {"report", NULL, "print an incident report in Markdown, with measurements"},
    {NULL, NULL, NULL},
};

/* ---- for people --------------------------------------------------------------------------------------------------- */

static void print_sentence(const struct why *w)
{
    struct line l;
    why_sentence(w, &w->measured, &l);
    if (l.n == 0)
        return;
    output_tone(&w->x->out, TONE_STRONG, 0, "%s", l.s);
    output_blank(&w->x->out);
}

static void print_head(const struct why *w)
{
    const struct dossier *d = &w->dossier;
    const struct record *r = &d->certificate.proposal.record;
    const char *at = FIELD_TEXT(w->answer, at);
    bool takeover = dossier_takes_over(d);
    output_tone(&w->x->out, takeover ? TONE_PLAIN : TONE_STRONG, 2, "%s · term %s%llu%s%s · %s%s%s",
                why_kind(w), takeover ? text("%llu → ", (unsigned long long)r->term - 1) : "",
                (unsigned long long)r->term, *at == '\0' ? "" : " · ", at, why_former(w),
                takeover                      ? " → "
                : d->kind == DOSSIER_REFORMED ? "no primary yet; data taken from "
                                              : "primary ",
                why_name(w, r->primary));
    output_blank(&w->x->out);
}

static void print_why(const struct why *w)
{
    const struct justification *j = &w->dossier.certificate.proposal.why;
    unsigned released = justification_count_votes(j, VERDICT_RELEASED);
    if (justification_reformed(j))
        output_field(&w->x->out, "why", "a new primary had to be elected after a quorum recovery");
    else if (released > 0)
        output_field(&w->x->out, "why", "%s gave up its lease, as confirmed by %u of the voters",
                     why_former(w), released);
    else
        output_field(&w->x->out, "why",
                     "the lease of %s expired, and the voters agreed to a failover within %s", why_former(w),
                     text_duration(justification_find_wait_ms(j)));
    struct line pause;
    why_explain_pause(w, &pause);
    if (pause.n > 0)
        output_field(&w->x->out, "pause", "%s", pause.s);
    if (j->has_command)
        output_field(
            &w->x->out, "command", "%s%s requested %s%s%s%s · %s", why_name(w, j->command.who),
            j->command.approved ? text(" (approved by %s)", why_name(w, j->command.approval.who)) : "",
            j->command.kind == COMMAND_FAILOVER     ? "a failover"
            : j->command.kind == COMMAND_SWITCHOVER ? "a switchover"
                                                    : "that automatic failover resume",
            j->command.target == MEMBER_NONE ? "" : text(" to %s", why_name(w, j->command.target)),
            j->command.allow_data_loss ? ", data loss allowed" : "",
            *j->command.why == '\0' ? "" : text(" (%s)", j->command.why),
            !w->dossier.command_holds ? j->command.approved ? "signatures NOT VALID" : "signature NOT VALID"
            : j->command.approved     ? "both signatures valid"
                                      : "signature valid");
}

static void print_who(const struct why *w)
{
    const struct dossier *d = &w->dossier;
    const struct justification *j = &d->certificate.proposal.why;
    const struct voters *voters = &d->certificate.proposal.record.voters;
    struct line l = {0}, silent = {0};
    for (int i = 0; i < j->n_promises; i++) {
        const struct promise *p = &j->promises[i];
        const char *name = why_name(w, p->who), *gap = i == 0 ? "" : "; ";
        if (!d->promise_holds[i])
            line_add(&l, "%sthe vote of %s is NOT VALID", gap, name);
        else if (p->verdict == VERDICT_RELEASED)
            line_add(&l, "%s%s agreed because the lease was given up", gap, name);
        else
            line_add(&l, "%s%s agreed %s%s after the lease expired%s", gap, name,
                     p->silent_ms >= 1000 ? "at least " : "", /* A voter that was down counts from its start. */
                     text_duration(p->silent_ms),
                     p->verdict == VERDICT_UNFENCED ? " (the old primary still showed activity)" : "");
    }
    for (int i = 0; i < voters->n; i++)
        if ((d->promised & 1u << i) == 0)
            line_add(&silent, "%s%s", silent.n == 0 ? "" : ", ", why_name(w, voters->v[i].id));
    output_field(&w->x->out, "who", "%s%s%s", l.s, silent.n == 0 ? "" : " · no valid vote is recorded from ",
                 silent.s);
}

static void print_data(const struct why *w)
{
    const struct dossier *d = &w->dossier;
    const struct proposal *p = &d->certificate.proposal;
    struct line l = {0};
    for (int i = 0; i < p->why.n_seals; i++)
        line_add(&l, "%s%s sealed its %s at %s on timeline %u%s", i == 0 ? "" : ", ",
                 why_name(w, p->why.seals[i].sealed.id),
                 dir_is_log(p->why.seals[i].sealed.dir) ? "witness log" : "WAL", text_lsn(p->why.seals[i].sealed.lsn),
                 p->why.seals[i].sealed.timeline, d->seal_holds[i] ? "" : " (SIGNATURE NOT VALID)");
    if (p->record.durability == DURABILITY_ASYNC)
        line_add(&l, " · in async mode, commits that had not been replicated are lost");
    else if (d->doubt[DOUBT_SEALS][0] != '\0')
        line_add(&l, " · it is NOT PROVEN that %s, so commits may be missing",
                 dossier_voters_proven(d) ? text("%s was the primary", why_name(w, p->why.former))
                                          : "the members that elected the new primary were voters");
    else if (d->former_sealed && dossier_former_proven(d) && !loss_report_has_caveat(w->answer))
        line_add(&l, " · the old primary %s also reported where its WAL ends, so no commit can be missing",
                 why_name(w, p->why.former));
    else if (d->seals_enough && loss_report_has_caveat(w->answer))
        line_add(&l, " · the seals cover only the commits that a synchronous standby had confirmed");
    else if (d->seals_enough)
        line_add(&l,
                 " · no acknowledged commit is missing: the certificate has the required seals, from "
                 "%u of %u %s%s",
                 d->seals_needed[0], p->record.sync[0].n,
                 record_find_witness(&p->record) != MEMBER_NONE ? "members that acknowledged commits"
                                                                : "synchronous standbys",
                 d->seals_needed[1] > 0
                     ? text(" and from %u of %u in a second set", d->seals_needed[1], p->record.sync[1].n)
                     : "");
    else
        line_add(&l, " · there are TOO FEW seals to prove that no acknowledged commit is missing");
    output_field(&w->x->out, "data", "%s", l.s);
}

static void print_not(const struct why *w)
{
    const struct dossier *d = &w->dossier;
    const struct justification *j = &d->certificate.proposal.why;
    json_auto_t *unsealed = json_copy(FIELD(w->answer, passed_over));
    const char *name;
    json_t *step;
    if (d->chosen < 0)
        return;
    if (j->n_seals == 1 && json_object_size(unsealed) == 0)
        output_field(&w->x->out, "chosen", "%s is the only server whose WAL position is in the certificate",
                     why_name(w, j->seals[0].sealed.id));
    for (int i = 0; i < j->n_seals; i++) {
        name = why_name(w, j->seals[i].sealed.id);
        json_object_del(unsealed, name);
        if (i != d->chosen)
            output_field(&w->x->out, "skipped", "%s was not chosen: %s", name, why_skipped(w, i));
    }
    /* The certificate leaves out a seal that is ahead of the chosen one, or that the proof does not need. */
    json_object_foreach(unsealed, name, step)
        output_field(&w->x->out, "skipped", "%s was not chosen: %s", name,
                     why_explain_step(json_text(unsealed, name)));
}

static void print_doubts(const struct why *w)
{
    for (int i = 0; i < DOUBTS; i++)
        if (w->dossier.doubt[i][0] != '\0')
            output_field(&w->x->out, "caveat", "%s", w->dossier.doubt[i]);
}

static void print_proof(const struct why *w)
{
    const struct dossier *d = &w->dossier;
    const struct record *r = &d->certificate.proposal.record;
    struct line l = {0};
    if (d->kind == DOSSIER_FIRST) {
        output_field(&w->x->out, "proof", "the cluster state is signed by the cluster's root key");
        return;
    }
    if (d->kind == DOSSIER_REFORMED) {
        for (int i = 0; i < r->voters.n; i++)
            line_add(&l, "%s%s", i == 0 ? "" : ", ", why_name(w, r->voters.v[i].id));
        output_field(&w->x->out, "proof", "%s%s",
                     d->valid ? "the cluster state is signed by the cluster's root key"
                              : "the certificate is NOT VALID: ",
                     d->wrong);
        output_field(&w->x->out, "voters", "the voters after the recovery are %s", l.s);
        return;
    }
    for (int i = 0; i < d->certificate.n_accepted; i++)
        line_add(&l, "%s%s", i == 0 ? "" : ", ", why_name(w, d->certificate.accepted[i].who));
    output_field(&w->x->out, "proof",
                 "the certificate is %s; it was signed by %s (%d of %d voters, "
                 "quorum rule: %s)%s%s",
                 !d->valid                  ? "NOT VALID"
                 : dossier_voters_proven(d) ? "valid"
                                            : "valid only if its signers were voters (not proven)",
                 l.s, __builtin_popcount(d->accepted), r->voters.n,
                 r->voters.rule == RULE_SITES ? "sites" : "majority", d->valid ? "" : " · ", d->wrong);
}

/* What it cost, and how long each step took. */
static void print_times(const struct why *w)
{
    const struct why_measured *m = &w->measured;
    struct line l;
    if (m->outage_ms >= 0)
        output_field(&w->x->out, "cost", "there was no primary for %.2f s, as measured by %s · %s",
                     (double)m->outage_ms / 1000, m->observer, why_lost(w, m));
    else
        output_field(&w->x->out, "cost", "the outage was not measured · %s", why_lost(w, m));
    if (FIELD_FLAG(w->answer, commits_held))
        output_field(&w->x->out, "commits", "the previous primary had the commit library, so canceling a "
                                            "commit did not make it succeed or become visible");
    why_phases(m, &l);
    if (l.n > 0)
        output_field(&w->x->out, "seconds", "%s", l.s);
    if (m->follower_us >= 0)
        output_field(&w->x->out, "after", "%s was the first standby to stream from %s", m->follower,
                     why_name(w, w->dossier.certificate.proposal.record.primary));
}

/* Each event by its seconds before and after the decision. */
static void print_events(const struct why *w)
{
    static const struct column columns[] = {{"SECONDS", 0, true}, {"EVENT", 0, false}, {"", 0, false}};
    const json_t *events = FIELD(w->answer, events);
    long long decided = FIELD_NUMBER(w->answer, at_us, -1);
    size_t i;
    json_t *one;
    struct table t = table_open(columns, 3);
    json_array_foreach((json_t *)events, i, one)
    {
        if (!why_story(w, one))
            continue;
        table_cell(&t, TONE_PLAIN, "%+.3f", (double)(FIELD_NUMBER(one, at_us, -1) - decided) / 1e6);
        table_cell(&t, TONE_STRONG, "%s", FIELD_TEXT(one, name));
        table_cell(&t, TONE_PLAIN, "%s", json_message(one));
    }
    if (t.n_cells > 0) {
        output_blank(&w->x->out);
        table_print(&w->x->out, &t);
    }
}

static void print_text(const struct why *w)
{
    print_sentence(w);
    print_head(w);
    if (dossier_takes_over(&w->dossier)) {
        print_why(w);
        print_who(w);
        print_data(w);
        print_not(w);
    }
    print_proof(w);
    print_doubts(w);
    if (dossier_takes_over(&w->dossier))
        print_times(w);
    print_events(w);
}

/* ---- where it comes from ------------------------------------------------------------------------------------------ */

static int not_a_certificate(struct why *w)
{
    return output_fail(&w->x->out, EXIT_REFUSED, "invalid certificate",
                       "The input is not hexadecimal, or does not have the structure of a certificate.",
                       "\"pgmesh why --output json | jq -r .certificate\" prints a valid certificate.");
}

/* One word in hex. */
static bool bytes_of(uint8_t out[static FRAME_BODY_MAX], size_t *n, const char *hex)
{
    size_t length = strcspn(hex, " \t\r\n");
    *n = length / 2;
    return length > 0 && length % 2 == 0 && *n <= FRAME_BODY_MAX && hex_get(out, *n, hex, length);
}

static const char *next_word(const char *text)
{
    static const char space[] = " \t\r\n";
    text += strcspn(text, space);
    return text + strspn(text, space);
}

/* `before`: those of before, newest first; "" where there is none. */
static int read_hex(struct why *w, const char *hex, const char *before)
{
    static uint8_t bytes[FRAME_BODY_MAX];
    static struct certificate earlier[WHY_BEFORE_MAX];
    size_t n;
    int have = 0;
    for (const char *one = before; *one != '\0' && have < WHY_BEFORE_MAX; one = next_word(one))
        if (!bytes_of(bytes, &n, one) || !wire_get_decided(&earlier[have++], bytes, n))
            return not_a_certificate(w);
    if (!bytes_of(bytes, &n, hex) || !dossier_read(&w->dossier, bytes, n, earlier, have, &w->cluster))
        return not_a_certificate(w);
    w->before = before;
    return EXIT_OK;
}

static int load_cluster(struct why *w, const char *path)
{
    struct problem problem = {0};
    if (*path == '\0')
        return usage(w->x, "no cluster file was specified",
                     "To verify a certificate, use --cluster-file FILE, or --config FILE in a directory that "
                     "has a cluster file.");
    keys_begin();
    return cluster_load(path, &w->cluster, &problem) ? EXIT_OK
                                                     : output_problem(&w->x->out, EXIT_REFUSED, &problem);
}

static int take_roster(struct why *w, const char *text, size_t n, const char *path)
{
    struct problem problem = {0};
    int news;
    return roster_merge(&w->roster, &w->cluster, text, n, path, &news, &problem)
               ? EXIT_OK
               : output_problem(&w->x->out, EXIT_REFUSED, &problem);
}

static int read_roster(struct why *w)
{
    struct problem problem = {0};
    size_t n;
    char *text = file_read(w->roster_file, FILE_TEXT, ROSTER_MAX, &n, &problem);
    int code = text == NULL ? output_problem(&w->x->out, EXIT_REFUSED, &problem)
                            : take_roster(w, text, n, w->roster_file);
    free(text);
    return code;
}

/* Members and keys that came later are in the roster, each line of it the root's: in a file, in the answer that was saved, or
 * with the member that is asked. */
static int merge_roster(struct why *w, struct client *client)
{
    const char *saved = FIELD_TEXT(w->answer, roster);
    if (w->roster_file != NULL)
        return read_roster(w);
    if (client == NULL || client->recorded != NULL)
        return *saved == '\0' ? EXIT_OK
                              : take_roster(w, saved, strlen(saved), "the roster in the saved file");
    return client_roster(client, &w->roster, &w->cluster);
}

static int load_roster(struct why *w, struct client *client)
{
    static struct cluster file;
    file = w->cluster;
    int code = merge_roster(w, client);
    if (code != EXIT_OK)
        return code;
    bool asks = w->roster_file == NULL && client != NULL && client->recorded == NULL;
    w->key_history = asks ? past_keys_fetch(client) : past_keys_find(w->roster_file, w->answer);
    key_history_load(&w->cluster, &file, &w->roster, json_string_value(w->key_history));
    return EXIT_OK;
}

static int from_file(struct why *w)
{
    struct problem problem = {0};
    size_t n;
    if (w->cluster_file == NULL)
        return usage(w->x, "no cluster file was specified",
                     "To verify a certificate, use --cluster-file FILE.");
    int code = load_cluster(w, w->cluster_file);
    if (code == EXIT_OK)
        code = load_roster(w, NULL);
    if (code != EXIT_OK)
        return code;
    char *hex = file_read(w->certificate, FILE_TEXT, FILE_TEXT_MAX, &n, &problem);
    if (hex == NULL)
        return output_problem(&w->x->out, EXIT_REFUSED, &problem);
    while (n > 0 && strchr(" \t\r\n", hex[n - 1]) != NULL)
        hex[--n] = '\0';
    w->answer = json_pack("{s:s%,s:s}", "certificate", hex, strcspn(hex, " \t\r\n"), "certificate_before",
                          next_word(hex));
    free(hex);
    return read_hex(w, FIELD_TEXT(w->answer, certificate), FIELD_TEXT(w->answer, certificate_before));
}

/* A member of an earlier release sends no cause, but its events may show one. */
static void complete_cause(json_t *answer)
{
    json_t *causes = json_object(), *one;
    size_t i;
    json_array_foreach(FIELD(answer, events), i, one)
        failover_cause_collect(causes, FIELD_TEXT(one, name), FIELD(one, fields));
    if (FIELD(answer, cause) == NULL)
        failover_cause_attach(answer, causes);
    json_decref(causes);
}

static int from_member(struct why *w)
{
    static struct client client;
    char *end = NULL;
    errno = 0;
    unsigned long long term = w->term == NULL ? 0 : strtoull(w->term, &end, 10);
    if (w->term != NULL &&
        (*w->term < '0' || *w->term > '9' || *end != '\0' || term == 0 || errno != 0 || term > INT64_MAX))
        return usage(w->x, text("invalid term \"%s\"", w->term),
                     "A term is a positive number. \"pgmesh history\" lists the terms.");
    int code = client_open(&client, w->x);
    if (code == EXIT_OK)
        code = load_cluster(w, w->cluster_file != NULL ? w->cluster_file : client.cluster_file);
    if (code != EXIT_OK)
        return code;
    if (term == 1) { /* nobody voted on it: the cluster file has it, and the root's word for it */
        w->dossier.certificate.proposal.record = w->cluster.first;
        dossier_verify(&w->dossier, NULL, 0, &w->cluster);
        return EXIT_OK;
    }
    json_t *wanted = w->term == NULL ? json_null() : json_integer((json_int_t)term);
    json_auto_t *request = json_pack("{s:s,s:o}", "command", "why", "term", wanted);
    code = client_ask_any(&client, json_incref(request), &w->answer);
    if (code != EXIT_OK)
        return code;
    eyewitness_complete_why(&client, w->cluster.name, request, &w->answer);
    eyewitness_complete_choice(&client, w->answer);
    event_fields_complete(FIELD(w->answer, events));
    complete_cause(w->answer);
    if ((code = load_roster(w, &client)) != EXIT_OK)
        return code;
    const char *error = FIELD_TEXT(w->answer, error);
    if (*error != '\0')
        return output_fail(
            &w->x->out, EXIT_REFUSED, error, NULL,
            w->term == NULL
                ? "\"pgmesh why 1\" shows the initial cluster state. If this member's journal is "
                  "incomplete, run the command on another member."
                : "\"pgmesh history\" lists the terms. If this member's journal is incomplete, run the "
                  "command on another member.");
    long long newest = FIELD_NUMBER(w->answer, through, 0);
    if (newest > FIELD_NUMBER(w->answer, term, 0))
        output_notice(&w->x->out,
                      text("this is the last election that %s saw, but the cluster is now in term %lld",
                           FIELD_TEXT(w->answer, self), newest),
                      text("Run \"pgmesh why %lld\". If this member missed that change, run it on another member.",
                           newest));
    return read_hex(w, FIELD_TEXT(w->answer, certificate), FIELD_TEXT(w->answer, certificate_before));
}

int command_why(struct inspect *x)
{
    static struct why w;
    int code = EXIT_OK;
    if (!args_read(x, 1, "Specify at most one term.", &code))
        return code;
    w = (struct why){.x = x,
                     .term = x->words[0],
                     .certificate = x->given[WHY_CERTIFICATE],
                     .cluster_file = x->given[WHY_CLUSTER_FILE],
                     .roster_file = x->given[WHY_ROSTER]};
    code = w.certificate != NULL ? from_file(&w) : from_member(&w);
    if (code == EXIT_OK) {
        why_measure(&w);
        code = w.dossier.valid ? EXIT_OK : EXIT_REFUSED;
        if (x->out.json)
            why_json(&w);
        else if (x->given[WHY_REPORT])
            why_report(&w);
        else
            print_text(&w);
    }
    json_decref(w.answer);
    json_decref(w.key_history);
    key_history_free(&w.cluster);
    return code;
}
