#!/usr/bin/env bash
# A cluster on three hosts by one command on each: `pgmesh init --start` on the first prints the `pgmesh join` of the others.
# Members that come later: the same, and their votes.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
live_begin join_start
host db1 database fra 10.0.1.1
host db2 database ams 10.0.2.1
host db3 database par 10.0.4.1
host wit1 witness lux 10.0.3.1
host wit2 witness lux 10.0.3.2
host other client - 10.0.9.1
hosts_make
# As keepalived wants it; which addresses are a host's own must be seen nevertheless.
for h in db1 db2 wit1 wit2 other; do at "$h" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind'; done

init=(pgmesh init --open-root-key --start --cluster orders --out orders --set "bin_dir=$PG_BIN"
    --member 'db1,database,fra,10.0.1.1' --member 'db2,database,ams,10.0.2.1' --member 'wit1,witness,lux,10.0.3.1')
expect 'it is for the host of a member' not logged refused.txt at other "${init[@]}"
expect 'and makes nothing elsewhere' eval 'grep -q "addresses belongs to this host" "$work/log/refused.txt" && [ ! -e "$work/root/other/orders" ]'
# Ctrl-C: the folders stay, and can be copied.
expect 'who types Ctrl-C ends the wait' not logged cut.txt at db1 timeout --preserve-status -s INT 3 "${init[@]}"
expect 'and is told the other way' eval 'grep -qx "    scp -pr orders/db2 root@10.0.2.1:" "$work/log/cut.txt" && grep -qx "    pgmesh-member add orders/db1 --start" "$work/log/cut.txt"'
expect 'with all folders there' [ -s "$work/root/db1/orders/wit1/member.key" ]
at db1 rm -r orders

# The terminal is lost: the same command goes on, and so does a shorter one.
expect 'a lost terminal ends it' not logged hung_up.txt at db1 timeout --preserve-status -s HUP 3 "${init[@]}"
expect 'it has told how to go on' grep -q 'pgmesh init --start --out orders to resume' "$work/log/hung_up.txt"
expect 'another cluster does not get into that folder' not logged another.txt at db1 pgmesh init --start --out orders --cluster stock
expect 'and is told why' grep -q 'directory "orders" already contains cluster orders, with different members' "$work/log/another.txt"
expect 'the same command goes on' not logged again_init.txt at db1 timeout --preserve-status -s INT 3 "${init[@]}"
expect 'with a line of its own' eval '[ "$(grep -ho "pgmesh-join-1-[^ ]*" "$work/log/hung_up.txt" "$work/log/again_init.txt" | sort -u | wc -l)" = 2 ]'

at db1 pgmesh init --start --out orders >"$work/log/init.txt" 2>&1 &
init_pid=$!
word() { grep -o 'pgmesh-join-1-[^ ]*@10.0.1.1:7400' "$work/log/init.txt" 2>/dev/null; }
must 'it prints a command for the others' await 20 eval '[ -n "$(word)" ]'
token=$(word)

expect 'a host that is no member is told who waits' not logged stranger.txt at other pgmesh join "$token"
expect 'by name' grep -q 'have not joined yet: db2, wit1' "$work/log/stranger.txt"
wrong=$(tr 0-9 1-90 <<<"${token%@*}")@${token#*@}
expect 'a wrong token is refused' not logged wrong.txt at db2 pgmesh join "$wrong"
expect 'half a line, too' not logged half.txt at db2 pgmesh join "${token%@*}"
expect 'and nothing is there' [ -z "$(find "$work/root/db2" "$work/root/other" -mindepth 1)" ]
# Whoever sends something else keeps nobody waiting.
at other bash -c 'exec 3<>/dev/tcp/10.0.1.1/7400; printf "GET / HTTP/1.1\r\n\r\n" >&3; head -c 4000 /dev/zero >&3; sleep 1' 2>/dev/null || :

must 'db2 joins by it' logged db2.txt at db2 pgmesh join "$token"
expect 'once' not logged again.txt at other pgmesh join "$token" --member db2
expect 'and is told why' grep -q 'another host has already fetched that member directory' "$work/log/again.txt"
must 'wit1 joins' logged wit1.txt at wit1 pgmesh join "$token"
must 'the first host starts its own member' wait "$init_pid"
must 'the cluster is whole' await 90 mesh_whole db1 1
expect 'no key of a member is left but in its place' [ -z "$(find "$work"/root/*/ -name member.key -o -name pg.pass)" ]
expect 'all vote' eval 'mesh_status wit1 | jq -e ".voters | length == 3" >/dev/null'
expect 'the folders of the operator and the root key are there' [ -s "$work/root/db1/orders/root.key" -a -s "$work/root/db1/orders/operator/operator.key" ]

expect 'what is done is not done again' not logged done.txt at db1 "${init[@]}"
expect 'and that is said' grep -q 'cluster orders was already created in "orders"' "$work/log/done.txt"

# One more database, in the same manner, beside the members that run.
adding() { # NAME,ROLE,SITE,ADDRESS: what adds it
    add=(pgmesh member add "$1" --root-key orders/root.key --key orders/operator/operator.key --like /etc/pgmesh/db1 --start)
    log=$work/log/add-${1%%,*}.txt
}
added_word() { grep -o 'pgmesh-join-1-[^ ]*@10.0.1.1:7401' "$log" 2>/dev/null; }
votes() { mesh_status wit1 | jq -e --arg name "$1" --argjson votes "$2" 'any(.members[]; .name == $name and .vote == $votes)' >/dev/null; }
adding db3,database,par,10.0.4.1
expect 'a later host is waited for, until Ctrl-C' not logged add_cut.txt at db1 timeout --preserve-status -s INT 5 "${add[@]}"
expect 'which tells how to go on' grep -q 'run the same command again' "$work/log/add_cut.txt"
at db1 "${add[@]}" >"$log" 2>&1 &
add_pid=$!
must 'the same command prints another line' await 20 eval '[ -n "$(added_word)" ]'
must 'it joins' logged db3.txt at db3 pgmesh join "$(added_word)"
must 'the command ends' wait "$add_pid"
expect 'with its vote' grep -q 'db3 is up and is now a voter' "$log"
must 'the cluster is whole with it' await 90 mesh_whole db1 2
expect 'and it votes' await 10 votes db3 true
expect 'no copy of its key is left' [ -z "$(find "$work"/root/*/ -name member.key -o -name pg.pass)" ]
expect 'once more changes nothing' logged add_again.txt at db1 "${add[@]}"

# A second voter in lux makes five.
adding wit2,witness,lux,10.0.3.2
at db1 "${add[@]}" >"$log" 2>&1 &
add_pid=$!
must 'a witness gets a command, too' await 20 eval '[ -n "$(added_word)" ]'
must 'it joins as well' logged wit2.txt at wit2 pgmesh join "$(added_word)"
must 'and the command ends' wait "$add_pid"
expect 'it votes: five voters survive what four did' await 10 votes wit2 true
at db1 pgmesh member vote db3 off --key orders/operator/operator.key >"$work/log/off.txt" 2>&1 || :
at db1 pgmesh member vote wit2 off --key orders/operator/operator.key >>"$work/log/off.txt" 2>&1 || :
expect 'with three voters, a second one in lux would cost the loss of lux' logged price.txt at db1 "${add[@]}"
expect 'so it gets none' grep -q 'wit2 was not given a vote, .* no longer survive the loss of site lux' <(tr -s ' \n' ' ' <"$work/log/price.txt")
expect 'and with whom it could is told' grep -q 'Give both a vote: pgmesh member vote db3 on, pgmesh member vote wit2 on' "$work/log/price.txt"
