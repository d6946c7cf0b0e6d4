/* chart_values.c: see chart_values.h. */
#include "mesh/cli/kubernetes/chart_values.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/kubernetes/chart_voters.h"
#include "mesh/cli/kubernetes/pods.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/crypto/keys.h"
#include "mesh/io/join/host_token.h"
#include "mesh/io/util/format.h"

static const char hosts_site[] = "kubernetes";

struct source {
    const char *folder;
    const struct cluster *cluster;
    const struct view *view;
    char kube_namespace[PODS_NAMESPACE_SIZE];
    char roster[ROSTER_MAX];
    size_t roster_len;
};

static bool open_source(struct source *s, const char *folder, const struct cluster *c, struct problem *err)
{
    s->folder = folder;
    s->cluster = c;
    return pods_find_namespace(c, s->kube_namespace) ||
           problem_fact(err, "no member of cluster %s runs in Kubernetes", c->name);
}

/* ---- values.yaml ---- */

static bool put_bytes(FILE *f, const char *name, const char *bytes, size_t n, struct problem *err)
{
    char *encoded = base64_encode(bytes, n);
    if (encoded == NULL)
        return problem_fact(err, "out of memory");
    fprintf(f, "      \"%s\": \"%s\"\n", name, encoded);
    keys_wipe(encoded, strlen(encoded));
    free(encoded);
    return true;
}

/* Most of node.conf is its manual, and Helm keeps the values of every revision in a Secret of at most 1 MB. */
static size_t drop_comments(char *lines)
{
    size_t n = 0;
    for (const char *line = lines; *line != '\0';) {
        size_t length = strcspn(line, "\n");
        length += line[length] == '\n';
        if (*line != '#' && *line != '\n') {
            memmove(lines + n, line, length);
            n += length;
        }
        line += length;
    }
    return n;
}

static bool put_file(FILE *f, const char *folder, const char *name, bool required, struct problem *err)
{
    const char *path = text("%s/%s", folder, name);
    size_t n;
    if (!required && access(path, F_OK) != 0)
        return true;
    char *bytes = file_read(path, FILE_PUBLIC, FILE_TEXT_MAX, &n, err);
    if (bytes == NULL)
        return false;
    bool good = put_bytes(f, name, bytes, strcmp(name, "node.conf") == 0 ? drop_comments(bytes) : n, err);
    keys_wipe(bytes, n);
    free(bytes);
    return good;
}

/* Files are taken by name, so that nothing else that lies in the directory ends up in a Secret. */
static bool put_files(FILE *f, const struct source *s, const struct cluster_member *m, struct problem *err)
{
    static const char *const required[] = {"node.conf", "cluster", "member.key", "relay.key"};
    char folder[FILE_PATH_SIZE];
    bool good =
        file_path(folder, s->folder, m->member.name) || problem_fact(err, "the directory path is too long");
    fputs("    files:\n", f);
    for (size_t i = 0; good && i < sizeof required / sizeof *required; i++)
        good = put_file(f, folder, required[i], true, err);
    good = good && put_file(f, folder, "pg.pass", m->member.role == ROLE_DATABASE, err);
    for (int kind = 0; good && kind < BESIDE_COUNT; kind++)
        good = put_file(f, folder, beside_rows[kind].file, false, err);
    return good && put_bytes(f, "roster", s->roster, s->roster_len, err);
}

static bool put_secret(FILE *f, const char *value, const char *path, struct problem *err)
{
    size_t n;
    char *line = file_read(path, FILE_TEXT, HOST_LINE_SIZE, &n, err);
    if (line == NULL)
        return false;
    fprintf(f, "%s: \"%.*s\"\n", value, (int)strcspn(line, "\r\n"), line);
    keys_wipe(line, n);
    free(line);
    return true;
}

/* A revoked member is listed as external, because Helm would keep the pod of one that is left out. */
bool chart_values_include(const struct cluster *c, const struct cluster_member *m)
{
    return cluster_find(c, m->member.name) == m &&
           (m->member.role == ROLE_DATABASE || m->member.role == ROLE_WITNESS);
}

bool chart_values_votes(const char *folder, const struct cluster *c, const struct view *view,
                        const struct cluster_member *m)
{
    char *former = file_read(text("%s/public-values.yaml", folder), FILE_PUBLIC, FILE_TEXT_MAX, NULL, NULL);
    bool votes = chart_voters_include(c, view, former, m);

    free(former);
    return votes;
}

static bool put_cluster(FILE *f, const struct source *s, bool with_keys, struct problem *err)
{
    const struct cluster *c = s->cluster;
    fprintf(f,
            "# Adding or removing a member rewrites this file: put your own values in a second file.\n"
            "cluster: \"%s\"\nnamespace: \"%s\"\nrule: \"%s\"\nmembers:\n",
            c->name, s->kube_namespace, c->first.voters.rule == RULE_SITES ? "sites" : "majority");

    for (int i = 0; i < c->n; i++) {
        const struct cluster_member *m = &c->members[i];
        bool pod = pods_include(c, m, s->kube_namespace);
        if (!chart_values_include(c, m))
            continue;
        bool votes = chart_values_votes(s->folder, c, s->view, m);
        fprintf(f, "  \"%s\":\n    role: \"%s\"\n    site: \"%s\"\n    votes: %s\n    external: %s\n",
                m->member.name, cluster_role_name(m->member.role), m->member.site, votes ? "true" : "false",
                pod ? "false" : "true");
        if (pod && with_keys && !put_files(f, s, m, err))
            return false;
    }
    return true;
}

/* The directory of a cluster that version 0.2 created has no application.password. */
static bool put_values(FILE *f, const struct source *s, struct problem *err)
{
    fputs("# Values for pgmesh's Helm chart. They contain the members' keys: keep this file private.\n", f);
    if (!put_cluster(f, s, true, err) || !put_secret(f, "hostsToken", text("%s/hosts.token", s->folder), err))
        return false;
    const char *password = text("%s/application.password", s->folder);
    return access(password, F_OK) != 0 || put_secret(f, "applicationPassword", password, err);
}

static bool put_public_values(FILE *f, const struct source *s, struct problem *err)
{
    fputs("# Values for pgmesh's Helm chart, without keys or passwords. The Secrets must exist.\n", f);
    return put_cluster(f, s, false, err) && fputs("existingSecrets: true\n", f) >= 0;
}

/* ---- pgmesh.conf ---- */

static bool leads_to_removed_pod(const struct cluster *c, const char *line, size_t length)
{
    static const char option[] = "control_command";
    if (strncmp(line, option, sizeof option - 1) != 0)
        return false;
    for (const struct cluster_member *m = c->members; m < c->members + c->n; m++) {
        if (!m->member.revoked || !chart_values_include(c, m))
            continue;
        const char *pod = text(" %s-%s-0 ", c->name, m->member.name);
        if (memmem(line, length, pod, strlen(pod)) != NULL)
            return true;
    }
    return false;
}

/* Whatever else the operator has written there stays, and so does the command of a pod that has one. */
static bool put_commands(FILE *f, const struct source *s, struct problem *err)
{
    const struct cluster *c = s->cluster;
    size_t n;
    char *former = file_read(text("%s/operator/pgmesh.conf", s->folder), FILE_TEXT, FILE_TEXT_MAX, &n, err);
    if (former == NULL)
        return false;

    for (const char *line = former; *line != '\0';) {
        size_t length = strcspn(line, "\n");
        if (!leads_to_removed_pod(c, line, length))
            fprintf(f, "%.*s\n", (int)length, line);
        line += length + (line[length] == '\n');
    }

    for (int i = 0; i < c->n; i++) {
        const char *pod = text(" %s-%s-0 ", c->name, c->members[i].member.name);
        if (pods_include(c, &c->members[i], s->kube_namespace) && strstr(former, pod) == NULL)
            fprintf(
                f, "control_command = kubectl --namespace %s exec -i%s--container member -- pgmesh control\n",
                s->kube_namespace, pod);
    }
    free(former);
    return true;
}

static bool write_text(const struct source *s, const char *name, mode_t mode,
                       bool (*put)(FILE *, const struct source *, struct problem *), struct problem *err)
{
    char *bytes = NULL;
    size_t n = 0;
    FILE *f = open_memstream(&bytes, &n);
    if (f == NULL)
        return problem_fact(err, "out of memory");
    bool good = put(f, s, err);
    good = (fclose(f) == 0 || problem_fact(err, "out of memory")) && good &&
           file_replace(text("%s/%s", s->folder, name), bytes, n, mode, err);
    keys_wipe(bytes, n);
    free(bytes);
    return good;
}

static bool write_outputs(const struct source *s, struct problem *err)
{
    return write_text(s, "values.yaml", 0600, put_values, err) &&
           write_text(s, "public-values.yaml", 0644, put_public_values, err) &&
           write_text(s, "operator/pgmesh.conf", 0644, put_commands, err);
}

/* ---- application hosts ---- */

/* Creates the relay's key if the member has none yet. */
static bool describe_relay(const struct source *s, const struct cluster_member *m, struct host_relay *relay,
                           struct problem *err)
{
    const char *path = text("%s/%s/relay.key", s->folder, m->member.name);
    struct key key;
    uint8_t seed[32];
    keys_generate(&key, seed);
    bool good = access(path, F_OK) == 0 ? keys_read(path, &key, err) : keys_write(path, seed, err);
    good = good &&
           (keys_curve_public(relay->key, key.public) || problem_fact(err, "invalid relay key \"%s\"", path));
    keys_wipe(seed, sizeof seed);
    keys_wipe(&key, sizeof key);

    snprintf(relay->site, sizeof relay->site, "%s", m->member.site);
    relay->at = m->mesh[0];
    relay->at.port = RELAY_PORT;
    return good;
}

/* A new host knows only the relays in its token.  If not all fit, the newest are named, which tend to stay the longest. */
static bool write_token(const struct source *s, struct host_site_key *host, struct problem *err)
{
    const struct cluster *c = s->cluster;
    char token[HOST_LINE_SIZE + 1];
    int n_pods = 0;

    for (const struct cluster_member *m = c->members; m < c->members + c->n; m++)
        if (pods_include(c, m, s->kube_namespace) &&
            !describe_relay(s, m, &host->relays[n_pods++ % HOST_LINE_RELAYS], err))
            return false;
    host->n_relays = n_pods < HOST_LINE_RELAYS ? n_pods : HOST_LINE_RELAYS;

    host_token_put(token, host);
    size_t n = strlen(token);
    token[n++] = '\n';
    bool good = file_replace(text("%s/hosts.token", s->folder), token, n, 0600, err);
    keys_wipe(token, sizeof token);
    return good;
}

/* A site without any key has no application hosts to lose. */
static bool check_site_key(const struct source *s, const struct roster *roster,
                           const struct host_site_key *host, struct problem *err)
{
    static struct site_key_line sites[HOST_SITES_MAX];
    uint8_t public[KEY_SIZE];
    int n = site_keys_of_roster(sites, roster);

    keys_curve_base(public, host->secret);
    for (const struct site_key_line *l = sites; l < sites + n; l++) {
        if (strcmp(l->site, host->site) != 0 || l->n_keys == 0 || memcmp(l->keys[0], public, KEY_SIZE) == 0 ||
            memcmp(l->keys[l->n_keys - 1], public, KEY_SIZE) == 0)
            continue;

        problem_fact(err, "the token in \"%s/hosts.token\" has been revoked", s->folder);
        problem_detail(err, "The directory may be an old copy.");
        return problem_hint(
            err, "Use the current directory, or store the token that \"pgmesh hosts key --site %s\" prints.",
            host->site);
    }
    return true;
}

static bool renew_token(const struct source *s, const struct roster *roster, struct problem *err)
{
    struct host_site_key host;
    size_t n;
    char *line = file_read(text("%s/hosts.token", s->folder), FILE_TEXT, HOST_LINE_SIZE, &n, err);
    if (line == NULL)
        return false;

    line[strcspn(line, "\r\n")] = '\0';
    bool good =
        host_token_get(&host, line, err) ||
        problem_hint(
            err, "\"%s/hosts.token\" must contain only the token that \"pgmesh hosts key --site %s\" prints.",
            s->folder, hosts_site);
    if (good && memcmp(&host.cluster, &s->cluster->id, sizeof host.cluster) != 0)
        good = problem_fact(err, "\"%s/hosts.token\" belongs to another cluster", s->folder);
    good = good && check_site_key(s, roster, &host, err) && write_token(s, &host, err);

    keys_wipe(&host, sizeof host);
    keys_wipe(line, n);
    free(line);
    return good;
}

/* The roster's first line admits the hosts, exactly as "pgmesh hosts key --site kubernetes --new" would have made it. */
static void sign_site_key(struct source *s, const struct made *made, struct host_site_key *host)
{
    static const struct roster empty;
    const struct cluster *c = s->cluster;
    struct site_key_line site_key = {.who = c->members[c->n - 1].member.id, .number = 1, .n_keys = 1};
    char line[ROSTER_LINE_SIZE];
    struct key admin;
    sign_keypair(admin.public, &admin.secret, made->seeds[c->n - 1]);
    snprintf(site_key.site, sizeof site_key.site, "%s", hosts_site);
    site_key_derive(host->secret, site_key.keys[0], &admin, site_key.site, site_key.number);
    site_key_sign(line, c, &site_key, site_keys_version(&empty), &admin);
    keys_wipe(&admin, sizeof admin);
    s->roster_len = (size_t)snprintf(s->roster, sizeof s->roster, "pgmesh-roster 1\n%s\n", line);
}

static bool create_token(struct source *s, const struct made *made, struct problem *err)
{
    const struct cluster *c = s->cluster;
    struct host_site_key host = {.cluster = c->id};
    bool good = true;

    snprintf(host.name, sizeof host.name, "%s", c->name);
    snprintf(host.site, sizeof host.site, "%s", hosts_site);
    memcpy(host.root, c->root, KEY_SIZE);
    sign_site_key(s, made, &host);

    for (int i = 0; good && i + 1 < c->n; i++)
        good = file_replace(text("%s/%s/state/roster", s->folder, c->members[i].member.name), s->roster,
                            s->roster_len, 0644, err);
    good = good && write_token(s, &host, err);
    keys_wipe(&host, sizeof host);
    return good;
}

static bool write_password(const char *folder, struct problem *err)
{
    uint8_t bytes[24];
    char line[2 * sizeof bytes + 1];
    keys_random(bytes, sizeof bytes);
    *hex_put(line, bytes, sizeof bytes) = '\n';
    bool good = file_replace(text("%s/application.password", folder), line, sizeof line, 0600, err);
    keys_wipe(bytes, sizeof bytes);
    keys_wipe(line, sizeof line);
    return good;
}

bool chart_values_create(const char *folder, const struct made *made, struct problem *err)
{
    static struct source s;
    const struct cluster *c = &made->cluster;
    const char *conf = text(
        "# For pgmesh, on a machine from which kubectl reaches the cluster. Keep operator.key private: anyone\n"
        "# who has it can run commands on the cluster. Commands are signed here, so the key stays here.\n\n"
        "key = operator.key\ncluster_file = cluster\noperator = %s\n\n"
        "# How to reach the members; the first that answers is used.\n",
        c->members[c->n - 1].member.name);
    return file_replace(text("%s/operator/pgmesh.conf", folder), conf, strlen(conf), 0644, err) &&
           open_source(&s, folder, c, err) && create_token(&s, made, err) && write_password(folder, err) &&
           write_outputs(&s, err);
}

bool chart_values_update(const char *folder, const struct cluster *c, const struct roster *roster,
                         const struct view *view, struct problem *err)
{
    static struct source s;
    if (!open_source(&s, folder, c, err))
        return false;
    s.view = view;
    s.roster_len = roster_text(roster, s.roster);
    return renew_token(&s, roster, err) && write_outputs(&s, err);
}
