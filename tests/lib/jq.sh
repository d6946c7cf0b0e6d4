# shellcheck shell=bash
# jq.sh: `jq -e` that takes silence for a no. To be sourced by every script of tests that asks jq a question.
#
# jq 1.6, which Debian 12 has, answers an empty input with exit status 0: a member that does not answer at all would
# pass for one that says yes. jq 1.7 and this function end with 4 then.

# jq 1.6 also needs 40 ms to start, unless it loads tests/live/preload/jq_start.c. Without that library the tests are only slower.
JQ_START=${PGMESH_BUILD:-build/default}/live/jq_start.so
[[ $JQ_START = /* ]] || JQ_START=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)/$JQ_START
run_jq() {
    if [[ -r ${JQ_START:-} && $JQ_START != *[\ :]* ]]; then
        LD_PRELOAD=$JQ_START${LD_PRELOAD:+ $LD_PRELOAD} command jq "$@"
    else
        command jq "$@"
    fi
}

jq() {
    local argument asks=0 status=0 said
    for argument in "$@"; do
        case $argument in
            --exit-status) asks=1 ;;
            --* | -*[!a-zA-Z]*) ;;
            -*e*) asks=1 ;;
        esac
    done
    [ "$asks" = 1 ] || { run_jq "$@"; return; }
    said=$(run_jq "$@") || status=$?
    [ -n "$said" ] || return $((status ? status : 4))
    printf '%s\n' "$said"
    return "$status"
}
