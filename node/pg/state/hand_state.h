/* hand_state.h: the state that the hand's own files share, and the small functions that read and change it: phase,
 * progress, waiting.  Nobody else includes it.
 *
 * The fields of struct hand stand in blocks, and each block says which threads may read and write it.  A field belongs in the
 * struct of its module if it has one. */
#ifndef PGMESH_NODE_PG_STATE_HAND_STATE_H
#define PGMESH_NODE_PG_STATE_HAND_STATE_H

#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/stat.h>

#include "mesh/wire/parameter_result.h"
#include "node/pg/state/hand_setup.h"
#include "node/pg/plan/hand_told.h"
#include "node/pg/state/pg_config.h"
#include "node/pg/state/pg_drift.h"
#include "node/pg/state/pg_sigstop.h"
#include "node/pg/plan/pg_sight.h"
#include "node/pg/plan/pg_stall.h"
#include "node/pg/plan/pg_step.h"
#include "node/pg/plan/pg_clone_backoff.h"
#include "node/pg/state/pg_restores.h"
#include "node/pg/state/pg_witness.h"

enum { HAND_THREADS = 9, HAND_GROUPS = 64, HAND_HOME_SIZE = 256 };
enum {
    HAND_NUDGE_WRITER,
    HAND_NUDGE_FRESH,
    HAND_NUDGE_STATUS,
    HAND_NUDGE_ARCHIVE,
    HAND_NUDGE_WATCH,
    HAND_NUDGE_WORK,
    HAND_NUDGE_SENDER,
    HAND_NUDGES
};

/* The settings that safety rests on (pg_drift_watch.h). */
struct pg_drift_watch {
    /* under the hand's lock */
    struct pg_drift expected;
    unsigned foreign;      /* settings that the server was last seen to have from somebody else */
    unsigned pending;      /* those that still had an earlier value */
    instant wrong_since;   /* since when there have been any of either; never: there are none */
    unsigned wrong_probes; /* how many probes in a row have seen some */
    unsigned unflushed;    /* fsync or full_page_writes may have been off, and that has not been made good yet */
    instant unflushed_at;  /* when that was last found */
    bool weak_commits;     /* a default of synchronous_commit does not wait for a standby's flush */
    bool early_subscription; /* a subscription may confirm rows that no standby has, which is the same risk */

    _Atomic bool repair; /* the probe asks the worker to write the settings again */

    /* the worker's own */
    struct stat auto_conf, own_conf; /* as last read, and as last written */
    instant retry_at, check_at;
    bool failure_told;
};

/* What PostgreSQL says of the owner's configuration files (pg_config_fallback.h). */
enum pg_files_verdict {
    FILES_UNCHECKED,
    FILES_ACCEPTED,
    FILES_BAD_VALUE, /* a reload applies the rest; a start fails */
    FILES_REFUSED    /* a reload applies nothing */
};
struct pg_files {
    _Atomic enum pg_files_verdict verdict;
    uint64_t digest; /* of the files that it is about */
    bool replaced;   /* pgmesh.conf has an earlier copy in their place */
};

/* What is known of the contents of our WAL (pg_wal_trust.h, pg_upstream.h). */
struct pg_content {
    bool examined;           /* the stopped directory, since a server last ran on it */
    uint32_t wrote_timeline; /* on which the directory was a primary when it stopped; 0: it was none */

    /* the last comparison with the primary */
    uint64_t term;
    dir_id dir;
    member_id source;
    bool may_stream;
    instant due, failing_since;
    int took_ms;
};

/* The cluster-wide parameters on this host (pg_parameters.h). */
struct pg_parameters {
    _Atomic bool news, trying; /* `asked` was not tried yet, or is being tried */
    _Atomic bool late;         /* the sample does not say yet what came of it */
    /* under the hand's lock */
    struct parameters asked, taken;
    uint32_t tried;             /* digest of the set of which `taken` came */
    int64_t told_us;            /* wall clock: when PostgreSQL was last told to read them */
    instant tried_at;           /* never: in this start not yet */
    bool refused;               /* some of them; tried again, for what was missing may be there by then */
    struct parameter_results apart;
    /* the worker's alone */
    struct parameters proven, started; /* `started`: those of the last start, */
    bool has_proven, starts;           /* which has not answered yet */
    bool goes_back;                    /* it was made with `proven` */
    bool unwritten;                    /* pgmesh.conf could not be written, so it is tried again */
};

/* The worker's loop (pg_act.h). */
struct pg_act_state {
    instant retry_at, crashed_at, review_at;
    int failures;
    int reached_state; /* in which the goal was reached */
    enum pg_goal_kind failed_goal; /* whose failure the sample's detail still explains, or GOAL_NONE */
};

/* What others have done to our own server (pg_server_watch.h). */
struct pg_own_watch {
    pid_t stopping;            /* the postmaster whose shutdown we are completing, or 0 */
    char text[PG_DETAIL_SIZE]; /* the last description */
    uint64_t bytes;            /* for pg_stop_sees_work() */
    instant looked, worked;    /* when that was last asked, and when it last saw work */
    bool lacks_wal, is_backup; /* as in struct pg_sight */
    bool is_unmarked;          /* standby.signal could not be created, and that was logged. */
};

/* A server on our data directory that pgmesh has not started (pg_server_watch.h). */
struct pg_foreign_watch {
    _Atomic pid_t spared;     /* its postmaster, if that is left running */
    const char *_Atomic text; /* its description, or NULL */
    _Atomic bool has_news;
    _Atomic bool has_run; /* It may have changed the data. */

    /* the worker's own */
    pid_t reported; /* the postmaster that the sample describes, or 0 */

    /* the watching thread's own */
    pid_t pid;
    enum pg_sight_step step;
    enum pg_sight_status status;
    enum pg_sight_owner owner;
    bool is_in_production;
    uint64_t goal_seq;
    instant read_at;
};

/* The version of bin_dir/postgres, which holds while it is the same file (pg_version.h). */
struct pg_version_cache {
    int major; /* 0: unknown */
    uint64_t inode;
    int64_t made; /* when the file was changed, in seconds */
};

/* The repair of pgmesh's roles (pg_access.h). */
struct pg_roles_state {
    uint64_t term;     /* in which they were last repaired */
    instant repair_at; /* A mere suspicion causes no repair before this time. */
    instant check_at;  /* when their attributes are read next */
    bool told;         /* A failed repair has been logged. */
    unsigned standbys; /* how many streamed at the last check */
    unsigned edited;   /* the roles whose password in pg.pass has changed, and is yet to be set (pg_passwords.h) */
    bool is_locked_out; /* A role could not log in at the last check that was answered. */
    bool lacks_history; /* Somebody has replaced the comment on a role. */
    bool has_outdated; /* pg.pass has a password that was replaced earlier. */
};

/* A standby's connection to its upstream (pg_upstream.h). */
struct pg_upstream_state {
    instant knocked; /* when it last streamed, or the upstream was last asked why it does not */
    bool refuses;    /* The sample's detail says why it does not stream. */
    instant way_at;  /* when the upstream's networks may be tried again */
};

/* What the worker remembers between attempts to stop a standby from receiving WAL, and to find its end (pg_seal.h). */
struct pg_seal_state {
    /* These five describe the running server. */
    bool started_sealed;  /* The server has had no primary_conninfo or restore_command since its start. */
    bool sessionless;     /* The last attempt got no SQL session, and read the files instead. */
    instant silent_since; /* when queries began to fail, or "never" if the last succeeded */
    bool left_timeline;   /* Copied WAL has taken it off the timeline on which it last received WAL. */
    lsn_t stuck_at;       /* the position that replay was found unable to pass, or 0 */

    /* The remaining fields survive a restart of PostgreSQL, which forgets how much WAL it had received. */
    bool restarted; /* The server was stopped in order to seal it, and has not followed a primary since. */
    dir_id dir;
    uint32_t timeline;
    lsn_t received;

    uint64_t fetched_for; /* the goal for which WAL was last fetched from another member */
    instant fetched_at;
    instant archive_at; /* when the archive may be tried again, after it has supplied nothing */
};

/* A delayed standby (pg_delayed.h). */
struct pg_delayed_state {
    uint64_t joined_term; /* in which its WAL was found to lead to the primary's */
    uint64_t held_term;   /* in which the primary was told to keep WAL for it */
    instant looked;       /* when these two were last checked */
    bool pause_again;     /* Replay was paused before the server was restarted. */
};

/* Replication slots (pg_slots.h, pg_slots_named.h). */
struct pg_slots_state {
    uint32_t holding[2]; /* the members whose slots held VACUUM back at the last two checks */
    instant named_at;    /* when the named slots were last maintained */
};

/* A primary that does not admit applications yet (pg_admission.h). */
struct pg_admission_state {
    lsn_t until;      /* under the hand's lock: how far standbys must have flushed; 0: not known yet */
    instant retry_at; /* the worker's own: when to try again after a failure to admit them */
};

/* Logins that may be waiting for a lock on a catalog (pg_lock_wait.h). */
struct pg_lock_wait_state {
    _Atomic unsigned late; /* the kinds of sessions whose last login timed out */
    instant seen;          /* when the probe last saw such a wait; never: it saw none */
};

/* What the probe has seen for the scrub (pg_scrub.h). */
struct pg_scrub_view {
    bool is_known, lacks_checksums, is_copied; /* `is_known` is false until the running server has answered. */
    int64_t failed;                            /* the time of PostgreSQL's last checksum failure, or 0 */
};

struct hand {
    /* ---- Set before the threads start, and constant from then on, except that members are added to `setup`. */
    struct hand_setup setup;
    const struct config *config;
    unsigned uid, gid; /* of `user` */
    int n_groups;
    unsigned groups[HAND_GROUPS];
    char home[HAND_HOME_SIZE]; /* of `user` */
    bool drop; /* we are root: children become `user` */
    const char *version_dir; /* a mere check asks the programs of this directory's version; NULL: of our data directory's */
    int wake;               /* eventfd for the worker; -1: a mere check, which has no goals */
    int end;                /* eventfd, never read: readable once the agent ends, or nobody waits for the check */
    int nudge[HAND_NUDGES]; /* eventfds: look again now */

    /* ---- Only the thread that opens and closes the hand uses these. */
    pthread_t threads[HAND_THREADS];
    int n_threads;
    struct pg_sender *sender; /* NULL until a witness keeps WAL (pg_sender.h) */

    /* ---- Only the sender's thread uses this. */
    char sender_name[PG_APPLICATION_SIZE];

    /* ---- The event loop writes these with the lock held, and may read them without it.  Other threads read them with it. */
    struct sender_order sender_order;
    struct pg_witness witness;

    /* ---- Atomic: any thread uses these without the lock. */
    _Atomic bool interrupt; /* the goal under way is no longer wanted */
    _Atomic bool closing;
    _Atomic bool members_news; /* pg_hba lacks the newest members */
    _Atomic bool reload;       /* PostgreSQL is to be told to look around (SIGHUP) */
    _Atomic bool conf_news;    /* pgmesh.conf is to be written anew before that */
    _Atomic uint32_t archive_timeline; /* the highest that was ever found in the archive; no promotion may take its number */
    _Atomic bool conf_refused; /* PostgreSQL would not start with its configuration */
    _Atomic bool certificate_refused; /* The other servers would reject the certificate that is in the files now. */
    _Atomic uint64_t tls_files;       /* 0 at first, and changes whenever PostgreSQL's TLS files do */
    _Atomic uint32_t cancels_taken; /* the sample's cancelled_waits that the core has last dealt with */
    _Atomic uint32_t slots_hold_vacuum; /* bit i: the slot of setup.members[i] has held VACUUM back for a while, in its absence */
    _Atomic bool refused_news; /* PostgreSQL refused what our roles may do: they want to be put right */
    _Atomic bool socket_gone;  /* PostgreSQL's socket is not to be had: we ask over TCP */
    _Atomic pid_t postmaster;  /* 0: none; the worker sets it, others read it to know our server from a stranger's */
    _Atomic pid_t seen_promoted; /* The postmaster that was found promoted outside pgmesh, or 0 (pg_by_hand.h). */
    _Atomic int64_t log_from;  /* where that server's part of our log begins */
    _Atomic bool closed;       /* pg_hba admits no application (pg_admission.h) */
    _Atomic bool has_scrub_turn;

    /* ---- Only the worker uses these, apart from their atomic members. */
    int postmaster_fd;           /* pidfd */
    uint32_t segment_bytes;      /* of the data directory's WAL; 0: not known */
    int pid_file;                /* A primary's postmaster.pid, or -1 (pg_exit.h). */
    bool started_primary;        /* without standby.signal */
    char preload[640];         /* an option for the next start alone (pg_commit_library.h); "": none */
    void *control, *walsender; /* kept connections (PGconn): SQL, and the replication protocol */
    instant upkeep_at, checkpointed, sealed_at;
    instant stop_slow; /* when a stop that takes long was last looked at; never: not yet */
    bool ended;             /* a server that we ran has ended */
    bool barred;            /* ... and its directory was marked as a standby's since then */
    int stillborn;          /* how many servers in a row ended before they answered */
    bool start_failed;      /* the last one did, whatever was ordered since */
    bool members_unwritten; /* pg_hba could not be written for new members, so it is tried again */
    bool is_record_unsaved; /* hand.record could not be written, so it is tried again */
    bool reached;           /* the goal was reached */
    uint64_t promote_asked; /* goal term for which pg_promote was called */
    instant adopted_at;  /* when the server that we take over was told to stop; never: none was */
    struct pg_act_state act;
    struct pg_content content;
    struct pg_delayed_state delayed;
    struct pg_files files;
    struct pg_patience patience; /* with copies that failed */
    struct pg_roles_state roles;
    struct pg_seal_state seal;
    struct pg_slots_state slots;
    struct pg_stall stall;
    struct pg_upstream_state upstream;
    struct pg_own_watch watch;

    /* ---- The worker writes these with the lock held, and may read them without it.  Other threads read them with it. */
    struct pg_goal goal;         /* being worked on */
    struct pg_config_state conf; /* as last written */
    bool conf_known;
    dir_id dir_done;           /* the last clone or rewind that was completed, from disk */
    struct pg_data_id data_id; /* of the data directory that the sample describes */
    instant phase_since;

    /* ---- The structs of these modules say which of their members need the lock. */
    struct pg_parameters parameters;
    struct pg_drift_watch drift;
    struct pg_admission_state admission;
    struct pg_foreign_watch foreign;

    /* ---- Every thread holds the lock to use these, apart from their atomic members. */
    pthread_mutex_t lock;
    struct pg_goal wanted;
    bool has_wanted;
    struct pg_sync_order order;
    bool has_order;
    bool stop;
    bool shut_down; /* the order of hand_stop() is done */
    struct pg_sample sample;
    instant forbidden; /* until then a refused promotion bars this database, so that another one gets its turn */
    instant receiver_heard; /* when its last message was seen to change */
    bool receiver_known;
    instant standbys_read;
    bool writer_ok, fresh_ok;
    instant answered; /* the writer, last; or since when it could */
    instant awake;     /* when this process was last seen to run; never: no thread keeps track of that */
    int64_t paused_ms; /* for how long it has stood still in all, as on a paused host */
    struct pg_halt halt;
    unsigned refused; /* bits of those probes whose questions PostgreSQL refuses: it lives, and more is not known */
    struct hand_told told;
    struct pg_version_cache version;
    struct pg_lock_wait_state lock_wait;
    struct pg_scrub_view scrub;
};

/* ---- samples: change fields of h->sample between these two; the second posts */
void hand_edit(struct hand *h);
void hand_post(struct hand *h);
/* Notes that this process runs, and adds the time for which it did not to h->paused_ms.  One thread calls this at least
 * four times a second, with the lock held. */
void hand_note_awake(struct hand *h);
/* Returns a number that changes whenever the guard freezes or thaws PostgreSQL, and after a pause of this process.  A
 * measurement during which it changed says nothing about PostgreSQL.  The caller does not hold the lock. */
uint32_t hand_read_epoch(struct hand *h);
/* Stores the result of a test: of the findings in `tested` (policy/finding.h), exactly those in `found` are present.
 * A test that was impossible must not call this.  Returns whether anything has changed.  The caller holds the lock. */
bool hand_note_findings(struct hand *h, uint64_t tested, uint64_t found);
/* Likewise for one finding, and posts a change.  Any thread may call this, without the lock. */
bool hand_set_finding(struct hand *h, uint64_t finding, bool found);
/* Phase, and all that goes with leaving the old one. */
void hand_phase(struct hand *h, enum pg_phase phase);
/* Progress with a text for people ("" keeps the last). */
void hand_progress(struct hand *h, enum pg_progress progress, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
bool hand_has_finding(struct hand *h, uint64_t finding);
/* Returns a copy of the sample, for a thread that does not hold the lock. */
struct pg_sample hand_sample(struct hand *h);
enum pg_phase hand_phase_now(struct hand *h);

/* Reports a failure of the goal under way. */
enum pg_outcome hand_fail(struct hand *h, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Likewise, for a cause that a clone would not cure, such as a busy port or a full disk. */
enum pg_outcome hand_fail_on_host(struct hand *h, const char *why);
/* At the point of use: is the order still in time and does the guard hold a deadline of its term?
 * OUTCOME_AGAIN: yes. */
enum pg_outcome hand_in_time(struct hand *h);

/* Waits for `fd` (-1: none), a new goal, or the time; true unless interrupted.  For the worker only. */
bool hand_wait(struct hand *h, int fd, short events, int timeout_ms);

/* Is the agent about to end, or told to stop?  What a trial says from then on means nothing.  From any thread. */
bool hand_ends(const struct hand *h);

const struct hand_member *hand_member(const struct hand *h, member_id id);
/* DIR/NAME into out; false when it does not fit. */
bool hand_path(char out[static FILE_PATH_SIZE], const char *dir, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
int64_t hand_ms_since(instant t);

/* Files are opened and made by this thread as PostgreSQL's user, or as ourselves again.  Whatever lies in a folder of that user is
 * then no danger to a root's agent. */
void hand_files_as_postgres(const struct hand *h, bool on);

/* Ends an edit, and posts the sample only if it has changed. */
static inline void hand_post_if(struct hand *h, bool has_changed)
{
    if (has_changed)
        hand_post(h);
    else
        pthread_mutex_unlock(&h->lock);
}

/* A path as a value.  It has room for any configured directory, followed by a name as long. */
struct hand_file {
    char path[2 * FILE_PATH_SIZE];
};

__attribute__((format(printf, 2, 3))) static inline struct hand_file hand_data_file(const struct hand *h, const char *fmt, ...)
{
    struct hand_file file;
    int n = snprintf(file.path, sizeof file.path, "%s/", h->config->data_dir);
    va_list args;
    va_start(args, fmt);
    vsnprintf(file.path + n, sizeof file.path - (size_t)n, fmt, args);
    va_end(args);
    return file;
}

static inline struct hand_file hand_state_file(const struct hand *h, const char *name)
{
    struct hand_file file;
    snprintf(file.path, sizeof file.path, "%s/%s", h->config->state_dir, name);
    return file;
}

/* The directory whose version PostgreSQL's programs have. */
static inline const char *hand_version_dir(const struct hand *h)
{
    return h->version_dir ? h->version_dir : h->config->data_dir;
}

#endif
