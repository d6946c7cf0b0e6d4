#!/usr/bin/env bash
# A primary and two standbys, each laid out differently, are migrated. Whatever PostgreSQL reports differently afterwards was printed
# on that host beforehand, and each server has kept its own settings, rules and certificate.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
live_begin adopt_compared
host db1 database fra 10.0.1.1
host db2 database ams 10.0.2.1
host db3 database lux 10.0.3.1
hosts_make
data=/var/lib/postgresql/15/orders outside=/var/lib/postgresql/conf
declare -A conf=([db1]=$outside [db2]=$outside [db3]=$data)

as_owner() { at "$1" runuser -u postgres -- env -C / "${@:2}"; } # name, command...
ask() { as_owner "$1" "$PG_BIN/psql" -XAtq -h /run/postgresql -p 5433 -d postgres -c "$2"; } # name, statement

start_server() { # name, options, lines of postgresql.conf...
    local dir=${conf[$1]}
    as_owner "$1" sh -e <<SH
mkdir -p $outside $outside/sockets
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$1 -keyout $dir/server.key -out $dir/server.crt
printf '%s\n' 'local all all peer' 'host all,replication all 10.0.0.0/8 trust' 'host $1 all 127.0.0.1/32 ident map=staff' >$dir/pg_hba.conf
echo 'staff $1 clerk' >$dir/pg_ident.conf
cat >$dir/postgresql.conf <<CONF
data_directory = '$data' # $(printf 'in Latin-1: \351')
port = 5433
listen_addresses = '${ADDRESS[$1]}'
unix_socket_directories = '/run/postgresql, $outside/sockets'
ssl = on
$(printf '%s\n' "${@:3}")
CONF
$PG_BIN/pg_ctl -D $data -l /var/log/postgresql/old.log -o '--config-file=$dir/postgresql.conf -D $dir $2' start
SH
}
start_servers() {
    local name certificate=("ssl_cert_file = '$outside/server.crt'" "ssl_key_file = '$outside/server.key'")
    as_owner db1 "$PG_BIN/initdb" -N -D "$data" && at db1 rm "$data/postgresql.conf" &&
        start_server db1 '-c temp_buffers=9MB' "${certificate[@]}" 'work_mem = 5MB' 'log_lock_waits = on' || return 1
    for name in db2 db3; do
        as_owner "$name" "$PG_BIN/pg_basebackup" -NR -c fast -D "$data" -d 'host=10.0.1.1 port=5433 password=unspoken' || return 1
    done
    start_server db2 '' "${certificate[@]}" 'work_mem = 6MB' "restore_command = 'false db2'" 'lock_timeout = 1min' &&
        start_server db3 '--cluster_name=third' 'work_mem = 7MB' 'recovery_min_apply_delay = 1s'
}
must 'three servers run' logged servers.txt start_servers
ask db3 "ALTER SYSTEM SET restore_command = 'false db3'"
ask db3 'SELECT pg_reload_conf()' >/dev/null

# These edits are not in effect, but will be after the restart.
as_owner db2 sh -c "echo 'seq_page_cost = 2' >$data/postgresql.conf"
ask db1 "ALTER SYSTEM SET temp_buffers = '10MB'"
as_owner db2 sed -i 's/^lock_timeout.*/shared_buffers = 20MB\nrandom_page_cost = 2/' "$outside/postgresql.conf"

# What PostgreSQL computes from other parameters is left out, and so are the names of the files whose contents are compared.
list_settings() { # name
    ask "$1" "SELECT lower(name), reset_val FROM pg_settings WHERE context <> 'internal'
        AND name !~ '^(config|hba|ident)_file\$|^(wal|commit_timestamp|subtransaction|transaction)_buffers\$' ORDER BY 1"
}
list_access() { # name
    ask "$1" "SELECT type, database, user_name, address, auth_method, options FROM pg_hba_file_rules WHERE user_name = '{all}'" |
        sed '/^local|{all,replication}|{all}||reject/,$d' # No connection gets past this rule and the next.
    ask "$1" "SELECT map_name, sys_name, pg_username FROM pg_ident_file_mappings WHERE map_name !~ '^pgmesh'"
    in_net "$1" openssl s_client -starttls postgres -connect "${ADDRESS[$1]}:5433" </dev/null 2>/dev/null | grep '^subject='
}
for name in db1 db2 db3; do
    list_settings "$name" >"$work/log/$name.settings"
    list_access "$name" >"$work/log/$name.access"
done

init() { # host, options...
    at "$1" pgmesh init --open-root-key --cluster orders --out orders --bootstrap adopt --primary db1 --set lease=2s --set "bin_dir=$PG_BIN" \
        --member "db1,database,fra,10.0.1.1,data=$data" --member "db2,database,ams,10.0.2.1,data=$data" \
        --member "db3,database,lux,10.0.3.1,data=$data,pg.cluster_name=typed" "${@:2}"
}
expect "on a standby's host, init finds the port" says 'pg_port = 5433' init db3 --dry-run
plans_durability() { [ "$(init db1 --dry-run --output json "${@:2}" 2>/dev/null | jq -r .durability)" = "$1" ]; } # mode, options...
as_owner db1 sh -c "echo '{\"synchronous_mode\": true, \"synchronous_mode_strict\": true}' >$data/patroni.dynamic.json"
expect "Patroni's strict mode is kept" plans_durability strict
expect '... unless another is chosen' plans_durability sync --durability sync
expect 'the plan lists what depends on Patroni' says 'load balancer .* vip-manager' init db1 --dry-run
as_owner db1 sed -i s/true/false/ "$data/patroni.dynamic.json"
expect '... or it had no effect' plans_durability sync
as_owner db1 rm "$data/patroni.dynamic.json"
must 'the cluster is created' logged init.txt init db1
for name in db1 db2 db3; do at db1 scp -pr "orders/$name" "root@$name:"; done

at db2 sh -c 'cp -a db2 edited && chmod 755 /root && echo "host extra all 10.0.0.0/8 reject" >edited/pg_hba.conf'
expect 'an edited member directory takes precedence, and the difference is printed' \
    says '"host db2 all .* will no longer apply.* "host extra all .* will be added' at db2 pgmesh config adopt edited/node.conf
at db2 sed -i '/^pg_port/d' edited/node.conf
expect 'a port that nobody has chosen is refused' refuses 'from port 5433 to 5432' at db2 pgmesh config adopt edited/node.conf
at db2 sh -c 'echo "pg_port = 5432" >>edited/node.conf'
expect 'a chosen one is printed' says 'port 5433 5432' at db2 pgmesh config adopt edited/node.conf
at db2 sh -c "cp -a db2 stock && sed -i.own '/^host db2/d' $outside/pg_hba.conf"
expect "a standby without rules of its own gets the primary's" says '"host db1 all [^"]*" will be added' at db2 pgmesh config adopt stock/node.conf
at db2 mv "$outside/pg_hba.conf.own" "$outside/pg_hba.conf"
at db2 sh -c "install -m 600 /dev/null /etc/roots.conf && echo \"include '/etc/roots.conf'\" >>$outside/postgresql.conf"
expect "a file that PostgreSQL's user cannot read stops the installation" refuses 'roots.conf.*Nothing was installed' at db2 pgmesh-member add db2
as_owner db2 sed -i '$d' "$outside/postgresql.conf"

for name in db1 db2 db3; do must "$name is installed" logged "$name.said" at "$name" pgmesh-member add "$name"; done
expect "the primary's rule that a standby lacks is named" log_matches db2.said '"host db1 all [^"]*" of the primary will not apply'
expect 'no password is printed' not grep unspoken "$work"/log/db?.said
expect "the primary's key is not installed on a standby that has its own" at db2 test -e db2/server.key -a ! -e /etc/pgmesh/db2/server.key
for name in db2 db3 db1; do at "$name" systemctl enable --now "pgmesh-node@$name"; done
both_stream() { [ "$(ask db1 "SELECT count(*) FROM pg_stat_replication WHERE application_name ~ '^pgmesh_db[23]'" 2>/dev/null)" = 2 ]; }
must 'the standbys follow under pgmesh' await 90 eval 'mesh_whole db1 1 && both_stream'

changes_were_printed() { # name, file
    local parameter changed unsaid=
    changed=$(list_settings "$1" | sort - "$work/log/$1.settings" | uniq -u | cut -d'|' -f1 | uniq)
    for parameter in $changed; do
        grep -Eq "^ *(- )?$parameter " "$work/log/$2" || unsaid+=" $parameter"
    done
    [ -z "$unsaid" ] || say "changed without a word:$unsaid"
    [ -n "$changed" ] && [ -z "$unsaid" ]
}
expect 'init printed every change of the primary' changes_were_printed db1 init.txt
for name in db1 db2 db3; do
    expect "$name: every change was printed" changes_were_printed "$name" "$name.said"
    expect "$name: its rules and certificate are the same" diff "$work/log/$name.access" <(list_access "$name")
done

shows() { [[ $(ask "$1" "SHOW $2") = *"$3" ]]; } # name, parameter, end of its value
expect 'each server keeps its own value' eval 'shows db1 work_mem 5MB && shows db2 work_mem 6MB && shows db3 work_mem 7MB'
expect 'and its restore_command' eval 'shows db2 restore_command "false db2" && shows db3 restore_command "false db3"'
expect 'a delayed standby stays delayed' shows db3 recovery_min_apply_delay 1s
expect 'a typed option takes precedence' shows db3 cluster_name typed

at db2 systemctl stop pgmesh-node@db2
as_owner db2 "$PG_BIN/pg_ctl" -s -D "$outside" -l "$outside/by-hand.log" start 2>/dev/null || :
expect 'the former configuration file starts no server' at db2 grep -q 'pgmesh manages this data directory' "$outside/by-hand.log"
