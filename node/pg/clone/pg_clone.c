#include "node/pg/clone/pg_clone.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/datadir/pg_host_only.h"
#include "node/pg/datadir/pg_local_files.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/pg_network.h"
#include "node/pg/clone/pg_clone_old.h"
#include "node/pg/clone/pg_clone_relink.h"
#include "node/pg/clone/pg_copy.h"
#include "node/pg/clone/pg_copy_runner.h"
#include "node/pg/clone/pg_wal_carry.h"
#include "node/connect/pg_tls.h"
#include "node/pg/datadir/pg_old_data.h"

enum { WAIT_MS = 500, SOURCE_SIZE = 4 * FILE_PATH_SIZE };

static struct pg_run tool; /* the worker's alone */
static bool backup_outdated; /* The worker's alone.  What copy_command restores cannot be used, and no clone has succeeded since. */
static struct pg_copy_runner runner; /* The worker's alone. */
static struct problem not_relinked; /* The worker's alone.  Why this clone is needed after a major upgrade. */

/* The last rewind that became a clone; the worker's alone. */
static struct {
    dir_id dir;
    char why[PG_DETAIL_SIZE];
} instead;

/* What the actions of one run tell each other; the worker's alone. */
static struct {
    const struct hand_member *from;
    struct pg_source source;
    bool is_ours;   /* The old directory belongs to this cluster. */
    bool backs_off; /* A failure delays the next attempt, */
    enum pg_failure failure; /* by a time that depends on this. */
} attempt;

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
    file_close(fd);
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

void pg_clone_back_off(struct hand *h, const struct data_run *run)
{
    if (run->facts.results[DATA_EXAMINE_OLD] == RESULT_NOT_TRIED || !attempt.backs_off)
        return;
    attempt.backs_off = false;
    pg_clone_backoff_failed(&h->patience, h->goal.term, fence_now(), attempt.failure, run->why);
    tell_paid(h);
}

void pg_clone_resume_old(struct hand *h, const struct data_run *run)
{
    pg_clone_back_off(h, run);
    hand_fail(h, "%s", run->why);
    log_event(LOG_LEVEL_WARNING, "old_data_serve",
              "could not clone the primary; resuming with the existing data directory");
    pg_clone_abandon_reinit(h);
}

void pg_clone_report_postponed(struct hand *h, const struct data_run *run)
{
    enum data_result examined = run->facts.results[DATA_EXAMINE_OLD];
    if (!run->facts.prefers_clone || examined == RESULT_LATER || atomic_load(&h->interrupt))
        return;

    if (!run->is_source_unreadable) {
        log_event(LOG_LEVEL_WARNING, "rewind_resumed", "could not clone the primary, so rewinding after all: %s",
                  run->why);
        return;
    }

    /* The goal does not fail, because the consensus core would then give up the rewind for good. */
    pg_clone_back_off(h, run);
    log_event(LOG_LEVEL_WARNING, "rewind_blocked", "can neither rewind nor clone the data directory: %s", run->why);
}

void pg_clone_report_done(struct hand *h, const struct data_run *run)
{
    const enum data_result *results = run->facts.results;
    if (results[DATA_RESUME_OLD] == RESULT_DONE) {
        hand_progress(h, PG_GOAL_RUNNING, "resuming with the existing data directory");
        return;
    }
    pg_clone_backoff_done(&h->patience);
    hand_set_finding(h, PREFLIGHT_CLONE_ABANDONED, false);
    if (results[DATA_RELINK] == RESULT_DONE)
        log_event(LOG_LEVEL_INFO, "relinked",
                  "kept this standby's table files, and fetched only the upgraded catalogs from %s", attempt.from->name);
    else if (results[DATA_COPY] == RESULT_DONE)
        log_event(LOG_LEVEL_INFO, "cloned", "cloned the data directory from %s", attempt.from->name);
    else if (results[DATA_MOVE_IN] == RESULT_DONE)
        log_event(LOG_LEVEL_INFO, "cloned", "replaced the old data directory with a completed clone");
    if (results[DATA_MOVE_IN] == RESULT_DONE && results[DATA_RELINK] != RESULT_DONE)
        pg_clone_forget_reinit(h);
}

bool pg_clone_waits(struct hand *h)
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
    tool = (struct pg_run){.program = "/bin/sh",
                           .in_fence = true,
                           .progress = show_line,
                           .environment = environment,
                           .args = {"-c", config->copy_command, NULL}};
    return pg_copy_run(h, &runner, c, &tool, config->copy_command);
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
    tool = (struct pg_run){.progress = show_percent};
    return pg_copy_fetch(h, c, s, info, &tool);
}

enum data_result pg_clone_examine(struct hand *h, struct data_run *run)
{
    char why[PG_SOURCE_WHY];
    if (run->facts.results[DATA_EXAMINE_FORK] != RESULT_NOT_TRIED) {
        if (run->facts.results[DATA_REWIND] == RESULT_NOT_TRIED)
            log_event(LOG_LEVEL_INFO, "rewind_skipped", "taking a base backup instead of a rewind: %s", run->why);
        instead.dir = h->goal.dir;
        snprintf(instead.why, sizeof instead.why, ", instead of a rewind: %.*s", (int)sizeof instead.why - 32, run->why);
    }
    attempt.backs_off = false;
    attempt.from = pg_clone_source(h);
    if (!attempt.from)
        return pg_data_fail(run, "no member is available to clone from");
    if (pg_process_foreign(h))
        return pg_data_fail(run, "a PostgreSQL server not started by pgmesh is using the data directory");
    if (pg_clone_old_is_being_restored(h, run))
        return pg_data_fail(run, PG_CLONE_OLD_RESTORING);
    pg_clone_backoff_order(&h->patience, h->goal.copy_orders);
    if (pg_clone_waits(h))
        return RESULT_LATER;
    attempt.backs_off = true;
    bool answers = pg_clone_check_ask(h, attempt.from, NULL, &attempt.source, why, sizeof why);
    attempt.failure = answers || attempt.source.answers ? PG_FAILED_LOOK : PG_FAILED_REACH;
    if (!answers)
        return pg_data_fail(run, "%s: %s", attempt.from->name, why);
    attempt.is_ours = pg_clone_old_examine(h, attempt.from, run);
    run->facts.may_relink = h->goal.replaced && attempt.source.major > pg_install_version_of(h->config->data_dir);
    not_relinked = (struct problem){0};
    return RESULT_DONE;
}

/* Everything that can be known before the primary pays for it. */
static bool look_ahead(struct hand *h, struct data_run *run)
{
    if (!attempt.is_ours || run->record.is_torn || pg_local_files_save(h))
        return pg_clone_check_serves(attempt.from, &attempt.source, run->why, sizeof run->why);
    pg_data_fail(run, "could not save this host's configuration files: %s", strerror(errno));
    return false;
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
    if (pg_clone_check_reads(h, from, false, why, size)) {
        unread = instant_never();
        return true;
    }
    if (instant_is_never(unread))
        unread = fence_now();
    return hand_ms_since(unread) >= PG_PATIENCE_COPY_S * INT64_C(1000);
}

/* All that is asked of the primary, or of who takes its place, is here. */
static bool make_copy(struct hand *h, const struct hand_member *from, const struct pg_source *s,
                      const struct pg_dir_copy *c, enum pg_failure *what, struct problem *why)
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
    if (!pg_clone_lend_passwords(h))
        return problem_fact(why, "could not pass the passwords to the clone program: %s", strerror(errno));
    int status = (own ? run_command : run_basebackup)(h, from, s, c);
    pg_clone_take_back_passwords(h);
    *what = own || s->standby ? PG_FAILED_ASIDE : pg_clone_backoff_classify(tool.output);
    if (own && !pg_dir_mark(c, c->fresh) && status == 0) /* it may have made the directory anew */
        return problem_fact(why, "could not record the directory that copy_command has made: %s", strerror(errno));
    if (own && runner.verdict == PG_COPY_DENIED && !pg_dir_is_empty(h)) {
        backup_outdated = true;
        return problem_fact(why, "copy_command: the next attempt uses pg_basebackup: %.145s", runner.why.fact);
    }
    if (status != 0)
        return problem_fact(why, "%s: %s", own ? "copy_command" : "pg_basebackup", pg_run_first_error(&tool));
    int major = own ? pg_install_version_of(c->fresh) : 0;
    backup_outdated = major && s->major && major != s->major;
    if (backup_outdated)
        return problem_fact(why, "copy_command: the backup is from PostgreSQL %d, so the next attempt uses pg_basebackup",
                 major);
    if (own && s->system_id && !is_of_cluster(h, c, s->system_id))
        return problem_fact(why, "copy_command did not produce a data directory that belongs to this cluster");
    backup_outdated = own && predates_restore(h, c, s->system_id);
    if (backup_outdated)
        problem_fact(why, "copy_command: the backup predates a restore, so the next attempt uses pg_basebackup");
    return !backup_outdated;
}

static enum data_result offer_copy(struct hand *h, struct data_run *run)
{
    bool is_finished = pg_copy_finish(h, &run->copy);

    /* The old directory was examined before the copy, which may have taken hours. */
    bool has_new_data = run->facts.evidence.holding == HOLDING_NOTHING && !pg_dir_is_empty(h);
    if (is_finished && (has_new_data || pg_clone_old_is_being_restored(h, run))) {
        attempt.failure = PG_FAILED_LOOK;
        pg_dir_discard(&run->copy);
        return pg_data_fail(run, PG_CLONE_OLD_RESTORING);
    }

    /* The rewind has already saved the files of a torn directory. */
    if (is_finished && !pg_evidence_find_objection(&run->facts.evidence) && !run->record.is_torn) {
        bool has_logs = pg_clone_old_save(h, pg_clone_source(h), run);
        run->facts.evidence.has_unsaved = !pg_local_files_save_rest(h, run->copy.fresh) || !has_logs;
    }
    if (!is_finished || !pg_data_offer(run)) {
        pg_data_fail(run, "could not replace the old data directory with the clone: %s", strerror(errno));
        pg_dir_discard(&run->copy);
        return RESULT_FAILED;
    }
    if (attempt.is_ours && !pg_evidence_find_objection(&run->facts.evidence))
        pg_wal_carry_move(h, pg_clone_source(h), run->copy.fresh);
    return RESULT_DONE;
}

enum data_result pg_clone_make_links(struct hand *h, struct data_run *run)
{
    const struct pg_evidence old = run->facts.evidence;
    if (!look_ahead(h, run) || !pg_clone_relink(h, attempt.from, &run->copy, &not_relinked))
        return RESULT_FAILED;
    run->facts.evidence.holding = HOLDING_CARRIED;
    if (offer_copy(h, run) == RESULT_DONE)
        return RESULT_DONE;
    run->facts.evidence = old;
    problem_fact(&not_relinked, "%s", run->why);
    return RESULT_FAILED;
}

enum data_result pg_clone_make_copy(struct hand *h, struct data_run *run)
{
    struct pg_source *source = &attempt.source;
    char why[PG_SOURCE_WHY];
    if (!look_ahead(h, run))
        return RESULT_FAILED;
    if (run->facts.may_relink && !not_relinked.fact[0])
        problem_fact(&not_relinked, "its data may differ from the primary's");
    if (run->facts.may_relink)
        log_event(LOG_LEVEL_INFO, "not_relinked", "could not relink this standby, so it is re-cloned: %s",
                  not_relinked.fact);
    attempt.from = choose_source(h, attempt.from, source);
    bool resumes = uses_command(h);
    unsigned how = (attempt.is_ours ? PG_DIR_OURS : 0u) | (resumes ? PG_DIR_AGAIN : 0u);
    if ((!resumes && !source->standby && !may_ask_primary(h, attempt.from, source, why, sizeof why)) ||
        !pg_copy_prepare(h, &run->copy, source, how, h->goal.dir, why))
        return pg_data_fail(run, "%s", why);
    struct problem failure;
    if (!make_copy(h, attempt.from, source, &run->copy, &attempt.failure, &failure)) {
        if (!resumes)
            pg_dir_discard(&run->copy);
        run->facts.may_resume = run->facts.may_resume && !source->standby; /* the primary is asked first */
        return pg_data_fail(run, "%.*s", PG_SOURCE_WHY - 1, failure.fact);
    }
    attempt.failure = PG_FAILED_COPY;
    pg_host_only_drop_copied_logs(run->copy.fresh);
    if (h->goal.replaced && pg_evidence_find_objection(&run->facts.evidence) && !pg_old_data_mark(h, h->goal.system_id))
        log_event(LOG_LEVEL_WARNING, "old_data_kept", "could not mark the previous data, so a rollback cannot use them: %s",
                  strerror(errno));
    return offer_copy(h, run);
}
