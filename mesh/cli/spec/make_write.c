/* make_write.c: the part of make.h that touches the disk. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/cli/spec/make.h"
#include "mesh/cli/common/output.h"
#include "mesh/io/util/file.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/storage/store.h"
#include "mesh/wire/wire.h"

enum { PASSWORD_BYTES = 24, ROLES = 4 };

/* What every database's PostgreSQL is asked for by the mesh; the same in the whole cluster. */
struct passwords {
    char text[ROLES][2 * PASSWORD_BYTES + 1];
};
static const char *const database_roles[ROLES] = {"pgmesh", "pgmesh_replication", "pgmesh_rewind",
                                                  "pgmesh_observer"};

static bool folder_make(const char *path, mode_t mode, struct problem *err)
{
    if (mkdir(path, mode) == 0)
        return true;
    problem_fact(err, "could not create directory \"%s\"", path);
    return problem_detail(err, "%s.", strerror(errno));
}

static bool write_passwords(const char *folder, enum role role, const struct passwords *passwords,
                            struct problem *err)
{
    char lines[ROLES * 128];
    size_t n = 0;
    for (int i = role == ROLE_DATABASE ? 0 : ROLES - 1; i < ROLES; i++)
        n += (size_t)snprintf(lines + n, sizeof lines - n, "*:*:*:%s:%s\n", database_roles[i],
                              passwords->text[i]);
    bool good = file_replace(text("%s/pg.pass", folder), lines, n, 0600, err);
    keys_wipe(lines, sizeof lines);
    return good;
}

/* What a member remembers before it ever ran: the record in force, of which it has promised nothing below. */
static bool write_store(const char *state, const struct newcomer *from, uint64_t dir, struct problem *err)
{
    static struct durable d;
    static uint8_t bytes[DURABLE_MAX];
    const struct certificate *decided = from->decided;
    memset(&d, 0, sizeof d);
    for (int i = 0; i < from->n_chain; i++)
        d.chain[d.n_chain++] = from->chain[i];
    d.decided = *decided;
    d.promised = decided->proposal.ballot;
    d.round = decided->proposal.ballot.round;
    d.lease_ms_max = decided->proposal.record.lease_ms_max;
    d.dir = dir;
    return store_create(state, bytes, wire_put_durable(bytes, &d), err);
}

/* The first record is decided by the root's signature. */
static bool write_first_state(const char *folder, const struct made *made, const struct cluster_member *m,
                              struct problem *err)
{
    static struct certificate decided;
    const struct record *first = &made->cluster.first;
    const char *state = text("%s/state", folder);
    decided.proposal.record = *first;
    if (!folder_make(state, 0700, err))
        return false;
    if (made->plan->no_vote_file)
        return true;
    uint64_t dir = m->member.id == first->primary ? first->primary_dir : 0;
    /* Containers of version 0.1 copied their vote files, so pgmesh-container takes only one that has this mark. */
    return write_store(state, &(struct newcomer){.decided = &decided}, dir, err) &&
           (getenv("PGMESH_CONTAINER") == NULL || file_replace(text("%s/unused", state), "", 0, 0600, err));
}

static bool write_beside(const char *folder, const struct plan *p, const struct plan_member *m, bool secrets,
                         struct problem *err)
{
    const char *user = plan_value_or_default(p, m, "user");
    bool good = true;
    for (int kind = 0; good && kind < BESIDE_COUNT; kind++)
        good = !plan_has_beside(p, m, (enum beside_kind)kind) ||
               (!secrets && extra_files_is_secret(&p->beside, (enum beside_kind)kind)) ||
               extra_files_write(&p->beside, (enum beside_kind)kind, folder, user, err);
    return good;
}

static bool write_member(const char *out, const struct made *made, int i, const struct passwords *passwords,
                         struct problem *err)
{
    const struct cluster_member *m = &made->cluster.members[i];
    char folder[FILE_PATH_SIZE];
    if (!file_path(folder, out, m->member.name))
        return problem_fact(err, "the directory path is too long");
    return folder_make(folder, 0755, err) && cluster_write(text("%s/cluster", folder), &made->cluster, err) &&
           keys_write(text("%s/member.key", folder), made->seeds[i], err) &&
           file_replace(text("%s/node.conf", folder), made->node_conf[i], made->node_conf_len[i], 0644,
                        err) &&
           write_beside(folder, made->plan, &made->plan->members[i], true, err) &&
           (m->member.role == ROLE_WITNESS || write_passwords(folder, m->member.role, passwords, err)) &&
           write_first_state(folder, made, m, err);
}

static bool write_operator_key(const char *folder, const struct made *made, struct problem *err)
{
    struct key k;
    sign_keypair(k.public, &k.secret, made->seeds[made->cluster.n - 1]);
    bool good = keys_sealed_write(text("%s/operator.key", folder), &k, made->operator_passphrase, false, err);
    keys_wipe(&k, sizeof k);
    return good;
}

static bool write_operator(const char *out, const struct made *made, struct problem *err)
{
    char folder[FILE_PATH_SIZE], *conf = NULL;
    size_t n = 0;
    const struct cluster *c = &made->cluster;
    FILE *f = open_memstream(&conf, &n);
    if (f == NULL)
        return problem_fact(err, "out of memory");
    fprintf(
        f,
        "# For pgmesh: copy this directory to the hosts that you operate the cluster from (/etc/pgmesh is "
        "the\n"
        "# default location). Keep operator.key private: anyone who has it can run commands on the "
        "cluster.\n\n"
        "# Control sockets of members on the same host; the first that answers is used.\n"
        "control = ");
    for (int i = 0; i + 1 < c->n; i++)
        fprintf(f, "%s../%s/state/control.sock", i == 0 ? "" : ", ", c->members[i].member.name);
    for (int i = 0; i + 1 < c->n; i++) /* where pgmesh-member puts them */
        fprintf(f, ", /etc/pgmesh/%s/state/control.sock", c->members[i].member.name);
    fprintf(f, "\nkey = operator.key\ncluster_file = cluster\noperator = %s\n",
            c->members[c->n - 1].member.name);
    fclose(f);
    bool good = file_path(folder, out, "operator") && folder_make(folder, 0755, err) &&
                cluster_write(text("%s/cluster", folder), c, err) && write_operator_key(folder, made, err) &&
                file_replace(text("%s/pgmesh.conf", folder), conf, n, 0644, err);
    free(conf);
    return good;
}

static bool write_all(const char *out, const void *arg, struct problem *err)
{
    const struct made *made = arg;
    struct passwords passwords;
    uint8_t random[PASSWORD_BYTES];
    bool good = true;
    for (int i = 0; i < ROLES; i++) {
        keys_random(random, sizeof random);
        hex_put(passwords.text[i], random, sizeof random);
    }
    for (int i = 0; good && i + 1 < made->cluster.n; i++)
        good = write_member(out, made, i, &passwords, err);
    keys_wipe(&passwords, sizeof passwords);
    return good && write_operator(out, made, err) &&
           keys_sealed_write(text("%s/root.key", out), &made->root, made->passphrase, false, err) &&
           (made->complete == NULL || made->complete(out, made, err));
}

static bool write_sealed_pass(const char *out, const uint8_t key[static KEY_SIZE],
                              const struct newcomer *from, struct problem *err)
{
    static char hex[SEALED_HEX_SIZE + 1];
    if (from->pass == NULL)
        return true;
    if (!keys_seal_for(hex, key, from->pass, from->pass_len))
        return problem_fact(err, "could not encrypt the passwords for the new host's key");
    strcat(hex, "\n");
    return file_replace(text("%s/pg.pass.sealed", out), hex, strlen(hex), 0644, err);
}

static bool write_secrets(const char *out, const struct newcomer *from, struct problem *err)
{
    const struct made *made = from->made;
    int at = made->cluster.n - 1;
    if (from->elsewhere) /* nothing in such a folder is a secret */
        return write_beside(out, made->plan, &made->plan->members[0], false, err) &&
               write_sealed_pass(out, made->cluster.members[at].member.key, from, err);
    return keys_write(text("%s/member.key", out), made->seeds[at], err) &&
           write_beside(out, made->plan, &made->plan->members[0], true, err) &&
           (from->pass == NULL ||
            file_replace(text("%s/pg.pass", out), from->pass, from->pass_len, 0600, err));
}

static bool write_newcomer(const char *out, const void *arg, struct problem *err)
{
    const struct newcomer *from = arg;
    const struct made *made = from->made;
    const char *state = text("%s/state", out);
    return file_replace(text("%s/cluster", out), from->cluster_text, from->cluster_len, 0644, err) &&
           file_replace(text("%s/node.conf", out), made->node_conf[0], made->node_conf_len[0], 0644, err) &&
           write_secrets(out, from, err) && folder_make(state, 0700, err) &&
           (made->plan->no_vote_file || write_store(state, from, 0, err)) &&
           file_replace(text("%s/roster", state), from->roster_text, from->roster_len, 0644, err);
}

void make_remove(const char *folder)
{
    file_tree_remove(AT_FDCWD, folder);
}

bool make_in_one_move(const char *out, make_files *write, const void *arg, struct problem *err)
{
    char partial[FILE_PATH_SIZE];
    if (snprintf(partial, sizeof partial, "%s.partial-%d", out, (int)getpid()) >= FILE_PATH_SIZE - 96) {
        problem_fact(err, "the directory path is too long");
        return problem_detail(err, "The paths of the files in \"%.60s...\" would exceed the maximum length.",
                              out);
    }
    if (!folder_make(partial, 0755, err))
        return false;
    bool good = write(partial, arg, err);
    if (good && rename(partial, out) != 0) {
        problem_fact(err, "could not rename the directory to \"%s\"", out);
        good = problem_detail(err, "%s.", strerror(errno));
    }
    if (good)
        file_tree_sync_parent(out);
    else
        make_remove(partial);
    return good;
}

bool make_write(const struct made *made, const struct plan *p, struct problem *err)
{
    return make_in_one_move(p->out, write_all, made, err);
}

bool make_write_one(const struct newcomer *from, struct problem *err)
{
    return make_in_one_move(from->made->plan->out, write_newcomer, from, err);
}
