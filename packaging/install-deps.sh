#!/usr/bin/env bash
# Installs what is missing from Debian's own packages (12 or later), and nothing else.
#
#   packaging/install-deps.sh [build|demo|live|test|package|repo|release|arm64|control|play|ansible|container|pgbackrest|appliance|peers|drivers|bench|fuzz|format|lint|all]      (default: build)
#
# Each group holds the one before it where that makes sense: build < demo < live < test. When every package is
# there already, nothing is asked of apt and no privilege is needed, so it may stand before every target.
# The group "page" is what `make page-test` needs: a browser; no other group holds it.
# PGMESH_SKIP_DEPS=1 turns it off, for systems where the same things come from elsewhere.
set -euo pipefail

# The gcc of Debian 12 and 13 brings binutils, but is too old to build pgmesh. packaging/gcc.sh installs GCC 16.
# A|B: what one release calls A another one calls B. Any that is installed will do; otherwise the first that apt knows.
build=(gcc libc6-dev make pkg-config libpq-dev libssl-dev libzmq3-dev libczmq-dev libsodium-dev 'libmsgpack-dev|libmsgpack-c-dev' libjansson-dev
       libmicrohttpd-dev libgnutls28-dev libcurl4-gnutls-dev)
# Debian 12's PostgreSQL, or that of a later release.
demo=('postgresql-15|postgresql|postgresql-16|postgresql-17|postgresql-18' curl iproute2 iptables jq procps util-linux mount)
# The commit library is built against these headers.
server=('postgresql-server-dev-15|postgresql-server-dev-17|postgresql-server-dev-18|postgresql-server-dev-16')
check=(bindfs 'busybox-static|busybox' ccache check spin prometheus util-linux-extra)
# What applications are routed by; dnsmasq serves host names, and arping announces a virtual address. python3 answers webhooks as PagerDuty does.
routes=(dnsmasq-base pgbouncer haproxy iputils-arping python3 python3-psycopg python3-psycopg-pool openssl)
packagers=("${server[@]}" debhelper fakeroot dpkg-dev file rpm cpio mmdebstrap jq)
packaging=("${packagers[@]}" lintian rpmlint man-db patchelf)
repository=(apt-utils createrepo-c gnupg rpm)
# What runs programs for that processor here; the compiler is in a root of its own (packaging/arm64.sh).
arm64=(mmdebstrap qemu-user)
# What plays the Ansible role, and what also tests it.
control=(ansible jq openssh-client openssl python3-cryptography)
ansible=("${control[@]}" ansible-lint git pgbackrest)
container=(podman crun netavark docker-compose python3-yaml)
# What builds pgBackRest for the images of PostgreSQL 16 and later.
pgbackrest=(debhelper dpkg-dev gcc libbz2-dev liblz4-dev libpq-dev libssh2-1-dev libssl-dev libxml-checker-perl libxml2-dev libyaml-dev
            libyaml-libyaml-perl libzstd-dev meson pkgconf python3 txt2man zlib1g-dev)
# The image, and the machine that boots it.
appliance=(busybox-static grub-common grub-pc-bin grub-efi-amd64-bin xorriso mtools zstd cpio kmod e2fsprogs
           qemu-system-x86 ovmf skopeo)
fuzz=(clang-22 libclang-rt-22-dev)
format=(clang-format-22)
lint=("${format[@]}" "${server[@]}" clang-tidy-22 shellcheck pyflakes3 mypy git)
# What the bench compares with.
peers=(patroni serf python3-psycopg2 etcd-server etcd-client 'postgresql-15-repmgr|postgresql-17-repmgr|postgresql-18-repmgr')
# The ordinary drivers of the benchmark. If node-postgres is missing, the benchmark gets it with npm.
drivers=(default-jdk-headless libpostgresql-jdbc-java libhikaricp-java golang-go golang-github-jackc-pgx-v4-dev 'node-pg|nodejs')

# A terminal in which pgmesh watch is looked at; what many keep their backups with, and how pgBackRest reaches other hosts.
check+=(tmux pgbackrest barman barman-cli openssh-server)
# The tests of restores apply the packaged unit's system call filter.
check+=(systemd libseccomp2)
# A test slows down a shutdown checkpoint with it.
check+=(strace)

# Packages whose installation would start a service of the distribution's own: we want the program, not the service.
services=(patroni serf etcd-server pgbouncer haproxy prometheus podman openssh-server)

fail() { # error, detail, hint
    printf 'install-deps: ERROR:  %s\n' "$1" >&2
    printf 'DETAIL:  %s\n' "$2" >&2
    printf 'HINT:  %s\n' "$3" >&2
    exit 1
}

group=${1:-build}
case $group in
    page)   wanted=("${build[@]}" "${demo[@]}" chromium-headless-shell fonts-dejavu-core) ;;
    build)  wanted=("${build[@]}") ;;
    demo)   wanted=("${build[@]}" "${demo[@]}" pgbouncer python3-psycopg) ;;
    live)   wanted=("${build[@]}" "${demo[@]}" "${server[@]}" "${routes[@]}" pgbackrest) ;;
    test)   wanted=("${build[@]}" "${demo[@]}" "${check[@]}" "${routes[@]}" "${lint[@]}") ;;
    package) wanted=("${build[@]}" "${demo[@]}" "${packaging[@]}") ;;
    repo)   wanted=("${build[@]}" "${demo[@]}" "${packaging[@]}" "${repository[@]}") ;;
    release) wanted=("${build[@]}" "${packagers[@]}" "${repository[@]}" ansible-core git) ;;
    arm64)  wanted=("${build[@]}" "${demo[@]}" "${arm64[@]}") ;;
    control) wanted=("${control[@]}") ;;
    play)   wanted=("${build[@]}" debhelper dpkg-dev "${control[@]}") ;;
    ansible) wanted=("${build[@]}" "${demo[@]}" "${packaging[@]}" "${repository[@]}" "${ansible[@]}") ;;
    container) wanted=("${build[@]}" "${demo[@]}" "${packaging[@]}" "${container[@]}") ;;
    pgbackrest) wanted=("${pgbackrest[@]}") ;;
    appliance) wanted=("${build[@]}" "${demo[@]}" "${appliance[@]}") ;;
    peers)  wanted=("${build[@]}" "${demo[@]}" "${peers[@]}") ;;
    drivers) wanted=(mmdebstrap 'npm|nodejs') ;; # The table of drivers installs them in roots of their own.
    bench)  wanted=("${build[@]}" "${demo[@]}" "${server[@]}" "${peers[@]}" "${routes[@]}" "${drivers[@]}" util-linux-extra) ;;
    fuzz)   wanted=("${build[@]}" "${fuzz[@]}") ;;
    format) wanted=("${format[@]}") ;;
    lint)   wanted=("${lint[@]}") ;;
    all)    wanted=("${build[@]}" "${demo[@]}" "${check[@]}" "${routes[@]}" "${packaging[@]}" "${repository[@]}" "${arm64[@]}" "${ansible[@]}" "${container[@]}" "${pgbackrest[@]}" "${appliance[@]}" "${peers[@]}" "${drivers[@]}" "${fuzz[@]}" "${lint[@]}") ;;
    -h | --help) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//;p}' "$0"; exit 0 ;;
    *) fail "unknown group \"$group\"" "The groups are build, demo, live, test, page, package, repo, release, arm64, control, play, ansible, container, pgbackrest, appliance, peers, drivers, bench, fuzz, format, lint and all." \
            "Try: packaging/install-deps.sh test" ;;
esac

[ "${PGMESH_SKIP_DEPS:-0}" = 1 ] && exit 0

command -v dpkg-query >/dev/null ||
    fail "this is not a Debian system" "dpkg-query was not found; the package names here are those of Debian 12 and later." \
         "Install the equivalents of: ${wanted[*]}; then set PGMESH_SKIP_DEPS=1."

installed() { # package
    [ "$(dpkg-query -W -f='${db:Status-Status}\n' "$1" 2>/dev/null | head -n 1)" = installed ]
}

any_installed() { # A|B|...
    local package
    for package in ${1//|/ }; do
        ! installed "$package" || return 0
    done
    return 1
}

missing=()
for package in "${wanted[@]}"; do
    any_installed "$package" || missing+=("$package")
done
[ ${#missing[@]} -eq 0 ] && exit 0

as_root=()
if [ "$(id -u)" -ne 0 ]; then
    if command -v sudo >/dev/null && { sudo -n true 2>/dev/null || [ -t 0 ]; }; then
        as_root=(sudo)
    else
        fail "packages are missing and cannot be installed without root" "Missing: ${missing[*]}." \
             "Run as root: packaging/install-deps.sh $group"
    fi
fi

log=$(mktemp)
policy=''
trap 'rm -f "$log"; [ -z "$policy" ] || "${as_root[@]}" rm -f "$policy"' EXIT

apt() { # what is being done, apt-get's arguments
    local doing=$1
    shift
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 \
        -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@" >"$log" 2>&1 </dev/null ||
        { tail -n 20 "$log" >&2
          fail "$doing failed" "Missing: ${missing[*]}. See the output of apt-get above." \
               "Check that apt's sources are reachable and hold Debian 12 or later, then try again."; }
}

# The distribution makes and starts a cluster of its own when PostgreSQL is installed. We want none: it would
# take port 5432. Said before the installation and only then, so an existing cluster is never touched; a
# choice the administrator has already written down stands.
no_cluster_of_its_own() {
    local conf=/etc/postgresql-common/createcluster.conf
    if grep -Eqs '^[[:space:]]*create_main_cluster' "$conf"; then
        return
    fi
    "${as_root[@]}" mkdir -p "${conf%/*}"
    echo 'create_main_cluster = false' | "${as_root[@]}" tee -a "$conf" >/dev/null
}

is_service() { printf '%s\n' "${services[@]}" | grep -qxF -- "$1"; } # package

# While apt works, init is told not to start anything (Debian Policy 9.3.3.1), unless the administrator has a policy.
no_services_started() {
    local file=/usr/sbin/policy-rc.d
    [ -z "$policy" ] && [ ! -e "$file" ] || return 0
    policy=$file
    printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" tee "$file" >/dev/null
    "${as_root[@]}" chmod 755 "$file"
}
# Nor at the next start of the machine.
no_services_enabled() { # package...
    local unit
    command -v deb-systemd-helper >/dev/null || return 0
    for unit in $(dpkg-query -L "$@" | sed -n 's,^/\(usr/\)\?lib/systemd/system/\([^@]*\.service\)$,\2,p'); do
        "${as_root[@]}" env DPKG_MAINTSCRIPT_PACKAGE="$1" deb-systemd-helper disable "$unit" >/dev/null 2>&1 || :
    done
}

# The first of A|B|... that apt has; the first of all when it has none, so that apt complains about that one.
offered() { # A|B|...
    local package
    for package in ${1//|/ }; do
        if [ -n "$(apt-cache madison "$package" 2>/dev/null)" ]; then
            echo "$package"
            return
        fi
    done
    echo "${1%%|*}"
}

apt "reading the package lists" update
started=()
for number in "${!missing[@]}"; do
    package=$(offered "${missing[number]}")
    missing[number]=$package
    if [[ $package = postgresql* ]]; then
        no_cluster_of_its_own
    elif is_service "$package"; then
        started+=("$package")
        no_services_started
    fi
done
printf 'install-deps: installing %s\n' "${missing[*]}"
apt "installing packages" install --yes --no-install-recommends "${missing[@]}"
[ ${#started[@]} -eq 0 ] || no_services_enabled "${started[@]}"
