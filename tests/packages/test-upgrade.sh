#!/usr/bin/env bash
# `make packages-test`: the packages of each earlier release run a cluster on hosts that boot Debian 12. It is upgraded under writes,
# by the command of docs/guides/upgrades.md, to packages built from a fresh clone of this repository. Then it loses its primary, and
# leaves pgmesh.
#
#     tests/packages/test-upgrade.sh [COMMIT]          one release instead of all; PACKAGES_BUILT=1: with the packages of the last run
#
# Needs what test-booted.sh needs, and the repository's history. It tests the last commit, not the working tree.
# shellcheck source=tests/packages/lib.sh
. "$(dirname "$0")/lib.sh"
. tests/lib/blocks.sh

releases=(42651bc a36c648 f3f98c50 830ca9e4 84e69377 4661e2d5 8eeaaf00)
pages=(docs/guides/upgrades.md docs/guides/leave.md)
hosts=(db1 db2 wit1 app1)
members=(db1 db2 wit1)
declare -A ADDRESS=([db1]=10.0.1.1 [db2]=10.0.2.1 [wit1]=10.0.3.1 [app1]=10.0.3.9)
declare -A UNIT=([db1]=pgmesh-node@db1 [db2]=pgmesh-node@db2 [wit1]=pgmesh-witness@wit1)
# shellcheck source=tests/packages/hosts.sh
. tests/packages/hosts.sh

# tests/released.sh gives the reason for the compiler's options.
build_from_clone() { # commit, folder for the packages
    rm -rf "$work/clone"
    git clone --quiet --no-checkout "file://$PWD" "$work/clone" &&
        git -C "$work/clone" checkout --quiet --detach "$1" &&
        WERROR=0 DEB_CFLAGS_APPEND=-fzero-init-padding-bits=unions "$work/clone/packaging/deb/build.sh" "$2" >/dev/null &&
        rm -rf "$work/clone"
}
packages_of() { on "$1" dpkg-query --show --showformat '${db:Status-Abbrev}${Package} ${Version}\n' 'pgmesh*' | sed -n 's/^ii //p'; }
versions_seen_by() { on "$1" pgmesh members --output json | jq -r '[.members[] | .pgmesh_version | values] | join(" ")'; }
no_failed_write() { ! grep -q '^lost ' "$scratch/writer.acks"; }

# These commands work in every release.
create_cluster() {
    local name
    for name in "${members[@]}"; do
        must "$name boots" boot "$name"
    done
    for name in db1 db2; do
        must "$name has the old packages" succeeds "$name" 'mkdir -p /etc/postgresql-common &&
            echo "create_main_cluster = false" >>/etc/postgresql-common/createcluster.conf &&
            DEBIAN_FRONTEND=noninteractive apt-get install -o Dpkg::Options::=--force-confold postgresql /debs/pgmesh-common_*.deb \
                /debs/pgmesh-node_*.deb /debs/pgmesh-http_*.deb /debs/pgmesh_*.deb'
    done
    must 'wit1 has them' succeeds wit1 'apt-get install /debs/pgmesh-common_*.deb /debs/pgmesh-witness_*.deb /debs/pgmesh_*.deb'
    must 'the old release creates a cluster' succeeds db1 "umask 077 && pgmesh init --open-root-key --cluster orders --out orders \
        --member db1,database,fra,10.0.1.1:7400 --member db2,database,ams,10.0.2.1:7400 --member wit1,witness,lux,10.0.3.1:7400 \
        --set 'pg_hba=host all all 10.0.0.0/8 scram-sha-256' --set pg.work_mem=5MB &&
        scp -pr orders root@10.0.2.1: && scp -pr orders root@10.0.3.1:"
    for name in "${members[@]}"; do
        must "$name starts" succeeds "$name" "pgmesh-member add orders/$name --start"
    done
    must 'the cluster is whole' await 90 whole
    must 'health checks are enabled' succeeds db1 'systemctl enable --now pgmesh-http@db1'
    must 'the application has its database' sql db1 "CREATE ROLE app LOGIN PASSWORD 'change me'" -c 'CREATE DATABASE app OWNER app'
    must 'and its table' make_ledger
}

upgrade_host() { # name
    local before
    before=$(packages_of "$1" | sed "s/ .*/ $version/")
    step upgrade /next "$1"
    expect 'it has the same packages, in the new version' prints "$before" packages_of "$1"
    must 'the cluster is whole again' await 30 whole
}

old_command_is_refused() { # name
    ! on "$1" sh -c 'apt-get install --simulate --no-remove /next/pgmesh-common_*.deb /next/pgmesh-node_*.deb /next/pgmesh-http_*.deb' \
        >"$scratch/partial.txt" 2>&1 && grep -A 1 'will be REMOVED' "$scratch/partial.txt" | grep -qx ' *pgmesh'
}

upgrade_under_writes() {
    local before servers count
    must 'writes flow' writer_start
    before=$(term) servers="$(postmaster db1) $(postmaster db2)"
    if dpkg --compare-versions "$earlier" lt 0.3; then
        expect 'the old pgmesh command, which "pgmesh-member leave" cannot use, may not stay behind' old_command_is_refused db2
    fi
    upgrade_host db2
    upgrade_host db1
    upgrade_host wit1
    expect 'members shows the old version where the old guard still runs' await 20 prints "$earlier $earlier $version" versions_seen_by db1
    count=$(acks)
    expect 'writes still flow' await 20 more_acks "$count"
    expect 'no write has failed' no_failed_write
    expect 'no failover: the term is the same' prints "$before" term
    expect 'PostgreSQL was not restarted' [ "$(postmaster db1) $(postmaster db2)" = "$servers" ]
    expect 'HTTP still says who is primary' await 10 answers db1 /primary 200
    say "the writer's longest silence: $(longest_silence) ms"
}

fail_over() {
    local count
    power_off db1
    must 'db2 takes over from a host without power' await 30 serves db2
    count=$(acks)
    expect 'writes flow there' await 20 more_acks "$count"
    must 'db1 boots' boot db1
    must 'and follows' await 90 whole
    expect 'with a new guard' await 20 prints "$version $earlier $version" versions_seen_by db1
    writer_stop
    expect 'no acknowledged row is missing' nothing_lost db2
}

# The standby is all that is left, and its member cannot ask anybody.
leave_after_a_loss() {
    power_off db2
    power_off wit1
    on db1 systemctl stop pgmesh-node@db1
    expect 'a stopped database does not leave unasked' not quietly succeeds db1 'pgmesh-member leave db1'
    answer y
    must 'it leaves as the primary' succeeds db1 'pgmesh-member leave db1 --as-primary'
    survivor=db1
}
leave_in_order() {
    local name
    answer y
    must 'the primary leaves' succeeds db2 'pgmesh-member leave db2 --key orders/operator/operator.key'
    for name in db1 wit1; do
        answer y
        step leave-others /root "$name"
    done
    expect 'nothing runs on db1' empty "$(on db1 pgrep -l 'pgmesh|postgres' || :)"
    survivor=db2
}
check_survivor() {
    expect 'it is a plain Debian cluster' is_plain "$survivor"
    expect 'with the parameter of node.conf' prints 5MB sql "$survivor" 'SHOW work_mem'
    expect 'the application can write' env PGPASSWORD='change me' nsenter --net="/run/netns/$prefix-app1" -- \
        psql -Xqc 'CREATE TABLE after (n int)' "host=${ADDRESS[$survivor]} user=app dbname=app"
    expect 'no acknowledged row is missing there' nothing_lost "$survivor"
}

if ! why=$(possible); then
    skip upgrade "$why"
    exit 0
fi
if ! git cat-file -e "${1:-${releases[0]}}^{commit}" 2>/dev/null; then
    skip upgrade 'the repository does not have the earlier releases'
    exit 0
fi
[ "${PACKAGES_BUILT:-0}" = 1 ] || must 'the packages are built from a fresh clone' build_from_clone "$(git rev-parse HEAD)" "$work/cloned"
if [ $# = 0 ]; then
    for release in "${releases[@]}"; do
        PACKAGES_BUILT=1 tests/packages/test-upgrade.sh "$release" || failed=1
    done
    exit "$failed"
fi
say "from $1"
version=$(dpkg-deb --field "$(deb "$work/cloned" pgmesh)" Version)
quietly deb "$work/release-$1" pgmesh 2>/dev/null || must "the packages of $1 are built" build_from_clone "$1" "$work/release-$1"
earlier=$(dpkg-deb --field "$(deb "$work/release-$1" pgmesh)" Version)
prepare "$work/release-$1" "$work/cloned"
create_cluster
upgrade_under_writes
fail_over
if [ "$1" = "${releases[0]}" ]; then leave_after_a_loss; else leave_in_order; fi
check_survivor
exit "$failed"
