#!/usr/bin/env bash
# Downloads from conda-forge what the portable programs are built against: packaging/portable/sdk.sh DIRECTORY
#
#   DIRECTORY/system   glibc 2.34 as Red Hat built it, and old versions of the libraries that hosts provide
#   DIRECTORY/pgN      the server headers of PostgreSQL N, for the commit library
#
# Every package that influences the programs is named with its exact build. Nothing is downloaded twice.
set -euo pipefail
sdk=${1:?usage: packaging/portable/sdk.sh DIRECTORY}

fail() { # error, detail, hint
    printf 'portable: ERROR:  %s\nDETAIL:  %s\nHINT:  %s\n' "$@" >&2
    exit 1
}

download() { # name, arguments of micromamba...
    local prefix=$sdk/$1 said
    shift
    [ "$(cat "$prefix/complete" 2>/dev/null)" != "$prefix $*" ] || return 0
    command -v micromamba >/dev/null || fail 'could not find micromamba' \
        'The portable packages are built against glibc 2.34 from conda-forge.' 'Install micromamba, or build the packages for Debian with "make deb".'
    rm -rf "$prefix"
    said=$(micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge "$@" 2>&1) ||
        fail "could not download $*" "$(grep -iwm 1 error <<<"$said")" 'Check that conda-forge is reachable.'
    # The licenses stay in micromamba's cache, which may be cleaned at any time.
    jq -r '"\(.name) \(.extracted_package_dir)"' "$prefix"/conda-meta/*.json | while read -r name unpacked; do
        [ ! -d "$unpacked/info/licenses" ] || cp -R "$unpacked/info/licenses" "$prefix/conda-meta/$name.licenses"
    done
    echo "$prefix $*" >"$prefix/complete"
}

[ "$(uname -m)" = x86_64 ] || fail "cannot build portable packages on $(uname -m)" 'They exist only for amd64.' 'Use "make deb".'
mkdir -p "$sdk"
sdk=$(cd "$sdk" && pwd)
download system sysroot_linux-64=2.34=h087de78_3 kernel-headers_linux-64=5.14.0=he073ed8_3 libpq=13.8=he2d8382_0 \
    openssl=3.0.5=h166bdaf_2 libcurl=7.79.1=h494985f_1 gnutls=3.7.6=hbf5b4be_4 zeromq=4.3.4=h9c3ff4c_1 krb5=1.19.3=h08a2579_0
for server in 15.18=hc8e36fb_0 16.14=hc8e36fb_0 17.10=he06dc6e_0 18.6=hcb5e64f_3; do
    download "pg${server%%.*}" --no-deps "postgresql=$server" "libpq=${server%=*}"
done
