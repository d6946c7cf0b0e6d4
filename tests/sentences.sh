#!/usr/bin/env bash
# Members tell each other sentences, and tables give them codes and fields (mesh/io/client/answer_code.h, mesh/io/system/event_fields.c).
# A sentence that was reworded in the core would lose its code silently: each one in the tables must still be said there.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
status=0 n=0
# string literals in a row are one text
said=$(find mesh/core -name '*.c' -exec cat {} + | tr '\n' ' ' | sed -E 's/"[[:space:]]+"//g')
answers=$(grep -oE '^ +X\([A-Z_]+, "[a-z_]+", "[^"]+"\)' mesh/io/client/answer_code.h | sed -E 's/.*, "([^"]+)"\)$/\1/')
while read -r sentence; do
    n=$((n + 1))
    # said as a whole, or as the beginning of one
    if [[ $said == *"\"$sentence\""* || ($sentence == *: && $said == *"\"$sentence"*) ]]; then
        echo "ok answer \"$sentence\" is said"
    else
        echo "not ok answer \"$sentence\" is said nowhere in mesh/core: does it have a code under its new words?"
        status=1
    fi
done <<<"$answers"
# the words between the fields of an event's form
events=$(tr '\n' ' ' <mesh/io/system/event_fields.c | grep -oP '\{"[+-][a-z-]+",\s+"([^"\\]|\\.)*"\}' | sed -E 's/^\{"([^"]*)", +"(.*)"\}$/\1 \2/')
while read -r event form; do
    n=$((n + 1)) words=
    while read -r piece; do
        [[ $said == *"$piece"* ]] || words=$piece
    done < <(sed -E 's/\{[^}]*\}|: /\n/g' <<<"$form")
    if [[ $said == *"\"$event\""* && -z $words ]]; then
        echo "ok event $event is said with its fields"
    else
        echo "not ok event $event: \"$words\" is said nowhere in mesh/core: does it have its fields under its new words?"
        status=1
    fi
done <<<"$events"
# the other way round: what is said with a number, a member or a site has a form
forms=$(cut -d' ' -f2- <<<"$events" |
    sed -E 's/\\"/"/g; s/[].[()*+?^$|]/\\&/g; s/\{[a-z_]*\\\*\}/.*/g; s/\{[a-z_]+#\}/[0-9]+/g; s/\{[a-z_]+\}/[0-9A-Za-z.\/_-]+/g; s/^/^/; s/$/$/')
while read -r call; do
    [[ $call =~ %(ll)?[dux]|member_name\(|-\>(name|site) ]] || continue
    while read -r format; do
        [[ $format != '%s; bring %s back, '* ]] || continue # begins with the words of loss.c, which have forms
        n=$((n + 1))
        if sed -E 's/%(ll|08)?[duX]/1/g; s/%s/x/g' <<<"$format" | grep -qEf <(echo "$forms"); then
            echo "ok event \"$format\" has fields"
        else
            echo "not ok event \"$format\" has no form in mesh/io/system/event_fields.c"
            status=1
        fi
    done < <(grep -oP '"([^"\\]|\\.)*%([^"\\]|\\.)*"' <<<"$call" | sed -E 's/^"|"$//g; s/\\"/"/g')
done < <(grep -oP 'event_say\(\s*c,.*?\);' <<<"$said")
# scripts compare the codes, so the manual has them all
while read -r code; do
    if ! grep -q "\`$code\`" docs/reference/json.md; then
        echo "not ok the code \"$code\" of an answer is not in docs/reference/json.md"
        status=1
    fi
done < <(sed -nE 's/^ +X\([A-Z_]+, "([a-z_]+)".*/\1/p' mesh/io/client/answer_code.h | sort -u)
[ "$n" -gt 70 ] || { echo 'not ok sentences: hardly any was found'; status=1; }
exit "$status"
