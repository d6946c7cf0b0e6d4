/* pooler_check.c: see pooler_check.h. */
#include "node/hosts/client/pooler_check.h"

#include <stdlib.h>

#include "mesh/io/cluster/roster.h"
#include "node/routing/pg_pooler.h"

static void warn_of_setting(const struct pooler_setting *setting, void *port_wait_ms)
{
    struct problem problem = {0};

    if (!pooler_settings_check(setting, *(const uint32_t *)port_wait_ms, &problem))
        problem_print(stdout, "WARNING", &problem);
}

static bool check_servers(struct pg_pooler *pooler, const struct config *c, const struct address *port,
                          struct problem *err)
{
    static struct cluster cluster;
    static struct roster roster;
    struct problem unknown = {0};
    size_t n = 0;

    /* A host that has never reached a relay knows no servers. */
    char *text = file_read(c->cluster_file, FILE_TEXT | FILE_SERVICES, FILE_TEXT_MAX, &n, &unknown);
    bool is_known = text != NULL && cluster_parse(text, n, c->cluster_file, &cluster, &unknown) &&
                    roster_load(&roster, &cluster, c->state_dir, &unknown);
    free(text);
    if (!is_known)
        return true;

    for (const struct cluster_member *m = cluster.members; m < cluster.members + cluster.n; m++) {
        struct problem untested = {0};

        if (m->member.role != ROLE_DATABASE || m->member.revoked)
            continue;
        if (!pg_pooler_check_tls(pooler, port, &m->app, &untested, err))
            return false;
        if (untested.fact[0] != '\0')
            problem_print(stdout, "WARNING", &untested);
    }
    return true;
}

bool pooler_check_run(const char *config_file, struct problem *err)
{
    static struct config config;
    static struct pooler_databases databases;

    if (!config_load(config_file, &config, err) ||
        !pooler_databases_read(&databases, config.route_pgbouncer_databases, err))
        return false;
    if (config.route_pgbouncer[0] == '\0')
        return problem_fact(err, "\"%s\" does not set route_pgbouncer", config_file);

    struct pg_pooler pooler = {.conninfo = config.route_pgbouncer,
                               .pass_file = config.pg_pass_file,
                               .databases = &databases,
                               .left = instant_never(),
                               .wake = -1};
    struct address port = {.port = config.local_port};
    bool has_routes = config.route_pgbouncer_file[0] != '\0';
    uint32_t port_wait_ms = has_routes ? 0 : config.local_port_wait_ms;

    bool is_good = (has_routes || pg_pooler_check_port(&pooler, &port, config.local_port_replicas, err)) &&
                   pg_pooler_visit_settings(&pooler, &port, warn_of_setting, &port_wait_ms, err) &&
                   check_servers(&pooler, &config, &port, err);
    pg_pooler_hang_up(&pooler);
    return is_good;
}
