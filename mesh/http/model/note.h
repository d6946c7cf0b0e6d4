/* note.h: what is worth telling others of, and in which words; pure.
 *
 * Looked for once a second, by comparing with the look before.  What may be over within a failover's second (no primary
 * serves) must have lasted for NOTE_LOOKS looks, and is taken back when it is over.  Every pgmesh-http that has webhooks
 * says the same: the key of a note is the same on all of them, so a receiver can tell. */
#ifndef PGMESH_MESH_HTTP_MODEL_NOTE_H
#define PGMESH_MESH_HTTP_MODEL_NOTE_H

#include "mesh/io/client/view.h"

enum { NOTE_LOOKS = 3, NOTE_SILENT_LOOKS = 60, NOTES_MAX = 8, NOTE_TEXT_SIZE = 400, NOTE_KEY_SIZE = 160 };

enum note_kind {
    NOTE_PRIMARY_CHANGED, /* another primary, or the same in another term */
    NOTE_PRIMARY_DOWN,    /* nobody serves */
    NOTE_QUORUM_LOST,     /* too few voters are heard here */
    NOTE_NO_TAKEOVER,     /* a primary serves; if it died now, nobody would take over */
    NOTE_PAUSED,
    NOTE_EVENT, /* of the member's journal, under its own name */
    NOTE_KINDS
};
const char *note_kind_name(enum note_kind kind);

struct note {
    enum note_kind kind;
    bool over;            /* what was told of before is so no longer */
    bool settles;         /* for receivers that keep incidents only */
    bool planned;         /* somebody ordered it: nobody needs to be called */
    const char *severity; /* "info", "warning", "critical" */
    char key[NOTE_KEY_SIZE];        /* the same for the beginning and the end of one thing, on every member */
    char text[NOTE_TEXT_SIZE];
    int64_t at_us; /* wall clock */
    uint64_t term;
};

struct note_watch {
    bool known; /* there was a look before */
    uint64_t term;
    char primary[NAME_SIZE];
    int looks[NOTE_KINDS]; /* for how many in a row it has been so */
    bool told[NOTE_KINDS];
    bool inherited[NOTE_KINDS]; /* It held at our start, so the program before us may have reported it. */
    int recent; /* looks for which the last change of the primary is still recent */
    struct note empty; /* "+sync-empty": it is over within the second of a planned switchover */
    enum { EMPTY_NOT, EMPTY_WAITS, EMPTY_TOLD } empty_is;
    int empty_looks, silent_looks;
};
/* What this look brings, at most NOTES_MAX; the first one only remembers. */
int note_look(struct note_watch *w, const struct view *v, int64_t wall_us, struct note out[static NOTES_MAX]);
/* After a start: the ends of what does not hold now.  The program that ran before may have told of a beginning; only receivers
 * that keep incidents want to know, and a note says so by `settles`. */
int note_settle(const struct view *v, int64_t wall_us, struct note out[static NOTES_MAX]);
/* An event of the journal; false: not one that others should be told of. */
bool note_event(const struct json_t *event, const char *cluster, const char *member, struct note *out);

/* Of notes of events: false for one that is told of only if it lasts. */
bool note_is_due(struct note_watch *w, const struct note *event);
/* At each look: such a one that has lasted for NOTE_LOOKS looks, or its end. */
bool note_lasts(struct note_watch *w, const struct view *v, int64_t wall_us, struct note *out);
/* To be called first at each look.  Reports that our own member has stopped answering, or answers again.  Nothing else
 * is reported while all members are down. */
bool note_silence(struct note_watch *w, bool is_silent, const char *cluster, const char *member, int64_t wall_us, struct note *out);
/* Was that term's change of the primary ordered?  By the events of the member's journal. */
bool note_is_planned(const struct json_t *events, uint64_t term);

enum note_format { NOTE_JSON, NOTE_SLACK, NOTE_PAGERDUTY };
/* The body that is posted, to be freed; NULL: no memory, or nothing to be said in this format. */
char *note_body(enum note_format format, const struct note *n, const char *cluster, const char *member,
                const char *routing_key);

#endif
