# lead.jq: the five figures at the top of the benchmark page, from an array of all results.
include "page";
include "ladder";

def slowest_driver($fault; $system): [driver_groups[] | select(.[0] | .driver_fault == $fault and .system == $system) | map(.slowest_ms) | rank(50)]
    | if . == [] then "–" else max | human end;

def usual_rung($rung; $tool): rungs | map(select(.rung == $rung and .tool == $tool and is_usual))
    | if . == [] then "–" else median_gap | human end;

def rows_lost($system): [.[] | select(.proof and .system == $system and .durability == "sync").proof.said[]
                         | capture("^(?<all>[0-9]+) rows acknowledged: (?<lost>[0-9]+) missing") | map_values(tonumber)]
    | if . == [] then "–" else "\(map(.lost) | add) of \(map(.all) | add)" end;

def throughput_change: map(select(.price == "throughput" and .system == "pgmesh" and .durability == "sync") | .tps_with / .tps_without)
    | if . == [] then "–" else rank(50) - 1 | signed end;

def lead: ["question", "pgmesh", "Patroni"],
    ["[How long do writes stop when the primary's host is lost?](#ordinary-drivers)", slowest_driver("host_cut"; "pgmesh", "patroni-fastest")],
    ["[How long in a planned switchover?](#ordinary-drivers)", slowest_driver("switchover"; "pgmesh", "patroni-fastest")],
    ["[How long if the host is lost while each flush takes 300 ms?](#a-bad-day)", usual_rung("flush_cut:300"; "pgmesh", "patroni-fastest")],
    ["[How many acknowledged rows were lost?](#data-integrity)", rows_lost("pgmesh", "patroni-fastest")],
    ["[How does throughput change, with all members on one machine?](#throughput)", throughput_change, "not measured"]
    | @tsv;
