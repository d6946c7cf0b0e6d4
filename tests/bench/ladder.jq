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

def column_order: [.servers, {sync: 0, strict: 1, async: 2, sites2: 3}[.durability], {none: 0, patroni: 1, "patroni-fastest": 2, pgmesh: 3}[.tool]];
def is_usual: .servers == 2 and .durability == "sync";
def column_name: {none: "no tool", patroni: "Patroni", "patroni-fastest": "Patroni, fastest", pgmesh: "pgmesh"}[.tool]
    + (if .servers == 2 then "" else ", \(.servers) servers" end) + (if .durability == "sync" then "" else ", " + (.durability | sub("2"; " 2")) end);

def median_gap: map(.gap_ms) | rank(50);
def gap_text: (if .resumed then "" else "over " end) + (.gap_ms / 100 | round | "\(. / 10 | floor).\(. % 10)");
def remark($words; applies): (map(select(applies)) | length) as $count
    | if $count == 0 then empty elif $count == length then $words else "\($words) in \($count)" end;
def cell: if . == [] then "–" else sort_by(.gap_ms) |
    [(.[(length - 1) / 2 | floor] | gap_text) + (if length == 1 then "" else " (\(first | gap_text)–\(last | gap_text)), n = \(length)" end),
     remark("failover"; (.sessions_kept | not) and .failovers > 0),
     remark("sessions lost"; (.sessions_kept | not) and .failovers == 0),
     remark("job unfinished"; .job_done == false),
     (select(all(.job_done)) | "job \(map(.job_s) | rank(50)) s")] | join(", ") end;
def tabulate: unique_by(column_order) as $columns
    | (["condition", ($columns[] | column_name)] | @tsv),
      (group_by(condition_order)[] | . as $row
       | [(.[0] | condition_name), ($columns[] | column_order as $column | $row | map(select(column_order == $column)) | cell)] | @tsv);

def ladder: rungs | tabulate;
# The manual shows each kind of trouble, including those that pgmesh handles worse than the others.
def is_published: IN("blackout:1.5", "blackout:8", "loss:10", "pause_others:3", "pause:0.6", "pause:3", "disk_others:5", "disk_all:20",
    "disk:3", "disk:20", "flush_all:300", "bulk:25", "index:25", "busy:80", "oom:1", "cut:40", "flush_cut:300");
def ladder_excerpt: rungs | map(select(.rung | is_published)) | tabulate;

# The cells that the next pass of "ladder.sh --published" measures, as "tool servers durability rung". A cell that differs from
# "no tool" by more than 20 % needs $runs runs. Once repeated, it gets them all, so that no lucky run ends its series. "No tool"
# runs in every pass in which another cell of its row does.
def cell_key: "\(.tool) \(.servers) \(.durability) \(.rung)";
def lacking_cells($setups; $rows; $runs): (rungs | group_by(cell_key) | map({key: (.[0] | cell_key), value: .}) | from_entries) as $measured
    | $rows[] as $rung | ($measured["none 2 sync \($rung)"] // []) as $plain
    | def differs: $plain != [] and (median_gap - ($plain | median_gap) | fabs) > ($plain | median_gap) * 0.2;
      def lacks_runs: length == 0 or (length < $runs and (length > 1 or differs));
      [$setups[] | "\(.) \($rung)" | select($measured[.] // [] | lacks_runs)]
    | if . == [] then empty else (. + ["none 2 sync \($rung)"] | unique[]) end;

# Each result carries its own description, because several series write at once. This gives them the form of the other series.
def ladder_series: [rungs[].measured];
def ladder_origin: (rungs | group_by([condition_order, column_order]) | map(length) | max) as $runs
    | (if $runs == 1 then "Each figure is one run. " else "A figure is one run, or the median and range of *n* runs. " end)
      + origin_of(ladder_series);
