# shellcheck shell=bash
# peer.sh: the Patroni and the etcd that pgmesh is compared with. To be sourced after tests/live/lib.sh.
#
# Debian 12's are years old, so these come from a later release, through this system's mirror. They are unpacked once into
# PGMESH_TEST_CACHE (/var/cache/pgmesh-tests; user postgres must be able to run programs there), and nothing is installed. Patroni
# uses the Python libraries of Debian's own (packaging/install-deps.sh peers).

PEER_RELEASE=forky PEER_PATRONI=4.1.5 PEER_ETCD=3.5.30

# apt checks the signatures as usual, and the sources of this system stay as they are.
download_peer() { # directory
    local mirror apt=(with_network env -C "$1" apt-get -qq -o "Dir::Etc::SourceList=$1/sources.list" -o Dir::Etc::SourceParts=-
        -o "Dir::State::Lists=$1/lists" -o "Dir::Cache=$1/cache" -o APT::Update::Error-Mode=any)

    # shellcheck disable=SC2016 # apt expands it.
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
    [ -n "$mirror" ] || { echo 'apt knows no mirror of Debian; run apt-get update'; return 1; }

    mkdir -p "$1/lists/partial" "$1/cache" || return 1
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $PEER_RELEASE main" >"$1/sources.list"
    "${apt[@]}" update && "${apt[@]}" download "patroni=$PEER_PATRONI-*" "etcd-server=$PEER_ETCD-*"
}

# The packaged launchers would load the system's Patroni.
write_launcher() { # prefix, name, module, function
    printf '%s\n' '#!/usr/bin/python3' 'import sys' "sys.path.insert(0, '$1/usr/lib/python3/dist-packages')" \
        "from patroni.$3 import $4" "if __name__ == '__main__':" "    sys.exit($4())" >"$1/bin/$2" && chmod 755 "$1/bin/$2"
}

unpack_peer() { # prefix
    local package
    rm -rf "$1" && mkdir -p "$1/bin" && download_peer "$1/apt" || return 1
    for package in "$1"/apt/*.deb; do dpkg-deb --extract "$package" "$1" || return 1; done

    # User postgres cannot store the bytecode, and each start would take longer without it.
    /usr/bin/python3 -m compileall -q "$1/usr/lib/python3" && ln -s ../usr/bin/etcd "$1/bin/" &&
        write_launcher "$1" patroni __main__ main && write_launcher "$1" patronictl ctl ctl &&
        rm -r "$1/apt" && touch "$1/complete"
}

# Puts the programs first in the PATH. Call it before describe, which then records their versions.
use_peer() {
    local cache=${PGMESH_TEST_CACHE:-/var/cache/pgmesh-tests} said
    local folder=$cache/patroni-$PEER_PATRONI-etcd-$PEER_ETCD

    # Series that run side by side ask at the same time. One downloads, and the others wait for it.
    if ! said=$({ mkdir -p "$cache" && exec 9>>"$folder.lock" && flock 9 && { [ -e "$folder/complete" ] || unpack_peer "$folder"; }; } 2>&1); then
        say "$said"
        not_ok "Debian $PEER_RELEASE did not deliver Patroni $PEER_PATRONI and etcd $PEER_ETCD; tests/bench/peer.sh names the versions"
        exit 1
    fi
    if ! said=$("$folder/bin/patroni" --version 2>&1 && "$folder/bin/patronictl" --help 2>&1 && "$folder/bin/etcd" --version 2>&1); then
        say "$(tail -n 1 <<<"$said")"
        not_ok 'Patroni or etcd does not run (packaging/install-deps.sh peers)'
        exit 1
    fi
    peer_bin=$folder/bin
    PATH=$peer_bin:$PATH
}
