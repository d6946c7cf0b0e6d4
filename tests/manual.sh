#!/usr/bin/env bash
# Does the manual fit the tree?  Every source file that a page names exists, every link from one page to another arrives, the
# JSON reference has every field of the recorded replies, and the generated sections of docs/reference are what
# "make docs" writes now.  The messages that the Ansible role looks for exist too, and a README's table of
# directories is complete.  No comment names a page or a function that does not exist (tests/static/references.py),
# and names use the architecture's words for what is wrong (tests/static/words.py).
#
#   tests/manual.sh               checks this tree
#   tests/manual.sh --self-test   breaks each of these in a copy, and demands that it is reported
set -uo pipefail
self=$(cd "$(dirname "$0")" && pwd)/$(basename "$0")
cd "${MANUAL_ROOT:-$(dirname "$0")/..}" || exit 1
status=0

# The self-test sets MANUAL_ONLY to the one check that it needs.
verdict() { # what, function that prints complaints
    local complaints
    [ "${MANUAL_ONLY:-$2}" = "$2" ] || return 0
    complaints=$("$2")
    if [ -z "$complaints" ]; then
        echo "ok $1"
    else
        printf '%s\nnot ok %s\n' "$complaints" "$1"
        status=1
    fi
}

missing_files() {
    local page path
    grep -roE --include='*.md' '\b(policy|mesh|node|witness|tests|packaging)/[a-z0-9_/.-]+\.(c|h|sh|txt|pml)\b' README.md docs |
        sort -u | while IFS=: read -r page path; do
        [ -e "$path" ] || echo "$page names $path, which does not exist"
    done
}

# Anchors are made of headings as GitHub makes them.
# shellcheck disable=SC2016
broken_links() {
    find README.md docs policy mesh node witness tests -name '*.md' | sort | xargs perl -CSD -Mutf8 -e '
        use File::Basename;
        sub plain { my $path = shift; 1 while $path =~ s{(^|/)(?!\.\./)[^/]+/\.\./}{$1}; $path =~ s{(^|/)\./}{$1}g; $path }
        my (%anchor, @links);
        for my $page (@ARGV) {
            open my $in, "<:utf8", $page or die; my %seen;
            $anchor{$page}{""} = 1;
            while (<$in>) {
                if (/^#+ +(.*?)\s*$/) {
                    my $name = lc $1;
                    $name =~ s/\]\([^)]*\)//g; $name =~ s/[^\w\- ]//g; $name =~ s/ /-/g;
                    $anchor{$page}{$seen{$name}++ ? "$name-" . ($seen{$name} - 1) : $name} = 1;
                }
                push @links, [$page, $1] while /\]\(([^)\s]+)\)/g;
            }
        }
        for (@links) {
            my ($page, $link) = @$_;
            next if $link =~ /^[a-z]+:/;
            my ($path, $to) = split /#/, $link, 2;
            $path = $path eq "" ? $page : plain((dirname($page) eq "." ? "" : dirname($page) . "/") . $path);
            my $ok = defined $to && $path =~ /\.md$/ ? $anchor{$path}{$to} : -e $path;
            print "$page links to $link, which does not exist\n" unless $ok;
        }'
}

# The Ansible role recognizes some results by their words.
reworded_messages() {
    local task source words
    while read -r task source words; do
        grep -qF -- "$words" "packaging/ansible/roles/pgmesh/tasks/$task" && grep -q -- "^[^*]*\".*$words" "mesh/cli/$source" ||
            echo "$task of the Ansible role and $source do not both have \"$words\""
    done <<'ROWS'
admit.yml members/replace.c it is running
applications.yml members/hosts_key.c no member of the cluster is in site
create.yml join/join_server.c pgmesh join
restore_wait.yml ../../node/pg/restore/pg_restore_backup.c restored the backup
schedules.yml operate/backup.c is unchanged
../library/pgmesh_key.py ../io/crypto/keys_sealed.c could not decrypt
ROWS
}

unlisted_directories() {
    local readme directory
    grep -rl --include=README.md '^| Directory |' policy mesh node witness | while read -r readme; do
        for directory in "${readme%README.md}"*/; do
            grep -q "^|[^|]*\`$(basename "$directory")/\`" "$readme" || echo "$readme has no row for $directory"
        done
    done
}

# The keys of "rejected" and "refused" are reasons, not fields.
undocumented_fields() {
    local fields known
    fields=$(jq -r 'paths | select(.[-2] != "rejected" and .[-2] != "refused") | .[-1] | strings' \
        tests/cli/recorded/*.json tests/page/recorded/*.json) || echo 'could not read the recorded replies'
    known=$(grep -ohP '[`".]\K[a-z_]+(?=[`".[])' docs/reference/json.md docs/reference/events.md | sort -u)
    sort -u <<<"$fields" | grep -vxF "$known" | sed 's|.*|the field "&" is not in docs/reference/json.md|'
}

# The program as it was built last. The self-test runs it from a copy of the tree.
pgmesh=${MANUAL_PGMESH:-$(realpath -m "${BUILDDIR:-build}/default/pgmesh")}

stale_sections() { packaging/docs/generate.py --check "$pgmesh" 2>&1 || echo "exit status $?"; }
stale_references() { tests/static/references.py 2>&1 || echo "exit status $?"; }
undefined_words() { tests/static/words.py 2>&1 || echo "exit status $?"; }

# A row without a complaint must pass, which keeps a check from refusing everything.
self_test() {
    local copy check change wanted said outcome
    copy=$(mktemp -d)
    # shellcheck disable=SC2064
    trap "rm -rf '$copy'" EXIT
    mkdir "$copy/sound"
    cp -R LICENSE README.md docs policy mesh node witness tests packaging "$copy/sound/"
    while IFS='|' read -r check change wanted; do
        # Hard links are quick. A row must therefore replace a file, as "sed -i" does, and never write into it.
        rm -rf "$copy/changed"
        cp -Rl "$copy/sound" "$copy/changed"
        (cd "$copy/changed" && eval "$change")
        outcome=passed
        said=$(MANUAL_ROOT=$copy/changed MANUAL_PGMESH=$pgmesh MANUAL_ONLY=$check "$self") || outcome=failed
        if [ -z "$wanted" ]; then
            [ "$outcome" != passed ] || [[ $said != ok* ]] || { echo "ok accepted: $change"; continue; }
            printf '%s\nnot ok accepted: %s\n' "$said" "$change"
            status=1
        elif [ "$outcome" = failed ] && grep -qF "$wanted" <<<"$said"; then
            echo "ok reported: $wanted"
        else
            echo "not ok reported: $wanted"
            status=1
        fi
    done <<'ROWS'
missing_files|mv policy/verdict.c policy/judge.c|docs/internals/architecture.md names policy/verdict.c, which does not exist
broken_links|mv docs/deploy/planning.md docs/size.md|docs/README.md links to deploy/planning.md, which does not exist
broken_links|sed -i 's/^## Durability/## Commits/' docs/guides/replication.md|docs/runbooks/README.md links to ../guides/replication.md#durability, which does not exist
stale_sections|sed -i 's/VOTERS_MAX = 9/VOTERS_MAX = 7/' policy/base.h|section "limits" of docs/reference/limits.md is stale
stale_sections|sed -i 's/"pgmesh_term"/"pgmesh_terms"/' mesh/http/api/metrics.c|section "metrics" of docs/reference/metrics.md is stale
stale_sections|sed -i 's/"+ready"/"+up"/' mesh/core/state/event_table.h|section "events" of docs/reference/events.md is stale
stale_sections|sed -i 's/^pgmesh_wait: 600/pgmesh_wait: 60/' packaging/ansible/roles/pgmesh/defaults/main.yml|section "role-variables" of docs/reference/ansible-variables.md is stale
stale_sections|sed -i 's/\tloses\t/\tfails\t/' packaging/pgbouncer/drivers.tsv|section "drivers" of docs/guides/applications.md is stale
stale_sections|sed -i '/^### lease$/d' docs/reference/configuration.md|section "options" of docs/reference/configuration.md is stale
stale_sections|sed -i '/generated: alerts/d' docs/reference/alerts.md|no page of docs/reference has the section "alerts"
stale_sections|sed -i 's/VOTERS_MAX/VOTES_MAX/' policy/base.h|found no VOTERS_MAX in policy/base.h
reworded_messages|sed -i 's/: it is running/: it runs/' mesh/cli/members/replace.c|do not both have "it is running"
undocumented_fields|sed -i 's/uptime_ms//' docs/reference/json.md|the field "uptime_ms" is not in docs/reference/json.md
unlisted_directories|mkdir mesh/io/new|mesh/io/README.md has no row for mesh/io/new/
broken_links|rm node/port/README.md|node/README.md links to port/README.md, which does not exist
stale_references|echo '/* See docs/gone.md. */' >policy/new.c|policy/new.c:1 names docs/gone.md, which does not exist
stale_references|echo '// See docs/protocol.md.' >policy/new.c|policy/new.c:1 names docs/protocol.md, which has moved
stale_references|printf '\n/* (docs/README.md, "The\n * gone") */' >policy/new.h|policy/new.h:2 names the section "The gone", which docs/README.md does not have
stale_references|echo '# See policy/gone.h.' >tests/new.sh|tests/new.sh:1 names policy/gone.h, which does not exist
stale_references|printf '/* Call quorum_%s() first. */' gone >policy/new.c|policy/new.c:1 names quorum_
stale_references|sed -i 's/verdict_[j]udge/verdict_find/' $(grep -rl 'verdict_[j]udge' policy mesh node tests)|names verdict_j
stale_references|echo '/* See quorum_reached() and docs/README.md, "The manual". */' >policy/new.c|
stale_references|echo 'char *text = "/* docs/gone.md */";' >policy/new.c|
stale_references|echo '/* See docs/gone.md. */' >policy/new.c; sed -i '1i policy/new.c' tests/lint-exempt.txt|
undefined_words|echo 'int find_flaw(void);' >policy/new.h|policy/new.h has the name find_flaw
undefined_words|touch node/pg_snags.c|node/pg_snags.c has the name pg_snags
undefined_words|echo 'int cutover_obstacle;' >policy/new.c|policy/new.c has the name cutover_obstacle
undefined_words|echo 'char *by_default = "flaw"; /* a flaw */' >policy/new.c|
undefined_words|echo 'int flaw;' >policy/new.c; sed -i '1i policy/new.c' tests/lint-exempt.txt|
ROWS
}

case ${1:-} in
    '') ;;
    --self-test) self_test; exit "$status" ;;
    *) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2 ;;
esac
verdict 'files that the manual names exist' missing_files
verdict 'links of the manual arrive' broken_links
verdict 'every field of the recorded replies is documented' undocumented_fields
verdict 'the messages that the Ansible role looks for exist' reworded_messages
verdict 'each directory has its row in a README' unlisted_directories
verdict 'the generated reference is current' stale_sections
verdict 'pages and functions that comments name exist' stale_references
verdict "names use the architecture's words" undefined_words
exit "$status"
