/* Twenty years of routine changes use up no limit, and a member that was away throughout catches up. */
#define _GNU_SOURCE
#include "mesh/core/state/quorum_proof.h"
#include "mesh/io/cluster/key_history.h"
#include "mesh/io/cluster/roster_space.h"
#include "mesh/io/util/text.h"
#include "tests/unit/support/roster_world.h"
#include "tests/unit/support/suite.h"

enum { YEARS = 20, STAFF = 5, PARAMETERS_PER_YEAR = 10 };

static struct copy away;
static struct step decisions[YEARS];
static struct key signers[YEARS][VOTERS_MAX];
static char *rosters[YEARS];

static void decide(void)
{
    uint8_t bytes[STATEMENT_MAX];
    current.ballot = (struct ballot){current.ballot.round + 1, 77, current.record.primary};
    current.record.version++;
    current.n_accepted = current.record.voters.n;
    for (int i = 0; i < current.n_accepted; i++) {
        struct accepted *a = &current.accepted[i];
        *a = (struct accepted){.who = current.record.voters.v[i].id, .ballot = current.ballot};
        record_hash(a->record_hash, &current.record);
        sign_make(a->signature, &keys[a->who].secret, bytes, accepted_bytes(bytes, &here.cluster.id, a));
    }
}

/* The first voter stays, so that its keys outlast the three that a line remembers. */
static void replace_voter(int year)
{
    char name[NAME_SIZE];
    struct voter *v = &current.record.voters.v[1 + year % 2];
    member_id old = v->id;
    snprintf(name, sizeof name, "wit-%d", year);
    v->id = add_entry(name, ROLE_WITNESS);
    memcpy(v->key, keys[v->id].public, KEY_SIZE);
    current.record.n_databases = 1;
    decide();
    submit(sign_revocation(old));
}

static void rotate_key(member_id id)
{
    struct cluster_member m = *cluster_member(&here.cluster, id);
    struct member *b = &m.member;
    memmove(b->former + 1, b->former, sizeof b->former - sizeof b->former[0]);
    memcpy(b->former[0].key, b->key, KEY_SIZE);
    b->former[0].round = KEY_OPEN;
    b->n_former += b->n_former < KEYS_FORMER_MAX;
    keys_generate(&keys[id], NULL);
    memcpy(b->key, keys[id].public, KEY_SIZE);
    submit(sign_entry(&m));
    roster_sign_retirement(line, &here.cluster, id, current.ballot.round, here.roster.version, &keys[id]);
    submit(line);
}

static void rotate_root(void)
{
    static char lines[ROSTER_MAX];
    static struct cluster next;
    struct text t = {lines, sizeof lines, 0};
    uint64_t version = here.roster.version + 1;
    struct key old = root;
    keys_generate(&root, NULL);
    next = here.cluster;
    roster_sign_root(line, &next, root.public, version, &old);
    text_put(&t, "%s", line);
    for (int i = 0; i < next.n; i++) {
        cluster_certify(&next, &next.members[i], &root);
        roster_sign_member(line, &next, &next.members[i], version + 1, &root);
        text_put(&t, "\n%s", line);
    }
    for (int i = 0; i < here.roster.n; i++) {
        enum roster_kind kind = here.roster.line[i].kind;
        roster_sign_again(line, &next, &here.roster.line[i], version + 2 + (uint64_t)i, &root);
        if (kind == ROSTER_SNAPSHOT || kind == ROSTER_REVOKE || kind == ROSTER_DATA)
            text_put(&t, "\n%s", line);
    }
    char *endorsed = parameters_endorse(&here.roster, &next, &root);
    text_put(&t, "%s", endorsed);
    free(endorsed);
    submit(lines);
}

static void change_settings(int year)
{
    char name[NAME_SIZE];
    for (int i = 0; i < PARAMETERS_PER_YEAR; i++) {
        snprintf(name, sizeof name, "app.p%d_%d", year + 1, i);
        submit(sign_parameter(&here, ADMIN, name, "1"));
        snprintf(name, sizeof name, "app.p%d_%d", year, i);
        submit(sign_parameter(&here, ADMIN, name, NULL));
    }
    snprintf(name, sizeof name, "site%d", year + 1);
    submit(sign_site(&here, name, true));
    snprintf(name, sizeof name, "site%d", year);
    submit(sign_site(&here, name, false));
    struct renewal upgrade = {.from = 100 + (uint64_t)year, .to = 101 + (uint64_t)year};
    roster_sign_data(line, &here.cluster, &upgrade, here.roster.version + 1, &root);
    submit(line);
}

static void live_one_year(int year)
{
    char name[NAME_SIZE];
    for (int i = 0; i < STAFF; i++) {
        snprintf(name, sizeof name, "person%d", i);
        if (year > 0)
            submit(sign_revocation(cluster_find(&here.cluster, name)->member.id));
    }
    change_settings(year);
    replace_voter(year);
    decisions[year] = current;
    for (int i = 0; i < current.n_accepted; i++)
        signers[year][i] = keys[current.accepted[i].who];
    compact(&here);
    for (int i = 0; i < STAFF; i++) {
        snprintf(name, sizeof name, "person%d", i);
        add_entry(name, ROLE_OPERATOR);
    }
    for (int i = 0; i < current.record.voters.n; i++)
        rotate_key(current.record.voters.v[i].id);
    rotate_root();
    rosters[year] = copy_text(&here);
}

static enum doubt judge_from_first_record(const struct copy *m, const struct step *s, bool attested)
{
    struct member members[CLUSTER_ENTRIES_MAX];
    for (int i = 0; i < m->cluster.n; i++)
        members[i] = m->cluster.members[i].member;
    struct belief belief = {.cluster = &m->cluster.id,
                            .members = members,
                            .n_members = m->cluster.n,
                            .reform = &(struct reform){0},
                            .attested = attested ? &m->cluster.attested : NULL,
                            .record = &m->cluster.first};
    return quorum_proof_judge(&belief, s->ballot, &s->record, s->accepted, s->n_accepted);
}

static void check_return(void)
{
    ck_assert_msg(gossip(&here, &away), "%s", problem.fact);
    ck_assert(away.roster.digest == here.roster.digest && away.cluster.n == here.cluster.n);
    for (member_id id = 1; id < (member_id)NUMBERS; id++)
        ck_assert(is_valid(&away, id) == is_valid(&here, id));
    ck_assert_str_eq(find_parameter(&away, "app.p0_0"), "");
    ck_assert_str_eq(find_parameter(&away, "app.p20_0"), "1");
    assert_reloads(&away);
    ck_assert_int_eq(judge_from_first_record(&away, &current, true), DOUBT_NONE);
    decide();
    ck_assert_int_eq(judge_from_first_record(&away, &current, true), DOUBT_NONE);
    ck_assert_int_eq(judge_from_first_record(&away, &current, false), DOUBT_VOTERS);
}

static bool is_proven(const struct accepted *a)
{
    uint8_t bytes[STATEMENT_MAX];
    size_t n = accepted_bytes(bytes, &here.cluster.id, a);
    const struct cluster_member *m = cluster_member(&here.cluster, a->who);
    return (m && member_signed(&m->member, a->ballot.round, bytes, n, a->signature)) ||
           key_history_verify(&here.cluster, a->who, a->ballot.round, bytes, n, a->signature);
}

static void check_certificates(void)
{
    uint8_t bytes[STATEMENT_MAX];
    ck_assert(!is_proven(&decisions[1].accepted[0]));
    char *history = key_history_read(here.state_dir);
    key_history_load(&here.cluster, &base.cluster, &here.roster, history);
    for (int year = 0; year < YEARS; year++) {
        for (int i = 0; i < decisions[year].n_accepted; i++) {
            struct accepted a = decisions[year].accepted[i];
            ck_assert_msg(is_proven(&a), "year %d, voter %d", year, i);
            /* The key was retired in that round, so a thief can prove nothing later with it. */
            a.ballot.round++;
            sign_make(a.signature, &signers[year][i].secret, bytes,
                      accepted_bytes(bytes, &here.cluster.id, &a));
            ck_assert_msg(!is_proven(&a), "year %d, voter %d", year, i);
        }
    }
    /* A line that was altered supplies no key. */
    for (char *at = history; (at = strstr(at, " witness lux ")) != NULL; at++)
        at[strlen(" witness ")] = 'm';
    key_history_load(&here.cluster, &base.cluster, &here.roster, history);
    ck_assert(!is_proven(&decisions[1].accepted[1]));
    key_history_load_names(&here.cluster, here.state_dir);
    ck_assert_str_eq(cluster_member_name(&here.cluster, DB2 + 1), "db2");
    ck_assert_str_eq(cluster_member_name(&here.cluster, decisions[0].accepted[1].who), "wit-0");
    key_history_free(&here.cluster);
    free(history);
}

START_TEST(twenty_years)
{
    add_entry("away", ROLE_OBSERVER);
    add_entry("leaves-early", ROLE_ADMIN);
    submit(sign_parameter(&here, ADMIN, "app.p0_0", "0"));
    copy_open(&away, "away");
    ck_assert(gossip(&here, &away));
    submit(sign_revocation(cluster_find(&here.cluster, "leaves-early")->member.id));
    for (int year = 0; year < YEARS; year++)
        live_one_year(year);
    ck_assert_int_gt(cluster_next_id(&here.cluster), 120);
    ck_assert_int_eq(here.cluster.n, 5 + STAFF);
    ck_assert_uint_gt(roster_space_free(&here.roster, &here.cluster), 4096);
    ck_assert(renewals_allow(&here.cluster.renewals, 100 + YEARS - 1, 100 + YEARS));
    assert_reloads(&here);

    uint64_t digest = here.roster.digest;
    for (int year = 0; year < YEARS; year++) {
        take_text(&here, rosters[year], false);
        ck_assert(here.roster.digest == digest && here.cluster.n == 5 + STAFF);
        free(rosters[year]);
    }
    check_return();
    check_certificates();
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("roster_years");
    TCase *tcase = suite_case(suite, "years");
    tcase_set_timeout(tcase, 300);
    tcase_add_checked_fixture(tcase, world_open, scratch_close);
    tcase_add_test(tcase, twenty_years);
    return suite_run(suite);
}
