/* restore_save.c: pgmesh restore --save-wal decrypts a witness log into a file (mesh/io/wal_log/wal_saved.h).  It needs
 * no quorum and no member but the witness, and changes nothing there. */
#include "mesh/cli/upgrade/upgrade.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "mesh/io/cluster/folder.h"
#include "mesh/io/cluster/key_history.h"
#include "mesh/io/util/lsn.h"
#include "mesh/io/wal_log/wal_client.h"
#include "mesh/io/wal_log/wal_saved.h"

enum { ANSWER_MS = 10000, PROGRESS_S = 5 };

struct saving {
    struct inspect *x;
    const char *path;
    struct folder folder;
    const char *witness;
    struct wal_client *client;
    struct wal_log_state log; /* before the first read */
    struct wal_saved saved;
    struct problem damage; /* why the log could not be read to its end */
};

/* ---- finding the log ---- */

/* The primary that signed the log may have left the roster since. */
static void load_former_keys(struct folder *f)
{
    static struct cluster first;
    char *history = key_history_read(f->config.state_dir);

    if (cluster_load(f->config.cluster_file, &first, NULL))
        key_history_load(&f->cluster, &first, &f->roster, history);
    free(history);
}

static int load_cluster(struct saving *s, const char *node)
{
    static struct client client;
    struct folder *f = &s->folder;
    struct output *out = &s->x->out;
    struct problem why = {0};

    if (node) {
        if (!folder_peek(f, node, &why))
            return output_problem(out, EXIT_REFUSED, &why);
        load_former_keys(f);
        return EXIT_OK;
    }

    int code = client_open(&client, s->x);
    if (code != EXIT_OK)
        return code;
    if (!cluster_load(client.cluster_file, &f->cluster, &why))
        return output_problem(out, EXIT_REFUSED, &why);

    out->quiet = true;
    code = client_roster(&client, &f->roster, &f->cluster);
    out->quiet = false;
    if (code != EXIT_OK)
        output_notice(out, "no member answers, so only the cluster's first members and keys are known",
                      "If they have changed, pass any member's node.conf with --node.");
    return EXIT_OK;
}

static int load_key(struct saving *s, const struct rootkey *root)
{
    struct folder *f = &s->folder;
    struct problem why = {0};

    if (root->file)
        return rootkey_for(s->x, &f->cluster, &f->roster, root, &f->key);

    const struct cluster_member *self = cluster_find(&f->cluster, f->config.member);
    if (!self || self->member.role != ROLE_DATABASE)
        return usage(s->x, "--save-wal requires the root key or a database server's key",
                     "Add --root-key FILE, or pass a database server's node.conf with --node.");

    if (keys_read_later(f->config.state_dir, &f->key, &why) ||
        (!why.fact[0] && keys_read(f->config.key_file, &f->key, &why)))
        return EXIT_OK;
    problem_hint(&why, "Run this command as the owner of that file, or add --root-key FILE.");
    return output_problem(&s->x->out, EXIT_PERMISSION, &why);
}

/* Keeps the connection if this witness's log is the newest so far. */
static void try_witness(struct saving *s, const struct member *witness)
{
    struct wal_access access;
    struct wal_client *client = NULL;
    struct problem why = {0};

    if (wal_access_fill(&access, &s->folder.cluster, NULL, witness->id, &s->folder.key, &why))
        client = wal_client_open(&access, ANSWER_MS, -1, &why);
    keys_wipe(&access, sizeof access);
    if (!client) {
        output_notice(&s->x->out, text("found no log on %s: %s", witness->name, why.fact),
                      "If this witness has keep_wal, its log may hold the last commits.");
        return;
    }

    const struct wal_log_state *log = wal_client_get_state(client);
    if (s->client && wal_position_cmp(log->complete, s->log.complete) <= 0) {
        wal_client_close(&client);
        return;
    }
    wal_client_close(&s->client);
    s->client = client;
    s->log = *log;
    s->witness = witness->name;
}

static int open_log(struct saving *s)
{
    const struct cluster *cluster = &s->folder.cluster;

    for (int i = 0; i < cluster->n; i++)
        if (cluster->members[i].member.role == ROLE_WITNESS && !cluster->members[i].member.revoked)
            try_witness(s, &cluster->members[i].member);

    if (!s->client)
        return output_fail(&s->x->out, EXIT_NO_CONTACT, "could not reach a witness that keeps WAL", NULL,
                           "Start the witness, and run this command on a host that its firewall admits.");
    if (wal_position_cmp(s->log.complete, s->log.begin) <= 0)
        return output_fail(
            &s->x->out, EXIT_REFUSED, text("the log of %s is empty", s->witness),
            "A witness keeps only the WAL that a standby or the archive lacks.",
            "Use a database server's data if one has survived, or restore without restore_wal.");
    return EXIT_OK;
}

/* ---- saving it ---- */

/* Damage is no failure here, because the WAL before it is still worth having. */
static bool copy_pieces(struct saving *s, int fd, struct problem *err)
{
    struct wal_piece piece;
    enum wal_read result;
    time_t told = time(NULL);

    if (!wal_client_seek(s->client, s->log.begin, err))
        return false;

    while ((result = wal_client_read(s->client, &piece, &s->damage)) == WAL_READ_PIECE) {
        if (!wal_saved_add(fd, &s->saved, &piece, err))
            return false;
        if (wal_position_cmp(piece.from, s->log.end) >= 0)
            break;
        if (time(NULL) - told >= PROGRESS_S) {
            told = time(NULL);
            output_text(&s->x->out, 2, "  %" PRIu64 " of %" PRIu64 " MB",
                        (piece.to - s->saved.begins[0]) >> 20, (s->log.end.lsn - s->saved.begins[0]) >> 20);
            fflush(s->x->out.to);
        }
    }

    *err = s->damage;
    if (wal_client_get_failure(s->client) == WAL_FAILURE_KEY) {
        problem_detail(
            err,
            "Either the key is newer than the log, or the log was signed by a member that is not known here.");
        problem_hint(
            err,
            "Copy the witness's configuration and state directory to this host, and pass its node.conf with --node.");
    }
    return result != WAL_READ_FAILED ||
           (s->saved.n > 0 && wal_client_get_failure(s->client) == WAL_FAILURE_DAMAGED);
}

/* A running primary writes at least its test writes. */
static bool check_log_is_still(struct saving *s, struct problem *err)
{
    enum { WATCH_S = 1 };

    sleep(WATCH_S);
    if (!wal_client_refresh(s->client, err))
        return false;
    if (wal_position_cmp(wal_client_get_state(s->client)->end, s->log.end) == 0)
        return true;

    problem_fact(err, "a primary is still writing to the log of %s", s->witness);
    problem_detail(err, "A restore would lose its later commits.");
    return problem_hint(err, "Stop that server first, or keep using it.");
}

/* The file gets its name last, so that an interrupted command can be repeated. */
static bool write_file(struct saving *s, struct problem *err)
{
    char temporary[PATH_MAX];

    if (access(s->path, F_OK) == 0) {
        problem_fact(err, "file \"%s\" already exists", s->path);
        return problem_hint(err, "Choose another name, or remove that file.");
    }

    snprintf(temporary, sizeof temporary, "%s.pgmesh-part", s->path);
    unlink(temporary);
    int fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return problem_fact(err, "could not create \"%s\": %s", temporary, strerror(errno));

    bool is_written = check_log_is_still(s, err) && copy_pieces(s, fd, err) &&
                      (s->damage.fact[0] || check_log_is_still(s, err)) &&
                      wal_saved_finish(fd, &s->saved, err) && file_rename(temporary, s->path, err);
    close(fd);
    unlink(temporary);
    return is_written;
}

static int report_result(struct saving *s)
{
    struct output *out = &s->x->out;
    const struct wal_position promised = s->log.complete;
    uint32_t timeline = wal_saved_find_timeline(&s->saved, s->saved.end);
    const char *from = text("%X/%X", LSN_ARGS(s->saved.begins[0])),
               *to = text("%X/%X", LSN_ARGS(s->saved.end));

    /* This is no failure, because the file is the best that is left if every server is lost. */
    bool lacks_commits = witness_log_lacks_commits(&s->log, wal_client_get_fork(s->client));
    if (lacks_commits)
        output_notice(
            out,
            text("the log of %s has not received all earlier commits, so a restore from it can lose some",
                 s->witness),
            "If a database server has survived, start it and see \"pgmesh status\" before you restore.");

    if (timeline < promised.timeline || (timeline == promised.timeline && s->saved.end < promised.lsn))
        return output_fail(
            out, EXIT_REFUSED,
            text("the log of %s is readable up to %s, but reached %X/%X", s->witness, to,
                 LSN_ARGS(promised.lsn)),
            lacks_commits ? NULL : "The rest is damaged, or was being written when the witness lost power.",
            text("\"%s\" has the readable part. A restore from it can lose the last commits.", s->path));

    output_json(out, json_pack("{s:s,s:o,s:s,s:s,s:I,s:b}", "witness", s->witness, "file",
                               output_string(s->path), "from", from, "to", to, "timeline",
                               (json_int_t)timeline, "lacks_commits", lacks_commits));
    output_tone(out, lacks_commits ? TONE_WARN : TONE_GOOD, 2,
                "saved the log of %s, from %s to %s on timeline %u", s->witness, from, to, timeline);
    output_text(out, 2, "The file is not encrypted. To restore it, see docs/runbooks/restore-witness.md.");
    return EXIT_OK;
}

int restore_save_wal(struct inspect *x, const char *path, const char *node, const struct rootkey *root)
{
    static struct saving s;
    struct problem why = {0};

    s.x = x;
    s.path = path;
    keys_begin();

    int code = load_cluster(&s, node);
    if (code == EXIT_OK)
        code = load_key(&s, root);
    if (code == EXIT_OK)
        code = open_log(&s);
    keys_wipe(&s.folder.key, sizeof s.folder.key);

    if (code == EXIT_OK)
        code = write_file(&s, &why) ? report_result(&s) : output_problem(&x->out, EXIT_REFUSED, &why);
    wal_client_close(&s.client);
    return code;
}
