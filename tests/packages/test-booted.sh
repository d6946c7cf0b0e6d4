#!/usr/bin/env bash
# `make packages-test`: six hosts boot Debian 12's own systemd, in namespaces; the packages are installed on them and a cluster is
# started by the commands of docs/start/quickstart.md, as they stand there, typed at a terminal at which nobody answers a question. It grows by those of
# docs/security/keys.md and docs/guides/application-hosts.md. Then it is upgraded under writes, hurt, switched off and on, and purged.
#
#     tests/packages/test-booted.sh            PACKAGES_BUILT=1: with the packages of the last run
#
# Needs root, cgroup v2, overlayfs, and packaging/install-deps.sh package.
# shellcheck source=tests/packages/lib.sh
. "$(dirname "$0")/lib.sh"
. tests/lib/blocks.sh

version=$(sed -n 's/^VERSION *:= *//p' Makefile)
next=$version.1
pages=(docs/start/quickstart.md docs/start/next-steps.md docs/security/keys.md docs/guides/application-hosts.md docs/guides/upgrades.md)
hosts=(db1 db2 wit1 app1 db4 web1)
members=(db1 db2 wit1) # those that are in the cluster by now
declare -A ADDRESS=([db1]=10.0.1.1 [db2]=10.0.2.1 [wit1]=10.0.3.1 [app1]=10.0.3.9 [db4]=10.0.1.4 [web1]=10.0.3.21) # of those pages
declare -A PACKAGE=([db1]=pgmesh-node [db2]=pgmesh-node [wit1]=pgmesh-witness [app1]=pgmesh-node) MORE=([db1]=pgmesh-http [db2]='' [wit1]=pgmesh-hosts [app1]='')
declare -A UNIT=([db1]=pgmesh-node@db1 [db2]=pgmesh-node@db2 [wit1]=pgmesh-witness@wit1 [app1]=pgmesh-observer@app1)
# shellcheck source=tests/packages/hosts.sh
. tests/packages/hosts.sh

# ---- what is asked of them ------------------------------------------------------------------------------------------------

agent() { on "$1" pgrep -xf '/usr/bin/pgmesh-node --agent .*'; }
runs_installed() { # name, program: is it the file that is installed?
    on "$1" sh -c 'for p in $(pgrep -x "$1"); do [ "$(readlink /proc/$p/exe)" = "/usr/bin/$1" ] || exit 1; done' sh "$2"
}
has_other_agent() { local now; now=$(agent "$1") && [ "$now" != "$2" ]; }
restarted() { [ "$(shows "$1" NRestarts)" -gt "$2" ]; }
is_active() { [ "$(shows "$1" ActiveState)" = active ]; }

# ---- the tests ---------------------------------------------------------------------------------------------------------

installed() {
    local name
    for name in "${hosts[@]}"; do
        must "$name boots" boot "$name"
    done
    step database-host /debs db1 db2
    step witness-host /debs wit1
    for name in "${members[@]}"; do
        expect "nothing runs on $name yet" empty "$(on "$name" pgrep -l 'pgmesh|postgres' || :)"
    done
    expect "Debian's PostgreSQL has made no cluster of its own" empty "$(on db1 pg_lsclusters -h)"
}

# Does init print the command that the quick start gives? And without --start those of docs/start/next-steps.md, where the folders are copied?
printed() {
    tr -d '\r' <"$scratch/init-db1.txt" | grep -qxF -- "    $(sed '/^$/d' "$scratch/others.sh")"
}
printed_by_hand() {
    local line count=0
    block docs/start/quickstart.md init | unattended | sed 's/ --start//' >"$scratch/db1/root/root/by-hand.sh"
    on db1 sh -euc 'mkdir /root/by-hand; cd /root/by-hand; bash -eu ../by-hand.sh; rm -r /root/by-hand' >"$scratch/by-hand.txt" || return 1
    while read -r line; do
        grep -qxF -- "    $line" docs/start/next-steps.md || { say "docs/start/next-steps.md does not have: $line"; return 1; }
        count=$((count + 1))
    done < <(sed -n 's/^    //p' "$scratch/by-hand.txt")
    [ "$count" = 6 ]
}
keys_left() { find "$scratch"/{db1,db2,wit1}/root/root -name member.key -o -name pg.pass; }

# Where systemd itself may not raise limits, the units' LimitRTPRIO, LimitMEMLOCK and OOMScoreAdjust come to nothing.
grants_limits() { (( 0x$(awk '$1 == "CapBnd:" { print $2 }' /proc/self/status) >> 24 & 1 )); }

started() {
    local name first refusals='signals instead of a cgroup|could not|cannot|not permitted|denied|could not set real-time|could not lock|OOM killer' limits='^$'
    grants_limits || limits='could not set real-time|could not lock|OOM killer'
    expect 'without --start, init prints the commands that copy the folders' printed_by_hand
    step init /root db1 & # it waits for the others
    first=$!
    must 'init prints a command for the other hosts' await 60 quietly token_of init db1
    token=$(token_of init db1)
    step others /root db2 wit1
    expect 'it is that of the quick start' printed
    must 'db1 starts when they have joined' wait "$first"
    expect 'nobody but root can read the keys' empty "$(find "$scratch/db1/root/root/orders" -name '*.key' -perm /077)"
    expect "no copy of a member's key is left" empty "$(keys_left)"
    step look /root wit1
    must 'the cluster is whole' await 90 whole
    for name in "${members[@]}"; do
        expect "$name has not been restarted" [ "$(shows "$name" NRestarts)" = 0 ]
        expect "$name was refused nothing" empty "$(on "$name" journalctl -u 'pgmesh*' -o cat | grep -iE "$refusals" | grep -vE "$limits" || :)"
    done
    expect "PostgreSQL logs where Debian has it" on db1 grep -q 'ready to accept' /var/log/postgresql/postgresql-15-orders.log
    expect 'for group adm' prints adm:640 on db1 stat -c %G:%a /var/log/postgresql/postgresql-15-orders.log
    expect 'PostgreSQL lives in the cgroup of the fence' \
        on db1 sh -c 'grep -q "pgmesh-node@db1.service/pgmesh-orders-db1$" "/proc/$(head -n 1 /var/lib/postgresql/15/orders/postmaster.pid)/cgroup"'
    expect 'and may be chosen by the OOM killer' \
        on db1 sh -c '[ "$(cat "/proc/$(head -n 1 /var/lib/postgresql/15/orders/postmaster.pid)/oom_score_adj")" = 0 ]'
    if grants_limits; then
        expect 'the agent has real-time priority' on db1 sh -c 'chrt -p "$(pgrep -xf "/usr/bin/pgmesh-node --agent .*")" | grep -q SCHED_RR'
    else
        skip 'the agent has real-time priority' 'this machine lets nobody raise limits (CAP_SYS_RESOURCE)'
    fi
    step operator /root db1
    step move /root db1
    must 'the cluster is whole after a switchover' await 60 whole
    expect 'db2 is the primary' serves db2
    expect "the operator's folder finds the member" quietly on db1 pgmesh status --config /root/orders/operator/pgmesh.conf
    step switchover /root db1
    must 'the cluster is whole after the way back' await 60 whole
    expect 'db1 is the primary again' serves db1
    step application /root db1
    must 'the application makes its table' make_ledger
}

# By the commands of the manual, on hosts whose secrets belong to the users of their services.
grown() {
    step observer-host /debs app1
    step observer /root db1
    members+=(app1)
    must 'the cluster is whole with an observer' await 60 whole
    expect 'the observer knows where the primary is' await 10 on app1 grep -q 'host=10.0.1.1' /etc/pgmesh/app1/state/primary.conninfo
    step http /debs db1
    expect 'HTTP says who is primary' await 10 answers db1 /primary 200
    step http-reached /root db1
    expect 'HTTP says so again' await 10 answers db1 /primary 200
    step invite /root/orders db1
    cp -p "$scratch/db1/root/root/orders/token" "$scratch/db4/root/root/token"
    step database-host /debs db4
    step join /root db4
    expect "and keeps no copy of the member's key" [ ! -e "$scratch/db4/root/root/db4" ]
    must 'a third database follows and confirms commits' await 90 confirm 2
    expect 'its data are where the others have theirs' [ -s "$scratch/db4/root/var/lib/postgresql/15/orders/PG_VERSION" ]
    expect 'it lets the application in' [ "$(through db4 'SELECT count(*) FROM ledger')" = 0 ]
    must 'it is removed again' on db1 pgmesh member remove db4 --root-key /root/orders/root.key
    power_off db4
    must 'the cluster is whole without it' await 60 whole
}

# A host that is no member joins by the line of its site, and is told by the relay beside the witness.
followed() {
    local name
    step relay /debs wit1
    step application-host /debs web1
    must 'a site has a line by which its hosts join' await 30 make_line
    must 'a host joins by it' quietly on web1 sh -c "$line --local-port 5432"
    local_port_survives
    expect 'it knows the primary' await 10 leads web1 db1
    expect 'members count it' await 10 counts_host
    expect 'and its relay names it' quietly on wit1 sh -c 'pgmesh hosts --site lux | grep web1'
    for name in wit1 web1; do
        expect "relay or host on $name was refused nothing" empty \
            "$(on "$name" journalctl -u 'pgmesh-relay@*' -u pgmesh-hosts -o cat | grep -iE 'could not|cannot|not permitted|denied|read-only' || :)"
    done
}
# The forwarder is a service of its own, so that nothing that systemd does to the agent closes a connection.
local_port_survives() {
    local session action
    expect 'its local port leads to the primary' await 10 quietly through_port 'SELECT 1'
    through_port 'SELECT pg_sleep(600)' >/dev/null 2>&1 &
    session=$!
    await 10 is_sleeping
    for action in reload restart 'kill --signal=KILL'; do
        on web1 sh -c "systemctl $action pgmesh-hosts"
        await 20 leads web1 db1
        expect "a connection survives systemctl $action" kill -0 "$session"
    done
    on web1 systemctl stop 'pgmesh-port@*'
    expect 'stopping the forwarder closes it' await 10 not kill -0 "$session" 2>/dev/null
    expect 'and a new forwarder takes over' await 10 quietly through_port 'SELECT 1'
    sql db1 "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'" >/dev/null
}
through_port() { PGPASSWORD='change me' nsenter --net="/run/netns/$prefix-web1" -- psql -XAtqc "$1" 'host=localhost user=app dbname=app'; }
is_sleeping() { [ "$(sql db1 "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")" = 1 ]; }
make_line() { line=$(on db1 pgmesh hosts key --site lux 2>/dev/null); }
leads() { [ "$(on "$1" pgmesh where --format host 2>/dev/null)" = "${ADDRESS[$2]}" ]; } # host, primary
counts_host() { status db1 | jq -e '[.hosts[] | select(.site == "lux") | .up] == [1]' >/dev/null; }
confirm() { status db1 | jq -e --argjson n "$1" '.healthy and (.sync.members | length == $n)' >/dev/null 2>&1; }
through() { # name, query: as the application, over the network
    PGPASSWORD='change me' nsenter --net="/run/netns/$prefix-app1" -- psql -XAtqc "$2" "host=${ADDRESS[$1]} user=app dbname=app"
}
# The manual tells root to type these, although the member's key belongs to postgres.
as_root() {
    local name command new
    for name in db1 db2; do
        for command in "pgmesh config check /etc/pgmesh/$name/node.conf" "pgmesh-node --config /etc/pgmesh/$name/node.conf --check"; do
            expect "$command" succeeds "$name" "$command"
        done
    done
    expect 'the check of the witness' succeeds wit1 'pgmesh-witness --config /etc/pgmesh/wit1/node.conf --check'
    expect 'the check of the observer' succeeds app1 'pgmesh config check /etc/pgmesh/app1/node.conf'
    for name in "${members[@]}"; do
        expect "doctor finds nothing bad on $name" doctor_is_content "$name"
    done
    expect 'members shows the version of each' [ "$(on db1 pgmesh members | grep -c "version *pgmesh $version$")" -ge "${#members[@]}" ]
    on db1 sh -c 'echo "pg.work_mem = 5MB" >>/etc/pgmesh/db1/node.conf; systemctl reload pgmesh-node@db1'
    must 'the cluster is whole after a reload' await 30 whole
    expect "set names the command that removes a host's own value" \
        succeeds db1 'pgmesh set work_mem=6MB >set.txt; cat set.txt; grep -q "pgmesh-member unset db1 work_mem" set.txt'
    expect 'that command works' succeeds db1 'pgmesh-member unset db1 work_mem'
    expect "and the cluster's value applies" await 20 prints 6MB sql db1 'SHOW work_mem'
    must 'the cluster is whole again' await 30 whole
    if [ -z "$newer_postgresql" ]; then
        skip 'a major upgrade' 'PostgreSQL 18 is not at hand'
        return
    fi
    new="--root-key /root/orders/root.key --key /root/orders/operator/operator.key"
    for name in db1 db2; do on "$name" ln -s "$newer_postgresql" /usr/pgsql-18; done
    # The newer version comes from another packager, and may lack a table option that Debian's latest minor version stores.
    sql db1 'DROP TABLE ledger' -d app
    must 'the members notice PostgreSQL 18' await 90 have_postgresql 18
    expect 'the dry run of a major upgrade' succeeds db1 'pgmesh upgrade --to 18 --dry-run'
    must 'the major upgrade' succeeds db1 "pgmesh upgrade --to 18 $new"
    must 'the standby follows it' await 180 whole
    expect 'with the new version' await 20 prints t sql db2 "SELECT current_setting('server_version') LIKE '18.%'"
    must 'the way back' succeeds db1 "pgmesh upgrade --back $new --confirm orders"
    must 'the standby follows that, too' await 180 whole
    must 'the application makes its table again' make_ledger
    expect 'user postgres can read no key but that of its member' \
        empty "$(as_postgres db1 find /root /etc/pgmesh /var/lib /tmp \( -name root.key -o -name operator.key \) -readable 2>/dev/null || :)"
}
doctor_is_content() { # name
    on "$1" pgmesh doctor >"$scratch/doctor-$1.txt" 2>&1 || :
    grep -q ' 0 bad' "$scratch/doctor-$1.txt" || { grep -A 2 '✗' "$scratch/doctor-$1.txt" | sed 's/^/# /'; return 1; }
}
have_postgresql() { status db1 | jq -e --argjson v "$1" '[.members[] | select(.pg_installed // [] | index($v))] | length >= 2' >/dev/null; }

upgraded() {
    local name program before agents count
    must 'writes flow' writer_start
    before=$(term) db1=$(postmaster db1) db2=$(postmaster db2)
    for name in "${members[@]}"; do
        agents=$(agent "$name" || :)
        if [ "$name" = db1 ]; then # the primary
            must 'db1 is upgraded at night' upgrade_unattended "$name"
        else
            step upgrade /next "$name"
        fi
        [ "$name" = wit1 ] || [ "$name" = app1 ] || expect "$name has a new agent" await 20 has_other_agent "$name" "$agents"
        for program in "${PACKAGE[$name]}" ${MORE[$name]}; do
            expect "$name runs the $program that is installed" await 20 runs_installed "$name" "$program"
        done
        must 'the cluster is whole again' await 30 whole
    done
    count=$(acks)
    expect 'writes still flow' await 20 more_acks "$count"
    expect 'HTTP still says who is primary' await 10 answers db1 /primary 200
    expect 'no failover: the term is the same' [ "$(term)" = "$before" ]
    expect 'PostgreSQL was not restarted' [ "$(postmaster db1) $(postmaster db2)" = "$db1 $db2" ]
    expect 'the version is the next one' [ "$(on db1 pgmesh-node --version)" = "pgmesh-node (pgmesh) $next" ]
    say "the writer's longest silence: $(longest_silence) ms"
}
# As Debian does it without anybody: by unattended-upgrades, and needrestart restarts what uses a library that was replaced.
upgrade_unattended() { # name
    # shellcheck disable=SC2016
    on "$1" sh -euc '
        apt-get -qq install --no-install-recommends needrestart unattended-upgrades
        echo "\$nrconf{restart} = q(a);" >/etc/needrestart/conf.d/always.conf
        echo "Unattended-Upgrade::Origins-Pattern { \"origin=*\"; };" >/etc/apt/apt.conf.d/52next
        echo "deb [trusted=yes] file:/next ./" >/etc/apt/sources.list.d/next.list
        apt-get -qq update -o Dir::Etc::sourcelist=/etc/apt/sources.list.d/next.list -o Dir::Etc::sourceparts=- -o APT::Get::List-Cleanup=0
        library=$(readlink -f /usr/lib/*/libsodium.so.23)
        cp -p "$library" "$library.new"
        mv "$library.new" "$library"
        unattended-upgrade --verbose
        rm /etc/needrestart/conf.d/always.conf
        cat /var/log/unattended-upgrades/unattended-upgrades-dpkg.log' >"$scratch/unattended-$1.txt" 2>&1 ||
        { tail -n 15 "$scratch/unattended-$1.txt" | sed 's/^/# /'; return 1; }
    expect 'needrestart leaves its member alone' deferred "$scratch/unattended-$1.txt" "$(unit_of "$1")"
}
deferred() { sed -n '/restarts being deferred/,/^$/p' "$1" | grep -qF "$2"; } # log, service

# A reload tries first what it would take over, and tells how it went.
refused() {
    local agents name
    agents=$(agent db2)
    on db2 sh -c 'cp /etc/pgmesh/db2/node.conf /root/ && echo "socket_dir = /tmp" >>/etc/pgmesh/db2/node.conf'
    expect 'a reload that would need another start of PostgreSQL fails' not quietly on db2 systemctl reload pgmesh-node@db2
    expect 'and the status says so' in_status db2 'was rejected: socket_dir was changed'
    on db2 sh -c 'cat /root/node.conf >/etc/pgmesh/db2/node.conf'
    on db2 sh -c 'cp /etc/pgmesh/db2/node.conf /root/ && echo "leese = 1s" >>/etc/pgmesh/db2/node.conf'
    expect 'a reload with a bad configuration fails' not quietly on db2 systemctl reload pgmesh-node@db2
    expect 'and the status says that' in_status db2 'was rejected: /etc/pgmesh/db2/node.conf'
    on db2 sh -c 'cat /root/node.conf >/etc/pgmesh/db2/node.conf'
    expect 'and the agent goes on' [ "$(agent db2)" = "$agents" ]
    expect 'a reload with a good one works' quietly on db2 systemctl reload pgmesh-node@db2
    expect 'by a new agent' has_other_agent db2 "$agents"
    for name in wit1 app1; do
        agents=$(shows "$name" MainPID)
        expect "a reload of $name works" quietly on "$name" systemctl reload "$(unit_of "$name")"
        must 'and the cluster is whole' await 30 whole
        expect 'with the same process' [ "$(shows "$name" MainPID)" = "$agents" ]
    done
}
in_status() { shows "$1" StatusText | grep -qF -- "$2"; } # name, words

# The agent takes the guard's place; when both are gone the anchor, and then systemd, leave no PostgreSQL behind.
guardless() {
    local before master count server=pgmesh-node@db1
    before=$(term) master=$(postmaster db1) count=$(shows db1 NRestarts)
    on db1 systemctl kill --kill-whom=main --signal=KILL "$server"
    must 'the guard of the primary is killed: PostgreSQL is started anew' await 20 has_other_postmaster db1 "$master"
    must 'and the cluster is whole again' await 30 whole
    expect 'the same primary in the same term' [ "$(primary) $(term)" = "db1 $before" ]
    expect 'the service is the same' [ "$(shows db1 NRestarts)" = "$count" ]
    master=$(postmaster db1)
    expect 'it can be reloaded' quietly on db1 systemctl reload "$server"
    expect 'and PostgreSQL goes on' [ "$(postmaster db1) $(term)" = "$master $before" ]
    linger db2
    on db2 pkill -KILL pgmesh
    expect 'guard and agent are killed: PostgreSQL does not survive them' await 5 not quietly on db2 pgrep -x postgres
    must 'and the cluster is whole again, whatever hung in the service' await 30 whole
    count=$(shows db2 NRestarts)
    on db2 pkill -KILL 'pgmesh|postgres-anchor'
    expect 'all three are killed: the watchdog ends the PostgreSQL that is left' await 30 restarted db2 "$count"
    must 'and the cluster is whole once more' await 30 whole
    linger db2
    expect 'a stop does not wait for what hangs' quietly on db2 timeout 30 systemctl stop pgmesh-node@db2
    expect 'and leaves nothing' empty "$(on db2 sh -c "pgrep -l 'pgmesh|postgres'; pgrep -x sleep" || :)"
    on db2 systemctl start pgmesh-node@db2
    must 'the cluster is whole with it' await 30 whole
}
has_other_postmaster() { local now; now=$(postmaster "$1" 2>/dev/null) && [ -n "$now" ] && [ "$now" != "$2" ]; }
# As a hook that hangs: a process in the service that is neither pgmesh nor PostgreSQL.
linger() { # name
    on "$1" sh -c 'sleep 1000 & echo "$!" >"/sys/fs/cgroup$(sed -n s/^0:://p "/proc/$(systemctl show -P MainPID "$1")/cgroup")/cgroup.procs"' sh "$(unit_of "$1")"
}

# What archives WAL lives in the sandbox of the service.
archived() {
    on db1 sh -c 'apt-get -qq install -y --no-install-recommends pgbackrest >/var/log/pgbackrest.log 2>&1
        install -d -o postgres /srv/archive
        printf "%s\n" "pg.archive_mode = on" "pg.archive_command = cp %p /srv/archive/%f" >>/etc/pgmesh/db1/node.conf'
    must 'db1 archives its WAL' restart_primary db1
    sql db1 'SELECT pg_switch_wal()' >/dev/null
    must 'the log names the folder that is read-only, and what to do' await 60 told_to_add db1 /srv/archive
    on db1 sh -c 'mkdir -p "/etc/systemd/system/$1.d" && printf "[Service]\nReadWritePaths=/srv/archive\n" >"/etc/systemd/system/$1.d/override.conf"
        systemctl daemon-reload' sh pgmesh-node@db1.service
    must 'that is done' restart_primary db1
    expect 'and cp archives' await 60 has_archived db1 /srv/archive
    on db1 sh -c 'printf "[orders]\npg1-path=/var/lib/postgresql/15/orders\n" >/etc/pgbackrest.conf
        sed -i "s|^pg.archive_command = .*|pg.archive_command = pgbackrest --stanza=orders archive-push %p|" /etc/pgmesh/db1/node.conf'
    must 'pgBackRest has a place for the archive' as_postgres db1 pgbackrest --stanza=orders stanza-create
    expect 'its command is taken over by a reload' quietly on db1 systemctl reload pgmesh-node@db1
    expect 'and archives to its usual folders' as_postgres db1 pgbackrest --stanza=orders check
}
told_to_add() { on "$1" journalctl -u "$(unit_of "$1")" -o cat | grep 'archive_read_only' | grep -F "ReadWritePaths=$2 " >/dev/null; } # name, folder
has_archived() { [ -n "$(on "$1" find "$2" -type f)" ]; }
restart_primary() { # name
    on "$1" systemctl restart "$(unit_of "$1")" && await 60 whole && await 60 leads_again "$1" && await 60 whole
}
leads_again() { serves "$1" || { on "$1" pgmesh switchover --to "$1" >/dev/null 2>&1 && serves "$1"; }; }

# A test restore runs inside the service, whose filter must let it use Landlock.
walled() {
    local tool='perl /usr/local/bin/careless /var/lib/postgresql/15/orders /var/lib/pgmesh/db2'
    on db2 sh -c 'cat >/usr/local/bin/careless && chmod 755 /usr/local/bin/careless' <tests/live/restore/careless.pl
    must 'a careless test restore is scheduled' succeeds db1 \
        "pgmesh backup schedule wall --every 7d --now --command true --test-every 7d --test-from '$tool && exit 9; false %d'"
    expect 'it can change no file of the standby' await 90 on db2 grep -qs 'status 9: denied for' /var/lib/pgmesh/db2/restore_test.log
    must 'its schedule is removed' succeeds db1 'pgmesh backup unschedule wall'
}

hurt() {
    local count
    count=$(shows db2 NRestarts)
    on db2 sh -c 'kill -STOP "$(pgrep -xf "/usr/bin/pgmesh-node --agent .*")"'
    expect 'an agent that hangs is noticed by the watchdog' await 40 restarted db2 "$count"
    must 'and the cluster is whole again' await 60 whole
    count=$(shows db2 NRestarts)
    on db2 systemctl kill -s KILL pgmesh-node@db2
    expect 'a service that is killed comes back' await 20 restarted db2 "$count"
    must 'and the cluster is whole once more' await 60 whole
    power_off db2
    must 'a host without power boots again' boot db2
    must 'its member starts by itself' await 60 whole
    power_off wit1
    must 'the witness boots again' boot wit1
    must 'and votes again' await 60 whole
    expect 'no failover in all of that' [ "$(primary db2)" = db1 ]
    expect 'the relay is there again, too' await 30 counts_host
}

purged() {
    local name
    writer_stop
    expect 'no acknowledged row is missing' nothing_lost
    for name in db1 db2 wit1 app1; do # in this order a majority is there to the last, and so PostgreSQL is never fenced
        must "$name is purged" on "$name" sh -c 'apt-get -qq purge -y "pgmesh*" >/var/log/purge.log 2>&1 || { cat /var/log/purge.log; exit 1; }'
        expect "nothing of it runs on $name" empty "$(on "$name" pgrep -l 'pgmesh|postgres' || :)"
        expect "votes and key of $name are still there" test -s "$scratch/$name/root/var/lib/pgmesh/$name/store" -a -s "$scratch/$name/root/etc/pgmesh/$name/member.key"
        expect 'it says so' quietly on "$name" grep 'was not removed' /var/log/purge.log
        [ "$name" != db1 ] || must 'db2 has taken over' await 30 serves db2
    done
    for name in db1 db2; do
        expect "$name's data are there, shut down in order" quietly on "$name" sh -c \
            '/usr/lib/postgresql/15/bin/pg_controldata /var/lib/postgresql/15/orders | grep "cluster state: *shut down"'
    done
    expect "the last primary's directory starts without pgmesh" ordinary
}
# Without pgmesh it is an ordinary data directory.
ordinary() {
    as_postgres db2 \
        /usr/lib/postgresql/15/bin/pg_ctl -s -w -D /var/lib/postgresql/15/orders -l /tmp/ordinary.log start </dev/null >/dev/null &&
        [ "$(sql db2 'SELECT count(*) > 0 FROM ledger' -d app)" = t ]
}
for page in "${pages[@]}"; do
    expect "every block of $page is run" blocks_run "$page" "$0" tests/packages/test-story.sh
done
if ! why=$(possible); then
    skip booted "$why"
    exit 0
fi
if [ "${PACKAGES_BUILT:-0}" != 1 ]; then
    must 'the packages are built' quietly packaging/deb/build.sh "$work/deb"
    must 'and those of a later version' quietly env PACKAGE_VERSION="$next" packaging/deb/build.sh "$work/next"
fi
prepare
newer_postgresql=$(tests/postgresql.sh 18) || newer_postgresql=
newer_postgresql=${newer_postgresql%/bin}
for name in db1 db2; do # Each host gets it where it is on this machine, because it finds its libraries there.
    [ -z "$newer_postgresql" ] || share "$name" "$newer_postgresql"
done
installed
started
grown
followed
as_root
upgraded
refused
guardless
archived
walled
hurt
purged
exit "$failed"
