# shellcheck shell=sh disable=SC2154
# seed.sh: takes what the seed has for the disk at $votes, and prints what was taken and what was not. Part of init, which
# provides as_witness and give_to_witness. witness/seed.h decides about the member directories.

has_members() {
    for conf in "$votes"/members/*/node.conf; do [ -f "$conf" ] && return; done
    return 1
}

# Windows and some tools for CD images change the case of a name, and Notepad appends ".txt".
find_file() { # directory, name
    find "$1" -mindepth 1 -maxdepth 1 \( -iname "$2" -o -iname "$2.txt" \) 2>/dev/null | sort | head -n 1
}
copy_file() { # directory, name, other directory
    path=$(find_file "$1" "$2")
    [ -z "$path" ] || cp "$path" "$3/$2" || echo "Could not copy \"${path#"$seed_root"/}\" from the seed."
}

# The vote file is not among these files. A seed can be read any number of times, so that file could be older than a vote.
stage_member() { # directory on the seed, its copy
    mkdir -p "$2/state"
    for name in node.conf cluster member.key; do copy_file "$1" "$name" "$2"; done
    state=$(find_file "$1" state)
    for name in roster member.key; do [ -z "$state" ] || copy_file "$state" "$name" "$2/state"; done
}

find_cluster() { awk '$1 == "name" { print $2 }' "${1%/*}/cluster" | tr -d '\r'; } # node.conf
list_log_keepers() { grep -lE '^[[:space:]]*keep_wal[[:space:]=]' "$votes"/members/*/node.conf 2>/dev/null; }

# A seed that was made for another purpose easily lacks the option.
report_lost_logs() { # what list_log_keepers printed before
    keepers=$(list_log_keepers)
    printf '%s\n' "$1" | while IFS= read -r conf; do
        [ ! -f "$conf" ] || printf '%s\n' "$keepers" | grep -qxF "$conf" ||
            echo "WARNING: the witness of cluster \"$(find_cluster "$conf")\" NO LONGER KEEPS WAL, because this seed does not set keep_wal."
    done
}

set_keep_wal() { # file with the size
    size=$(read_text "$1" | head -n 1)
    for conf in "$votes"/members/*/node.conf; do
        [ -f "$conf" ] || continue
        cp -p "$conf" "$conf.new"
        sed '/^[[:space:]]*keep_wal[[:space:]=]/d' "$conf" | awk -v size="$size" '1; END { print "keep_wal = " size }' >"$conf.new"
        if said=$(as_witness pgmesh-witness --config "$conf.new" --show keep_wal 2>&1); then
            sync
            mv "$conf.new" "$conf"
            echo "Cluster \"$(find_cluster "$conf")\": took keep_wal = $size."
        else
            rm -f "$conf.new"
            echo "The file keep_wal on the seed was ignored for cluster \"$(find_cluster "$conf")\": $said"
        fi
    done
}

take_network_file() { # file
    if cp "$1" "$votes/network.new" && sync && mv "$votes/network.new" "$votes/network"; then
        echo 'Took the file "network" from the seed.'
    else
        echo 'Could not copy the file "network" from the seed.'
    fi
}

import_seed() { # directory
    seed_root=$1
    former_keepers=$(list_log_keepers)
    rm -rf "$votes/new"
    mkdir "$votes/new"

    for entry in "$seed_root"/*; do
        case $(printf '%s' "${entry##*/}" | tr '[:upper:]' '[:lower:]') in
            network | network.txt) take_network_file "$entry" ;;
            remove | remove.txt) read_text "$entry" >"$votes/new/remove" ;;
            keep_wal | keep_wal.txt | 'system volume information' | '*') ;;
            *)
                if [ -n "$(find_file "$entry" node.conf)" ]; then
                    stage_member "$entry" "$votes/new/${entry##*/}"
                else
                    echo "NOT TAKEN from the seed: \"${entry##*/}\", which is not a directory with a node.conf."
                fi
                ;;
        esac
    done

    chmod -R u=rwX,go= "$votes/new"
    give_to_witness "$votes/new" "$votes/members"
    sync
    as_witness pgmesh-witness --install-seed "$votes/new" "$votes/members" 2>&1
    rm -rf "$votes/new"

    path=$(find_file "$seed_root" keep_wal)
    [ -z "$path" ] || set_keep_wal "$path"
    report_lost_logs "$former_keepers"
    sync
}
