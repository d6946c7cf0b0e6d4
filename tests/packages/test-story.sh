#!/usr/bin/env bash
# `make story-test`: the life of one cluster, on hosts that boot Debian 12. The manual's pages are typed one after another, and each finds
# the cluster as the last one left it: quick start, backups, failover, restore, a new host for the first primary, a minor and a major
# upgrade of PostgreSQL, and leaving pgmesh. An application writes throughout, and after each chapter all its rows so far are checked.
#
#     tests/packages/test-story.sh             PACKAGES_BUILT=1: with the packages of the last run
#
# Needs what test-booted.sh needs, and PostgreSQL 17 (tests/postgresql.sh).
# shellcheck source=tests/packages/lib.sh
. "$(dirname "$0")/lib.sh"
. tests/blocks.sh

hosts=(db1 db2 wit1 app1) # app1 never boots; the application runs in its network.
members=(db1 db2 wit1)
declare -A ADDRESS=([db1]=10.0.1.1 [db2]=10.0.2.1 [wit1]=10.0.3.1 [app1]=10.0.3.9)
declare -A UNIT=([db1]=pgmesh-node@db1 [db2]=pgmesh-node@db2 [wit1]=pgmesh-witness@wit1)
# shellcheck source=tests/packages/hosts.sh
. tests/packages/hosts.sh

# ---- the reader ----------------------------------------------------------------------------------------------------------

open_page() { pages=("docs/$1.md") edit=${2:-}; } # page, [sed script that adapts its examples]
answer() { printf '%s\n' "$1" >&"$silence"; }     # to the question that the next command asks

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
as_application() { PGPASSWORD='change me' nsenter --net="/run/netns/$prefix-app1" -- "$@"; }
application_conninfo="host=${ADDRESS[db1]},${ADDRESS[db2]} target_session_attrs=read-write connect_timeout=5 user=app dbname=app"
ask() { as_application psql -XAtqc "$1" "$application_conninfo"; }

begin_writes() {
    chapters=$((chapters + 1))
    must 'the application writes' writer_start --first-id "${chapters}00000000" --every-ms 20 --connect-ms 2000
}
end_writes() {
    must 'the application still writes' await 60 more_acks "$(acks)"
    writer_stop
    say "its longest silence: $(longest_silence) ms"
    mv "$scratch/writer.acks" "$scratch/chapter-$chapters.acks"
}
check_ledger() {
    as_application "${PGMESH_BUILD:-$builddir/default}/live/checker" check --conninfo "$application_conninfo" "$scratch"/chapter-*.acks |
        sed 's/^/# /'
}
chapter() { # function
    say "chapter: $1, after $SECONDS s"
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
boot_database_host() { # name
    share_storage "$1" /srv/backup
    share_storage "$1" /media/usb
    share "$1" "$newer_postgresql"
    must "$1 boots" boot "$1"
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

last_backup() { as_postgres db2 pgbackrest --stanza=orders --output=json info | jq -r '.[0].backup[-1].label'; }
has_backup_after() { [ "$(last_backup)" != "$1" ]; }
take_backup() { # block
    local before
    before=$(last_backup)
    open_page guides/backup
    step "$1" /root db2
    must 'pgBackRest has a new backup' await 180 has_backup_after "$before"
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
    must 'the primary moves back' succeeds db2 'pgmesh switchover --to db1'
    await_ready db1
}

failover() {
    open_page runbooks/primary-down
    power_off db1
    must 'db2 takes over' await 60 serves db2
    must 'the application writes there' await 60 more_acks "$(acks)"
    follow 'pgmesh status'
    follow 'pgmesh why'
    expect 'it says that nothing was lost' has_said 'nothing was lost'
    follow 'pgmesh where'
    expect 'it names db2' has_said "${ADDRESS[db2]}:5432"
    must 'db1 boots' boot db1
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
    expect 'the table is back' prints 100 ask 'SELECT count(*) FROM orders'
    expect 'on the standby, too' await 30 prints 100 sql db2 'SELECT count(*) FROM orders' -d app
    take_backup run
    # What the old timeline acknowledged after the target was given up on purpose.
    end_writes
    expect 'the checker misses the rows that the restore discarded' not quietly check_ledger
    awk -v kept="$kept" -v timeline="$timeline" '!($1 == "ack" && NR > kept && $4 == timeline)' "$scratch/chapter-$chapters.acks" >"$scratch/kept"
    mv "$scratch/kept" "$scratch/chapter-$chapters.acks"
    begin_writes
}

replace_first_primary() {
    local replacing
    power_off db1
    must 'db2 takes over' await 60 serves db2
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
    upgrade_minor_on db1
    await_ready db2
    must 'the new host becomes the primary' succeeds db1 'pgmesh switchover --to db1'
    await_ready db1
    upgrade_minor_on db2
    await_ready db1
    take_backup run
}

have_newer_postgresql() { status db1 | jq -e '[.members[] | select(.pg_installed // [] | index(17))] | length == 2' >/dev/null; }
has_logged() { on "$1" journalctl -u "$(unit_of "$1")" -o cat | grep -w -- "$2" >/dev/null; } # name, event
# Debian 12's pgBackRest does not support PostgreSQL 17, so the story has no backup from here on.
major_upgrade() {
    local name
    for name in db1 db2; do # Debian 12 has no package of it.
        on "$name" ln -s "$newer_postgresql" /usr/lib/postgresql/17
    done
    # Debian's latest minor version stores the column option pg_attver, which this build of 17 may not know, and which cannot be reset.
    sql db1 'UPDATE pg_attribute SET attoptions = NULL WHERE attrelid >= 16384' -d app
    must 'the members notice PostgreSQL 17' await 90 have_newer_postgresql
    open_page runbooks/major-upgrade
    follow '--to 17 --dry-run'
    expect "it says what pgBackRest needs" has_said 'pgbackrest --stanza=orders stanza-upgrade'
    follow 'pgmesh ready'
    follow '--to 17 --root-key'
    await_ready db1
    expect 'the standby has the new version' prints 17 sql db2 "SELECT current_setting('server_version_num')::int / 10000"
    expect 'and has kept its table files' has_logged db2 relinked
}

leave() {
    local name
    open_page deploy/packages
    answer y
    step leave /root db1
    expect 'it names the backup schedules that end' has_said 'pgbackrest --stanza=orders --type=diff backup' leave-db1
    expect 'db1 is a plain Debian cluster' is_plain db1
    for name in db2 wit1; do
        answer y
        step leave-others /root "$name"
        expect "nothing runs on $name" empty "$(on "$name" pgrep -l 'pgmesh|postgres' || :)"
    done
    must 'pgmesh is removed' succeeds db1 "apt-get purge 'pgmesh*' && rm -r /etc/pgmesh /var/lib/pgmesh"
    power_off db1
    must 'db1 boots' boot db1
    must 'Debian starts the server' await 60 is_plain db1
}

if ! why=$(possible); then
    skip story "$why"
    exit 0
fi
if ! newer_postgresql=$(tests/postgresql.sh 17); then
    skip story "$newer_postgresql"
    exit 0
fi
newer_postgresql=${newer_postgresql%/bin}
[ "${PACKAGES_BUILT:-0}" = 1 ] || must 'the packages are built' quietly packaging/deb/build.sh "$work/deb"
prepare "$work/deb" "$work/deb"
for name in "${hosts[@]}"; do
    must "$name reaches only the hosts of this test" has_no_way_out "$name"
done
quick_start
for name in backups failover restore replace_first_primary minor_upgrade major_upgrade leave; do
    chapter "$name"
done
exit "$failed"
