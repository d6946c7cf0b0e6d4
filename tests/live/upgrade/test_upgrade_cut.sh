#!/usr/bin/env bash
# LONG
# LIMIT: 600
# The primary's host dies before every note and rename of a major upgrade, one after the other, and is started again each time. An upgrade
# that is given up is ordered again. The data directory is a symbolic link, which leads nowhere between the two renames.
. "$(dirname "$0")/../lib.sh"
live_begin upgrade_cut
if ! side_by_side; then
    printf 'ok upgrade_cut # SKIP %s\n' "$SKIP"
    exit 0
fi
if [ ! -e "$LIVE_BIN/live/cut.so" ]; then
    printf 'ok upgrade_cut # SKIP a sanitizer build has no preloaded libraries\n'
    exit 0
fi
member db1 database fra
member db2 database ams
member wit1 witness lux
HOST_ENV[db1]="LD_PRELOAD=$(for_others live/cut.so) CUT_STEPS=$work/steps"
install -d -o postgres -g postgres "$work/db1/disk" "$work/db1/disk/data"
ln -s "$work/db1/disk/data" "$work/db1/data"
live_cluster
begin_with_db1 1
sql db1 "INSERT INTO ledger SELECT generate_series(1, 100), 'db1', ''" app
rows=$(digest db1)

cuts=0 asked=
is_cut() { [ "$(find "$work/steps" -type f | wc -l)" -gt "$cuts" ]; }
rests() { [ -z "$asked" ] && has_no_job db1 && settled 1; }
is_upgraded() { [ "$(cat "$work/db1/data/PG_VERSION")" = "$PG_NEW" ]; }
mkdir "$work/steps"
for _ in $(seq 30); do
    await 180 eval 'is_cut || rests' || { not_ok "the cluster is whole again after cut $cuts"; exit 1; }
    if is_cut; then
        crash db1
        [ -z "$asked" ] || kill "$asked" 2>/dev/null || :
        cuts=$((cuts + 1)) asked=
        start db1
        continue
    fi
    expect "every row is there after cut $cuts" [ "$(digest "$(primary)")" = "$rows" ]
    ! is_upgraded || break
    begin_with_db1 1
    "$LIVE_BIN/pgmesh" upgrade --node "$work/mesh/db1/node.conf" --root-key "$work/mesh/root.key" --to "$PG_NEW" \
        --config "$work/mesh/operator/pgmesh.conf" --control "$work/mesh/db1/state/control.sock" >>"$work/log/upgrade.txt" 2>&1 &
    asked=$!
done
say "cut before: $(find "$work/steps" -type f -printf '%T@ %f\n' | sort -n | cut -d' ' -f2- | paste -sd,)"
expect 'the cluster is upgraded' is_upgraded
expect 'it was cut between the two renames' test -e "$work/steps/rename data "
expect 'the old data are kept' [ "$(cat "$work/db1/disk/data.old/PG_VERSION")" = "$PG_OLD" ]
expect 'every database holds the same rows' await 30 same_everywhere
