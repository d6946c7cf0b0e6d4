# ladder.jq: the tables of tests/bench/ladder.sh, from an array of all results.
include "page";

def rungs: [.[] | select(.rung)];

# The conditions in the order of the table. # stands for a rung's argument.
def conditions: [
    ["blackout", "links between sites dark for # s"],
    ["loss", "#% of packets lost"],
    ["pause_others", "the other hosts paused for # s"],
    ["pause_all", "all hosts paused for # s"],
    ["pause", "the primary's host paused for # s"],
    ["disk_others", "the other hosts' disks stall for # s"],
    ["disk_all", "all disks stall for # s"],
    ["disk_witness", "the primary's and the witness's disks stall for # s"],
    ["disk_alone", "the only copy's disk stalls for # s"],
    ["disk", "the primary's disk stalls for # s"],
    ["flush_all", "all flushes take # ms"],
    ["flush", "the primary's flushes take # ms"],
    ["bulk", "200 MB loaded on disks of # MB/s"],
    ["index", "an index built on disks of # MB/s"],
    ["vacuum", "a vacuum on disks of # MB/s"],
    ["checkpoint", "a checkpoint on disks of # MB/s"],
    ["reads", "80 readers on disks of # operations a second"],
    ["full", "all connections taken for # s"],
    ["locks", "clients queue for a lock for # s"],
    ["busy", "# busy clients on half a processor"],
    ["storm", "# clients reconnect on half a processor"],
    ["oom", "one backend killed"],
    ["cut", "the primary's cable pulled for up to # s"],
    ["flush_cut", "the same for up to 70 s, while all flushes take # ms"]];
def condition_order: (.rung | split(":")) as [$kind, $argument] | [(conditions | map(.[0]) | index($kind)), ($argument | tonumber)];
def condition_name: condition_order as [$at, $argument] | conditions[$at][1] | sub("#"; $argument | tostring);

def column_order: [.servers, {sync: 0, strict: 1, async: 2, sites2: 3}[.durability], {none: 0, patroni: 1, pgmesh: 2}[.tool]];
def is_usual: .servers == 2 and .durability == "sync";
def column_name: {none: "no tool", patroni: "Patroni", pgmesh: "pgmesh"}[.tool]
    + (if .servers == 2 then "" else ", \(.servers) servers" end) + (if .durability == "sync" then "" else ", " + (.durability | sub("2"; " 2")) end);

# A rung that was measured more than once shows its worst run.
def cell: if . == [] then "–" else
    [(max_by(.gap_ms) | (if .resumed then "" else "over " end) + (.gap_ms / 100 | round | "\(. / 10 | floor).\(. % 10)")),
     (select(any(.sessions_kept | not)) | if any(.failovers > 0) then "failover" else "sessions lost" end),
     (select(any(.job_done == false)) | "job unfinished"),
     (select(all(.job_done)) | "job \(map(.job_s) | max) s")] | join(", ") end;
def tabulate: unique_by(column_order) as $columns
    | (["condition", ($columns[] | column_name)] | @tsv),
      (group_by(condition_order)[] | . as $row
       | [(.[0] | condition_name), ($columns[] | column_order as $column | $row | map(select(column_order == $column)) | cell)] | @tsv);

def ladder: rungs | tabulate;
# The manual shows each kind of trouble, including those that pgmesh handles worse than the others.
def is_published: IN("blackout:1.5", "blackout:8", "loss:10", "pause_others:3", "pause:0.6", "pause:3", "disk_others:5", "disk_all:20",
    "disk:3", "disk:20", "flush_all:300", "bulk:25", "index:25", "busy:80", "oom:1", "cut:40", "flush_cut:300");
def ladder_excerpt: rungs | map(select(.rung | is_published)) | tabulate;

# Each result carries its own description, because several series write at once. This gives them the form of the other series.
def ladder_series: [rungs[].measured];
def ladder_origin: (rungs | group_by([condition_order, column_order]) | map(length) | max) as $runs
    | (if $runs == 1 then "Each figure is one run. " else "Each figure is the worst of up to \($runs) runs. " end)
      + origin_of(ladder_series);
