#!/usr/bin/env bash
# pgmesh-pgbouncer, as the guide has it, on application hosts that boot Debian and get its PgBouncer. Run `make all live-build` first.
#
#     tests/packages/test-pgbouncer.sh [RELEASE...]       bookworm and trixie by default
. "$(dirname "$0")/../live/lib.sh"
. "$LIVE_ROOT/tests/live/drivers.sh"
. "$LIVE_ROOT/tests/live/pooler.sh"
. "$LIVE_ROOT/tests/lib/blocks.sh"
live_begin booted_pgbouncer
[ $# -gt 0 ] || set -- bookworm trixie
declare -A INIT=()
export PGPASSWORD='change me'

# PgBouncer is only downloaded, so that the command can install it without a network.
make_base() { # release
    with_network bash -c '. "$0" && make_root "$@"' "$LIVE_ROOT/packaging/root.sh" "$LIVE_BIN/../roots/pooler-$1" "$1" \
        --include=systemd,dbus,procps,libczmq4,libjansson4,libpq5 --skip=cleanup/apt \
        --customize-hook='APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get --yes --no-install-recommends install --download-only pgbouncer'
}

on() { nsenter -t "${INIT[$host]}" -m -p -n -u -i -C -- env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8 "$@"; }
has_booted() { # pid of unshare
    INIT[$host]=$(pgrep -x -P "$1" systemd) && says '^\(running\|degraded\)' on systemctl is-system-running
}

install_pgmesh() { # root
    local from=$LIVE_ROOT/packaging
    install -t "$1/usr/bin" "$LIVE_BIN"/pgmesh{,-hosts,-port} "$from/pgmesh-pgbouncer"
    install -D -m 644 -t "$1/usr/share/pgmesh/pgbouncer" "$from"/pgbouncer/*
    install -m 644 "$from/systemd/pgmesh.sysusers" "$1/usr/lib/sysusers.d/pgmesh.conf"
    "$from/systemd/install.sh" "$1/usr/lib/systemd/system" /usr/bin
    mkdir "$1/etc/pgmesh"
}

boot_host() {
    local root=$work/$host/root
    mkdir -p "$work/$host"/{upper,work,root}
    mount -t overlay -o "lowerdir=$(realpath "$LIVE_BIN/../roots/pooler-$host"),upperdir=$work/$host/upper,workdir=$work/$host/work" overlay "$root" || return 1
    install_pgmesh "$root"
    install -D -m 644 "$work/server.crt" "$root/etc/ssl/orders-ca.crt"
    echo "$host" >"$root/etc/hostname"
    echo "127.0.0.1 localhost $host other.example.org" >"$root/etc/hosts"
    ln -sf /dev/null "$root/etc/systemd/system/console-getty.service"

    run_in_background "$host" "$host.txt" unshare --pid --fork --kill-child --mount --uts --ipc --cgroup -- "$LIVE_ROOT/tests/packages/host.sh" "$root" "$host"
    await 60 has_booted $! && logged users.txt on systemd-sysusers
}

follow_guide() { on sh -ec "$(block "$LIVE_ROOT/docs/guides/applications.md" pgbouncer)"; }
logs_in() { in_net "$host" psql -XAtq "host=127.0.0.1 port=6432 dbname=app user=$1" -c 'SELECT 1' >/dev/null 2>&1; } # role
runs_prepared() {
    logged pgbench.txt in_net "$host" "$PG_BIN/pgbench" -n -h 127.0.0.1 -p 6432 -U shop -M prepared -C -t 3 -f - app <<<'SELECT 1' &&
        ! log_matches pgbench.txt ERROR
}

make_localhost_certificate
member db1 database fra "$(print_tls_options)"
member db2 database ams "$(print_tls_options)"
member wit1 witness lux
for host; do
    must "$host: there is a root" make_base "$host"
    member "$host" host lux
done

live_network
MEMBERS=(db1 db2 wit1)
live_init --set lease=2s
start_all
start_relay wit1
begin_with_db1 1
make_ledger db1
sql db1 "CREATE ROLE shop LOGIN PASSWORD 'a\"b: \\c'"
must 'the relay hands out a token' await 30 fetch_join_token lux

for host; do
    must "$host: the host boots" boot_host
    expect "$host: a host without a local port is refused" refuses 'has no local port' follow_guide
    must "$host: it joins" logged join.txt on pgmesh hosts join "$JOIN_TOKEN" --local-port 5432

    must "$host: the guide's command succeeds" logged "guide-$host.txt" follow_guide
    say "$(on pgbouncer --version | sed -n 1p)"
    expect "$host: the application logs in" logs_in app
    expect "$host: the agent reaches PgBouncer" await 20 says 'PgBouncer is not paused' on pgmesh status
    expect "$host: the doctor approves" says 'PgBouncer has the settings' on pgmesh doctor
    expect "$host: PgBouncer starts at boot" on systemctl is-enabled --quiet pgbouncer

    on systemctl kill --signal=KILL pgbouncer
    expect "$host: PgBouncer returns after a crash" await 20 logs_in app
    nsenter --net="/run/netns/$prefix-$host" "$PG_BIN/pgbench" -n -h 127.0.0.1 -p 6432 -U app -R 20 -T 900 -P 1 -f - app <<<'SELECT 1' >"$work/log/load-$host.txt" 2>&1 &
    WRITER_PIDS+=($!)
    disown
    must "$host: a client is at work" await 20 grep -qs progress "$work/log/load-$host.txt"

    expect "$host: the wrong name is refused" refuses 'hostname mismatch' on pgmesh-pgbouncer --ca /etc/ssl/orders-ca.crt --server-name other.example.org
    expect "$host: so is the wrong authority" refuses 'could not verify' on pgmesh-pgbouncer --ca /etc/ssl/certs/ssl-cert-snakeoil.pem
    expect "$host: a second run changes nothing" says 'Nothing has changed' follow_guide
    expect "$host: a user is added, and verification stays" says verify-full on pgmesh-pgbouncer --users - <<<$'app:change me\nshop:a"b: \\c'
    PGPASSWORD='a"b: \c' expect "$host: that user logs in to the server with SCRAM" await 10 logs_in shop
    if log_matches "guide-$host.txt" 'does not support prepared statements'; then
        PGPASSWORD='a"b: \c' expect "$host: prepared statements fail, as the command said" not runs_prepared
    else
        PGPASSWORD='a"b: \c' expect "$host: prepared statements work" runs_prepared
    fi
done

must 'the primary moves' await 30 logged switchover.txt pgmesh_as wit1 switchover --to "$(other_than "$(primary)")"
for host; do
    expect "$host: PgBouncer was paused and resumed" await 20 says pooler_resumed on journalctl -u pgmesh-hosts
    expect "$host: it leads to the new primary" logs_in app
    expect "$host: the client met no error" not grep -E 'error|abort' "$work/log/load-$host.txt"

    on sed -i 's/^min_pool_size = 0/min_pool_size = 2/' /etc/pgbouncer/pgbouncer.ini
    expect "$host: a harmful edit stays, and gets a warning" says "WARNING: PgBouncer has min_pool_size = '2'" on pgmesh-pgbouncer
done
exit "$failed"
