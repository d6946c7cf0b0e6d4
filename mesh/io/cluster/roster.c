#include "mesh/io/cluster/roster.h"
#include "mesh/io/cluster/roster_snapshot.h"

#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/util/file.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/cluster/roster_space.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char heading[] = ROSTER_HEADING;
static const char *const kinds[] = {"root", "snapshot", "member",  "retire", "revoke", "reform", "two-persons",
                                    "parameter", "waiting", "data",   "relay",  "door"};
/* What is about no member, and of which the newest line alone counts, goes by a number of no member. */
enum { TWO_PERSONS_ID = UINT16_MAX };
/* So far ahead of all that are known: else an admin could use up the numbers. */
enum { PARAMETERS_AHEAD_MAX = 1000000 };

/* ---- the set of lines ----------------------------------------------------------------------------------------------- */

uint64_t roster_digest_line(const char *line, size_t n)
{
    uint8_t hash[HASH_SIZE];
    uint64_t part;
    sign_hash(hash, line, n);
    memcpy(&part, hash, sizeof part);
    return part;
}

/* Of the same kind, and about the same member or parameter. */
static bool same_subject(const struct roster_line *a, const struct roster_line *b)
{
    if (a->kind != b->kind)
        return false;
    if (a->kind == ROSTER_DOOR)
        return site_key_line_same(a, b);
    return roster_is_parameter(a->kind) ? parameter_line_same(a, b) : a->id != 0 && a->id == b->id;
}

static void drop(struct roster *r, int i)
{
    r->digest ^= roster_digest_line(r->line[i].text, strlen(r->line[i].text));
    memmove(&r->line[i], &r->line[i + 1], (size_t)(--r->n - i) * sizeof r->line[0]);
}

/* Does the new line take its place?  A member's ends its former retirement too, a parameter's the order that waited before. */
static bool replaces(const struct roster_line *new, const struct roster_line *old)
{
    if (same_subject(new, old) || snapshot_supersedes(new, old))
        return true;
    if (new->kind == ROSTER_PARAMETER && old->kind == ROSTER_WAITING)
        return old->version <= new->version &&parameter_line_same(new, old);
    return new->kind == ROSTER_MEMBER && old->kind == ROSTER_RETIRE &&new->id == old->id;
}

static enum roster_limit limit_reached(const struct roster *r, const struct roster_line *new)
{
    bool replaced[ROSTER_LINES_MAX];
    for (int i = 0; i < r->n; i++)
        replaced[i] = replaces(new, &r->line[i]);
    return new->kind == ROSTER_ROOT && r->n_roots == ROSTER_ROOTS_MAX ? ROSTER_LIMIT_ROOTS
                                                                      : roster_space_check(r, new, replaced);
}

/* In the place of those that it replaces.  take() has checked that there is room. */
static bool keep(struct roster *r, const struct roster_line *new)
{
    for (int i = r->n; i-- > 0;)
        if (replaces(new, &r->line[i]))
            drop(r, i);
    r->line[r->n++] = *new;
    r->digest ^= roster_digest_line(new->text, strlen(new->text));
    if (new->version > r->version && !roster_is_by_admin(new->kind) && new->kind != ROSTER_RELAY)
        r->version = new->version;
    return true;
}

/* ---- one line ------------------------------------------------------------------------------------------------------- */

struct reading {
    struct roster *r;
    struct cluster *c;
    const char *path;
    int number;
    bool new_root; /* a line made another key the root */
    bool told;     /* a complaint stands: the reasons of others cost no signatures */
    struct problem *err;
};

static bool bad(const struct reading *in, const char *what, const char *detail)
{
    problem_fact(in->err, "%s:%d: %s", in->path, in->number, what);
    if (detail)
        problem_detail(in->err, "%s", detail);
    if (in->r->judges) /* the line came from a command or from another member, not from the file */
        return false;
    return problem_hint(in->err,
                        "To repair a damaged \"roster\", stop the member and copy the file from another "
                        "member's state directory.");
}

/* Kind and member (0: none) of the words; `rest` is what follows them.  false: no such line. */
static bool subject(struct roster_line *line, const char *words, const char **rest)
{
    unsigned id = 0;
    int end = 0;
    size_t k = 0, length = strcspn(words, " ");
    while (k < sizeof kinds / sizeof kinds[0] &&
           (strlen(kinds[k]) != length || strncmp(words, kinds[k], length) != 0))
        k++;
    if (k == sizeof kinds / sizeof kinds[0] || words[length] != ' ')
        return false;
    line->kind = (enum roster_kind)k;
    line->id = 0;
    *rest = words + length + 1;
    if (line->kind == ROSTER_TWO_PERSONS)
        line->id = TWO_PERSONS_ID;
    if (line->kind == ROSTER_ROOT || line->kind == ROSTER_REFORM || line->kind == ROSTER_TWO_PERSONS ||
        line->kind == ROSTER_DATA || line->kind == ROSTER_SNAPSHOT || roster_is_by_admin(line->kind))
        return true;
    if (**rest < '1' || **rest > '9' || sscanf(*rest, "%5u%n", &id, &end) != 1 || id > UINT16_MAX)
        return false;
    line->id = (member_id)id;
    *rest += end;
    return **rest == (line->kind == ROSTER_REVOKE ? '\0' : ' ');
}

static struct cluster_member *member(struct cluster *c, member_id id)
{
    return (struct cluster_member *)cluster_member(c, id);
}

static bool take_root(struct reading *in, const struct roster_line *line, const char *rest)
{
    struct roster *r = in->r;
    uint8_t next[KEY_SIZE];
    if (!hex_get(next, KEY_SIZE, rest, strlen(rest)))
        return bad(in, "malformed root key", NULL);
    bool known = memcmp(next, in->c->root, KEY_SIZE) == 0;
    for (int i = 0; i < r->n_roots; i++)
        known = known || memcmp(next, r->roots[i], KEY_SIZE) == 0;
    if (known)
        return bad(in, "the new root key has been used before", NULL);
    keep(r, line);
    memcpy(r->roots[r->n_roots++], in->c->root, KEY_SIZE);
    memcpy(in->c->root, next, KEY_SIZE);
    return in->new_root = true;
}

static bool take_member(const struct reading *in, const struct roster_line *line, const char *words)
{
    char copy[ROSTER_LINE_SIZE];
    snprintf(copy, sizeof copy, "%s", words);
    return cluster_take_member(in->c, copy, in->path, in->number, in->err) && keep(in->r, line);
}

static bool take_retirement(const struct reading *in, const struct roster_line *line,
                            struct cluster_member *m, const char *rest)
{
    char *end;
    uint64_t round = rest[1] >= '0' && rest[1] <= '9' ? strtoull(rest + 1, &end, 10) : KEY_OPEN;
    if (round == KEY_OPEN || strlen(rest) > 19 || *end != '\0')
        return bad(in, "malformed roster entry for retiring a member's old key", NULL);
    if (line->version != roster_version(in->r, ROSTER_MEMBER, line->id) || !member_rotates(&m->member))
        return bad(in, "cannot retire a key that has not been replaced by a new key", m->member.name);
    m->member.former[0].round = round;
    return keep(in->r, line);
}

static bool read_reform(struct reform *f, const char *words)
{
    char *end;
    unsigned long long epoch = *words >= '1' && *words <= '9' ? strtoull(words, &end, 10) : 0;
    if (epoch == 0 || epoch >= REFORM_EPOCH_MAX || *end != ' ' || strspn(end + 1, "0123456789abcdef") != 16 ||
        end[17] != ' ')
        return false;
    f->epoch = (uint32_t)epoch;
    f->nonce = strtoull(end + 1, NULL, 16);
    return hex_get(f->hash, HASH_SIZE, end + 18, strlen(end + 18));
}

static void add_reform(struct cluster *c, const struct reform *f)
{
    int at = c->n_reforms;
    if (at == REFORMS_MAX && f->epoch < c->reforms[0].epoch)
        return;
    if (at == REFORMS_MAX)
        memmove(c->reforms, c->reforms + 1, (size_t)--at * sizeof c->reforms[0]);
    for (; at > 0 && c->reforms[at - 1].epoch > f->epoch; at--)
        c->reforms[at] = c->reforms[at - 1];
    c->reforms[at] = *f;
    c->n_reforms += c->n_reforms < REFORMS_MAX;
}

static bool take_reform(const struct reading *in, const struct roster_line *line, const char *rest)
{
    struct reform f, last = cluster_reform(in->c);
    if (!read_reform(&f, rest))
        return bad(in, "malformed quorum recovery entry", NULL);
    bool same = f.nonce == last.nonce && memcmp(f.hash, last.hash, sizeof f.hash) == 0;
    if (f.epoch == last.epoch && !same) {
        in->r->forked = true;
        return bad(in, "two conflicting quorum recoveries were performed",
                   "This member has already applied a different recovery with the same sequence number, "
                   "and rejects the second one.");
    }
    keep(in->r, line);
    in->r->forked = in->r->forked && f.epoch <= last.epoch;
    for (int i = 0; i < in->c->n_reforms; i++)
        if (in->c->reforms[i].epoch == f.epoch)
            return true; /* signed anew */
    add_reform(in->c, &f);
    return true;
}

static bool take_data(const struct reading *in, const struct roster_line *line, const char *rest)
{
    char again[64];
    struct renewal r = {.from = strtoull(rest, NULL, 10)};
    const char *to = strchr(rest, ' ');
    r.to = to ? strtoull(to + 1, NULL, 10) : 0;
    snprintf(again, sizeof again, "%llu %llu", (unsigned long long)r.from, (unsigned long long)r.to);
    if (strcmp(again, rest) != 0 || r.from == 0 || r.to == 0 || r.from == r.to)
        return bad(in, "malformed \"data\" entry", NULL);
    keep(in->r, line);
    /* The newest counts, so one that is signed again gives up its earlier place. */
    struct renewals others = {0};
    for (int i = 0; i < in->c->renewals.n; i++)
        if (in->c->renewals.r[i].from != r.from || in->c->renewals.r[i].to != r.to)
            renewals_add(&others, in->c->renewals.r[i]);
    in->c->renewals = others;
    renewals_add(&in->c->renewals, r);
    return true;
}

static void drop_void(struct roster *r)
{
    for (int i = r->n; i-- > 0;)
        if (snapshot_voids(r, &r->line[i]))
            drop(r, i);
}

static bool take_snapshot(const struct reading *in, const struct roster_line *line)
{
    struct snapshot s;
    if (!snapshot_read(&s, line->text))
        return bad(in, "malformed roster snapshot entry", NULL);
    keep(in->r, line);
    snapshot_apply(in->r, in->c);
    drop_void(in->r);
    return true;
}

static void drop_unsigned(struct reading *in, bool all);

static bool take(struct reading *in, const struct roster_line *line, const char *words, const char *rest)
{
    struct cluster_member *m = member(in->c, line->id);
    enum roster_limit limit = limit_reached(in->r, line);
    if (limit == ROSTER_LIMIT_SIZE && in->new_root) {
        /* Lines of the former root key must not crowd out a member's new line, or the member would count as revoked. */
        drop_unsigned(in, false);
        limit = limit_reached(in->r, line);
    }
    if (limit != ROSTER_FITS)
        return roster_space_explain(limit, in->err);
    switch (line->kind) {
    case ROSTER_ROOT: return take_root(in, line, rest);
    case ROSTER_SNAPSHOT: return take_snapshot(in, line);
    case ROSTER_MEMBER: return take_member(in, line, words);
    case ROSTER_RETIRE: return take_retirement(in, line, m, rest);
    case ROSTER_REFORM: return take_reform(in, line, rest);
    case ROSTER_DATA: return take_data(in, line, rest);
    case ROSTER_TWO_PERSONS:
        return (cluster_two_persons_parse(&in->c->two_persons, rest) ||
                bad(in, "the setting for two-person approval (two-persons) must be auto, on or off", NULL)) &&
               keep(in->r, line);
    case ROSTER_REVOKE:
        if (m == NULL)
            return bad(in, "a revocation refers to an unknown member", NULL);
        m->member.revoked = true;
        return keep(in->r, line);
    case ROSTER_PARAMETER:
    case ROSTER_WAITING:
    case ROSTER_RELAY:
    case ROSTER_DOOR: return keep(in->r, line);
    case ROSTER_KINDS: break;
    }
    return false;
}

/* A snapshot's copy gives way to what an admin has changed meanwhile, so that it cannot undo the revocation of a site key. */
static bool wins_tie(const struct roster *r, const struct roster_line *held, const struct roster_line *line)
{
    bool copy = snapshot_has_copied(r, line);
    return copy != snapshot_has_copied(r, held) ? copy : strcmp(held->text, line->text) >= 0;
}

/* Held already, or older than what is held of it.  Of two of one version all members keep the same. */
static bool is_old(const struct roster *r, const struct roster_line *line)
{
    for (int i = 0; i < r->n; i++) {
        const struct roster_line *l = &r->line[i];
        if (strcmp(l->text, line->text) == 0 || snapshot_supersedes(l, line))
            return true;
        if (same_subject(l, line) &&
            (l->version > line->version || (l->version == line->version && wins_tie(r, l, line))))
            return true;
        if (line->kind == ROSTER_RETIRE && l->kind == ROSTER_MEMBER && l->id == line->id &&
            l->version > line->version)
            return true;
        if (line->kind == ROSTER_WAITING && l->kind == ROSTER_PARAMETER && l->version >= line->version &&
            parameter_line_same(l, line))
            return true;
    }
    return snapshot_voids(r, line);
}

static bool of_former_root(const struct reading *in, const uint8_t signature[static SIGNATURE_SIZE],
                           const uint8_t *bytes, size_t n)
{
    for (int i = 0; i < in->r->n_roots; i++)
        if (sign_holds(signature, in->r->roots[i], bytes, n))
            return true;
    return false;
}

/* A line's version and signature; the words that follow them, NULL: malformed. */
static const char *split(const char *line, uint64_t *version, uint8_t signature[static SIGNATURE_SIZE])
{
    char *end;
    unsigned long long number = *line >= '1' && *line <= '9' ? strtoull(line, &end, 10) : 0;
    *version = number;
    return number != 0 && number <= UINT32_MAX && *end == ' ' && strlen(end) >= 2 + 2 * SIGNATURE_SIZE + 1 &&
                   hex_get(signature, SIGNATURE_SIZE, end + 1, 2 * SIGNATURE_SIZE) &&
                   end[1 + 2 * SIGNATURE_SIZE] == ' '
               ? end + 2 + 2 * SIGNATURE_SIZE
               : NULL;
}

static bool admins_line_holds(const struct cluster *c, const struct roster_line *line, bool judges,
                              struct problem *why)
{
    return line->kind == ROSTER_DOOR ? site_key_line_holds(c, line, judges, why)
                                     : parameter_line_holds(c, line, judges, why);
}

/* By a person's word, unlike all others. */
static bool read_admins_line(struct reading *in, const struct roster_line *line, int *news)
{
    struct problem why;
    bool door = line->kind == ROSTER_DOOR;
    if (in->r->judges &&
        line->version > (door ? site_keys_version(in->r) : parameters_version(in->r)) + PARAMETERS_AHEAD_MAX)
        return bad(in, "the version number of a roster entry signed by an admin is too far ahead of the current "
                       "version",
                   "The entry was rejected, because its version number would prevent later changes from "
                   "replacing it.");
    if (!admins_line_holds(in->c, line, in->r->judges, &why))
        return bad(in, why.fact, why.detail);
    bool good = take(in, line, NULL, NULL);
    *news += good;
    return good;
}

/* By the member's own. */
static bool read_relay(struct reading *in, const struct roster_line *line, int *news)
{
    struct relay_line relay;
    if (!relay_line_read(&relay, line->text))
        return bad(in, "malformed relay entry", NULL);
    switch (relay_line_signed(in->c, line)) {
    case RELAY_SIGNED_BY_NOBODY:
        return bad(in, "the signature on a relay's roster entry is invalid",
                   "The entry must be signed by the member on whose host the relay runs.");
    case RELAY_SIGNED_BEFORE: return true; /* of a member that has not heard of the new key yet */
    case RELAY_SIGNED: break;
    }
    bool good = take(in, line, NULL, NULL);
    *news += good;
    return good;
}

static bool read_line(struct reading *in, const char *text, int *news)
{
    uint8_t bytes[ROSTER_SIGNED_MAX], signature[SIGNATURE_SIZE];
    struct roster_line line;
    const char *words = NULL, *rest;
    if (strlen(text) >= ROSTER_LINE_SIZE)
        return bad(in, "the line is too long", NULL);
    if ((words = split(text, &line.version, signature)) == NULL)
        return bad(
            in, "malformed line",
            "The format is: VERSION SIGNATURE "
            "root|member|retire|revoke|reform|two-persons|parameter|data|relay|door ARGUMENTS.");
    snprintf(line.text, sizeof line.text, "%s", text);
    if (!subject(&line, words, &rest))
        return bad(in, "malformed line", "The roster entry does not refer to a member.");
    if (is_old(in->r, &line))
        return true;
    if (roster_is_by_admin(line.kind))
        return read_admins_line(in, &line, news);
    if (line.kind == ROSTER_RELAY)
        return read_relay(in, &line, news);
    const struct cluster_member *m = cluster_member(in->c, line.id);
    if (line.kind == ROSTER_RETIRE && m == NULL)
        return bad(in, "a roster entry that retires a key refers to an unknown member", NULL);
    size_t n = roster_signed_bytes(bytes, in->c, line.version, words);
    /* The signature first: nothing unsigned is read any further. */
    if (!sign_holds(signature, line.kind == ROSTER_RETIRE ? m->member.key : in->c->root, bytes, n)) {
        if (!in->told && of_former_root(in, signature, bytes, n))
            return bad(in, "the roster entry is signed by a root key that was replaced",
                       "New entries signed by a previous root key are not accepted.");
        return bad(in,
                   line.kind == ROSTER_RETIRE ? "the member's signature is invalid"
                                              : "the root key's signature is invalid",
                   "The line was modified, or belongs to another cluster.");
    }
    bool good = take(in, &line, words, rest);
    *news += good;
    return good;
}

/* ---- the whole -------------------------------------------------------------------------------------------------------- */

/* After a change of the root key: what the new one has not signed falls, and with it whoever came by it.  Without `all`,
 * members, revocations and snapshots stay, because their new lines may be yet to come. */
static void drop_unsigned(struct reading *in, bool all)
{
    struct roster *r = in->r;
    uint8_t bytes[ROSTER_SIGNED_MAX], signature[SIGNATURE_SIZE];
    uint64_t version;
    for (int i = r->n; i-- > 0;) {
        const struct roster_line *l = &r->line[i];
        const char *words = split(l->text, &version, signature);
        struct cluster_member *m = member(in->c, l->id);
        if (!all && (l->kind == ROSTER_MEMBER || l->kind == ROSTER_REVOKE || l->kind == ROSTER_SNAPSHOT))
            continue;
        if (roster_is_by_admin(l->kind)) { /* those of persons stay */
            if (!admins_line_holds(in->c, l, false, NULL))
                drop(r, i);
            continue;
        }
        if (l->kind == ROSTER_ROOT || l->kind == ROSTER_RETIRE || l->kind == ROSTER_RELAY ||
            sign_holds(signature, in->c->root, bytes, roster_signed_bytes(bytes, in->c, version, words)))
            continue;
        if (l->kind == ROSTER_MEMBER && m - in->c->members >= in->c->n_first)
            m->member.revoked = true;
        if (l->kind == ROSTER_TWO_PERSONS)
            in->c->two_persons = TWO_PERSONS_AUTO;
        drop(r, i);
    }
}

/* Relays of members that were revoked, or have another key by now: whatever came first, all members keep the same. */
static void drop_former_relays(struct roster *r, const struct cluster *c)
{
    for (int i = r->n; i-- > 0;)
        if (r->line[i].kind == ROSTER_RELAY && relay_line_signed(c, &r->line[i]) != RELAY_SIGNED)
            drop(r, i);
}

bool roster_merge(struct roster *r, struct cluster *c, const char *text, size_t n, const char *path,
                  int *news, struct problem *err)
{
    struct reading in = {.r = r, .c = c, .path = path, .number = 1, .err = err};
    size_t head = strlen(heading);
    *news = 0;
    if (n > ROSTER_MAX || n <= head || memcmp(text, heading, head) != 0 || text[head] != '\n' ||
        text[n - 1] != '\n' || memchr(text, 0, n) != NULL)
        return bad(&in, "not a roster file, or an unsupported version",
                   "A roster starts with \"pgmesh-roster 1\" and ends with a newline.");
    bool good = true;
    for (size_t at = head + 1; at < n;) {
        struct problem unused;
        char line[ROSTER_LINE_SIZE + 1];
        size_t length = (size_t)((const char *)memchr(text + at, '\n', n - at) - (text + at));
        in.number++;
        snprintf(line, sizeof line, "%.*s", (int)(length > ROSTER_LINE_SIZE ? ROSTER_LINE_SIZE : length),
                 text + at);
        in.err = good ? err : &unused; /* the first complaint is told */
        in.told = !good;
        good = read_line(&in, line, news) && good;
        at += length + 1;
    }
    if (in.new_root) {
        drop_unsigned(&in, true);
        snapshot_apply(r, c);
    }
    if (*news > 0) {
        drop_former_relays(r, c);
        drop_void(r);
    }
    parameters_read_regions(&c->regions, r);
    return good;
}

bool roster_has_line(const struct roster *r, const char *line, size_t n)
{
    for (int i = 0; i < r->n; i++)
        if (strlen(r->line[i].text) == n && memcmp(r->line[i].text, line, n) == 0)
            return true;
    return false;
}

const uint8_t *roster_first_root(const struct roster *r, const struct cluster *c)
{
    return r->n_roots > 0 ? r->roots[0] : c->root;
}

size_t roster_text(const struct roster *r, char out[static ROSTER_MAX])
{
    size_t n = 0;
    if (r->n == 0)
        return 0;
    n += (size_t)snprintf(out, ROSTER_MAX, "%s\n", heading);
    for (enum roster_kind kind = ROSTER_ROOT; kind < ROSTER_KINDS; kind++)
        for (int i = 0; i < r->n; i++) {
            size_t length = strlen(r->line[i].text);
            if (r->line[i].kind != kind)
                continue;
            if (n + length + 1 > ROSTER_MAX)
                return 0;
            memcpy(out + n, r->line[i].text, length);
            out[n + length] = '\n';
            n += length + 1;
        }
    return n;
}

void roster_clear(struct roster *r)
{
    r->n = r->n_roots = 0; /* the rest is not looked at, and stays untouched memory */
    r->version = r->digest = r->parameters_floor = r->sites_floor = 0;
    r->forked = r->judges = false;
}

bool roster_load(struct roster *r, struct cluster *c, const char *state_dir, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    size_t n;
    int news;
    roster_clear(r);
    if (!file_state_path(path, state_dir, "roster", err))
        return false;
    if (access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR))
        return true;
    /* The member's own, which pgmesh-http reads as root; each line is the root key's word. */
    char *text = file_read(path, FILE_TEXT | FILE_ITSELF | FILE_SERVICES, ROSTER_MAX, &n, err);
    bool good = text != NULL && roster_merge(r, c, text, n, path, &news, err);
    free(text);
    return good;
}

bool roster_save(const struct roster *r, const char *state_dir, struct problem *err)
{
    char path[FILE_PATH_SIZE], *text = malloc(ROSTER_MAX);
    if (text == NULL)
        return problem_fact(err, "out of memory");
    bool good = file_state_path(path, state_dir, "roster", err);
    if (good && r->n == 0) /* an empty file would not load */
        good = unlink(path) == 0 || errno == ENOENT ||
               problem_fact(err, "could not remove \"%s\": %s", path, strerror(errno));
    else if (good)
        good = file_replace(path, text, roster_text(r, text), 0644, err);
    free(text);
    return good;
}
