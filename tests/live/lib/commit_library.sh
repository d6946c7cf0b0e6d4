# shellcheck shell=bash disable=SC2154
# commit_library.sh: gives a test the commit library without installing it on this machine. To be sourced after lib.sh.
#
#     use_commit_library      after live_begin: PG_BIN becomes a private PostgreSQL that has the library
#
# "pgmesh init" turns hold_commits on, so nothing else is needed.

# PostgreSQL finds $libdir beside its own program, so that one is copied and everything else is linked. conda-forge's
# builds have the path in the program instead, followed by room for a longer one.
copy_postgresql() { # directory of programs, new directory
    local from entry
    from=$(realpath "$1/..")
    mkdir -p "$2/bin" "$2/lib"
    for entry in "$from"/*; do [ -e "$2/${entry##*/}" ] || ln -s "$entry" "$2/"; done
    ln -s "$from"/bin/* "$2/bin/"
    ln -s "$from"/lib/* "$2/lib/"
    rm -f "$2/bin/postgres" "$2/lib/pgmesh_commit.so"
    python3 - "$from/bin/postgres" "$from/lib" "$2/lib" >"$2/bin/postgres" <<'PYTHON'
import sys
old, new = (path.encode().ljust(200, b"\0") for path in sys.argv[2:])
sys.stdout.buffer.write(open(sys.argv[1], "rb").read().replace(old, new))
PYTHON
    chmod 755 "$2/bin/postgres"
}

# conda-forge's headers name xlocale.h, which glibc no longer has.
install_commit_library() { # directory of the original programs, the copy
    mkdir -p "$work/include"
    : >"$work/include/xlocale.h"
    env -u MAKEFLAGS -u SAN make -s -C "$LIVE_ROOT" install-library BUILDDIR="$work/build" PG_CONFIG="$1/pg_config" \
        PKGLIBDIR="$2/lib" CPPFLAGS="-idirafter $work/include" >>"$work/log/library.txt" 2>&1
}

use_commit_library() {
    local copy
    copy=$work/private/$(major_of "$PG_BIN")
    copy_postgresql "$PG_BIN" "$copy"
    must 'the commit library builds' install_commit_library "$PG_BIN" "$copy"
    PG_BIN=$copy/bin
}

has_commit_library() { [[ $(sql "$1" 'SHOW shared_preload_libraries') == *pgmesh_commit* ]]; } # server
