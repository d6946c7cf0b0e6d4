#!/usr/bin/env bash
# `make container`: what the image for databases and witnesses is built from, with podman or docker.
#
#     [PG='VERSION...'] [WITH='PACKAGE...'] packaging/container/build.sh [FOLDER [PACKAGES]]     default: build/container build/deb
#
# PG is PostgreSQL's major version (default: 15), or two for a major upgrade. Each comes from apt's sources if they have it, and
# otherwise from conda-forge. If apt's pgBackRest is too old for it, a newer one is built (pgbackrest.sh).
# WITH names more Debian packages, such as extensions.
#
#     root.tar         Debian 12 with PostgreSQL, pgBackRest and our packages
#     Containerfile    makes it an image
#     compose.yaml     a cluster of three
#     conda-forge.tsv  the name, version and license of each package in root.tar that dpkg does not know
#
# No key and no password is in it.
set -euo pipefail
cd "$(dirname "$0")/../.."
out=${1:-build/container} packages=${2:-build/deb} here=packaging/container
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || echo 0)} LC_ALL=C TZ=UTC
mkdir -p "$out"
out=$(cd "$out" && pwd)

fail() { printf 'container: ERROR:  %s\nDETAIL:  %s\nHINT:  %s\n' "$@" >&2; exit 1; }
read -ra versions <<<"${PG:-15}"
read -ra extra <<<"${WITH:-}"
for version in "${versions[@]:-}"; do
    if ! [[ $version =~ ^[1-9][0-9]$ ]] || [ "$version" -lt 15 ]; then
        fail "invalid PostgreSQL version \"$version\"" 'PG must list major versions, 15 or later.' 'For example: make container PG=17'
    fi
done
ls "$packages"/pgmesh-node_*.deb >/dev/null 2>&1 || fail 'the packages are not built' "There is no $packages/pgmesh-node_*.deb." 'Run make deb first.'

repository=$(mktemp -d)
trap 'rm -rf "$repository"' EXIT
chmod 755 "$repository"
cp "$packages"/pgmesh*.deb "$repository/"
rm -f "$repository"/*-dbgsym_*

# mmdebstrap downloads its own package lists, and knows neither this host's packages nor its pins. We must see what it will see.
mkdir -p "$repository/apt/partial"
apt=(-o "Dir::State::Lists=$repository/apt" -o "Dir::Cache=$repository/apt" -o Dir::State::status=/dev/null -o APT::Default-Release=
    -o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null -o "APT::Architectures=$(dpkg --print-architecture)")
apt-get "${apt[@]}" update --error-on=any >"$out/build.log" 2>&1 ||
    fail "could not read apt's sources" "$(sed -n '/^E: /{s///p;q}' "$out/build.log")" 'Correct them, so that apt-get update succeeds.'
find_offered_version() { apt-cache "${apt[@]}" policy "$1" | sed -n 's/^ *Candidate: \([0-9]\)/\1/p'; } # package

# Version 2.55 is the first that knows PostgreSQL 18.
pgbackrest=$(find_offered_version pgbackrest)
if [ "$(printf '%s\n' "${versions[@]}" | sort -n | tail -n 1)" -gt 15 ] && dpkg --compare-versions "$pgbackrest" lt 2.55; then
    pgbackrest=$("$here/pgbackrest.sh" "${BUILDDIR:-build}/pgbackrest")
    cp "$pgbackrest" "$repository/"
fi
(cd "$repository" && dpkg-scanpackages -m . 2>/dev/null >Packages)

include=(systemd-standalone-sysusers systemd-standalone-tmpfiles libnss-cache ca-certificates curl jq pgbackrest
    pgmesh-node pgmesh-witness pgmesh-http pgmesh-hosts pgmesh "${extra[@]}")
hooks=()
: >"$repository/conda-forge.tsv"
add_postgresql() { # version
    local version=$1
    if ls "$packages/pgmesh-pg${version}_"*.deb >/dev/null 2>&1; then
        include+=("pgmesh-pg$version")
    else
        echo "container: WARNING:  the image will have no commit library, because postgresql-server-dev-$version is not installed" >&2
    fi
    if [ -n "$(find_offered_version "postgresql-$version")" ]; then
        include+=("postgresql-$version")
        return
    fi
    command -v micromamba >/dev/null || fail "PostgreSQL $version is not available" "apt's sources have no postgresql-$version." \
        "Add the PostgreSQL project's apt repository, or install micromamba to get it from conda-forge."
    echo "container: taking PostgreSQL $version from conda-forge, because apt's sources do not have it" >&2
    # The package of version 16 does not name libxslt, which its extension xml2 needs.
    micromamba create --yes --prefix "$repository/$version" --relocate-prefix "/usr/lib/postgresql/$version" --always-copy \
        --override-channels --channel conda-forge "postgresql=$version" libxslt >"$out/build.log" 2>&1 ||
        fail "could not get PostgreSQL $version from conda-forge" "$(grep -iwm 1 error "$out/build.log")" \
            "Check the version, and that conda-forge is reachable. The whole log is in $out/build.log."
    jq -r '[.name, "\(.version)-\(.build)", .license] | @tsv' "$repository/$version"/conda-meta/*.json >>"$repository/conda-forge.tsv"
    rm -rf "$repository/$version"/{conda-meta,include,share/doc,share/man}
    chmod -R a+rX,go-w "$repository/$version"
    include+=(postgresql-common) # its wrappers find psql and the other clients
    # shellcheck disable=SC2016
    hooks+=(--customize-hook='mkdir -p "$1/usr/lib/postgresql"' --customize-hook="copy-in $repository/$version /usr/lib/postgresql")
}
for version in "${versions[@]}"; do add_postgresql "$version"; done

sources=()
for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources; do
    [ ! -s "$file" ] || sources+=("$file")
done

# The users' numbers are fixed, for the files in a volume are theirs also under a later image. Debian makes a key for TLS when ssl-cert is
# installed: everybody who has the image would have it. /etc/passwd.cache lets the entry point name any user id "postgres" (pod.sh).
# shellcheck disable=SC2016
mmdebstrap --format=tar --variant=minbase \
    --include="${include[*]}" "${hooks[@]}" \
    --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' \
    --dpkgopt='path-include=/usr/share/doc/*/copyright' \
    --essential-hook='printf "postgres:x:999:999:PostgreSQL administrator:/var/lib/postgresql:/bin/bash\npgmesh:x:900:900:pgmesh member:/var/lib/pgmesh:/usr/sbin/nologin\n" >>"$1/etc/passwd"' \
    --essential-hook='printf "postgres:x:999:\npgmesh:x:900:\n" >>"$1/etc/group"' \
    --customize-hook="copy-in $here/pgmesh-container /usr/bin" \
    --customize-hook='chmod 755 "$1/usr/bin/pgmesh-container"; chown 0:0 "$1/usr/bin/pgmesh-container"' \
    --customize-hook='mkdir -p "$1/usr/share/pgmesh"' --customize-hook="copy-in $here/pod.sh $here/services.sh $here/application.sh /usr/share/pgmesh" \
    --customize-hook='chmod 755 "$1"/usr/share/pgmesh/*.sh; chown 0:0 "$1"/usr/share/pgmesh/*.sh' \
    --customize-hook='sed -i "s/^passwd:.*/passwd: cache files/" "$1/etc/nsswitch.conf" && ln -s /run/pgmesh-user/passwd "$1/etc/passwd.cache"' \
    --customize-hook='chmod 644 "$1/etc/pgbackrest.conf" && chmod 755 "$1/var/spool/pgbackrest"' \
    --customize-hook='rmdir "$1/etc/pgmesh" && ln -s /var/lib/pgmesh/.etc "$1/etc/pgmesh"' \
    --customize-hook='rm -f "$1"/etc/hostname "$1"/etc/resolv.conf "$1"/etc/ssl/private/* "$1"/etc/ssl/certs/ssl-cert-snakeoil.pem "$1"/var/cache/ldconfig/aux-cache "$1"/etc/apt/sources.list.d/*' \
    --customize-hook='printf "deb http://deb.debian.org/debian%s main\n" " bookworm" "-security bookworm-security" >"$1/etc/apt/sources.list"' \
    bookworm "$out/root.tar.new" "${sources[@]}" "deb [trusted=yes] copy:$repository ./" >"$out/build.log" 2>&1 ||
    { tail -n 10 "$out/build.log" >&2; rm -f "$out/root.tar.new"; fail "could not build the root file system from Debian's packages" 'mmdebstrap failed, see above.' "Check that apt's sources are reachable, are those of Debian 12, and have every package in WITH."; }
mv "$out/root.tar.new" "$out/root.tar"
cp "$here/Containerfile" "$here/compose.yaml" "$repository/conda-forge.tsv" "$out/"
printf 'Created root.tar (%d MiB). To build the image, run: podman build -t pgmesh %s\n' $(($(stat -c %s "$out/root.tar") >> 20)) "${out#"$PWD/"}"
