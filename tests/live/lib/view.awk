# Answers the questions that live tests ask many times a second of `pgmesh status --output json`. jq 1.6 needs 30 ms of
# processor time to start, which would be most of what a test costs. The nesting is read from the indentation.
#
#     awk -v question=primary -f view.awk      of several members' documents: the ready primary that most of them see
#     awk -v question=term -f view.awk         of several: the highest term
#     awk -v question=whole -v n=2 ...         of one: exits 0 when it is healthy, with n standbys in sync as configured
#     awk -v question=standby -v name=db2 ...  of one: exits 0 when that member is in recovery and streams

function is_whole() {
    return top["healthy"] == "true" && top["joint"] == "null" && streaming >= n &&
        (top["durability"] == "async" || n == 0 || in_sync >= n || (sites["wanted"] == 2 && sites["now"] == 2))
}

function end_member() {
    if (member["name"] == top["primary"] && member["ready"] == "true" && (member["name"] == top["self"] || member["state"] == "up"))
        votes[member["name"]]++
    if (member["role"] == "database" && member["streaming"] == "true" && member["state"] == "up")
        streaming++
    if (member["name"] == name && member["postgres"] == "recovery" && member["streaming"] == "true")
        is_standby = 1
    split("", member)
}

{
    depth = (match($0, /[^ ]/) - 1) / 2
    key = $1
    value = $2
    gsub(/[":]/, "", key)
    gsub(/[",]/, "", value)
}
depth == 0 && $1 == "{" { split("", top) }
depth == 1 { top[section = key] = value }
depth == 1 && key == "term" && (term == "" || value + 0 > term + 0) { term = value }
depth == 2 && section == "commit_sites" { sites[key] = value }
# A new primary inherits a set that names itself, and that protects nothing.
depth == 3 && section == "sync" { in_sync += $1 !~ "^\"" top["primary"] "\",?$" }
depth == 3 && section == "members" { member[key] = value }
depth == 2 && section == "members" && $1 ~ /^}/ { end_member() }

END {
    if (question == "whole")
        exit !is_whole()
    if (question == "standby")
        exit !is_standby
    if (question == "term" && term != "")
        print term
    if (question == "primary") {
        for (candidate in votes)
            if (best == "" || votes[candidate] > votes[best] || (votes[candidate] == votes[best] && candidate > best))
                best = candidate
        if (best != "")
            print best
    }
}
