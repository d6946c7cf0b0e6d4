/* address_book.c: see address_book.h. */
#include "mesh/io/cluster/address_book.h"

#include "mesh/io/system/log.h"
#include "mesh/io/system/workers.h"
#include "mesh/io/util/file.h"
#include "mesh/io/util/text.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    LINE_SIZE = ADDRESS_HOST_SIZE + (2 + LOOKUP_IPS_MAX) * ADDRESS_IP_SIZE + 16,
    TAG_BYTES = 4,
    TAG_SIZE = 2 * TAG_BYTES + 1,
    WRITE_AGAIN_MS = 60000,
    STACK_BYTES = 256 * 1024
};
static const char heading[] = "pgmesh-addresses 1\n";

struct address_write {
    pthread_t thread;
    const char *path;
    bool good;
    struct problem problem;
    char text[];
};

/* ---- entries ---- */

struct address_entry *address_book_find(const struct address_book *b, member_id member, const char *name)
{
    for (struct address_entry *e = b ? b->first : NULL; e; e = e->next)
        if (e->member == member && strcmp(e->name, name) == 0)
            return e;
    return NULL;
}

static struct address_entry *add_entry(struct address_book *b, member_id member, const char *name)
{
    struct address_entry *e = address_book_find(b, member, name), **end = &b->first;
    if (e || b->n == ADDRESS_BOOK_MAX || strlen(name) >= sizeof e->name)
        return e;
    e = calloc(1, sizeof *e);
    if (e == NULL)
        return NULL;
    e->member = member;
    snprintf(e->name, sizeof e->name, "%s", name);
    while (*end)
        end = &(*end)->next;
    b->n++;
    return *end = e;
}

struct address_entry *address_book_use(struct address_book *b, member_id member, const char *host)
{
    struct address_entry *e = b && address_is_name(host) ? add_entry(b, member, host) : NULL;
    if (e)
        e->used = true;
    return e;
}

void address_book_use_all(struct address_book *b, const struct cluster *c)
{
    for (int i = 0; i < c->n; i++) {
        const struct cluster_member *m = &c->members[i];
        for (int k = 0; k < m->n_mesh + m->n_pg && !m->member.revoked; k++)
            address_book_use(b, m->member.id, k < m->n_mesh ? m->mesh[k].host : m->pg[k - m->n_mesh].host);
    }
}

bool address_book_set(struct address_book *b, char field[static ADDRESS_IP_SIZE], const char *ip)
{
    if (strcmp(field, ip) == 0)
        return false;
    snprintf(field, ADDRESS_IP_SIZE, "%s", ip);
    return b->changed = true;
}

static bool lists_equal(const struct ip_list *a, const struct ip_list *b)
{
    bool equal = a->n == b->n;
    for (int i = 0; equal && i < a->n; i++)
        equal = strcmp(a->of[i], b->of[i]) == 0;
    return equal;
}

static bool take_answer(struct address_entry *e, const struct ip_list *found, const char *error)
{
    if (error && !e->failing)
        log_event(LOG_LEVEL_WARNING, "name_unresolved", "could not resolve host name \"%s\": %s", e->name,
                  error);
    e->failing = error != NULL;
    e->answered = e->answered || !error;
    if (error || lists_equal(&e->found, found))
        return false;
    e->found = *found;
    return true;
}

bool address_entry_refresh(struct address_entry *e, int every_ms, instant now)
{
    struct ip_list found;
    const char *error;
    if (e->lookup) {
        if (!lookup_poll(e->lookup, &found, &error))
            return false;
        lookup_end(&e->lookup);
        return take_answer(e, &found, error);
    }
    bool due =
        instant_is_never(e->looked_up) || instant_elapsed_least(now, e->looked_up).ns >= span_ms(every_ms).ns;
    if (every_ms > 0 && due) {
        e->lookup = lookup_begin(e->name);
        e->looked_up = e->lookup ? now : e->looked_up;
    }
    return false;
}

const char *address_entry_choose(const struct address_entry *e, const char *except)
{
    const char *known[2] = {e->stated, e->reached};
    const char *all[2 + LOOKUP_IPS_MAX];
    unsigned n = 0;
    for (int i = 0; i < 2 + e->found.n; i++) {
        const char *ip = i < 2 ? known[i] : e->found.of[i - 2];
        bool skip = ip[0] == '\0' || strcmp(ip, except) == 0;
        for (unsigned k = 0; k < n && !skip; k++)
            skip = strcmp(all[k], ip) == 0;
        if (!skip)
            all[n++] = ip;
    }
    return n > 0 ? all[e->turn % n] : NULL;
}

void address_book_trust(const struct address_book *b, const struct cluster_member *m, const char *name,
                        const char *ips[static 2])
{
    const struct address_entry *e = address_book_find(b, m->member.id, name);
    ips[0] = e && e->stated[0] ? e->stated : NULL;
    ips[1] = NULL;
    if (e == NULL || ips[0] || e->found.n == 0 || address_any_name(m->mesh, m->n_mesh))
        return;
    ips[0] = e->found.of[0];
    for (int i = 1; i < e->found.n && !ips[1] && !strchr(ips[0], ':'); i++)
        ips[1] = strchr(e->found.of[i], ':') ? e->found.of[i] : NULL;
}

/* ---- addresses announced in heartbeats ---- */

static void make_tag(char tag[static TAG_SIZE], const char *name)
{
    uint8_t hash[HASH_SIZE];
    sign_hash(hash, name, strlen(name));
    hex_put(tag, hash, TAG_BYTES);
}

/* Copies the first n characters of `text` to `ip` if they are an IP address, and returns false otherwise. */
static bool read_ip(char ip[static ADDRESS_IP_SIZE], const char *text, size_t n)
{
    char copy[ADDRESS_IP_SIZE] = "";
    if (n == 0 || n >= sizeof copy)
        return false;
    memcpy(copy, text, n);
    if (!address_is_ip(copy))
        return false;
    memcpy(ip, copy, sizeof copy);
    return true;
}

void address_book_state(const struct address_book *b, member_id member, char *out, size_t size)
{
    char tag[TAG_SIZE];
    struct text t = {out, size, 0};
    out[0] = '\0';
    for (const struct address_entry *e = b->first; e; e = e->next) {
        /* Leave out an address that does not fit, because a truncated one could be another host's. */
        bool fits = t.used + TAG_SIZE + 1 + strlen(e->stated) < size;
        if (e->member != member || !e->used || !e->stated[0] || !fits)
            continue;
        make_tag(tag, e->name);
        text_put(&t, "%s%s=%s", t.used ? " " : "", tag, e->stated);
    }
}

bool address_statement_read(const char *statement, const char *name, char ip[static ADDRESS_IP_SIZE])
{
    char tag[TAG_SIZE];
    make_tag(tag, name);
    for (const char *at = statement; *at; at += strspn(at, " ")) {
        size_t n = strcspn(at, " ");
        if (n > TAG_SIZE && memcmp(at, tag, TAG_SIZE - 1) == 0 && at[TAG_SIZE - 1] == '=')
            return read_ip(ip, at + TAG_SIZE, n - TAG_SIZE);
        at += n;
    }
    return false;
}

/* ---- reading and writing state/addresses ---- */

static void read_line(struct address_book *b, char *line)
{
    enum { MEMBER, NAME, STATED, REACHED, FOUND, WORDS };
    char *word[WORDS], *rest = NULL, *end;
    if (text_split(line, " ", word, WORDS) < WORDS)
        return;

    unsigned long member = strtoul(word[MEMBER], &end, 10);
    struct address_entry *e =
        *end || member > UINT16_MAX ? NULL : add_entry(b, (member_id)member, word[NAME]);
    if (e == NULL)
        return;

    read_ip(e->stated, word[STATED], strlen(word[STATED]));
    read_ip(e->reached, word[REACHED], strlen(word[REACHED]));
    for (char *ip = strtok_r(word[FOUND], ",", &rest); ip && e->found.n < LOOKUP_IPS_MAX;
         ip = strtok_r(NULL, ",", &rest))
        e->found.n += read_ip(e->found.of[e->found.n], ip, strlen(ip));
}

struct address_book *address_book_open(const char *state_dir)
{
    struct address_book *b = calloc(1, sizeof *b);
    if (b == NULL || asprintf(&b->path, "%s/addresses", state_dir) < 0) {
        free(b);
        return NULL;
    }

    char *text = file_read(b->path, FILE_TEXT | FILE_ITSELF | FILE_SERVICES, FILE_TEXT_MAX, NULL, NULL);
    if (text && strncmp(text, heading, strlen(heading)) == 0) {
        char *line = text + strlen(heading);
        for (char *end = strchr(line, '\n'); end != NULL; end = strchr(line, '\n')) {
            *end = '\0';
            read_line(b, line);
            line = end + 1;
        }
    }
    free(text);
    return b;
}

static struct address_write *prepare_write(const struct address_book *b)
{
    size_t size = sizeof heading + (size_t)b->n * LINE_SIZE;
    struct address_write *w = calloc(1, sizeof *w + size);
    if (w == NULL)
        return NULL;

    struct text t = {w->text, size, 0};
    w->path = b->path;
    text_put(&t, "%s", heading);
    for (const struct address_entry *e = b->first; e; e = e->next) {
        if (!e->used)
            continue;
        text_put(&t, "%u %s %s %s ", (unsigned)e->member, e->name, e->stated[0] ? e->stated : "-",
                 e->reached[0] ? e->reached : "-");
        for (int i = 0; i < e->found.n; i++)
            text_put(&t, "%s%s", i ? "," : "", e->found.of[i]);
        text_put(&t, "%s\n", e->found.n ? "" : "-");
    }
    return w;
}

static void *write_file(void *arg)
{
    struct address_write *w = arg;
    w->good = file_replace(w->path, w->text, strlen(w->text), 0644, &w->problem);
    return NULL;
}

static void finish_write(struct address_book *b, instant now)
{
    if (!b->write->good && instant_is_never(b->write_failed))
        log_problem(LOG_LEVEL_WARNING, "addresses_not_kept", &b->write->problem);
    b->write_failed = b->write->good ? instant_never() : now;
    b->changed = b->changed || !b->write->good;
    free(b->write);
    b->write = NULL;
}

void address_book_save(struct address_book *b, instant now)
{
    if (b->write && pthread_tryjoin_np(b->write->thread, NULL) == 0)
        finish_write(b, now);
    bool rests = !instant_is_never(b->write_failed) &&
                 instant_elapsed_least(now, b->write_failed).ns < span_ms(WRITE_AGAIN_MS).ns;
    struct address_write *w = b->changed && !b->write && !rests ? prepare_write(b) : NULL;
    if (w == NULL)
        return;
    if (workers_start_joinable(&w->thread, write_file, w, STACK_BYTES)) {
        b->write = w;
        b->changed = false;
    } else {
        free(w);
    }
}

void address_book_close(struct address_book **book)
{
    struct address_book *b = *book;
    *book = NULL;
    if (b == NULL)
        return;

    if (b->write)
        pthread_join(b->write->thread, NULL);
    free(b->write);
    struct address_write *last = b->changed ? prepare_write(b) : NULL;
    if (last)
        write_file(last);
    free(last);

    for (struct address_entry *e = b->first, *next; e; e = next) {
        next = e->next;
        lookup_end(&e->lookup);
        free(e);
    }
    free(b->path);
    free(b);
}
