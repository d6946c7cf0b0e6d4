/* commands.c: the table of commands, with the help text of each. */
#include "mesh/cli/commands.h"

#include <string.h>

#include "mesh/cli/common/client.h"
#include "mesh/cli/upgrade/upgrade.h"

static int command_completion(struct inspect *x);

// clang-format off
const struct command_row commands[] = {
    {"status", "", "show the primary, the members and the failover candidate",
     "Shows the cluster as one member sees it: a summary line, a table of the members, and which standby\n"
     "would take over. The exit code is 0 if a primary accepts writes, and 4 if there is no primary or\n"
     "this member cannot reach a quorum.\n"
     "\n"
     "Example:\n"
     "    pgmesh status --config /etc/pgmesh/db1/node.conf\n"
     "    pgmesh status --output json | jq -r .primary",
     options_status, command_status},
    {"ready", "", "check whether a failover would succeed now",
     "Shows which standby would take over, how soon, how much data is at risk and what prevents a\n"
     "failover. Use it for monitoring and before maintenance. The exit code is 0 if ready, 1 if degraded\n"
     "(a standby would take over, but there is a problem), 2 if not ready (there would be no automatic\n"
     "failover), and 3 if no member can be reached.\n"
     "\n"
     "Example:\n"
     "    pgmesh ready\n"
     "    pgmesh ready --output json | jq -r '.findings[]'",
     options_none, command_ready},
    {"watch", "[--interval SECONDS]", "show status, links and events continuously",
     "Refreshes the screen every second. Press q to quit, l to show or hide links, and e to show or hide\n"
     "events. If the output is not a terminal, one snapshot is printed per interval; with --output json,\n"
     "one document per line.\n"
     "\n"
     "Example:\n"
     "    pgmesh watch\n"
     "    pgmesh watch --interval 5 --count 12 > minute.txt",
     options_watch, command_watch},
    {"members", "", "show each member in detail",
     "Shows the same information as \"status\" in one paragraph per member, with all addresses and\n"
     "anything that prevents a promotion.\n"
     "\n"
     "Example:\n"
     "    pgmesh members",
     options_none, command_members},
    {"where", "", "print a connection string for the primary or the replicas",
     "Prints a connection string without user, database and password. With --role replica, the string\n"
     "lists the standbys that are streaming and within replica_lag_kb of the primary, and the client\n"
     "connects to any one of them. If no primary accepts writes, or there is no such replica, nothing is\n"
     "printed on standard output and the exit code is 4.\n"
     "\n"
     "Example:\n"
     "    pgmesh where --role replica --format uri\n"
     "    psql \"$(pgmesh where) dbname=orders user=app\"\n"
     "    export $(pgmesh where --format env); pg_dump orders",
     options_where, command_where},
    {"switchover", "[--to MEMBER | --region NAME] [--at TIME]", "make a standby the primary, without data loss",
     "The primary stops cleanly once the standby has all its WAL, and the standby is promoted. Writes\n"
     "wait for a fraction of a second. If the standby does not qualify, the command is refused with the\n"
     "reason. Without --to, the command proposes the best standby and asks for confirmation. Requires an\n"
     "operator key, whose path is set in pgmesh.conf.\n"
     "\n"
     "With --force, a switchover that exceeds switchover_timeout becomes a failover, except in async mode\n"
     "or if strict mode would block the commits of the new primary.\n"
     "Like any failover, that can lose transactions that did not wait for a standby.\n"
     "\n"
     "With --at, the switchover is scheduled, and \"status\" shows it. It is skipped if the cluster is not\n"
     "healthy at that time, or if it would start more than five minutes late; \"status\" then shows why.\n"
     "\n"
     "Example:\n"
     "    pgmesh switchover --to db2\n"
     "    pgmesh switchover --at 02:00\n"
     "    pgmesh switchover --cancel",
     options_to, command_switchover},
    {"restart", "[MEMBER | --pending] [--at TIME]", "restart PostgreSQL on one server, or on all in turn",
     "Restarts the database servers one at a time, the primary last. Each standby stops being synchronous\n"
     "before it restarts, so commits do not wait for it. The next restart starts when that standby is\n"
     "running again. Finally a standby is promoted, and the old primary restarts as a standby. If you name\n"
     "only the primary, it restarts in place and remains the primary.\n"
     "\n"
     "If a server fails to start, the remaining servers are not restarted. The members perform the\n"
     "restarts themselves, so interrupting this command does not stop them.\n"
     "\n"
     "--pending restarts only the servers on which a changed parameter requires it. If a limit such as\n"
     "max_connections was lowered, the primary restarts in place, and the standbys after it. --at works as\n"
     "for \"switchover\".\n"
     "\n"
     "Example:\n"
     "    pgmesh restart db2\n"
     "    pgmesh restart --pending\n"
     "    pgmesh restart --at '2026-12-24 02:00'\n"
     "    pgmesh restart --cancel",
     options_restart, command_restart},
    {"pause", "[--reason TEXT | --permanent]", "suspend automatic failover",
     "Suspends automatic failover until \"pgmesh resume\". The lease and fencing remain in effect. The\n"
     "reason is stored in the cluster state and shown by \"status\". A permanent pause cannot be undone.\n"
     "It requires an admin key and, if there is a second admin, that admin's approval.\n"
     "\n"
     "Example:\n"
     "    pgmesh pause --reason 'network maintenance until 14:00'",
     options_reason, command_pause},
    {"resume", "", "resume automatic failover",
     "Ends a pause that \"pgmesh pause\" started.\n"
     "\n"
     "Example:\n"
     "    pgmesh resume",
     options_none, command_resume},
    {"drill", "[--to MEMBER]", "switch over and back as a test, and measure the outage",
     "Verifies that a standby can take over, and that switching back works. Suitable for a monthly\n"
     "timer. The drill starts only if \"pgmesh ready\" reports ready, and waits for that again after each\n"
     "switchover. If the wait times out, the drill switches back anyway, provided that no data can be\n"
     "lost, and exits with code 1. Observers and local ports measure the outage; --output json has the figures.\n"
     "Requires an operator key.\n"
     "\n"
     "Example:\n"
     "    pgmesh drill\n"
     "    pgmesh drill --to db3 --output json >> /var/log/pgmesh-drills.json",
     options_drill, command_drill},
    {"backup", "[list | schedule NAME OPTION... | unschedule NAME | run [NAME]]", "schedule backups, and show the latest results",
     "A schedule runs your backup command once for the whole cluster, on the current primary or on a\n"
     "standby. A run that fails or is interrupted is retried. \"run\" starts an additional backup, and does\n"
     "not wait for it. \"unschedule\" also stops a running backup. Changing or running a schedule requires\n"
     "an admin key, and approval by a second admin if there is one. See docs/guides/backup.md.\n"
     "\n"
     "Example:\n"
     "    pgmesh backup schedule full --cron '0 2 * * sun' --command 'pgbackrest --stanza=orders backup'\n"
     "    pgmesh backup run full\n"
     "    pgmesh backup",
     options_backup, command_backup},
    {"show", "[NAME...]", "show cluster-wide PostgreSQL parameters",
     "Lists each cluster-wide parameter with its value, the servers that override it, and those on which\n"
     "it requires a restart. If you name parameters, shows their state on each server.\n"
     "\n"
     "Example:\n"
     "    pgmesh show\n"
     "    pgmesh show max_connections",
     options_none, command_show},
    {"set", "NAME=VALUE...", "set PostgreSQL parameters on all database servers",
     "PostgreSQL validates the value first. Every server then applies it, including servers that are down\n"
     "now or are added later. A pg.NAME setting in a server's node.conf overrides the cluster-wide value.\n"
     "The output shows where the value is in effect and where PostgreSQL must be restarted. If there are\n"
     "two admins, a parameter that can run a program or lose commits requires approval by the second\n"
     "admin.\n"
     "\n"
     "Example:\n"
     "    pgmesh set max_connections=300\n"
     "    pgmesh set work_mem=64MB log_min_duration_statement=500ms",
     options_none, command_set},
    {"unset", "NAME...", "remove cluster-wide PostgreSQL parameters",
     "Each server returns to its own value, or to PostgreSQL's default.\n"
     "\n"
     "Example:\n"
     "    pgmesh unset work_mem",
     options_none, command_unset},
    {"hba", "[show] | add RULE... | remove RULE|NUMBER... | set FILE", "show or change the pg_hba rules of all database servers",
     "The cluster-wide rules come after pgmesh's rules for its own roles, and before each server's own\n"
     "rules. \"set\" replaces them with the rules in a file. PostgreSQL checks the rules first, and if any\n"
     "server refuses them, the change is undone. A server that is down applies them when it returns. If\n"
     "there are two admins, a change requires approval by the second admin.\n"
     "\n"
     "Example:\n"
     "    pgmesh hba add 'hostssl app app 10.1.0.0/16 scram-sha-256'\n"
     "    pgmesh hba remove 2\n"
     "    pgmesh hba",
     options_hba, command_hba},
    {"durability", "async|sync|strict | near|any | sites 1|2", "set whether commits wait for a standby",
     "With sync, each commit waits for a standby as long as one is available. With strict, commits wait\n"
     "even if none is available. With async, commits do not wait.\n"
     "\n"
     "With \"sites 2\", a standby outside the primary's site must also acknowledge each commit, so that\n"
     "any one site can be lost. Each commit then waits for that round trip. If no such standby is\n"
     "available, commits continue within one site in sync mode, and wait in strict mode. \"sites 1\"\n"
     "removes the requirement.\n"
     "\n"
     "With \"near\", the synchronous standbys are those in the primary's region, wherever the primary\n"
     "moves. Standbys in other regions are used only while that region has too few. \"any\" restores the\n"
     "default.\n"
     "\n"
     "When you raise the durability, the command returns once the change is in effect: PostgreSQL is\n"
     "waiting for standbys that have caught up.\n"
     "\n"
     "Example:\n"
     "    pgmesh durability strict\n"
     "    pgmesh durability sites 2",
     options_none, command_durability},
    {"region", "list | set NAME SITE... | remove NAME", "group sites into regions",
     "A site that you have not assigned forms its own region. Read-only connections, cloning and failover\n"
     "prefer servers in the same region, and \"pgmesh durability near\" keeps the synchronous standbys in\n"
     "it. Changes require an admin key.\n"
     "\n"
     "Example:\n"
     "    pgmesh region set eu fra ams\n"
     "    pgmesh region list",
     options_none, command_region},
    {"config", "check FILE... | show FILE | sample | adopt FILE", "check or show configuration files, or print a sample",
     "\"check\" validates node.conf files as the daemons would, including the cluster file and keys, and\n"
     "reports errors with file and line. It also explains settings of other programs and of older\n"
     "PostgreSQL versions, and accepts recovery.conf, repmgr.conf and patroni.yml. A postgresql.conf or\n"
     "pg_hba.conf is also parsed by the newest PostgreSQL that is installed.\n"
     "\"show\" prints the effective value of every option. \"sample\" prints every option with its default.\n"
     "\"adopt\" is run by \"pgmesh-member add\". It copies the settings of this host's existing server into\n"
     "the member directory, and prints those that will change.\n"
     "\n"
     "Example:\n"
     "    pgmesh config check orders/*/node.conf /etc/patroni/patroni.yml\n"
     "    pgmesh config show /etc/pgmesh/db1/node.conf\n"
     "    pgmesh config sample > node.conf",
     options_none, command_config},
    {"doctor", "", "check network, clock, disks, settings and layout",
     "Runs read-only checks and gives a hint for each problem. Cluster-wide checks work from any host.\n"
     "Run it as root on a member's host, with that member's node.conf, to check its disks (by writing\n"
     "and flushing a temporary file), the permissions of its secrets, and PostgreSQL's settings (through\n"
     "psql) as well. The exit code is 1 if there is a warning or worse.\n"
     "\n"
     "Example:\n"
     "    pgmesh doctor --config /etc/pgmesh/db1/node.conf\n"
     "    pgmesh doctor --output json | jq -r '.checks[] | select(.level == \"bad\") | .fact, .hint'",
     options_none, command_doctor},
    {"why", "[TERM]", "explain a failover: who voted, and on what evidence",
     "Shows the failover certificate of a term and verifies it offline against the cluster file. All votes\n"
     "and seals must have valid signatures, and there must be enough of them. Without TERM, shows the last\n"
     "change of primary. The exit code is 1 if the certificate is not valid.\n"
     "\n"
     "Example:\n"
     "    pgmesh why          the last change of primary\n"
     "    pgmesh why 7        how term 7 started\n"
     "    pgmesh why --certificate FILE --cluster-file cluster     a certificate in a file, without a member\n"
     "    pgmesh why --from why.json --cluster-file cluster        saved output",
     options_why, command_why},
    {"why-not", "[--since TIME]", "explain why a failover did not happen",
     "Each database server records the failovers that it considered but did not carry out: because no\n"
     "quorum agreed, its request was refused, failover was paused, or too few standbys were reachable to\n"
     "prove that no commit would be lost. Each server has its own journal, so connect to a\n"
     "database server.\n"
     "\n"
     "Example:\n"
     "    pgmesh why-not --since 12h\n"
     "    pgmesh why-not --control /etc/pgmesh/db2/state/control.sock",
     options_why_not, command_why_not},
    {"history", "[--orders [--since TIME | --verify FILE]]",
     "list past changes of primary, or commands that operators ran",
     "Shows one row for each change of primary in the member's journal.\n"
     "\n"
     "With --orders, shows the last 500 commands that this member carried out as the primary, who signed\n"
     "and approved each, and the result. Changes of settings, schedules and keys are not included.\n"
     "The journal keeps 8 MB; to keep commands for longer, append them to a file every day.\n"
     "That file includes the signatures, so anyone with the cluster file can check it later with\n"
     "--verify FILE, even if the cluster is not running.\n"
     "\n"
     "Example:\n"
     "    pgmesh history --output json\n"
     "    pgmesh history --orders --since 1d --output json >> /var/log/pgmesh-orders.json\n"
     "    pgmesh history --orders --verify /var/log/pgmesh-orders.json --cluster-file /etc/pgmesh/db1/cluster",
     options_history, command_history},
    {"links", "", "show the network links between members",
     "Shows a matrix with a row and a column for each member. A cell has the round-trip time of the\n"
     "direct link in milliseconds, or its fault. Each faulty link is explained below the matrix.\n"
     "Heartbeats use any remaining path between two members, so one failed link alone has no effect.\n"
     "\n"
     "Example:\n"
     "    pgmesh links\n"
     "    pgmesh links --output json | jq -r '.troubles[]'",
     options_none, command_links},
    {"simulate", "cut SITE... | lose MEMBER...", "predict the effect of losing a site or members",
     "Applies the members' own rules for quorum, synchronous standbys and candidates to the current\n"
     "state, as one member sees it. Nothing is changed. \"cut\" also accepts regions and members: their\n"
     "hosts keep running without a network.\n"
     "\n"
     "Example:\n"
     "    pgmesh simulate cut fra\n"
     "    pgmesh simulate lose db1 wit1 --output json | jq -r .writes",
     options_none, command_simulate},
    {"failover", "--to MEMBER | --region NAME", "promote a standby when there is no primary",
     "Use this command when there is no automatic failover, because it is paused or data is at risk. A\n"
     "quorum must still agree. With --allow-data-loss, the standby is promoted without proof that it has\n"
     "every acknowledged commit. You must then give the cluster name and the current term, as \"pgmesh\n"
     "status\" shows them.\n"
     "\n"
     "Example:\n"
     "    pgmesh failover --to db2\n"
     "    pgmesh failover --to db3 --allow-data-loss --cluster orders --term 7",
     options_failover, command_failover},
    {"reinit", "MEMBER", "replace the data of a standby with a fresh clone",
     "The standby's data directory is set aside and cloned again, by default from a nearby standby. The\n"
     "primary cannot be re-cloned.\n"
     "\n"
     "Example:\n"
     "    pgmesh reinit db3",
     options_reinit, command_reinit},
    {"readmit", "MEMBER", "restore the vote of a member that lost its vote file",
     "Each voter records its votes on disk, in its vote file. If that file is lost or restored from an old\n"
     "copy, the member stops voting, so that it cannot contradict an earlier vote. After repairing or\n"
     "replacing the disk, run this command to let the member vote again.\n"
     "\n"
     "Example:\n"
     "    pgmesh readmit wit1",
     options_none, command_readmit},
    {"restore", "--to TARGET [--beside] | --undo | --cancel | --save-wal FILE", "restore the data to a point in time, or undo the restore",
     "Run this as root on the primary's host, or through a control_command that leads there.\n"
     "It fetches a base backup and replays the WAL archive up to the target while PostgreSQL is still\n"
     "running. Then writes stop, the data is replaced, and the cluster resumes with the\n"
     "same keys, members and settings. The standbys are re-cloned. If a step fails, the cluster keeps its\n"
     "current data. See docs/runbooks/restore.md.\n"
     "\n"
     "The current data is set aside, and --undo returns to it. A second admin, if there is one, must\n"
     "approve a restore and its undo.\n"
     "\n"
     "Example:\n"
     "    pgmesh restore --to '2026-11-21 18:04:00+00' --dry-run\n"
     "    pgmesh restore --to '2026-11-21 18:04:00+00' --root-key root.key\n"
     "    pgmesh restore --to '2026-11-21 19:04:00 CET' --beside\n"
     "    pgmesh restore --undo --root-key root.key",
     options_restore, command_restore},
    {"recover", "--root-key FILE", "restore a quorum after most voters are permanently lost",
     "Queries one surviving member and shows the survivors, their votes and data, whether acknowledged\n"
     "commits may be missing, and which members you must confirm are down. After you type the cluster\n"
     "name, the root key makes the survivors the new voters, and a failover follows automatically. A lost\n"
     "voter that returns has no vote, and its data is rewound. The command is refused while a majority is\n"
     "reachable. See docs/runbooks/lost-majority.md.\n"
     "\n"
     "If the primary is lost after a major upgrade, before any standby has the new data, this command\n"
     "returns the cluster to the standbys' old data. This requires --allow-data-loss, and is allowed even\n"
     "if a majority is reachable.\n"
     "\n"
     "pgmesh cannot distinguish a lost voter from one that is cut off and still running. Power off the\n"
     "missing voters first.\n"
     "\n"
     "Example:\n"
     "    pgmesh recover --dry-run --config /etc/pgmesh/db3/node.conf\n"
     "    pgmesh recover --root-key root.key --config /etc/pgmesh/db3/node.conf\n"
     "    pgmesh recover --root-key root.key --confirm orders --fenced db1,wit1,wit2 --output json",
     options_recover, command_recover},
    {"init", "--cluster NAME --out DIR --member SPEC ...", "create a cluster",
     "Creates DIR with a directory for each member, a directory for the operator, and the cluster's\n"
     "root key, and prints the commands that install each member on its host. To run a member by hand,\n"
     "start pgmesh-node or pgmesh-witness with --config and the member's node.conf.\n"
     "\n"
     "The root key and the operator key are encrypted with a passphrase, which is prompted for twice or\n"
     "read from --passphrase-file. --open-root-key leaves both keys unencrypted, and --open-operator-key\n"
     "only the operator key.\n"
     "\n"
     "A member is NAME,ROLE,SITE,ADDRESS[,ADDRESS...][,pg=ADDRESS[,ADDRESS]][,app=ADDRESS][,data=DIR]\n"
     "[,OPTION=VALUE...].\n"
     "\n"
     "ROLE is database, witness (votes; no PostgreSQL) or observer (measures outages and routes\n"
     "applications; no vote). ADDRESS is the HOST[:PORT] at which the other members reach it; the default\n"
     "port is 7400. If PostgreSQL uses a different address, pg= gives it, for one or two networks. app=\n"
     "gives the address that applications connect to. The default port for both is 5432. OPTION is any\n"
     "option of node.conf (see \"pgmesh config sample\"). Put a VALUE that contains commas in single\n"
     "quotes.\n"
     "\n"
     "With --start, on a member's host, nothing has to be copied: the command prints what to run on the\n"
     "other hosts, waits for them, and starts the local member. With --adopt, the PostgreSQL server on\n"
     "this host becomes the first primary, and its configuration is copied to every database server;\n"
     "--dry-run shows what would change.\n"
     "\n"
     "Example:\n"
     "    pgmesh init --adopt --dry-run --cluster orders --out orders --members members.txt\n"
     "    pgmesh init --cluster orders --out orders \\\n"
     "        --member db1,database,fra,10.0.1.1 --member db2,database,ams,10.0.2.1 \\\n"
     "        --member wit1,witness,lux,10.0.3.1",
     options_init, command_init},
    {"start", "[--adopt] [--wait TIME]", "confirm that a cluster is new, so that its members can start",
     "A member that has no vote file (its record of past votes), such as a container with an empty volume,\n"
     "waits instead of assuming that the cluster is new. Run this command once to confirm that the cluster\n"
     "is new. The command is refused unless every database server and voter is reachable, and none has\n"
     "data or knows of an earlier start. Never run it from a startup script. To start a member's service,\n"
     "use systemctl.\n"
     "\n"
     "Example:\n"
     "    pgmesh start --key orders/operator/operator.key",
     options_start, command_start},
    {"cutover", "[--stop COMMAND] [--patroni URL]", "finish a migration by taking over from the source server",
     "A cluster created with \"pgmesh init --bootstrap follow\" replicates from a source server. This\n"
     "command ends that replication and makes the cluster writable. After its checks, the command runs\n"
     "--stop, or waits five minutes (--timeout) for you to stop the source. The first primary is promoted\n"
     "only if the last WAL record that it received is the source's shutdown checkpoint.\n"
     "\n"
     "pgmesh cannot fence the source. Pause whatever manages it beforehand, and never start it again.\n"
     "\n"
     "Example:\n"
     "    pgmesh cutover --stop 'ssh root@10.0.0.1 pg_ctlcluster 15 main stop'\n"
     "    pgmesh cutover --dry-run --patroni http://10.0.0.1:8008",
     options_cutover, command_cutover},
    {"join", "TOKEN@ADDRESS | --from URL | --key FILE --request FILE | --key FILE --folder DIR",
     "join this host to a cluster as a member",
     "With TOKEN@ADDRESS, as printed by \"pgmesh init --start\", this host joins as the member whose\n"
     "address it has. The member's directory is fetched and installed, the original is deleted, and the\n"
     "member is started.\n"
     "\n"
     "With --from, fetches the directory that \"pgmesh member invite\" stored on a member, from\n"
     "pgmesh-http on that member's host. The token is prompted for, or read from --token-file. The\n"
     "download is encrypted with the token, so the URL can be http. The directory is verified against\n"
     "the cluster's root key, which the token identifies, and is created completely or not at all.\n"
     "Requires curl. With --start, the member is then installed and started, and the directory, which\n"
     "contains its key, is removed.\n"
     "\n"
     "To keep the private key on the new host, take three steps. First, run this command there with\n"
     "--request and --key. Second, copy the request, which is not secret, to the host with the root key,\n"
     "and run \"pgmesh member add SPEC --sign REQUEST\". Third, copy the resulting directory back, and run\n"
     "this command with --folder and --key; it checks the certificate and decrypts PostgreSQL's\n"
     "passwords. The last two steps must print the same root key fingerprint.\n"
     "\n"
     "Example:\n"
     "    pgmesh join pgmesh-join-1-...@10.0.1.1:7400\n"
     "    pgmesh join --from http://10.0.1.1:8008 --start\n"
     "    pgmesh join --key db4.key --request db4.request\n"
     "    pgmesh join --key db4.key --folder db4",
     options_join, command_join},
    {"member", "add SPEC | invite SPEC | vote MEMBER on|off | rotate MEMBER | renew MEMBER | address MEMBER ADDRESSES | maintenance MEMBER on|off | replace MEMBER [ADDRESSES] | remove MEMBER | apply",
     "add, change, replace or remove a member",
     "\"add\" creates a key, a certificate and a member directory as \"init\" does, and informs all members.\n"
     "SPEC is as for \"init\": NAME,ROLE,SITE,ADDRESS[,...]. A database server is added to the cluster\n"
     "state at once; when started, it clones the data and becomes a standby. With --start, the command\n"
     "prints what to run on the new host, and waits until that host has fetched the directory.\n"
     "\n"
     "\"invite\" creates the same directory and stores it on the member queried, encrypted with a token\n"
     "that is shown once. The new host fetches it through pgmesh-http with \"pgmesh join --from URL\". A\n"
     "token works once, and expires after --valid. --list shows the stored invitations and whether they\n"
     "have been used, and --withdraw cancels one.\n"
     "\n"
     "\"vote\" gives a vote to a database server or witness, or takes it away. Decisions still require a\n"
     "majority of the voters (or of the sites).\n"
     "\n"
     "\"replace\" gives the name, role and vote of a lost member to a new, empty host, at the same or\n"
     "other ADDRESSES. It revokes the old key, prints what to run on the new host, and waits for it.\n"
     "Repeat the command to resume. See docs/runbooks/replace-host.md.\n"
     "\n"
     "\"remove\" takes away a member's vote. A database server first stops being synchronous, then leaves\n"
     "the cluster state and stops PostgreSQL. You cannot remove the primary, or a member without which\n"
     "too few voters would be reachable. With the root key, the member's certificate is revoked as well,\n"
     "so that no member accepts its key. With --kubernetes, the root key is taken from DIR, and the\n"
     "chart's values there are rewritten. --chart then deletes the member's pod, but keeps its volume.\n"
     "\n"
     "\"apply\" rewrites the chart's values after you have changed pg.pass or hosts.token in the directory\n"
     "of --kubernetes. --chart then deploys them.\n"
     "\n"
     "\"rotate\" replaces a member's key while it runs. The member creates the key and the root key signs\n"
     "it. Both keys are valid until every voter knows the new one; then the old one is refused. Run this\n"
     "on the member's host. If the root key is elsewhere, write a request with --request, and sign it\n"
     "there with --sign. \"renew\" issues a new certificate for the current key.\n"
     "\n"
     "\"maintenance\" turns maintenance mode on or off. A member in maintenance mode is not promoted and\n"
     "not used for reads, no commit waits for it, and no alert is raised while it is down. Automatic\n"
     "failover continues among the other members.\n"
     "\n"
     "\"address\" changes a member's addresses. Give them as in SPEC:\n"
     "ADDRESS[,ADDRESS...][,pg=ADDRESS[,ADDRESS]][,app=ADDRESS]. Then reload the services, starting with\n"
     "that member's.\n"
     "\n"
     "Example:\n"
     "    pgmesh member add db4,database,fra,10.0.1.4:7400 --root-key root.key --like /etc/pgmesh/db1 --out db4\n"
     "    pgmesh member invite wit3,witness,lux,10.0.3.3:7400 --root-key root.key --valid 2h\n"
     "    pgmesh member vote wit3 on\n"
     "    pgmesh member rotate db1 --root-key root.key\n"
     "    pgmesh member address db1 10.0.1.1,pg=10.1.1.1,10.2.1.1,app=10.0.1.1 --root-key root.key\n"
     "    pgmesh member maintenance db3 on\n"
     "    pgmesh member replace db2 --root-key root.key\n"
     "    pgmesh member remove db3 --root-key root.key\n"
     "    pgmesh member remove db3 --kubernetes orders --chart packaging/kubernetes",
     options_member, command_member},
    {"hosts", "[--site SITE] [--state STATE] | key --site SITE | join TOKEN | relay off",
     "list or add application hosts",
     "Application hosts follow the cluster without being members. There can be any number of them, each\n"
     "connected to a relay that runs next to a member. Without a subcommand, lists the\n"
     "hosts connected to the local relay, 20 at a time.\n"
     "\n"
     "\"key\" prints the join token for all hosts of a site. The token is derived from your admin key, so\n"
     "you can print it again later. --new creates a new token; the previous one remains valid until the\n"
     "next --new or --revoke-former. If a token was stolen, --new --revoke-former revokes it at once, for\n"
     "all hosts that use it.\n"
     "\n"
     "\"join\", on an application host, installs and starts the service with that token, and waits until a\n"
     "relay has accepted the host. Running it again changes nothing. If TOKEN is -, the token is read from\n"
     "standard input. --set takes the options of an observer, such as route_file, route_pgbouncer and\n"
     "hook.\n"
     "\n"
     "\"relay off\" stops directing hosts to a relay that has been shut down permanently. Run it against\n"
     "the witness or observer next to that relay.\n"
     "\n"
     "Example:\n"
     "    pgmesh hosts key --site fra\n"
     "    pgmesh hosts join pgmh1-... --set hook=/usr/local/bin/primary-changed\n"
     "    pgmesh hosts --site fra --state stalled\n"
     "    pgmesh hosts key --site fra --new --revoke-former",
     options_hosts, command_hosts},
    {"upgrade", "--to VERSION | --back", "upgrade PostgreSQL to a new major version, or undo the upgrade",
     "Run this as root on the primary's host, or through a control_command that leads there.\n"
     "First install the new version's packages on every database server.\n"
     "While PostgreSQL is still running, it checks programs, disk space and settings,\n"
     "and runs pg_upgrade --check. Then writes stop, the data is upgraded, and the cluster resumes with\n"
     "the same keys, members and journal. The standbys keep their table files if they can, and are\n"
     "re-cloned otherwise. If a step fails before the cluster resumes, the old version keeps running.\n"
     "See docs/runbooks/major-upgrade.md.\n"
     "\n"
     "With --back, the cluster returns to the data from before the upgrade, which this host has kept.\n"
     "Everything written since is lost, so a second admin, if there is one, must approve.\n"
     "\n"
     "Example:\n"
     "    pgmesh upgrade --to 17 --dry-run --config /etc/pgmesh/db1/node.conf\n"
     "    pgmesh upgrade --to 17 --root-key root.key\n"
     "    pgmesh upgrade --back --root-key root.key",
     options_upgrade, command_upgrade},
    {"operator", "list | key --out FILE | passphrase | add NAME | renew NAME | remove NAME | two-persons auto|on|off",
     "manage operators, their keys and their roles",
     "Each operator has a personal key. \"key\" creates one, encrypted with a passphrase, and prints its\n"
     "public part. \"passphrase\" changes the passphrase of a key file. \"add\" certifies a key with the\n"
     "root key and informs all members. \"remove\" revokes a key permanently.\n"
     "\"renew\" extends a key with --valid, or replaces it with --out or --public.\n"
     "\n"
     "A viewer cannot change anything. An operator can run switchover, drill, pause, resume, reinit,\n"
     "restart, member maintenance, and failover without data loss. An admin can run every command.\n"
     "\n"
     "Once there are two admins, destructive commands require two-person approval: failover\n"
     "--allow-data-loss, member remove, durability async, upgrade --back, and setting a parameter that\n"
     "runs a program or risks commits. They wait up to ten minutes for another admin to run \"pgmesh\n"
     "approve\". \"two-persons on\" always requires approval, \"off\" never does, and \"auto\" restores the\n"
     "default.\n"
     "\n"
     "Example:\n"
     "    pgmesh operator key --out ~/.config/pgmesh/operator.key\n"
     "    pgmesh operator passphrase --key orders/operator/operator.key\n"
     "    pgmesh operator add anna --role admin --public HEX --root-key root.key\n"
     "    pgmesh operator add bert --role operator --out bert.key --root-key root.key --valid 365\n"
     "    pgmesh operator renew bert --valid 365 --root-key root.key\n"
     "    pgmesh operator remove bert --root-key root.key",
     options_operator, command_operator},
    {"pending", "", "list commands that await approval",
     "Lists the commands that await approval by a second admin. Any member can be queried. A command\n"
     "expires after ten minutes, or when the cluster state changes.\n"
     "\n"
     "Example:\n"
     "    pgmesh pending",
     options_none, command_pending},
    {"approve", "NUMBER", "approve another admin's command",
     "Shows the command as the first admin signed it, signs it with your key, and runs it. A prefix of\n"
     "the number is enough. The journal records both names.\n"
     "\n"
     "Example:\n"
     "    pgmesh approve 5f3a --key ~/.config/pgmesh/operator.key",
     options_none, command_approve},
    {"root", "rotate | compact | passphrase", "manage the root key, or free space in the roster",
     "The root key certifies the members and operators of the cluster. Keep it offline, encrypted with a\n"
     "passphrase. \"passphrase\" changes or adds the passphrase, without contacting a member.\n"
     "\n"
     "\"rotate\" creates a new root key in --new FILE. The current key signs the new one, which then\n"
     "re-signs everything that is still valid. Members switch to it at once, or when they return. From\n"
     "then on, anything that the old key signs is refused. Requires an operator key.\n"
     "\n"
     "The roster is the signed list of members, operators, keys and cluster-wide settings, and its size is\n"
     "limited. \"compact\" frees the space used by revoked members and operators, unset parameters and\n"
     "removed sites. Upgrade all members and application hosts first: earlier versions cannot read the\n"
     "result.\n"
     "\n"
     "Example:\n"
     "    pgmesh root passphrase --root-key root.key\n"
     "    pgmesh root compact --root-key root.key\n"
     "    pgmesh root rotate --root-key root.key --new root-2027.key",
     options_root, command_root},
    {"control", "", "connect standard input and output to the local member",
     "Used for remote access: the control_command setting in pgmesh.conf runs this command on a member's\n"
     "host, for example through ssh. Commands are signed before they are sent, so your keys stay on your\n"
     "machine.\n"
     "\n"
     "Example:\n"
     "    pgmesh control --config /etc/pgmesh/db1/node.conf\n"
     "    control_command = ssh root@db1.example.org pgmesh control      in pgmesh.conf",
     options_control, command_control},
    {"completion", "bash | zsh", "print a completion script for bash or zsh",
     "Prints a shell script that completes commands, options and member names. Member names are fetched\n"
     "from the member that the configuration names.\n"
     "\n"
     "Example:\n"
     "    pgmesh completion bash > /etc/bash_completion.d/pgmesh\n"
     "    . <(pgmesh completion bash)",
     options_none, command_completion},
};
// clang-format on
const int commands_count = sizeof commands / sizeof *commands;

static int command_completion(struct inspect *x)
{
    return completion_print(x, commands, commands_count);
}

const char *commands_find_heading(const char *command)
{
    static const struct {
        const char *first, *heading;
    } groups[] = {
        {"status", "Monitor the cluster:"},  {"switchover", "Do planned maintenance:"},
        {"show", "Change settings:"},        {"doctor", "Investigate a problem:"},
        {"failover", "Repair the cluster:"}, {"init", "Create, extend or upgrade a cluster:"},
        {"operator", "Manage access:"},      {"completion", "Set up the shell:"},
    };
    for (size_t i = 0; i < sizeof groups / sizeof *groups; i++)
        if (strcmp(groups[i].first, command) == 0)
            return groups[i].heading;
    return NULL;
}

const struct command_row *commands_find(const char *name)
{
    for (int i = 0; i < commands_count; i++)
        if (strcmp(commands[i].name, name) == 0)
            return &commands[i];
    return NULL;
}

const char *commands_suggest(const char *name)
{
    const char *names[sizeof commands / sizeof *commands];
    for (int i = 0; i < commands_count; i++)
        names[i] = commands[i].name;
    return text_suggest(name, names, commands_count);
}
