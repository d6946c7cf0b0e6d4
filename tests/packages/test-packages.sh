#!/usr/bin/env bash
# `make packages-check`: builds the Debian packages, reads them, installs and purges them in a clean Debian 12 root.
# Needs root for the last part. What needs a booted systemd is in test-booted.sh.
# shellcheck source=tests/packages/lib.sh
. "$(dirname "$0")/lib.sh"

packages=(pgmesh-common pgmesh-node pgmesh-witness pgmesh-http pgmesh-hosts pgmesh)
majors=$(packaging/pg-configs.sh /usr/lib/postgresql/*/bin/pg_config | cut -d ' ' -f 1)
out=$work/deb
unpacked=$work/unpacked
version=$(sed -n 's/^VERSION *:= *//p' Makefile)

contents() {
    local package program pages
    rm -rf "$unpacked"
    for package in "${packages[@]}"; do
        dpkg-deb -x "$(deb "$out" "$package")" "$unpacked"
    done
    expect 'lintian has neither errors nor warnings' \
        empty "$(lintian --fail-on none "$out"/*.changes 2>&1 | grep -E '^[EW]:' || :)"
    expect 'the witness wants no libpq' \
        empty "$(objdump -p "$unpacked/usr/bin/pgmesh-witness" | grep -E 'NEEDED +libpq' || :)"
    expect 'the guard wants libc alone' \
        empty "$(objdump -p "$unpacked/usr/bin/pgmesh-guard" | awk '$1 == "NEEDED" && $2 !~ /^libc\.so/' )"
    expect 'debug symbols go with each program' debug_symbols
    expect 'no program knows where it was built' \
        not grep -qrF "$work" "$unpacked/usr/bin"
    # shellcheck disable=SC2016
    expect 'the shell can read the completion' bash -c '. "$1" && complete -p pgmesh >/dev/null' sh "$unpacked/usr/share/bash-completion/completions/pgmesh"
    expect 'and zsh has one' grep -q '^#compdef pgmesh' "$unpacked/usr/share/zsh/vendor-completions/_pgmesh"
    for program in pgmesh-node pgmesh-guard pgmesh-witness pgmesh-http pgmesh-hosts pgmesh-port; do
        expect "$program knows its version" [ "$("$unpacked/usr/bin/$program" --version)" = "$program (pgmesh) $version" ]
    done
    expect 'rules and dashboards are there, as they are here' shared
    expect 'so is the manual' diff -r --exclude='*.jsonl' docs "$unpacked/usr/share/doc/pgmesh/docs"
    expect 'the packages have the version' [ "$(dpkg-deb -f "$(deb "$out" pgmesh)" Version)" = "$version" ]
    expect 'the release notes begin with it' [ "$(grep -m 1 '^## Version' docs/release-notes.md)" = "## Version $version" ]
}

# What others read: each file of ours in one package, byte for byte; the rules as Prometheus takes them.
shared() {
    local file dir=$unpacked/usr/share/pgmesh
    for file in prometheus/pgmesh.rules.yml prometheus/pgmesh.rules.test.yml grafana/pgmesh-{replication,failover,mesh}.json haproxy/haproxy.cfg \
        pgbouncer/pgbouncer.ini pgbouncer/local-port.ini pgbouncer/drivers.tsv; do
        cmp "packaging/$file" "$dir/$file" || return 1
    done
    cmp packaging/leave.sh "$dir/leave.sh" || return 1
    [ "$(find "$dir" -type f | wc -l)" = 10 ] || return 1
    jq -es 'length == 3 and all(.title)' "$dir"/grafana/*.json >/dev/null || return 1
    ! command -v promtool >/dev/null || promtool check rules "$dir/prometheus/pgmesh.rules.yml" >/dev/null
}

libraries() {
    local major library
    expect 'the server headers of some PostgreSQL are installed' [ -n "$majors" ]
    for major in $majors; do
        library=$unpacked/usr/lib/postgresql/$major/lib/pgmesh_commit.so
        dpkg-deb -x "$(deb "$out" "pgmesh-pg$major")" "$unpacked"
        expect "pgmesh-pg$major has a module of PostgreSQL" grep -q Pg_magic_func <<<"$(objdump -T "$library")"
        expect 'which needs only libc' empty "$(objdump -p "$library" | awk '$1 == "NEEDED" && $2 !~ /^(libc\.so|ld-linux)/')"
    done
}

debug_symbols() {
    local program id package list
    list=$(for package in "$out"/*-dbgsym_*.deb; do dpkg-deb -c "$package"; done)
    for program in pgmesh pgmesh-node pgmesh-guard pgmesh-witness pgmesh-http pgmesh-hosts pgmesh-port; do
        id=$(readelf -n "$unpacked/usr/bin/$program" | sed -n 's/.*Build ID: //p')
        grep -q "${id:0:2}/${id:2}.debug" <<<"$list" || return 1
    done
}

# Every option and command that a program names must stand on its page.
manual_pages() {
    local man=$unpacked/usr/share/man page program word option section missing
    gunzip "$man"/man*/*.gz
    sed -i 's/\\-/-/g' "$man"/man*/*
    for program in 'pgmesh-node 8' 'pgmesh-guard 8' 'pgmesh-witness 8' 'pgmesh-http 8' 'pgmesh-hosts 8' 'pgmesh-port 8' 'pgmesh-member 8' 'pgmesh-pgbouncer 8'; do
        read -r program section <<<"$program"
        missing=
        for word in $("$unpacked/usr/bin/$program" --help | sed -n '/^Options of node.conf/q;p' | grep -oE -- '--[a-z-]+' | sort -u); do
            grep -qe "$word" "$man/man$section/$program.$section" || missing+=" $word"
        done
        expect "$program($section) has every option" empty "$missing"
    done
    missing=
    for word in $("$unpacked/usr/bin/pgmesh-node" --help | sed '1,/^Options of node.conf/d' | sed -n 's/^  \([a-zA-Z_.]*\) .*/\1/p'); do
        grep -q "^\.BR \"$word\"" "$man/man5/pgmesh-node.conf.5" || missing+=" $word"
    done
    expect 'pgmesh-node.conf(5) has every setting' empty "$missing"
    missing=
    for word in $("$unpacked/usr/bin/pgmesh" --help | sed -n '/^usage:/,$s/^  \([a-z][a-z-]*\) .*/\1/p'); do
        grep -q "^\.SS $word" "$man/man1/pgmesh.1" || missing+=" $word"
        for option in $("$unpacked/usr/bin/pgmesh" "$word" --help | sed -n 's/^  \(--[a-z-]*\).*/\1/p'); do
            grep -qe "^\.B $option" "$man/man1/pgmesh.1" || missing+=" $word:$option"
        done
    done
    expect 'pgmesh(1) has every command and option' empty "$missing"
    missing=
    for page in "$man"/man*/*.[1-8]; do
        missing+=$(LC_ALL=C.UTF-8 man --warnings -E UTF-8 -l -Tutf8 "$page" 2>&1 >/dev/null)
    done
    expect 'groff has no complaint' empty "$missing"
}

units() {
    local row unit limit
    for row in 'pgmesh-node@ 2.5' 'pgmesh-observer@ 2.0' 'pgmesh-witness@ 1.5' 'pgmesh-http@ 2.5' 'pgmesh-hosts 1.5' 'pgmesh-port@ 1.5' 'pgmesh-relay@ 1.5'; do
        read -r unit limit <<<"$row"
        expect "$unit is exposed no more than $limit" \
            quietly systemd-analyze security --offline=true --threshold="${limit/./}" --no-pager "$unpacked/lib/systemd/system/$unit.service"
    done
}

# ---- a clean root ------------------------------------------------------------------------------------------------

inside() { chroot "$clean" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive "$@"; }

# As docs/deploy/packages.md has it, with no other source: what the packages need is there.
from_repository() {
    local package=$clean/repo/deb/pool/pgmesh_${version}_$(dpkg --print-architecture).deb
    GNUPGHOME=$(mktemp -d)
    export GNUPGHOME
    must 'a repository is made' quietly packaging/repo.sh file:///repo "$clean/repo" "$out"/*.deb
    gpgconf --kill gpg-agent
    rm -rf "$GNUPGHOME" "$clean"/etc/apt/sources.list*
    unset GNUPGHOME
    install -D -m 644 "$clean/repo/pgmesh.sources" "$clean/etc/apt/sources.list.d/pgmesh.sources"
    must 'apt takes its signature' inside apt-get -qq --error-on=any update
    cp "$package" "$clean/debs/kept"
    printf x >>"$package"
    expect 'a package that was changed since is refused' not inside apt-get -qq install -y --no-install-recommends pgmesh 2>/dev/null
    mv "$clean/debs/kept" "$package"
    must 'the packages are installed' inside sh -c \
        'apt-get -qq install -y --no-install-recommends pgmesh pgmesh-node pgmesh-witness pgmesh-http pgmesh-hosts >/debs/log 2>&1 || { cat /debs/log; exit 1; }'
}

# The root has procps only because apt cannot download it there, so it goes unless a package depends on it.
has_programs_of_units() {
    local program
    quietly inside sh -c 'apt-mark auto procps &&
        apt-get -qq autoremove -o APT::AutoRemove::RecommendsImportant=false -o APT::AutoRemove::SuggestsImportant=false' || return 1

    sed -n 's/^Exec[A-Za-z]*=-\?//p' "$clean"/lib/systemd/system/pgmesh* | while read -r program _; do
        inside test -x "$program" || { echo "# $program is missing"; return 1; }
    done
}

installation() {
    local base
    if [ "$(id -u)" -ne 0 ]; then
        skip installation 'it needs root'
        return
    fi
    if ! base=$(root small systemd,procps,libcurl3-gnutls,libczmq4,libjansson4,libmicrohttpd12,libpq5,libsodium23,libzmq5); then
        skip installation "no Debian 12 root can be made: apt's sources cannot be reached"
        return
    fi
    clean=$(mktemp -d "$work/clean.XXXXXX")
    trap 'rm -rf "$clean"' EXIT
    tar -C "$clean" -xf "$base"
    mkdir "$clean/debs"
    from_repository
    expect 'the packages bring every program that their units call' has_programs_of_units
    expect 'the system user is there' quietly inside id -u pgmesh
    expect 'the folders are there' [ -d "$clean/etc/pgmesh" ]
    expect "PostgreSQL's packages will make no cluster" grep -qx 'create_main_cluster = false' "$clean/etc/postgresql-common/createcluster.d/pgmesh.conf"
    expect 'installing enables nothing' empty "$(find "$clean/etc/systemd" -name 'pgmesh*')"
    for program in pgmesh-node pgmesh-witness pgmesh-http pgmesh-hosts pgmesh-member pgmesh; do
        expect "$program runs there" quietly inside "$program" --help
    done
    members
    application_host
    must 'a member is enabled' inside systemctl --quiet enable pgmesh-witness@wit1
    must 'the packages are purged' inside sh -c 'apt-get -qq purge -y "pgmesh*" >/debs/log 2>&1 || { cat /debs/log; exit 1; }'
    expect 'no member stays enabled' empty "$(find "$clean/etc/systemd" -type l -name 'pgmesh-witness*')"
    expect 'purging says what it leaves' grep -q '/var/lib/pgmesh was not removed' "$clean/debs/log"
    expect 'purging leaves keys and votes' test -s "$clean/etc/pgmesh/wit1/member.key" -a -s "$clean/var/lib/pgmesh/wit1/store"
    expect 'and nothing that keeps PostgreSQL from making clusters' [ ! -e "$clean/etc/postgresql-common/createcluster.d/pgmesh.conf" ]
    expect 'and no program' empty "$(find "$clean/usr/bin" "$clean/lib/systemd" -name 'pgmesh*')"
}

# pgmesh-member, where its result is seen: owners, modes, and what it refuses.
members() {
    local row path mode
    # An agent refuses an address that its host does not have; every host has these.
    inside pgmesh init --open-root-key --cluster orders --out /orders --member db1,database,fra,127.0.0.1:7401 \
        --member db2,database,ams,127.0.0.2:7402 --member wit1,witness,lux,127.0.0.3:7403 --member app1,observer,fra,127.0.0.4:7404 >/dev/null
    echo 'pgmesh-roster 1' >"$clean/orders/wit1/state/roster" # which a member has that came later
    expect 'a member is installed' quietly inside pgmesh-member add /orders/wit1
    expect 'an observer too' quietly inside pgmesh-member add /orders/app1/
    expect 'its service can use it' quietly inside setpriv --reuid=pgmesh --regid=pgmesh --clear-groups \
        pgmesh-witness --config /etc/pgmesh/wit1/node.conf --check
    for row in 'etc/pgmesh/wit1 750:root' 'etc/pgmesh/wit1/node.conf 640:root' 'etc/pgmesh/wit1/member.key 600:pgmesh' \
        'var/lib/pgmesh/wit1 700:pgmesh' 'var/lib/pgmesh/wit1/roster 644:pgmesh' 'etc/pgmesh/app1 755:root' 'etc/pgmesh/app1/pg.pass 600:pgmesh'; do
        read -r path mode <<<"$row"
        expect "$path has mode $mode" [ "$(inside stat -c %a:%U "/$path")" = "$mode" ]
    done
    expect 'they are listed' [ "$(inside pgmesh-member list | tr -s ' ')" = 'app1 observer pgmesh-observer@app1.service
wit1 witness pgmesh-witness@wit1.service' ]
    expect 'the same again is refused' refused 'already exists' add /orders/wit1
    expect 'a database without PostgreSQL is refused' refused 'user "postgres" does not exist' add /orders/db1
    expect 'what is no folder of a member is refused' refused 'is not a member directory' add /orders
    echo 'leese = 1s' >>"$clean/orders/db2/node.conf"
    sed -i 's/^#*user = .*/user = pgmesh/' "$clean/orders/db2/node.conf"
    expect 'a configuration that cannot work is refused' refused 'Did you mean "lease"' add /orders/db2
    expect 'and leaves nothing behind' empty "$(find "$clean/etc/pgmesh" "$clean/var/lib/pgmesh" -name 'db2*')"
    expect 'wrong usage is told' refused 'unknown command' remove db1
}

# pgmesh hosts join, where its result is seen. The line is one whose relay is nowhere.
application_host() {
    local row path mode line=pgmh1-AJUIWxCgAQEBAQEBAQEBAQEBAQEBAQICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMGb3JkZXJzA2ZyYQEDbHV4DjE5Mi4wLjIuMzo3NDEwBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQ
    join() { inside sh -c 'umask 077; exec "$@"' sh pgmesh hosts join "$line" --set hosts_delay=2s --output json 2>/dev/null | jq -r .changed; }
    expect 'an application host joins' [ "$(join)" = true ]
    expect 'the same again changes nothing' [ "$(join)" = false ]
    for row in 'etc/pgmesh/hosts/orders 755:root' 'etc/pgmesh/hosts/orders/host.conf 644:root' 'etc/pgmesh/hosts/orders/door.key 600:pgmesh' \
        'var/lib/pgmesh/hosts/orders 755:pgmesh'; do
        read -r path mode <<<"$row"
        expect "$path has mode $mode" [ "$(inside stat -c %a:%U "/$path")" = "$mode" ]
    done
    expect 'its service can use it' quietly inside setpriv --reuid=pgmesh --regid=pgmesh --clear-groups pgmesh-hosts --config /etc/pgmesh/hosts --check
}

refused() { # text, arguments of pgmesh-member
    local text
    ! text=$(inside pgmesh-member "${@:2}" 2>&1) && grep -qF -- "$1" <<<"$text" || { printf '# %s\n' "$text"; return 1; }
}

must 'the packages are built' packaging/deb/build.sh "$out"
contents
libraries
manual_pages
units
installation
exit "$failed"
