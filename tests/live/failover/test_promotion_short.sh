#!/usr/bin/env bash
# db2 is elected, and loses the end of its WAL before it is promoted.  It gives its term up, its next seal still
# states the certified position, and db3 takes over with every commit.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/wal_damage.sh"
live_begin promotion_short
cat >"$work/gate" <<GATE
#!/bin/sh
touch "$work/db2/elected"
for _ in \$(seq 300); do [ ! -e "$work/go" ] || exit 0; sleep 0.1; done
GATE
chmod 755 "$work/gate"
member db1 database fra
member db2 database ams "priority=200,promote_program=$work/gate,promote_program_timeout=40s"
member db3 database ams
member wit1 witness lux
member wit2 witness lux
live_cluster
begin_with_db1 2

read -r segment offset < <(locate_wal db1 'pg_current_wal_flush_lsn() + 100000')
sql db1 'CREATE TABLE filler AS SELECT generate_series(1, 20000)' app
position=$(flush_position db1)
must 'db2 receives the table' await 20 has_received db2 "$position"
must 'db3 receives the table' await 20 has_received db3 "$position"
# An orderly stop sends both standbys the same WAL, so that db2's priority decides.
kill -INT "$(postmaster_of db1)"
must 'db2 is elected' await 30 test -e "$work/db2/elected"
crash db1

damage_wal db2 "$segment" "$offset"
postmaster=$(postmaster_of db2)
kill_postmaster db2
has_restarted() { has_other_postmaster db2 "$postmaster" && sql db2 'SELECT 1' >/dev/null 2>&1; }
must 'its PostgreSQL starts again' await 30 has_restarted
touch "$work/go"
must 'db3 takes over' await 60 primary_is db3
expect 'db2 has told why it was not promoted' has_logged db2 'which this server reported in its election'
expect 'no row is missing' [ "$(sql db3 'SELECT count(*) FROM filler' app)" = 20000 ]
expect 'db2 follows db3' await 40 is_standby db2

# No fault can be injected between the last look at replay and the promotion.  So the agent is given the note that
# it would find if it had ended during a promotion that had to reach further than it did.
timeline=$(sql db3 "SELECT ltrim(left(pg_walfile_name(pg_current_wal_lsn()), 8), '0')")
must 'db2 acknowledges the commits of db3' await 30 eval '[ "$(field db3 ".sync.members[0]")" = db2 ]'
echo "$(head -n 1 "$work/mesh/db3/state/hand.directory") $timeline 1 ff000000 ff000000" >"$work/mesh/db3/state/hand.promotion"
kill_agent db3
expect 'a timeline that began too early is noticed' await 30 has_logged db3 'forked at .* which this server had already replayed'
expect 'that primary is replaced' await 40 primary_is db2
