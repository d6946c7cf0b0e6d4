# shellcheck shell=bash disable=SC2154 # its helpers are in run.sh
# Default data directories and adoption on a host with PGDG's rpm packages, which exists only in a mount namespace.
mkdir -p usr/pgsql-18/bin var-lib/pgsql
install -m 755 /dev/null usr/pgsql-18/bin/postgres
on_pgdg() { # arguments of pgmesh
    # shellcheck disable=SC2016
    unshare --mount --propagation private sh -ec 'mount -t overlay overlay -o "lowerdir=$PWD/usr:/usr" /usr
        mount --bind var-lib /var/lib
        exec "$@"' sh "$pgmesh" "$@" 2>&1
}
data_of() { sed -n 's/^data_dir *= *//p' "$1/node.conf"; } # member's directory
create() { # directory
    on_pgdg init --open-root-key --cluster orders --out "$1" --member db1,database,fra,127.0.0.1:7401,pg=127.0.0.1:5501 \
        --member db2,database,ams,127.0.0.1:7402,pg=127.0.0.1:5502,data=/srv/db2 --member wit1,witness,lux,127.0.0.1:7403 >/dev/null
}

if on_pgdg --version >/dev/null; then
    create fresh
    verdict "a new cluster gets a directory of its own beside PGDG's" [ "$(data_of fresh/db1)" = /var/lib/pgsql/18/orders ]
    verdict 'unless another is named' [ "$(data_of fresh/db2)" = /srv/db2 ]

    mkdir -p var-lib/pgsql/18/data
    echo 18 >var-lib/pgsql/18/data/PG_VERSION
    : >var-lib/pgsql/18/data/postgresql.conf

    adoptable() {
        on_pgdg init --adopt /nowhere --dry-run --cluster orders --out adopted --member db1,database,fra,10.0.1.1 \
            --member db2,database,ams,10.0.2.1 --member wit1,witness,lux,10.0.3.1 | tr -s '\n ' ' ' | grep -c '/var/lib/pgsql/18/data (stopped)'
    }
    verdict 'a stopped server is offered for adoption' [ "$(adoptable)" = 1 ]
    : >var-lib/pgsql/18/data/pgmesh.conf
    verdict "a stopped member's server is not" [ "$(adoptable)" = 0 ]
else
    ok "PGDG's layout # SKIP it needs root and an overlay file system"
fi
