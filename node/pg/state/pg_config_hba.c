/* pg_config_hba.c: the texts of pgmesh_hba.conf and pgmesh_ident.conf; see pg_config.h. */
#include "node/pg/state/pg_config.h"

#include <string.h>

#include "node/connect/pg_tls.h"
#include "node/pg/state/hand_setup.h"

/* How our own roles are let in over the network. */
struct entry {
    const char *type, *method;
    bool logical; /* PostgreSQL's worker that copies slots logs in, too */
};

static struct entry entry_of(const struct config *c, bool logical)
{
    return (struct entry){.type = c->pg_tls == CONFIG_TLS_VERIFY ? "hostssl" : "host",
                          .method = pg_tls_by_certificate(c) ? "cert map=" PG_CONFIG_MAP : "scram-sha-256",
                          .logical = logical};
}

/* A member's lines for one of its addresses.  A host name there would make every login wait for the name server. */
static void put_member(struct text *t, const struct hand_member *m, const char *host, const struct entry *e)
{
    const char *ip;
    for (unsigned which = 0; which < 2 && (ip = hand_member_ip(m, host, which)) != NULL; which++) {
        int bits = strchr(ip, ':') ? 128 : 32;
        text_put(t, "%s replication pgmesh_replication %s/%d %s\n", e->type, ip, bits, e->method);
        text_put(t, "%s postgres,template1 pgmesh_rewind %s/%d %s\n", e->type, ip, bits, e->method);
        if (e->logical)
            text_put(t, "%s postgres pgmesh_replication %s/%d %s\n", e->type, ip, bits, e->method);
    }
}

static void put_members(struct text *t, const struct hand_member *members, size_t n, const struct entry *e)
{
    for (size_t i = 0; i < n; i++) {
        const struct hand_member *m = &members[i];
        for (unsigned k = 0; k < m->n_mesh; k++)
            put_member(t, m, m->mesh[k].host, e);
        for (unsigned way = 0; way < PG_ADDRESSES_MAX && hand_member_at(m, way)->host[0]; way++) {
            const char *host = hand_member_at(m, way)->host;
            bool listed = way > 0 && strcmp(m->pg.host, host) == 0;
            for (unsigned k = 0; k < m->n_mesh; k++)
                listed = listed || strcmp(m->mesh[k].host, host) == 0;
            if (!listed)
                put_member(t, m, host, e);
        }
    }
}

static bool names_own_role(const char *line)
{
    return strstr(line, "pgmesh_replication") || strstr(line, "pgmesh_rewind");
}

size_t pg_config_hba(char *out, size_t size, const struct config *c, const struct hand_member *members,
                     size_t n_members, const char *adopted, bool decodes)
{
    struct text t = {out, size, 0};
    struct entry e = entry_of(c, decodes);
    char tls[PG_TLS_LINE];
    pg_tls_line(tls, c);
    text_put(
        &t,
        "# Written by pgmesh before every start: what is edited here is lost.  Lines belong into node.conf, as\n"
        "# pg_hba = LINE.\n"
        "%s\n"
        "local all %s peer\n"
        "local all pgmesh peer map=pgmesh\n"
        "local replication pgmesh_replication peer map=pgmesh\n"
        "%s all pgmesh samehost %s\n" /* should the socket's file be gone */
        "%s replication pgmesh_replication samehost %s\n",
        tls, c->user, e.type, e.method, e.type, e.method);
    put_members(&t, members, n_members, &e);
    text_put(&t,
             "%s postgres,template1 pgmesh_observer all scram-sha-256\n"
             "local postgres,template1 pgmesh_observer scram-sha-256\n",
             e.type);
    for (unsigned i = 0; i < c->n_hba; i++)
        if (names_own_role(c->hba[i]))
            text_put(&t, "%s\n", c->hba[i]);
    text_put(&t, "local all pgmesh,pgmesh_replication,pgmesh_rewind,pgmesh_observer reject\n"
                 "host all pgmesh,pgmesh_replication,pgmesh_rewind,pgmesh_observer all reject\n"
                 "\n# from node.conf\n");
    for (unsigned i = 0; i < c->n_hba; i++)
        if (!names_own_role(c->hba[i]))
            text_put(&t, "%s\n", c->hba[i]);
    if (adopted)
        text_put(&t, "\n# from pg_hba_file, and the adopted directory's pg_hba.conf\n%s\n", adopted);
    return text_length(&t);
}

/* PostgreSQL reads a name that begins with a slash as a pattern, and a quote ends it. */
static void put_certificate(struct text *t, const char *name)
{
    static const char *const roles[] = {"pgmesh", "pgmesh_replication", "pgmesh_rewind"};
    for (size_t i = 0;
         name[0] && name[0] != '/' && !strpbrk(name, "\"\r\n") && i < sizeof roles / sizeof *roles; i++)
        text_put(t, PG_CONFIG_MAP " \"%s\" %s\n", name, roles[i]);
}

/* One certificate serves for several of our roles: that of each member under its own name or the one by which its server is checked, and
 * `own`, which all may have. */
static void put_certificates(struct text *t, const struct config *c, const struct hand_member *members,
                             size_t n, const char *own)
{
    char name[ADDRESS_HOST_SIZE];
    bool listed = false;
    for (size_t i = 0; i < n; i++) {
        char before[ADDRESS_HOST_SIZE] = "";
        put_certificate(t, members[i].name);
        listed = listed || strcmp(own, members[i].name) == 0;
        for (unsigned way = 0; way < PG_ADDRESSES_MAX && hand_member_at(&members[i], way)->host[0]; way++) {
            pg_tls_name(name, c, members[i].name, hand_member_at(&members[i], way)->host);
            if (strcmp(name, members[i].name) != 0 && strcmp(name, before) != 0)
                put_certificate(t, name);
            listed = listed || strcmp(own, name) == 0;
            snprintf(before, sizeof before, "%s", name);
        }
    }
    if (!listed)
        put_certificate(t, own);
}

size_t pg_config_ident(char *out, size_t size, const struct config *c, const struct hand_member *members,
                       size_t n_members, const char *own, const char *adopted)
{
    static const char *const roles[] = {"pgmesh", "pgmesh_replication"};
    struct text t = {out, size, 0};
    text_put(&t, "# Written by pgmesh before every start: what is edited here is lost.\n");
    for (size_t i = 0; i < sizeof roles / sizeof *roles; i++)
        text_put(&t, "pgmesh root %s\npgmesh \"%s\" %s\n", roles[i], c->user, roles[i]);
    if (pg_tls_by_certificate(c))
        put_certificates(&t, c, members, n_members, own);
    if (adopted)
        text_put(&t, "\n# from pg_ident_file, and the directory's pg_ident.conf\n%s\n", adopted);
    return text_length(&t);
}
