/* doctor.h: what "pgmesh doctor" finds, gathered from what a member says (doctor.c) and from its own host
 * (doctor_host.c). */
#ifndef PGMESH_MESH_CLI_DOCTOR_DOCTOR_H
#define PGMESH_MESH_CLI_DOCTOR_DOCTOR_H

#include "mesh/cli/common/client.h"
#include "mesh/cli/common/show.h"
#include "mesh/io/config/config.h"

enum finding { FINDING_GOOD, FINDING_NOTE, FINDING_WARN, FINDING_BAD };

struct doctor {
    struct inspect *x;
    struct client client;
    json_t *checks; /* {"area", "level", "fact", "hint"} */
    int counts[4];  /* by level */
    bool host;      /* `config` is that of a member on this host */
    bool is_pod;    /* This command, or the member that it has asked, runs in Kubernetes. */
    struct config config;
    json_t *status; /* NULL: no member answers; else `view` points into it */
    struct view view;
};

/* How each `enum finding` is shown. */
struct doctor_level {
    const char *name, *mark;
    enum tone tone;
};
extern const struct doctor_level doctor_levels[];

/* `hint` may be NULL. */
void doctor_say(struct doctor *d, const char *area, enum finding level, const char *fact, const char *hint);

/* Each needs a member that has answered. */
void doctor_roster(struct doctor *d);
void doctor_tls(struct doctor *d);
void doctor_commit_library(struct doctor *d);
void doctor_witness_log(struct doctor *d);

/* Needs d->config, which may also be that of an application host. */
void doctor_check_pgbouncer(struct doctor *d);

/* Each takes for granted that d->host. */
void doctor_files(struct doctor *d);
void doctor_disks(struct doctor *d);
void doctor_kept(struct doctor *d);
void doctor_list_kept_wal(struct doctor *d);
void doctor_debian(struct doctor *d);
void doctor_check_starters(struct doctor *d);
void doctor_postgres(struct doctor *d);
/* The judgement alone: `answer` is what PostgreSQL said, {"settings": {...}, "overrides": [...]}. */
void doctor_settings(struct doctor *d, const json_t *answer);
/* Returns the memory that the server can count on, or 0 if that is unknown. */
long long doctor_find_memory(const struct doctor *d);
void doctor_check_buffers(struct doctor *d, const json_t *answer);
void doctor_check_slot_time(struct doctor *d, const json_t *answer);
void doctor_sessions(struct doctor *d, const json_t *answer); /* of "sessions" */

#endif
