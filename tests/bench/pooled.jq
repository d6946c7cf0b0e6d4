# pooled.jq: the tables of pooled.sh, from an array of all results.
include "page";

def pooled_series: [.[] | select(.pooled).origin];
def pooled_origin: (pooled_series[0].machine.pgbouncer // "PgBouncer") as $version
    | origin_of(pooled_series) | sub("separately"; "separately, with \($version)");

def setups: ["port", "routes", "patroni"];
def setup_name: {port: "pgmesh, local port", routes: "pgmesh, file of routes", patroni: "Patroni, fastest, HAProxy"}[.];
def events: ["host_cut", "postmaster_kill", "switchover", "restart", "partition"];
def event_name: {restart: "rolling restart"}[.] // fault_name;
def runs_of($setup; $event): map(select(.pooled == $setup and .event == $event));
def mean_and_most(f): map(f) | if max == 0 then "0" else "\(add / length | if . < 1 then (. * 100 | ceil / 100) else (. * 10 | round / 10) end) (\(max))" end;

def pooled: (["fault", "behind PgBouncer", "n", "failed requests", "of those, later", "broken connections", "longest wait: median", "max"] | @tsv),
    (events[] as $event | setups[] as $setup | runs_of($setup; $event) | select(. != [])
     | [($event | event_name), ($setup | setup_name), length, mean_and_most(.failed), mean_and_most(.later), mean_and_most(.broken),
        (map(.wait_ms) | (rank(50), max) | human)] | @tsv);

def pooled_price: (["server connections", "n", "SELECT 1, µs", "INSERT, µs"] | @tsv),
    (map(select(.pooled and .read_us)) | group_by(-.check_delay)[]
     | [(if .[0].check_delay == 0 then "tested" else "not tested" end), length, (map(.read_us), map(.write_us) | rank(50))] | @tsv);

def pooled_proof: setups[] as $setup | map(select(.pooled == $setup and .event)) | select(. != [])
    | "- \($setup | setup_name), through PgBouncer: \(map(.requests) | add) requests, \(map(.lost) | max) acknowledged rows missing, "
      + "\(map(.doubled) | max) stored twice, \(map(.wrong) | max) wrong results.";
