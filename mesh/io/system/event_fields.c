#include "mesh/io/system/event_fields.h"

#include "mesh/io/system/json.h"
#include "mesh/io/system/status_text.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { KEY_SIZE_MAX = 24 };

/* {key#} is a number, {key} a word, {key*} whatever comes before the next words of the form; {*} is left out.  `term` is the term
 * that the sentence speaks of.  An event may have several forms: each that fits adds its fields. */
static const struct form {
    const char *event, *sentence;
} forms[] = {
    {"+start", "started, term {term#}, primary {primary}"},
    {"+verdict", "primary {primary} of term {term#}: {verdict} ({*}"},
    {"-suspect", "primary {primary} of term {term#}: {verdict} ({*}"},
    {"+decided", "term {term#}: primary {primary} on timeline {timeline#}"},
    {"+released", "{primary} gave up term {term#}: {reason*}"},
    {"+released", "{primary} gave up term {term#}: planned switchover, ordered by {ordered_by}"},
    {"+takeover", "asking to take over term {term#}: primary {primary} is {verdict}"},
    {"-takeover", "the takeover is given up: primary {primary} is {verdict}"},
    {"-refused", "{member} refuses the takeover: {reason*}; it judges the primary {verdict}"},
    {"+sealed", "sealed at {lsn} on timeline {timeline#} for {member}"},
    {"+ready", "primary of term {term#}, writable on timeline {timeline#}"},
    {"+follower", "{follower} streams from {primary} in term {term#}"},
    {"+gap",
     "{gap_bytes#} bytes of WAL of {former} were last heard of beyond where {primary} goes on ({lsn})"},
    {"+outage", "{outage_ms#} ms without a primary before term {term#}, as {observer} saw it"},
    {"+considered", "{considered_ms#} ms {*}: {opinions*}"},
    {"-considered", "{considered_ms#} ms {*}: {opinions*}"},
    {"+lease-longer", "renewals come late: asking for a lease of {lease_ms#} ms"},
    {"+restart", "{reason*}: starting it again in term {term#}"},
    {"+primary-failing", "{reason*}: PostgreSQL is stopped and term {term#} given up"},
    {"+would-takeover", "would take over term {term#}, but {reason*}"},
    {"+operator-needed", "{sealed#} databases sealed: {*}"},
    {"+operator-needed", "{barred} has commits that {*}"},
    {"+operator-needed", "{missing_bytes#} bytes that {primary} wrote are missing here, and max_loss is {*}"},
    {"+operator-needed", "how much {primary} wrote is not known here, and max_loss is {*}"},
    {"+operator-needed", "{member} is in maintenance, and no other database is left: {*}"},
    {"+restarting", "PostgreSQL of the primary is restarted where it is, in term {term#}"},
    {"+work", "the planned restart begins: {databases#} database{*}"},
    {"+one-site", "no standby in another site confirms commits: they are in site {site} only"},
    {"-one-site", "commits are confirmed in another site than {site} again"},
    {"+voter-admitted", "this member votes again, epoch {epoch#}"},
    {"+protocol", "every member reads version {version#} of the protocol: {*}"},
    {"-protocol", "a member reads version {version#} of the protocol only: {*}"},
    {"+upgraded", "the cluster goes on with the new data, in term {term#}; {*}"},
    {"-upgrade", "the data of before go on: another member took over term {term#}"},
    {"+superseded",
     "the root has re-formed the voters (number {reform#}): the record of term {term#} counts no longer"},
    {"+reformed", "the root has re-formed the voters (number {reform#}, {voters#} of them): {*}"},
    {"+split-found",
     "the voters of old had gone on without those re-formed: {primary} was primary of term {term#}, up to now{*}"},
    {"+foreign-directory",
     "the data directory belongs to another cluster (system identifier {found_system_id}, not {system_id}): {*}"},
    {"+switchover", "switching over to {to}{*}"},
    {"+goal", "PostgreSQL: {goal*} (it is \"{postgres}\" on timeline {timeline#})"},
    {"+order", "{operator} ({role*}) orders: {order*}"},
    {"+pending", "{operator} ({role*}) orders: {order*}; it waits for a second person"},
    {"+member", "{member} is {*} now"},
    {"-member", "{member} is revoked{*}"},
    {"+key", "{member} has a new key{*}"},
    {"-key", "the former key of {member} is retired{*}"},
};

static bool is_word(char c)
{
    return isalnum((unsigned char)c) || (c != '\0' && strchr("._-/", c) != NULL);
}

/* How far the words of a form go, up to the next field. */
static size_t literal(const char *form)
{
    return strcspn(form, "{");
}

/* The end of a field's value that begins at `p`; NULL: it cannot be one. */
static const char *value_end(const char *p, const char *end, char kind, const char *next)
{
    const char *q = p;
    if (kind == '*') {
        size_t n = literal(next);
        return n == 0 ? end : memmem(p, (size_t)(end - p), next, n);
    }
    while (q < end && (kind == '#' ? isdigit((unsigned char)*q) != 0 : is_word(*q)))
        q++;
    return q > p && (kind != '#' || q - p < 19) ? q : NULL;
}

static bool fits(const char *form, const char *p, const char *end, json_t *fields)
{
    while (*form != '\0') {
        size_t n = literal(form);
        if ((size_t)(end - p) < n || memcmp(p, form, n) != 0)
            return false;
        p += n;
        form += n;
        if (*form == '\0')
            break;

        const char *close = strchr(form, '}');
        char key[KEY_SIZE_MAX], kind = close[-1];
        size_t length = (size_t)(close - form) - 1 - (kind == '#' || kind == '*');
        const char *q = value_end(p, end, kind, close + 1);
        if (q == NULL)
            return false;

        memcpy(key, form + 1, length);
        key[length] = '\0';
        if (length > 0)
            json_object_set_new(fields, key,
                                kind == '#' ? json_integer(strtoll(p, NULL, 10))
                                            : status_text_of(p, (size_t)(q - p)));

        p = q;
        form = close + 1;
    }
    return p == end;
}

json_t *event_fields(const char *name, const char *text, size_t n)
{
    json_t *all = NULL;
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        if (strcmp(forms[i].event, name) != 0)
            continue;
        json_t *fields = json_object();
        if (!fits(forms[i].sentence, text, text + n, fields))
            json_object_clear(fields);
        if (all == NULL)
            all = json_incref(fields);
        else
            json_object_update(all, fields);
        json_decref(fields);
    }
    if (json_object_size(all) > 0)
        return all;
    json_decref(all);
    return NULL;
}

void event_fields_complete(json_t *events)
{
    size_t i;
    json_t *event;
    json_array_foreach(events, i, event) {
        const char *text = json_text(event, "text");
        if (json_is_object(json_object_get(event, "fields")))
            continue;
        json_t *fields = event_fields(json_text(event, "name"), text, strlen(text));
        if (fields != NULL)
            json_object_set_new(event, "fields", fields);
    }
}
