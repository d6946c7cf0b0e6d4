#!/usr/bin/env bash
# A new cluster with the locale, segment size and WAL folder that its owner wants, on the primary and on the copy.
. "$(dirname "$0")/../lib.sh"
live_begin initdb
member db1 database fra
member db2 database ams
member wit1 witness lux
live_network
# These are too many for the roster. PostgreSQL rejects one of them, which must not hold up the first start.
settings=(--parameter max_connections=77 --parameter archive_mode=on --parameter archive_command=true --parameter lock_timeout=soon)
for i in $(seq 40); do settings+=(--parameter "app.p$i=$i" --hba "hostssl first user$i 10.0.0.0/8 scram-sha-256"); done
must 'the folders are made' live_init "${settings[@]}" --set 'initdb_options=--locale-provider=icu --icu-locale=de-DE --locale=C.UTF-8 --wal-segsize=2 --encoding=UTF8'
conf=$work/mesh/db1/node.conf
names=$(printf ',somebody%s' $(seq 60)) # a line of 700 characters
for i in $(seq 300); do echo "host all user$i$names 10.0.0.0/8 scram-sha-256"; done >"$work/hba"
# Two folders of the path are missing, as below /var/lib/postgresql before there is a cluster of that version.
for name in db1 db2; do sed -i "s|^data_dir.*|data_dir = $work/$name/17/data|" "$work/mesh/$name/node.conf"; done
for name in db1 db2; do printf 'wal_dir = %s\npg_hba_file = %s\n' "$work/$name/wal" "$work/hba" >>"$work/mesh/$name/node.conf"; done

check() { in_net db1 "$LIVE_BIN/pgmesh-node" --config "$1" --check >"$work/check" 2>&1; }
refused() { # options, what is said of them
    local wrong=$work/mesh/db1/wrong.conf
    sed "s|^initdb_options = .*|initdb_options = $1|" "$conf" >"$wrong"
    if not check "$wrong" && grep -qF -- "$2" "$work/check"; then return; fi
    sed 's/^/# /' "$work/check"
    return 1
}
expect 'initdb takes the options' check "$conf"
expect 'a locale that is not on this host is refused' refused --locale=xx_YY 'invalid locale name "xx_YY"'
expect 'an option that pgmesh sets itself is refused' refused --username=me 'is not allowed in "initdb_options"'
no_folder() {
    sed 's|^wal_dir = .*|wal_dir = /nowhere/wal|' "$conf" >"$work/mesh/db1/wrong.conf"
    not check "$work/mesh/db1/wrong.conf" && grep -qF 'cannot create wal_dir "/nowhere/wal":' "$work/check"
}
expect 'a folder for WAL that cannot be made is refused' no_folder

cp "$conf" "$work/good.conf"
echo 'pg.work_mem = 64 MByte' >>"$conf"
start_all
refusal() { grep 'start_refused.*64 MByte' "$work/log/db1.log" >/dev/null; }
expect 'a first start with a slip is refused, and the log has the line' await 40 refusal
cat "$work/good.conf" >"$conf"
kill -HUP "$(guard_of db1)"
must 'the cluster is whole once it is mended' await 90 whole 1
for name in db1 db2; do
    expect "$name has started with the cluster's parameters and rules" [ "$(sql "$name" "SELECT current_setting('max_connections'),
        current_setting('archive_mode'), current_setting('app.p40'), count(*) FROM pg_hba_file_rules WHERE database = '{first}'")" = '77|on|40|40' ]
    expect "$name has the locale" [ "$(sql "$name" "SELECT datlocprovider::text || ' ' || pg_encoding_to_char(encoding) FROM pg_database WHERE datname = 'postgres'")" = 'i UTF8' ]
    expect "$name does not take lc_messages from the locale" [ "$(sql "$name" 'SHOW lc_messages')" = C ]
    expect "$name has the segment size" [ "$(sql "$name" 'SHOW wal_segment_size')" = 2MB ]
    expect "$name has its WAL in the folder" [ "$(readlink "$work/$name/17/data/pg_wal")" = "$work/$name/wal" ]
done
rules() { sql "$1" "SELECT count(*) FROM pg_hba_file_rules WHERE 'somebody60' = ANY (user_name) AND error IS NULL"; }
expect 'each line of pg_hba_file is in force, however long' [ "$(rules db1)" = 300 ]
must 'an operator corrects the rejected parameter' logged set.txt pgmesh_as db1 set lock_timeout=7s
expect 'which takes effect, and keeps the others' [ "$(sql db1 "SELECT current_setting('lock_timeout'), current_setting('app.p1')")" = '7s|1' ]
