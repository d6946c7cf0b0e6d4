#!/usr/bin/env bash
# Checks the structure of the source tree:
#
#   - A file includes and calls only its own directory and the layers that the list below allows it.
#   - The pure layers need nothing from the linker that allocates, reads a clock or does I/O.
#   - No files call each other in a cycle.
#   - A source or script of more than 600 lines gets a warning, because it may have a second job.
#   - The readers of the status name keys and state words through json_fields.h, and some program writes each key.
#   - No source calls a function that the msgpack or Jansson of EL 9 or Ubuntu 22.04 lacks.
#   - Directories are read through listing.h, which tells an error from the end.
#   - No C string holds a shell script, which shellcheck could not read and which could remove what is in use.
#
#   tests/layers.sh               checks this tree, and builds the objects that it needs first
#   tests/layers.sh --root DIR    checks another tree, with the objects that it has
#   tests/layers.sh --self-test   plants violations in a small tree and demands that each is reported
#
# Both includes and objects are checked, because a declaration can get around an include rule but not around the linker.
set -euo pipefail

objects=${BUILDDIR:-build}/default/obj
lines_max=600
status=0

# The directories from the lowest layer to the highest, each after its group. A directory may use earlier ones of its own
# group, and those of the groups that `uses` lists for it. The groups keep the programs from using each other.
layers='
pure    policy mesh/wire mesh/core/state mesh/core/trouble mesh/core/consensus mesh/core/primary mesh/core/commands mesh/core mesh/hosts
io      mesh/io/util mesh/io/config mesh/io/crypto mesh/io/system mesh/io/cluster mesh/io/backup mesh/io/join mesh/io/storage
io      mesh/io/transport mesh/io/wal_log mesh/io/lists mesh/io/client mesh/io/status mesh/io/member
cli     mesh/cli/common mesh/cli/pgconf mesh/cli/status mesh/cli/history mesh/cli/spec mesh/cli/kubernetes mesh/cli/join
cli     mesh/cli/init mesh/cli/operate mesh/cli/upgrade mesh/cli/members mesh/cli/doctor mesh/cli
http    mesh/http/model mesh/http/api mesh/http
fence   node/fence node/guard
port    node/port
preload node/preload
routing node/connect node/routing
plan    node/pg/plan
agent   node/pg/state node/pg/server node/pg/datadir node/pg/wal node/pg/archive node/pg/settings node/pg/clone
agent   node/pg/replication node/pg/upgrade node/pg/restore node/pg/bootstrap node/pg/failover node/pg/health
agent   node/pg/warm node/pg/follow node/pg node
hosts   node/hosts/common node/hosts/client node/hosts/relay node/hosts
witness witness'
uses='
io      pure
cli     pure io
http    pure io
fence   pure io
routing pure io port
plan    pure
agent   pure plan io fence routing preload
hosts   pure io routing
witness pure io'

# What the core may want from libc: memory and strings, text into a given buffer, and a failed assertion.
# Also the names gcc puts in their place with _FORTIFY_SOURCE and the stack protector. None of them allocates,
# reads a clock, draws a number or speaks to the world; who adds one here has checked that.
pure='_GLOBAL_OFFSET_TABLE_ __assert_fail __stack_chk_fail __chk_fail
memcpy memmove memset memcmp memchr memrchr memmem mempcpy
strlen strnlen strcmp strncmp strchr strchrnul strrchr strstr strspn strcspn strcpy strncpy strcat strncat stpcpy stpncpy
snprintf vsnprintf __snprintf_chk __vsnprintf_chk
__memcpy_chk __memmove_chk __memset_chk __mempcpy_chk __strcpy_chk __strncpy_chk __strcat_chk __strncat_chk
__stpcpy_chk __stpncpy_chk abort ntohl ntohs'

# The beginning of the awk programs below.
# shellcheck disable=SC2016
rules='
function directory(path) { sub(/\/[^\/]*$/, "", path); return path }
function is_pure(here) { return group[here] == "pure" || group[here] == "plan" }
function may_use(here, there) {
    return (here in rank) && (there in rank) && rank[there] <= rank[here] &&
           (group[here] == group[there] || (group[here], group[there]) in usable)
}
BEGIN {
    for (i = split(ENVIRON["layers"], line, "\n"); i > 0; i--)
        for (k = split(line[i], word, " "); k > 1; k--) { rank[word[k]] = i * 100 + k; group[word[k]] = word[1] }
    for (i = split(ENVIRON["uses"], line, "\n"); i > 0; i--)
        for (k = split(line[i], word, " "); k > 1; k--) usable[word[1], word[k]] = 1
}'
export layers uses pure

list_sources() { find policy mesh node witness -name "$1" | sort; } # pattern
# The commit library is linked with PostgreSQL, and with nothing of ours.
list_linked_sources() { list_sources '*.c' | grep -v '^node/preload/'; }

report() { # what was checked, violations
    if [ -z "$2" ]; then
        echo "ok $1"
    else
        printf '%s\nnot ok %s\n' "$2" "$1"
        status=1
    fi
}

warn_of_sizes() {
    find policy mesh node witness tests \( -name '*.[ch]' -o -name '*.sh' \) -exec grep -cH '' {} + |
        awk -F: -v most="$lines_max" '$2 > most { print "# warning: " $1 " has " $2 " lines; split it if it has a second job" }'
}

check_includes() {
    # shellcheck disable=SC2016
    list_sources '*.[ch]' | xargs awk "$rules"'
    function wrong(why) { printf "%s:%d: %s\n    %s\n", FILENAME, FNR, why, $0 }
    BEGIN { plain = " stdint.h stdbool.h stddef.h string.h assert.h limits.h inttypes.h stdarg.h " }
    FNR == 1 { here = directory(FILENAME); if (!(here in rank)) { wrong(here " is not in the list of layers"); nextfile } }
    /^[ \t]*(#|%:|\?\?=)[ \t]*(include|include_next|import)([^a-z_]|$)/ {
        if (match($0, /"[^"]*"/)) {
            name = substr($0, RSTART + 1, RLENGTH - 2)
            if (!may_use(here, directory(name)))
                wrong(here " may not include from " directory(name) "; paths are written from the root")
        } else if (match($0, /<[^>]*>/)) {
            name = substr($0, RSTART + 1, RLENGTH - 2)
            sodium  = (name ~ /^sodium(\.h$|\/)/)
            msgpack = (name ~ /^msgpack(\.h$|\/)/)
            libpq   = (name ~ /^(postgresql\/.*|libpq-.*|libpq\/.*|pg_config.*|postgres_ext\.h)$/)
            if (libpq && FILENAME !~ /^node\/(.*\/)?pg_[^\/]*$/)
                wrong("only the files pg_* under node may use libpq")
            else if (name ~ /^openssl\// && FILENAME !~ /^node\/connect\/pg_(tls_cert|scram)\.c$/)
                wrong("only node/connect/pg_tls_cert.c may use OpenSSL")
            else if (name ~ /^(microhttpd|gnutls\/.*|curl\/.*)\.h$/ && group[here] != "http")
                wrong("only mesh/http may use an HTTP library")
            else if (sodium && FILENAME !~ /^mesh\/wire\/sign\.[ch]$/ && group[here] != "io")
                wrong("only mesh/wire/sign.c and mesh/io may use libsodium")
            else if (msgpack && FILENAME !~ /^mesh\/wire\/wire(_[a-z]+)?\.[ch]$/ && group[here] != "io")
                wrong("only mesh/wire/wire*.c and mesh/io may use msgpack")
            # Sources need stdio.h for snprintf. The linker check catches the rest of what it declares.
            else if (is_pure(here) && !sodium && !msgpack && index(plain, " " name " ") == 0 &&
                     !(FILENAME ~ /\.c$/ && name == "stdio.h"))
                wrong("a pure layer may not include <" name ">")
        } else
            wrong("an include must be written out, not computed")
    }'
}

# A call may span lines, so each file is searched as a whole. (?1) is one argument.
check_fields() {
    local argument='((?:[^(),"]|"[^"]*"|\((?:(?1)|,)*\))+)' list=mesh/io/system/json_fields.h
    local read='json_(?:text|number|flag|hex|object_get)\(' word
    local keys='(?:state|kind|what|how|role|goal|postgres|verdict|durability|rule|tls|commit_library|contact|pooler)'
    word="FIELD_IS\([^,]*, $keys,|strcmp\((?:FIELD_TEXT\([^,]*, $keys\)|state|[^,]*[.>]${keys}_text),"
    list_sources '*.c' | grep -E '^mesh/(io/(client|status)|cli|http)/' |
        { xargs -r grep -HPzo "(?:$read$argument,|$word)\s*\"[^\"]*\"" || :; } | tr '\n\0' ' \n' | sed "s|\$| is a literal; see $list|"
    [ -f "$list" ] || return 0
    comm -23 <(sed -n '/^struct json_keys/,/^}/p' "$list" | sed '1d; s/field_[a-z]*//' | grep -oE '\w+' | sort -u) \
        <({ list_sources '*.[ch]' | xargs grep -ohE "[\"']\w+[\"']|X\(\w+|AS \w+"; grep -sohE 'KEY\(\w+|FIELD_SET\([^,]*, \w+' mesh/io/{status,member}/*.c; } |
            sed -E "s/.*[( ]//; s/[\"']//g" | sort -u) | sed "s|.*|$list: nothing writes the key &|"
}

# The portable packages bring newer libraries, so no build here would notice these calls.
check_library_versions() {
    local newer='msgpack_pack_\w+_with_body|json_object_(getn|setn\w*|deln|iter_key_len|keylen_foreach\w*)'
    list_sources '*.[ch]' | { xargs -r grep -HnoE "\b($newer)\b" || :; } | sed 's/$/ is too new for EL 9 or Ubuntu 22.04/'
}

# The fence reads only /proc, and the guard cannot link listing.c. The other two delete nothing for what they miss.
check_listings() {
    local allowed='mesh/io/util/listing\.[ch]|node/fence/fence(_shutdown)?\.c|mesh/cli/spec/make\.c|mesh/io/join/invites\.c'
    list_sources '*.[ch]' | grep -vxE "$allowed" | { xargs -r grep -HnoE '\b(readdir|getdents)(64)?(_r)?\b' || :; } |
        sed 's|$| can take an error for the end; use mesh/io/util/listing.h|'
}

# A single command with a redirection is no script. The command-line tool prints shell code for the user to run.
check_scripts() {
    local control='\b(for|while|until|if) [^;]*; *(do|then)\b(?! not)|(^|")\s*(done|fi|esac)\\n'
    local change='(^|["&|;{(])\s*(rm|rmdir|mv|cp|ln|mkdir) +(-|\\"\$|\$|")'
    list_sources '*.[ch]' | grep -v '^mesh/cli/' | { xargs -r grep -HnP "^(?!\s*/?\*)(?=.*\")(?=.*($control|$change))" || :; } |
        sed 's|$| is a shell script; write it in C, or embed a .sh file|'
}

# Prints "uses A B NAME" where A may call NAME in B, and a line that begins with "wrong" for each violation.
list_references() {
    # shellcheck disable=SC2016
    list_linked_sources | sed "s|^|$objects/|; s|c\$|o|" | xargs nm -A -g | awk -v objects="$objects/" "$rules"'
    BEGIN { n = split(ENVIRON["pure"], word, /[ \n]+/); for (i = 1; i <= n; i++) allowed[word[i]] = 1 }
    { file = substr($1, length(objects) + 1); sub(/\.o:[0-9a-f]*$/, ".c", file) }
    $(NF - 1) ~ /^[Uwv]$/ { wants[++wanted] = file " " $NF; next }
    { defined[$NF] = defined[$NF] " " file }
    END {
        for (i = 1; i <= wanted; i++) {
            split(wants[i], want, " ")
            file = want[1]; name = want[2]; found = 0
            # Two programs may each define a function of the same name.
            n = split(defined[name], owner, " ")
            for (k = 1; k <= n; k++)
                if (may_use(directory(file), directory(owner[k]))) { print "uses", file, owner[k], name; found = 1 }
            if (n > 0 && !found)
                print "wrong", file, "may not call", name, "in" defined[name]
            else if (n == 0 && is_pure(directory(file)) && !(name in allowed) &&
                     !(file == "mesh/wire/sign.c" && name ~ /^(crypto|sodium)_/) &&
                     !(file ~ /^mesh\/wire\/wire(_[a-z]+)?\.c$/ && name ~ /^msgpack_/))
                print "wrong", file, "may not call", name, "because it is pure"
        }
    }'
}

find_cycles() { # references
    awk '$1 == "uses" { print $2, $3 }' <<<"$1" | { tsort 2>&1 >/dev/null || :; } | sed -n 's/^tsort: \([^ ]*\)$/\1 is in a cycle/p'
}

find_unbuilt() {
    local source
    for source in $(list_linked_sources); do
        [ -e "$objects/${source%.c}.o" ] && [ ! "$source" -nt "$objects/${source%.c}.o" ] || echo "$source"
    done
}

check_tree() {
    local references built=false jobs=()
    warn_of_sizes
    report 'includes point down' "$(check_includes)"
    report 'the compiler checks the keys and words of the status' "$(check_fields)"
    report 'the libraries of EL 9 and Ubuntu 22.04 suffice' "$(check_library_versions)"
    report 'directories are read through listing.h' "$(check_listings)"
    report 'no C string holds a shell script' "$(check_scripts)"
    [ ! -d "$objects" ] || built=true
    [ -n "${MAKEFLAGS:-}" ] || jobs=(-j"$(nproc)")
    if [ -e Makefile ] && [ -n "$(find_unbuilt)" ]; then
        find_unbuilt | sed "s|^|$objects/|; s|c\$|o|" | xargs "${MAKE:-make}" "${jobs[@]}" --no-print-directory -s SAN= || :
    fi
    if [ -n "$(find_unbuilt)" ] && "$built"; then
        report 'the sources are built' "$(find_unbuilt)"
    elif [ -n "$(find_unbuilt)" ]; then
        echo 'ok calls point down # SKIP the sources cannot be built here'
    else
        references=$(list_references)
        report 'calls point down, and the pure layers are pure' "$(sed -n 's/^wrong //p' <<<"$references")"
        report 'no files call each other in a cycle' "$(find_cycles "$references")"
    fi
}

# ---- self-test ----------------------------------------------------------------------------------------------

plant() { # file, text
    mkdir -p "$copy/${1%/*}"
    printf '%s\n' "$2" >"$copy/$1"
}

plant_object() { # file, text
    plant "$1" "$2"
    mkdir -p "$copy/$objects/${1%/*}"
    ${CC:-cc} -O0 -fno-builtin -w -c -o "$copy/$objects/${1%.c}.o" "$copy/$1"
}

# A violation must be named and must fail the check. The silent rows keep the check from passing by refusing everything.
expect_outcome() { # reported, warned or silent; how a report begins, name of the row
    local said outcome=silent
    said=$("$self" --root "$copy" 2>&1) || outcome=failed
    [ "$outcome" = silent ] || [[ $said != *"$2"* ]] || outcome=reported
    [ "$outcome" != silent ] || [[ $said != *'# warning: '* ]] || outcome=warned
    report "$1: $3" "$([ "$outcome" = "$1" ] || echo "$said")"
}

self_test() {
    local expected file text
    copy=$(mktemp -d)
    trap 'rm -rf "$copy"' EXIT
    export BUILDDIR=build
    objects=build/default/obj
    mkdir "$copy"/{policy,mesh,node,witness,tests}
    plant policy/base.c ''
    while IFS='|' read -r expected file text; do
        plant "$file" "$text"
        expect_outcome "$expected" "$file:1:" "$file: $text"
        rm "$copy/$file"
    done <<'ROWS'
reported|policy/planted.c|#include <time.h>
reported|policy/planted.h|#include <stdio.h>
reported|policy/planted.h|  #  include <stdlib.h>
reported|policy/planted.c|#include "mesh/core/core.h"
reported|policy/planted.c|#include "planted.h"
reported|policy/planted.c|#include PLANTED_H
reported|policy/planted.c|#include "policy/../mesh/core/core.h"
reported|mesh/planted.c|#include <stdint.h>
reported|mesh/core/planted.c|#include <unistd.h>
reported|mesh/core/planted.h|#include <sodium.h>
reported|mesh/core/planted.c|#include <msgpack.h>
reported|mesh/core/planted.c|#include "mesh/io/storage/store.h"
reported|mesh/core/planted.c|#include "node/guard/guard.h"
reported|mesh/core/planted.c|#include "mesh/hosts/follow.h"
reported|mesh/core/state/planted.c|#include "mesh/core/consensus/acceptor.h"
reported|mesh/hosts/planted.c|#include <time.h>
reported|mesh/hosts/planted.c|#include "mesh/io/storage/store.h"
reported|mesh/io/util/planted.c|#include "node/guard/guard.h"
reported|mesh/io/util/planted.c|#include "mesh/io/config/config.h"
reported|mesh/io/util/planted.c|#include <libpq-fe.h>
reported|mesh/io/util/planted.c|#include <gnutls/gnutls.h>
reported|node/pg/plan/planted.c|#include <unistd.h>
reported|node/pg/plan/planted.c|#include "mesh/io/util/file.h"
reported|node/planted.c|#include <libpq-fe.h>
reported|node/planted.c|#include <postgresql/libpq-fe.h>
reported|node/pg/pg_planted.c|#include <openssl/x509v3.h>
reported|node/planted.c|#include "witness/planted.h"
reported|node/planted.c|#include "mesh/cli/planted.h"
reported|node/planted.c|#include <microhttpd.h>
reported|node/planted.c|#include "tests/sim/planted.h"
reported|node/hosts/planted.c|#include "node/pg/hand.h"
reported|witness/planted.c|#include "node/planted.h"
reported|witness/planted.c|#include <libpq-fe.h>
reported|mesh/cli/planted.c|#include "witness/planted.h"
reported|mesh/cli/planted.c|#include <msgpack.h>
reported|mesh/cli/planted.c|#include "mesh/http/planted.h"
reported|mesh/http/planted.c|#include "mesh/cli/planted.h"
reported|mesh/http/planted.c|#include <sodium.h>
reported|mesh/wire/planted.c|msgpack_pack_str_with_body(packer, text, n);
reported|mesh/cli/planted.c|json_object_getn(object, key, n);
reported|mesh/cli/planted.h|json_object_setn_new(object, key, n, value);
reported|node/planted.c|while ((entry = readdir(dir)))
reported|node/planted.c|    "for file in *; do\n"
reported|node/planted.c|script = "cd \"$1\" && rm -rf base";
reported|node/planted.c|script = "mv $1 $2";
silent|node/planted.c|script = "exec \"$@\" 2>\"$0\"";
silent|node/planted.c|while ((name = listing_next(&entries)))
silent|mesh/wire/planted.c|msgpack_pack_str_body(packer, text, n);
silent|mesh/cli/planted.c|json_object_set_new(object, key, value);
silent|policy/planted.c|#include <stdint.h>
silent|policy/planted.c|#include <stdio.h>
silent|mesh/core/planted.c|#include "policy/record.h"
silent|mesh/hosts/planted.c|#include "mesh/wire/wire_hosts.h"
silent|node/hosts/planted.c|#include "mesh/hosts/follow.h"
silent|node/hosts/planted.c|#include "node/routing/route_file.h"
silent|mesh/io/util/planted.c|#include <sys/socket.h>
silent|mesh/io/crypto/planted.c|#include <sodium.h>
silent|node/pg/pg_planted.c|#include <libpq-fe.h>
silent|node/planted.c|#include "mesh/io/storage/store.h"
silent|witness/planted.c|#include "mesh/core/core.h"
silent|mesh/cli/planted.c|#include "mesh/cli/common/output.h"
silent|mesh/http/planted.c|#include <microhttpd.h>
silent|mesh/http/planted.c|#include "mesh/io/client/view.h"
ROWS

    while IFS='|' read -r expected text; do
        plant mesh/cli/planted.c "$(printf '%b' "$text")"
        expect_outcome "$expected" 'is a literal' "$text"
    done <<'ROWS'
reported|json_text(json_array_get(list, i),\n "name")
reported|FIELD_IS(row, kind, "failover")
reported|strcmp(FIELD_TEXT(row, kind), "failover")
reported|strcmp(m->state_text, "up")
silent|printf(json_text(row, key), "name")
ROWS
    rm "$copy/mesh/cli/planted.c"
    plant mesh/io/system/json_fields.h $'struct json_keys {\n    field_text primry;\n};'
    expect_outcome reported 'nothing writes the key primry' 'a key without a writer'
    rm "$copy/mesh/io/system/json_fields.h"

    plant_object policy/base.c 'int low(void) { return 1; }'
    plant_object node/pg/hand.c 'int high(void) { return 1; }'
    while IFS='|' read -r expected file text; do
        plant_object "$file" "$text"
        expect_outcome "$expected" "$file may not call" "$file: $text"
        rm "$copy/$file"
    done <<'ROWS'
reported|policy/planted.c|void *malloc(unsigned long); void *f(void) { return malloc(1); }
reported|mesh/core/planted.c|void free(void *); void f(void *p) { free(p); }
reported|mesh/hosts/planted.c|void *malloc(unsigned long); void *f(void) { return malloc(1); }
reported|mesh/core/planted.c|long time(long *); long f(void) { return time(0); }
reported|mesh/core/planted.c|int clock_gettime(int, void *); int f(void *p) { return clock_gettime(7, p); }
reported|policy/planted.c|int rand(void); int f(void) { return rand(); }
reported|policy/planted.c|int printf(const char *, ...); int f(void) { return printf("%d", 1); }
reported|mesh/core/planted.c|long read(int, void *, unsigned long); long f(void *p) { return read(0, p, 1); }
reported|mesh/core/planted.c|char *getenv(const char *); char *f(void) { return getenv("X"); }
reported|mesh/core/planted.c|__attribute__((weak)) int rand(void); int f(void) { return rand ? rand() : 0; }
reported|mesh/core/planted.c|int crypto_sign_detached(void); int f(void) { return crypto_sign_detached(); }
reported|mesh/wire/sign.c|void randombytes_buf(void *, unsigned long); void f(void *p) { randombytes_buf(p, 8); }
reported|node/pg/plan/planted.c|long time(long *); long f(void) { return time(0); }
reported|node/pg/state/planted.c|int high(void); int f(void) { return high(); }
reported|node/hosts/planted.c|int high(void); int f(void) { return high(); }
silent|node/planted.c|int high(void), low(void); int f(void) { return high() + low(); }
silent|mesh/wire/sign.c|int crypto_sign_detached(void); int f(void) { return crypto_sign_detached(); }
silent|policy/planted.c|int snprintf(char *, unsigned long, const char *, ...); int f(char *p) { return snprintf(p, 9, "%d", 1); }
silent|policy/planted.c|void *memcpy(void *, const void *, unsigned long); void f(void *p, void *q, long n) { memcpy(p, q, n); }
ROWS

    plant tests/long.sh "$(seq "$lines_max")"
    expect_outcome silent '' "$lines_max lines in a file"
    echo >>"$copy/tests/long.sh"
    expect_outcome warned 'tests/long.sh has' 'one line too many'
    rm "$copy/tests/long.sh"

    plant_object mesh/cli/a.c 'int b(void); int a(void) { return b(); }'
    plant_object mesh/cli/b.c 'int c(void); int b(void) { return c(); }'
    plant_object mesh/cli/c.c 'int c(void) { return 1; }'
    expect_outcome silent '' 'three files that call downward'
    plant_object mesh/cli/c.c 'int a(void); int c(void) { return a(); }'
    expect_outcome reported 'mesh/cli/c.c is in a cycle' 'the last of them calls the first'
    touch -d '1 hour ago' "$copy/$objects/mesh/cli/c.o"
    expect_outcome reported 'not ok the sources are built' 'an object that is older than its source'
}

self=$(cd "$(dirname "$0")" && pwd)/$(basename "$0")
case ${1:-} in
    '') cd "${self%/*}/.."; check_tree ;;
    --root) cd "$2"; check_tree ;;
    --self-test) self_test ;;
    *) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2 ;;
esac
exit "$status"
