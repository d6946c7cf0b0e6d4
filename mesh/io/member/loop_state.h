/* loop_state.h: what loop.c (waiting) and station.c (one cluster at work) share. */
#ifndef PGMESH_MESH_IO_MEMBER_LOOP_STATE_H
#define PGMESH_MESH_IO_MEMBER_LOOP_STATE_H

#include "mesh/io/cluster/roster_agreed.h"
#include "mesh/io/lists/list_exchange.h"
#include "mesh/io/system/disk_health.h"
#include "mesh/io/system/disk_tester.h"
#include "mesh/io/transport/roster_parts.h"
#include "mesh/io/member/station_backup.h"
#include "mesh/io/member/station_history.h"
#include "mesh/io/util/timer_heap.h"
#include "mesh/io/system/control.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/workers.h"
#include "mesh/io/storage/effect_queue.h"
#include "mesh/io/storage/errands.h"
#include "mesh/io/join/invites.h"
#include "mesh/io/storage/journal.h"
#include "mesh/io/member/loop.h"
#include "mesh/io/storage/voter_history.h"
#include "mesh/io/storage/store.h"
#include "mesh/io/transport/transport.h"

#include <pthread.h>
#include <stdatomic.h>

/* An operator's command whose answers a control client waits for. */
struct awaited {
    uint64_t id;
    control_client client; /* 0: free */
};

/* A question whose answer is in files. */
struct question {
    struct json_t *request; /* NULL: free */
    control_client client;
    member_id asker;      /* another member, in place of a client; or MEMBER_NONE */
    uint64_t after_batch; /* It waits until so many batches of the journal are written, */
    instant latest;       /* but no longer than this. */
};

/* The questions of other members have the last places, so that they never displace a client's. */
enum { QUESTIONS_MAX = CONTROL_CLIENTS_MAX + INQUIRIES_MAX };

struct station_past {
    struct job write, flush, read;
    struct journal_batch batch;  /* what `write` writes */
    uint64_t n_taken, n_written; /* batches */
    struct reader *counter;      /* with which `write` counts the terms of journal.2; NULL: it does not */
    struct reader *reader;       /* of `read` */
    instant unflushed_since;     /* never: all that was written is flushed, or is being flushed */
    struct question questions[QUESTIONS_MAX];
    int next_question;
};

/* A relay for application hosts that waits until this member knows more than it has told (station_follow.c). */
enum { FOLLOWERS_MAX = 4 };
struct follower {
    control_client client; /* 0: free */
    uint64_t after;        /* digest of what it was told; 0: nothing */
    instant until;         /* answered then in any case */
    struct ballot ballot;  /* of the newest record that it has */
    bool has_roster;
    uint64_t roster; /* digest of the one that it has */
};

struct station_disk {
    /* The clusters of a witness whose directories share a device all use the tester of the first. */
    struct disk_tester tester;
    struct station_disk *asker; /* whose test that tester ran last */
    dev_t device;

    int error;              /* of our last test */
    uint64_t stores_before; /* the number of the vote file's last write before the tests began to fail */
    instant requested;      /* never: there has been no test */
    struct disk_health health;
};

struct station_keep_wal {
    struct job write;
    uint32_t wanted_mb; /* 0: no log is wanted */
    uint32_t stored_mb; /* what the file has, or `write` is putting there */
};

/* One cluster's member at work.
 *   running      everything below is open, the core takes events
 *   closing      not running, but the workers still use its files
 *   not running  everything is closed; `end` says why; with several clusters the loop's agenda has when it starts anew */
struct station {
    struct loop *loop;
    struct folder *folder;
    struct loop_hand hand;
    bool running, is_closing;
    enum loop_end end;

    struct store store; /* After the start, only `write` uses this and `steps`. */
    struct problem store_problem; /* Why the vote file could not be loaded.  It is logged once that is known to be a loss. */
    struct steps steps;
    struct step_cache step_cache;
    uint64_t worst_save_us;
    char *cluster_text; /* the cluster file, for relays; NULL: it could not be read */
    struct journal journal;
    struct transport *transport;
    struct control *control;
    struct core *core;
    bool writes_later;             /* the start is over */
    struct job write;
    struct queued_effect *writing; /* what `write` writes; NULL: nothing, and then no effect waits */
    bool is_written;               /* its result */
    struct problem write_problem;
    bool is_converting;             /* `write` converts the vote file, and `writing` waits for that */
    instant steady_at, unsteady_at; /* when the primary last seemed likely to stay, and to change */
    struct effect_queue waiting;
    bool asked;                 /* in this turn the control socket's did */
    bool called;                /* it is in the loop's list of this turn */
    bool more;                  /* packets may be waiting: the loop must not sleep */
    instant tend, control_wake; /* when transport_tend() and control_serve() want to be called again */
    struct awaited awaited[CONTROL_CLIENTS_MAX];
    struct station_past past;
    struct inquiry inquiries[INQUIRIES_MAX];
    struct station_disk state_disk, log_disk;
    struct station_keep_wal keep_wal;
    control_client recoverer; /* gets the survey when the recovered state is on disk; 0: nobody */
    struct follower followers[FOLLOWERS_MAX];
    struct query_server *queries;
    struct json_t *kept;   /* what pgmesh-http counted, for the next one; NULL: nothing */
    uint64_t refused_logged;
    instant refused_at;

    uint8_t *
        told; /* a roster that another member sent, kept until a worker can store it; NULL: none */
    size_t told_len;
    struct roster_parts parts;
    struct roster_agreed agreed;
    struct errands errands;
    struct list_exchange rules;
    const struct certificate
        *reformed;             /* while a line "reform" is taken: the record that belongs to it; else NULL */
    instant roster_refused_at; /* when a wrong line was last told of */
    instant persons_at;        /* when the validity of persons' keys is looked at next */

    struct station_backups backups[BACKUP_KINDS];

    struct stored_risks risks; /* what the core last asked to have stored */
    bool risks_unsaved;        /* that has failed, and is tried again at risks_retry_at */
    instant risks_retry_at;

    struct invites invites;
    instant invites_at;     /* when they are looked at next */
    instant invite_told_at; /* when a token that was shown twice was last told of */

    instant names_at;      /* when the host names were last looked after */
    uint64_t names_roster; /* digest of the roster whose names the address book has */

    instant hosts_until;    /* the relay's sums count until then; never: there are none */
    struct step_search search; /* EFFECT_STEP_FIND, until the step that asked is over; `to` MEMBER_NONE: none did */

    bool key_due;           /* the rotation of our key may go a step further, see mesh/core/consensus/roster.c */
    uint64_t key_round;     /* highest ballot round seen */
    uint64_t key_roster;    /* the digest of the roster that every voter knew then */
    instant key_refused_at; /* when it was last told that it cannot */

    bool posted; /* under loop->lock, as is: */
    struct pg_sample sample;
};

enum { ENTROPY_KEPT = 128 };
struct loop {
    int n;
    int epoll; /* all descriptors: what a turn costs does not grow with the clusters that are quiet */
    struct transport_hub *hub;
    bool hub_more;
    struct effects *effects; /* of the running step, whichever cluster's */
    struct workers *writers; /* for the files that effects wait for */
    struct workers *chores;  /* for all other files */
    int n_entropy;           /* randomness for so many steps is left */
    uint64_t entropy[ENTROPY_KEPT];
    struct station *stations;
    struct agenda agenda; /* when something is due: what station_wake() returned last; or a new start */
    int n_called, *called; /* those that this turn is for: what it costs does not grow with the others */
    int left;              /* so many run, or will be tried again */
    enum loop_end end;     /* why the last one stopped that will not */
    pthread_mutex_t lock;
    int wake_fd;
    atomic_bool stop, reloads;
    atomic_bool departing, may_depart; /* loop_depart() was called; the core has nothing more to wait for */
    atomic_bool reload_refused;
    /* own lateness: the worst of this window and of the one before */
    uint64_t late_us, late_before_us;
    instant window;
    int64_t notify_ms; /* systemd's watchdog, 0 without one */
    instant notified;
};

/* Opens everything and starts the core; its first effects are performed. */
bool station_start(struct station *s, struct problem *err);
/* Leaves it closing. */
void station_stop(struct station *s);
/* Closes the files of a station that is closing, unless the workers still have work on them.  Returns whether it did. */
bool station_close_files(struct station *s);
/* Goes on after the write that effects wait for, if it has ended. */
void station_resume(struct station *s);
/* Takes the results of the other jobs, and starts new ones.  This ends each turn, also of a station that does not run. */
void station_tend_files(struct station *s, instant now);
bool station_is_busy(const struct station *s);
/* Everything that waits: packets (a bounded number: `more`), then the sample. */
void station_drain(struct station *s);
/* Deadlines: the core's, the links'. */
void station_tick(struct station *s, instant now);
/* The next instant at which something is due. */
instant station_wake(const struct station *s);
/* One event into the core, and its effects.  Follow-up work waits for the next step. */
void station_take_event(struct station *s, struct event *e);
/* Reads the roster's line for our own relay.  Returns false if there is none. */
struct relay_line;
bool station_read_relay(const struct station *s, struct relay_line *out);
/* True once in so many milliseconds, and then *last is `now`. */
bool station_is_due(instant *last, int64_t every_ms, instant now);
/* Writes an event to the log and to the journal. */
void station_report(struct station *s, enum log_level level, uint64_t term, const char *name, const char *format, ...)
    __attribute__((format(printf, 5, 6)));
/* For the log, of what others can make happen as often as they like: true once a minute, and then *told is `now`. */
bool station_may_tell(instant *told, instant now);

/* ---- station_effects.c ---- */
/* Performs the loop's effects, or queues those that have to wait for a write. */
void station_perform(struct station *s);
/* If the write has ended, performs the effects that waited for it.  Returns true, with *stored, if it was a STORE and
 * the station still runs. */
bool station_finish_write(struct station *s, struct vote_summary *stored);
/* Tells the hand that the sample is taken, as soon as all effects so far are performed. */
void station_confirm_sample(struct station *s, const struct pg_sample *sample);
/* Converts the vote file to the format that suits station_expects_election(), unless a write is under way. */
void station_tend_store(struct station *s, instant now);
/* Tries again to store the risks to commits, if that has failed. */
void station_tend_risks(struct station *s, instant now);

/* station_election.c */
void station_watch_primary(struct station *s, instant now);
/* Tells whether a change of primary seems near, is under way or has just ended. */
bool station_expects_election(const struct station *s, instant now);

/* ---- station_roster.c ---- */
struct json_t;
void station_peer(struct transport_peer *p, const struct cluster_member *m);
/* `text` is room for the roster, to which the news then point. */
void station_news(const struct station *s, struct roster_news *news, char text[static ROSTER_MAX]);
/* Tells the links, the log, the core and the hand that the folder has a new roster. */
void station_announce_roster(struct station *s, const struct roster *former);
/* Checks that every member can read these lines, and that their signers' keys are valid now. */
bool station_admit_lines(const struct station *s, const char *lines, struct problem *err);
/* Persons whose keys have become or ceased to be valid. */
void station_tend_persons(struct station *s, instant now);
/* Gives the core the folder's roster. */
void station_tell_roster(struct station *s);
/* The answer to {"command":"roster"}.  A line and "key_history" in the request are not looked at. */
struct json_t *station_roster_answer(struct station *s, const struct json_t *request);

/* ---- station_key.c ---- */
/* EFFECT_KEY */
void station_key_turn(struct station *s);
/* {"command":"key"} */
extern const struct errand_kind STATION_MAKE_KEY;

/* ---- station_change.c ---- */
/* {"command":"roster"} with "line" or "key_history", and {"command":"recover"} with "line". */
extern const struct errand_kind STATION_CHANGE_ROSTER, STATION_RECOVER;
/* Stores the roster in `told`. */
extern const struct errand_kind STATION_STORE_TOLD;
/* The three steps of an errand that adds lines, which have no heading, to the roster.  The last returns whether the lines
 * are stored and the station still runs. */
bool station_begin_change(struct errand *e, const char *lines, const char *source);
void station_store_change(struct errand *e);
bool station_adopt_change(struct errand *e);

/* ---- station_hosts.c ---- */
/* Sums that the relay has not told for a while are forgotten. */
void station_tend_hosts(struct station *s, instant now);
/* The answers to {"command":"relay"} and {"command":"hosts"}.  The first is NULL if an errand answers. */
struct json_t *station_relay_answer(struct station *s, control_client client, const struct json_t *request);
struct json_t *station_hosts_answer(struct station *s, const struct json_t *request, instant now);

/* ---- station_names.c ---- */
/* Gives the links the addresses that worked last. */
void station_names_start(struct station *s);
void station_tend_names(struct station *s, instant now);

/* ---- station_past.c ---- */
struct status_view;
struct status_view station_view(const struct station *s, instant now);
void station_past_ask(struct station *s, control_client client, const struct json_t *request, instant now);
/* Takes the reference to `request`, which may be NULL. */
void station_past_ask_for_member(struct station *s, member_id asker, struct json_t *request, instant now);
void station_tend_past(struct station *s, instant now);
instant station_past_wake(const struct station *s);
bool station_past_is_busy(const struct station *s);

/* ---- station_follow.c ---- */
/* {"command":"follow"} */
void station_follow_ask(struct station *s, control_client client, const struct json_t *request, instant now);
/* Answers those who know less than we do by now. */
void station_follow_go(struct station *s, instant now);

struct hosts_news;
void station_fill_news(const struct station *s, struct ballot above, struct hosts_news *news);

/* ---- station_query.c ---- */
/* Returns the number of sockets to watch.  One that cannot be opened is logged, and the member runs without it. */
int station_open_queries(struct station *s, int sockets[static ADDRESSES_MAX]);
void station_answer_queries(struct station *s, instant now);
void station_close_queries(struct station *s);

/* ---- station_invite.c ---- */
void station_invites_start(struct station *s);
/* Invitations that have ended. */
void station_tend_invites(struct station *s, instant now);
/* The answer to {"command":"invite"}, or NULL if an errand answers. */
struct json_t *station_invite_answer(struct station *s, control_client client, const struct json_t *request);

/* ---- station_disks.c ---- */
/* Forgets the results of an earlier start.  The state directory must be open. */
void station_start_disks(struct station *s);
/* Collects the tests that have ended.  If the station runs, starts those that are due, and informs the core. */
void station_tend_disks(struct station *s, instant now);

/* ---- station_keep_wal.c ---- */
/* Reads the files, and must precede the start of the core.  `mark` is that of the station's jobs. */
void station_start_keep_wal(struct station *s, int mark);
void station_tend_keep_wal(struct station *s);

/* ---- station_settings.c ---- */
/* Returns the object "settings" of the answer to "roster":
 *
 *   version    the parameters_version() of this member's roster
 *   next       the version that a command would claim here
 *   reachable  whether this member hears a quorum of the voters
 *   current    whether such a quorum has shown exactly this roster, within the request's "within_ms"
 *   overruled  added by the caller if the request's lines were left out, because its "if_version" was out of date or the quorum was lost */
struct json_t *station_settings_describe(const struct core *c, const struct folder *f, const struct json_t *request);
bool station_settings_is_outdated(const struct core *c, const struct roster *r, const struct json_t *request);
/* Refuses a change of settings without a quorum, which an older command would not notice. */
bool station_settings_check_quorum(const struct core *c, const char *lines, struct problem *err);
/* Refuses to unset a line that hides an older value in the list of parameters.  This reads that list from the disk. */
bool station_settings_check_unset(const struct roster *r, const char *state_dir, const char *lines,
                                  struct problem *err);

#endif
