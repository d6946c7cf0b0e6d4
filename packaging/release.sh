#!/usr/bin/env bash
# `make release`: turns a tag into everything that a publisher uploads.
#
#   REPO_KEY=KEY [IMAGES='15 18'] packaging/release.sh TAG URL [OUT]        (default: build/release)
#
# TAG is "v" and the version. URL and REPO_KEY are those of packaging/repo.sh. IMAGES names the major versions of
# PostgreSQL that get an image, by default all. The work is done by the tag's own scripts, in a copy of the tag's files.
# OUT/pgmesh-VERSION appears only when it is complete.
set -euo pipefail
cd "$(dirname "$0")/.."
umask 022
export LC_ALL=C.UTF-8 TZ=UTC
# A release is compiled from its sources alone, so that two equal builds prove something.
export CCACHE_DISABLE=1

fail() { # error, detail, hint
    printf 'release: ERROR:  %s\nDETAIL:  %s\nHINT:  %s\n' "$@" >&2
    exit 1
}
say() { echo "release: $1"; }
pack() { tar --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --mode=go=u,go-w "$@"; }

check_request() {
    local major
    git rev-parse --quiet --verify "refs/tags/$tag" >/dev/null ||
        fail "could not find tag \"$tag\"" 'A release is built from a tag, never from the working tree.' "Create it with: git tag $tag"
    version=$(git show "refs/tags/$tag:Makefile" | sed -n 's/^VERSION *:= *//p')
    [ "$tag" = "v$version" ] ||
        fail "tag \"$tag\" does not match its version" "Its Makefile has version $version." "Name the tag v$version, or change VERSION."
    packaging/repo.sh --check "$url"
    if [ -z "${REPO_KEY:-}" ] || ! gpg --batch --list-secret-keys "$REPO_KEY" >/dev/null 2>&1; then
        fail 'could not find the signing key' 'REPO_KEY must name a secret key of your GnuPG keyring.' 'To list the keys: gpg --list-secret-keys'
    fi
    for major in $images; do
        [[ $major = 1[5-8] ]] || fail "invalid PostgreSQL version \"$major\"" 'IMAGES takes major versions from 15 to 18.' "For example: IMAGES='17 18'"
    done
    [ ! -e "$out/pgmesh-$version" ] ||
        fail "\"$out/pgmesh-$version\" already exists" 'A finished release is never overwritten.' 'Move it away first.'
}

build_packages() {
    say 'building the packages'
    packaging/rpm/build.sh build/rpm >/dev/null
    PORTABLE=1 packaging/deb/build.sh build/portable/deb >/dev/null
    packaging/deb/build.sh build/deb >/dev/null
    packaging/repo.sh "$url" "$new/repo" build/deb/*.deb build/portable/deb/*.deb build/rpm/*.rpm >/dev/null
    mkdir "$new/debug"
    cp build/{deb,portable/deb}/*-dbgsym_*.deb "$new/debug/"
    cp build/rpm/*.src.rpm "$new/"
}

list_packages() {
    awk -v OFS='\t' '{ print "portable packages", $1, $2, $3, $4 }' build/portable/root/usr/share/pgmesh/licenses/BUNDLED
    printf 'build tools\tgcc\t%s\t-\t%s\n' "$(gcc -dumpfullversion)" "$(gcc --version | sed -n '1s/.*(\([^ )]*\).*/\1/p')"
    dpkg-query -W -f 'build tools\t${Package}\t${Version}\t-\tDebian\n' binutils debhelper dpkg-dev rpm
    jq -r '["build tools", .name, "\(.version)-\(.build)", .license, "conda-forge"] | @tsv' build/portable/sdk/*/conda-meta/*.json
}

# Helm requires three numbers. "helm package" would record the time of day.
build_chart() {
    local number=$version
    [[ $number = *.*.* ]] || number+=.0
    mkdir build/chart
    cp -RL packaging/kubernetes build/chart/pgmesh
    sed -i "s/^version:.*/version: $number/; s/^appVersion:.*/appVersion: \"$number\"/" build/chart/pgmesh/Chart.yaml
    (cd build/chart && find pgmesh -type f | sort | pack -cf - --files-from=-) | gzip -9n >"$new/pgmesh-$number.tgz"
}

# Moves a file into the image, and prints its descriptor.
add_blob() { # file, media type
    local digest
    digest=$(sha256sum <"$1" | cut -d ' ' -f 1)
    jq -cn --arg type "application/vnd.oci.image.$2" --arg digest "sha256:$digest" --argjson size "$(stat -c %s "$1")" \
        '{mediaType: $type, digest: $digest, size: $size}'
    mv "$1" "build/oci/blobs/sha256/$digest"
}

# What podman would make of the Containerfile, without a container engine and without the time of day.
describe_image() { # digest of the layer
    jq -cRn --arg layer "sha256:$1" --arg created "$(date -d "@$SOURCE_DATE_EPOCH" +%FT%TZ)" '
        def set: map({(.): {}}) | add;
        {created: $created, architecture: "amd64", os: "linux", rootfs: {type: "layers", diff_ids: [$layer]},
         config: [inputs | select(test("^(#|$|FROM scratch$|ADD root.tar /$)") | not) | capture("^(?<word>[^ ]*) ?(?<rest>.*)") |
            if .word == "ENV" then {Env: (.rest / " ")}
            elif .word == "VOLUME" then {Volumes: (.rest | fromjson | set)}
            elif .word == "WORKDIR" then {WorkingDir: .rest}
            elif .word == "EXPOSE" then {ExposedPorts: (.rest / " " | map(if test("/") then . else . + "/tcp" end) | set)}
            elif .word == "STOPSIGNAL" then {StopSignal: .rest}
            elif .word == "ENTRYPOINT" then {Entrypoint: (.rest | fromjson)}
            else error("release.sh does not know the instruction \(.word) of the Containerfile") end] | add}' build/image/Containerfile
}

list_image() { # name
    tar -C build/image -xf build/image/root.tar ./var/lib/dpkg/status
    dpkg-query --admindir=build/image/var/lib/dpkg -W -f "$1"'\t${Package}\t${Version}\t-\tDebian\n' >>"$components"
    sed "s/.*/$1\t&\tconda-forge/" build/image/conda-forge.tsv >>"$components"
}

build_image() { # major version
    local name=pgmesh-$version-pg$1.oci.tar config layer
    say "building the image for PostgreSQL $1"
    rm -rf build/{image,image-packages,oci}
    mkdir -p build/image-packages build/oci/blobs/sha256
    cp build/deb/*.deb build/image-packages/
    # Debian has the headers of one version only. The portable commit library needs nothing but libc.
    compgen -G "build/deb/pgmesh-pg$1_*" >/dev/null || cp build/portable/deb/"pgmesh-pg$1"_*.deb build/image-packages/
    PG=$1 WITH='' packaging/container/build.sh build/image build/image-packages >/dev/null
    list_image "$name"
    describe_image "$(sha256sum <build/image/root.tar | cut -d ' ' -f 1)" >build/image/config
    gzip -n build/image/root.tar
    config=$(add_blob build/image/config config.v1+json)
    layer=$(add_blob build/image/root.tar.gz layer.v1.tar+gzip)
    jq -cn --argjson config "$config" --argjson layer "$layer" \
        '{schemaVersion: 2, mediaType: "application/vnd.oci.image.manifest.v1+json", config: $config, layers: [$layer]}' >build/image/manifest
    add_blob build/image/manifest manifest.v1+json | jq -c --arg name "pgmesh:$version-pg$1" \
        '{schemaVersion: 2, manifests: [. + {annotations: {"org.opencontainers.image.ref.name": $name}}]}' >build/oci/index.json
    echo '{"imageLayoutVersion":"1.0.0"}' >build/oci/oci-layout
    pack -C build/oci -cf "$new/$name" .
}

# The signature takes its time from that of the repository.
write_checksums() {
    local when
    { printf 'artifact\tcomponent\tversion\tlicense\torigin\n'; sort -u "$components"; } >"$new/COMPONENTS.tsv"
    (cd "$new" && find . -type f -printf '%P\n' | sort | xargs -d '\n' sha256sum) >build/SHA256SUMS
    mv build/SHA256SUMS "$new/"
    when=$(date -d "$(sed -n 's/^Date: //p' "$new/repo/deb/dists/stable/Release")" +%s)
    gpg --batch --quiet --faked-system-time "$when!" --local-user "$REPO_KEY" --armor --detach-sign "$new/SHA256SUMS"
}

[ $# -ge 2 ] || { sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2; }
tag=$1 url=$2 images=${IMAGES:-15 16 17 18}
out=$(realpath -m "${3:-build/release}")
check_request

mkdir -p "$out"
work=$(mktemp -d "$out/work.XXXXXX")
trap 'rm -rf "$work"' EXIT
chmod 755 "$work" # mmdebstrap reads from it under other user ids
new=$work/new components=$work/components
mkdir "$new"
git -c tar.umask=022 archive --prefix="pgmesh-$version/" "refs/tags/$tag" | gzip -9n >"$new/pgmesh-$version.tar.gz"
tar -C "$work" --no-same-owner -xf "$new/pgmesh-$version.tar.gz"
cd "$work/pgmesh-$version"
SOURCE_DATE_EPOCH=$(date -d "$(sed -n 's/^ -- .*>  //p' packaging/deb/changelog | head -n 1)" +%s)
export SOURCE_DATE_EPOCH
unset BUILDDIR DIST PACKAGE_ARCH PACKAGE_VERSION PORTABLE

build_packages
list_packages >"$components"
build_chart
[ ! -e packaging/collection.sh ] || packaging/collection.sh "$new" >/dev/null
for major in $images; do build_image "$major"; done
write_checksums
mv "$new" "$out/pgmesh-$version"
say "$out/pgmesh-$version is ready to be published"
