#!/usr/bin/env bash
# pgmesh for arm64, made and tried on another processor.
#
#   packaging/arm64.sh build [OUT]     the Debian packages                                   (default: build/arm64/deb)
#   packaging/arm64.sh run COMMAND...  a command in the root where that is, e.g. `make unit`: this tree, built into build/arm64/
#   packaging/arm64.sh programs        builds them there, with what starts each of them here, in build/arm64/here/
#   packaging/arm64.sh root            makes the root alone
#
# The compiler and the libraries are in a Debian 12 of their own, below build/arm64/; this machine's packages stay as they are. QEMU's
# user mode runs both the compiler and what it builds. `run` registers QEMU with binfmt_misc in a user namespace of its own,
# which needs Linux 6.7. On an older kernel, one arm64 program cannot start another, and `run` says so.
set -euo pipefail
cd "$(dirname "$0")/.."
. packaging/root.sh

here=build/arm64
root=$here/root
triplet=aarch64-linux-gnu
# The libraries of the group "build" in install-deps.sh.
libraries=(libpq-dev libssl-dev libzmq3-dev libczmq-dev libsodium-dev libmsgpack-dev libjansson-dev libmicrohttpd-dev libgnutls28-dev libcurl4-gnutls-dev)
# The unit tests call ip, openssl and pgbouncer, and look up time zones.
include=make,debhelper,iproute2,openssl,pgbouncer,tzdata,qemu-user,crossbuild-essential-arm64,pkgconf:arm64,check:arm64$(printf ',%s:arm64' "${libraries[@]}")

fail() { # error, detail, hint
    printf 'arm64: ERROR:  %s\nDETAIL:  %s\nHINT:  %s\n' "$@" >&2
    exit 1
}
# Emulated tests are about ten times slower, so their limits are ten times higher.
inside() {
    in_root "$root" CC="$triplet-gcc" AR="$triplet-ar" PKG_CONFIG="$triplet-pkg-config" BUILDDIR=build/arm64 \
        UNIT_EMULATED=1 CK_TIMEOUT_MULTIPLIER=10 UNIT_SECONDS=1800 "$@"
}
# For build and programs: nothing is asked of the kernel.
emulated() { inside EMULATOR=qemu-aarch64 "$@"; }

# An ELF file of 64 bits for that processor.
magic='\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00'
mask='\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff'
registered() { # command...
    local go pid status=0
    go=$(mktemp -u)
    mkfifo "$go"
    exec 3<>"$go"
    rm "$go"
    # shellcheck disable=SC2016
    unshare --user --mount --propagation private bash -c '
        read -r <&3
        mount -t binfmt_misc binfmt_misc /proc/sys/fs/binfmt_misc && printf "%s" "$1" >/proc/sys/fs/binfmt_misc/register || exit 125
        exec "${@:2}" 3>&-' bash ":aarch64:M::$magic:$mask:/usr/bin/qemu-aarch64:OCF" "$@" &
    pid=$!
    until [ "$(readlink "/proc/$pid/ns/user")" != "$(readlink /proc/self/ns/user)" ]; do sleep 0.01; done
    { echo '0 0 4294967295' >"/proc/$pid/uid_map" && echo '0 0 4294967295' >"/proc/$pid/gid_map"; } 2>/dev/null || :
    echo >&3
    exec 3>&-
    wait "$pid" || status=$?
    return "$status"
}

# The loader and the libraries of that processor, and nothing else of the root, for qemu-aarch64 -L.
starters() {
    local program
    rm -rf "$here/here" "$here/prefix"
    mkdir -p "$here/here" "$here/prefix/usr"
    ln -s "$PWD/$root/usr/lib" "$here/prefix/lib"
    ln -s "$PWD/$root/usr/lib" "$here/prefix/usr/lib"
    for program in "$here"/default/pgmesh*; do
        [ -x "$program" ] || continue
        printf '#!/bin/sh\nexec qemu-aarch64 -L %q %q "$@"\n' "$PWD/$here/prefix" "$PWD/$program" >"$here/here/${program##*/}"
        chmod 755 "$here/here/${program##*/}"
    done
}

case ${1:-} in build | run | inside | programs | root) ;; *) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2 ;; esac
[ "$(id -u)" -eq 0 ] || fail 'root privileges are required' 'The compiler is installed into a chroot under build/arm64.' 'Run this command as root.'
make_root "$root" bookworm --architectures=amd64,arm64 --include="$include" ||
    fail 'could not create the arm64 root file system' "$(why_no_root "$root")" "The whole log is in $root.log."
packaging/gcc.sh "$root/opt/gcc-16" aarch64

case $1 in
    run)
        if registered true 2>/dev/null; then
            registered "$0" inside "${@:2}"
        else
            echo 'arm64: this kernel has no per-namespace binfmt_misc: programs that start other programs will fail' >&2
            emulated "${@:2}"
        fi
        ;;
    inside) inside "${@:2}" ;;
    programs)
        emulated make -j"$(getconf _NPROCESSORS_ONLN)" all
        starters
        ;;
    build) emulated PACKAGE_ARCH=arm64 packaging/deb/build.sh "${2:-$here/deb}" ;;
esac
