# page.jq: the tables and pictures of tests/bench/page.sh, from an array of all results.

# The nearest rank. A percentile is told only where the runs are enough that it is not the maximum by another name.
def rank($p): sort | .[((length * $p / 100) | ceil) - 1];
def percentile($p): if length * (100 - $p) / 100 >= 1 then rank($p) | round else "–" end;
def runs: [.[] | select(.fault)];
def systems: ["pgmesh", "pgmesh-busy", "pgmesh-full", "pgmesh-held", "pgmesh-beside", "pgmesh-hanging", "patroni-fastest", "patroni"];
def system_name: {"pgmesh-busy": "pgmesh, busy", "pgmesh-full": "pgmesh, full speed", "pgmesh-held": "pgmesh, held up",
                 "pgmesh-beside": "pgmesh, a standby more", "pgmesh-hanging": "pgmesh, that one hangs",
                 "pgmesh-released": "pgmesh at commit 42651bc", "pgmesh-sham": "pgmesh, nothing halted", "pgmesh-own-host": "pgmesh, primary on its own processor",
                 "patroni-fastest": "Patroni, fastest", patroni: "Patroni, default"}[.] // .;
def faults: ["host_cut", "host_crash", "site_loss", "postmaster_kill", "postgres_halt", "postgres_mute", "agent_kill", "switchover", "host_stop"];
def fault_name: {host_cut: "cable pulled", host_crash: "host crashes", site_loss: "site cut off", postmaster_kill: "PostgreSQL killed",
                 postgres_halt: "PostgreSQL halted", postgres_mute: "PostgreSQL silent", agent_kill: "agent killed", switchover: "switchover", host_stop: "host shut down"}[.] // .;
def durabilities: ["sync", "strict", "async"];
def steps: ["detect_ms", "seal_ms", "decide_ms", "promote_ms", "route_ms"];
def order: (.fault as $f | faults | index($f)) as $fault | (.system as $s | systems | index($s)) as $system
    | (.durability as $d | durabilities | index($d)) as $durability | [$fault, $system, $durability];
def groups: runs | group_by(order);
# For people: 87 ms, 0.81 s, 22 s.
def human: if . < 100 then "\(round) ms" elif . < 10000 then (. / 10 | round | tostring | if length < 3 then "0" + . else . end | .[:-2] + "." + .[-2:] + " s") else "\(. / 100 | round / 10) s" end;

# Each series begins with a line that names the machine and the commit.
def measured_commits: [.[] | select(.machine).commit] | unique;
def hardware: [.[].machine | select(.memory_gib != null) | "\(.cpus) × \(.model), \(.memory_gib) GiB, Linux \(.kernel | sub("-.*"; ""))"] | unique;

def machine: measured_commits as $commits | hardware as $hardware | [.[] | select(.machine)] as $m | if $m == [] then "The machine was not recorded." else
    def said($k): [$m[].machine[$k] | select(. != null and . != "")] | unique;
    "Measured " + ([$m[].day | select(. != null)] | unique | if length == 1 then "on \(.[0])" else "from \(.[0]) to \(.[-1])" end)
      + ($commits | if length == 0 then "" elif length == 1 then " at commit \(.[0])" else " at commits " + join(", ") end)
      + ": " + ($hardware | join("; "))
      + ([said("postgres"), (said("patroni") | select(. != [])), (said("etcd", "pgbouncer") | select(. != []))] | map(", " + join(", ")) | add) + "." end;

# A part that was measured apart names its machine and commit only if they are not those of the other figures.
def origin_of(series): if (series | [measured_commits, hardware]) == [measured_commits, hardware] then "Measured separately."
    else series | machine end;

# One row for a fault, one column for each system under sync.
def glance: [groups[] | select(.[0].durability == "sync")] as $g | [systems[] as $s | select(any($g[]; .[0].system == $s)) | $s] as $have
    | (["Failure", ($have[] | system_name)] | @tsv),
      (faults[] as $f | select(any($g[]; .[0].fault == $f and .[0].system == $have[0]))
       | [($f | fault_name), ($have[] as $s | [$g[] | select(.[0].fault == $f and .[0].system == $s)] | if . == [] then "–" else
            (.[0] | ([.[].outage_ms] | "\(rank(50) | human) (\(max | human)); n = \(length)")) end)] | @tsv);

# Takes an array of rows, of which the first has the headings.
def without_empty_columns: transpose | map(select(length == 1 or any(.[1:][]; . != "–"))) | transpose;

# A column that says "sync" in every row adds nothing, because that is the default.
def without_default_columns: transpose | map(select(length == 1 or any(.[1:][]; . != "sync"))) | transpose;

def outages: [["fault", "system", "durability", "n", "min", "median", "p95", "p99", "max", "failovers"],
    (groups[] | . as $g | [.[] | .outage_ms] as $ms
     | [($g[0].fault | fault_name), ($g[0].system | system_name), $g[0].durability, ($g | length), ($ms | min | round), ($ms | rank(50) | round),
        ($ms | percentile(95)), ($ms | percentile(99)), ($ms | max | round), ([$g[] | select(.failover)] | length)])]
    | without_empty_columns | without_default_columns[] | @tsv;

def median_of($k): [.[] | .phases[$k]? | select(. != null)] | if length == 0 then null else rank(50) | round + 0 end;
def with_phases: [groups[] | [.[] | select(.phases != null)] | select(. != [])];
def phases: [["fault", "durability", "n", "detect", "seal", "decide", "promote", "route"],
    (with_phases[] | . as $g | [($g[0].fault | fault_name), $g[0].durability, ($g | length)] + [steps[] as $k | $g | median_of($k) // "–"])]
    | without_default_columns[] | @tsv;

# The member of each role that needs most, in the median of what was taken.
def footprints: (["role", "system", "n", "PSS MiB", "RSS MiB", "CPU %", "kB/s"] | @tsv),
    ([.[] | select(.footprint)] | group_by([(.system as $s | systems | index($s)), ({database: 0, etcd: 1, witness: 2, observer: 3}[.role] // 4)])[] | . as $of
     | def most(f): [$of | group_by(.footprint)[] | [.[] | f | select(. != null)] | select(. != []) | rank(50)] | if . == [] then null else max end;
       def tenths($unit): if . == null then "–" else . / $unit * 10 | round / 10 end;
       [.[0].role, (.[0].system | system_name), length, (most(.pss_kb) | tenths(1024)), (most(.rss_kb) | tenths(1024)),
        (most(.cpu_percent) | if . == null then "–" else . * 100 | round / 100 end), (most(.bytes_per_s) | tenths(1000))] | @tsv);

# The median of n ratios lies, 19 times in 20, between those of rank n/2 -+ sqrt(n) (the sign test's interval).
def signed: . * 1000 | round / 10 | if . > 0 then "+\(.) %" elif . == 0 then "0 %" else "\(.) %" end;
def median_and_interval: sort as $s | length as $n | ($n / 2 - ($n | sqrt) | floor | if . < 0 then 0 else . end) as $skip
    | "\(rank(50) - 1 | signed) (\($s[$skip] - 1 | signed) to \($s[$n - 1 - $skip] - 1 | signed))";
def price: [.[] | select(.price)] | if length == 0 then empty else
    (["system, durability", "n", "tps with", "tps without", "throughput", "ms a second, all hosts", "the primary's"] | @tsv),
    (group_by([.system, .durability])[] | [.[] | select(.price == "throughput")] as $runs | [.[] | select(.price == "processor time")] as $times
     | def median(f): map(f) | if . == [] then "–" else rank(50) | round end;
       [(.[0] | (.system | system_name) + ", " + .durability), ($runs | length), ($runs | median(.tps_with)), ($runs | median(.tps_without)),
        ($runs | map(.tps_with / .tps_without) | median_and_interval), ($times | median(.all_ms_per_s)), ($times | median(.primary_ms_per_s))] | @tsv)
    end;

# The time of a commit on one site and on two, by what lies between them.
def commits: [.[] | select(.commits_on)] | if length == 0 then empty else
    (["ms between the sites", "on one: median", "p95", "on two: median", "p95"] | @tsv),
    (group_by(.between_ms)[] | . as $all | def of($n; f): [$all[] | select(.commits_on == $n) | f] | if . == [] then "–" else rank(50) * 10 | round / 10 end;
     [.[0].between_ms, of(1; .median_ms), of(1; .p95_ms), of(2; .median_ms), of(2; .p95_ms)] | @tsv)
    end;

def by_round_trip($field): [.[] | select(.round_trip_ms and has($field))] | group_by([.round_trip_ms, .region != "us"])[];
def region_name: {us: "far from the witness", eu: "next to the witness"}[.[0].region];
def regions: (["new primary", "round trip", "n", "writes stop: median", "max", "one client: max", "commit before", "commit after"] | @tsv),
    (by_round_trip("region_outage_ms")
     | [region_name, .[0].round_trip_ms, length, (map(.region_outage_ms) | (rank(50), max) | round),
        (map(.europe_ms // .region_outage_ms) | max | round),
        ((map(.before_us), map(.after_us)) | rank(50) / 100 | round / 10)] | @tsv);
def region_losses: . as $all | (["new primary", "round trip", "n", "writes stop: median", "max", "one client: max", "rows lost"] | @tsv),
    (by_round_trip("region_lost_ms") | .[0].round_trip_ms as $ms
     | [region_name, $ms, length, (map(.region_lost_ms) | (rank(50), max) | round), (map(.europe_ms) | max | round),
        ([$all[] | select(.round_trip_ms == $ms) | .region_proof // empty | capture("acknowledged: (?<n>[0-9]+) missing").n | tonumber]
         | add // "not checked")] | @tsv);
def region_traffic: (["round trip, ms", "bytes for each byte of WAL"] | @tsv),
    (by_round_trip("wal_ratio") | [.[0].round_trip_ms, (map(.wal_ratio) | max * 100 | round / 100)] | @tsv);

def kubernetes: (["API server and DNS", "n", "min", "median", "max", "our own client"] | @tsv),
    ([.[] | select(.node_outage_ms)] | group_by(.control_plane) | reverse[]
     | [.[0].control_plane, length, (map(.node_outage_ms) | (min, rank(50), max) | round), (map(.own_ms) | rank(50) | round)] | @tsv);

def kubernetes_series: [.[] | select(.node_outage_ms).origin | del(.machine.patroni, .machine.etcd)];
def kubernetes_origin: origin_of(kubernetes_series);

def cutover: (["n", "median", "max", "acknowledged rows", "runs that lost one"] | @tsv),
    ([.[] | select(.cutover_outage_ms)] | select(length > 0)
     | [length, (map(.cutover_outage_ms) | (rank(50), max) | round), (map(.cutover_rows) | add), (map(select(.cutover_lost)) | length)] | @tsv);

def rejoins: (["after", "system", "rejoined by", "MB", "n", "rejoin, s: median", "max", "writes stop, ms: median", "max"] | @tsv),
    ([.[] | select(.rejoin)] | group_by([.megabytes, .rejoin, (.system as $s | systems | index($s))])[]
     | [(.[0].rejoin | fault_name), (.[0].system | system_name), (group_by(.way) | map("\(length) \(.[0].way)") | join(", ")), .[0].megabytes, length,
        (map(.rejoin_ms) | (rank(50), max) / 100 | round / 10), (map(.stop_ms) | (rank(50), max) | round)] | @tsv);

# One row of a comparison with the last release.
def beside_release($what; cell): [$what, (("pgmesh", "released") as $s | map(select(.system == $s)) | if . == [] then "–" else cell end)] | @tsv;
def flushes_in_a_row: group_by(.flush_ms) | map([.[0].flush_ms, (map(.gap_ms) | rank(50))])
    | if length < 2 then "–" else (last[1] - first[1]) / (last[0] - first[0]) | round end;
def flushes: (["delay of each flush", "pgmesh", "last release"] | @tsv),
    (map(select(.flush_ms)) | group_by(.servers)[] | (if .[0].servers == 3 then ", three servers" else "" end) as $layout
     | (group_by(.flush_ms)[] | beside_release("\(.[0].flush_ms) ms\($layout)"; map(.gap_ms) | "\(rank(50) | human) (\(max | human)); n = \(length)")),
       beside_release("flushes in a row, by the slope\($layout)"; flushes_in_a_row));
# The manual describes the present release only.
def without_release: split("\t")[:2] | @tsv;
def good_day: (["measurement", "pgmesh", "last release"] | @tsv),
    (map(select(.good_day)) | (.[] | select(.system == "pgmesh").good_day) as $what
     | map(select(.good_day == $what)) | beside_release($what; .[0].value));

# Ordinary drivers: through a local port for pgmesh, through HAProxy for Patroni.
def driver_name: {psycopg: "psycopg 3", hikari: "JDBC with HikariCP", "node-pg": "node-postgres"}[.] // .;
def driver_groups: [.[] | select(.driver)]
    | group_by([(.driver_fault as $f | faults | index($f)), (.system as $s | systems | index($s)), .driver]);
def drivers: (["fault", "system", "driver", "n", "median", "max", "our own client", "most errors"] | @tsv),
    (driver_groups[] | [(.[0].driver_fault | fault_name), (.[0].system | system_name), (.[0].driver | driver_name), length,
                        (map(.slowest_ms) | rank(50), max), (map(.own_ms) | rank(50) | round), (map(.errors) | max)] | @tsv);
# The same for the manual, with a column for each driver.
def drivers_side_by_side: driver_groups as $g | ([$g[][0].driver] | unique) as $drivers
    | (["fault", "system", "n", ($drivers[] | driver_name), "most errors"] | @tsv),
      (faults[] as $f | systems[] as $s | [$g[] | select(.[0].driver_fault == $f and .[0].system == $s)] | select(. != [])
       | [($f | fault_name), ($s | system_name), (map(length) | min),
          ($drivers[] as $d | [.[][] | select(.driver == $d).slowest_ms] | if . == [] then "–" else "\(rank(50)) (\(max))" end),
          ([.[][].errors] | max)] | @tsv);
# By how much the first and the last of a pool's connections write later than our own client.
def driver_delays: (map(select(.system == "pgmesh" and .later_ms)) | driver_groups) as $g | ([$g[][0].driver] | unique) as $drivers
    | (["fault", ($drivers[] | driver_name)] | @tsv),
      (faults[] as $f | [$g[][] | select(.driver_fault == $f)] | select(. != [])
       | [($f | fault_name), ($drivers[] as $d | map(select(.driver == $d).later_ms)
           | if . == [] then "–" else "\(map(first) | rank(50)) to \(map(last) | rank(50))" end)] | @tsv);
# For each fault and system: the median of its slowest driver, and the worst run of any.
def drivers_glance: driver_groups as $g | [systems[] as $s | select(any($g[]; .[0].system == $s)) | $s] as $have
    | (["Failure, with ordinary drivers", ($have[] | system_name + (if startswith("pgmesh") then ", local port" else ", HAProxy" end))] | @tsv),
      (faults[] as $f | select(any($g[]; .[0].driver_fault == $f))
       | [($f | fault_name), ($have[] as $s | [$g[] | select(.[0].driver_fault == $f and .[0].system == $s) | map(.slowest_ms)]
           | if . == [] then "–" else "\(map(rank(50)) | max | human) (\(map(max) | max | human)); n = \(.[0] | length)" end)] | @tsv);
def hop_name: {haproxy: "HAProxy", pgbouncer: "PgBouncer", port: "local port"}[.] // .;
def hops: (["path", "n", "round trip, µs", "CPU for a query, µs", "bulk, MB/s", "CPU for 100 MB, ms"] | @tsv),
    ([.[] | select(.hop)] | group_by(.hop)[]
     | [(.[0].hop | hop_name), length, (map(.round_trip_us) | rank(50)), (map(.query_cpu_ns) | rank(50) / 100 | round / 10),
        (map(.bulk_mb_per_s) | rank(50)), (map(.cpu_ms_per_100mb) | rank(50))] | @tsv);
def idle_port: (["idle connections", "RSS MiB", "CPU, µs a second"] | @tsv),
    (.[] | select(.idle_connections) | [.idle_connections, (.rss_kb / 102.4 | round / 10), .cpu_us_per_s] | @tsv);

# Sums over all series of a system: "N rows acknowledged: M missing ...; D double primaries; ...", the checker's last line.
def proofs: runs as $runs | [.[] | select(.proof)] | group_by([(.system as $s | systems | index($s)), .durability])[]
    | . as $all | def sum($re): [$all[].proof.said[] | capture($re; "x").n | tonumber] | add // 0;
      "- \(.[0].system | system_name), \(.[0].durability), \(length) series, \([$runs[] | select(.failover and .system == $all[0].system and .durability == $all[0].durability)] | length) changes of primary: \(sum("^(?<n>[0-9]+)\\ rows\\ acknowledged")) rows acknowledged, \(sum("acknowledged:\\ (?<n>[0-9]+)\\ missing")) of them missing, "
      + "\(sum("(?<n>[0-9]+)\\ strangers")) unexpected, \(sum(";\\ (?<n>[0-9]+)\\ double\\ primaries")) overlaps of two primaries.";

# ---- pictures --------------------------------------------------------------------------------------------------------

def esc: gsub("&"; "&amp;") | gsub("<"; "&lt;");
def colour: {pgmesh: "#1b7837", "pgmesh-busy": "#5aae61", "pgmesh-full": "#a6761d", "pgmesh-held": "#666666", "pgmesh-beside": "#1f78b4", "pgmesh-hanging": "#e7298a", "patroni-fastest": "#d95f02", patroni: "#7570b3"}[.] // "#666";
def style: "<style>text{font:12px sans-serif;fill:#222}.dim{fill:#777}.b{font-weight:bold}.grid{stroke:#e3e3e3}.rule{stroke:#bbb}</style><rect width=\"100%\" height=\"100%\" fill=\"#fff\"/>";
def tenth: . * 10 | round / 10;
# 5 ms to 100 s, logarithmic.
def x_of($ms): 305 + 385 * ((([$ms, 5] | max) / 5 | log10) / (20000 | log10)) | tenth;

def dots($y): to_entries[] | (.key % 5 - 2) as $jitter | .value
    | "<circle cx=\"\(x_of(.outage_ms))\" cy=\"\($y + $jitter * 1.6)\" r=\"2.6\" fill=\"\(.system | colour)\" fill-opacity=\"0.4\"/>";

def outage_svg: groups as $g
    # a row each, and some air before every other fault
    | (reduce range($g | length) as $i ({y: 34, at: [], last: ""};
        (if $g[$i][0].fault == .last then .y += 20 else .y += 30 end) | .last = $g[$i][0].fault | .at += [.y])) as $rows | ($rows.y + 22) as $bottom
    | "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 860 \($bottom + 30)\" role=\"img\"><title>Write outage of each run, logarithmic</title>\(style)",
      ([10, 100, 1000, 10000, 100000][] | . as $t | "<line class=\"grid\" x1=\"\(x_of($t))\" x2=\"\(x_of($t))\" y1=\"30\" y2=\"\($bottom)\"/>"
        + "<text x=\"\(x_of($t))\" y=\"22\" text-anchor=\"middle\" class=\"dim\">\(if $t < 1000 then "\($t) ms" else "\($t / 1000) s" end)</text>"),
      "<text x=\"722\" y=\"22\" class=\"dim\">median</text><text x=\"790\" y=\"22\" class=\"dim\">max</text>",
      (range($g | length) as $i | $g[$i] as $r | $rows.at[$i] as $y | ($i == 0 or $g[$i - 1][0].fault != $r[0].fault) as $first
        | (if $first then "<line class=\"rule\" x1=\"4\" x2=\"856\" y1=\"\($y - 15)\" y2=\"\($y - 15)\"/><text x=\"4\" y=\"\($y + 4)\" class=\"b\">\($r[0].fault | fault_name | esc)</text>" else "" end)
          + "<text x=\"132\" y=\"\($y + 4)\" style=\"fill:\($r[0].system | colour)\">\($r[0].system | system_name | esc)</text>"
          + "<text x=\"292\" y=\"\($y + 4)\" text-anchor=\"end\" class=\"dim\">\($r[0].durability) \($r | length)×</text>",
          ($r | dots($y)),
          ([$r[].outage_ms] | rank(50)) as $m | "<line x1=\"\(x_of($m))\" x2=\"\(x_of($m))\" y1=\"\($y - 8)\" y2=\"\($y + 8)\" stroke=\"#000\" stroke-width=\"1.5\"/>"
            + "<text x=\"722\" y=\"\($y + 4)\">\($m | human)</text><text x=\"790\" y=\"\($y + 4)\" class=\"dim\">\([$r[].outage_ms] | max | human)</text>"),
      "<text x=\"4\" y=\"\($bottom + 20)\" class=\"dim\">Each dot is a run, the line their median; time without an acknowledged write, logarithmic.</text></svg>";

def shades: ["#08519c", "#3182bd", "#6baed6", "#9ecae1", "#fdae6b"];
def phases_svg: with_phases as $g | ($g | length) as $n
    | ([$g[] | . as $r | [steps[] as $k | ($r | median_of($k)) // 0] | add] | (max // 1)) as $widest
    | "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 860 \(50 + 26 * $n)\" role=\"img\"><title>Phases of a failover, medians in milliseconds</title>\(style)",
      (range(5) as $k | "<rect x=\"\(210 + 110 * $k)\" y=\"6\" width=\"12\" height=\"12\" fill=\"\(shades[$k])\"/><text x=\"\(226 + 110 * $k)\" y=\"16\">\(steps[$k] | rtrimstr("_ms"))</text>"),
      (range($n) as $i | $g[$i] as $r | (30 + 26 * $i) as $y
        | "<text x=\"4\" y=\"\($y + 14)\"><tspan class=\"b\">\($r[0].fault | fault_name | esc)</tspan> <tspan class=\"dim\">\($r[0].durability) \($r | length)×</tspan></text>",
          (reduce range(5) as $k ({x: 210, out: ""}; (($r | median_of(steps[$k])) // 0) as $ms | (560 * $ms / $widest) as $w
            | .out += "<rect x=\"\(.x | tenth)\" y=\"\($y)\" width=\"\($w | tenth)\" height=\"18\" fill=\"\(shades[$k])\"/>"
                + (if $w > 26 then "<text x=\"\(.x + $w / 2 | round)\" y=\"\($y + 13)\" text-anchor=\"middle\" style=\"fill:\(if $k < 2 then "#fff" else "#222" end)\">\($ms)</text>" else "" end)
            | .x += $w) | .out + "<text x=\"\(.x + 6 | round)\" y=\"\($y + 13)\" class=\"dim\">\([steps[] as $k | ($r | median_of($k)) // 0] | add) ms</text>")),
      "</svg>";
