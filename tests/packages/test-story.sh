#!/usr/bin/env bash
# `make story-test`: the life of one cluster, on hosts that boot Debian 12. The manual's pages are typed one after another, and each finds
# the cluster as the last one left it: quick start, a local port, backups, failover, restore, a new host for the first primary, a minor
# upgrade of PostgreSQL, Debian 13 with its PostgreSQL 17, and leaving pgmesh. An application writes throughout, and after each chapter all
# its rows so far are checked.
#
#     tests/packages/test-story.sh [CHAPTER...]        PACKAGES_BUILT=1: with the packages of the last run
#
# Every run begins with the quick start, the local port and the backups. If later chapters are named, only those follow.
# Needs what test-booted.sh needs, and downloads packages of Debian 13 once.
# shellcheck source=tests/packages/lib.sh
. "$(dirname "$0")/lib.sh"
. tests/lib/blocks.sh

later_chapters=(failover restore replace_first_primary minor_upgrade major_upgrade leave) # Each begins with db1 as the primary.
hosts=(db1 db2 wit1 app1)
members=(db1 db2 wit1)
declare -A ADDRESS=([db1]=10.0.1.1 [db2]=10.0.2.1 [wit1]=10.0.3.1 [app1]=10.0.3.9)
declare -A UNIT=([db1]=pgmesh-node@db1 [db2]=pgmesh-node@db2 [wit1]=pgmesh-witness@wit1)
# shellcheck source=tests/packages/hosts.sh
. tests/packages/hosts.sh

# ---- the reader ----------------------------------------------------------------------------------------------------------

open_page() { pages=("docs/$1.md") edit=${2:-}; } # page, [sed script that adapts its examples]

# Types the first command of the open page that stands behind a host's prompt and has these words. The admin sits at db2.
follow() { # words
    local line host
    line=$(grep -E '^ +[a-z0-9]+# ' "${pages[0]}" | grep -Fm 1 -- "$1") || { not_ok "${pages[0]} has a command with \"$1\""; exit 1; }
    read -r host line <<<"$line"
    host=${host%#}
    must "$host# $line" succeeds "${host/admin/db2}" "$line"
}
has_said() { sed 's/\x1b[[][0-9;]*m//g' "$scratch/${2:-last}.txt" | tr -s ' \r\n' ' ' | grep -F -- "$1" >/dev/null; } # words, [block-host]

is_ready() { whole && on db2 pgmesh ready >"$scratch/ready.txt" 2>&1; }
await_ready() { must "the cluster is ready, with $1 as its primary" await 180 is_ready_with "$1"; }
is_ready_with() { is_ready && serves "$1"; }

# ---- the application -----------------------------------------------------------------------------------------------------

chapters=0
has_port=0
as_application() { PGPASSWORD='change me' nsenter --net="/run/netns/$prefix-app1" -- "$@"; }
application_conninfo() {
    local host=localhost
    [ "$has_port" = 1 ] || host=${ADDRESS[db1]}
    echo "host=$host connect_timeout=30 user=app dbname=app"
}
ask() { as_application psql -XAtqc "$1" "$(application_conninfo)"; }

# The writer also tries each server directly, because the port would hide a second primary. It waits for as long as the port holds it.
begin_writes() {
    local port=()
    [ "$has_port" = 0 ] || port=(--behind "db1=${ADDRESS[db1]}" --behind "db2=${ADDRESS[db2]}" port=127.0.0.1:5432)
    chapters=$((chapters + 1))
    must 'the application writes' writer_start --first-id "${chapters}00000000" --every-ms 20 --connect-ms 600000 "${port[@]}"
}
port_acks() { awk -v server="$1" '$1 == "ack" && $3 == "port" && $7 == server { n++ } END { print n + 0 }' "$scratch/writer.acks"; }
has_more_port_acks() { [ "$(port_acks "$1")" -gt "$2" ]; } # server, count
await_port() { must "the local port carries writes to $1" await 60 has_more_port_acks "$1" "$(port_acks "$1")"; }
expect_no_refusal() {
    expect 'the local port has held new connections, and refused none' \
        empty "$(grep '^note port .* connection to server .* failed' "$scratch/writer.acks" || :)"
}
end_writes() {
    must 'the application still writes' await 60 more_acks "$(acks)"
    [ "$has_port" = 0 ] || await_port db1
    writer_stop
    say "its longest silence: $(longest_silence '^db') ms directly"
    [ "$has_port" = 0 ] || say "and $(longest_silence port) ms through the local port"
    mv "$scratch/writer.acks" "$scratch/chapter-$chapters.acks"
}
check_ledger() {
    as_application "${PGMESH_BUILD:-$builddir/default}/live/checker" check --conninfo "$(application_conninfo)" "$scratch"/chapter-*.acks |
        sed 's/^/# /'
}
misses_rows() { [[ $(check_ledger) = *'# missing: row '* ]]; }
chapter() { # function
    say "chapter: $1, after $SECONDS s"
    [ "$1" != leave ] || has_port=0 # That page first points the applications at the primary's own address.
    begin_writes
    "$1"
    end_writes
    must "$1: no acknowledged row is missing, and no two servers acknowledged at once" check_ledger
}

# ---- hosts ---------------------------------------------------------------------------------------------------------------

has_no_way_out() { # name
    [ "$(ip -n "$prefix-$1" -json route | jq -c 'map(.dst)')" = '["10.0.0.0/16"]' ] &&
        [ "$(ip -n "$prefix-net" -json link | jq 'map(select(.ifname | test("^(lo|bridge|h-.*)$") | not) | select(.operstate != "DOWN")) | length')" = 0 ]
}
# The network of a host outlives its processes, and would tell the peers at once that their connections have ended.
pull_plug() { # name
    ip -n "$prefix-net" link set "h-$1" down
    power_off "$1"
}
plug_in() { ip -n "$prefix-net" link set "h-$1" up && boot "$1"; } # name
reboot_host() { # name
    on "$1" systemctl --no-block poweroff || : # The shutdown may end this command too.
    await 120 not grep -q 'populated 1' "$cgroup/$1/cgroup.events" && boot "$1"
}
# Downloads, once, what a database host needs to become Debian 13, and offers it to apt as a folder.
fetch_debian_13() {
    local folder=$debian_13.new apt
    [ ! -e "$debian_13" ] || return 0
    mkdir -p "$folder"/{lists,archives}/partial
    printf 'deb http://deb.debian.org/%s main\n' 'debian trixie' 'debian-security trixie-security' >"$folder/sources.list"
    apt=(with_network apt-get -qq -o "Dir::State=$folder" -o "Dir::Cache=$folder" -o "Dir::State::status=$scratch/base/var/lib/dpkg/status"
        -o "Dir::Etc::sourcelist=$folder/sources.list" -o Dir::Etc::sourceparts=- -o APT::Sandbox::User=root)
    "${apt[@]}" --error-on=any update &&
        "${apt[@]}" --download-only --no-install-recommends dist-upgrade postgresql postgresql-client pgbackrest &&
        (cd "$folder/archives" && dpkg-scanpackages . 2>/dev/null >Packages) &&
        mv "$folder/archives" "$debian_13" && rm -r "$folder"
}
boot_database_host() { # name
    share_storage "$1" /srv/backup
    share_storage "$1" /media/usb
    share "$1" "$debian_13" /debian-13
    must "$1 boots" plug_in "$1"
    open_page start/quickstart
    step database-host /debs "$1"
}
give_operator_key() { # from, to
    must "$2 gets the operator's directory" succeeds "$1" "ssh ${ADDRESS[$2]} mkdir -p orders && scp -pr orders/operator ${ADDRESS[$2]}:orders/"
    open_page start/quickstart
    step operator /root "$2"
}
set_up_pgbackrest() { # name
    must "$1 has pgBackRest" succeeds "$1" 'apt-get install pgbackrest'
    open_page guides/backup
    step configure /root "$1"
}

switch_over() { # to
    must "the primary moves to $1" succeeds "$1" "pgmesh switchover --to $1"
    await_ready "$1"
    await_port "$1"
}
on_each_standby() { # function: is called for db2, and for db1 while db2 is the primary
    "$1" db2
    await_ready db1
    switch_over db2
    "$1" db1
    await_ready db2
    switch_over db1
}

last_backup() { as_postgres db2 pgbackrest --stanza=orders --output=json info | jq -r '.[0].backup[-1].label'; }
has_backup_after() { [ "$(last_backup)" != "$1" ]; }
is_backup_recorded() { on db2 pgmesh backup --output json | jq -e 'all(.schedules[]; .last_run.state != "running")' >/dev/null; }
take_backup() { # block
    local before
    before=$(last_backup)
    open_page guides/backup
    step "$1" /root db2
    must 'pgBackRest has a new backup' await 180 has_backup_after "$before"
    must 'pgmesh has recorded it' await 30 is_backup_recorded
}

# ---- the chapters --------------------------------------------------------------------------------------------------------

quick_start() {
    local first
    boot_database_host db1
    boot_database_host db2
    must 'wit1 boots' boot wit1
    step witness-host /debs wit1
    step init /root db1 &
    first=$!
    must 'init prints a command for the other hosts' await 60 quietly token_of init db1
    token=$(token_of init db1)
    step others /root db2 wit1
    must 'db1 starts when they have joined' wait "$first"
    step look /root wit1
    step operator /root db1
    give_operator_key db1 db2
    must 'the root key goes to storage outside the cluster' succeeds db1 'mv orders/root.key /media/usb/'
    step move /root db1
    step switchover /root db1
    step application /root db1
    must 'the application makes its table' make_ledger
    await_ready db1
}

knows_relay() { status "$1" | jq -e '.relays | length > 0' >/dev/null; } # name

local_port() {
    local site_token session
    must 'app1 boots' boot app1
    open_page start/next-steps
    step port-relay /debs wit1
    must 'db1 hears of the relay' await 10 knows_relay db1
    step port-key /root db1
    site_token=$(grep -o 'pgmh1-[A-Za-z0-9_-]*' "$scratch/port-key-db1.txt")
    step port-host /debs app1
    open_page start/next-steps "s/pgmh1-[^ ]*/$site_token/"
    step port-join /root app1
    step port-connect /root app1 &
    session=$!
    must 'psql asks for the password' await 30 has_said 'Password for user app' port-connect-app1 2>/dev/null
    answer 'change me'
    must 'and gets a session' await 30 has_said 'app=>' port-connect-app1
    answer 'SELECT host(inet_server_addr()) \gset \echo The server is :host \q'
    must 'psql ends' wait "$session"
    expect 'the session was on the primary' has_said "The server is ${ADDRESS[db1]}" port-connect-app1
    has_port=1
}

backups() {
    set_up_pgbackrest db1
    set_up_pgbackrest db2
    step archive /root db1
    step restart /root db2
    await_ready db1
    step restart /root db1
    await_ready db2
    take_backup schedule
    step monitor /root wit1
    switch_over db1
}

failover() {
    open_page runbooks/primary-down
    pull_plug db1
    must 'db2 takes over' await 60 serves db2
    await_port db2
    follow 'pgmesh status'
    follow 'pgmesh why'
    expect 'it says that nothing was lost' has_said 'nothing was lost'
    follow 'pgmesh where'
    expect 'it names db2' has_said "${ADDRESS[db2]}:5432"
    must 'db1 boots' plug_in db1
    follow 'systemctl start'
    await_ready db2
    follow 'pgmesh switchover'
    await_ready db1
}

# The only backup is older than the failover, so the replay crosses several changes of primary.
restore() {
    local kept target timeline
    ask 'CREATE TABLE orders AS SELECT generate_series(1, 100) AS id'
    kept=$(wc -l <"$scratch/writer.acks")
    target=$(ask 'SELECT clock_timestamp()')
    timeline=$(awk '$1 == "ack" { last = $4 } END { print last }' "$scratch/writer.acks")
    ask 'DROP TABLE orders'
    open_page runbooks/restore "s/2026-11-21 18:04:00+00/$target/"
    step rehearse /root db1
    expect 'the dry run has changed nothing' prints t ask "SELECT to_regclass('orders') IS NULL"
    answer orders
    step restore /root db1
    await_ready db1
    await_port db1
    expect_no_refusal
    expect 'the table is back' prints 100 ask 'SELECT count(*) FROM orders'
    expect 'on the standby, too' await 30 prints 100 sql db2 'SELECT count(*) FROM orders' -d app
    take_backup run
    # What the old timeline acknowledged after the target was given up on purpose.
    end_writes
    expect 'the checker misses the rows that the restore discarded' misses_rows
    awk -v kept="$kept" -v timeline="$timeline" '!($1 == "ack" && NR > kept && $4 == timeline)' "$scratch/chapter-$chapters.acks" >"$scratch/kept"
    mv "$scratch/kept" "$scratch/chapter-$chapters.acks"
    begin_writes
}

replace_first_primary() {
    local replacing
    pull_plug db1
    must 'db2 takes over' await 60 serves db2
    await_port db2
    must 'db1 gets an empty disk' replace_disk db1
    boot_database_host db1
    set_up_pgbackrest db1
    open_page runbooks/replace-host "s/replace db2/replace db1/; s|orders/root.key|/media/usb/root.key|; s/@${ADDRESS[db1]}/@${ADDRESS[db2]}/"
    step replace /root db2 &
    replacing=$!
    must 'it prints a command for the new host' await 60 quietly token_of replace db2
    token=$(token_of replace db2)
    step join /root db1
    must 'the replacement ends' wait "$replacing"
    await_ready db2
    step verify /root db1
    give_operator_key db2 db1
    switch_over db1
    take_backup run
}

# Debian offers no later minor version than the one that it installs, so the same one is installed again. That replaces the programs too.
upgrade_minor_on() { # name of a standby
    must "$1 gets new programs" succeeds "$1" 'apt-get install --reinstall postgresql-15'
    expect 'its server runs on the replaced ones' runs_replaced "$1"
    answer y
    must "$1 is restarted" succeeds "$1" "pgmesh restart $1"
    expect 'its server runs on the new ones' not runs_replaced "$1"
}
runs_replaced() { on "$1" readlink "/proc/$(postmaster "$1")/exe" | grep -F '(deleted)' >/dev/null; }
minor_upgrade() {
    on_each_standby upgrade_minor_on
    take_backup run
}

have_newer_postgresql() { status db1 | jq -e '[.members[] | select(.pg_installed // [] | index(17))] | length == 2' >/dev/null; }
has_logged() { on "$1" journalctl -u "$(unit_of "$1")" -o cat | grep -w -- "$2" >/dev/null; } # name, event
upgrade_debian_on() { # name of a standby
    must "$1 is upgraded to Debian 13" succeeds "$1" "rm -f /etc/apt/sources.list.d/* &&
        echo 'deb [trusted=yes] file:/debian-13 ./' >/etc/apt/sources.list && apt-get update &&
        DEBIAN_FRONTEND=noninteractive apt-get -o Dpkg::Options::=--force-confold full-upgrade"
    must "$1 reboots" reboot_host "$1"
    expect "$1 runs Debian 13" on "$1" grep -q '^13' /etc/debian_version
}
# Debian 12 has neither PostgreSQL 17 nor a pgBackRest that supports it, so the database hosts first get Debian 13.
major_upgrade() {
    on_each_standby upgrade_debian_on
    take_backup run
    open_page runbooks/major-upgrade
    step install /root db1 db2
    expect 'Debian has made no cluster of its own' empty "$(on db1 pg_lsclusters -h)"
    must 'the members notice PostgreSQL 17' await 90 have_newer_postgresql
    follow '--to 17 --dry-run'
    expect "it says what pgBackRest needs" has_said 'pgbackrest --stanza=orders stanza-upgrade'
    # Packages that were built on Debian 12 include no pgmesh-pg17, so the story goes on without it.
    expect 'and that the commit library would be lost' has_said 'Install the package pgmesh-pg17'
    follow 'pgmesh ready'
    follow '--to 17 --root-key'
    must 'the standby returns, although archiving fails' await 180 whole
    step stanza-upgrade /root db1
    take_backup run
    await_ready db1
    expect 'the standby has the new version' prints 17 sql db2 "SELECT current_setting('server_version_num')::int / 10000"
    expect 'and has kept its table files' has_logged db2 relinked
    await_port db1
    expect_no_refusal
}

listens_locally() { [ -n "$(on app1 ss -Hltn 'sport = 5432')" ]; }
leave() {
    local name
    open_page guides/leave
    answer y
    step leave /root db1
    expect 'it names the backup schedules that end' has_said 'pgbackrest --stanza=orders --type=diff backup' leave-db1
    expect 'db1 is a plain Debian cluster' is_plain db1
    expect 'and still archives its WAL' quietly as_postgres db1 pgbackrest --stanza=orders check
    for name in db2 wit1; do
        answer y
        step leave-others /root "$name"
        expect "nothing runs on $name" empty "$(on "$name" pgrep -l 'pgmesh|postgres' || :)"
    done
    open_page guides/application-hosts
    step remove-host /root app1
    expect 'the local port is closed' await 10 not listens_locally
    must 'pgmesh is removed' succeeds db1 "apt-get purge 'pgmesh*' && rm -r /etc/pgmesh /var/lib/pgmesh"
    power_off db1
    must 'db1 boots' boot db1
    must 'Debian starts the server' await 60 is_plain db1
}

for name in "$@"; do
    [[ " ${later_chapters[*]} " = *" $name "* ]] || { echo "usage: $0 [CHAPTER...], from: ${later_chapters[*]}" >&2; exit 2; }
done
if ! why=$(possible); then
    skip story "$why"
    exit 0
fi
[ "${PACKAGES_BUILT:-0}" = 1 ] || must 'the packages are built' quietly packaging/deb/build.sh "$work/deb"
prepare "$work/deb" "$work/deb"
debian_13=$work/debian-13-$(cksum <"$scratch/base/var/lib/dpkg/status" | cut -d ' ' -f 1) # Another root needs other packages.
must 'the packages of Debian 13 are at hand' fetch_debian_13
for name in "${hosts[@]}"; do
    must "$name reaches only the hosts of this test" has_no_way_out "$name"
done
quick_start
local_port
chapter backups
for name in "${later_chapters[@]}"; do
    [[ $# -gt 0 && " $* " != *" $name "* ]] || chapter "$name"
done
say "the story took $SECONDS s"
exit "$failed"
