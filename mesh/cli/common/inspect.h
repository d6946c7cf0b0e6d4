/* inspect.h: what the inspector's commands share: the table of commands, the common options, the option reader.
 *
 * A command is one row of `commands` in main.c: name, what may follow, one line, the help, its own options, a function.
 * The common options (--control, --config, --output, --timeout, --help) may stand before or after the command's name. */
#ifndef PGMESH_MESH_CLI_COMMON_INSPECT_H
#define PGMESH_MESH_CLI_COMMON_INSPECT_H

#include "mesh/cli/common/output.h"
#include "mesh/io/util/units.h"
#include "mesh/io/util/text.h"

struct inspect;
struct order;

/* One option; `value` NULL: a flag.  The table ends with a row whose name is NULL. */
struct option_row {
    const char *name, *value, *help;
};
struct command_row {
    const char *name;
    const char *synopsis; /* what follows the name */
    const char *summary;  /* one line */
    const char *help;     /* paragraphs, with an example */
    const struct option_row *options;
    int (*run)(struct inspect *x);
};

enum { ARGS_OPTIONS_MAX = 32, ARGS_WORDS_MAX = 160 };

struct inspect {
    struct output out;
    const struct command_row *command;
    const char *control;              /* --control, or NULL */
    const char *config;               /* --config, or NULL */
    const char *from;                 /* --from, or NULL: a document with answers instead of a member */
    const char *key, *key_passphrase; /* --key, --key-passphrase-file, or NULL (secret.h) */
    const char *avoided_command;      /* part of a control_command that is not to be used, or NULL */
    unsigned timeout_ms;              /* for a member's answer */
    struct order *order;              /* the one that is open, or NULL; it is closed when the command ends */
    int argc, at;
    char **argv;
    bool words_only; /* "--" was seen */
    /* What has been read so far.  `given` has the last value of each option of the command, by its row: "" for a
     * flag, and NULL if the option is absent. */
    const char *given[ARGS_OPTIONS_MAX];
    char *words[ARGS_WORDS_MAX + 1];
    int n_words;
};

/* Walks through the arguments: the row of an option of the command (and its value), or ARGS_WORD with the word in
 * *value, ARGS_END, or ARGS_STOP: the command must return *code at once (a complaint or the help was printed).
 * Common options are taken care of inside. */
enum { ARGS_END = -1, ARGS_WORD = -2, ARGS_STOP = -3 };
int args_next(struct inspect *x, const char **value, int *code);
/* Reads the options into `given`, and the other arguments into `words`.  It stops after the first word beyond
 * `max_words`, which the caller must refuse.  false: return *code. */
bool args_collect(struct inspect *x, int max_words, int *code);
/* The same, but it refuses that word itself, with `detail`, which may be NULL. */
bool args_read(struct inspect *x, int max_words, const char *detail, int *code);
/* args_read() for a command that takes no words; false: return *code. */
bool args_none(struct inspect *x, int *code);
/* Tells whether the first word is `verb`, and there are n words in all. */
bool args_match(const struct inspect *x, const char *verb, int n);
/* What --since said, as wall-clock time: a span of time up to now, or a moment.  false: return *code. */
bool args_since(struct inspect *x, const char *since, int64_t *from_us, int *code);
/* A common option ahead of the command's name; false: return *code. */
bool args_common(struct inspect *x, int *code);

/* A complaint about how the command was called, with a pointer to its help. */
int usage(struct inspect *x, const char *fact, const char *detail);

int command_status(struct inspect *x);
int command_members(struct inspect *x);
int command_links(struct inspect *x);
int command_ready(struct inspect *x);
int command_simulate(struct inspect *x);
int command_watch(struct inspect *x);
int command_restart(struct inspect *x);
int command_drill(struct inspect *x);
int command_backup(struct inspect *x);
int command_doctor(struct inspect *x);
int completion_print(struct inspect *x, const struct command_row *commands, int commands_n);
int command_where(struct inspect *x);
int command_why(struct inspect *x);
int command_why_not(struct inspect *x);
int command_history(struct inspect *x);
int command_switchover(struct inspect *x);
int command_failover(struct inspect *x);
int command_pause(struct inspect *x);
int command_resume(struct inspect *x);
int command_readmit(struct inspect *x);
int command_reinit(struct inspect *x);
int command_durability(struct inspect *x);
int command_region(struct inspect *x);
int command_member(struct inspect *x);
int command_recover(struct inspect *x);
int command_upgrade(struct inspect *x);
int command_join(struct inspect *x);
int command_root(struct inspect *x);
int command_operator(struct inspect *x);
int command_hosts(struct inspect *x);
int command_pending(struct inspect *x);
int command_approve(struct inspect *x);
int command_init(struct inspect *x);
int command_start(struct inspect *x);
int command_cutover(struct inspect *x);
int command_config(struct inspect *x);
int command_set(struct inspect *x);
int command_unset(struct inspect *x);
int command_show(struct inspect *x);
int command_hba(struct inspect *x);
extern const struct option_row options_hba[];

extern const struct option_row options_recover[], options_upgrade[], options_member[], options_common[], options_none[],
    options_failover[], options_to[], options_reason[], options_init[], options_why[], options_why_not[],
    options_status[], options_history[], options_watch[], options_drill[], options_backup[], options_where[], options_root[], options_operator[],
    options_join[], options_restart[], options_reinit[], options_hosts[], options_start[], options_cutover[];

#endif
