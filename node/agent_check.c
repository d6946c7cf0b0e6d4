#include "node/agent_check.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/cluster/service_user.h"
#include "node/pg/follow/pg_source.h"
#include "node/pg/replication/pg_slots_named.h"
#include "node/routing/promote_program.h"
#include "node/routing/local_port.h"
#include "node/routing/route_hook.h"
#include "node/routing/route_pgbouncer.h"
#include "node/agent_address.h"
#include "node/fence/virtual_address.h"

static bool listens_there(const char *listen, const struct virtual_address *a)
{
    const char *all = a->family == AF_INET ? "0.0.0.0" : "::";
    for (const char *p = listen + strspn(listen, ", "); *p; p += strspn(p, ", ")) {
        size_t n = strcspn(p, ", ");
        if ((n == 1 && *p == '*') || (n == strlen(all) && memcmp(p, all, n) == 0))
            return true;
        p += n;
    }
    return false;
}

static bool has_member(const struct cluster *c, const char *host)
{
    for (unsigned i = 0; i < c->n; i++) {
        const struct cluster_member *m = &c->members[i];
        if (m->n_pg && strcmp(m->app.host, host) == 0)
            return true;
        for (int k = 0; k < m->n_pg; k++)
            if (strcmp(m->pg[k].host, host) == 0)
                return true;
        for (int k = 0; k < m->n_mesh; k++)
            if (strcmp(m->mesh[k].host, host) == 0)
                return true;
    }
    return false;
}

static bool refuse_own(const char *address, struct problem *err)
{
    problem_fact(err, "virtual_address: %s is already the permanent address of a host", address);
    return problem_hint(err,
                        "Choose an unused address, and do not add it to the network configuration. pgmesh "
                        "adds it on the primary's host.");
}

static bool check_virtual_address(const struct folder *f, struct problem *err)
{
    const struct config *c = &f->config;
    struct virtual_addresses v;
    char text[VIRTUAL_TEXT_SIZE];
    if (!agent_address_list(c)[0])
        return true;

    const char *wrong = virtual_address_read(&v, c->virtual_address, c->virtual_address_device);
    if (wrong) {
        problem_fact(err, "virtual_address: invalid value \"%s\"", c->virtual_address);
        return problem_detail(err, "%s", wrong);
    }

    for (unsigned i = 0; i < v.n; i++) {
        if (has_member(&f->cluster, virtual_address_print(text, &v.of[i])))
            return refuse_own(text, err);
        if (!listens_there(c->pg_listen, &v.of[i])) {
            problem_fact(err, "virtual_address: PostgreSQL does not listen on %s", text);
            return problem_hint(
                err,
                "Set pg_listen to \"*\". Listing the virtual address does not work, because it is added to "
                "the host only after PostgreSQL has started.");
        }
    }
    return true;
}

bool agent_check_network(const struct config *c, struct problem *err)
{
    struct virtual_addresses v;
    char text[VIRTUAL_TEXT_SIZE];
    if (!agent_address_list(c)[0] || virtual_address_read(&v, c->virtual_address, c->virtual_address_device))
        return true;

    for (unsigned i = 0; i < v.n; i++)
        if (virtual_address_is_own(&v.of[i]))
            return refuse_own(virtual_address_print(text, &v.of[i]), err);

    const char *lacks = virtual_address_lacks(&v, text);
    if (!*lacks || service_user_is_assumed())
        return true;
    problem_fact(err, "virtual_address: this process is not permitted to add network addresses");
    problem_detail(err, "The process lacks %s.", lacks);
    return problem_hint(
        err,
        "Run \"systemctl edit pgmesh-node@%s\", add these lines below [Service], and restart the service: "
        "AmbientCapabilities=CAP_NET_ADMIN CAP_NET_RAW; CapabilityBoundingSet=CAP_NET_ADMIN CAP_NET_RAW; "
        "RestrictAddressFamilies=AF_PACKET. Or start pgmesh-node as root.",
        c->member);
}

bool agent_check(const struct folder *f, struct problem *err)
{
    const struct config *c = &f->config;
    if (!route_pgbouncer_check(c, err))
        return false;
    if (f->self->member.role != ROLE_DATABASE)
        return local_port_check(c, err);
    if (access(c->pg_pass_file, R_OK) < 0) {
        problem_fact(err, "could not read \"%s\": %s", c->pg_pass_file, strerror(errno));
        return problem_hint(err, "\"pgmesh init\" creates the password file. Its location is set by "
                                 "pg_pass_file.");
    }
    return promote_program_check_timeout(c, err) && check_virtual_address(f, err) &&
           pg_slots_named_check(c, err);
}

static bool check_socket_folder(const char *path, const char *option, struct problem *err)
{
    char folder[FILE_PATH_SIZE];
    snprintf(folder, sizeof folder, "%s", path);
    char *slash = strrchr(folder, '/');
    if (!slash)
        return true;
    slash[slash == folder] = '\0';
    return access(folder, W_OK | X_OK) == 0 || errno == EROFS ||
           problem_fact(err, "%s: could not create \"%s\": %s", option, path, strerror(errno));
}

/* ---- whole ------------------------------------------------------------------------------------------------------------ */

bool agent_check_whole(const struct folder *f, int cut, struct problem *err)
{
    const struct config *c = &f->config;
    if (!agent_check(f, err) || !listen_check_mesh(f, err))
        return false;

    /* A broken hook does not prevent a start, because the cluster needs the member more than the hook. */
    if (!route_hook_check(c, err) ||
        (f->self->member.role == ROLE_DATABASE && !promote_program_check(c, err)))
        return false;

    bool elsewhere = strncmp(c->control_socket, c->state_dir, strlen(c->state_dir)) != 0;
    if (elsewhere && !check_socket_folder(c->control_socket, "control_socket", err)) /* state_dir is made */
        return false;

    if (f->self->member.role != ROLE_DATABASE)
        return true;
    if (!agent_check_network(c, err) || !pg_source_check_conninfo(c, err))
        return false;

    /* A cluster whose roster has lines is not new, and its servers must be replaceable whatever version they run. */
    bool is_new = f->roster.n == 0 && c->bootstrap == CONFIG_BOOTSTRAP_INITDB &&
                  pg_install_version_of(c->data_dir) == 0;
    if (is_new && !c->pg_allow_untested && !pg_install_check_initdb(c->bin_dir, err))
        return false;

    struct hand_setup setup = {.config = c, .self = f->self->member.id};
    setup.n_members = (uint8_t)hand_member_resolved(f, setup.members);
    return hand_check(&setup, cut, err);
}

bool agent_upgrade(const struct folder *f, const char *what, struct json_t **found, struct problem *err)
{
    struct hand_setup setup = {.config = &f->config, .self = f->self->member.id};
    if (f->self->member.role != ROLE_DATABASE)
        return problem_fact(err, "member \"%s\" is not a database server", f->config.member);
    setup.n_members = (uint8_t)hand_member_resolved(f, setup.members);
    return hand_upgrade(&setup, what, found, err);
}

/* Locales are made on each host by itself. */
static void drop_locales(struct config *c)
{
    unsigned n = 0;
    for (unsigned i = 0; i < c->n_parameters; i++)
        if (strncasecmp(c->parameters[i].name, "lc_", 3) != 0)
            c->parameters[n++] = c->parameters[i];
    c->n_parameters = (typeof(c->n_parameters))n;
}

enum agent_opinion agent_check_settings(const struct config *c, bool with_hba_file, struct problem *err)
{
    char bin[FILE_PATH_SIZE];
    static struct config apart;

    if (!pg_source_check_conninfo(c, err))
        return AGENT_BAD;
    if (!pg_install_programs(bin, c->bin_dir, c->data_dir) && !pg_install_programs(bin, "auto", "")) {
        problem_fact(err, "could not validate the settings: PostgreSQL is not installed on this host");
        return AGENT_UNKNOWN;
    }
    if (!config_check_parameters(c, err))
        return AGENT_BAD;

    apart = *c;
    snprintf(apart.bin_dir, sizeof apart.bin_dir, "%s", bin);
    snprintf(apart.data_dir, sizeof apart.data_dir,
             "/nonexistent/pgmesh"); /* whatever lies at its own place here */
    if (!with_hba_file)
        apart.pg_hba_file[0] = '\0';
    apart.pg_ident_file[0] = apart.pg_conf_file[0] = '\0'; /* are those of the member's own host */
    drop_locales(&apart);

    return hand_check_settings(&apart, err) ? AGENT_GOOD : AGENT_BAD;
}
