# shellcheck shell=bash
# plan.sh: the steps of a life, as a function of its seed alone. A plan is text, with one step in each line:
#
#     cluster layout=two durability=strict postgres=default regions=off crowd=off library=off
#     wal-held
#     reload P
#     kill-primary
#     repair
#
# P is the primary when the step begins, and S and T are the first and the last of the other database servers. What a step does
# stays in place until the next `repair`, so the steps of an episode overlap.

declare -A CLUSTER_CHOICES=(
    [layout]='two two two three three three three six'
    [durability]='sync sync strict strict async'
    [postgres]='default default default default default 16 17 18'
    [regions]='off off on'
    [crowd]='off off off off off on' # pgbench, and a writer through PgBouncer
    [library]='off on'               # the commit library, and the clients of list_append.py
    [production]='on on on off'      # see production.sh
    [archive]='pgbackrest pgbackrest pgbackrest cp stream barman'
    [repositories]='1 2'             # of pgBackRest
    [filled]='0 0 70'                # the percentage to which the data disks are filled
    [keep_wal]='off on'              # wit1 keeps WAL
    [segments]='64 4 16'             # MB; the disks are not filled with the largest
    [repeat]='off on'                # change-again follows each change of primary
)
CLUSTER_KEYS=(layout durability postgres regions crowd library production archive repositories filled keep_wal segments repeat)
# These keys take their next value after so many seeds, so twelve consecutive lives have each combination once.
declare -A SEEDS_PER_VALUE=([keep_wal]=1 [repeat]=2 [segments]=4)
CHANGES_PRIMARY='@(switchover|drill|failover|force-failover|kill-primary)'

rows_of() { sed '/^#/d; /^$/d; s/ *| */|/g' "$1"; } # file of a table

# The generator is ours, because $RANDOM differs between versions of bash.
roll() { # sides: sets `rolled`, from 0
    dice=$(((dice * 48271) % 2147483647))
    rolled=$((dice / 7 % $1))
}
pick() { roll $#; shift "$rolled"; picked=$1; } # choices...: sets `picked`

print_step() { # name, [argument]; `line` has the cluster's settings
    echo "$1${2:+ $2}"
    # shellcheck disable=SC2053 # It is a pattern.
    [[ $line != *repeat=on* || $1 != $CHANGES_PRIMARY ]] || echo change-again
}

draw_plan() { # seed, episodes, KEY=VALUE...; `only` may list the steps to draw from
    local dice rolled picked key setting line=cluster name weight arguments choices urn=() faults episode left
    local -A arguments_of=()
    dice=$(($(cksum <<<"$1" | cut -d' ' -f1) % 2147483646 + 1))
    for key in "${CLUSTER_KEYS[@]}"; do
        read -ra choices <<<"${CLUSTER_CHOICES[$key]}"
        if [[ -v SEEDS_PER_VALUE[$key] ]]; then picked=${choices[10#$1 / SEEDS_PER_VALUE[$key] % ${#choices[@]}]}; else pick "${choices[@]}"; fi
        line+=" $key=$picked"
    done
    for setting in "${@:3}"; do line="$(sed -E "s/ ${setting%%=*}=[^ ]*//" <<<"$line") $setting"; done
    echo "$line"

    while IFS='|' read -r name weight arguments _; do
        arguments_of[$name]=$arguments
        [[ -z ${only:-} || ,$only, == *",$name,"* ]] || continue
        while [ $((weight--)) -gt 0 ]; do urn+=("$name"); done
    done < <(rows_of "$LIFE/steps.txt")
    mapfile -t faults < <(rows_of "$LIFE/../faults.txt" | cut -d'|' -f1)
    for ((episode = 0; episode < $2; episode++)); do
        roll 4
        for ((left = rolled + 2; left > 0; left--)); do
            pick "${urn[@]}"
            name=$picked picked=''
            IFS=, read -ra choices <<<"${arguments_of[$name]}"
            [ "$name" != fault ] || choices=("${faults[@]}")
            [ "${#choices[@]}" = 0 ] || pick "${choices[@]}"
            print_step "$name" "${picked# }"
            # A step that wrote to a stalled disk would hang the test itself.
            [[ $name != fault || $picked != *stall* ]] || break
        done
        roll 3
        [ "$rolled" = 0 ] || print_step kill-primary
        echo repair
    done
}

# Each of these two prints what is wrong, or nothing.
find_bad_setting() { # KEY=VALUE...
    local word choices
    for word in "$@"; do
        [[ " ${CLUSTER_KEYS[*]} " == *" ${word%%=*} "* ]] || { echo "no cluster has $word; the keys are: ${CLUSTER_KEYS[*]}"; return; }
        choices=${CLUSTER_CHOICES[${word%%=*}]}
        [[ " $choices " == *" ${word#*=} "* ]] || { echo "no cluster has $word; the values are: $(xargs -n 1 <<<"$choices" | uniq | xargs)"; return; }
    done
}
find_bad_step() { # name, arguments; `arguments_of` and `fault_names` have the tables
    if [[ " $fault_names " == *" $1 "* && ! -v arguments_of[$1] ]]; then
        echo "there is no step \"$1\"; write \"fault $1\""
    elif [[ ! -v arguments_of[$1] ]]; then
        echo "there is no step \"$1\" (--list shows them)"
    elif [ "$1" = fault ]; then
        [[ -n $2 && " $fault_names " == *" $2 "* ]] || echo "there is no fault \"$2\" (--list shows them)"
    elif [ "$1" = wait ]; then
        [[ $2 =~ ^[0-9]+$ ]] || echo 'step "wait" takes a number of seconds'
    else
        [[ ", ${arguments_of[$1]}," == *", $2,"* ]] || echo "step \"$1\" takes: ${arguments_of[$1]:-no argument}"
    fi
}

check_plan() { # file: says what is wrong with it
    local name words number=0 last='' wrong='' fault_names
    local -A arguments_of=()
    [ -r "$1" ] || { echo "life.sh: cannot read $1" >&2; return 1; }
    while IFS='|' read -r name _ words _; do arguments_of[$name]=$words; done < <(rows_of "$LIFE/steps.txt")
    fault_names=$(rows_of "$LIFE/../faults.txt" | cut -d'|' -f1 | xargs)
    while [ -z "$wrong" ] && { read -r name words || [ -n "$name" ]; }; do
        number=$((number + 1))
        case $name in '' | \#*) continue ;; esac
        if [[ $name$words == *$'\r'* ]]; then
            wrong='the file has Windows line ends'
        elif [ -n "$last" ]; then
            wrong=$(find_bad_step "$name" "$words")
        elif [ "$name" = cluster ]; then
            # shellcheck disable=SC2086
            wrong=$(find_bad_setting $words)
        else
            wrong='the first line must be "cluster"'
        fi
        last=$name
    done <"$1"
    [ -n "$wrong" ] || [ "$last" = repair ] || wrong='the last line must be "repair"'
    [ -z "$wrong" ] || { echo "life.sh: $1, line $number: $wrong" >&2; return 1; }
}
