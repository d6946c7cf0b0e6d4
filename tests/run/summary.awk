# Prints the end of a test run from the records of tests/tally.sh. What matters most comes last: the failing tests, each with
# its reason and the command that repeats it, fit into the last 30 lines together with the closing line and make's own.

BEGIN { ROOM = 26 }

!($2 in known) { known[$2]; stages[++n_stages] = $2 }
{ count[$2, $1]++; total[$1]++ }
$1 == "ended" { seconds[$2] += $4 }
$1 == "took" && $4 > 0 { took[++n_took] = $4 + 0; took_by[n_took] = $3 }
$1 == "flaky" { flaky[++n_flaky] = $4 }
$1 == "note" { details[++n_details] = $4 }
$1 == "skipped" {
    at = index($4, " # SKIP")
    why = $2 ": " substr($4, at + 8)
    if (!(why in left_out)) reasons[++n_reasons] = why
    left_out[why] = left_out[why] (left_out[why] == "" ? "" : ", ") substr($4, 1, at - 1)
}
$1 == "failed" {
    details[++n_details] = "not ok " $2 ": " $4
    test = $2 SUBSEP $3
    if (!failures[test]++) {
        failing[++n_failing] = test
        stage_of[test] = $2
        command_of[test] = $3
        reason_of[test] = substr($4, 1, 300)
    }
}

function print_slowest(    rank, i, best) {
    if (n_took) print "\nThe slowest tests:"
    for (rank = 1; rank <= 10 && rank <= n_took; rank++) {
        best = 1
        for (i = 2; i <= n_took; i++)
            if (took[i] > took[best]) best = i
        printf "%7.1f s  %s\n", took[best], substr(took_by[best], 1, 100)
        took[best] = -1
    }
}

# Two lines for a test while there is room, then one, and then several tests share a line.
function print_failing(    i, test, per_line, between) {
    print "\nFailed (each stage's output is in " logs "/):"
    per_line = int((n_failing + ROOM - 1) / ROOM)
    between = 2 * n_failing <= ROOM ? "\n    " : "; "
    for (i = 1; i <= n_failing; i++) {
        test = failing[i]
        printf "FAILED %s: %s%s%srepeat: %s%s", stage_of[test], reason_of[test],
            (failures[test] > 1 ? " (and " failures[test] - 1 " more)" : ""), between, command_of[test],
            (i % per_line && i < n_failing ? " | " : "\n")
    }
}

END {
    if (n_details) print ""
    for (i = 1; i <= n_details; i++) print details[i]
    print ""
    for (i = 1; i <= n_stages; i++)
        printf "%-20s %6d passed %4d failed %4d skipped %5d s\n", stages[i], count[stages[i], "passed"],
            count[stages[i], "failed"], count[stages[i], "skipped"], seconds[stages[i]]
    print_slowest()
    if (n_reasons) print "\nLeft out:"
    for (i = 1; i <= n_reasons; i++) print "SKIPPED " reasons[i] " (" left_out[reasons[i]] ")"
    if (n_flaky) print "\nPassed only when run again, and must be fixed:"
    for (i = 1; i <= n_flaky; i++) print flaky[i]
    if (n_failing) print_failing()
    if (total["passed"] + total["failed"] == 0) print "nothing ran"
    printf "%d passed, %d failed%s\n", total["passed"], total["failed"], (total["skipped"] ? ", " total["skipped"] " skipped" : "")
    exit !(total["failed"] == 0 && total["passed"] > 0)
}
