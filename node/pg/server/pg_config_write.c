#include "node/pg/state/pg_config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/lists/list_store.h"
#include "mesh/io/config/hba_rule.h"
#include "mesh/io/system/pg_install.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_hba_gate.h"
#include "node/pg/state/pg_revoked.h"
#include "node/pg/server/pg_config_fallback.h"
#include "node/connect/pg_tls.h"
#include "node/connect/pg_tls_cert.h"

/* The whole of a file, however long: PostgreSQL has no limit either.  NULL with errno when it cannot be had.  To be freed. */
static char *read_whole(const char *path, int flags)
{
    struct stat st;
    int fd = open(path, O_RDONLY | O_CLOEXEC | flags);
    if (fd < 0)
        return NULL;
    size_t room = fstat(fd, &st) == 0 && st.st_size > 0 ? (size_t)st.st_size : 0, used = 0;
    char *text = malloc(room + 1);
    ssize_t n = text ? 1 : -1;
    while (n > 0 && used < room)
        if ((n = read(fd, text + used, room - used)) > 0)
            used += (size_t)n;
    int error = errno;
    if (n >= 0 && S_ISDIR(st.st_mode)) {
        n = -1;
        error = EISDIR;
    }
    close(fd);
    if (n < 0) {
        free(text);
        errno = error;
        return NULL;
    }
    text[used] = '\0';
    return text;
}

/* The server's own file at that path, NULL without one; to be freed.  false: it is there and cannot be used, and going
 * on without it would shut applications out or lose settings. */
static bool read_own(struct hand *h, const char *path, char **text, struct problem *err)
{
    *text = read_whole(path, O_NOFOLLOW | O_NONBLOCK);
    if (!*text && errno == ELOOP) { /* PostgreSQL's user can make the link, and can read what is written from it. */
        hand_files_as_postgres(h, true);
        *text = read_whole(path, O_NONBLOCK);
        int error = errno;
        hand_files_as_postgres(h, false);
        errno = error;
    }
    return *text || errno == ENOENT || problem_fact(err, "could not read \"%s\": %s", path, strerror(errno));
}

/* Room for what pgmesh writes and for `own`, which may be NULL; to be freed. */
static char *make_room(const char *own, size_t more, size_t *size, struct problem *err)
{
    *size = PG_CONFIG_TEXT + (own ? strlen(own) : 0) + more;
    char *room = malloc(*size);
    if (!room)
        problem_fact(err, "out of memory");
    return room;
}

/* What ALTER SYSTEM has set of ours stands after all that we write. */
static bool strip_auto(struct hand *h, const char *folder, struct problem *err)
{
    static const char name[] = "postgresql.auto.conf";
    char *text;
    size_t size;
    int removed;
    if (!read_own(h, hand_data_file(h, "%s", name).path, &text, err))
        return false;
    if (!text)
        return true;
    char *room = make_room(text, 0, &size, err);
    size_t n = room ? pg_config_strip(room, size, text, &removed) : 0;
    free(text);
    bool as_it_is = room && removed == 0 && strcmp(folder, h->config->data_dir) == 0;
    bool ok = as_it_is || (room && (folder == h->config->data_dir && h->postmaster
                                        ? pg_config_replace_auto(h, room, NULL, err)
                                        : pg_config_file_write(h, folder, name, room, n, err)));
    free(room);
    return ok;
}

static bool has_file(const char *folder, const char *name)
{
    char path[FILE_PATH_SIZE];
    struct stat st;
    return hand_path(path, folder, "%s", name) && lstat(path, &st) == 0;
}

/* Each start gets a new key, so that none stays in use after it was copied to a standby or into a backup. */
static bool provide_certificate(struct hand *h, const char *folder, struct pg_config_state *s, struct problem *err)
{
    char pem[PG_TLS_PEM_SIZE];
    s->keeps_certificate = folder == h->config->data_dir && h->postmaster && atomic_load(&h->certificate_refused);
    s->self_signed = pg_config_lacks_certificate(h->config, s, has_file(h->config->data_dir, "server.crt"));
    if (!s->self_signed || (h->postmaster && has_file(folder, PG_CONFIG_PEM)))
        return true;
    bool ok = pg_tls_cert_generate(pem, h->config->member, err) &&
              pg_config_file_write(h, folder, PG_CONFIG_PEM, pem, strlen(pem), err);
    explicit_bzero(pem, sizeof pem);
    return ok;
}

/* Tells the probe which values it is to find; returns what it expected before. */
static struct pg_drift expect_settings(struct hand *h, const struct pg_config_state *s)
{
    char names[PG_NAMES_SIZE], conninfo[PG_CONNINFO_SIZE] = "";
    if (s->upstream && !s->sealed)
        pg_config_conninfo(&(struct text){conninfo, sizeof conninfo, 0}, h->config, s);
    pg_config_names(names, s, h->setup.members, h->setup.n_members);
    const struct pg_guarded_values wanted = {{[GUARDED_STANDBY_NAMES] = names,
                                              [GUARDED_FSYNC] = "on",
                                              [GUARDED_FULL_PAGE_WRITES] = "on",
                                              [GUARDED_RESTART_AFTER_CRASH] = "off",
                                              [GUARDED_PRIMARY_CONNINFO] = conninfo,
                                              [GUARDED_RESTORE_COMMAND] = s->sealed ? "" : NULL}};
    bool copies_slots = pg_config_copies_slots(h->config, s);
    pthread_mutex_lock(&h->lock);
    h->sample.copies_slots = copies_slots; /* The core chooses no feeder for such a standby. */
    struct pg_drift before = h->drift.expected;
    if (h->postmaster)
        pg_drift_expect(&h->drift.expected, &wanted);
    else
        pg_drift_start(&h->drift.expected, &wanted);
    pthread_mutex_unlock(&h->lock);
    return before;
}

/* With `before`, the probe is told what to expect, and *before is what it expected until then.  That is done here because
 * primary_conninfo depends on the owner's settings, and ahead of the write because anybody's reload may apply the file at once. */
static bool write_conf(struct hand *h, const char *folder, const struct pg_config_state *s,
                       struct pg_drift *before, struct problem *err)
{
    size_t size;
    struct pg_config_state with_own = *s;
    pg_config_read_own(h, &with_own);
    char *instead = folder == h->config->data_dir ? pg_config_fallback_choose(h, &with_own) : NULL;
    if (instead) {
        free((char *)with_own.included);
        with_own.included = instead;
        with_own.inlined = true;
    }
    if (before)
        *before = expect_settings(h, &with_own);
    char *room = provide_certificate(h, folder, &with_own, err) ? make_room(instead, 0, &size, err) : NULL;
    size_t n = room ? pg_config_text(room, size, h->config, h->setup.self, &with_own, h->setup.members,
                                     h->setup.n_members)
                    : 0;
    pg_config_forget_own(&with_own);
    if (!room)
        return false;
    bool ok =
        n > 0 ? pg_config_file_write(h, folder, "pgmesh.conf", room, n, err)
              : problem_fact(err, "could not generate pgmesh.conf: the configuration is too long, or "
                                  "refers to an unknown member");
    free(room);
    return ok;
}

bool pg_config_write(struct hand *h, const struct pg_config_state *wanted, struct problem *err)
{
    struct pg_config_state s = *wanted;
    s.lineage = h->goal.lineage;
    s.segment_bytes = h->segment_bytes;
    s.major = pg_install_version_of(hand_version_dir(h));
    if (h->postmaster && h->conf_known) { /* chosen for its start, unless an earlier agent started it */
        memcpy(s.least, h->conf.least, sizeof s.least);
        s.keeps_wal = h->conf.keeps_wal;
        s.limits_wal = h->conf.limits_wal;
    }
    struct pg_drift before;
    if (!write_conf(h, h->config->data_dir, &s, &before, err)) {
        pthread_mutex_lock(&h->lock);
        h->drift.expected = before;
        pthread_mutex_unlock(&h->lock);
        return false;
    }
    stat(hand_data_file(h, "pgmesh.conf").path, &h->drift.own_conf);
    if (s.sealed) /* it asks no archive; if this cannot be had, a seal is better than none */
        strip_auto(h, h->config->data_dir, NULL);
    s.cluster = NULL; /* a start's alone */
    pthread_mutex_lock(&h->lock);
    h->conf = s;
    h->conf_known = true;
    pthread_mutex_unlock(&h->lock);
    return true;
}

/* The lines of the file that node.conf names before those of the file `own`; NULL: there are none.  To be freed. */
static bool read_lines(struct hand *h, const char *path, const char *own, char **lines, struct problem *err)
{
    char copy[FILE_PATH_SIZE];
    path = config_find_file(h->config, path, copy);

    char *adopted = NULL, *more = path[0] ? file_read(path, FILE_TEXT | FILE_ANYBODYS, SIZE_MAX, NULL, err) : NULL;
    *lines = NULL;
    if (path[0] && !more)
        return false;
    bool ok = read_own(h, own, &adopted, err);
    if (ok && more && adopted && asprintf(lines, "%s\n%s", more, adopted) < 0) {
        *lines = NULL;
        ok = problem_fact(err, "out of memory");
    } else if (ok && !(more && adopted)) {
        *lines = more ? more : adopted;
        return true;
    }
    free(more);
    free(adopted);
    return ok;
}

bool pg_config_drop_unused_rules(const char *data, char unused[static FILE_PATH_SIZE], struct problem *why)
{
    static const char NO_RULES[] = "# The former rules were not in use, and are in pg_hba.conf.unused.\n";
    char generated[FILE_PATH_SIZE], rules[FILE_PATH_SIZE], name[32] = "pg_hba.conf.unused";

    unused[0] = '\0';
    if (!file_path(generated, data, "pgmesh_hba.conf") || !file_path(rules, data, "pg_hba.conf"))
        return problem_fact(why, "the path of the data directory is too long");
    if ((access(generated, F_OK) != 0 || access(rules, F_OK) != 0) && errno == ENOENT)
        return true;

    char *text = file_read(generated, FILE_ANYBODYS, SIZE_MAX, NULL, why);
    char *own = text != NULL ? file_read(rules, FILE_ANYBODYS, SIZE_MAX, NULL, why) : NULL;
    bool is_read = own != NULL, is_unused = is_read && pg_config_ignores_rules(text, own);
    free(text);
    free(own);
    if (!is_unused)
        return is_read;

    /* An empty file takes its place, or a major upgrade would bring initdb's. */
    for (int i = 2; file_path(unused, data, name); i++) {
        if (access(unused, F_OK) != 0)
            return file_rename(rules, unused, why) && file_replace(rules, NO_RULES, strlen(NO_RULES), 0600, why);
        snprintf(name, sizeof name, "pg_hba.conf.unused.%d", i);
    }
    return problem_fact(why, "the path of the data directory is too long");
}

/* Lets "pgmesh hba" on any host tell whether the servers' own rules differ. */
static void report_own_rules(struct hand *h, const char *text)
{
    uint32_t count, digest = hba_rules_digest(strstr(text, HBA_OWN_HEADING), &count);
    pthread_mutex_lock(&h->lock);
    h->sample.hba_own = digest;
    h->sample.hba_own_count = count;
    pthread_mutex_unlock(&h->lock);
}

/* Returns the owner's user name maps, followed by the one for pgmesh's rule for the superuser.  To be freed. */
static char *copy_superuser_map(const struct hand *h, const char *own, const char *map)
{
    enum { GROWTH = 6 }; /* The shortest entry, "a b c", grows less than this by the longer name. */
    own = own ? own : "";
    size_t size = GROWTH * strlen(own) + PG_CONFIG_TEXT;
    struct text t = {malloc(size), size, 0};
    if (!t.at)
        return NULL;
    text_put(&t, "%s\n\n# who may log in as the superuser on the socket\n", own);
    text_put(&t, PG_HBA_SUPERUSER_MAP " \"%s\" \"%s\"\n", h->config->user, h->config->user);
    if (map[0])
        hba_rule_copy_map(&t, own, map, PG_HBA_SUPERUSER_MAP);
    return t.at;
}

/* `map` is as pg_hba_map_superuser() returns it. */
static bool write_ident(struct hand *h, const char *folder, const char *map, struct problem *err)
{
    char *own;
    size_t size;
    if (!read_lines(h, h->config->pg_ident_file, hand_data_file(h, "pg_ident.conf").path, &own, err))
        return false;
    char *copy = copy_superuser_map(h, own, map);
    free(own);
    own = copy;
    char *room = own ? make_room(own, 0, &size, err) : NULL;
    if (!own)
        problem_fact(err, "out of memory");
    struct pg_tls_cert cert = {.until = 0};
    if (pg_tls_by_certificate(h->config)) /* without one others' certificates are still theirs */
        pg_tls_cert_read(&cert, h->config->pg_tls_cert, NULL);
    size_t n = room ? pg_config_ident(room, size, h->config, h->setup.members, h->setup.n_members, cert.name, own) : 0;
    free(own);
    bool ok = room && (n > 0 ? pg_config_file_write(h, folder, "pgmesh_ident.conf", room, n, err)
                             : problem_fact(err, "could not generate pgmesh_ident.conf: the user name maps "
                                                 "exceed the size limit"));
    free(room);
    return ok;
}

static size_t reject_revoked(char *text, size_t size)
{
    struct text rules = {calloc(1, PG_REVOKED_TEXT_SIZE), PG_REVOKED_TEXT_SIZE, 0};
    if (rules.at == NULL)
        return 0;

    pg_revoked_put_rules(&rules);
    size_t n = pg_hba_add_first(text, size, rules.at);
    free(rules.at);
    return n;
}

/* PostgreSQL ignores all rules if one is invalid, including those that shut out a revoked member or admit a new one.  So
 * while the user's files are refused, a running server keeps the lines that it last got from them. */
static bool read_own_rules(struct hand *h, const char *folder, char **lines, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    const char *adopted = config_find_adopted_rules(h->config, path);
    bool keeps_lines = folder == h->config->data_dir && h->postmaster != 0 && atomic_load(&h->conf_refused);

    *lines = keeps_lines ? pg_config_read_file(h, "pgmesh_hba.conf", NULL) : NULL;
    if (*lines == NULL)
        return read_lines(h, config_find_other_rules(h->config), adopted, lines, err);

    const char *heading = strstr(*lines, PG_HBA_FILES_HEADING);
    const char *own = heading != NULL ? heading + strlen(PG_HBA_FILES_HEADING) : "";
    size_t n = strlen(own) - (*own != '\0');
    memmove(*lines, own, n);
    (*lines)[n] = '\0';
    return true;
}

/* Writes the user name maps first, because the rules refer to them. */
static bool write_rules(struct hand *h, const char *folder, const char *rules, bool decodes, struct problem *err)
{
    char *adopted, map[HBA_MAP_SIZE];
    size_t size;
    if (!read_own_rules(h, folder, &adopted, err))
        return false;
    char *room = make_room(adopted, strlen(rules) + PG_REVOKED_TEXT_SIZE, &size, err);
    size_t n =
        room ? pg_config_hba(room, size, h->config, h->setup.members, h->setup.n_members, adopted, decodes)
             : 0;
    if (n > 0)
        n = reject_revoked(room, size);
    if (n > 0 && h->closed)
        n = pg_hba_close(room, size);
    if (n > 0)
        n = pg_hba_add_rules(room, size, rules);
    if (n > 0)
        n = pg_hba_map_superuser(room, size, h->config->user, map);
    free(adopted);
    bool ok = room && (n > 0 ? write_ident(h, folder, map, err) &&
                                   pg_config_file_write(h, folder, "pgmesh_hba.conf", room, n, err)
                             : problem_fact(err, "could not generate pgmesh_hba.conf: the pg_hba rules "
                                                 "exceed the size limit"));
    if (ok && folder == h->config->data_dir)
        report_own_rules(h, room);
    free(room);
    return ok;
}

/* A server that has never accepted rules has no previous ones to keep while a long list is on its way. */
static bool awaits_first_list(struct hand *h, const struct parameters *cluster)
{
    char first[CONFIG_PARAMETER_NAME_SIZE];
    uint8_t hash[HASH_SIZE];
    roster_hba_name(first, 0);
    pthread_mutex_lock(&h->lock);
    bool named = roster_hba_find_list(hash, &h->parameters.asked);
    pthread_mutex_unlock(&h->lock);
    return named && !parameters_find(cluster, first);
}

/* `cluster` is as in struct pg_config_state.  Without its rules nothing is written, because some of them may reject. */
static bool write_hba(struct hand *h, const char *folder, const struct parameters *cluster, struct problem *err)
{
    struct pg_config_state s = {.nobody = true, .cluster = cluster};
    pg_config_read_own(h, &s);
    bool awaits = s.cluster && folder == h->config->data_dir && awaits_first_list(h, s.cluster);
    char *rules = s.cluster && !awaits ? list_store_read_rules(h->config->state_dir, s.cluster) : NULL;
    bool decodes = pg_config_decodes(h->config, &s);
    pg_config_forget_own(&s);
    if (awaits) {
        problem_fact(err, "this server has not yet received and accepted the cluster-wide pg_hba rules");
        return problem_hint(err, "\"pgmesh hba\" shows the state of the rules on each server.");
    }
    if (!rules) {
        problem_fact(err, "the cluster-wide pg_hba rules are missing from the state directory");
        return problem_hint(err, "This member fetches them as soon as it reaches a member that has them.");
    }
    bool written = write_rules(h, folder, rules, decodes, err);
    free(rules);
    return written;
}

bool pg_config_write_hba(struct hand *h, struct problem *err)
{
    return write_hba(h, h->config->data_dir, NULL, err);
}

bool pg_config_write_apart(struct hand *h, const char *folder, const struct pg_config_state *s,
                           struct problem *err)
{
    return write_hba(h, folder, s->cluster, err) && strip_auto(h, folder, err) &&
           write_conf(h, folder, s, NULL, err);
}

/* A server that has never run has no previous values, so it would start with PostgreSQL's defaults in place of the whole list. */
static bool awaits_first_parameters(struct hand *h)
{
    const struct pg_parameters *p = &h->parameters;

    pthread_mutex_lock(&h->lock);
    bool has_tried = !instant_is_never(p->tried_at) && !parameter_results_find(&p->apart, PARAMETER_REFUSED, PARAMETER_LIST);
    bool awaits = !p->has_proven && !has_tried && parameters_find(&p->asked, PARAMETER_LIST) != NULL;
    pthread_mutex_unlock(&h->lock);
    return awaits;
}

bool pg_config_write_all(struct hand *h, const struct pg_config_state *s, struct problem *err)
{
    if (awaits_first_parameters(h)) {
        problem_fact(err, "this server has not yet received and accepted the cluster-wide parameters");
        return problem_hint(err, "If no member has their list, run \"pgmesh unset " PARAMETER_LIST "\".");
    }

    const char *data = h->config->data_dir;
    char *pass = read_whole(h->config->pg_pass_file, 0);
    bool ok =
        pass || problem_fact(err, "could not read \"%s\": %s", h->config->pg_pass_file, strerror(errno));
    size_t mark = pass ? file_mark(pass, strlen(pass)) : 0; /* libpq reads it */
    ok = ok && pg_config_file_write(h, data, "pgmesh.pass", pass + mark, strlen(pass + mark), err) &&
         write_hba(h, data, s->cluster, err) && strip_auto(h, data, err);
    free(pass);
    return ok && pg_config_write(h, s, err);
}
