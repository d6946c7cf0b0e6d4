# shellcheck shell=bash disable=SC2034
# released.sh: what the comparisons with release 0.2 share. To be sourced in the repository's root.

release=${BENCH_RELEASE:-f3f98c50}
programs=${PGMESH_RELEASED:-$(tests/released.sh "$release")/build/default} || exit 1

print_comparison() { # file with lines of build, measurement and figure
    jq -Rrn --arg release "$release" '
        def summary: sort | if length > 1 then "\(.[length / 2 | floor]) (max \(.[-1]), n \(length))" else "\(.[0] // "-")" end;
        [inputs | split("\t")] as $rows
        | "| measurement | \($release) | this tree |", "|---|--:|--:|",
          (reduce $rows[][1] as $what ([]; if index([$what]) then . else . + [$what] end) | .[] as $what
           | [$release, "this tree"] | map(. as $build | [$rows[] | select(.[0] == $build and .[1] == $what) | .[2] | tonumber] | summary)
           | "| \($what) | \(join(" | ")) |")' "$1"
}
