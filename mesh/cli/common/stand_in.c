/* stand_in.c: see stand_in.h. */
#include "mesh/cli/common/stand_in.h"

#include <string.h>
#include <time.h>

/* A temporary admin expires by itself in case this command is killed. It is extended once only RENEW_S are
 * left. */
enum { VALID_S = 900, RENEW_S = 600 };

static const int ending_signals[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};
enum { ENDING_SIGNALS = sizeof ending_signals / sizeof *ending_signals };

/* Adds, extends or revokes all of them in one change. */
static int submit(struct stand_in *s, struct order *o, bool revoke)
{
    char lines[STAND_INS_MAX * ROSTER_LINE_SIZE], line[ROSTER_LINE_SIZE];
    struct text t = {lines, sizeof lines, 0};

    for (int i = 0; i < s->n; i++) {
        struct cluster_member *m = &s->admins[i];
        if (revoke) {
            roster_sign_revocation(line, &o->cluster, m->member.id, o->roster.version + 1, s->root);
        } else {
            m->until = time(NULL) + VALID_S;
            cluster_certify(&o->cluster, m, s->root);
            roster_sign_member(line, &o->cluster, m, o->roster.version + 1, s->root);
        }
        text_put(&t, "%s%s", i == 0 ? "" : "\n", line);
    }

    int code = client_roster_add(&o->client, lines);
    if (code == EXIT_OK)
        code = client_roster(&o->client, &o->roster, &o->cluster);
    json_auto_t *answer = NULL;
    if (code == EXIT_OK)
        code = client_roster_await(&o->client, &answer);
    return code;
}

static void make_admin(struct stand_in *s, const struct cluster *c)
{
    struct member *m = &s->admins[s->n].member;
    keys_generate(&s->keys[s->n], NULL);
    m->id = (member_id)(cluster_next_id(c) + s->n);
    m->role = ROLE_ADMIN;
    memcpy(m->key, s->keys[s->n].public, KEY_SIZE);
    snprintf(m->name, sizeof m->name, "root-key-%u", (unsigned)m->id);
    snprintf(m->site, sizeof m->site, "%s", c->members[0].member.site);
    s->n++;
}

int stand_in_begin(struct stand_in *s, struct order *o, const struct key *root, bool approves)
{
    sigset_t ending;
    *s = (struct stand_in){.root = root};

    /* Signals that would end the command wait until the admins are revoked again. */
    sigemptyset(&ending);
    for (int i = 0; i < ENDING_SIGNALS; i++)
        sigaddset(&ending, ending_signals[i]);
    sigprocmask(SIG_BLOCK, &ending, &s->signals_before);

    int code = client_roster(&o->client, &o->roster, &o->cluster);
    if (code != EXIT_OK)
        return code;

    while (s->n < (approves ? 2 : 1))
        make_admin(s, &o->cluster);
    o->key = s->keys[0];
    o->who = &s->admins[0];
    o->approver = approves ? &s->admins[1] : NULL;
    o->approver_key = &s->keys[1];
    return submit(s, o, false);
}

int stand_in_keep(struct stand_in *s, struct order *o)
{
    sigset_t pending;
    if (s->n == 0)
        return EXIT_OK;
    sigpending(&pending);
    for (int i = 0; i < ENDING_SIGNALS; i++)
        if (sigismember(&pending, ending_signals[i]))
            return EXIT_REFUSED;
    return s->admins[0].until - time(NULL) > RENEW_S ? EXIT_OK : submit(s, o, false);
}

int stand_in_end(struct stand_in *s, struct order *o, int code)
{
    int ended = s->n > 0 ? client_roster(&o->client, &o->roster, &o->cluster) : EXIT_OK;
    /* If the admins were refused, their numbers may belong to somebody else by now. */
    const struct cluster_member *added =
        s->n > 0 ? cluster_member(&o->cluster, s->admins[0].member.id) : NULL;
    if (ended == EXIT_OK && added != NULL && memcmp(added->member.key, s->keys[0].public, KEY_SIZE) == 0)
        ended = submit(s, o, true);

    if (ended != EXIT_OK)
        output_notice(&o->x->out,
                      text("the temporary admin %s may not be revoked; it expires within %d minutes",
                           s->admins[0].member.name, VALID_S / 60),
                      "Until then it counts toward two-person approval. See \"pgmesh operator list\".");

    o->who = o->approver = NULL;
    keys_wipe(&o->key, sizeof o->key);
    keys_wipe(s->keys, sizeof s->keys);
    s->n = 0;

    /* Unblocking delivers any signal that has waited, so the output is flushed first. */
    fflush(o->x->out.to);
    sigprocmask(SIG_SETMASK, &s->signals_before, NULL);
    return code != EXIT_OK ? code : ended;
}
