#!/usr/bin/env bash
# Part of `make packages-check`: from where `make container` takes PostgreSQL and pgBackRest.
#
# apt is real, and reads sources in a scratch directory. mmdebstrap and micromamba are mocks, so no image is built.
# shellcheck source=tests/packages/lib.sh
. "$(dirname "$0")/lib.sh"

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
chmod 755 "$scratch"
mkdir -p "$scratch"/{bin,deb,lists,pgbackrest}
export APT_CONFIG=$scratch/apt.conf

make_package() { # directory, name, version
    mkdir -p "$1" "$scratch/control/DEBIAN"
    chmod 755 "$scratch/control/DEBIAN"
    printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: nobody\nDescription: empty\n' "$2" "$3" >"$scratch/control/DEBIAN/control"
    dpkg-deb --build "$scratch/control" "$1/$2_$3_all.deb" >/dev/null
}
make_source() { # name, line of its Release file, PACKAGE=VERSION...
    local package directory=$scratch/$1
    for package in "${@:3}"; do make_package "$directory" "${package%=*}" "${package#*=}"; done
    (cd "$directory" && dpkg-scanpackages . 2>/dev/null >Packages &&
        printf '%s\nDate: %s\nSHA256:\n %s %s Packages\n' "$2" "$(date -Ru)" "$(sha256sum <Packages | cut -c -64)" "$(wc -c <Packages)" >Release)
}
use_sources() { printf "deb [trusted=yes] copy:$scratch/%s ./\n" "$@" >"$scratch/sources.list"; } # name...

# The mock of mmdebstrap writes its arguments, and the files of the local repository, in place of the root file system.
build() { # major version
    rm -rf "$scratch/out"
    PATH=$scratch/bin:$PATH BUILDDIR=$scratch PG=$1 packaging/container/build.sh "$scratch/out" "$scratch/deb" >"$scratch/said" 2>&1
}
takes_from_apt() { build "$1" && grep -q "^--include=.* postgresql-$1\b" "$scratch/out/root.tar"; } # major version
takes_from_conda() { build "$1" && grep -q '^postgresql' "$scratch/out/conda-forge.tsv"; }          # major version
has_own_pgbackrest() { grep -q '^pgbackrest_' "$scratch/out/root.tar"; }

cat >"$scratch/bin/mmdebstrap" <<'END'
#!/usr/bin/env bash
repository=${!##*copy:}
for argument; do [[ $argument != */root.tar.new ]] || { printf '%s\n' "$@" && ls "${repository% ./}"; } >"$argument"; done
END
cat >"$scratch/bin/micromamba" <<'END'
#!/usr/bin/env bash
mkdir -p "$4/conda-meta" && echo '{"name": "postgresql", "version": "17", "build": "0", "license": "PostgreSQL"}' >"$4/conda-meta/postgresql.json"
END
chmod +x "$scratch"/bin/*

# This host has never run apt-get update, like a fresh container. What it has installed or prefers must not count.
cat >"$APT_CONFIG" <<END
Dir::Etc::SourceList "$scratch/sources.list";
Dir::Etc::SourceParts "/dev/null";
Dir::Etc::Parts "/dev/null";
Dir::Etc::Preferences "$scratch/pins";
Dir::State::status "$scratch/status";
Dir::State::Lists "$scratch/lists";
Dir::Cache "$scratch/lists";
APT::Default-Release "backports";
END
printf 'Package: postgresql-15\nPin: version *\nPin-Priority: -1\n' >"$scratch/pins"
printf 'Package: postgresql-17\nStatus: install ok installed\nVersion: 17.1\nArchitecture: all\n' >"$scratch/status"
make_package "$scratch/deb" pgmesh-node 1
make_package "$scratch/pgbackrest" pgbackrest 2.55
make_source debian 'Origin: debian' postgresql-15=15.1 pgbackrest=2.45
make_source project 'Origin: project' postgresql-17=17.1 pgbackrest=2.56
make_source backports $'Suite: backports\nNotAutomatic: yes' pgbackrest=2.56

use_sources debian
expect 'container sources: PostgreSQL 15 comes from apt, although the host has no package lists' takes_from_apt 15
expect 'container sources: a version that apt lacks comes from conda-forge' takes_from_conda 17
expect 'container sources: the build says so' grep -q 'PostgreSQL 17 from conda-forge' "$scratch/said"
expect 'container sources: it gets a newer pgBackRest' has_own_pgbackrest

use_sources debian backports
expect 'container sources: so it does if only a backport is new enough' eval 'build 17 && has_own_pgbackrest'

use_sources debian project
expect 'container sources: a source that was just added is used' takes_from_apt 17
expect 'container sources: for pgBackRest too' not has_own_pgbackrest

echo 'deb copy:/nowhere -pgdg' >>"$scratch/sources.list"
expect 'container sources: a malformed source is refused' not build 15
expect 'container sources: with the reason' grep -q '^DETAIL: .*Malformed entry' "$scratch/said"
expect "container sources: the host's lists are untouched" empty "$(ls "$scratch/lists")"
exit "$failed"
