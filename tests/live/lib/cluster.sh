# shellcheck shell=bash disable=SC2153,SC2154 # The variables belong to lib.sh.
# cluster.sh: creates a cluster, and asks it. It is part of lib.sh.

# The usual one: three databases in two sites, two witnesses in a third, and an application host.
three_databases() { # [the observer's options]
    member db1 database fra
    member db2 database ams
    member db3 database ams
    member wit1 witness lux
    member wit2 witness lux
    member app observer - "${1:-}"
}

# Two databases in each of three sites, one that serves no readers and one that confirms no commits among them; any site may be lost.
six_databases() { # [the observer's options]
    member db1 database fra
    member db2 database fra readers=off
    member db3 database ams
    member db4 database ams
    member db5 database lux
    member db6 database lux confirms=off
    member wit1 witness fra
    member wit2 witness ams
    member app observer - "${1:-}"
}
databases() {
    local name
    for name in "${MEMBERS[@]}"; do [ "${ROLE[$name]}" != database ] || echo "$name"; done
}

spec_of() { # name
    local site=${SITE[$1]}
    [ "$site" != - ] || site=app
    printf '%s,%s,%s,%s:7400' "$1" "${ROLE[$1]}" "$site" "${ADDRESS[$1]}"
    if [ "${ROLE[$1]}" = database ]; then
        printf ",data=%s/data,socket_dir=%s,bin_dir=%s,pg_hba='host all app 10.77.0.0/16 trust'" "$work/$1" "$work/$1" \
            "${BIN_DIR[$1]:-$PG_BIN}"
    fi
    printf '%s' "${EXTRA[$1]:+,${EXTRA[$1]}}"
}

live_init() { # options of pgmesh init
    local name options=()
    for name in "${MEMBERS[@]}"; do
        options+=(--member "$(spec_of "$name")")
        mkdir -p "$work/$name"
        chown postgres: "$work/$name"
    done
    "$LIVE_BIN/pgmesh" init --open-root-key --cluster live --out "$work/mesh" "${options[@]}" "$@" >"$work/log/init.txt" 2>&1 ||
        { cat "$work/log/init.txt"; return 1; }
    if [ "${STATE_IN_MEMORY:-0}" = 1 ]; then
        mv "$work/mesh" "$work/mesh.new" && mkdir "$work/mesh" && mount -t tmpfs none "$work/mesh"
        cp -a "$work/mesh.new/." "$work/mesh" && rm -r "$work/mesh.new"
    fi
    # A test stops a primary to see what the others do about it, unless it asks for the switchover.
    [[ "${options[*]} $*" == *switchover_on_stop* ]] || sed -i '/^switchover_on_stop = on$/d' "$work"/mesh/*/node.conf
}

# One member's view, or that of the first running one that answers.
status() { # [name]
    local name
    for name in ${1:-"${MEMBERS[@]}"}; do
        [ -n "${PID[$name]:-}" ] || continue
        "$LIVE_BIN/pgmesh" status --control "$work/mesh/$name/state/control.sock" --output json 2>/dev/null || :
        return
    done
}
pgmesh_as() { # name, command...: with the operator's key, through that member
    local name=$1
    shift
    "$LIVE_BIN/pgmesh" "$@" --config "$work/mesh/operator/pgmesh.conf" --control "$work/mesh/$name/state/control.sock"
}
# The member answers, and without these words. With `not` and grep, a member that is dead would pass, too.
answers_without() { # name, words, command of pgmesh...
    local said
    said=$("$LIVE_BIN/pgmesh" "${@:3}" --control "$work/mesh/$1/state/control.sock" 2>/dev/null) || :
    [ -n "$said" ] && [[ $said != *"$2"* ]]
}
field() { # name, jq expression
    status "$1" | jq -r "$2 // empty" 2>/dev/null || :
}
statuses() { # of every running member
    local name
    for name in "${MEMBERS[@]}"; do
        [ -z "${PID[$name]:-}" ] || status "$name"
    done
}
# Some packages make gawk the system's awk, and it needs twice as long for this.
VIEW_AWK=$(command -v mawk || echo awk)
read_view() { "$VIEW_AWK" -v question="$1" "${@:2}" -f "$LIVE_ROOT/tests/live/lib/view.awk"; } # question, [-v NAME=VALUE]
primary() { statuses | read_view primary || :; } # the ready primary as the running members see it, or nothing
term() { statuses | read_view term || :; }       # the highest that anybody knows
other_than() { # name: another database
    local name
    for name in "${MEMBERS[@]}"; do
        [ "${ROLE[$name]}" != database ] || [ "$name" = "$1" ] || { echo "$name"; return; }
    done
}
primary_is() { [ "$(primary)" = "$1" ]; }
primary_is_not() { local now; now=$(primary); [ -n "$now" ] && [ "$now" != "$1" ]; }

# Everybody that runs sees one ready primary, and so many standbys stream, with data kept in sync as asked.
whole() { # number of standbys
    local name
    name=$(primary)
    [ -n "$name" ] || return 1
    status "$name" | read_view whole -v n="$1"
}
is_standby() { status "$1" | read_view standby -v name="$1"; } # name: a healthy one
has_no_job() { ! grep -sqP '^job (?!none)' "$work/mesh/$1/state/hand.record"; } # name: no new data directory is being made
copies() { grep -c ' cloned ' "$work/log/$1.log" || :; } # name: how many it has made of another one's data
copied_since() { [ "$(copies "$1")" -gt "$2" ] && is_standby "$1"; } # name, copies before

as_postgres() { (cd / && exec setpriv --reuid=postgres --regid=postgres --init-groups "$@"); }
sql() { # name, statements: as the superuser, over the host's own socket
    as_postgres "$PG_BIN/psql" -XAtq -v ON_ERROR_STOP=1 -h "$work/$1" -U postgres -d "${3:-postgres}" -c "$2"
}
# A new primary requests a checkpoint a moment after its promotion.
has_first_checkpoint() { # primary
    [ "$(sql "$1" "SELECT timeline_id = ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int FROM pg_control_checkpoint()")" = t ]
}
# Checkpoints that somebody asked for; their count has moved in PostgreSQL 17.
checkpoints_requested() { # name
    sql "$1" 'SELECT checkpoints_req FROM pg_stat_bgwriter' 2>/dev/null || sql "$1" 'SELECT num_requested FROM pg_stat_checkpointer'
}
make_ledger() { # primary
    sql "$1" 'CREATE ROLE app LOGIN' && sql "$1" 'CREATE DATABASE app OWNER app' &&
        sql "$1" 'SET ROLE app; CREATE TABLE ledger (id bigint, server text, timeline text)' app
}
digest() { sql "$1" "SELECT count(*), md5(string_agg(id || server || timeline, ',' ORDER BY id)) FROM ledger" app 2>/dev/null; }

start_all() { start "${MEMBERS[@]}"; }

# A member that was started a moment ago neither promises nor seals for the longest lease there may be (3 s): who wants to
# see an ordinary failover waits for that, too.
settled() { [ $(($(clock) - last_start_us)) -gt 3500000 ] && whole "$1"; } # number of standbys
begin_with_db1() { # number of standbys
    must 'all have settled' await 30 settled "$1"
    must 'db1 is the primary to begin with' eval 'primary_is db1 || pgmesh_as "$(primary)" switchover --to db1 >/dev/null'
    must 'all have settled again' await 30 settled "$1"
}
# Up and whole, with the application's table.
live_cluster() { # options of pgmesh init
    local standbys=-1 name
    live_network
    live_init "$@"
    start_all
    for name in $(databases); do [[ ${EXTRA[$name]} == *confirms=off* ]] || standbys=$((standbys + 1)); done
    must 'a cluster comes up from nothing' await 90 whole "$standbys"
    must 'the application makes its table' make_ledger "$(primary)"
}
