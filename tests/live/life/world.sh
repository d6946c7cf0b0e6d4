# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh, arena.sh and one.sh.
# world.sh: the cluster of arena.sh, and what a real one has around it.
#
#     web        an application host with a local port, and the client of client.py; its relay runs beside wit1
#     other      a PostgreSQL server of somebody else, which subscribes to `payments` and publishes `feed`
#     spare      an empty host, for a member that joins
#
# All connections to the cluster's servers verify certificates. The archive and the backups are pgBackRest's, or those of cp
# and pg_basebackup, which also serve where the installed pgBackRest does not know this PostgreSQL. Instead of cp, pg_receivewal
# on `other` may fill the archive, as Barman does.

YEAR_S=31536000
P=db1 S='' T='' removed='' next_bin='' previous_bin=''

# ---- asking ------------------------------------------------------------------------------------------------------------

# Any server may be stopped or stalled here, so no question waits for ever.
sql() { # name, statements, [database]
    as_postgres env PGCONNECT_TIMEOUT=3 timeout "${SQL_SECONDS:-15}" "$PG_BIN/psql" -XAtq -v ON_ERROR_STOP=1 -h "$work/$1" -U postgres \
        -d "${3:-postgres}" -c "$2"
}
is_true() { [ "$(sql "$@" 2>/dev/null)" = t ]; } # name, query, [database]
ask() { "$LIVE_BIN/pgmesh" "${@:2}" --timeout 2 --control "$work/mesh/$1/state/control.sock" 2>/dev/null; } # member, command...
through_port() { in_net web timeout "${PORT_SECONDS:-5}" "$PG_BIN/psql" -XAtq -v ON_ERROR_STOP=1 "$(port_conninfo)" -c "$1" 2>"$work/log/port.txt"; }
port_conninfo() { echo "host=localhost user=app dbname=app connect_timeout=${PORT_SECONDS:-5} sslmode=verify-full sslrootcert=$work/tls/clients-ca.crt"; }

find_roles() {
    local name found others
    for name in wit1 wit2 $(databases); do
        found=$(ask "$name" status --output json | read_view primary) || :
        [ -z "$found" ] || { P=$found; break; }
    done
    mapfile -t others < <(hosts_of standbys)
    S=${others[0]} T=${others[-1]}
}
hosts_of() { # P, S, T, standbys, all, or a member
    case $1 in
        P | S | T) echo "${!1}" ;;
        standbys) databases | grep -vx -e "$P" -e "$removed" ;;
        all) printf '%s\n' "${MEMBERS[@]}" ;;
        *) echo "$1" ;;
    esac
}
# Steps overlap, so another one may have started the host already.
start_again() { # name...
    local name
    for name in "$@"; do [ -n "${PID[$name]:-}" ] && guarded "$name" || revive "$name" || return 1; done
}

# ---- certificates ------------------------------------------------------------------------------------------------------

sign_certificate() { # name, seconds, extension, options of the signer...
    local tls=$work/tls
    [ -e "$tls/$1.key" ] || { openssl ecparam -name prime256v1 -genkey -noout -out "$tls/$1.key" && chown postgres: "$tls/$1.key"; }
    chmod 600 "$tls/$1.key"
    # It is valid from 1970 on, for the hosts' clocks jump.
    openssl req -new -subj "/CN=$1" -key "$tls/$1.key" -out "$tls/request" &&
        openssl ca -batch -notext -config "$tls/openssl.cnf" -in "$tls/request" -out "$tls/new" -startdate 700101000000Z \
            -enddate "$(date -u -d "+$2 seconds" +%Y%m%d%H%M%SZ)" -extfile <(echo "$3") "${@:4}" 2>/dev/null &&
        mv "$tls/new" "$tls/$1.crt"
}
issue_certificate() { # authority or a server, [seconds]
    local tls=$work/tls seconds=${2:-$((20 * YEAR_S))}
    if [ "$1" = authority ]; then
        sign_certificate "$1" "$seconds" basicConstraints=critical,CA:TRUE -selfsign -keyfile "$tls/authority.key"
    else
        sign_certificate "$1" "$seconds" "subjectAltName=IP:${ADDRESS[$1]},DNS:localhost" -cert "$tls/authority.crt" -keyfile "$tls/authority.key"
    fi
}
configure_tls() {
    local tls=$work/tls name
    mkdir "$tls" && : >"$tls/index" && echo 01 >"$tls/serial"
    printf '%s\n' '[ca]' default_ca=c '[c]' "database=$tls/index" "new_certs_dir=$tls" "serial=$tls/serial" default_md=sha256 policy=p \
        unique_subject=no '[p]' commonName=supplied >"$tls/openssl.cnf"
    issue_certificate authority
    cp "$tls/authority.crt" "$tls/clients-ca.crt"
    for name in $(databases); do issue_certificate "$name"; done
    for name in $(databases) app; do configure_host_tls "$name"; done
}
configure_host_tls() { # name
    local tls=$work/tls file=$work/mesh/$1/node.conf
    sed -i '/^\(pg\.ssl\(_cert_file\|_key_file\)\?\|pg_tls\(_ca\)\?\) *=/d' "$file"
    [ "${ROLE[$1]}" != database ] || printf '%s\n' 'pg.ssl = on' "pg.ssl_cert_file = $tls/$1.crt" "pg.ssl_key_file = $tls/$1.key" >>"$file"
    printf '%s\n' 'pg_tls = verify-full' "pg_tls_ca = $tls/authority.crt" >>"$file"
}

# ---- backups -----------------------------------------------------------------------------------------------------------

backrest_on() { as_postgres env "PGBACKREST_CONFIG=$work/$1/pgbackrest.conf" pgbackrest --stanza=orders "${@:2}"; } # name, command...
configure_backups() {
    local name
    local -A environment=()
    for name in $(databases); do environment[$name]=${HOST_ENV[$name]}; done
    # shellcheck disable=SC2046
    pgbackrest_configure $(databases)
    [ "$repositories" = 1 ] || install -d -o postgres "$work/offsite"
    for name in $(databases); do
        HOST_ENV["$name"]+=" ${environment[$name]}"
        sed -i 's/^start-fast=y/&\nrepo1-bundle=y\nrepo1-retention-full=2\ncompress-type=lz4\narchive-timeout=20/' "$work/$name/pgbackrest.conf"
        [ "$repositories" = 1 ] || sed -i "s|^start-fast=y|&\nrepo2-path=$work/offsite\nrepo2-retention-full=2|" "$work/$name/pgbackrest.conf"
    done
}
# pgBackRest reads the control file, so each of its versions knows only the PostgreSQL releases of its time.
pgbackrest_knows_postgres() {
    local -A first_version=([15]=2.41 [16]=2.47 [17]=2.53 [18]=2.55)
    command -v pgbackrest >/dev/null &&
        printf '%s\n' "${first_version[$major]:-99}" "$(pgbackrest version | cut -d' ' -f2)" | sort -CV
}
# Without such a pgBackRest, cp keeps the archive, and pg_basebackup takes backups whose labels are the times of their ends.
prepare_plain_backups() {
    local to=$work/repository
    install -d -o postgres "$to" "$to"/{wal,backup,backup/orders}
    cat >"$work/archive-push" <<END
cmp -s \$1 $to/wal/\$2 || { cp \$1 $to/wal.\$\$ && ln $to/wal.\$\$ $to/wal/\$2 && rm $to/wal.\$\$; }
END
    cat >"$work/take-backup" <<END
set -e
cd $to/backup/orders
bin=\$(dirname "\$(cut -d' ' -f1 "\$PGDATA/postmaster.opts")")
for link in "\$PGDATA"/pg_tblspc/*; do [ ! -L "\$link" ] || set -- "\$@" -T "\$(readlink "\$link")=$to/space.\$\$.\${link##*/}"; done
"\$bin/pg_basebackup" -U pgmesh_replication -c fast -X none -N -D part.\$\$ "\$@"
echo "restore_command = 'cp $to/wal/%f %p'" >>part.\$\$/postgresql.auto.conf
label=\$(date +%s)
mv -T part.\$\$ \$label
ln -sfn \$label latest
ls -d [0-9]* | head -n -2 | xargs rm -rf
END
    archive_command="sh $work/archive-push %p %f" restore_command="cp $to/wal/%f %p" full_backup="sh $work/take-backup"
    daily_backup=$full_backup
}
# Only whole segments are filed. Each connection begins at the slot, because the last one may have followed a discarded timeline.
start_streamed_archive() {
    local to=$work/repository
    cat >"$work/receive-wal" <<END
mkdir $to/streaming && cd $to/streaming || exit
file_segments() { for f in *; do case \$f in *.partial | *.tmp | '*') ;; *) mv -n \$f ../wal/ && rm -f \$f ;; esac; done; }
while sleep 1; do
    ${next_bin:-$PG_BIN}/pg_receivewal -n -D . -S archive -s 1 -d '$(all_databases)' &
    while kill -0 \$! 2>/dev/null; do sleep 0.5; file_segments; done
    rm -f ./*
done
END
    run_in_background other-server receive-wal.txt setpriv --reuid=postgres --regid=postgres --init-groups --reset-env bash "$work/receive-wal"
    await 30 archive_present_wal
}

# ---- the application's side --------------------------------------------------------------------------------------------

start_the_relay() { start_relay wit1 && relay_pid=$!; }
relay_runs() { [[ $(readlink "/proc/$relay_pid/exe") == */pgmesh-hosts ]]; }
# pgmesh-http runs beside the observer, and is started again when that host has crashed.
read_metric() { # name, member
    in_net app curl -sm 3 -o "$work/log/metrics.txt" http://127.0.0.1:8008/metrics || { http_start app; return 1; }
    awk -v name="$1{" -v member="\"$2\"" 'index($0, name) == 1 && index($0, member) { print $NF }' "$work/log/metrics.txt" | grep .
}
start_application() {
    http_start app
    start_the_relay
    must 'the relay hands out a token' await 30 fetch_join_token lux
    join_host web --local-port 5432
    start_host web
    run_in_background web client.txt "$LIFE/client.py" "$(port_conninfo)" "$work/log/told" "$work/clients-cancel"
    client_pid=$!
    must 'a client pays through the local port' await 60 test -s "$work/log/told"
}

# A server that pgmesh did not start may not listen on the network, but a job on its host still reaches it. Only the user
# postgres is admitted by every pg_hba.conf. The writer is this tree's, because that of --programs may know no sockets.
start_local_writer() {
    local log=$work/log/local.acks name sockets=()
    for name in $(databases); do sockets+=("$name=$work/$name:5432"); done
    install -m 755 "$LIFE_BUILD/live/writer" "$work/bin/writer"
    install -m 644 -o postgres /dev/null "$log"

    # A commit that is given up keeps its session, and these would use up the connections that are reserved for superusers.
    on_host other-server setpriv --reuid=postgres --regid=postgres --init-groups "$work/bin/writer" --log "$log" --user postgres \
        --first-id 200000001 --every-ms 100 --probe-ms 100 --connect-ms 2000 --answer-ms 600000 "${sockets[@]}" \
        </dev/null >"$work/log/local.txt" 2>&1 &
    WRITER_PIDS+=($!) WRITER_LOGS+=("$log")
    disown
    await 20 acks_in "$log"
}

start_other_server() {
    install -d -o postgres "$work/other-server"
    as_postgres "$PG_BIN/initdb" -N -A trust -D "$work/other-server/data" >"$work/log/initdb.txt"
    echo 'host all all 10.77.0.0/16 trust' >>"$work/other-server/data/pg_hba.conf"
    run_in_background other-server other-server.txt setpriv --reuid=postgres --regid=postgres --init-groups "$PG_BIN/postgres" \
        -D "$work/other-server/data" -k "$work/other-server" -c wal_level=logical -c listen_addresses='*' -c shared_buffers=16MB \
        -c wal_sender_timeout=10s -c wal_receiver_timeout=10s -c wal_retrieve_retry_interval=1s
    must 'the other server runs' await 30 is_true other-server 'SELECT true'
    sql other-server 'CREATE TABLE feed (id serial PRIMARY KEY); CREATE PUBLICATION feed FOR TABLE feed; CREATE TABLE payments (id int, note text)'
}
feed_rows() {
    echo 'INSERT INTO feed DEFAULT VALUES \watch 0.2' | as_postgres "$PG_BIN/psql" -Xq -h "$work/other-server" -U postgres
}
# With the default of synchronous_commit no failover would be called proven, and every loss would be excused.
subscribe_to_feed() {
    sql "$P" "CREATE SUBSCRIPTION feed CONNECTION 'host=${ADDRESS[other-server]} user=postgres connect_timeout=2 tcp_user_timeout=2000'
        PUBLICATION feed WITH (synchronous_commit = on)" app 2>>"$work/log/steps.txt"
}
# As docs/guides/logical-replication.md has it, both at first and after the slot was lost.
subscribe_to_cluster() {
    local options='' name
    [ "$(<"$work/other-server/data/PG_VERSION")" -lt 17 ] || options='WITH (failover = true)'
    if is_true other-server 'SELECT count(*) > 0 FROM pg_subscription'; then
        sql other-server 'ALTER SUBSCRIPTION payments DISABLE; ALTER SUBSCRIPTION payments SET (slot_name = NONE)'
        sql other-server 'DROP SUBSCRIPTION payments; TRUNCATE payments'
        for name in "$P" $(hosts_of standbys); do
            sql "$name" "SELECT pg_terminate_backend(active_pid, 5000), pg_drop_replication_slot(slot_name) FROM pg_replication_slots s
                WHERE slot_type = 'logical' AND NOT (pg_is_in_recovery() AND to_jsonb(s) @> '{\"synced\": true}')" app >/dev/null
        done
    fi
    sql other-server "CREATE SUBSCRIPTION payments CONNECTION '$(all_databases)' PUBLICATION payments $options" 2>>"$work/log/steps.txt"
}

# Each host gets programs of its own, so that a step can replace them.
install_programs() {
    local name
    for name in "${MEMBERS[@]}"; do
        PROGRAMS["$name"]=$work/programs/$name
        install -D -t "$work/programs/$name" "$LIVE_BIN"/pgmesh-{node,guard,witness,port}
        find "$LIVE_BIN" -maxdepth 1 -name '*.so' -exec cp -t "$work/programs/$name" {} +
    done
}

fill_data_disks() {
    local name size used
    for name in $(databases); do
        read -r size used < <(df -m --output=size,used "$work/$name" | tail -n 1)
        fallocate -l "$((size * filled / 100 - used))M" "$work/$name/other-data" || return 1
    done
}

# What pgmesh sets aside stays until an operator deletes it (docs/runbooks/disk-full.md). Anything else that piles up still
# fills the disk.
make_room_on_full_disks() {
    local name dir
    for name in $(databases); do
        dir=$work/$name
        [ "$(df -m --output=avail "$dir" | tail -n 1)" -le $((64 + segments)) ] || continue
        say "  the disk of $name is almost full; in MB: $(cd "$dir" && du -sm data/pg_wal data.* | xargs)"
        rm -rf "$dir"/data.{old,old.[0-9]*,diverged/*,saved/[0-9]*}
        previous_bin='' # Without DATA.old, an upgrade cannot be rolled back.
    done
}
# The directories that were set aside since the last repair stay, because the judges have yet to read them.
make_room_for_clones() { # status
    local name
    for name in $(databases); do
        [[ $(tr -s ' \n' ' ' <<<"$1") == *"$name: waiting to retry: not enough disk space"* ]] || continue
        say "  $name has no room for a clone; in MB: $(cd "$work/$name" && du -sm data data.* | xargs)"
        find "$work/$name" -maxdepth 1 -regex '.*/data\.old[.0-9]*' ! -cnewer "$record" -exec rm -rf {} +
        previous_bin=''
        await 60 is_whole >/dev/null # pgmesh measures the free space again after at most a minute.
    done
}

configure_witness_log() {
    [ "$disks" = 0 ] || disk wit1.data 400 "$work/wit1"
    printf '%s\n' 'keep_wal = 256MB' "wal_dir = $work/wit1/wal" >>"$work/mesh/wit1/node.conf"
}

make_world() { # name
    local init=(--set pg.wal_level=logical --set standby_timeout=3s --set switchover_timeout=15s)
    live_begin "$1"
    major=$(major_of "$PG_BIN") lease=2s record=$work/log/footprint.tsv load=0 backrest=0
    GUESTS=(web:- other-server:fra spare:ams)
    [ "$crowd" = off ] || load=1 pooler=1
    [ "$library" = off ] || { use_commit_library; history=1 history_options=(--held); }
    disks=0
    while read -r step fault; do [ "$step" != fault ] || ! needs_disk "$fault" || disks=1; done <"$plan"
    ! grep -qE '^(power-loss|started-at-boot|disks-|standby-away|successor-lost)' "$plan" || disks=1
    segment_mb=$segments
    [ "$segments" != 64 ] || filled=0
    [ "$filled" = 0 ] || disks=1
    ! grep -q '^disks-slow' "$plan" || slow_disks=1
    [ "$archive" != stream ] || { archive_mode=off init+=(--set slots=archive --set 'pg_hba=host replication app 10.77.0.0/16 trust'); }
    if [ "$archive" = barman ]; then
        prepare_barman_backups
    elif [ "$archive" != pgbackrest ]; then
        prepare_plain_backups
    elif pgbackrest_knows_postgres; then
        . "$LIVE_ROOT/tests/live/pgbackrest.sh"
        backrest=1 archive_command='pgbackrest --stanza=orders archive-push %p'
        restore_command='pgbackrest --stanza=orders archive-get %f %p'
        full_backup='pgbackrest --stanza=orders --type=full backup' daily_backup='pgbackrest --stanza=orders --type=diff backup'
    else
        say "no pgBackRest that knows PostgreSQL $major is installed, so pg_basebackup takes the backups"
        prepare_plain_backups
    fi
    say "$(grep '^cluster' "$plan"), PostgreSQL $major"
    arena_make "$1" "${init[@]}"
    configure_tls
    [ "$keep_wal" = off ] || configure_witness_log
    [ "$production" = off ] || configure_production
    echo 'http_listen = 127.0.0.1:8008' >>"$work/mesh/app/node.conf"
    ! grep -q '^programs-replaced' "$plan" || install_programs
    ! grep -q '^upgrade' "$plan" || install_next_version
    [ "$backrest" = 0 ] || configure_backups
    note_declared_files
    start_other_server
    arena_start
    must 'the ledger is written through the local sockets too' start_local_writer
    find_roles
    ! grep -qE '^(started-|restored-by-hand|ran-alone)' "$plan" || must 'postgresql.conf suffices for a start' complete_postgresql_conf
    [ "$backrest" = 0 ] || must 'the stanza is created' logged backrest.txt backrest_on "$P" stanza-create
    if [ "$regions" = on ]; then
        must 'two sites form a region' logged regions.txt pgmesh_as "$P" region set west fra ams
        [ "$layout" = six ] || [ "$durability" = async ] || must 'commits stay in it' logged regions.txt pgmesh_as "$P" durability near
    fi
    sql "$P" 'CREATE EXTENSION amcheck; CREATE EXTENSION pageinspect; ALTER ROLE app REPLICATION;
        CREATE TABLE feed (id int PRIMARY KEY); SET ROLE app;
        CREATE TABLE payments (id int PRIMARY KEY, note text); CREATE TABLE probes (x int); CREATE UNLOGGED TABLE cache (x int);
        CREATE PUBLICATION payments FOR TABLE payments' app
    cache_created=$SECONDS
    subscribe_to_feed
    in_background feed feed_rows
    unset 'BACKGROUND[feed]' # It is no fault, so no repair ends it.
    [ -n "$cgroup" ] || WRITER_PIDS+=($!)
    must 'the other server subscribes' subscribe_to_cluster
    start_application
    [ "$archive" != stream ] || must 'WAL is streamed into the archive' start_streamed_archive
    [ "$production" = off ] || start_production
    [ "$filled" = 0 ] || [ "$disks" = 0 ] || must "the disks are $filled % full" fill_data_disks
    seat_bystander
    mark_logs
    judged_term=$(term) judged_timeline=$(sql "$P" "SELECT $TIMELINE_SQL")
}
