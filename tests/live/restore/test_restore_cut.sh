#!/usr/bin/env bash
# LONG
# LIMIT: 600
# The primary's host dies before every note and rename of a restore, one after the other, and is started again each time. A restore that
# is given up is ordered again, after one more row has been written. Then the same is done to the undo.
. "$(dirname "$0")/../lib.sh"
live_begin restore_cut
if [ ! -e "$LIVE_BIN/live/cut.so" ]; then
    printf 'ok restore_cut # SKIP a sanitizer build has no preloaded libraries\n'
    exit 0
fi
member db1 database fra
member db2 database ams
member wit1 witness lux
cutting=("LD_PRELOAD=$(for_others live/cut.so)" "CUT_STEPS=$work/steps" 'CUT_ALSO=,data.new,')
HOST_ENV[db1]=${cutting[*]}
archive=$work/archive
install -d -o postgres "$archive"
live_cluster --set 'pg_hba=local replication postgres peer' --set pg.archive_mode=on --set initdb_options=--wal-segsize=1 \
    --set "pg.archive_command=cmp -s %p $archive/%f || { test ! -e $archive/%f && cp %p $archive/%f.part && mv $archive/%f.part $archive/%f; }" \
    --set "pg.restore_command=cp $archive/%f %p"
begin_with_db1 1
must 'a base backup is taken' as_postgres "$PG_BIN/pg_basebackup" -h "$work/db1" -U postgres -D "$archive/base" -c fast -N
sql db1 "INSERT INTO ledger SELECT generate_series(1, 100), 'db1', ''" app
target=$(sql db1 'SELECT pg_current_wal_insert_lsn()')
at_target=$(digest db1)

is_cut() { [ "$(find "$work/steps" -type f | wc -l)" -gt "$cuts" ]; }
has_ended() { [ -z "$asked" ] || ! kill -0 "$asked" 2>/dev/null; }
rests() { has_ended && has_no_job db1 && settled 1; }
was_cut_before() { test -e "$work/steps/$1"; }

# The command runs on db1 and dies with it. It leaves the digest of the replaced rows in $present.
cut_each_step() { # name of the deed, digest of the rows that it leads to, options of restore
    local deed=$1 wanted=$2 data cuts=0 asked=''
    data=$(field db1 .system_id)
    present=$(digest db1)
    rm -rf "$work/steps"
    mkdir -m 777 "$work/steps" # Some steps are taken as postgres.
    for _ in $(seq 40); do
        await 90 eval 'is_cut || rests' || { not_ok "$deed: the cluster is whole again after cut $cuts"; exit 1; }
        if is_cut; then
            crash db1
            cuts=$((cuts + 1)) asked=''
            start db1
            continue
        fi
        [ "$(field db1 .system_id)" = "$data" ] || break
        [ -z "$asked" ] || { not_ok "$deed: it succeeds unless it is cut: $(tail -n 3 "$work/log/restore.txt" | xargs -0)"; exit 1; }
        must "$deed: every row is there after cut $cuts" [ "$(digest "$(primary)")" = "$present" ]
        begin_with_db1 1
        sql db1 "INSERT INTO ledger SELECT max(id) + 1, 'db1', '$deed' FROM ledger" app
        present=$(digest db1)
        on_host db1 env "${cutting[@]}" "$LIVE_BIN/pgmesh" restore --node "$work/mesh/db1/node.conf" --root-key "$work/mesh/root.key" \
            --confirm live --config "$work/mesh/operator/pgmesh.conf" --control "$work/mesh/db1/state/control.sock" "${@:3}" \
            >>"$work/log/restore.txt" 2>&1 &
        asked=$!
        disown
    done
    say "$deed: cut before: $(find "$work/steps" -type f -printf '%T@ %f\n' | sort -n | cut -d' ' -f2- | paste -sd,)"
    must "$deed: the ledger has exactly the rows that were asked for" [ "$(digest "$(primary)")" = "$wanted" ]
    expect "$deed: every database holds the same rows" await 30 same_everywhere
    expect "$deed: it was cut between the two renames" was_cut_before 'rename data '
    expect "$deed: the replaced data is kept" compgen -G "$work/db1/data.old*/pgmesh.replaced"
    expect "$deed: nothing else is left" test ! -e "$work/db1/data.new"
}

cut_each_step restore "$at_target" --to "$target" --from "$archive/base"
expect 'it was cut with the replay done, but not noted' was_cut_before 'rename hand.record [restore begun][restore made]'
cut_each_step undo "$present" --undo
expect 'it was cut with the old data moved and replayed, but not noted' was_cut_before 'rename hand.record [back begun][back made]'
exit "$failed"
