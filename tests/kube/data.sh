# shellcheck shell=bash disable=SC2154
# The scenarios of run.sh that replace the cluster's data. To be sourced after operations.sh.

all_run() { # major version
    local member
    for member in $(database_members); do
        [[ $(sql "$member" 'SHOW server_version_num' 2>/dev/null) == "$1"???? ]] || return 1
    done
}
has_backup_of() { # major version
    kubectl exec "$(pod_of db1)" -- pgbackrest info --output json |
        jq -e --arg version "$1" '.[0] | (.db[] | select(.version == $version).id) as $id | any(.backup[]; .database.id == $id)' >/dev/null
}
test_major_upgrade() {
    local name renamed='s/orders/books/g; s/backup.yaml/books.yaml/'
    cluster=books
    for name in 17 17-18; do kube load "pgmesh:$name" "${image%/*}/$name/root.tar"; done
    step install "$renamed; s|--wait|--set image=localhost/pgmesh:17 &|"
    must 'the cluster is healthy' await 120 healthy
    must 'the application creates its table' quietly create_ledger
    create_backup_volume
    step backup-values "$renamed"
    step backup-schedule "$renamed"
    expect "the image's pgBackRest backs up the old version" await 180 has_backup_of 17
    begin_writing
    step both-versions "$renamed"
    expect 'the new image alone changes no version' all_run 17
    step major-upgrade "$renamed"
    expect 'both servers run the new version' await 180 all_run 18
    step stanza-upgrade "$renamed"
    expect 'and the new version' await 180 has_backup_of 18
    end_writing
    step major-rollback "$renamed; s/--back/& --confirm books/"
    expect 'both run the old version again' await 180 all_run 17
    step stanza-upgrade "$renamed"
    begin_writing
    end_writing
    quietly as_admin helm uninstall books -n shop --wait
}

count_rows() { ask_service orders "$1" 'SELECT count(*) FROM dropped'; } # port
all_count() { [ "$(count_rows 5432) $(count_rows 5433)" = "$1 $1" ]; }
has_old_data() { [[ $(kubectl exec "$(pod_of "$1")" -- ls /var/lib/pgmesh/postgresql) == *orders.old* ]]; } # member
test_restore() {
    local target
    has_backup db1 2>/dev/null || test_backup
    must 'a table is created' quietly sql "$(primary)" 'SET ROLE app; CREATE TABLE dropped AS SELECT generate_series(1, 3)' app
    must 'the primary moves' quietly pgmesh switchover --yes
    begin_writing
    quietly sql "$(primary)" "ALTER ROLE app PASSWORD 'of that time'"
    target="s/2026-11-21 18:04:00+00/$(sql "$(primary)" 'SELECT clock_timestamp()')/"
    quietly sql "$(primary)" "ALTER ROLE app PASSWORD 'app'; DELETE FROM dropped" app
    step restore "$target; s/--root-key/--confirm orders &/"
    expect "both servers have the table's rows, under the Secret's password" await 180 all_count 3
    must 'the cluster is healthy again' await 180 healthy
    expect 'applications write to the restored data' eval 'writes port && writes rw'
    stop_writers && LOG_OF=()
    must 'the restore is undone' quietly pgmesh restore --undo --root-key orders/root.key --confirm orders
    expect 'the rows are gone again' await 180 all_count 0
    must 'the cluster is healthy after the undo' await 180 healthy
    expect 'both servers have kept the replaced data' eval 'has_old_data db1 && has_old_data db2'
    step old-data
    expect 'neither has it any more' eval '! has_old_data db1 && ! has_old_data db2'
    begin_writing
    end_writing
    quietly sql "$(primary)" 'DROP TABLE dropped' app
}

test_restore_new() {
    local member target segment
    has_backup db1 2>/dev/null || test_backup
    member=$(primary)
    must 'a table is created' quietly sql "$member" 'SET ROLE app; CREATE TABLE copied AS SELECT generate_series(1, 3)' app
    target=$(sql "$member" 'SELECT clock_timestamp()')
    quietly sql "$member" 'DROP TABLE copied' app
    segment=$(sql "$member" 'SELECT pg_walfile_name(pg_switch_wal())')
    must 'its WAL is archived' await 60 eval '[ -n "$(find "$work/backups" -name "$segment-*")" ]'
    cluster=copy
    sed 's|/backups/orders|/backups/misspelled|' "$admin/backup.yaml" >"$admin/misspelled.yaml"
    step restore-new "s/2026-11-21 18:04:00+00/$target/; s/backup.yaml --wait/misspelled.yaml/"
    must 'the restore from a wrong path fails' await 180 has_logged "$(pod_of db1)" 'restore_from exited with status'
    must 'an upgrade corrects the path' change_values -f backup.yaml --timeout 10m
    must 'the new cluster is healthy' await 180 healthy
    expect "it has the table's rows" [ "$(ask_service copy 5432 'SELECT count(*) FROM copied')" = 3 ]
    expect 'it does not archive' eval 'shows db1 archive_mode off && shows db2 archive_mode off'
    quietly as_admin helm uninstall copy -n shop
    remove_cluster
}
