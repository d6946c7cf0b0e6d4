#!/usr/bin/env bash
# Reads what is newer than the released version: clang-format and clang-tidy its C sources, shellcheck its scripts, and
# pyflakes its Python. Python outside tests/ must also pass mypy --strict.
#
#   tests/static/lint.sh [FILE...]      all new files of this tree, or those named
#   tests/static/lint.sh --changed      those that differ from the upstream branch, or without one from the last commit
#   tests/static/lint.sh --self-test    plants faults in a small repository and demands that each is reported
#
# tests/lint-exempt.txt lists the files that existed in the first release (42651bc), under their present paths. They are left
# as they are. Update the list when you move or delete one of them, and never add a file to it.
# LINT_DEEP=1 takes five times as long. clang-tidy's analyzer then follows each function for 225,000 steps instead of 15,000,
# and shellcheck reads lib.sh again with every script of tests/live, which lets it find variables that are never set.
# LINT_CFLAGS: where the libraries' headers are, as `make lint` knows it. LINT_CACHE: a folder that notes what was found clean.
set -euo pipefail

exempt=tests/lint-exempt.txt
jobs=$(getconf _NPROCESSORS_ONLN)
failed=0

# Names ended by a zero byte, on stdin and stdout: those that are scripts of sh or bash, by name or by first line.
pick_scripts() {
    local file first
    while IFS= read -rd '' file; do
        case ${file##*/} in
            *.sh) ;;
            *.*) continue ;;
            *)
                IFS= read -r first <"$file" 2>/dev/null || continue
                [[ $first =~ ^'#!'.*[/\ ](ba)?sh( |$) ]] || continue
                ;;
        esac
        printf '%s\0' "$file"
    done
}

# The files of this tree, committed or about to be, that are not exempt.
list_new_files() {
    local file
    LC_ALL=C comm -z -13 <(tr '\n' '\0' <"$exempt" | LC_ALL=C sort -z) \
        <(git ls-files -coz --exclude-standard | LC_ALL=C sort -zu) |
        while IFS= read -rd '' file; do
            [ ! -f "$file" ] || printf '%s\0' "$file"
        done
}

list_changed_files() {
    local base
    base=$(git merge-base HEAD '@{upstream}' 2>/dev/null) || base=HEAD
    LC_ALL=C comm -z -12 <(list_new_files) \
        <({ git diff -z --name-only "$base"; git ls-files -oz --exclude-standard; } | LC_ALL=C sort -zu)
}

# Gives files to a tool, so many at a time, and prints one result.
look() { # tool, how many, words of the command, number of these words, files...
    local tool=$1 at_once=$2 words=$3 said
    local command=("${@:4:words}")
    shift $((3 + words))
    if [ $# -eq 0 ]; then
        printf '# lint: %s: there is no new file\n' "$tool"
    elif ! command -v "$tool" >/dev/null; then
        printf 'ok lint: %s # SKIP it is not installed (packaging/install-deps.sh lint)\n' "$tool"
    elif said=$(printf '%s\0' "$@" | xargs -0 -P "$jobs" -n "$at_once" "${command[@]}" 2>&1); then
        printf 'ok lint: %s, %d files\n' "$tool" $#
    else
        grep -vE '^[0-9]+ warnings? generated' <<<"$said" || :
        printf 'not ok lint: %s\n' "$tool"
        failed=1
    fi
}

# clang-tidy takes seconds for each source. What it has found clean is not read again until the source or a header changes.
tidy() { # sources...
    local file found clean=() left=()
    mkdir -p "$LINT_CACHE"
    for file in "$@"; do
        # shellcheck disable=SC2086
        found=$({ echo "$CLANG_TIDY $LINT_STEPS"; cat .clang-tidy; cc -E -C $FLAGS "$file"; } 2>/dev/null | sha256sum | cut -c1-40)
        [ -e "$LINT_CACHE/$found" ] || { left+=("$file"); clean+=("$LINT_CACHE/$found"); }
    done
    [ ${#left[@]} -gt 0 ] || return 0
    # shellcheck disable=SC2086
    clang-tidy-22 --quiet --header-filter="$JUDGED" "${left[@]}" -- $FLAGS -Xclang -analyzer-config -Xclang "max-nodes=$LINT_STEPS" &&
        touch "${clean[@]}"
}

# Likewise for shellcheck. SOURCED stands for the scripts that it may follow.
check_scripts() { # options, scripts...
    local word found options=() clean=() left=()
    mkdir -p "$LINT_CACHE"
    for word in "$@"; do
        [[ $word != --* ]] || { options+=("$word"); continue; }
        found=$({ echo "$SHELLCHECK $SOURCED ${options[*]} $word"; cat "$word"; } | sha256sum | cut -c1-40)
        [ -e "$LINT_CACHE/$found" ] || { left+=("$word"); clean+=("$LINT_CACHE/$found"); }
    done
    [ ${#left[@]} -gt 0 ] || return 0
    shellcheck "${options[@]}" "${left[@]}" && touch "${clean[@]}"
}
hash_sourced_scripts() {
    find . \( -path ./build -o -path ./.git \) -prune -o -type f \( -name '*.sh' -o -name .shellcheckrc \) ! -path './tests/live/*/test_*' -print0 |
        LC_ALL=C sort -z | xargs -0 sha256sum | sha256sum
}

lint() { # files...
    local file sources=() headers=() scripts=() python=() typed=() alone=() followed=()
    for file in "$@"; do
        case $file in
            *.c) sources+=("$file") ;;
            *.h) headers+=("$file") ;;
            tests/*.py) python+=("$file") ;;
            *.py) python+=("$file") typed+=("$file") ;;
        esac
    done
    mapfile -d '' -t scripts < <([ $# -eq 0 ] || printf '%s\0' "$@" | pick_scripts)

    # Each version of clang-format breaks lines in its own way.
    look clang-format-22 50 3 clang-format-22 --dry-run -Werror "${sources[@]}" "${headers[@]}"

    # Of the headers that a source includes, only new ones are judged.
    printf -v headers '|%s' "${headers[@]//./\\.}"
    export JUDGED="/(${headers#|})\$" FLAGS="-std=gnu23 -D_GNU_SOURCE= -I. --embed-dir=. -DPGMESH_VERSION=\"lint\" ${LINT_CFLAGS:-}"
    export LINT_CACHE=${LINT_CACHE:-${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/pgmesh-lint}
    export LINT_STEPS=$((${LINT_DEEP:-0} ? 225000 : 15000))
    export -f tidy check_scripts
    SHELLCHECK="$(shellcheck --version 2>/dev/null || :) ${SHELLCHECK_OPTS:-}"
    CLANG_TIDY=$(clang-tidy-22 --version 2>/dev/null || :)
    export SHELLCHECK CLANG_TIDY
    # shellcheck disable=SC2016
    look clang-tidy-22 4 4 bash -c 'tidy "$@"' clang-tidy "${sources[@]}"
    for file in "${scripts[@]}"; do
        if [[ $file = tests/live/*/test_* && ${LINT_DEEP:-0} = 0 ]]; then alone+=("$file"); else followed+=("$file"); fi
    done
    SOURCED=$(hash_sourced_scripts) look shellcheck 20 4 bash -c 'check_scripts "$@"' shellcheck "${followed[@]}"
    # Without lib.sh, its variables look unset, the subscripts of its arrays look like arithmetic, and "set -e" is unseen.
    [ ${#alone[@]} -eq 0 ] || SOURCED='' look shellcheck 20 6 bash -c 'check_scripts "$@"' shellcheck --norc \
        "--exclude=SC1091,SC2004,SC2153,SC2154,SC2164,$(sed -n 's/^disable=//p' .shellcheckrc | paste -sd ,)" "${alone[@]}"
    look pyflakes3 20 1 pyflakes3 "${python[@]}"
    look mypy 20 3 mypy --strict --cache-dir=/dev/null "${typed[@]}"
}

# ---- the check itself ---------------------------------------------------------------------------------------

self_test() {
    local here script=$PWD/tests/static/lint.sh said fault
    here=$(mktemp -d)
    # shellcheck disable=SC2064
    trap "rm -rf '$here'" EXIT
    cp .clang-format .clang-tidy .shellcheckrc "$here"
    cd "$here"
    git init -q .
    mkdir -p tests/static
    cp "$script" tests/static/
    printf 'int  old( void ) { return 0; }\n' >old.c
    printf 'cd $1\n' >old.sh
    printf '%s\n' old.c old.sh tests/static/lint.sh >"$exempt"
    unset LINT_CFLAGS
    export LINT_CACHE=$here/clean

    expect() { # what, whether it must pass (0 or 1), a piece of what is said
        local status=0
        said=$(tests/static/lint.sh 2>&1) || status=$?
        if [ "$status" = "$2" ] && grep -qF -- "$3" <<<"$said"; then
            printf 'ok lint self-test: %s\n' "$1"
        else
            printf '%s\nnot ok lint self-test: %s\n' "$said" "$1"
            failed=1
        fi
    }
    expect 'what was there before is left alone' 0 'there is no new file'
    printf '#include "new.h"\nint new_size(void)\n{\n    return SIZE;\n}\n' >new.c
    printf '#define SIZE 1\nint new_size(void);\n' >new.h
    printf '#!/bin/sh\necho "$1"\n' >new
    printf 'SIZE: int = 1\n' >new.py
    expect 'what is well written passes' 0 'clang-tidy-22, 1 files'
    for fault in 'clang-format|new.c|int  f( void );' 'clang-format|new.h|int  f( void );' \
        'clang-tidy|new.c|int f(const char *s);\nint f(const char *s)\n{\n    if (s)\n        ;\n    return 0;\n}' \
        'clang-tidy|new.h|static inline int g(const char *s)\n{\n    if (s)\n        ;\n    return 0;\n}' \
        'shellcheck|new|cd $1' 'pyflakes3|new.py|import os' 'mypy|new.py|SIZE += "1"'; do
        IFS='|' read -r tool file text <<<"$fault"
        cp "$file" kept
        printf '%b\n' "$text" >>"$file"
        expect "$tool finds a fault in $file" 1 "not ok lint: $tool"
        mv kept "$file"
    done
    mv old.c moved.c
    expect 'a moved file that is still listed under its old path is reported' 1 'old.c does not exist'
    sed -i 's/^old\.c$/moved.c/' "$exempt"
    expect 'a moved file stays exempt under its new path' 0 'clang-tidy-22, 1 files'
    rm -rf .git
    expect 'outside a Git checkout it is skipped' 0 '# SKIP'
}

cd "$(dirname "$0")/../.."
case ${1:-} in
    --self-test) self_test ;;
    '' | --changed)
        if [ ! -e .git ]; then
            echo 'ok lint # SKIP this is not a Git checkout, so sources cannot be told from generated files'
            exit 0
        fi
        while read -r file; do
            [ -e "$file" ] || { echo "not ok lint: $file does not exist; update $exempt"; failed=1; }
        done <"$exempt"
        mapfile -d '' -t files < <(if [ -n "${1:-}" ]; then list_changed_files; else list_new_files; fi)
        lint "${files[@]}"
        ;;
    -*) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2 ;;
    *) lint "$@" ;;
esac
exit "$failed"
