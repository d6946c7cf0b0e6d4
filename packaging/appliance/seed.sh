# shellcheck shell=sh disable=SC2154
# seed.sh: takes what the seed has for the disk at $votes, and prints what was taken and what was not. Part of init, which
# provides as_witness and give_to_witness. witness/seed.h decides about the member directories.

has_members() {
    for conf in "$votes"/members/*/node.conf; do [ -f "$conf" ] && return; done
    return 1
}

# Windows and some tools for CD images change the case of a name, and Notepad appends ".txt".
find_file() { # directory, name
    found=$(find "$1" -mindepth 1 -maxdepth 1 \( -iname "$2" -o -iname "$2.txt" \)) || return
    printf '%s\n' "$found" | sort | head -n 1
}
copy_file() { # directory, name, other directory
    path=$(find_file "$1" "$2") || return
    [ -z "$path" ] || cp "$path" "$3/$2"
}

# The vote file is not among these files. A seed can be read any number of times, so that file could be older than a vote.
stage_member() { # directory on the seed, its copy
    mkdir -p "$2/state" || return
    for name in node.conf cluster member.key; do copy_file "$1" "$name" "$2" || return; done
    find "$1" -mindepth 2 -iname node.conf | sed "s|^${1%/*}/\(.*\)/[^/]*$|NOT TAKEN from the seed: \"\1\", which is inside another member directory.|"
    state=$(find_file "$1" state) || return
    for name in roster member.key; do [ -z "$state" ] || copy_file "$state" "$name" "$2/state" || return; done
}

find_cluster() { awk '$1 == "name" { print $2 }' "${1%/*}/cluster" | tr -d '\r'; } # node.conf
list_log_keepers() { grep -lE '^[[:space:]]*keep_wal[[:space:]=][^#1-9]*[1-9]' "$votes"/members/*/node.conf 2>/dev/null; }

# A seed that was made for another purpose easily lacks the option.
report_lost_logs() { # what list_log_keepers printed before
    printf '%s\n' "$1" | while IFS= read -r conf; do
        [ ! -f "$conf" ] || grep -qE '^[[:space:]]*keep_wal[[:space:]=]' "$conf" ||
            echo "WARNING: the witness of cluster \"$(find_cluster "$conf")\" NO LONGER KEEPS WAL, because this seed does not set keep_wal."
    done
}

copy_with_keep_wal() { # node.conf, its copy, size
    lines=$(cat "$1") && cp -p "$1" "$2" || return
    printf '%s\nkeep_wal = %s\n' "$(printf '%s\n' "$lines" | sed '/^[[:space:]]*keep_wal[[:space:]=]/d')" "$3" >"$2"
}

set_keep_wal() { # contents of the file
    size=$(printf '%s\n' "$1" | grep -vE '^[[:space:]]*(#|$)' | head -n 1)
    for conf in "$votes"/members/*/node.conf; do
        [ -f "$conf" ] || continue
        if said=$(copy_with_keep_wal "$conf" "$conf.new" "$size" 2>&1) &&
            said=$(as_witness pgmesh-witness --config "$conf.new" --show keep_wal 2>&1); then
            sync
            mv "$conf.new" "$conf"
            echo "Cluster \"$(find_cluster "$conf")\": took keep_wal = $size."
        else
            rm -f "$conf.new"
            echo "The file keep_wal on the seed was ignored for cluster \"$(find_cluster "$conf")\": $said"
        fi
    done
}

# Copies the seed to $votes/new, and sets $keep_wal if it has that file.
stage_seed() { # directory
    unset keep_wal
    rm -rf "$votes/new" "$votes/network.new"
    mkdir "$votes/new"

    for entry in "$1"/*; do
        case $(printf '%s' "${entry##*/}" | tr '[:upper:]' '[:lower:]') in
            network | network.txt) cp "$entry" "$votes/network.new" ;;
            remove | remove.txt) read_text "$entry" >"$votes/new/remove" ;;
            keep_wal | keep_wal.txt) keep_wal=$(read_text "$entry") ;;
            'system volume information' | '*') ;;
            *)
                conf=$(find_file "$entry" node.conf) || return
                if [ -n "$conf" ]; then
                    stage_member "$entry" "$votes/new/${entry##*/}"
                else
                    echo "NOT TAKEN from the seed: \"${entry##*/}\", which is not a directory with a node.conf."
                fi
                ;;
        esac || return
    done
}

import_seed() { # directory
    former_keepers=$(list_log_keepers)

    # A part of a seed can be valid and still be wrong, such as half of node.conf, or a member without the file keep_wal.
    if ! stage_seed "$1" 2>&1; then
        echo "NOT TAKEN from the seed: all files, because \"${entry##*/}\" could not be copied."
        rm -rf "$votes/new" "$votes/network.new"
        return
    fi

    chmod -R u=rwX,go= "$votes/new"
    give_to_witness "$votes/new" "$votes/members"
    sync
    [ ! -e "$votes/network.new" ] || { mv "$votes/network.new" "$votes/network" 2>&1 && echo 'Took the file "network" from the seed.'; }
    as_witness pgmesh-witness --install-seed "$votes/new" "$votes/members" 2>&1
    rm -rf "$votes/new"

    [ -z "${keep_wal+set}" ] || set_keep_wal "$keep_wal"
    report_lost_logs "$former_keepers"
    sync
}
