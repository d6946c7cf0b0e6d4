/* main.c: pgmesh, the mesh inspector and the operator's hand: a table of commands. */
#include "mesh/cli/aliases.h"
#include "mesh/cli/common/inspect.h"
#include "mesh/io/system/process.h"

#include <string.h>
#include <strings.h>

static int command_completion(struct inspect *x);

// clang-format off
static const struct command_row commands[] = {
    {"status", "", "the cluster at a glance: primary, lease, members, what if the primary died now",
     "Asks one member and prints what it knows: a headline, a table of the members, and who would take over.\n"
     "Exit code 0: a primary serves; 4: there is none, or this member does not reach a quorum.\n"
     "\n"
     "Example:\n"
     "    pgmesh status --config /etc/pgmesh/db1/node.conf\n"
     "    pgmesh status --output json | jq -r .primary",
     options_none, command_status},
    {"members", "", "each member in detail: addresses, health, readiness to take over, what it reports",
     "The same facts as \"status\", one paragraph for each member, with every address and what bars a promotion.\n"
     "\n"
     "Example:\n"
     "    pgmesh members",
     options_none, command_members},
    {"links", "", "who hears whom: the matrix with round trips, cuts that go one way, paths by way of others",
     "Each row is a member, each column one that it should hear: the round trip over their own link in milliseconds,\n"
     "or what is wrong with it; below, a sentence for each link that is not as it should be. While any path is left\n"
     "between two members heartbeats find it, so a silent link alone changes nothing.\n"
     "\n"
     "Example:\n"
     "    pgmesh links\n"
     "    pgmesh links --output json | jq -r '.troubles[]'",
     options_none, command_links},
    {"ready", "", "if the primary died now: who takes over, how soon, what is at risk, what blocks it",
     "For monitoring, and before any work. Exit code 0: ready; 1: degraded (somebody would take over, but something is\n"
     "not as it should be); 2: not ready (nobody would, by itself); 3: no contact with a member.\n"
     "\n"
     "Example:\n"
     "    pgmesh ready\n"
     "    pgmesh ready --output json | jq -r '.findings[]'",
     options_none, command_ready},
    {"watch", "[--interval SECONDS]", "the status, links and events, live; q quits",
     "Draws the whole terminal anew every second, also after it was resized. Keys: q quits, l and e show and hide links\n"
     "and events. Into a pipe it prints a plain snapshot per interval, with --output json one document a line.\n"
     "\n"
     "Example:\n"
     "    pgmesh watch\n"
     "    pgmesh watch --interval 5 --count 12 > minute.txt",
     options_watch, command_watch},
    {"doctor", "", "checks network, clock, disks, files, PostgreSQL's settings and the layout, with a hint each",
     "What any member tells is checked from anywhere. On a member's host, as root and with its own node.conf, its disks\n"
     "(a write and a flush in a file that has no name), the modes of its secrets, and PostgreSQL's settings (through\n"
     "psql) are checked as well. Nothing is changed. Exit code 1 when there is a warning or worse.\n"
     "\n"
     "Example:\n"
     "    pgmesh doctor --config /etc/pgmesh/db1/node.conf\n"
     "    pgmesh doctor --output json | jq -r '.checks[] | select(.level == \"bad\") | .fact, .hint'",
     options_none, command_doctor},
    {"simulate", "cut SITE... | lose MEMBER...", "what each side would do if a site were cut off or members were lost",
     "Counts quorums, sync sets and candidates by the very rules that the members follow, from what one of them sees\n"
     "now. Nothing is changed. \"cut\" takes members as well: their hosts go on without the network.\n"
     "\n"
     "Example:\n"
     "    pgmesh simulate cut fra\n"
     "    pgmesh simulate lose db1 wit1 --output json | jq -r .writes",
     options_none, command_simulate},
    {"where", "", "where the primary or the replicas are, for scripts",
     "Prints a connection string without user, database and password. The replicas are the standbys that stream and\n"
     "replay within replica_lag_kb, as the asked member knows; their string prefers standbys and takes any of them.\n"
     "Exit code 4, and nothing on standard output, when no primary serves or there is no such replica.\n"
     "\n"
     "Example:\n"
     "    pgmesh where --role replica --format uri\n"
     "    psql \"$(pgmesh where) dbname=orders user=app\"\n"
     "    export $(pgmesh where --format env); pg_dump orders",
     options_where, command_where},
    {"why", "[TERM]", "the dossier of a failover: who agreed, on which evidence, sealed data, times",
     "Prints the certificate by which a term was decided, and verifies it offline against the cluster file: the\n"
     "signatures of those who promised, sealed and accepted, and that they were enough. Without TERM: the last\n"
     "change of primary. Exit code 1 when the certificate does not hold.\n"
     "\n"
     "Example:\n"
     "    pgmesh why          the last one\n"
     "    pgmesh why 7        how term 7 came about\n"
     "    pgmesh why --certificate FILE --cluster-file cluster     one that somebody sent, without any member\n"
     "    pgmesh why --from why.json --cluster-file cluster        a saved answer",
     options_why, command_why},
    {"why-not", "[--since TIME]", "the takeovers that were considered and refused: who answered what",
     "Each database notes when it would have taken over and a quorum did not agree, when it asked and was refused,\n"
     "when a pause held it back, and when too few standbys were there to prove that no commit is lost. So ask a\n"
     "database; each has a journal of its own.\n"
     "\n"
     "Example:\n"
     "    pgmesh why-not --since 12h\n"
     "    pgmesh why-not --control /etc/pgmesh/db2/state/control.sock",
     options_why_not, command_why_not},
    {"history", "[--orders [--since TIME | --verify FILE]]", "the terms so far: when, who, why, how soon it was ready",
     "One row for each change of primary that the member's journal holds.\n"
     "\n"
     "With --orders: what people ordered, who signed and approved it, and what came of it. The newest 500 are shown. The\n"
     "journal keeps 8 MB; to keep orders for longer, copy them to a file every day. It has them as they were signed: with\n"
     "--verify FILE and the cluster's file anybody can prove them later, without a member.\n"
     "\n"
     "Example:\n"
     "    pgmesh history --output json\n"
     "    pgmesh history --orders --since 1d --output json >> /var/log/pgmesh-orders.json\n"
     "    pgmesh history --orders --verify /var/log/pgmesh-orders.json --cluster-file /etc/pgmesh/db1/cluster",
     options_history, command_history},
    {"switchover", "[--to MEMBER] [--at TIME]", "make a standby the primary, as planned, without losing anything",
     "The primary stops cleanly once the standby has all its WAL, and the standby takes over; clients see writes wait\n"
     "for a fraction of a second. Refused, with the reason, when the standby does not qualify. Without --to it proposes the one\n"
     "that would take over, and asks. Needs the operator's key (pgmesh.conf names it).\n"
     "\n"
     "With --at the members keep the order until then; \"status\" shows it. It is not carried out when the cluster is not whole\n"
     "at that time, nor more than five minutes late: \"status\" then tells why.\n"
     "\n"
     "Example:\n"
     "    pgmesh switchover --to db2\n"
     "    pgmesh switchover --at 02:00\n"
     "    pgmesh switchover --cancel",
     options_to, command_switchover},
    {"restart", "[MEMBER | --pending] [--at TIME]", "restart PostgreSQL: of one member, or of all in turn",
     "One database after the other, the primary last. Whose turn it is confirms no commits meanwhile, and the next one's\n"
     "turn comes when it does again, so commits do not wait. It stops at the first one that does not come back. The members\n"
     "carry it out: if you end this command, they go on. In the end a standby takes over, and the former primary restarts as a\n"
     "standby. Named alone, the primary restarts where it is, and stays the primary.\n"
     "\n"
     "--pending restarts those in which a changed parameter waits for it. --at is as for \"switchover\".\n"
     "\n"
     "Example:\n"
     "    pgmesh restart db2\n"
     "    pgmesh restart --pending\n"
     "    pgmesh restart --at '2026-12-24 02:00'\n"
     "    pgmesh restart --cancel",
     options_restart, command_restart},
    {"drill", "[--to MEMBER]", "a planned switchover and back, with the outage as applications saw it",
     "For a monthly timer: proves that the other host can serve, and that the way back works. It begins only when\n"
     "\"pgmesh ready\" says ready, and waits after each leg until it says so again. When that takes too long the primary goes\n"
     "back all the same, if nothing can be lost by that (exit code 1). The observers measure; --output json keeps the\n"
     "figures. Needs the operator's key.\n"
     "\n"
     "Example:\n"
     "    pgmesh drill\n"
     "    pgmesh drill --to db3 --output json >> /var/log/pgmesh-drills.json",
     options_drill, command_drill},
    {"failover", "--to MEMBER", "make a standby the primary when there is none",
     "For what the mesh does not do by itself: while paused, or with data at risk. The votes of a quorum are needed all\n"
     "the same. With --allow-data-loss it goes on without the seals that would prove that no acknowledged commit is\n"
     "missing; then the cluster's name and the current term must be typed, as \"pgmesh status\" shows them.\n"
     "\n"
     "Example:\n"
     "    pgmesh failover --to db2\n"
     "    pgmesh failover --to db3 --allow-data-loss --cluster orders --term 7",
     options_failover, command_failover},
    {"pause", "[--reason TEXT]", "no automatic failover until \"resume\"; lease and fencing go on",
     "For maintenance. The reason is kept in the record and shown by every \"status\".\n"
     "\n"
     "Example:\n"
     "    pgmesh pause --reason 'network works, back at 14:00'",
     options_reason, command_pause},
    {"resume", "", "automatic failover again",
     "Ends a pause.\n"
     "\n"
     "Example:\n"
     "    pgmesh resume",
     options_none, command_resume},
    {"readmit", "MEMBER", "let a voter that lost its votes (its store) vote again",
     "A voter whose store is lost or rolled back does not vote, for it may have promised what it no longer knows.\n"
     "Readmitting gives it a new epoch; do it once its disk is repaired or replaced for good.\n"
     "\n"
     "Example:\n"
     "    pgmesh readmit wit1",
     options_none, command_readmit},
    {"reinit", "MEMBER", "replace the data of a standby with a fresh clone",
     "The standby's data directory is set aside and cloned again, by default from a nearby standby. The primary\n"
     "cannot be re-cloned.\n"
     "\n"
     "Example:\n"
     "    pgmesh reinit db3",
     options_none, command_reinit},
    {"durability", "async|sync|strict | sites 1|2", "whether a commit waits for standbys, and where, from now on",
     "sync: a standby confirms each commit, as long as there is one. strict: writes wait for one. async: none confirms.\n"
     "sites 2: one in another site than the primary's confirms it, too, so that any one site may be lost; each commit waits for\n"
     "the way there and back. Without such a standby sync goes on in one site, and strict waits. sites 1 ends that.\n"
     "Towards more safety the answer comes when it is true: PostgreSQL waits for a set of standbys that have caught up.\n"
     "\n"
     "Example:\n"
     "    pgmesh durability strict\n"
     "    pgmesh durability sites 2",
     options_none, command_durability},
    {"set", "NAME=VALUE...", "parameters of PostgreSQL, on all databases at once",
     "PostgreSQL is asked first. Then each host takes the value, also one that is away now, or comes later. Where a host's\n"
     "node.conf has a value of its own (pg.NAME), that counts. The answer tells where it is in force, and where PostgreSQL must\n"
     "be restarted for it. What can make PostgreSQL run a program or lose commits takes two admins where there are two.\n"
     "\n"
     "Example:\n"
     "    pgmesh set max_connections=300\n"
     "    pgmesh set work_mem=64MB log_min_duration_statement=500ms",
     options_none, command_set},
    {"unset", "NAME...", "parameters that are not the whole cluster's affair any more",
     "Each host goes back to its own value, or to PostgreSQL's default.\n"
     "\n"
     "Example:\n"
     "    pgmesh unset work_mem",
     options_none, command_unset},
    {"show", "[NAME...]", "parameters that are set for the whole cluster, and where they are in force",
     "Lists each parameter, its value, the hosts that have another one, and those where it waits for a restart. With names: what\n"
     "became of these on each host.\n"
     "\n"
     "Example:\n"
     "    pgmesh show\n"
     "    pgmesh show max_connections",
     options_none, command_show},
    {"member", "add SPEC | invite SPEC | vote MEMBER on|off | rotate MEMBER | renew MEMBER | address MEMBER ADDRESSES | maintenance MEMBER on|off | remove MEMBER",
     "who belongs to the cluster and who votes: one change at a time",
     "\"add\" makes key, certificate and a ready folder as \"init\" does, and tells all members. SPEC is that of \"init\":\n"
     "NAME,ROLE,SITE,ADDRESS[,...]. A database gets its place at once: started, it copies its data from the primary and\n"
     "follows. With --start the command prints what to type on the new host, and waits until that has fetched the folder.\n"
     "\n"
     "\"invite\" makes the same, and leaves the folder with the member that is asked, closed by a token that is shown once.\n"
     "The new host fetches it there, by way of pgmesh-http: \"pgmesh join --from URL\". A token is used up by that, and ends\n"
     "after --valid. --list shows who is invited at the member and who has come, --withdraw takes one back.\n"
     "\n"
     "\"vote\" gives a database or witness a vote, or takes it; the others go on deciding by majority (or by sites).\n"
     "\"remove\" takes a member's vote and, of a database, its place: it leaves the sync set first, then the record, and\n"
     "stops its PostgreSQL. Refused: the primary, and whatever would leave too few voters that answer.\n"
     "\n"
     "With the root key its certificate is revoked as well: no member takes its key any more.\n"
     "\n"
     "\"rotate\" gives a member another key, while it serves: the member makes it itself, the root key signs it, and both are\n"
     "good until every voter has heard; then the former one is refused. Ask the member on its own host; where the root key\n"
     "is elsewhere, --request writes a file there, and --sign takes it here. \"renew\" makes a new certificate for the key\n"
     "that it has.\n"
     "\n"
     "\"maintenance\" leaves a member alone while its host is worked on: it is not promoted, not read from, no commit waits\n"
     "for it, and nobody is alarmed when it is away. The others go on protecting the service.\n"
     "\n"
     "\"address\" says where a member is reached from now on: ADDRESS[,ADDRESS...][,pg=ADDRESS[,ADDRESS]][,app=ADDRESS], as behind\n"
     "the site in SPEC. Then reload the services, that member's first.\n"
     "\n"
     "Example:\n"
     "    pgmesh member add db4,database,fra,10.0.1.4:7400 --root-key root.key --like /etc/pgmesh/db1 --out db4\n"
     "    pgmesh member invite wit3,witness,lux,10.0.3.3:7400 --root-key root.key --valid 2h\n"
     "    pgmesh member vote wit3 on\n"
     "    pgmesh member rotate db1 --root-key root.key\n"
     "    pgmesh member address db1 10.0.1.1,pg=10.1.1.1,10.2.1.1,app=10.0.1.1 --root-key root.key\n"
     "    pgmesh member maintenance db3 on\n"
     "    pgmesh member remove db3 --root-key root.key",
     options_member, command_member},
    {"recover", "--root-key FILE", "new voters, when a majority of the old ones is lost for good",
     "Asks one member that is left, shows who is left, what their stores and databases hold, whether acknowledged\n"
     "commits may be missing, and who must certainly be dead; asks for the cluster's name; then the root key's word makes\n"
     "those left the voters, and a takeover follows by itself. Lost voters that come back have no vote, and their data is\n"
     "rewound. Refused while a majority is heard. \"docs/runbooks/lost-majority.md\" goes through it.\n"
     "\n"
     "If the primary is lost after a major upgrade, before any standby has been cloned, this command returns the\n"
     "cluster to the standbys' old data. That needs --allow-data-loss, and works with a majority too.\n"
     "\n"
     "A voter that is cut off and goes on looks as one that is lost: pgmesh cannot tell. Cut the power of those first.\n"
     "\n"
     "Example:\n"
     "    pgmesh recover --dry-run --config /etc/pgmesh/db3/node.conf\n"
     "    pgmesh recover --root-key root.key --config /etc/pgmesh/db3/node.conf\n"
     "    pgmesh recover --root-key root.key --confirm orders --fenced db1,wit1,wit2 --output json",
     options_recover, command_recover},
    {"upgrade", "--to VERSION | --back", "another major version of PostgreSQL, by pg_upgrade; and the way back",
     "Typed on the primary's host, as root, with the new version's packages on every database's host. First everything is\n"
     "checked while PostgreSQL serves: programs, room, settings, and the data by pg_upgrade --check. Then writes stop, the\n"
     "data are upgraded, and the cluster goes on with them: keys, members and journal stay. Standbys are copied anew. What\n"
     "fails before leaves the old version serving. \"docs/runbooks/major-upgrade.md\" goes through it.\n"
     "\n"
     "With --back the cluster goes on with the data of before the upgrade, which this host has kept. What was written since\n"
     "is lost, so it takes a second admin where there is one.\n"
     "\n"
     "Example:\n"
     "    pgmesh upgrade --to 17 --dry-run --config /etc/pgmesh/db1/node.conf\n"
     "    pgmesh upgrade --to 17 --root-key root.key\n"
     "    pgmesh upgrade --back --root-key root.key",
     options_upgrade, command_upgrade},
    {"join", "TOKEN@ADDRESS | --from URL | --key FILE --request FILE | --key FILE --folder FOLDER",
     "on a new host: fetches its folder by a token; or makes its key, which never leaves",
     "With TOKEN@ADDRESS, as \"pgmesh init --start\" prints it on the first host, this host becomes the member that has one of its\n"
     "addresses: its folder is fetched, installed and started, and remains nowhere else.\n"
     "\n"
     "With --from, fetches the folder that \"pgmesh member invite\" left with a member, from pgmesh-http on that member's host.\n"
     "The token is asked for, or read from --token-file: it alone opens what comes, so the URL may be http. The folder is\n"
     "checked against the cluster's root key, which the token names, and is there in full or not at all. Wants curl. With\n"
     "--start the member is then installed and started, and the folder, which holds its key, removed.\n"
     "\n"
     "With --request, makes a key in --key FILE and writes what it asks for, which is no secret. Where the root key is,\n"
     "\"pgmesh member add SPEC --sign REQUEST\" certifies it and makes a folder without any secret in it. With --folder, here\n"
     "again, the folder and the key come together: the certificate must be for this very key, and PostgreSQL's passwords are\n"
     "opened by it. Compare the root key's fingerprint that both print.\n"
     "\n"
     "Example:\n"
     "    pgmesh join pgmesh-join-1-...@10.0.1.1:7400\n"
     "    pgmesh join --from http://10.0.1.1:8008 --start\n"
     "    pgmesh join --key db4.key --request db4.request\n"
     "    pgmesh join --key db4.key --folder db4",
     options_join, command_join},
    {"hosts", "[--site SITE] [--state STATE] | key --site SITE | join LINE | relay off",
     "application hosts: by name, and how any number of them joins",
     "Application hosts follow the cluster without being members: any number of them, each connected to a relay beside a witness or\n"
     "an observer. Without a word, names those that the relay on this host serves, 20 at a time.\n"
     "\n"
     "\"key\" prints the line by which all hosts of a site join, made with your key, which must be an admin's; it can be printed\n"
     "again. With --new it is another one: hosts that have the former line go on, until the next --new or --revoke-former. If a line\n"
     "was stolen, --new --revoke-former ends it at once, for all hosts that have it.\n"
     "\n"
     "\"join\", on an application host, takes that line, installs and starts the service, and waits until a relay has let this host\n"
     "in. Given again, it changes nothing. - reads the line from the standard input. --set gives options that an observer has, such as route_file,\n"
     "route_pgbouncer and hook.\n"
     "\n"
     "\"relay off\", asked of the witness or observer beside it, leads hosts no more to a relay that was stopped for good.\n"
     "\n"
     "Example:\n"
     "    pgmesh hosts key --site fra\n"
     "    pgmesh hosts join pgmh1-... --set hook=/usr/local/bin/primary-changed\n"
     "    pgmesh hosts --site fra --state stalled\n"
     "    pgmesh hosts key --site fra --new --revoke-former",
     options_hosts, command_hosts},
    {"root", "rotate | passphrase", "another root key for the cluster, another passphrase for its file",
     "The root key signs who belongs to the cluster. Keep it offline, under a passphrase. \"passphrase\" changes that, or adds\n"
     "one; no member is asked.\n"
     "\n"
     "\"rotate\" makes a new root key in --new FILE; the present one signs it, and the new one signs anew whatever stands. All\n"
     "members take it at once, those that are away when they come back. From then on what the former one signs is\n"
     "refused. Needs the operator's key.\n"
     "\n"
     "Example:\n"
     "    pgmesh root passphrase --root-key root.key\n"
     "    pgmesh root rotate --root-key root.key --new root-2027.key",
     options_root, command_root},
    {"operator", "list | key --out FILE | passphrase | add NAME | remove NAME | two-persons auto|on|off", "who may order what: viewers, operators, admins",
     "Each person has a key of their own. \"key\" makes one under a passphrase and prints its public part; \"passphrase\" gives\n"
     "the file of one another passphrase; \"add\" certifies it\n"
     "with the root key and tells all members; \"remove\" revokes it, for good. A viewer orders nothing; an operator orders\n"
     "switchover, drill, pause, resume, reinit, restart, member maintenance, and failover without loss; an admin\n"
     "everything.\n"
     "\n"
     "From the second admin on, orders that destroy (failover --allow-data-loss, member remove, durability async,\n"
     "upgrade --back, and setting a parameter that runs a program or risks commits) take two:\n"
     "they wait until another admin approves them (\"pgmesh approve\"), ten minutes at most. \"two-persons\" says always or\n"
     "never instead (auto: as said).\n"
     "\n"
     "Example:\n"
     "    pgmesh operator key --out ~/.config/pgmesh/operator.key\n"
     "    pgmesh operator passphrase --key orders/operator/operator.key\n"
     "    pgmesh operator add anna --role admin --public HEX --root-key root.key\n"
     "    pgmesh operator add bert --role operator --out bert.key --root-key root.key --valid 365\n"
     "    pgmesh operator remove bert --root-key root.key",
     options_operator, command_operator},
    {"pending", "", "the orders that wait for a second person",
     "Every member knows them. An order is forgotten after ten minutes, and when the record changes meanwhile.\n"
     "\n"
     "Example:\n"
     "    pgmesh pending",
     options_none, command_pending},
    {"approve", "NUMBER", "sign another admin's order as the second person",
     "The order is shown as its first signature covers it, signed with your key, and carried out. The beginning of the number\n"
     "will do. Both names are in the journal.\n"
     "\n"
     "Example:\n"
     "    pgmesh approve 5f3a --key ~/.config/pgmesh/operator.key",
     options_none, command_approve},
    {"init", "--cluster NAME --out FOLDER --member SPEC ...", "make keys, certificates and one ready folder per member",
     "Makes FOLDER with a folder for each member, the operator's folder, and the cluster's root key; then prints the commands\n"
     "that install each member on its host (\"pgmesh-node --config FOLDER/node.conf\" or \"pgmesh-witness\" is all there is to\n"
     "start). Root key and operator's key are closed by a passphrase: it is asked for at the terminal, twice, or read from\n"
     "--passphrase-file. Only --open-root-key leaves both to the modes of their files, --open-operator-key the operator's.\n"
     "\n"
     "A member is NAME,ROLE,SITE,ADDRESS[,ADDRESS...][,pg=ADDRESS[,ADDRESS]][,app=ADDRESS][,data=FOLDER]\n"
     "[,OPTION=VALUE...]. ROLE: database, witness (votes, holds no data) or observer (measures outages and routes applications; no vote). ADDRESS: HOST[:PORT]\n"
     "at which the others reach it; without a port it is 7400. pg=: where they reach its PostgreSQL, over one network or two, if\n"
     "that is elsewhere; app=: where applications do; without a port it is 5432. OPTION: any option of node.conf, see \"pgmesh config sample\"; put a VALUE with commas into '...'.\n"
     "\n"
     "With --start, on the host of a member, nothing need be copied: the command prints what to type on the other hosts, waits for\n"
     "them, and starts the member of this host. With --adopt the PostgreSQL of this host becomes the first primary, and its\n"
     "configuration goes to every database; --dry-run prints what will be different.\n"
     "\n"
     "Example:\n"
     "    pgmesh init --adopt --dry-run --cluster orders --out orders --members members.txt\n"
     "    pgmesh init --cluster orders --out orders \\\n"
     "        --member db1,database,fra,10.0.1.1 --member db2,database,ams,10.0.2.1 \\\n"
     "        --member wit1,witness,lux,10.0.3.1",
     options_init, command_init},
    {"config", "check FILE... | show FILE | sample", "check configuration files, show what is in force, print a sample",
     "\"check\" reads node.conf files as the daemons would (with cluster file and keys) and complains with file and\n"
     "line. It explains settings of other programs and of older PostgreSQL, and finds them in a postgresql.conf,\n"
     "recovery.conf, repmgr.conf or patroni.yml as well. \"show\" prints every option as it is in force, \"sample\" each with\n"
     "its default.\n"
     "\n"
     "Example:\n"
     "    pgmesh config check orders/*/node.conf /etc/patroni/patroni.yml\n"
     "    pgmesh config show /etc/pgmesh/db1/node.conf\n"
     "    pgmesh config sample > node.conf",
     options_none, command_config},
    {"completion", "bash | zsh", "completion of commands, options and members for the shell",
     "Prints a script for the shell, made from this program's own table of commands. Names of members are asked of the\n"
     "member that the configuration names.\n"
     "\n"
     "Example:\n"
     "    pgmesh completion bash > /etc/bash_completion.d/pgmesh\n"
     "    . <(pgmesh completion bash)",
     options_none, command_completion},
};
// clang-format on
enum { COMMANDS = sizeof commands / sizeof *commands };

static int command_completion(struct inspect *x)
{
    return completion_print(x, commands, COMMANDS);
}

static int help(struct inspect *x)
{
    struct output *o = &x->out;
    output_text(o, 0,
                "pgmesh inspects and commands a mesh of PostgreSQL servers, by way of one of its members.");
    output_blank(o);
    output_text(o, 0, "usage: pgmesh COMMAND [OPTIONS]");
    for (int i = 0; i < COMMANDS; i++)
        output_text(o, 14, "  %-11s %s", commands[i].name, commands[i].summary);
    output_blank(o);
    output_text(
        o, 0,
        "\"pgmesh COMMAND --help\" explains each, with an example; \"pgmesh help patronictl\" (repmgr, pg_autoctl) "
        "names each under the name that you know, and \"pgmesh help backup\" where any other word leads; "
        "\"pgmesh --version\" prints the version. "
        "The member is found by --control SOCKET, "
        "--config FILE, $PGMESH_CONFIG or /etc/pgmesh/pgmesh.conf.");
    output_text(
        o, 0,
        "Exit codes: 0 done, 1 refused or failed, 2 wrong usage, 3 no contact with a member, "
        "4 no primary or no quorum, 5 no permission, 6 unknown or ambiguous name, 7 another cluster, "
        "8 what it rested on has changed, 9 it waits for a second person. \"ready\" has its own: 0 ready, 1 degraded, 2 not ready.");
    return EXIT_OK;
}

static const struct command_row *command_find(const char *name)
{
    for (int i = 0; i < COMMANDS; i++)
        if (strcmp(commands[i].name, name) == 0)
            return &commands[i];
    return NULL;
}

static int unknown_command(struct inspect *x, const char *name)
{
    const char *names[COMMANDS],
        *near = aliases_hint(name,
                            x->at + 1 < x->argc && x->argv[x->at + 1][0] != '-' ? x->argv[x->at + 1] : NULL);
    if (near != NULL)
        return usage(x, text("unknown command \"%s\"", name), near);
    for (int i = 0; i < COMMANDS; i++)
        names[i] = commands[i].name;
    near = text_nearest(name, names, COMMANDS);
    return usage(x, text("unknown command \"%s\"", name),
                 near == NULL ? NULL : text("Perhaps \"%s\" was meant.", near));
}

/* A complaint about the first argument already comes in the form that the last one asks for. */
static bool wants_json(int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
        if (strcmp(argv[i], "--output=json") == 0 ||
            (i + 1 < argc && strcmp(argv[i + 1], "json") == 0 &&
             (strcmp(argv[i], "--output") == 0 || strcmp(argv[i], "-o") == 0)))
            return true;
    return false;
}

static int print_version(struct output *o)
{
    output_text(o, 0, "pgmesh %s", PGMESH_VERSION);
    return EXIT_OK;
}

static int run(int argc, char **argv)
{
    static char option[] = "--help";
    struct inspect x = {.argc = argc, .argv = argv, .at = 1};
    int code = EXIT_OK;
    output_begin(&x.out, stdout, stderr);
    x.out.json = wants_json(argc, argv);
    while (x.at < argc && argv[x.at][0] == '-') {
        if (strcmp(argv[x.at], "--version") == 0) {
            return print_version(&x.out);
        }
        if (!args_common(&x, &code))
            return code;
        if (strcmp(argv[x.at - 1], "--help") == 0)
            return help(&x);
    }
    if (x.at < argc && strcmp(argv[x.at], "help") == 0 && x.at + 1 < argc) {
        const char *topic = command_find(argv[x.at + 1]) == NULL ? aliases_topic(argv[x.at + 1]) : NULL;
        if (aliases_tell(&x.out, argv[x.at + 1]))
            return EXIT_OK;
        if (topic != NULL) {
            output_text(&x.out, 0, "%s", topic);
            return EXIT_OK;
        }
        const char *ours = command_find(argv[x.at + 1]) == NULL ? aliases_command(argv[x.at + 1]) : NULL;
        argv[x.at] = ours != NULL ? (char *)ours : argv[x.at + 1];
        argv[x.at + 1] = option;
    }
    if (x.at >= argc || strcmp(argv[x.at], "help") == 0) {
        help(&x);
        return x.at >= argc ? EXIT_USAGE : EXIT_OK;
    }
    if (strcmp(argv[x.at], "version") == 0)
        return print_version(&x.out);
    const struct command_row *command = command_find(argv[x.at]);
    if (command == NULL)
        return unknown_command(&x, argv[x.at]);
    x.command = command;
    x.at++;
    return command->run(&x);
}

int main(int argc, char **argv)
{
    process_begin();
    process_no_core();
    return process_end("pgmesh", run(argc, argv));
}
