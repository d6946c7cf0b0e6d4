#include "node/pg/bootstrap/pg_clone.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/archive/pg_archive.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/keep/pg_host_only.h"
#include "node/pg/datadir/pg_local_files.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/pg_network.h"
#include "node/pg/bootstrap/pg_clone_old.h"
#include "node/pg/bootstrap/pg_clone_relink.h"
#include "node/pg/bootstrap/pg_copy.h"
#include "node/connect/pg_tls.h"
#include "node/pg/datadir/pg_old_data.h"

enum { WAIT_MS = 500, SOURCE_SIZE = 4 * FILE_PATH_SIZE };

static struct pg_run run; /* the worker's alone */
static bool backup_outdated; /* The worker's alone.  copy_command has restored another major version, and no clone has succeeded since. */
static struct problem not_relinked; /* The worker's alone.  Why this clone is needed after a major upgrade. */

/* The last rewind that became a clone; the worker's alone. */
static struct {
    dir_id dir;
    char why[PG_DETAIL_SIZE];
    bool may_rewind;
} instead;

/* ---- common ---------------------------------------------------------------------------------------------------------- */

bool pg_clone_lend_passwords(struct hand *h)
{
    char path[FILE_PATH_SIZE + 8];
    size_t n = 0;
    char *text = file_read(h->config->pg_pass_file, FILE_SECRET | FILE_TEXT, 65536, &n, NULL);
    snprintf(path, sizeof path, "%s.pass", h->config->data_dir);
    unlink(path);
    int fd = text ? open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600) : -1;
    bool ok = fd >= 0 && write(fd, text, n) == (ssize_t)n &&
              (!h->drop || fchown(fd, h->uid, h->gid) == 0);
    if (fd >= 0)
        close(fd);
    if (text)
        explicit_bzero(text, n);
    free(text);
    if (!ok)
        unlink(path);
    return ok || !h->drop; /* who runs them as himself has the file itself */
}

void pg_clone_take_back_passwords(struct hand *h)
{
    char path[FILE_PATH_SIZE + 8];
    snprintf(path, sizeof path, "%s.pass", h->config->data_dir);
    unlink(path);
}

const struct hand_member *pg_clone_source(struct hand *h)
{
    const struct hand_member *m = hand_member(h, h->goal.upstream);
    return m && m->pg.host[0] && m->id != h->setup.self && h->goal.dir ? m : NULL;
}

/* Writing "directory" is what completes a rewind or a clone.  The files "rewinding" and "swap" are removed last, because
 * they make pg_clone_resume() repeat the rest after a crash. */
static bool note_directory(struct hand *h, dir_id id)
{
    char text[32];
    snprintf(text, sizeof text, "%016" PRIx64 "\n", id);
    return pg_process_note(h, "directory", text) && pg_process_note(h, PG_CLONE_WAL_SAVED, NULL) &&
           pg_process_note(h, PG_CLONE_UNIQUE, NULL) && pg_process_note(h, "wal_end", NULL) &&
           pg_clone_note_precious(h, false) && pg_process_note(h, "rewinding", NULL) &&
           pg_process_note(h, "swap", NULL);
}

bool pg_clone_note_rewinding(struct hand *h)
{
    char text[32];
    snprintf(text, sizeof text, "for %016" PRIx64 "\n", h->goal.dir);
    return pg_process_note(h, "rewinding", text);
}

bool pg_clone_is_done(struct hand *h)
{
    char text[32];
    if (!h->goal.dir || h->dir_done != h->goal.dir)
        return false;
    return hand_phase_now(h) != PG_BROKEN || (!pg_process_noted(h, "rewinding", text, sizeof text) && errno == ENOENT);
}

/* Finishes a rewind whose directory id was already recorded when the agent ended. */
static void resume_rewind(struct hand *h)
{
    char begun[32], done[32];
    if (pg_process_noted(h, "rewinding", begun, sizeof begun) && strncmp(begun, "for ", 4) == 0 &&
        pg_process_noted(h, "directory", done, sizeof done) && strcmp(begun + 4, done) == 0 &&
        note_directory(h, strtoull(done, NULL, 16)))
        pg_local_files_forget(h);
}

enum pg_outcome pg_clone_finished(struct hand *h)
{
    hand_forget_conf(h);
    if (!pg_dir_sync_server(h->config->data_dir) || !note_directory(h, h->goal.dir)) {
        pg_process_look(h);
        return hand_fail(h, "could not write the state of the data directory to disk");
    }
    pg_local_files_forget(h);
    pg_archive_forget(h);
    pg_clone_backoff_done(&h->patience);
    hand_set_finding(h, PREFLIGHT_CLONE_ABANDONED, false);
    pthread_mutex_lock(&h->lock); /* The thread that writes the stamps reads it. */
    h->dir_done = h->goal.dir;
    pthread_mutex_unlock(&h->lock);
    pg_process_look(h);
    return OUTCOME_AGAIN;
}

static enum pg_outcome finish_replacement(struct hand *h)
{
    pg_clone_forget_reinit(h);
    return pg_clone_finished(h);
}

void pg_clone_resume(struct hand *h)
{
    dir_id id;
    if (!pg_dir_is_between(h))
        resume_rewind(h);
    if (!pg_dir_resume(h, &id))
        return;
    if (!id) { /* initdb's */
        pg_process_note(h, "swap", NULL);
        return;
    }
    pg_clone_forget_reinit(h);
    if (note_directory(h, id)) {
        pg_local_files_forget(h);
        log_event(LOG_LEVEL_INFO, "cloned", "replaced the old data directory with a completed clone");
    }
}

/* ---- the directory of before ----------------------------------------------------------------------------------------- */

/* No copy could be made.  Data that are whole and have gone no way of their own follow the primary again, under the new id, which
 * counts nowhere until it is admitted. */
static enum pg_outcome serve_old(struct hand *h)
{
    log_event(LOG_LEVEL_WARNING, "old_data_serve",
              "could not clone the primary; resuming with the existing data directory");
    struct pg_patience kept = h->patience;
    enum pg_outcome o = pg_clone_finished(h);
    h->patience = kept;
    pg_clone_abandon_reinit(h);
    if (o == OUTCOME_AGAIN)
        hand_progress(h, PG_GOAL_RUNNING, "resuming with the existing data directory");
    return o;
}

/* As the core sees it by now: it gives the goal anew when that changes, and we may have looked around for seconds. */
static instant find_turn(struct hand *h)
{
    pthread_mutex_lock(&h->lock);
    bool newer = h->has_wanted && pg_step_same(&h->goal, &h->wanted);
    instant turn = newer ? h->wanted.copy_turn : h->goal.copy_turn;
    pthread_mutex_unlock(&h->lock);
    return turn;
}

/* The other standbys are to know what the primary has paid for. */
static void tell_paid(struct hand *h)
{
    hand_edit(h);
    h->sample.copy_paid = pg_clone_backoff_paid(&h->patience, h->goal.term);
    hand_post(h);
}

static enum pg_outcome not_copied(struct hand *h, const struct pg_clone_old *old, enum pg_failure what,
                                  const char *step, const char *why)
{
    char text[sizeof h->sample.detail];
    snprintf(text, sizeof text, "%s%s", step, why);
    pg_process_look(h);
    if (atomic_load(&h->interrupt))
        return OUTCOME_AGAIN;
    if (instead.may_rewind && !pg_dir_is_between(h)) {
        log_event(LOG_LEVEL_WARNING, "rewind_resumed", "could not clone the primary, so rewinding after all: %s", text);
        return OUTCOME_AGAIN;
    }
    pg_clone_backoff_failed(&h->patience, h->goal.term, fence_now(), what, text);
    tell_paid(h);
    hand_fail(h, "%s", text);
    return old->serves ? serve_old(h) : OUTCOME_FAILED;
}

bool pg_clone_waits(struct hand *h, enum pg_outcome *o)
{
    int s = pg_clone_backoff_wait(&h->patience, h->goal.term, fence_now());
    if (s == 0)
        return false;
    if (pg_clone_backoff_is_long(&h->patience, h->goal.term))
        hand_progress(h, PG_GOAL_RUNNING, "waiting to retry (\"pgmesh reinit %s\" ends the wait): %s",
                      h->config->member, h->patience.cause);
    else
        hand_progress(h, PG_GOAL_RUNNING, "waiting to retry: %s", h->patience.cause);
    hand_wait(h, -1, 0, WAIT_MS);
    *o = OUTCOME_AGAIN;
    return true;
}

/* ---- base backup ----------------------------------------------------------------------------------------------------- */

static const char *why_instead(const struct hand *h)
{
    return instead.dir == h->goal.dir ? instead.why : "";
}

/* "  12345/67890 kB (18%), 0/1 tablespace" */
static int show_percent(struct hand *h, const char *line)
{
    const char *at = strchr(line, '(');
    int percent;
    if (at && sscanf(at, "(%d%%", &percent) == 1)
        hand_progress(h, PG_GOAL_RUNNING, "base backup %d %%%s%s%s", percent, why_instead(h),
                      not_relinked.fact[0] ? ", not relinked: " : "", not_relinked.fact);
    return 0;
}

/* The size of a copy of a terabyte is not known to every tool, but what it says last is told. */
static int show_line(struct hand *h, const char *line)
{
    hand_progress(h, PG_GOAL_RUNNING, "copy_command: %s%s", line, why_instead(h));
    return 0;
}

/* How the source is reached as pgmesh_replication, for a tool that takes a connection string. */
static void put_source(struct text *t, const struct hand *h, const struct hand_member *from,
                       const struct address *at)
{
    struct pg_tls to;
    pg_tls_to(&to, h->config, from->name, at->host, hand_member_dial(from, at->host));
    text_put(t, "user=pgmesh_replication port=%u", at->port);
    pg_tls_put(t, &to);
}

/* docs/operating.md, "Copies", tells operators what their command finds. */
static int run_command(struct hand *h, const struct hand_member *from, const struct pg_source *s,
                       const struct pg_dir_copy *c)
{
    enum { VARIABLES = 7, TLS_VARIABLES = 4 };
    static char room[VARIABLES][PG_DIR_PATH + 32]; /* the worker's alone */
    static char tls[TLS_VARIABLES][FILE_PATH_SIZE + 32], info[SOURCE_SIZE];
    const struct config *config = h->config;
    struct text source = {info, sizeof info, 0};
    static char spaces[PG_DIR_SPACES * 2 * PG_DIR_PATH];
    const char *environment[VARIABLES + TLS_VARIABLES + 3] = {spaces};
    const struct address *at = pg_network_address(h, from);
    size_t n = (size_t)snprintf(spaces, sizeof spaces, "PGMESH_COPY_SPACES=");
    for (int i = 0; i < s->n_spaces; i++)
        n += (size_t)snprintf(spaces + n, sizeof spaces - n, "%s=%s\n", s->spaces[i].location, c->spaces[i]);
    snprintf(room[0], sizeof room[0], "PGMESH_COPY_DATA=%s", c->fresh);
    snprintf(room[1], sizeof room[1], "PGMESH_COPY_WAL=%s", c->wal);
    snprintf(room[2], sizeof room[2], "PGMESH_COPY_OLD=%s", c->root);
    snprintf(room[3], sizeof room[3], "PGMESH_COPY_HOST=%s", hand_member_dial(from, at->host));
    snprintf(room[4], sizeof room[4], "PGMESH_COPY_PORT=%u", at->port);
    snprintf(room[5], sizeof room[5], "PGMESH_COPY_USER=pgmesh_replication");
    snprintf(room[6], sizeof room[6], "PGMESH_MEMBER=%s", config->member);
    for (int i = 0; i < VARIABLES; i++)
        environment[i + 1] = room[i];
    text_put(&source, "PGMESH_COPY_SOURCE=");
    put_source(&source, h, from, at);
    environment[VARIABLES + 1] = info;
    if (config->pg_tls == CONFIG_TLS_VERIFY) { /* what it opens by PGMESH_COPY_HOST is no less safe */
        snprintf(tls[0], sizeof tls[0], "PGSSLMODE=verify-full");
        snprintf(tls[1], sizeof tls[1], "PGSSLROOTCERT=%s", config->pg_tls_ca);
        snprintf(tls[2], sizeof tls[2], "PGSSLCERT=%s", config->pg_tls_cert);
        snprintf(tls[3], sizeof tls[3], "PGSSLKEY=%s", config->pg_tls_key);
        for (int i = 0; i < (pg_tls_by_certificate(config) ? 4 : 2); i++)
            environment[VARIABLES + 2 + i] = tls[i];
    }
    run = (struct pg_run){.program = "/bin/sh",
                          .in_fence = true,
                          .progress = show_line,
                          .environment = environment,
                          .args = {"-c", config->copy_command, NULL}};
    int status = pg_run(h, &run);
    pg_clone_take_back_passwords(h);
    return status;
}

/* After a major upgrade, every backup holds the data from before it. */
static bool uses_command(const struct hand *h)
{
    return h->config->copy_command[0] != '\0' && !h->goal.replaced && !backup_outdated;
}

/* A command may restore anything. */
static bool is_of_cluster(struct hand *h, const struct pg_dir_copy *c, uint64_t system_id)
{
    struct pg_control control;
    return pg_process_control_of(h, c->fresh, &control, NULL) && control.system_id == system_id;
}

static bool predates_restore(struct hand *h, const struct pg_dir_copy *c, uint64_t system_id)
{
    struct pg_data_id id;
    return system_id && pg_restores_read_id(c->fresh, &id) && pg_restores_map_id(id, system_id) != h->goal.system_id;
}

static int run_basebackup(struct hand *h, const struct hand_member *from, const struct pg_source *s,
                          const struct pg_dir_copy *c)
{
    static char info[SOURCE_SIZE]; /* the worker's alone */
    struct text source = {info, sizeof info, 0};
    put_source(&source, h, from, pg_network_address(h, from));
    run = (struct pg_run){.progress = show_percent};
    int status = pg_copy_fetch(h, c, s, info, &run);
    pg_clone_take_back_passwords(h);
    return status;
}

/* Everything that can be known before the primary pays for it. */
static bool look_ahead(struct hand *h, const struct hand_member *from, struct pg_source *s, struct pg_clone_old *old,
                       char *why, size_t size)
{
    char text[PG_SOURCE_WHY];
    if (!pg_clone_check_ask(h, from, NULL, s, text, sizeof text)) {
        snprintf(why, size, "%s: %s", from->name, text);
        return false;
    }
    *old = pg_clone_old_judge(h, from);
    bool is_refused = old->keep && pg_dir_is_fixed(h);
    pg_process_note(h, PG_CLONE_UNIQUE, is_refused ? "1\n" : NULL);
    if (is_refused) {
        snprintf(why, size, "the data directory has data that the cluster lacks, and cannot be renamed to "
                            "preserve it: %s",
                 "move its contents elsewhere");
        return false;
    }
    if (old->ours && !old->torn && !pg_local_files_save(h)) {
        snprintf(why, size, "could not save this host's configuration files: %s", strerror(errno));
        return false;
    }
    return pg_clone_check_serves(from, s, why, size);
}

static bool is_remote(const struct hand *h, const struct hand_member *m)
{
    for (int i = 0; i < DATABASES_MAX; i++)
        if (h->goal.remote[i] == m->id)
            return true;
    return false;
}

/* A standby that is near the primary takes the load of a copy from it: the first one that is.  The primary's answer stays otherwise.
 * Standbys in other regions are tried in a second round, unless the primary is in ours. */
static const struct hand_member *choose_source(struct hand *h, const struct hand_member *primary,
                                               struct pg_source *s)
{
    static struct pg_source other; /* the worker's alone */
    char why[PG_SOURCE_WHY];
    bool other_way = h->patience.term == h->goal.term && h->patience.asides > h->patience.copies; /* the last standby's came to nothing */
    if (!s->system_id || h->config->copy_from == CONFIG_COPY_PRIMARY || uses_command(h) || other_way)
        return primary;
    unsigned n = h->setup.n_members;
    for (unsigned i = 0; i < (is_remote(h, primary) ? 2 * n : n); i++) {
        const struct hand_member *m = &h->setup.members[i % n];
        if (m == primary || m->id == h->setup.self || !m->pg.host[0] || is_remote(h, m) != (i >= n) ||
            !pg_clone_check_ask(h, m, s, &other, why, sizeof why))
            continue;
        *s = other;
        return m;
    }
    return primary;
}

/* A copy of the primary begins with a checkpoint. */
static bool may_ask_primary(struct hand *h, const struct hand_member *from, const struct pg_source *s,
                            char *why, size_t size)
{
    /* The worker's alone.  What the primary cannot read may be behind a link, which a base backup leaves out: only a copy can tell. */
    static instant unread;
    if (!pg_clone_backoff_may(&h->patience, h->goal.term, fence_now(), s->idle, find_turn(h))) {
        if (h->patience.copies > 0)
            snprintf(why, size, "%s", h->patience.cause); /* which is written there anew */
        else
            snprintf(why, size,
                     "delaying the clone, because another standby failed to clone %s; run \"pgmesh reinit "
                     "%s\" to start now",
                     from->name, h->config->member);
        return false;
    }
    if (pg_clone_check_reads(h, from, why, size)) {
        unread = instant_never();
        return true;
    }
    if (instant_is_never(unread))
        unread = fence_now();
    return hand_ms_since(unread) >= PG_PATIENCE_COPY_S * INT64_C(1000);
}

/* All that is asked of the primary, or of who takes its place, is here.  False with a text. */
static bool make_copy(struct hand *h, const struct hand_member *from, const struct pg_source *s,
                      const struct pg_dir_copy *c, enum pg_failure *what, char *why, size_t size)
{
    bool own = uses_command(h);
    hand_phase(h, PG_BUSY);
    hand_progress(h, PG_GOAL_RUNNING, "%s %s%s",
                  own ? "running copy_command to clone" : "taking a base backup from", from->name, why_instead(h));
    *what = PG_FAILED_LOOK;
    if (!own && !s->standby) {
        pg_clone_backoff_begin(&h->patience, h->goal.term, fence_now(), find_turn(h));
        tell_paid(h);
    }
    if (!pg_clone_lend_passwords(h)) {
        snprintf(why, size, "could not pass the passwords to the clone program: %s", strerror(errno));
        return false;
    }
    int status = (own ? run_command : run_basebackup)(h, from, s, c);
    if (own) /* it may have made the directory anew */
        pg_dir_mark(c, c->fresh);
    if (status != 0) {
        *what = own || s->standby ? PG_FAILED_ASIDE : pg_clone_backoff_classify(run.output);
        snprintf(why, size, "%s: %s", own ? "copy_command" : "pg_basebackup", pg_run_first_error(&run));
        return false;
    }
    int major = own ? pg_install_version_of(c->fresh) : 0;
    backup_outdated = major && s->major && major != s->major;
    if (backup_outdated) {
        *what = PG_FAILED_ASIDE;
        snprintf(why, size,
                 "copy_command: the backup is from PostgreSQL %d, so the next attempt uses pg_basebackup",
                 major);
        return false;
    }
    if (own && s->system_id && !is_of_cluster(h, c, s->system_id)) {
        *what = PG_FAILED_ASIDE;
        snprintf(why, size, "copy_command did not produce a data directory that belongs to this cluster");
        return false;
    }
    backup_outdated = own && predates_restore(h, c, s->system_id);
    if (backup_outdated) {
        *what = PG_FAILED_ASIDE;
        snprintf(why, size, "copy_command: the backup predates a restore, so the next attempt uses pg_basebackup");
    }
    return !backup_outdated;
}

/* After a major upgrade, a standby may keep its table files.  Returns false if it must be cloned. */
static bool relink(struct hand *h, const struct hand_member *from, const struct pg_source *s,
                   struct pg_dir_copy *copy)
{
    char text[64];
    not_relinked = (struct problem){0};
    if (!h->goal.replaced || s->major <= pg_install_version_of(h->config->data_dir))
        return false;
    if (hand_sample(h).distrusted || pg_clone_old_is_precious(h) || pg_process_noted(h, "rewinding", text, sizeof text))
        problem_fact(&not_relinked, "its data may differ from the primary's");
    else if (pg_clone_relink(h, from, copy, &not_relinked))
        return true;
    if (!atomic_load(&h->interrupt))
        log_event(LOG_LEVEL_INFO, "not_relinked", "could not relink this standby, so it is re-cloned: %s",
                  not_relinked.fact);
    return false;
}

static enum pg_outcome install_relinked(struct hand *h, const struct hand_member *from, const struct pg_clone_old *old,
                                        const struct pg_dir_copy *copy)
{
    int replaced = open(copy->root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    pg_host_only_save(h->config->data_dir);
    bool installed = pg_copy_install(h, copy, false, h->goal.dir);
    int error = errno;
    /* A server started on the replaced directory would write into the new one's tables. */
    hand_files_as_postgres(h, true);
    if (installed)
        renameat(replaced, "global/pg_control", replaced, "global/pg_control.old");
    hand_files_as_postgres(h, false);
    if (replaced >= 0)
        close(replaced);
    if (!installed)
        return not_copied(h, old, PG_FAILED_LOOK, "could not replace the old data directory: ", strerror(error));
    log_event(LOG_LEVEL_INFO, "relinked",
              "kept this standby's table files, and fetched only the upgraded catalogs from %s", from->name);
    return pg_clone_finished(h);
}

enum pg_outcome pg_clone_backup(struct hand *h)
{
    static struct pg_source source; /* the worker's alone */
    static struct pg_dir_copy copy;
    char why[PG_SOURCE_WHY];
    struct pg_clone_old old = {.ours = false};
    enum pg_outcome o;
    enum pg_failure what;
    dir_id id;
    const struct hand_member *from = pg_clone_source(h);
    if (!from)
        return hand_fail(h, "no member is available to clone from");
    if (pg_process_foreign(h))
        return hand_fail(h, "a PostgreSQL server not started by pgmesh is using the data directory");
    pg_clone_backoff_order(&h->patience, h->goal.copy_orders);
    if (pg_clone_waits(h, &o))
        return o;
    if (pg_dir_is_between(h) && pg_dir_resume(h, &id) && id == h->goal.dir)
        return finish_replacement(h);
    if (pg_dir_is_between(h))
        pg_clone_resume(h);
    if (pg_dir_is_between(h) && !pg_dir_abandon_swap(h))
        return hand_fail(h, "an earlier clone is complete, but has not replaced the old data directory yet");
    if (!look_ahead(h, from, &source, &old, why, sizeof why))
        return not_copied(h, &old, source.answers ? PG_FAILED_LOOK : PG_FAILED_REACH, "", why);
    if (relink(h, from, &source, &copy))
        return install_relinked(h, from, &old, &copy);
    if (atomic_load(&h->interrupt))
        return OUTCOME_AGAIN;
    from = choose_source(h, from, &source);
    bool resumes = uses_command(h);
    if (!resumes && !source.standby && !may_ask_primary(h, from, &source, why, sizeof why))
        return not_copied(h, &old, PG_FAILED_LOOK, "", why);
    unsigned how = (old.ours ? PG_DIR_OURS : 0u) | (resumes ? PG_DIR_AGAIN : 0u);
    if (!pg_copy_prepare(h, &copy, &source, how, h->goal.dir, why))
        return not_copied(h, &old, PG_FAILED_LOOK, "", why);
    if (!make_copy(h, from, &source, &copy, &what, why, sizeof why)) {
        if (!resumes)
            pg_dir_discard(&copy);
        old.serves = old.serves && !source.standby; /* the primary is asked first */
        return not_copied(h, &old, what, "", why);
    }
    if (h->goal.replaced && old.keep)
        pg_old_data_mark(h, h->goal.system_id); /* without it there is no way back to them, and all else is well */
    if (!old.keep && !old.torn) /* The rewind has already saved the files of a torn directory. */
        pg_host_only_save(h->config->data_dir);
    if (!pg_copy_install(h, &copy, old.keep, h->goal.dir)) {
        snprintf(why, sizeof why, "%s", strerror(errno));
        old.serves = old.serves && !pg_dir_is_between(h);
        return not_copied(h, &old, PG_FAILED_COPY,
                          "could not replace the old data directory with the clone: ", why);
    }
    if (old.keep)
        pg_process_note(h, "keep_old", PG_CLONE_OLD_KEPT);
    log_event(LOG_LEVEL_INFO, "cloned", "cloned the data directory from %s", from->name);
    return finish_replacement(h);
}

enum pg_outcome pg_clone_instead(struct hand *h, const char *why, bool may_rewind)
{
    instead.dir = h->goal.dir;
    snprintf(instead.why, sizeof instead.why, ", instead of a rewind: %s", why);
    instead.may_rewind = may_rewind;
    enum pg_outcome o = pg_clone_backup(h);
    instead.may_rewind = false;
    return o;
}
