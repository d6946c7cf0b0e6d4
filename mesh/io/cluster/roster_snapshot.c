/* roster_snapshot.c: see roster_snapshot.h. */
#include "mesh/io/cluster/roster_snapshot.h"

#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/util/text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { HASH_DIGITS = 2 * HASH_SIZE, WORDS_MAX = ROSTER_LINE_SIZE - 2 * SIGNATURE_SIZE - 13 };

/* ---- parsing and formatting a snapshot line ---- */

/* Reads a number and skips its separator.  snapshot_read() validates the syntax afterwards. */
static uint64_t read_number(const char **at, int base)
{
    char *end;
    uint64_t number = strtoull(*at, &end, base);
    *at = end + (*end != '\0');
    return number;
}

static bool read_attestation(struct attestation *a, const char **at)
{
    a->ballot.round = read_number(at, 10);
    a->ballot.nonce = read_number(at, 16);
    a->ballot.member = (member_id)read_number(at, 10);
    a->reform_nonce = read_number(at, 16);
    if (strlen(*at) <= HASH_DIGITS || !hex_get(a->hash, HASH_SIZE, *at, HASH_DIGITS))
        return false;
    *at += HASH_DIGITS + 1;
    a->rule = read_number(at, 10) ? RULE_SITES : RULE_MAJORITY;
    do {
        a->voters[a->n_voters++] = (member_id)read_number(at, 10);
    } while (a->n_voters < VOTERS_MAX && (*at)[-1] == ',');
    return true;
}

bool snapshot_read(struct snapshot *s, const char *text)
{
    static const char kind[] = "snapshot ";
    const char *words = roster_find_words(text);
    char again[ROSTER_LINE_SIZE];
    memset(s, 0, sizeof *s);
    if (strncmp(words, kind, strlen(kind)) != 0)
        return false;

    const char *at = words + strlen(kind);
    s->parameters_floor = (uint32_t)read_number(&at, 10);
    s->sites_floor = (uint32_t)read_number(&at, 10);
    if (!read_attestation(&s->attested, &at))
        return false;
    while (*at >= '1' && *at <= '9') {
        member_id first = (member_id)read_number(&at, 10), last = (member_id)read_number(&at, 10);
        if (first == MEMBER_NONE || first > last || !snapshot_forget(s, first, last))
            return false;
    }

    /* The numbers were read leniently.  Only a line that we would have written ourselves is valid. */
    return snapshot_put_words(again, s) && strcmp(again, words) == 0;
}

bool snapshot_put_words(char words[static ROSTER_LINE_SIZE], const struct snapshot *s)
{
    const struct attestation *a = &s->attested;
    struct text t = {words, WORDS_MAX, 0};
    char hash[HASH_DIGITS + 1];
    words[0] = '\0';
    hex_put(hash, a->hash, HASH_SIZE);
    text_put(&t, "snapshot %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIx64 " %u %" PRIx64 " %s %d",
             s->parameters_floor, s->sites_floor, a->ballot.round, a->ballot.nonce, a->ballot.member,
             a->reform_nonce, hash, a->rule == RULE_SITES);
    for (int i = 0; i < a->n_voters; i++)
        text_put(&t, "%c%u", i ? ',' : ' ', a->voters[i]);
    for (int i = 0; i < s->n_ranges; i++)
        text_put(&t, "%c%u-%u", i ? ',' : ' ', s->forgotten[i].first, s->forgotten[i].last);
    if (s->n_ranges == 0)
        text_put(&t, " -");
    return text_length(&t) > 0;
}

/* ---- forgotten member ids ---- */

static bool has_range(const struct snapshot *s, member_id first, member_id last)
{
    for (int i = 0; i < s->n_ranges; i++)
        if (s->forgotten[i].first <= first && last <= s->forgotten[i].last)
            return true;
    return false;
}

bool snapshot_has_forgotten(const struct snapshot *s, member_id id)
{
    return has_range(s, id, id);
}

bool snapshot_forget(struct snapshot *s, member_id first, member_id last)
{
    struct snapshot_range *all = s->forgotten;
    int from = 0;
    while (from < s->n_ranges && all[from].last + 1 < first)
        from++;
    int to = from;
    for (; to < s->n_ranges && all[to].first <= last + 1; to++) {
        first = all[to].first < first ? all[to].first : first;
        last = all[to].last > last ? all[to].last : last;
    }
    if (to == from && s->n_ranges == SNAPSHOT_RANGES_MAX)
        return false;
    memmove(all + from + 1, all + to, (size_t)(s->n_ranges - to) * sizeof *all);
    all[from] = (struct snapshot_range){first, last};
    s->n_ranges += 1 - (to - from);
    return true;
}

/* ---- comparing and merging snapshots ---- */

static bool covers(const struct snapshot *a, const struct snapshot *b)
{
    bool all = a->parameters_floor >= b->parameters_floor && a->sites_floor >= b->sites_floor &&
               ballot_cmp(a->attested.ballot, b->attested.ballot) >= 0;
    for (int i = 0; all && i < b->n_ranges; i++)
        all = has_range(a, b->forgotten[i].first, b->forgotten[i].last);
    return all;
}

bool snapshot_supersedes(const struct roster_line *a, const struct roster_line *b)
{
    struct snapshot x, y;
    if (a->kind != ROSTER_SNAPSHOT || b->kind != ROSTER_SNAPSHOT || !snapshot_read(&x, a->text) ||
        !snapshot_read(&y, b->text) || !covers(&x, &y))
        return false;
    if (!covers(&y, &x))
        return true;
    return a->version != b->version ? a->version > b->version : strcmp(a->text, b->text) >= 0;
}

static bool read_line(struct snapshot *s, const struct roster_line *line)
{
    return line->kind == ROSTER_SNAPSHOT && snapshot_read(s, line->text);
}

bool snapshot_of_roster(struct snapshot *s, const struct roster *r)
{
    struct snapshot one;
    bool whole = true;
    memset(s, 0, sizeof *s);
    for (int i = 0; i < r->n; i++) {
        if (!read_line(&one, &r->line[i]))
            continue;
        if (one.parameters_floor > s->parameters_floor)
            s->parameters_floor = one.parameters_floor;
        if (one.sites_floor > s->sites_floor)
            s->sites_floor = one.sites_floor;
        if (ballot_cmp(one.attested.ballot, s->attested.ballot) > 0)
            s->attested = one.attested;
        for (int k = 0; k < one.n_ranges; k++)
            whole = snapshot_forget(s, one.forgotten[k].first, one.forgotten[k].last) && whole;
    }
    return whole;
}

bool snapshot_exists(const struct roster *r)
{
    for (int i = 0; i < r->n; i++)
        if (r->line[i].kind == ROSTER_SNAPSHOT)
            return true;
    return false;
}

/* ---- roster lines that snapshots make void ---- */

static bool is_forgotten(const struct roster *r, member_id id)
{
    struct snapshot one;
    for (int i = 0; id != MEMBER_NONE && i < r->n; i++)
        if (read_line(&one, &r->line[i]) && snapshot_has_forgotten(&one, id))
            return true;
    return false;
}

static uint64_t read_epoch(const struct roster_line *line)
{
    const char *epoch = strchr(roster_find_words(line->text), ' '); /* It follows the word "reform". */
    return epoch ? strtoull(epoch, NULL, 10) : 0;
}

/* Tells whether newer lines have displaced `line`, which describes a quorum recovery or a major upgrade.  Members
 * remember only the latest few of each, so older lines have no effect. */
static bool is_outdated(const struct roster *r, const struct roster_line *line)
{
    int newer = 0;
    for (int i = 0; i < r->n; i++) {
        const struct roster_line *other = &r->line[i];
        if (other->kind != line->kind)
            continue;
        if (line->kind == ROSTER_REFORM && read_epoch(other) >= read_epoch(line) + REFORMS_MAX)
            return true;
        newer += line->kind == ROSTER_DATA && other->version > line->version;
    }
    return newer >= RENEWALS_MAX;
}

bool snapshot_voids(const struct roster *r, const struct roster_line *line)
{
    struct parameter_line parameter;
    struct site_key_line site_key;

    switch (line->kind) {
    case ROSTER_MEMBER:
    case ROSTER_RETIRE:
    case ROSTER_REVOKE:
    case ROSTER_RELAY: return is_forgotten(r, line->id);
    case ROSTER_PARAMETER:
    case ROSTER_WAITING:
        return line->version < r->parameters_floor ||
               (parameter_line_read(&parameter, line->text) &&
                (is_forgotten(r, parameter.who) || is_forgotten(r, parameter.second)));
    case ROSTER_DOOR:
        return line->version < r->sites_floor ||
               (site_key_line_read(&site_key, line->text) && is_forgotten(r, site_key.who));
    case ROSTER_REFORM:
    case ROSTER_DATA: return snapshot_exists(r) && is_outdated(r, line);
    case ROSTER_ROOT:
    case ROSTER_SNAPSHOT:
    case ROSTER_TWO_PERSONS:
    case ROSTER_KINDS: break;
    }
    return false;
}

bool snapshot_has_copied(const struct roster *r, const struct roster_line *line)
{
    struct parameter_line parameter;
    struct site_key_line site_key;
    if (line->kind == ROSTER_DOOR)
        return line->version == r->sites_floor && site_key_line_read(&site_key, line->text) &&
               site_key.who == MEMBER_NONE;
    return line->kind == ROSTER_PARAMETER && line->version == r->parameters_floor &&
           parameter_line_read(&parameter, line->text) && parameter.who == MEMBER_NONE;
}

void snapshot_apply(struct roster *r, struct cluster *c)
{
    struct snapshot s;
    snapshot_of_roster(&s, r);
    r->parameters_floor = s.parameters_floor;
    r->sites_floor = s.sites_floor;
    c->attested = s.attested;
    c->last_forgotten = s.n_ranges ? s.forgotten[s.n_ranges - 1].last : MEMBER_NONE;
    for (int i = c->n; i-- > 0;) {
        if (!is_forgotten(r, c->members[i].member.id))
            continue;
        c->members[i].member.revoked = true;
        if (c->members[i].member.id == c->self)
            continue;
        memmove(&c->members[i], &c->members[i + 1], (size_t)(--c->n - i) * sizeof c->members[0]);
        c->n_first -= i < c->n_first;
    }
}

/* ---- signing a new snapshot ---- */

static void attest_record(struct attestation *a, const struct compaction *k, const struct cluster *c)
{
    const struct voters *voters = &k->record->voters;
    if (ballot_cmp(k->ballot, a->ballot) < 0)
        return;
    *a = (struct attestation){.ballot = k->ballot,
                              .reform_nonce = cluster_reform(c).nonce,
                              .rule = voters->rule,
                              .n_voters = voters->n};
    record_hash(a->hash, k->record);
    for (int i = 0; i < voters->n; i++)
        a->voters[i] = voters->v[i].id;
}

static bool forget_revoked(struct snapshot *s, struct compaction *k, const struct cluster *c)
{
    for (int i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i].member;
        if ((!m->revoked && m->id != k->replaced) || record_voter(k->record, m->id) != NULL ||
            record_is_database(k->record, m->id))
            continue;
        if (!snapshot_forget(s, m->id, m->id))
            return false;
        k->operators += role_is_person(m->role);
        k->members += !role_is_person(m->role);
    }
    return true;
}

static void raise_floor(uint64_t *floor, const struct roster_line *line)
{
    if (line->version >= *floor)
        *floor = line->version + 1;
}

/* Raises the snapshot's floors (the versions below which lines are void) just above the parameter and site key
 * lines that are to be dropped.  A higher floor would void a change made meanwhile on another member. */
static void raise_floors(struct snapshot *s, struct compaction *k, const struct roster *r)
{
    struct parameter_line p;
    struct site_key_line site_key;
    for (int i = 0; i < r->n; i++) {
        const struct roster_line *l = &r->line[i];
        if (l->kind == ROSTER_PARAMETER && !parameter_line_is_claim(l) && parameter_line_read(&p, l->text)) {
            k->parameters += !p.has_value;
            if (!p.has_value || snapshot_has_forgotten(s, p.who) || snapshot_has_forgotten(s, p.second))
                raise_floor(&s->parameters_floor, l);
        } else if (l->kind == ROSTER_DOOR && site_key_line_read(&site_key, l->text)) {
            k->sites += site_key.n_keys == 0;
            if (site_key.n_keys == 0 || snapshot_has_forgotten(s, site_key.who))
                raise_floor(&s->sites_floor, l);
        }
    }
}

/* Signs again, with the root key, the parameters and site keys that are still in force but whose version is below
 * the snapshot's floor.  The snapshot would otherwise void them.  The copies get the floor as their version. */
static void copy_settings(struct text *t, struct compaction *k, const struct snapshot *s,
                          const struct roster *r, const struct cluster *c, const struct key *root)
{
    char line[ROSTER_LINE_SIZE];
    struct parameter_line p;
    struct site_key_line site_key;

    for (int i = 0; i < r->n; i++) {
        const struct roster_line *l = &r->line[i];
        if (l->kind == ROSTER_WAITING && parameter_line_read(&p, l->text)) {
            k->waiting += l->version < s->parameters_floor || snapshot_has_forgotten(s, p.who);
        } else if (l->kind == ROSTER_PARAMETER && l->version < s->parameters_floor &&
                   parameter_line_read(&p, l->text) && p.has_value) {
            parameter_sign(line, c, MEMBER_NONE, p.is.name, p.is.value, false, s->parameters_floor, root);
            text_put(t, "\n%s", line);
        } else if (l->kind == ROSTER_DOOR && l->version < s->sites_floor &&
                   site_key_line_read(&site_key, l->text) && site_key.n_keys > 0) {
            site_key.who = MEMBER_NONE;
            site_key_sign(line, c, &site_key, s->sites_floor, root);
            text_put(t, "\n%s", line);
        }
    }
}

bool roster_compact(struct compaction *k, const struct roster *r, const struct cluster *c,
                    const struct key *root)
{
    char words[ROSTER_LINE_SIZE], line[ROSTER_LINE_SIZE];
    struct text t = {k->lines, sizeof k->lines, 0};
    struct snapshot s;
    k->members = k->operators = k->parameters = k->sites = k->waiting = 0;
    k->lines[0] = '\0';

    if (!snapshot_of_roster(&s, r) || !forget_revoked(&s, k, c))
        return false;
    attest_record(&s.attested, k, c);
    raise_floors(&s, k, r);
    if (!snapshot_put_words(words, &s))
        return false;

    roster_sign_words(line, c, words, r->version + 1, root);
    text_put(&t, "%s", line);
    copy_settings(&t, k, &s, r, c, root);
    return text_length(&t) > 0;
}
