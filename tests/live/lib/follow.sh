# shellcheck shell=bash disable=SC2154 # $work, $live_name: lib.sh
# follow.sh: plain PostgreSQL servers outside the cluster, for it to follow. To be sourced after lib.sh.

SOURCES=()
# Hosts with a network, which are no members.
follow_network() { # name...
    local name members=("${MEMBERS[@]}")
    SOURCES=("$@")
    for name in "$@"; do
        member "$name" database old
        install -d -o postgres -g postgres "$work/$name"
    done
    live_network
    MEMBERS=("${members[@]}")
}
source_create() { # name, [lines of postgresql.conf]
    as_postgres "$PG_BIN/initdb" -N -A trust -D "$work/$1/data" >/dev/null
    printf '%s\n' "listen_addresses = '*'" 'max_connections = 120' 'wal_keep_size = 256MB' "${@:2}" >>"$work/$1/data/postgresql.conf"
    printf '%s\n' 'host all app 10.77.0.0/16 trust' 'host replication mover 10.77.0.0/16 scram-sha-256' >>"$work/$1/data/pg_hba.conf"
    echo '*:*:replication:mover:secret' | install -o postgres -m 600 /dev/stdin "$work/mover.pass"
    source_start "$1" && sql "$1" "CREATE ROLE mover LOGIN REPLICATION PASSWORD 'secret'" && make_ledger "$1"
}
source_start() { # name
    (cd / && on_host "$1" setpriv --reuid=postgres --regid=postgres --init-groups "$PG_BIN/postgres" -D "$work/$1/data" -k "$work/$1") \
        </dev/null >>"$work/log/$1.log" 2>&1 &
    disown
    await 60 eval "sql $1 'SELECT 1' >/dev/null 2>&1"
}
stop_command() { echo "cd / && setpriv --reuid=postgres $PG_BIN/pg_ctl stop -m ${2:-fast} -D $work/$1/data"; } # name, [mode]
source_stop() { sh -c "$(stop_command "$@")" >/dev/null; }
source_set() { sql "$1" "ALTER SYSTEM SET $2" && sql "$1" 'SELECT pg_reload_conf()' >/dev/null; } # name, setting
conninfo_of() { # name...
    local name hosts=''
    for name in "$@"; do hosts+=${hosts:+,}${ADDRESS[$name]}; done
    echo "host=$hosts user=mover passfile=$work/mover.pass"
}
# The application tries the sources and the members at once.
writer_start_everywhere() { # host
    local all=("${SOURCES[@]}" "${MEMBERS[@]}")
    local MEMBERS=("${all[@]}")
    writer_start "$1"
}

state_of() { field wit1 ".members[] | select(.name == \"$1\" and .state == \"up\") | .following.state"; } # member
all_are() { # state
    local name
    for name in $(databases); do [ "$(state_of "$name")" = "$1" ] || return 1; done
}
status_says() { { pgmesh_as wit1 status 2>&1 || :; } | tr -s '\n ' ' ' | grep -E -- "$1" >/dev/null; } # pattern
cutover_says() { # exit code, pattern, options...
    local code=0
    pgmesh_as wit1 cutover "${@:3}" >"$work/log/cutover.txt" 2>&1 || code=$?
    [ "$((code != 0))" = "$1" ] && tr -s '\n ' ' ' <"$work/log/cutover.txt" | grep -E -- "$2" >/dev/null && return
    sed 's/^/# /' "$work/log/cutover.txt"
    return 1
}
is_refused() { cutover_says 1 "$@" && [ "$(sql db1 'SELECT pg_is_in_recovery()')" = t ]; } # pattern, options...
has_rows() { [ "$(sql "$1" 'SELECT count(*) FROM ledger' app 2>/dev/null)" = "$2" ]; }     # name, number
add_rows() { sql "$1" "INSERT INTO ledger SELECT n, '$1', '1' FROM generate_series(1, $2) n" app; } # name, number
