# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh, one.sh and world.sh.
# barman.sh: backups by Barman, which restores a tablespace to its original location unless it is told otherwise.
#
# Each backup has a Barman home of its own, because a life changes timelines and system identifiers at will. It is also
# unpacked where pg_basebackup would have put it, for the judges. The archive is that of cp.

prepare_barman_backups() {
    local to=$work/repository
    prepare_plain_backups
    cat >"$work/barman-backup" <<END
home=$to/barman.\$\$
mkdir -p \$home/orders/incoming
printf '%s\n' '[barman]' 'barman_user = postgres' "barman_home = \$home" "log_file = \$home/log" '[orders]' 'description = orders' \\
    "path_prefix = \$bin" 'conninfo = dbname=postgres' 'streaming_conninfo = user=pgmesh_replication' 'backup_method = postgres' \\
    'archiver = on' >\$home/conf
ln "\$(ls $to/wal/???????????????????????? | tail -n 1)" \$home/orders/incoming
barman -c \$home/conf archive-wal orders
barman -c \$home/conf backup --immediate-checkpoint orders
barman -c \$home/conf recover --get-wal \${1:+--tablespace fast:\$home/fast} orders latest \$PWD/part.\$\$
cp \$home/conf part.\$\$/barman.conf
END
    sed -i "s|^.*/pg_basebackup.*|. $work/barman-backup|" "$work/take-backup"
}

name_barman_command() { # label of the backup, options...
    local backup=$work/repository/backup/orders/$1
    echo "barman -c $backup/barman.conf recover --get-wal ${*:2} orders latest %d && cp $backup/postgresql.auto.conf %d"
}

# The operator forgets to move the tablespace. The judges of the data would notice if Barman had overwritten it.
restore_carelessly() {
    [ "$archive $production" = 'barman on' ] || return 0
    crash_during='' operate_on_primary restore --dry-run --to latest --from "$(name_barman_command "$(newest_backup)")" || :
}
