#!/usr/bin/env bash
# Installs GCC 16 from conda-forge, for systems whose own compiler is too old for pgmesh, such as Debian 12 and 13.
#
#   packaging/gcc.sh DIRECTORY [PROCESSOR]     PROCESSOR is x86_64 or aarch64 (default: that of this machine)
#
# To use it, put DIRECTORY/bin first in PATH. It compiles against the system's headers and libraries, and the directory can be
# moved. The compiler for another processor is called PROCESSOR-linux-gnu-gcc, and runs under QEMU's user mode.
set -euo pipefail
case ${1:-} in '' | -*) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2 ;; esac
target=$1 processor=${2:-$(uname -m)}
platform=linux-${processor/x86_64/64}
triplet=$processor-conda-linux-gnu

fail() { # error, detail, hint
    printf 'gcc: ERROR:  %s\nDETAIL:  %s\nHINT:  %s\n' "$@" >&2
    exit 1
}

# The dependencies are named one by one to leave out conda-forge's glibc, which the compiler would prefer to the system's.
download() { # directory
    local said
    said=$(micromamba create --yes --prefix "$1" --override-channels --channel conda-forge --platform "$platform" --no-deps \
        {gcc_impl,libgcc-devel}_"$platform=16" {libgcc,libsanitizer,libstdcxx}=16 {binutils,ld}_impl_"$platform" zstd libzlib 2>&1) ||
        fail 'could not download GCC 16' "$(grep -iwm 1 error <<<"$said")" 'Check that conda-forge is reachable.'

    # This file would make every program look for its libraries in the compiler's directory.
    rm -f "$1/lib/gcc/$triplet"/*/specs
}

write_script() { # file, command in which $here is the directory of that file
    # shellcheck disable=SC2016
    printf '#!/bin/sh\nhere=${0%%/*}\nexec %s "$@"\n' "$2" >"$1"
    chmod 755 "$1"
}

write_commands() { # directory
    local name emulator=qemu-$processor compiler="\"\$here/../conda/bin/$triplet-gcc\" --sysroot=/"
    mkdir "$1/bin"
    if [ "$processor" = "$(uname -m)" ]; then
        for name in cc gcc; do write_script "$1/bin/$name" "$compiler"; done
        return
    fi

    # The option -wrapper reaches every part but the linker, which another part starts.
    mkdir "$1/linker"
    write_script "$1/linker/ld" "$emulator \"\$here/../conda/bin/$triplet-ld\""
    write_script "$1/bin/$processor-linux-gnu-gcc" "$emulator $compiler -wrapper $emulator -B\"\$here/../linker\""
}

[ ! -e "$target/conda/bin/$triplet-gcc" ] || exit 0
[ ! -e "$target" ] || fail "\"$target\" already exists" "It has no compiler for $processor." 'Name another directory.'
command -v micromamba >/dev/null ||
    fail 'could not find micromamba' 'It downloads the compiler from conda-forge.' 'Install micromamba, or get GCC 16 from elsewhere.'

umask 022
mkdir -p "$(dirname "$target")"
new=$(realpath "$(mktemp -d "$target.XXXXXX")")
trap 'rm -rf "$new"' EXIT
echo "gcc: downloading GCC 16 into $target"
download "$new/conda"
write_commands "$new"
chmod 755 "$new"
mv "$new" "$target"
