# Prints each exit status and documented JSON value of $old that $new has lost or changed. Both come from answers.sh, and
# $manual is the JSON reference of the old version.

# Of measurements, positions, passing states, random identifiers and sentences, only the type must stay.
def varies:
    test("_(ms|us|s|bytes|at|id)$|lsn$") or
    IN("at", "version", "pgmesh_version", "round", "nonce", "from_time", "until", "bytes", "room", "files", "connections", "xid_age",
       "grants", "text", "message", "detail", "hint", "fact", "sentence", "trouble", "kept", "replaced_data", "last_transaction",
       "system_identifier", "data_dir", "roster", "certificate", "certificate_before", "archived_until", "warm");

# The contents of these depend on which member happened to be first, or on how far cache warming has come.
def is_race:
    IN("ballot", "hears", "counters", "host", "progress", "events", "promises", "accepted", "seals", "asked_ms", "judged_ms", "warm_percent");

($manual | [scan("[`\"]([a-z_]+)[`\"]")[0]] | INDEX(.)) as $documented
| ($new | INDEX(.command)) as $answers
| $old[]
| . as $before
| paths(type | IN("string", "number", "boolean")) as $path
| [$path[] | strings] as $keys
| select($documented[$keys[-1]] and ($keys | any(is_race) | not))
| ($before | getpath($path)) as $was
| (try ($answers[$before.command] | getpath($path)) catch null) as $is
| select(if $keys[-1] | varies then ($was | type) != ($is | type) else $was != $is end)
| "\(.command): \($path | map(tostring) | join(".")) was \($was | tojson), and is \($is | tojson)"
