#!/usr/bin/env bash
# Unpacks the server headers of each supported PostgreSQL that apt offers: packaging/deb/headers.sh DIRECTORY
#
# Installing their packages would also install clang and LLVM, which the commit library does not need. Each version gets a
# DIRECTORY/MAJOR/bin/pg_config that answers the Makefile's questions.
set -euo pipefail
mkdir -p "$1"
cd "$1"

for major in 15 16 17 18; do
    package=postgresql-server-dev-$major
    headers=/usr/include/postgresql/$major/server
    if [ ! -e "$headers/postgres.h" ]; then
        [ -n "$(apt-cache madison "$package" 2>/dev/null)" ] || continue
        if ! apt-get -qq -o APT::Sandbox::User="$(id -un)" download "$package"; then
            printf 'headers: ERROR:  could not download %s\nHINT:  Run "apt-get update", and try again.\n' "$package" >&2
            exit 1
        fi
        dpkg-deb --extract "$package"_*.deb "$major"
        headers=$PWD/$major$headers
    fi

    mkdir -p "$major/bin"
    cat >"$major/bin/pg_config" <<END
#!/bin/sh
case \$1 in
    --version) echo 'PostgreSQL $major' ;;
    --includedir) echo /usr/include/postgresql ;;
    --includedir-server) echo '$headers' ;;
    --pkglibdir) echo /usr/lib/postgresql/$major/lib ;;
esac
END
    chmod +x "$major/bin/pg_config"
done
