#!/usr/bin/env bash
# `make release-test`: builds a release of the last commit twice, compares the two, and opens it with the tools of its users.
#
#     [IMAGES=16] tests/packages/test-release.sh     needs root, micromamba, and packaging/install-deps.sh release and container
# shellcheck source=tests/packages/lib.sh
. "$(dirname "$0")/lib.sh"
require_isolation "$@"
command -v micromamba >/dev/null || { skip release 'micromamba is not installed'; exit; }

version=$(git show HEAD:Makefile | sed -n 's/^VERSION *:= *//p')
url=https://packages.example.org/pgmesh
scratch=$(mktemp -d /var/tmp/pgmesh-release.XXXXXX)
export GNUPGHOME=$scratch/gnupg REPO_KEY=release@example.org IMAGES=${IMAGES:-16}
trap 'gpgconf --kill gpg-agent; rm -rf "$scratch"' EXIT
chmod 755 "$scratch"
mkdir -m 700 "$GNUPGHOME"
first=$scratch/first/pgmesh-$version second=$scratch/another/place/pgmesh-$version

build_release() { with_network "$scratch/clone/packaging/release.sh" "$1" "$url" "${2%/*}"; } # tag, directory
is_refused() { # tag, words of the error
    local said
    ! said=$(build_release "$1" "$first" 2>&1) && grep -qF "$2" <<<"$said"
}
lists_component() { grep -qP "^$1\t$2\t[0-9]" "$first/COMPONENTS.tsv"; } # artifact, component
has_all_checksums() {
    (cd "$first" && sha256sum --quiet --check SHA256SUMS &&
        empty "$(comm -3 <(find . -type f ! -name 'SHA256SUMS*' -printf '%P\n' | sort) <(cut -c 67- SHA256SUMS | sort))")
}

# podman keeps its images in the scratch directory, and checks every digest while it loads one.
podman() { command podman --root "$scratch/podman" --runroot "$scratch/podman-run" --storage-driver vfs "$@"; }
# The loader needs /proc to find the libraries of conda-forge's PostgreSQL.
in_image() { unshare --mount --pid --fork --root="$1" --mount-proc "${@:2}"; } # root, command...
finds_all_libraries() { # root, major version
    local listing
    listing=$(in_image "$1" sh -c "ldd /usr/lib/postgresql/$2/lib/*.so 2>/dev/null") || :
    grep -q 'libxslt.* => /' <<<"$listing" && empty "$(grep 'not found' <<<"$listing" | sort -u)"
}
check_image() { # major version
    local name=pgmesh-$version-pg$1.oci.tar id root
    must "podman loads the image for PostgreSQL $1" quietly podman load --quiet --input "$first/$name"
    id=$(podman images --quiet "pgmesh:$version-pg$1")
    expect 'it has the entry point' [ "$(podman image inspect --format '{{.Config.Entrypoint}}' "$id")" = '[/usr/bin/pgmesh-container]' ]
    root=$(podman image mount "$id")
    expect 'its pgmesh is of this version' grep -qF " $version" <<<"$(in_image "$root" pgmesh-node --version)"
    expect 'its PostgreSQL starts' grep -qF ") $1." <<<"$(in_image "$root" "/usr/lib/postgresql/$1/bin/postgres" --version)"
    expect 'it has the commit library' [ -s "$root/usr/lib/postgresql/$1/lib/pgmesh_commit.so" ]
    expect 'its extensions find their libraries' finds_all_libraries "$root" "$1"
    [ "$1" = 15 ] || expect 'its pgBackRest knows this PostgreSQL' \
        dpkg --compare-versions "$(in_image "$root" pgbackrest version | cut -d ' ' -f 2)" ge 2.55
    expect 'its pgBackRest is listed' lists_component "$name" pgbackrest
    expect 'so is the library of the extension xml2' lists_component "$name" 'libxslt[0-9.]*'
    quietly podman image unmount "$id"
}

must 'a signing key is made' gpg --batch --quiet --passphrase '' --quick-generate-key "$REPO_KEY" rsa3072 sign never
must 'the last commit is cloned' git clone --quiet --no-tags . "$scratch/clone"
expect 'a release without a tag is refused' is_refused "v$version" 'could not find tag'
git -C "$scratch/clone" tag v99
git -C "$scratch/clone" tag "v$version"
expect 'so is a tag of another version' is_refused v99 'does not match its version'
REPO_KEY=nobody@example.org expect 'and an unknown key' is_refused "v$version" 'could not find the signing key'

must 'the release is built' quietly build_release "v$version" "$first"
expect 'it is never overwritten' is_refused "v$version" 'already exists'
expect 'every file has its checksum' has_all_checksums
expect 'the checksums are signed' gpg --batch --quiet --verify "$first/SHA256SUMS.asc" "$first/SHA256SUMS" 2>/dev/null
expect 'the repository has packages for Debian, Ubuntu and EL' \
    [ "$(find "$first/repo" -name 'pgmesh-node[-_][0-9]*' | wc -l)" = 3 ]
expect 'the bundled libraries are listed' lists_component 'portable packages' zeromq
for major in $IMAGES; do check_image "$major"; done
expect 'ansible-galaxy installs the collection' quietly ansible-galaxy collection install --no-deps -p "$scratch/collections" \
    "$first"/pgmesh-cluster-*.tar.gz </dev/null 2>/dev/null
must 'Helm is installed' quietly with_network tests/kube/kube.sh tools
expect 'Helm accepts the chart' quietly "${PGMESH_TEST_CACHE:-/var/cache/pgmesh-tests}/kube/tools/bin/helm" lint "$first"/pgmesh-*.tgz

echo 'This line is not in the tag.' >>"$scratch/clone/README.md"
must 'it is built again, later and in another directory' quietly build_release "v$version" "$second"
expect 'both builds have the same bytes' empty "$(diff -rq "$first" "$second" || :)"
exit "$failed"
