#!/usr/bin/env bash
# Tests the test runners: each kind of outcome must be counted as what it is, and only what may be retried is retried.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export PGMESH_RESULTS=$work/results.txt PGMESH_SLOWNESS=100 PGMESH_STRICT_CHECK=0
unset CHECK_END LIVE_SHARE LIVE_RETRY LIVE_REPEAT PGMESH_LIVE_LOGS PGMESH_PASSED RESUME
failed=0

expect() { # name, command...
    if "${@:2}"; then
        echo "ok runners: $1"
    else
        echo "not ok runners: $1"
        sed 's/^/# /' "$work/end"
        failed=1
    fi
}
counted() { # expected closing line, name, arguments of `tally.sh run`
    tests/tally.sh start "${sources:-first}" >/dev/null
    tests/tally.sh run "${@:3}" >/dev/null 2>&1
    tests/tally.sh close | tail -n 28 >"$work/end"
    expect "$2: $1" [ "$(tail -n 1 "$work/end")" = "$1" ]
}
ends_with() { grep -qF -- "$1" "$work/end"; } # text

counted '1 passed, 0 failed' 'a silent success' s 9 true
counted '0 passed, 1 failed' 'a silent failure' s 9 false
counted '2 passed, 1 failed' 'three results' s 9 printf 'ok a\nok b\nnot ok c\n'
counted '1 passed, 1 failed' 'a failure that no line tells' s 9 sh -c 'echo ok a; echo x.c:1: error: no; echo more; exit 3'
expect 'its reason is the first error' ends_with 'FAILED s: exit status 3: x.c:1: error: no'
expect 'its command can be pasted' ends_with "repeat: sh -c 'echo ok a;"
counted '1 passed, 0 failed, 1 skipped' 'a result that is skipped' s 9 printf 'ok a\nok b # SKIP no b\n'
expect 'the reason is told' ends_with 'SKIPPED s: no b (b)'
PGMESH_STRICT_CHECK=1 counted '0 passed, 1 failed' 'the same where nothing may be skipped' s 9 echo 'ok b # SKIP no b'
counted '0 passed, 1 failed' 'a stage that hangs' s 1 sleep 60
PGMESH_SLOWNESS=1000 counted '1 passed, 0 failed' 'the same on a slow machine' s 1 sleep 3
CHECK_END=$EPOCHSECONDS counted '0 passed, 2 failed' 'a stage after the end of the run' s 9 true
CHECK_END=$((EPOCHSECONDS + 2)) PGMESH_SLOWNESS=1000 counted '0 passed, 2 failed' 'one that reaches beyond it' s 3 sleep 20
counted '1 passed, 0 failed' 'a test with hosts' s 9 printf 'ok a\n# its hosts used 3.5 s of it\n# took 9.1 s (2.0 s of it): again\n'
expect 'its times are listed' grep -qE '^ +9.1 +2.0 +3.5  s: again$' "$work/logs/times.txt"
counted '0 passed, 1 failed' 'a failure at idle priority' --idle s 60 false

names_all() { # number of tests
    local i
    for ((i = 1; i <= $1; i++)); do ends_with "reason $i." && ends_with "repeat: again $i." || return 1; done
}
for tests in 1 13 14 26 27 100; do
    for ((i = 1; i <= tests; i++)); do printf 'not ok reason %d.\n# a note\n# took %d.0 s: again %d.\n' "$i" "$i" "$i"; done >"$work/said"
    counted "0 passed, $tests failed" 'many failures' s 9 cat "$work/said"
    expect "the last lines name all $tests" names_all "$tests"
done
expect 'the ten slowest are listed' [ "$(tests/tally.sh close | awk '$2 == "s" && $3 == "again" { printf "%d ", $1 }')" = '100 99 98 97 96 95 94 93 92 91 ' ]

# The runner of the live tests, in a tree whose only test fails the first so many times.
mkdir -p "$work"/tree/tests/{lib,live/area}
cp tests/lib/{jobs,patience}.sh "$work/tree/tests/lib/"
cp tests/live/run.sh "$work/tree/tests/live/"
echo 'live_possible() { :; }; live_room() { false; }' >"$work/tree/tests/live/lib.sh"
: >"$work/tree/tests/live/durations.txt"
plant() { # failures, what it prints then
    : >"$work/runs"
    printf '#!/bin/sh\necho >>%s\n[ "$(wc -l <%s)" -gt %d ] || { printf "%s\\n"; exit 1; }\necho ok x: fine\n' \
        "$work/runs" "$work/runs" "$1" "$2" >"$work/tree/tests/live/area/test_x.sh"
    chmod +x "$work/tree/tests/live/area/test_x.sh"
}
live=(s 60 "$work/tree/tests/live/run.sh")
plant 1 'not ok x: too slow'
counted '0 passed, 1 failed' 'no retry unless it is asked for' "${live[@]}"
expect 'the command names the one test' ends_with 'repeat: tests/live/run.sh test_x.sh'
export LIVE_RETRY=1
plant 1 'not ok x: too slow'
counted '1 passed, 0 failed' 'a test that passes the second time' "${live[@]}"
expect 'it is listed with its first failure' ends_with 'FLAKY tests/live/run.sh test_x.sh: x: too slow'
plant 1 'no answer\nnot ok x: too slow'
counted '1 passed, 0 failed' 'the same with a reason' "${live[@]}"
expect 'the reason is listed' ends_with 'x: too slow (no answer)'
plant 2 'no answer\nnot ok x: too slow'
counted '0 passed, 1 failed' 'there is one retry only' "${live[@]}"
expect 'that failure has its reason too' ends_with 'x: too slow (no answer)'
for said in 'not ok x: every acknowledged row is there' 'not ok x: there are never two primaries' 'not ok x: too slow\n# UNSAFE: the ledger'; do
    plant 1 "$said"
    counted '0 passed, 1 failed' "never retried: ${said##*: }" "${live[@]}"
done

plant_script() { printf '#!/bin/sh\n%s\n' "$1" >"$work/tree/tests/live/area/test_x.sh"; } # commands
plant_script :
counted '0 passed, 1 failed' 'a live test without a result' "${live[@]}" x
plant_script 'echo ok x: fine; printf 200; echo not ok x: wrong'
counted '1 passed, 1 failed' 'a failure within a line' "${live[@]}" x
plant_script "mkdir $work/once && echo not ok x: wrong || echo 'ok x # SKIP no room'"
counted '0 passed, 1 failed, 1 skipped' 'a retry that is skipped' "${live[@]}" x
echo 'live_possible() { [ -z "${NO_ROOT:-}" ]; }' >>"$work/tree/tests/live/lib.sh"
NO_ROOT=1 CI='' counted '0 passed, 0 failed, 1 skipped' 'a machine that cannot run a cluster' "${live[@]}" x
NO_ROOT=1 CI=true counted '0 passed, 1 failed' 'the same in CI' "${live[@]}" x

order_is() { [ "$(sed -n 's/^# took .*test_\(.\)\.sh$/\1/p' "$work/logs/s.log" | paste -sd ' ')" = "$1" ]; } # tests
plant 0 ''
printf 'test_x.sh 5\ntest_y.sh 50\n' >"$work/tree/tests/live/durations.txt"
cp "$work/tree/tests/live/area"/test_{x,y}.sh
cp "$work/tree/tests/live/area"/test_{x,z}.sh
echo '# DEEP' >>"$work/tree/tests/live/area/test_z.sh"
LIVE_JOBS=1 counted '2 passed, 0 failed' 'an area, without its deep test' "${live[@]}" --area area
expect 'the longest starts first' order_is 'y x'
counted '1 passed, 0 failed' 'the deep test' "${live[@]}" --deep
for name in {a..l}; do cp "$work/tree/tests/live/area"/test_{z,"$name"}.sh; done
echo '# DIVIDED' >>"$work/tree/tests/live/area/test_a.sh"
for share in {17..26}; do "${live[2]}" --share "$share"; done | sed -n 's/^# took .*test_\(.\)\.sh$/\1/p' | sort | tr -d '\n' >"$work/end"
expect 'ten shares run each deep test once, and a divided one in each' [ "$(<"$work/end")" = aaaaaaaaaabcdefghijklz ]
printf 'test_b.sh 20\ntest_c.sh 900\n' >>"$work/tree/tests/live/durations.txt"
LIVE_JOBS=1 counted '2 passed, 0 failed' 'the share of a long test' "${live[@]}" --share 0
expect 'it gets no further test' order_is 'c a'
LIVE_JOBS=1 counted '5 passed, 0 failed' 'the regular tests with a share' "${live[@]}" --rest --share 2
expect 'they form one queue' order_is 'a e y b x'
sed -i '$a echo "# share of ${0##*_}: $LIVE_SHARE."' "$work/tree/tests/live/area"/test_{a,x}.sh
"${live[2]}" --rest --share 2 | grep '^# share' | sort | paste -sd ' ' >"$work/end"
expect 'only a divided test learns of the share' ends_with '# share of a.sh: 2. # share of x.sh: .'
counted '0 passed, 1 failed' 'an unknown area' "${live[@]}" --area other
counted '0 passed, 1 failed' 'a set without a test' "${live[@]}" --core

has_run() { [ "$(wc -l <"$work/runs")" = "$1" ]; } # times
export PGMESH_PASSED=$work/passed
plant 0 ''
echo "[ -e $work/repaired ] || { echo not ok z: rows; exit 1; }" >>"$work/tree/tests/live/area/test_z.sh"
counted '2 passed, 1 failed' 'a run that stays unfinished' "${live[@]}" x z
touch "$work/repaired"
RESUME=1 counted '2 passed, 0 failed' 'it is resumed' "${live[@]}" x z
expect 'only the failed test runs again' has_run 3
RESUME=1 counted '2 passed, 0 failed' 'a stage that has passed is not repeated' s 9 false
sources=second RESUME=1 counted '2 passed, 0 failed' 'the sources change' "${live[@]}" x z
expect 'both tests run again' has_run 5
sources=second counted '0 passed, 1 failed' 'no result is reused unless that is asked for' s 9 false
counted '0 passed, 0 failed, 1 skipped' 'a stage is skipped' s 9 echo 'ok b # SKIP no b'
RESUME=1 counted '1 passed, 0 failed' 'a resumed run repeats it' s 9 true
exit "$failed"
