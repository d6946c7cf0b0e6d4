# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh.
# repository.sh: what an operator, a lifecycle rule or the storage does to the repository of pgbackrest.sh behind pgmesh's back.

ARCHIVE=repository/archive/orders BACKUPS=repository/backup/orders

find_archived() { find "$work/$ARCHIVE" -type f -name "$1*" ! -name '*.backup' ! -name '*.partial*' ! -name '*.tmp' | grep .; } # segment or history file
remove_archived() { find_archived "$1" | xargs rm; } # segment or history file
# Prints the first segment that a backup needs.
find_first_segment() { sed -n 's/^backup-archive-start="\(.*\)"$/\1/p' "$work/$BACKUPS/$1/backup.manifest" | grep .; } # label
remove_wal_through() { # segment
    find "$work/$ARCHIVE" -type f -name '????????????????????????-*' -printf '%f %p\n' |
        awk -v last="x$1" '"x" substr($1, 1, 24) <= last { print $2 }' | xargs rm
}

# The archiver renames its files while they are copied, so the copy may miss the last of them, as a real one would.
copy_repository() { # name of the copy
    rm -rf "${work:?}/$1"
    cp -a "$work/repository" "$work/$1" || [ -e "$work/$1/${ARCHIVE#*/}/archive.info" ]
}
# The former repository stays, as repository.former.
mount_repository() { # name of the copy
    rm -rf "$work/repository.former"
    mv -T "$work/repository" "$work/repository.former" && mv -T "$work/$1" "$work/repository"
}

# The name and the size stay, so no listing can tell.
damage_file() { # path
    dd if=/dev/zero of="$1" bs=1 count=64 seek=$(($(stat -c %s "$1") / 2)) conv=notrunc,nocreat status=none &&
        printf 'damaged!' | dd of="$1" conv=notrunc,nocreat status=none
}
