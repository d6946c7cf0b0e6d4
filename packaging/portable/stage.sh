#!/usr/bin/env bash
# Builds the portable programs and installs them in BUILDDIR/portable/root, from which both the .deb and the .rpm
# packages are filled. Prints that directory. The compiler is this system's; glibc is that of sdk.sh.
set -euo pipefail
cd "$(dirname "$0")/../.."
umask 022

mkdir -p "${BUILDDIR:-build}/portable"
out=$(cd "${BUILDDIR:-build}/portable" && pwd)
root=$out/root
system=$out/sdk/system
sysroot=$system/x86_64-conda-linux-gnu/sysroot
debian=/usr/lib/x86_64-linux-gnu
licenses=$root/usr/share/pgmesh/licenses

# Debian's copyright files refer to /usr/share/common-licenses, which other systems lack.
copy_debian_license() { # name, package
    local common
    install -D -m 644 "/usr/share/doc/$2/copyright" "$licenses/$1/copyright"
    sed -n 's,.*/usr/share/common-licenses/\([A-Za-z0-9.-]*[A-Za-z0-9]\).*,\1,p' "$licenses/$1/copyright" | while read -r common; do
        install -m 644 "/usr/share/common-licenses/$common" "$licenses/$1/"
    done
}

# Prints the list of what is bundled.
bundle_libraries() {
    local name file license origin package version
    while read -r name file license origin package; do
        if [ "$origin" = Debian ]; then
            install -D -m 644 "$debian/$file" "$root/usr/lib/pgmesh/$file"
            copy_debian_license "$name" "$package"
            version=$(dpkg-query -W -f '${Version}' "$package:amd64")
        else
            install -D -m 644 "$system/lib/$file" "$root/usr/lib/pgmesh/$file"
            install -D -m 644 -t "$licenses/$name" "$system/conda-meta/$package.licenses"/*
            version=$(jq -r '"\(.version)-\(.build)"' "$system/conda-meta/$package"-[0-9]*.json)
        fi
        [[ $license != LGPL-3* ]] || install -m 644 /usr/share/common-licenses/GPL-3 "$licenses/$name/" # it amends the GPL
        ln -s "$root/usr/lib/pgmesh/$file" "$out/lib/${file%.*}"
        echo "$name $version $license $origin"
    done < <(grep -v '^#' packaging/portable/bundled)
    # The programs contain inline functions from its headers.
    package=$(dpkg-query -S /usr/include/msgpack.h | cut -d : -f 1)
    copy_debian_license msgpack-c "$package"
    echo "msgpack-c $(dpkg-query -W -f '${Version}' "$package:amd64") BSL-1.0 Debian"
}

# The compiler sees only these headers and libraries of this system, so nothing else can slip in.
describe_libraries() {
    local name
    ln -s /usr/include/{czmq*.h,jansson*.h,microhttpd.h,msgpack,msgpack.h,sodium,sodium.h} "$out/include/"
    dpkg-query -L libczmq-dev | grep '^/usr/include/z.*\.h$' | xargs ln -s -t "$out/include"
    ln -s "$system"/include/{curl,gnutls,gssapi,openssl,libpq-*.h,pg_config_ext.h,postgres_ext.h,zmq.h} "$out/include/"
    echo '#include <locale.h>' >"$out/include/xlocale.h" # conda-forge configures PostgreSQL for an older glibc
    ln -s "$system"/lib/lib{crypto,curl,gnutls,pq}.so "$out/lib/"
    for name in libzmq libczmq libsodium libpq libcrypto jansson libmicrohttpd gnutls libcurl; do
        printf 'Name: %s\nDescription:\nVersion: 0\nLibs: -l%s\n' "$name" "${name#lib}" >"$out/lib/$name.pc"
    done
    printf 'Name: msgpack\nDescription:\nVersion: 0\n' >"$out/lib/msgpack.pc"
}

# The programs print their own manual pages. They do so under the old loader, which resolves every symbol at the start.
# Without the tests, make reads the Makefile much faster.
run_make() { # arguments of make...
    env -i PATH="$PATH" HOME="${HOME:-/}" "${ccache[@]}" LC_ALL=C.UTF-8 PKG_CONFIG_LIBDIR="$out/lib" \
        make -j"$(nproc)" BUILDDIR="${BUILDDIR:-build}/portable" DESTDIR="$root" UNIT_SRC= FUZZ_SRC= \
        CC=gcc CFLAGS="-O2 -g -fcf-protection --sysroot=$sysroot -ffile-prefix-map=$PWD=. -ffile-prefix-map=$out=build/portable" \
        CPPFLAGS="-isystem $out/include" \
        EMULATOR="$sysroot/lib64/ld-linux-x86-64.so.2 --library-path $sysroot/lib64:$root/usr/lib/pgmesh:$system/lib:$debian" \
        "$@" >>"$out/build.log" 2>&1 || { tail -n 20 "$out/build.log" >&2; exit 1; }
}

packaging/portable/sdk.sh "$out/sdk"
rm -rf "$root" "${out:?}"/{include,lib,build.log}
mkdir -p "$licenses" "$out"/{include,lib}
bundle_libraries >"$licenses/BUNDLED"
describe_libraries
# With a base directory, ccache takes the paths of the SDK as relative ones, and clones can share their objects.
mapfile -t ccache < <(CCACHE_BASEDIR=$PWD env | grep '^CCACHE_')

# Debian's gcc searches this system's libraries even under --sysroot, unless -B and -L come first.
link="-B$sysroot/usr/lib64 -L$out/lib -L$sysroot/usr/lib64"
run_make install LDFLAGS="$link -Wl,--allow-shlib-undefined,--enable-new-dtags,-rpath,/usr/lib/pgmesh" PREFIX=/usr \
    UNITDIR=/usr/lib/systemd/system SYSUSERSDIR=/usr/lib/sysusers.d TMPFILESDIR=/usr/lib/tmpfiles.d
for server in "$out"/sdk/pg*; do
    run_make install-library LDFLAGS="$link" PG_CONFIG="$server/bin/pg_config" PKGLIBDIR="/usr/pgsql-${server##*/pg}/lib"
done
echo "$root"
