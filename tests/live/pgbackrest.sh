# shellcheck shell=bash disable=SC2034,SC2154 # lib.sh has $live_name and $work, and reads HOST_ENV
# pgbackrest.sh: backups and the archive by pgBackRest, one repository for all hosts. To be sourced after live_begin, which the skip needs.
#
#     pgbackrest_configure NAME...     before the hosts start: what /etc/pgbackrest.conf is on each
#     "${with_pgbackrest[@]}"          options of pgmesh init: the archive
#     backrest COMMAND                 as on db1

command -v pgbackrest >/dev/null || { echo "ok $live_name # SKIP there is no pgbackrest (packaging/install-deps.sh test)"; exit 0; }
with_pgbackrest=(--set pg.archive_mode=on --set 'pg.archive_command=pgbackrest --stanza=orders archive-push %p')

# By default, pgBackRest pauses for 15 s before it tries a damaged file again.
pgbackrest_configure() {
    local name
    install -d -o postgres "$work/repository"
    for name in "$@"; do
        mkdir -p "$work/$name"
        install -d -o postgres "$work/$name/pgbackrest"
        cat >"$work/$name/pgbackrest.conf" <<END
[global]
repo1-path=$work/repository
log-path=$work/$name/pgbackrest
lock-path=$work/$name/pgbackrest
start-fast=y
job-retry-interval=0
[orders]
pg1-path=$work/$name/data
pg1-socket-path=$work/$name
END
        HOST_ENV["$name"]="PGBACKREST_CONFIG=$work/$name/pgbackrest.conf" # archive_command finds it by the environment of the service
    done
}
# The listings of that server fail, so only a test restore notices what is missing.
pgbackrest_blind() { # server, repository
    install -d -m 0 "$work/unreadable"
    printf '[global:info]\nrepo%s-path=%s\n' "$2" "$work/unreadable" >>"$work/$1/pgbackrest.conf"
}
backrest() {
    logged backrest.txt as_postgres env "PGBACKREST_CONFIG=$work/db1/pgbackrest.conf" pgbackrest --stanza=orders "$@" ||
        { sed 's/^/# /' "$work/log/backrest.txt"; return 1; }
}
