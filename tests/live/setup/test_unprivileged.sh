#!/usr/bin/env bash
# An agent without privileges, as the packages run it, and a data directory that PostgreSQL's user has in a folder of root's: no copy can be made
# beside it, so it is made inside. The first one, and one that replaces data.
# LIMIT: 200
. "$(dirname "$0")/../lib.sh"
live_begin unprivileged
member db1 database fra
member db2 database ams
member wit1 witness lux
live_network
live_init
chmod 755 "$work/mesh"
for name in db1 db2; do
    install -d "$work/disk/$name"
    install -d -o postgres -g postgres -m 700 "$work/disk/$name/main"
    ln -s "$work/disk/$name/main" "$work/$name/data"
    chown -R postgres: "$work/mesh/$name"
    for_others pgmesh-node >/dev/null && for_others pgmesh-guard >/dev/null
    PROGRAMS[$name]=$work/bin
    HOST_ENV[$name]='setpriv --reuid=postgres --regid=postgres --init-groups'
done
start_all
must 'a cluster comes up from nothing' await 90 whole 1
must 'all have settled' await 30 settled 1
agent_user() { stat -c %U "/proc/$(agent_of "$1")"; }
expect 'the agents have no privileges' [ "$(agent_user db1) $(agent_user db2)" = 'postgres postgres' ]
standby=$(other_than "$(primary)")
before=$(copies "$standby")
sql "$(primary)" 'CREATE TABLE t AS SELECT generate_series(1, 1000) x'
pgmesh_as "$(primary)" reinit "$standby" >/dev/null
must 'the standby is copied anew' await 60 copied_since "$standby" "$before"
expect 'it has every row' await 20 eval '[ "$(sql "$standby" "SELECT count(*) FROM t")" = 1000 ]'
tidy() { [ -z "$(find "$work/disk/$standby" -maxdepth 2 -name '*pgmesh.*' ! -name '*.conf' ! -name '*.pass' -o -maxdepth 2 -name 'main.*')" ]; }
expect 'nothing is left of what was there before' await 30 tidy
exit "$failed"
