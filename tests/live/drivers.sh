# shellcheck shell=bash disable=SC2154 # $work, $cgroup: lib.sh
# drivers.sh: application hosts with a local port, and the programs of tests/drivers. Source it after lib.sh.

DRIVER_BUILD=$LIVE_BIN/../drivers
DRIVER_JARS=/usr/share/java/postgresql.jar:/usr/share/java/HikariCP.jar:/usr/share/java/slf4j-api.jar:/usr/share/java/slf4j-nop.jar
export NODE_PATH=/usr/share/nodejs:/usr/lib/nodejs:$DRIVER_BUILD/node_modules PYTHONDONTWRITEBYTECODE=1
declare -A HOST_AGENT=() DRIVER_PID=()

wall_ms() { echo $((${EPOCHREALTIME/./} / 1000)); }
run_in_background() { # host, log, command...: the pid is in $!
    on_host "$1" "${@:3}" </dev/null >>"$work/log/$2" 2>&1 &
    [ -n "$cgroup" ] || WRITER_PIDS+=($!) # without a cgroup, nothing else would stop it at the end
    disown
}

# ---- application hosts -----------------------------------------------------------------------------------------------

start_relay() { run_in_background "$1" "relay-$1.log" "$LIVE_BIN/pgmesh-hosts" --relay --config "$work/mesh/$1/node.conf"; } # witness
fetch_join_token() { # site: sets JOIN_TOKEN; fails until a relay is in the roster
    JOIN_TOKEN=$(pgmesh_as db1 hosts key --site "$1" 2>/dev/null | sed -n 's/.*\(pgmh1-[^ ]*\).*/\1/p') && [ -n "$JOIN_TOKEN" ]
}
join_host() { # host, options of "pgmesh hosts join"...
    mkdir -p "$work/hosts"
    "$LIVE_BIN/pgmesh" hosts join "$JOIN_TOKEN" --out "$work/hosts/$1" --set "member=$1" "${@:2}" >>"$work/log/join.txt" 2>&1
}
start_host() { # host
    run_in_background "$1" "$1.log" "$LIVE_BIN/pgmesh-hosts" --config "$work/hosts/$1/host.conf"
    HOST_AGENT[$1]=$!
}
port_field() { # host, field of the port's status
    { "$LIVE_BIN/pgmesh" status --control "$work/hosts/$1/state/control.sock" --output json 2>/dev/null || :; } | jq -r ".host.local_port.$2 // empty"
}
make_driver_table() { sql "$1" 'SET ROLE app; CREATE TABLE driver_rows (n int)' app; } # primary

# ---- drivers ---------------------------------------------------------------------------------------------------------

prepare_driver() { # driver
    local sources=$LIVE_ROOT/tests/drivers
    mkdir -p "$DRIVER_BUILD"
    case $1 in
        psycopg) /usr/bin/python3 -c 'import psycopg, psycopg_pool' ;;
        hikari) [ "$DRIVER_BUILD/WithHikari.class" -nt "$sources/WithHikari.java" ] || javac -cp "$DRIVER_JARS" -d "$DRIVER_BUILD" "$sources/WithHikari.java" ;;
        node-pg) node -e 'require("pg")' 2>/dev/null ||
            { cp "$sources/package.json" "$DRIVER_BUILD/" && with_network npm install --loglevel=error --engine-strict --prefix "$DRIVER_BUILD"; } ;;
        pgx) [ "$DRIVER_BUILD/with_pgx" -nt "$sources/with_pgx.go" ] ||
            GO111MODULE=off GOPATH=/usr/share/gocode GOCACHE=$DRIVER_BUILD/go go build -o "$DRIVER_BUILD/with_pgx" "$sources/with_pgx.go" ;;
        *) false ;;
    esac
}
start_driver() { # host, driver, port; the output goes to $work/log/DRIVER.txt
    local url=postgresql://app@localhost:$3/app sources=$LIVE_ROOT/tests/drivers command
    case $2 in
        psycopg) command=(/usr/bin/python3 "$sources/with_psycopg.py" "$url") ;;
        hikari) command=(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xmx200m -cp "$DRIVER_JARS:$DRIVER_BUILD" WithHikari
            "jdbc:postgresql://localhost:$3/app?user=app") ;;
        node-pg) command=(node "$sources/with_node_pg.js" "$url") ;;
        pgx) command=("$DRIVER_BUILD/with_pgx" "$url") ;;
    esac
    run_in_background "$1" "$2.txt" "${command[@]}" $((${#DRIVER_PID[@]} * 100000000 + 1))
    DRIVER_PID[$2]=$!
}
# Has the driver completed twenty inserts that were started after that time?
driver_writes_since() { awk -v t="$2" '$1 == "ok" && $2 > t { n++ } END { exit n < 20 }' "$work/log/$1.txt"; } # driver, ms
driver_errors_since() { awk -v t="$2" '$1 == "error" && $2 >= t { n++ } END { print n + 0 }' "$work/log/$1.txt"; } # driver, ms
# The longest time that one insert took, with its repeats.
driver_slowest_since() { awk -v t="$2" '$1 == "ok" && $3 >= t && $3 - $2 > most { most = $3 - $2 } END { print most + 0 }' "$work/log/$1.txt"; } # driver, ms
