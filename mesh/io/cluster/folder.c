#include "mesh/io/cluster/folder.h"
#include "mesh/io/cluster/key_history.h"

#include "mesh/io/util/clock.h"
#include "mesh/io/cluster/address_book.h"

#include <stdlib.h>
#include <string.h>

static bool check_role(const struct folder *f, unsigned roles, struct problem *err)
{
    enum role role = f->self->member.role;
    if (roles & 1u << role)
        return true;
    problem_fact(err, "member \"%s\" is %s %s", f->config.member,
                 role == ROLE_OBSERVER || role == ROLE_OPERATOR || role == ROLE_ADMIN ? "an" : "a",
                 cluster_role_name(role));
    problem_detail(err, "This program cannot run a member with that role.");
    return problem_hint(err, role == ROLE_WITNESS ? "Start it with pgmesh-witness."
                             : role_is_person(role)
                                 ? "An operator has only a key and runs no daemon. Use the pgmesh command."
                                 : "Start it with pgmesh-node.");
}

/* By the key that it has, or the one before while that is not retired. */
static bool certified(const struct cluster_member *m, const struct key *k)
{
    return memcmp(m->member.key, k->public, KEY_SIZE) == 0 ||
           (member_rotates(&m->member) && memcmp(m->member.former[0].key, k->public, KEY_SIZE) == 0);
}

/* The key that the member made itself, once one is in use; else the one that it began with. */
static bool read_key(struct folder *f, struct problem *err)
{
    struct problem later = {0};
    if (keys_read_later(f->config.state_dir, &f->key, &later))
        return true;
    if (later.fact[0] == '\0')
        return keys_read(f->config.key_file, &f->key, err);
    *err = later;
    return false;
}

static bool was_replaced(const struct folder *f)
{
    for (int i = 0; i < f->cluster.n; i++) {
        const struct cluster_member *m = &f->cluster.members[i];
        if (m->member.revoked && strcmp(m->member.name, f->config.member) == 0 && certified(m, &f->key))
            return true;
    }
    return false;
}

static bool check_certificate(const struct folder *f, struct problem *err)
{
    char when[CLOCK_TEXT_SIZE];
    int64_t now = clock_wall_us() / 1000000;
    const struct cluster_member *m = f->self;
    if (m->member.revoked || was_replaced(f)) {
        problem_fact(err, "\"%s\" is no longer a member of cluster \"%s\"", f->config.member,
                     f->cluster.name);
        problem_detail(err, "The member was revoked, so the other members refuse its key.");
        return problem_hint(err, "To add a host again as a new member, use \"pgmesh member replace\". For a pod, deploy the current Helm values.");
    }
    for (int i = 0; i < m->member.n_former; i++)
        if (m->member.former[i].round != KEY_OPEN &&
            memcmp(m->member.former[i].key, f->key.public, KEY_SIZE) == 0) {
            problem_fact(err, "\"%s\" is an old key of member \"%s\"", f->config.key_file, f->config.member);
            problem_detail(err, "The key was rotated. The current key is in file \"member.key\" in the "
                                "state directory.");
            return problem_hint(err, "Restore that file. If the state directory is lost, use \"pgmesh member "
                                     "replace\".");
        }
    if (!certified(m, &f->key)) {
        problem_fact(err, "\"%s\" is not the key of member \"%s\"", f->config.key_file, f->config.member);
        problem_detail(err, "The certificate of \"%s\" in \"%s\" is for a different key.", f->config.member,
                       f->config.cluster_file);
        return problem_hint(
            err, "Each member has its own key. Use the directory that \"pgmesh init\" created for this "
                 "member.");
    }
    if (m->from && now < m->from) {
        problem_fact(err, "the certificate of \"%s\" is not valid yet", f->config.member);
        problem_detail(err, "It is valid from %s, but this host's clock shows %s.",
                       clock_print(when, m->from * 1000000),
                       clock_print((char[CLOCK_TEXT_SIZE]){0}, now * 1000000));
        return problem_hint(err, "Correct the system clock.");
    }
    if (m->until && now >= m->until) {
        problem_fact(err, "the certificate of \"%s\" has expired", f->config.member);
        problem_detail(err, "It expired at %s.", clock_print(when, m->until * 1000000));
        return problem_hint(err, "Renew the certificate with the root key: pgmesh member renew MEMBER "
                                 "--root-key FILE.");
    }
    return true;
}

struct folder *folder_open(const char *config_path, unsigned roles, struct problem *err)
{
    struct folder *f = calloc(1, sizeof *f);
    if (f == NULL) {
        problem_fact(err, "out of memory");
        return NULL;
    }
    bool good = config_load(config_path, &f->config, err) &&
                cluster_load(f->config.cluster_file, &f->cluster, err) &&
                roster_load(&f->roster, &f->cluster, f->config.state_dir, err) &&
                config_check_cluster(&f->config, &f->cluster, err);
    f->self = good ? cluster_find(&f->cluster, f->config.member) : NULL;
    good = good && check_role(f, roles, err) && read_key(f, err) && check_certificate(f, err);
    f->addresses = good ? address_book_open(f->config.state_dir) : NULL;
    if (good && (f->addresses != NULL || problem_fact(err, "out of memory"))) {
        address_book_use_all(f->addresses, &f->cluster);
        f->cluster.self = f->self->member.id;
        key_history_load_names(&f->cluster, f->config.state_dir);
    } else {
        folder_close(&f);
    }
    return f;
}

/* A roster that cannot be read is skipped, because the data of a founding member must be protected even then. */
bool folder_peek(struct folder *f, const char *config_path, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    size_t n;
    int news;
    keys_begin();
    char *text = file_read(config_path, FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, &n, err);
    bool good = text != NULL && config_parse(text, n, config_path, &f->config, err);
    free(text);
    text = good ? file_read(f->config.cluster_file, FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, &n, err) : NULL;
    good = text != NULL && cluster_parse(text, n, f->config.cluster_file, &f->cluster, err);
    free(text);
    if (!good)
        return false;
    roster_clear(&f->roster);
    text = file_path(path, f->config.state_dir, "roster")
               ? file_read(path, FILE_TEXT | FILE_ANYBODYS, ROSTER_MAX, &n, err)
               : NULL;
    if (text != NULL)
        roster_merge(&f->roster, &f->cluster, text, n, path, &news, err);
    free(text);
    return true;
}

bool folder_print_option(const char *config_path, const char *name, struct problem *err)
{
    static struct folder f;
    if (strcmp(name, "role") != 0)
        return config_print_option(config_path, name, err);
    if (!folder_peek(&f, config_path, err))
        return false;
    const struct cluster_member *m = cluster_find(&f.cluster, f.config.member);
    puts(m != NULL ? cluster_role_name(m->member.role) : "");
    return true;
}

void folder_close(struct folder **f)
{
    if (*f == NULL)
        return;
    address_book_close(&(*f)->addresses);
    keys_wipe(&(*f)->key, sizeof(*f)->key);
    key_history_free(&(*f)->cluster);
    free(*f);
    *f = NULL;
}

bool config_check_cluster(const struct config *c, const struct cluster *cluster, struct problem *err)
{
    const struct cluster_member *m = cluster_find(cluster, c->member);
    if (m == NULL) {
        problem_fact_at(err, c->file, 0, "\"%s\" is not a member of cluster \"%s\"", c->member,
                        cluster->name);
        problem_detail(err, "The members are listed in \"%s\".", c->cluster_file);
        return problem_hint(
            err, "Set \"member\" to a name from that file, or use a cluster file that lists this member.");
    }
    if (m->member.role == ROLE_DATABASE && c->data_dir[0] == '\0') {
        problem_fact_at(err, c->file, 0, "\"data_dir\" is not set");
        problem_detail(err, "Member \"%s\" is a database server.", c->member);
        return problem_hint(err, "Add a line such as: data_dir = /var/lib/postgresql/15/main");
    }
    if (m->member.role == ROLE_DATABASE && m->n_pg == 0) {
        problem_fact_at(err, c->cluster_file, 0, "database server \"%s\" has no pg= address", c->member);
        return problem_hint(err, "Standbys replicate from that address. Add pg=HOST:PORT to the member's "
                                 "line.");
    }
    if (m->member.role != ROLE_WITNESS && c->keep_wal_mb > 0) {
        problem_fact_at(err, c->file, 0, "\"keep_wal\" is set, but member \"%s\" is not a witness", c->member);
        return problem_hint(err, "Set \"keep_wal\" only in the node.conf of a witness.");
    }
    if (c->core.lease_ms > cluster->first.lease_ms_max) {
        problem_fact_at(err, c->file, 0, "\"lease\" is longer than the cluster allows");
        return problem_detail(err, "The lease is %u ms, and the cluster's maximum is %u ms. Lower \"lease\" to "
                                   "that value or less.", c->core.lease_ms,
                              cluster->first.lease_ms_max);
    }
    if (c->n_listen == 0 && m->n_mesh == 0) {
        problem_fact_at(err, c->file, 0, "\"listen\" is not set and \"%s\" has no mesh= address", c->member);
        return problem_hint(err, "Add a line of the form: listen = ADDRESS:PORT");
    }
    return m->member.role != ROLE_DATABASE ||
           (config_check_parameters(c, err) && config_check_initdb(c, err));
}
