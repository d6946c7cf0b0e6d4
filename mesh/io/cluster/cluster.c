/* cluster.c: the cluster file, and what its signatures cover. */
#include "mesh/io/cluster/cluster.h"

#include "mesh/io/util/file.h"
#include "mesh/io/util/text.h"
#include "mesh/wire/big_endian.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { LINE_SIZE = 1024, WORDS_MAX = 16, RECORD_PREFIX = 18, RECORD_BYTES_MAX = FRAME_BODY_MAX };

static const char record_prefix[RECORD_PREFIX] = "pgmesh record v1";
static const char certificate_prefix[23] = "pgmesh certificate v1";

/* ---- roles ------------------------------------------------------------------------------------------------------ */

static const char *const roles[] = {
    [ROLE_DATABASE] = "database", [ROLE_OBSERVER] = "observer", [ROLE_WITNESS] = "witness",
    [ROLE_OPERATOR] = "operator", [ROLE_VIEWER] = "viewer",     [ROLE_ADMIN] = "admin"};

const char *cluster_role_name(enum role r)
{
    return r >= ROLE_DATABASE && r <= ROLE_ADMIN ? roles[r] : "?";
}

bool cluster_role_parse(enum role *r, const char *text)
{
    int found = text_find(text, &roles[ROLE_DATABASE], ROLE_ADMIN - ROLE_DATABASE + 1);
    if (found >= 0)
        *r = (enum role)(ROLE_DATABASE + found);
    return found >= 0;
}

static const char *const two_persons[] = {
    [TWO_PERSONS_AUTO] = "auto", [TWO_PERSONS_ON] = "on", [TWO_PERSONS_OFF] = "off"};

const char *cluster_two_persons_name(enum two_persons when)
{
    return two_persons[when];
}

bool cluster_two_persons_parse(enum two_persons *when, const char *text)
{
    int found = text_find(text, two_persons, sizeof two_persons / sizeof *two_persons);
    if (found >= 0)
        *when = (enum two_persons)found;
    return found >= 0;
}

const struct cluster_member *cluster_find(const struct cluster *c, const char *name)
{
    const struct cluster_member *found = NULL;
    for (int i = 0; i < c->n; i++)
        if (strcmp(c->members[i].member.name, name) == 0 &&
            (found == NULL || c->members[i].member.id > found->member.id))
            found = &c->members[i];
    return found;
}

const struct cluster_member *cluster_member(const struct cluster *c, member_id id)
{
    for (int i = 0; i < c->n; i++)
        if (c->members[i].member.id == id)
            return &c->members[i];
    return NULL;
}

const char *cluster_member_name(const struct cluster *c, member_id id)
{
    const struct cluster_member *m = cluster_member_ever(c, id);
    return m ? m->member.name : "?";
}

member_id cluster_next_id(const struct cluster *c)
{
    member_id top = c->last_forgotten;
    for (int i = 0; i < c->n; i++)
        top = c->members[i].member.id > top ? c->members[i].member.id : top;
    return (member_id)(top + 1);
}

bool cluster_judge_persons(struct cluster *c, int64_t wall_s)
{
    bool changed = false;
    for (int i = 0; i < c->n; i++) {
        struct cluster_member *m = &c->members[i];
        bool expired =
            role_is_person(m->member.role) && (wall_s < m->from || (m->until != 0 && wall_s >= m->until));
        changed = changed || expired != m->member.expired;
        m->member.expired = expired;
    }
    return changed;
}

/* ---- signatures -------------------------------------------------------------------------------------------------- */

static uint8_t *put_name(uint8_t *out, const char *name)
{
    memset(out, 0, NAME_SIZE);
    memcpy(out, name, strnlen(name, NAME_SIZE - 1));
    return out + NAME_SIZE;
}

enum { CERTIFICATE_BYTES_MAX = 256 };

static size_t certificate_bytes(uint8_t out[static CERTIFICATE_BYTES_MAX], const struct cluster_id *id,
                                const struct cluster_member *m)
{
    uint8_t *p = mempcpy(out, certificate_prefix, strlen(certificate_prefix) + 1);
    p = mempcpy(p, id->b, sizeof id->b);
    p = big_endian_put(p, m->member.id, 2);
    p = put_name(p, m->member.name);
    *p++ = (uint8_t)m->member.role;
    p = put_name(p, m->member.site);
    p = mempcpy(p, m->member.key, KEY_SIZE);
    p = big_endian_put(p, (uint64_t)m->from, 8);
    p = big_endian_put(p, (uint64_t)m->until, 8);
    return (size_t)(p - out);
}

void cluster_certify(const struct cluster *c, struct cluster_member *m, const struct key *root)
{
    uint8_t bytes[CERTIFICATE_BYTES_MAX];
    sign_make(m->signature, &root->secret, bytes, certificate_bytes(bytes, &c->id, m));
}

bool cluster_certificate_holds(const struct cluster *c, const struct cluster_member *m)
{
    uint8_t bytes[CERTIFICATE_BYTES_MAX];
    return sign_holds(m->signature, c->root, bytes, certificate_bytes(bytes, &c->id, m));
}

static size_t request_bytes(uint8_t out[static CERTIFICATE_BYTES_MAX], const struct cluster_id *id,
                            const char *name, const uint8_t next[static KEY_SIZE])
{
    static const char prefix[] = "pgmesh request v1";
    uint8_t *p = mempcpy(out, prefix, sizeof prefix);
    p = mempcpy(p, id->b, sizeof id->b);
    p = put_name(p, name);
    return (size_t)((uint8_t *)mempcpy(p, next, KEY_SIZE) - out);
}

void cluster_request_sign(uint8_t signature[static SIGNATURE_SIZE], const struct cluster_id *id,
                          const char *name, const uint8_t next[static KEY_SIZE], const struct key *key)
{
    uint8_t bytes[CERTIFICATE_BYTES_MAX];
    sign_make(signature, &key->secret, bytes, request_bytes(bytes, id, name, next));
}

bool cluster_request_holds(const uint8_t signature[static SIGNATURE_SIZE], const struct cluster_id *id,
                           const char *name, const uint8_t next[static KEY_SIZE],
                           const uint8_t key[static KEY_SIZE])
{
    uint8_t bytes[CERTIFICATE_BYTES_MAX];
    return sign_holds(signature, key, bytes, request_bytes(bytes, id, name, next));
}

/* "pgmesh record v1\0" and the packed record; the whole length. */
static size_t record_bytes(uint8_t out[static RECORD_PREFIX + RECORD_BYTES_MAX], const struct record *r)
{
    size_t prefix = strlen(record_prefix) + 1;
    memcpy(out, record_prefix, prefix);
    return prefix + wire_put_record(out + prefix, r);
}

void cluster_sign_record(struct cluster *c, const struct key *root)
{
    uint8_t bytes[RECORD_PREFIX + RECORD_BYTES_MAX];
    record_cluster_id(&c->id, &c->first);
    memcpy(c->root, root->public, KEY_SIZE);
    sign_make(c->record_signature, &root->secret, bytes, record_bytes(bytes, &c->first));
}

/* ---- reading ------------------------------------------------------------------------------------------------------ */

struct reading {
    struct cluster *c;
    const char *path;
    int line;
    bool name, root, record;
    struct problem *err;
    int n;
    char *word[WORDS_MAX]; /* NUL-terminated */
    bool later;            /* a line of the roster */
};

static bool bad(const struct reading *r, const char *what, const char *detail)
{
    problem_fact(r->err, "%s:%d: %s", r->path, r->line, what);
    if (detail)
        problem_detail(r->err, "%s", detail);
    return problem_hint(
        r->err, "Copy the file \"cluster\" that \"pgmesh init\" created. It is the same for every member.");
}

static bool read_record(struct reading *r)
{
    uint8_t packed[RECORD_BYTES_MAX], bytes[RECORD_PREFIX + RECORD_BYTES_MAX];
    const char *why = NULL;
    size_t digits = r->n == 3 ? strlen(r->word[1]) : 0;
    if (r->record || !r->root || r->n != 3)
        return bad(r, "the \"record\" line must appear once, after the \"root\" line, and have two values", NULL);
    if (digits / 2 > sizeof packed || !hex_get(packed, digits / 2, r->word[1], digits) ||
        !hex_get(r->c->record_signature, SIGNATURE_SIZE, r->word[2], strlen(r->word[2])))
        return bad(r, "the initial cluster state is not hexadecimal", NULL);
    /* The signature first: nothing unsigned reaches the reader of records. */
    size_t prefix = strlen(record_prefix) + 1;
    memcpy(bytes, record_prefix, prefix);
    memcpy(bytes + prefix, packed, digits / 2);
    if (!sign_holds(r->c->record_signature, r->c->root, bytes, prefix + digits / 2))
        return bad(r, "the root key's signature on the initial cluster state is invalid", NULL);
    if (!wire_get_record(&r->c->first, packed, digits / 2) || !record_valid(&r->c->first, &why))
        return bad(r, "the initial cluster state is malformed", why);
    if (record_bytes(bytes, &r->c->first) != prefix + digits / 2 ||
        memcmp(bytes + prefix, packed, digits / 2) != 0)
        return bad(r, "the initial cluster state has an unsupported encoding", NULL);
    record_cluster_id(&r->c->id, &r->c->first);
    r->record = true;
    return true;
}

/* KEY:ROUND, newest first. */
static bool read_former(struct member *m, char *list)
{
    char *rest = NULL, *end;
    for (char *one = strtok_r(list, ",", &rest); one; one = strtok_r(NULL, ",", &rest)) {
        struct former_key *f = &m->former[m->n_former];
        char *round = strchr(one, ':');
        if (m->n_former == KEYS_FORMER_MAX || round == NULL ||
            !hex_get(f->key, KEY_SIZE, one, (size_t)(round - one)))
            return false;
        bool open = strcmp(++round, "-") == 0;
        if ((open && m->n_former > 0) || (!open && (!isdigit((unsigned char)*round) || strlen(round) > 18)))
            return false;
        f->round = open ? KEY_OPEN : strtoull(round, &end, 10);
        if (!open && *end != '\0')
            return false;
        m->n_former++;
    }
    return m->n_former > 0;
}

static bool read_addresses(struct cluster_member *m, char *word, bool later)
{
    if (later && strncmp(word, "was=", 4) == 0 && m->member.n_former == 0)
        return read_former(&m->member, word + 4);
    if (strncmp(word, "mesh=", 5) == 0 && m->n_mesh == 0) {
        int n = address_parse_list(m->mesh, ADDRESSES_MAX, word + 5, strlen(word + 5), false);
        m->n_mesh = (uint8_t)(n > 0 ? n : 0);
        return n > 0;
    }
    if (strncmp(word, "pg=", 3) == 0 && m->n_pg == 0) {
        int n = address_parse_list(m->pg, PG_ADDRESSES_MAX, word + 3, strlen(word + 3), false);
        m->n_pg = (uint8_t)(n > 0 ? n : 0);
        return n == 1 || (n > 1 && address_unusable(m->pg, n, &n) == NULL);
    }
    if (strncmp(word, "app=", 4) == 0 && !m->has_app)
        return m->has_app = address_parse(&m->app, word + 4, strlen(word + 4), false) &&
                            address_unusable(&m->app, 1, &(int){0}) == NULL;
    return false;
}

/* The line of a member must take its former keys as well, in a roster. */
bool cluster_addresses_fit(const struct address *pg, int n_pg, const struct address *app)
{
    char text[ADDRESS_TEXT_SIZE];
    size_t n = app ? strlen(address_print(text, app)) : 0;
    for (int i = 0; i < n_pg; i++)
        n += strlen(address_print(text, &pg[i]));
    return n <= CLUSTER_ADDRESSES_TEXT;
}

bool cluster_member_has_key(const struct member *m, const uint8_t key[static KEY_SIZE])
{
    bool known = memcmp(m->key, key, KEY_SIZE) == 0;
    for (int i = 0; i < m->n_former; i++)
        known = known || memcmp(m->former[i].key, key, KEY_SIZE) == 0;
    return known;
}

static bool same_member(const struct member *a, const struct member *b)
{
    return strcmp(a->name, b->name) == 0 && a->role == b->role && strcmp(a->site, b->site) == 0;
}

/* A known member's: its key, its certificate and its addresses may be new, and nothing else of it. */
static bool renew_member(struct reading *r, struct cluster_member *known, struct cluster_member *m)
{
    bool same_key = memcmp(known->member.key, m->member.key, KEY_SIZE) == 0;
    if (!same_member(&known->member, &m->member))
        return bad(r, "the member ID is already in use", known->member.name);
    if (known->member.revoked && !same_key)
        return bad(r, "a revoked member cannot get a new key", known->member.name);
    if (!same_key && cluster_member_has_key(&known->member, m->member.key))
        return bad(r, "the member has used this key before", known->member.name);
    m->member.revoked = known->member.revoked;
    *known = *m;
    return true;
}

/* Of the members with one name, all but the newest are revoked, in whichever order their lines arrive. */
static void revoke_replaced(struct cluster *c)
{
    for (int i = 0; i < c->n; i++)
        if (cluster_find(c, c->members[i].member.name) != &c->members[i])
            c->members[i].member.revoked = true;
}

static bool add_member(struct reading *r, struct cluster_member *m)
{
    struct cluster_member *known = NULL;
    for (int i = 0; i < r->c->n; i++) {
        struct cluster_member *other = &r->c->members[i];
        bool same = other->member.id == m->member.id;
        bool replaces = r->later && other->member.role == m->member.role && !role_is_person(m->member.role);
        if (same && r->later)
            known = other;
        else if (same || (strcmp(other->member.name, m->member.name) == 0 && !replaces) ||
                 cluster_member_has_key(&other->member, m->member.key))
            return bad(r, "duplicate member ID, name or key", NULL);
    }
    if (known)
        return renew_member(r, known, m);
    bool person = role_is_person(m->member.role);
    if (cluster_count(r->c, person, true) == (person ? OPERATORS_MAX : MEMBERS_MAX))
        return bad(r, "too many members", NULL);
    r->c->members[r->c->n++] = *m;
    revoke_replaced(r->c);
    return true;
}

static bool read_member(struct reading *r)
{
    int64_t id;
    if (!r->record)
        return bad(r, "\"member\" lines must come after the \"record\" line", NULL);
    struct cluster_member read = {0}, *m = &read;
    if (r->n < 9 || !text_read_decimal(r->word[1], &id) || id < 1 || id > UINT16_MAX ||
        !cluster_name_valid(r->word[2]) || !cluster_role_parse(&m->member.role, r->word[3]) ||
        !cluster_name_valid(r->word[4]) ||
        !hex_get(m->member.key, KEY_SIZE, r->word[5], strlen(r->word[5])) ||
        !text_read_decimal(r->word[6], &m->from) || !text_read_decimal(r->word[7], &m->until) ||
        !hex_get(m->signature, SIGNATURE_SIZE, r->word[8], strlen(r->word[8])))
        return bad(r, "malformed member",
                   "The format is: member ID NAME ROLE SITE KEY FROM UNTIL SIGNATURE [mesh=...] [pg=...] "
                   "[app=...].");
    m->member.id = (member_id)id;
    strcpy(m->member.name, r->word[2]);
    strcpy(m->member.site, r->word[4]);
    for (int i = 9; i < r->n; i++)
        if (!read_addresses(m, r->word[i], r->later))
            return bad(r, "malformed address",
                       "Use mesh=HOST:PORT[,...], pg=HOST:PORT[,HOST:PORT] and app=HOST:PORT, each at most "
                       "once, without duplicate addresses.");
    if (m->has_app && m->n_pg == 0)
        return bad(r, "\"app=\" requires \"pg=\"", "Only a database server has an address for applications.");
    if (!cluster_addresses_fit(m->pg, m->n_pg, m->has_app ? &m->app : NULL))
        return bad(r, "the PostgreSQL addresses are too long", "Use shorter host names, or IP addresses.");
    if (!m->has_app)
        m->app = m->pg[0];
    if (!cluster_certificate_holds(r->c, m))
        return bad(r, "the member's certificate is invalid",
                   "The line was changed after it was signed with the root key, or belongs to another cluster.");
    return add_member(r, m);
}

static bool read_words(struct reading *r)
{
    const char *first = r->word[0];
    if (strcmp(first, "member") == 0)
        return read_member(r);
    if (strcmp(first, "record") == 0)
        return read_record(r);
    if (strcmp(first, "name") == 0) {
        if (r->name || r->n != 2 || !cluster_name_valid(r->word[1]))
            return bad(r, "malformed cluster name", NULL);
        strcpy(r->c->name, r->word[1]);
        return r->name = true;
    }
    if (strcmp(first, "root") == 0) {
        if (r->root || r->n != 2 || !hex_get(r->c->root, KEY_SIZE, r->word[1], strlen(r->word[1])))
            return bad(r, "malformed root key", NULL);
        return r->root = true;
    }
    return bad(r, "unrecognized line", "A line must start with name, root, record or member.");
}

static bool read_line(struct reading *r, char *line)
{
    r->n = text_split(line, " \t\r", r->word, WORDS_MAX);
    if (r->n > WORDS_MAX)
        return bad(r, "too many fields", NULL);
    return r->n == 0 || r->word[0][0] == '#' || read_words(r);
}

bool cluster_take_member(struct cluster *c, char *line, const char *path, int number, struct problem *err)
{
    struct reading r = {.c = c, .path = path, .line = number, .record = true, .later = true, .err = err};
    return strncmp(line, "member ", 7) == 0 ? read_line(&r, line)
                                            : bad(&r, "the line does not describe a member", NULL);
}

/* The voters and databases of the first record are members, with these keys, sites and roles. */
static bool check_record(const struct reading *r)
{
    const struct record *first = &r->c->first;
    for (int i = 0; i < first->voters.n; i++) {
        const struct voter *v = &first->voters.v[i];
        const struct cluster_member *m = cluster_member(r->c, v->id);
        if (m == NULL || (m->member.role != ROLE_DATABASE && m->member.role != ROLE_WITNESS) ||
            memcmp(m->member.key, v->key, KEY_SIZE) != 0 || strcmp(m->member.site, v->site) != 0)
            return bad(r, "a voter in the initial cluster state has no matching \"member\" line",
                       m ? m->member.name : NULL);
    }
    for (int i = 0; i < first->n_databases; i++) {
        const struct cluster_member *m = cluster_member(r->c, first->databases[i]);
        if (m == NULL || m->member.role != ROLE_DATABASE)
            return bad(r, "a database server in the initial cluster state has no matching \"member\" line",
                       m ? m->member.name : NULL);
    }
    return true;
}

bool cluster_parse(const char *text, size_t n, const char *path, struct cluster *c, struct problem *err)
{
    static const char heading[] = "pgmesh-cluster 1";
    struct reading r = {.c = c, .path = path, .line = 1, .err = err};
    memset(c, 0, sizeof *c);
    char *copy = strndup(text, n), *rest = copy;
    if (copy == NULL)
        return problem_fact(err, "out of memory");
    bool good = strlen(copy) == n || bad(&r, "the file contains a NUL byte", NULL);
    if (good &&
        (strncmp(copy, heading, strlen(heading)) != 0 || !isspace((unsigned char)copy[strlen(heading)])))
        good = bad(&r, "not a cluster file, or an unsupported version",
                   "A cluster file starts with \"pgmesh-cluster 1\".");
    for (strsep(&rest, "\n"); good && rest != NULL && *rest != '\0';) {
        r.line++;
        good = read_line(&r, strsep(&rest, "\n"));
    }
    if (good && text[n - 1] != '\n')
        good = bad(&r, "the last line is truncated", NULL);
    if (good && (!r.name || !r.root || !r.record || c->n == 0))
        good = bad(&r, "the file is incomplete",
                   "A cluster file needs the lines name, root and record, and at least one member.");
    good = good && check_record(&r);
    c->n_first = c->n;
    free(copy);
    if (!good)
        memset(c, 0, sizeof *c);
    return good;
}

bool cluster_load(const char *path, struct cluster *c, struct problem *err)
{
    size_t n;
    char *text = file_read(path, FILE_TEXT | FILE_ITSELF, FILE_TEXT_MAX, &n, err);
    bool good = text != NULL && cluster_parse(text, n, path, c, err);
    free(text);
    return good;
}

/* ---- writing ------------------------------------------------------------------------------------------------------ */

void cluster_member_line(char *out, size_t size, const struct cluster_member *m)
{
    char key[2 * KEY_SIZE + 1], signature[2 * SIGNATURE_SIZE + 1], address[ADDRESS_TEXT_SIZE];
    hex_put(key, m->member.key, KEY_SIZE);
    hex_put(signature, m->signature, SIGNATURE_SIZE);
    struct text t = {out, size, 0};
    text_put(&t, "member %u %s %s %s %s %lld %lld %s", (unsigned)m->member.id, m->member.name,
             cluster_role_name(m->member.role), m->member.site, key, (long long)m->from, (long long)m->until,
             signature);
    for (int i = 0; i < m->n_mesh; i++)
        text_put(&t, "%s%s", i == 0 ? " mesh=" : ",", address_print(address, &m->mesh[i]));
    for (int i = 0; i < m->n_pg; i++)
        text_put(&t, "%s%s", i == 0 ? " pg=" : ",", address_print(address, &m->pg[i]));
    if (m->has_app)
        text_put(&t, " app=%s", address_print(address, &m->app));
    for (int i = 0; i < m->member.n_former; i++) {
        const struct former_key *f = &m->member.former[i];
        hex_put(key, f->key, KEY_SIZE);
        text_put(&t, "%s%s:", i == 0 ? " was=" : ",", key);
        text_put(&t, f->round == KEY_OPEN ? "-" : "%llu", (unsigned long long)f->round);
    }
}

bool cluster_write(const char *path, const struct cluster *c, struct problem *err)
{
    uint8_t packed[RECORD_BYTES_MAX];
    char root[2 * KEY_SIZE + 1], signature[2 * SIGNATURE_SIZE + 1], line[LINE_SIZE];
    const size_t size = 2 * sizeof packed + (size_t)(c->n + 1) * LINE_SIZE;
    struct text t = {malloc(size), size, 0};
    if (t.at == NULL)
        return problem_fact(err, "out of memory");
    hex_put(root, c->root, KEY_SIZE);
    hex_put(signature, c->record_signature, SIGNATURE_SIZE);
    text_put(&t, "pgmesh-cluster 1\nname %s\nroot %s\nrecord ", c->name, root);
    for (size_t i = 0, n = wire_put_record(packed, &c->first); i < n; i++)
        text_put(&t, "%02x", packed[i]);
    text_put(&t, " %s\n", signature);
    for (int i = 0; i < c->n; i++) {
        cluster_member_line(line, sizeof line, &c->members[i]);
        text_put(&t, "%s\n", line);
    }
    bool good = file_replace(path, t.at, t.used, 0644, err);
    free(t.at);
    return good;
}
