#!/usr/bin/env bash
# Every command of the inspector, on a real mesh: what it says when all is well, when a link is cut, and after a failover.
# LONG
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin inspector
three_databases
live_cluster
writer_start app --every-ms 20

export COLUMNS=200 # no sentence is broken
control() { printf '%s/mesh/%s/state/control.sock' "$work" "$1"; } # name
ask() { # name, command...
    local name=$1
    shift
    "$LIVE_BIN/pgmesh" "$@" --control "$(control "$name")"
}
# Exit code wanted, extended regular expression expected, then as ask().
says() {
    local wanted=$1 pattern=$2 out code=0
    shift 2
    out=$(ask "$@" 2>&1) || code=$?
    [ "$code" = "$wanted" ] && grep -Eq -- "$pattern" <<<"$out" && return
    said="exit code $code: $out"
    return 1
}
tells() { # jq expression, then as ask()
    local expression=$1
    shift
    ask "$@" --output json 2>/dev/null | jq -e "$expression" >/dev/null 2>&1
}
check() { # what, seconds, command...
    local what=$1 seconds=$2
    shift 2
    said=
    if await "$seconds" "$@"; then ok "$what"; else not_ok "$what"; sed 's/^/# /' <<<"$said"; fi
}

# ---- all is well
must 'the cluster is whole' await 30 settled 2
check 'status' 5 says 0 'If db1 died now: db[23] takes over in about 0.7 s' db1 status
check 'members' 5 says 0 'nothing prevents a promotion' db1 members
check 'links: everybody hears everybody' 10 says 0 'Every member has a working direct link to every other' db2 links
check 'links: round trips are measured' 10 tells '[.links[] | select(.rtt_us != null)] | length == 30' app links
check 'ready' 20 says 0 '^ready' wit1 ready
check 'simulate: the site of the primary' 5 says 0 'Writes stop for about' db1 simulate cut fra
check 'simulate: a witness' 5 tells '.writes == "go_on"' db1 simulate lose wit1
check 'why-not: nothing yet' 5 says 0 'No failover was refused' db2 why-not
check 'history' 5 tells '.history | length == 1' db1 history
check 'completion knows the members' 5 says 0 '^wit2$' db1 completion members

# ---- by what the hosts sort text
if sql db1 "CREATE DATABASE words TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'en'"; then
    check 'every member knows by which library each database sorts' 15 tells \
        '[.members[] | select(.role == "database") | .collation_version | startswith("ICU ")] == [true, true, true]' wit1 status
    check 'ready: they sort alike' 5 says 0 '^ready' wit1 ready
else
    say 'this PostgreSQL has no ICU'
fi

# ---- doctor on a database's own host
doctor() { # jq expression; its exit code also tells of the machine's own disks and clock
    said=$(in_net db1 "$LIVE_BIN/pgmesh" doctor --config "$work/mesh/db1/node.conf" --output json 2>/dev/null || :)
    jq -e "$1" <<<"$said" >/dev/null
}
check 'doctor: every address takes a connection' 5 doctor '[.checks[] | select(.area == "network")] | length == 9 and all(.level == "good")'
check 'doctor: PostgreSQL was asked' 5 doctor '[.checks[] | select(.area == "postgres")] | length > 0 and all(.level == "good" or .level == "note")'
check 'doctor: files and disks' 5 doctor '([.checks[] | select(.area == "files")] | length >= 3 and all(.level == "good")) and ([.checks[] | select(.area == "disk" and (.fact | test("flushing 8 kB takes")))] | length == 2)'
# as after an upgrade of the distribution: the indexes were built by another version
if sql db1 "UPDATE pg_database SET datcollversion = '1.2' WHERE datname = 'words' RETURNING 1" | grep -q 1; then
    check 'doctor: a database needs REINDEX' 5 doctor '[.checks[] | select(.fact | startswith("database \"words\" was created with collation version 1.2"))] | length == 1'
    sql db1 'ALTER DATABASE words REFRESH COLLATION VERSION' 2>/dev/null
    check 'doctor: not any more' 5 doctor '[.checks[] | select(.fact | test("words"))] == []'
fi
sql db1 'ALTER ROLE app SET synchronous_commit = off'
chmod 644 "$work/mesh/db1/pg.pass"
check 'doctor: a role that does not wait is found' 5 doctor '[.checks[].fact] | index("synchronous_commit is off for role app")'
check 'doctor: a secret that others can read is found' 5 doctor '[.checks[] | select(.level == "bad") | .fact] | any(test("pg.pass.*read by others"))'
chmod 600 "$work/mesh/db1/pg.pass"
sql db1 "DO \$\$ BEGIN FOR i IN 10..30 LOOP EXECUTE format('CREATE ROLE many%s', i); EXECUTE format('ALTER ROLE many%s SET synchronous_commit = OFF', i); END LOOP; END \$\$"
check 'doctor: many roles that do not wait are counted' 5 doctor '[.checks[].fact] | index("12 more roles and databases have the same problem")'
sql db1 "DO \$\$ BEGIN FOR i IN 10..30 LOOP EXECUTE format('DROP ROLE many%s', i); END LOOP; END \$\$"
sql db1 'ALTER ROLE app RESET synchronous_commit'
expect 'config check' eval '"$LIVE_BIN/pgmesh" config check "$work/mesh/db1/node.conf" >/dev/null'
expect 'config show' eval '"$LIVE_BIN/pgmesh" config show "$work/mesh/db1/node.conf" --output json | jq -e ".options | length > 40" >/dev/null'

# ---- who may, who must not
nobody() {
    local code=0
    setpriv --reuid=65534 --regid=65534 --clear-groups "$(for_others pgmesh)" status --control "$(control db1)" >/dev/null 2>&1 || code=$?
    [ "$code" = 5 ]
}
expect 'another user is refused' nobody
check 'an order without a key is refused' 5 says 5 "no operator key" db1 pause --config "$work/mesh/db1/node.conf"

# ---- a link that works one way only
# db3 soon answers over db2's own connection, so that state is short. One status that shows it is kept for both commands.
shows_one_way() {
    ask db1 status --output json >"$work/log/one-way.json" || :
    says 0 'one way only: db2 receives no messages from db3, except through other members' db1 links --from "$work/log/one-way.json"
}
cut_one_way() {
    heal db2
    await 20 says 0 'Every member has a working direct link to every other' db1 links || return 1
    in_net db2 iptables -A INPUT -s "${ADDRESS[db3]}" -p tcp --dport 7400 -j DROP
    await 5 shows_one_way
}
check 'links: a cut that goes one way' 30 cut_one_way
check 'ready: degraded, and the exit code says so' 1 says 1 'db2 receives no messages from db3' db1 ready --from "$work/log/one-way.json"
heal db2
check 'links: mended' 20 says 0 'Every member has a working direct link to every other' db1 links

# ---- a takeover that the others refuse
unplug db2
alone() { says 4 '' db2 status && says 2 'NOT READY' db2 ready; }
check 'a member that is cut off says that no primary serves' 10 alone
considers() { tells '.considered | any(.outcome == "considered")' db2 why-not; }
check 'it would take over, and says that nobody agrees' 15 considers
plug db2
refused() { tells '.considered | any(.outcome == "refused" and (.text | test("wit1 (did not answer|says alive)")))' db2 why-not; }
check 'why-not tells who answered what' 20 refused
must 'the cluster is whole again' await 60 whole 2
# A connection that the cut has broken counts as streaming for some seconds.
written=$(sql db1 "SELECT pg_logical_emit_message(true, 'test', '')")
has_confirmed() { [ "$(sql db1 "SELECT count(*) FROM pg_stat_replication WHERE flush_lsn >= '$written'")" = 2 ]; }
must 'both standbys confirm new WAL' await 30 has_confirmed

# ---- orders
must 'pause' pgmesh_as app pause --reason 'network works'
check 'ready: not while paused' 5 says 2 'failover is paused' db1 ready
must 'resume' pgmesh_as app resume
check 'ready again' 30 says 0 '^ready' db1 ready
must 'switchover' pgmesh_as app switchover --to db2
must 'db2 is the primary' await 10 primary_is db2
seen='.history[-1] | .kind == "switchover" and .outage_ms > 0 and .observer == "app" and .nothing_lost_proven'
check 'history: a switchover, with what app saw' 10 tells "$seen" wit2 history
check 'why: valid, with phases' 5 tells '.valid and .from_proven and .kind_proven and .measured.phases.promote_ms != null and .measured.phases.first_follower_ms != null' db2 why
check 'why: an incident report' 5 says 0 'Outage .RTO. . [0-9.]+ s without a primary, measured by app' db2 why --report
must 'whole for the drill' await 60 settled 2
check 'ready for the drill' 30 says 0 '^ready' db2 ready
drill() {
    pgmesh_as app drill --output json >"$work/log/drill.json" 2>"$work/log/drill.txt" || { said=$(cat "$work/log/drill.txt"); return 1; }
    jq -e '.done and .primary == "db2" and (.legs | length == 2) and (.legs | all(.outages[0].outage_ms > 0 and .ready_again_ms >= .ordered_ms))' \
        "$work/log/drill.json" >/dev/null
}
expect 'drill: there and back, measured' drill
expect 'drill: the primary is where it was' primary_is db2
must 'whole for another drill' await 60 settled 2
impatient() { # a standby is lost on the way, and comes back only when the drill is over
    pgmesh_as app drill --to db1 --settle 1 >"$work/log/drill-1.txt" 2>&1 &
    local pid=$! code=0
    await 20 primary_is_not db2 && crash db3
    wait "$pid" || code=$?
    start db3
    [ "$code" != 0 ] && grep -q 'not ready for another failover' "$work/log/drill-1.txt" && return
    sed 's/^/# /' "$work/log/drill-1.txt"
    return 1
}
expect 'drill: one that finds the mesh slow ends in order' impatient
expect 'drill: and has the primary where it was' primary_is db2
must 'whole for a drill that is interrupted' await 60 settled 2
interrupted() {
    "$LIVE_BIN/pgmesh" drill --config "$work/mesh/operator/pgmesh.conf" --control "$work/mesh/app/state/control.sock" >"$work/log/drill-2.txt" 2>&1 &
    local pid=$!
    await 20 primary_is_not db2 && kill -TERM "$pid" && wait "$pid"
}
expect 'drill: one that is interrupted goes back first' interrupted
expect 'drill: so the primary is where it was' primary_is db2
say "drill: $(jq -c '[.legs[] | [.from, .to, .ordered_ms, .outages[0].outage_ms, .ready_again_ms]]' "$work/log/drill.json")"
copied=$(copies db3)
must 'reinit' pgmesh_as app reinit db3
must 'db3 is cloned' await 90 copied_since db3 "$copied"
must 'db3 is back' await 60 whole 2

# ---- a primary that serves, and no commit returns
must 'durability becomes strict' pgmesh_as app durability strict
crash db1 db3
check 'status: commits wait' 15 says 0 '^commits are blocked' db2 status
check 'ready: that is not ready' 5 says 2 '^  commits are blocked' db2 ready
start db1 db3
must 'the standbys are back' await 60 whole 2
check 'and commits return' 10 says 0 '^cluster live .* healthy' db2 status
expect 'which status tells by its silence' answers_without db2 'commits are blocked' status

# ---- watch
expect 'watch into a pipe' eval '[ "$(ask db1 watch --count 2 --interval 0.2 | grep -c "^cluster live")" = 2 ]'
screen() { tmux -L "$prefix" capture-pane -p -t 0 2>/dev/null; }
pane() { screen | grep -Eq -- "$1"; }
watched() {
    tmux -L "$prefix" -f /dev/null new-session -d -x 110 -y 40 \
        "LC_ALL=C.UTF-8 TERM=screen-256color; export LC_ALL TERM; '$LIVE_BIN/pgmesh' watch --interval 0.2 --control '$(control db1)'; echo left: \$?; stty -a | tr ' ' '\n' | grep -x -- '-*icanon;*'; exec sleep 60"
    await 10 pane 'RECEIVER +db1' || return 1
    tmux -L "$prefix" resize-window -t 0 -x 60 -y 18
    await 10 pane '^q quit' && await 5 not pane 'REPLAY|LSN' || return 1
    [ "$(screen | wc -L)" -le 60 ] && [ "$(screen | wc -l)" -le 18 ] || return 1
    tmux -L "$prefix" send-keys -t 0 q
    await 5 pane 'left: 0' && await 5 pane '^icanon' && ! pane 'q quit'
}
if command -v tmux >/dev/null; then
    expect 'watch: full screen, resized, quit, the terminal as it was' watched || screen | sed 's/^/# /'
    tmux -L "$prefix" kill-server 2>/dev/null || :
else
    say 'watch on a terminal: tmux is not installed'
fi

# ---- the primary is lost while nothing may happen by itself
must 'settled' await 60 settled 2
must 'pause' pgmesh_as app pause
crash db2
check 'status: no primary serves' 10 says 4 'NOT SERVING' db1 status
check 'ready: not' 5 says 2 'is not accepting writes' db1 ready
check 'why-not: held back by the pause' 10 tells '[.considered[].outcome] | index("held_back")' db1 why-not
# Whoever is named, the standby with the most WAL is promoted, and either one may have received the last commit alone.
received() { sql "$1" "SELECT pg_last_wal_receive_lsn() - '0/0'"; } # name
best=db1
[ "$(received db1)" -ge "$(received db3)" ] || best=db3
must 'failover by an order' pgmesh_as app failover --to "$best"
must "$best is the primary" await 20 primary_is "$best"
lost='.history[-1] | .kind == "failover" and .outage_ms > 500 and .nothing_lost_proven and .primary == "'$best'"'
check 'history: a failover, with what app saw' 10 tells "$lost" db1 history
say "failover: $(ask db1 history --output json | jq -c '.history[-1] | [.kind, .outage_ms, .observer, .gap_bytes, .ready_ms]')"
start db2
must 'db2 comes back' await 60 whole 2
prove
