/* audit.c: see audit.h. */
#include "mesh/cli/history/audit.h"
#include "mesh/cli/history/past_keys.h"
#include "mesh/io/cluster/key_history.h"

#include "mesh/cli/history/audit_verify.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/file.h"
#include "mesh/io/cluster/roster.h"
#include "mesh/core/state/right.h"
#include "mesh/io/system/json_fields.h"

#include <stdlib.h>
#include <string.h>

/* ---- shown, and exported ------------------------------------------------------------------------------------------ */

/* Persons and keys that came after the cluster file, so that the document and that file are enough for a proof. */
static int ask_roster(struct client *client, json_t **roster)
{
    json_auto_t *answer = NULL;
    if (client->recorded != NULL) {
        *roster = json_incref(FIELD(client->recorded, roster));
        return EXIT_OK;
    }
    int code = client_ask_any(client, json_pack("{s:s}", "command", "roster"), &answer);
    *roster = json_text_or_null(FIELD_TEXT(answer, roster));
    return code;
}

static int export_orders(struct inspect *x, struct client *client, const json_t *answer, const char *since)
{
    json_auto_t *roster = NULL;
    int code = ask_roster(client, &roster);
    if (code == EXIT_OK)
        output_json(&x->out,
                    json_pack("{s:s,s:s?,s:s,s:s?,s:O,s:O?,s:o*}", "cluster", FIELD_TEXT(answer, cluster),
                              "cluster_id", json_string_value(FIELD(answer, cluster_id)), "self",
                              FIELD_TEXT(answer, self), "since", since, "orders", FIELD(answer, events),
                              "roster", roster, "key_history", past_keys_fetch(client)));
    return code;
}

static void print_orders(struct inspect *x, const json_t *list)
{
    static const struct column columns[] = {
        {"AT", 0, false}, {"TERM", 1, true}, {"EVENT", 0, false}, {"", 0, false}};
    size_t i;
    json_t *one;
    struct table t = table_open(columns, 4);
    json_array_foreach(list, i, one) {
        table_cell(&t, TONE_PLAIN, "%.19sZ", FIELD_TEXT(one, at));
        table_cell(&t, TONE_PLAIN, "%lld", FIELD_NUMBER(one, term, 0));
        table_cell(&t, TONE_PLAIN, "%s", FIELD_TEXT(one, name));
        table_cell(&t, TONE_PLAIN, "%s", FIELD_TEXT(one, text));
    }
    table_print(&x->out, &t);
}

int audit_show(struct inspect *x, struct client *client, const char *since, int64_t from_us)
{
    json_auto_t *answer = NULL;
    int code = client_ask(client,
                          json_pack("{s:s,s:I,s:b,s:[s,s,s,s,s,s,s]}", "command", "events", "since",
                                    (json_int_t)from_us, "signed", (int)x->out.json, "names", "+order",
                                    "+pending", "+command", "-command", "+work", "-work", "+work-stopped"),
                          &answer);
    if (code != EXIT_OK)
        return code;
    const json_t *list = FIELD(answer, events);
    if (x->out.json)
        code = export_orders(x, client, answer, since);
    else if (json_array_size(list) == 0)
        output_text(&x->out, 2, "The journal of %s contains no commands.", FIELD_TEXT(answer, self));
    else
        print_orders(x, list);
    return code;
}

/* ---- proven ------------------------------------------------------------------------------------------------------- */

enum { ORDERS_FILE_MAX = 256 * 1024 * 1024 };

struct proving {
    struct inspect *x;
    const struct orders_files *files;
    struct cluster cluster, now; /* as its file has it; with the roster of the document at hand */
    struct roster roster;
    json_t *list; /* as proof_json() has them */
    int n, wrong;
};

static json_t *proof_json(const struct order_proof *p, const json_t *order, const struct cluster *c)
{
    const struct command *m = &p->command;
    char when[CLOCK_TEXT_SIZE];
    bool read = m->who != MEMBER_NONE;
    json_t *out =
        json_pack("{s:b,s:o,s:o,s:s,s:s}", "valid", (int)p->valid, "wrong", json_text_or_null(p->wrong),
                  "not_proven", json_text_or_null(p->doubt), "name", FIELD_TEXT(order, name), "text",
                  *p->sentence != '\0' ? p->sentence : FIELD_TEXT(order, text));
    if (read)
        json_object_update_new(
            out, json_pack("{s:s,s:s,s:s?,s:s,s:s?,s:b,s:I,s:o}", "signed_at",
                           clock_print(when, order_signed_us(m)), "by", cluster_member_name(c, m->who),
                           "approved_by", m->approved ? cluster_member_name(c, m->approval.who) : NULL,
                           "command", right_deed_of(m), "target",
                           m->target != MEMBER_NONE ? cluster_member_name(c, m->target) : NULL,
                           "allow_data_loss", (int)m->allow_data_loss, "term", (json_int_t)m->term, "why",
                           json_text_or_null(m->why)));
    return out;
}

static void print_proof(struct output *o, const json_t *one)
{
    const char *at = FIELD_TEXT(one, signed_at), *why = FIELD_TEXT(one, why), *wrong = FIELD_TEXT(one, wrong),
               *doubt = FIELD_TEXT(one, not_proven);
    bool valid = FIELD_FLAG(one, valid);
    const char *verdict = "NOT VERIFIED: ";
    if (valid)
        verdict = *FIELD_TEXT(one, approved_by) != '\0' ? "both signatures valid" : "signature valid";

    output_tone(o, valid ? TONE_PLAIN : TONE_BAD, 4, "%.19s%s%s%s%s%s · %s%s%s", at, *at != '\0' ? "Z  " : "",
                FIELD_TEXT(one, text), *why != '\0' ? " (" : "", why, *why != '\0' ? ")" : "", verdict,
                *doubt != '\0' && valid ? "; " : "", valid ? doubt : wrong);
}

/* What came of one is a member's word, which nobody signs. */
static bool is_order(const json_t *event)
{
    const char *name = FIELD_TEXT(event, name);
    return strcmp(name, "+order") == 0 || strcmp(name, "+pending") == 0;
}

static void prove_orders(struct proving *v, const json_t *orders)
{
    struct order_proof p;
    size_t i;
    json_t *one;
    json_array_foreach(orders, i, one) {
        if (!is_order(one))
            continue;
        v->n++;
        v->wrong += !audit_verify_order(&p, one, &v->now);
        json_array_append_new(v->list, proof_json(&p, one, &v->now));
    }
}

static int take_roster(struct proving *v, const json_t *document)
{
    struct problem problem = {0};
    const char *file = v->files->roster, *lines = FIELD_TEXT(document, roster);
    size_t n = strlen(lines);
    char *read = file != NULL ? file_read(file, FILE_TEXT, ROSTER_MAX, &n, &problem) : NULL;
    int news;
    key_history_free(&v->now);
    v->now = v->cluster;
    roster_clear(&v->roster);

    bool good = file == NULL || read != NULL;
    if (good && n > 0)
        good = roster_merge(&v->roster, &v->now, read != NULL ? read : lines, n,
                            file != NULL ? file : "the roster in the saved file", &news, &problem);
    free(read);
    json_auto_t *history = past_keys_find(file, document);
    key_history_load(&v->now, &v->cluster, &v->roster, json_string_value(history));
    return good ? EXIT_OK : output_problem(&v->x->out, EXIT_REFUSED, &problem);
}

static int prove_document(struct proving *v, const json_t *document, int line)
{
    const char *theirs = FIELD_TEXT(document, cluster_id);
    const json_t *orders = FIELD(document, orders);
    const char *id = text_hex(v->cluster.id.b, CLUSTER_ID_SIZE);

    if (!json_is_array(orders))
        return output_fail(&v->x->out, EXIT_REFUSED,
                           text("file \"%s\" contains no commands", v->files->orders),
                           text("The JSON document that ends on line %d has no \"orders\" array.", line),
                           "Create such a file with \"pgmesh history --orders --output json > FILE\".");
    if (*theirs != '\0' && strcmp(theirs, id) != 0)
        return output_fail(
            &v->x->out, EXIT_OTHER_CLUSTER,
            text("file \"%s\" contains commands of another cluster", v->files->orders),
            text("The commands were run in cluster \"%s\" (%s), but the cluster file "
                 "belongs to cluster \"%s\" (%s).",
                 FIELD_TEXT(document, cluster), theirs, v->cluster.name, id),
            "Use --cluster-file to specify the cluster file of the cluster in which the commands were run.");

    int code = take_roster(v, document);
    if (code == EXIT_OK)
        prove_orders(v, orders);
    return code;
}

static int count_lines(const char *text, size_t n)
{
    int lines = 0;
    for (size_t i = 0; i < n; i++)
        lines += text[i] == '\n';
    return lines;
}

/* One document after the other, as `>> FILE` has put them there. */
static int prove_text(struct proving *v, const char *json, size_t n)
{
    static const char space[] = " \t\r\n";
    size_t at = strspn(json, space);
    int code = EXIT_OK, line = 1 + count_lines(json, at);
    if (at == n)
        return output_fail(&v->x->out, EXIT_REFUSED, text("file \"%s\" is empty", v->files->orders), NULL,
                           NULL);

    while (at < n && code == EXIT_OK) {
        json_error_t error;
        json_auto_t *document = json_loadb(json + at, n - at, JSON_DISABLE_EOF_CHECK, &error);
        if (document == NULL)
            return output_fail(
                &v->x->out, EXIT_REFUSED, text("file \"%s\" is truncated or damaged", v->files->orders),
                text("Line %d: %s.", line + error.line - 1, error.text),
                "Nothing was verified. Each JSON document in the file must be unchanged output of \"pgmesh "
                "history --orders\".");

        line += count_lines(json + at, (size_t)error.position);
        at += (size_t)error.position;
        code = prove_document(v, document, line);
        size_t gap = strspn(json + at, space);
        line += count_lines(json + at, gap);
        at += gap;
    }
    return code;
}

static int load_cluster(struct proving *v)
{
    static struct client client;
    struct problem problem = {0};
    const char *path = v->files->cluster;
    int code = path == NULL ? client_open(&client, v->x) : EXIT_OK;
    if (code != EXIT_OK)
        return code;
    if (path == NULL)
        path = client.cluster_file;
    if (*path == '\0')
        return usage(v->x, "no cluster file was specified",
                     "Use --cluster-file FILE, or --config FILE in a directory that has a cluster file.");
    keys_begin();
    return cluster_load(path, &v->cluster, &problem) ? EXIT_OK
                                                     : output_problem(&v->x->out, EXIT_REFUSED, &problem);
}

static int tell_proven(struct proving *v)
{
    size_t i;
    json_t *one;
    output_json(&v->x->out, json_pack("{s:s,s:b,s:O}", "cluster", v->cluster.name, "valid",
                                      (int)(v->wrong == 0), "orders", v->list));
    if (v->n == 0)
        output_text(&v->x->out, 2,
                    "There is nothing to verify: no commands were run in the exported period.");
    json_array_foreach(v->list, i, one)
        print_proof(&v->x->out, one);
    if (v->wrong == 0)
        return EXIT_OK;
    if (!v->x->out.json)
        output_fail(&v->x->out, EXIT_REFUSED, text("%d of %d commands could not be verified", v->wrong, v->n),
                    NULL, NULL);
    return EXIT_REFUSED;
}

int audit_verify(struct inspect *x, const struct orders_files *files)
{
    static struct proving v;
    struct problem problem = {0};
    size_t n;

    v = (struct proving){.x = x, .files = files, .list = json_array()};
    int code = load_cluster(&v);
    char *json = code == EXIT_OK
                     ? file_read(files->orders, FILE_TEXT | FILE_ANYBODYS, ORDERS_FILE_MAX, &n, &problem)
                     : NULL;
    if (code == EXIT_OK && json == NULL)
        code = output_problem(&x->out, EXIT_REFUSED, &problem);
    if (json != NULL)
        code = prove_text(&v, json, n);
    if (code == EXIT_OK)
        code = tell_proven(&v);

    json_decref(v.list);
    key_history_free(&v.now);
    free(json);
    return code;
}
