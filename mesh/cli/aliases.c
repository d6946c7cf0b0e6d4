/* aliases.c: see aliases.h. */
#include "mesh/cli/aliases.h"

#include "mesh/cli/common/systemd_unit.h"
#include "mesh/io/util/text.h"

#include <string.h>
#include <strings.h>

/* clang-format off */
static const struct habit {
    const char *program, *theirs, *ours;
} habits[] = {
    {"patronictl", "list", "pgmesh status"},
    {"patronictl", "topology", "pgmesh status; pgmesh links shows the connections"},
    {"patronictl", "switchover", "pgmesh switchover; --scheduled is --at"},
    {"patronictl", "failover", "pgmesh failover --to MEMBER"},
    {"patronictl", "reinit", "pgmesh reinit MEMBER"},
    {"patronictl", "restart", "pgmesh restart [MEMBER | --pending] [--at TIME]"},
    {"patronictl", "flush", "pgmesh restart --cancel"},
    {"patronictl", "reload", "systemctl reload pgmesh-node@MEMBER on its host"},
    {"patronictl", "pause, resume", "pgmesh pause, pgmesh resume"},
    {"patronictl", "edit-config", "pgmesh set NAME=VALUE, for all database servers"},
    {"patronictl", "show-config", "pgmesh show; for one host: pgmesh config show /etc/pgmesh/MEMBER/node.conf"},
    {"patronictl", "history", "pgmesh history; for details: pgmesh why TERM"},
    {"patronictl", "dsn", "pgmesh where"},
    {"patronictl", "query", "psql \"$(pgmesh where)\""},
    {"patronictl", "remove", "pgmesh member remove MEMBER --root-key FILE"},

    {"repmgr", "primary register", "pgmesh init, once for the whole cluster"},
    {"repmgr", "standby clone, standby register", "pgmesh member add SPEC; the member clones the data when it starts"},
    {"repmgr", "witness register", "pgmesh member add SPEC, then pgmesh member vote MEMBER on"},
    {"repmgr", "standby switchover", "pgmesh switchover --to MEMBER"},
    {"repmgr", "standby promote", "automatic; to do it manually: pgmesh failover --to MEMBER"},
    {"repmgr", "standby follow, node rejoin", "automatic; for a fresh clone: pgmesh reinit MEMBER"},
    {"repmgr", "standby unregister", "pgmesh member remove MEMBER --root-key FILE"},
    {"repmgr", "cluster show, node status", "pgmesh status; pgmesh members"},
    {"repmgr", "cluster matrix, cluster crosscheck", "pgmesh links"},
    {"repmgr", "cluster event", "pgmesh history; pgmesh why"},
    {"repmgr", "node check", "pgmesh ready; pgmesh doctor"},
    {"repmgr", "service pause, service unpause", "pgmesh pause, pgmesh resume"},
    {"repmgr", "daemon start", "systemctl start pgmesh-node@MEMBER"},

    {"pg_autoctl", "create monitor", "not needed; run a witness in a third site"},
    {"pg_autoctl", "create postgres", "pgmesh init; to add a server: pgmesh member add SPEC"},
    {"pg_autoctl", "run, stop", "systemctl start (stop) pgmesh-node@MEMBER"},
    {"pg_autoctl", "drop node", "pgmesh member remove MEMBER --root-key FILE"},
    {"pg_autoctl", "show state, watch", "pgmesh status; pgmesh watch"},
    {"pg_autoctl", "show events", "pgmesh history; pgmesh why"},
    {"pg_autoctl", "show uri", "pgmesh where"},
    {"pg_autoctl", "show settings", "pgmesh config show /etc/pgmesh/MEMBER/node.conf"},
    {"pg_autoctl", "perform switchover, perform promotion", "pgmesh switchover --to MEMBER"},
    {"pg_autoctl", "perform failover", "pgmesh switchover --to MEMBER; without a primary: pgmesh failover --to MEMBER"},
    {"pg_autoctl", "enable maintenance", "pgmesh member maintenance MEMBER on"},
    {"pg_autoctl", "set node candidate-priority", "priority = N (or candidate = off) in the member's node.conf"},
    {"pg_autoctl", "set formation number-sync-standbys", "sync_standbys = N in node.conf; pgmesh durability"},
};

/* Typed as a command of ours. */
static const struct {
    const char *word, *command, *hint; /* either the command that does the same, or a hint */
} words[] = {
    {.word = "stop", .hint = "Members run as systemd services: systemctl stop pgmesh-node@MEMBER. If that member is the primary, a standby takes over. In Kubernetes, use kubectl scale."},
    {.word = "reload", .hint = "Members run as systemd services: systemctl reload pgmesh-node@MEMBER. A pod reloads by itself after helm upgrade."},
    {.word = "leave", .hint = "To stop using pgmesh, run \"pgmesh-member leave MEMBER\" on the primary's host, and then on the others."},
    {.word = "logs", .hint = "On the member's host: journalctl -u 'pgmesh-*'; PostgreSQL's log is /var/lib/pgmesh/MEMBER/postgresql.log. In Kubernetes, use kubectl logs."},
    {.word = "edit-config", .hint = "Use \"set NAME=VALUE\", which applies to all database servers."},
    {.word = "replace", .hint = "Use \"member replace MEMBER\" to replace a lost host with a new one "
                                "(docs/runbooks/replace-host.md). For a pod, see docs/deploy/kubernetes.md."},
    {.word = "remove", .hint = "Use \"member remove MEMBER\"."},
    {.word = "add", .hint = "Use \"member add SPEC\"."},
    {.word = "drop", .hint = "Use \"member remove MEMBER\"."},
    {.word = "primary", .hint = "Use \"where\" to find the primary, or \"status\" to see the whole cluster."},
    {.word = "master", .hint = "Use \"where\" to find the primary, or \"status\" to see the whole cluster."},
    {.word = "leader", .hint = "Use \"where\" to find the primary, or \"status\" to see the whole cluster."},
    {.word = "replicas", .hint = "Use \"where --role replica\" to find the replicas, or \"members\" for details."},
    {.word = "standbys", .hint = "Use \"where --role replica\" to find the replicas, or \"members\" for details."},
    {.word = "nodes", .hint = "Use \"members\"."},
    {.word = "restore", .hint = "Use \"init --bootstrap restore\" to create a cluster from a backup."},
    {.word = "maintenance", .hint = "Use \"member maintenance MEMBER on|off\"."},
    {.word = "create", .hint = "Use \"init\" to create a cluster, or \"member add SPEC\" to add a member."},
    {.word = "list", .command = "status"},
    {.word = "parameters", .command = "show"},
    {.word = "cluster", .command = "status"},
    {.word = "topology", .command = "links"},
    {.word = "check", .command = "ready"},
    {.word = "health", .command = "ready"},
    {.word = "monitor", .command = "watch"},
    {.word = "promote", .command = "failover"},
    {.word = "standby", .command = "failover"},
    {.word = "perform", .command = "switchover"},
    {.word = "validate", .command = "config"},
    {.word = "show-config", .command = "show"},
    {.word = "dsn", .command = "where"},
    {.word = "events", .command = "why-not"},
    {.word = "test", .command = "drill"},
};

/* Words of the field that are no command. */
static const struct {
    const char *words, *leads;
} topics[] = {
    {"etcd|consul|zookeeper|dcs|raft|paxos", "pgmesh needs no external consensus store. The members vote among themselves, with witnesses in other sites (docs/deploy/planning.md)."},
    {"quorum|vote|votes|voter|voters|witness|witnesses|arbiter|layout|layouts|sites", "\"pgmesh status\" lists the voters, and \"pgmesh member vote MEMBER on|off\" changes them. For the failures that each layout survives, see docs/deploy/planning.md."},
    {"keepalived|vip|virtual-ip|virtual_ip|virtual_address", "Set virtual_address = ADDRESS in node.conf. The address moves to each new primary (docs/guides/applications.md)."},
    {"haproxy|pgbouncer|pooler|proxy|routing|jdbc|libpq|connect|connection", "\"pgmesh where\" prints a connection string. For drivers, PgBouncer, HAProxy and hooks, see docs/guides/applications.md."},
    {"pgbackrest|barman|wal-g|archive|archiving|pitr", "For backups and WAL archiving, see docs/guides/backup.md. \"pgmesh init --bootstrap restore\" creates a cluster from a backup."},
    {"prometheus|grafana|nagios|icinga|zabbix|metrics|alerts|monitoring|webhook|webhooks", "The exit code of \"pgmesh ready\" shows whether a failover would succeed. For metrics, alerts and webhooks, see docs/guides/monitoring.md."},
    {"tls|ssl|certificate|certificates", "For PostgreSQL connections, see docs/security/tls.md. Traffic between members is always encrypted."},
    {"key|keys|passphrase|token|tokens", "For member and operator keys, see docs/security/keys.md. \"pgmesh operator\" manages who may run commands."},
    {"security", "See docs/security/threat-model.md."},
    {"docker|podman|container|containers|kubernetes|k8s", "To run a member in a container, see docs/deploy/containers.md. For Kubernetes, see docs/deploy/kubernetes.md."},
    {"ansible", "See docs/deploy/ansible.md."},
    {"api|rest|http|page|gui", "pgmesh-http serves a dashboard, health checks and an API: docs/guides/http.md."},
    {"fence|fencing|stonith|split-brain|splitbrain|lease|ttl", "The primary acknowledges commits only while it holds the lease. \"pgmesh status\" shows the time left. See docs/reference/glossary.md for terms and docs/guides/configuration.md for timeouts."},
    {"slot|slots|logical|subscriber|subscribers|debezium", "To keep logical replication slots across a failover, see docs/guides/logical-replication.md."},
    {"sync|async|synchronous|asynchronous|rpo", "\"pgmesh durability\" sets whether commits wait for a standby (docs/guides/replication.md)."},
    {"migrate|migration|migrating|moving", "To migrate from or to Patroni or repmgr, see docs/start/migrate.md. For a single server, use \"pgmesh init --adopt\" (docs/start/adopt.md)."},
    {"adopt|adopting|adoption", "\"pgmesh init --adopt\" makes a running PostgreSQL server the first primary (docs/start/adopt.md)."},
    {"install|installing|packages", "See docs/deploy/packages.md."},
    {"tutorial|example|demo", "docs/start/tutorial.md shows how to run a whole cluster on one machine."},
};
/* clang-format on */

/* What they are known by, besides the name of their command. */
static const char *program_of(const char *name)
{
    static const char *const others[][2] = {
        {"patroni", "patronictl"}, {"pg_auto_failover", "pg_autoctl"}, {"repmgrd", "repmgr"}};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (strcasecmp(others[i][0], name) == 0)
            return others[i][1];
    for (size_t i = 0; i < sizeof habits / sizeof *habits; i++)
        if (strcasecmp(habits[i].program, name) == 0)
            return habits[i].program;
    return NULL;
}

const char *aliases_command(const char *word)
{
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strcasecmp(words[i].word, word) == 0)
            return words[i].command;
    return NULL;
}

const char *aliases_topic(const char *word)
{
    for (size_t i = 0; i < sizeof topics / sizeof *topics; i++)
        if (text_choice(topics[i].words, word) >= 0)
            return topics[i].leads;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strcasecmp(words[i].word, word) == 0)
            return words[i].hint;
    return NULL;
}

bool aliases_tell(struct output *out, const char *name)
{
    int width = 0;
    const char *program = program_of(name);
    if (program == NULL)
        return false;

    for (size_t i = 0; i < sizeof habits / sizeof *habits; i++)
        if (strcmp(habits[i].program, program) == 0 && (int)strlen(habits[i].theirs) > width)
            width = (int)strlen(habits[i].theirs);
    output_text(out, 0, "Commands of %s and their equivalents:", program);
    output_blank(out);
    for (size_t i = 0; i < sizeof habits / sizeof *habits; i++)
        if (strcmp(habits[i].program, program) == 0)
            output_text(out, width + 4, "  %-*s  %s", width, habits[i].theirs, habits[i].ours);

    if (strcmp(program, "pg_autoctl") != 0) {
        output_blank(out);
        output_text(out, 0, "To migrate a cluster with its existing data, see docs/start/migrate.md.");
    }
    return true;
}

/* What systemd does, typed out for the member named, or for the only one of this host. */
static const char *service_hint(const char *word, const char *member)
{
    const char *unit = service_of_member(SERVICE_FOLDER, member);
    int action = text_choice("start|stop|restart|reload|logs", word);
    if (unit == NULL || action < 0)
        return NULL;
    if (action == 4)
        return text("Use journalctl -u %s. PostgreSQL's log is /var/lib/pgmesh/%s/postgresql.log.", unit,
                    strchr(unit, '@') + 1);
    return text("Members run as systemd services: systemctl %s %s.%s", word, unit,
                action == 1 || action == 2 ? " If the member is the primary, switch over first." : "");
}

const char *aliases_hint(const char *word, const char *member)
{
    if (strcasecmp(word, "log") == 0)
        word = "logs";
    const char *hint = service_hint(word, member);
    if (hint != NULL)
        return hint;
    if (program_of(word) != NULL)
        return text("\"pgmesh help %s\" lists the equivalents of that tool's commands.", word);

    hint = aliases_topic(word);
    if (hint != NULL)
        return hint;
    const char *command = aliases_command(word);
    return command != NULL ? text("The pgmesh equivalent is \"%s\".", command) : NULL;
}
