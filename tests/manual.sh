#!/usr/bin/env bash
# Does the manual fit the tree?  Every source file that a page names exists, every link
# from one page to another arrives, and docs/reference/configuration.md has the options that the programs have.
#
#   tests/manual.sh               checks this tree
#   tests/manual.sh --update      writes docs/reference/configuration.md anew
#   tests/manual.sh --self-test   breaks each of these in a copy, and demands that it is reported
set -uo pipefail
self=$(cd "$(dirname "$0")" && pwd)/$(basename "$0")
cd "${MANUAL_ROOT:-$(dirname "$0")/..}" || exit 1
status=0

verdict() { # what, complaints
    if [ -z "$2" ]; then
        echo "ok $1"
    else
        printf '%s\nnot ok %s\n' "$2" "$1"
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
    find README.md docs -name '*.md' | sort | xargs perl -CSD -Mutf8 -e '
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

# Of the programs as they were built last.
pgmesh=${BUILDDIR:-build}/default/pgmesh
print_options() {
    printf '# Every option of node.conf\n\n'
    printf 'Made by `tests/manual.sh --update`. Each line tells what the option does, its values, and its default behind the `#`.\n\n'
    "$pgmesh" config sample | sed 's/^\(.\)/    \1/'
}
outdated_options() {
    print_options | cmp -s - docs/reference/configuration.md ||
        echo 'docs/reference/configuration.md is not what the programs print: tests/manual.sh --update'
}

self_test() {
    local copy change wanted said
    copy=$(mktemp -d)
    # shellcheck disable=SC2064
    trap "rm -rf '$copy'" EXIT
    while IFS='|' read -r change wanted; do
        rm -rf "${copy:?}"/*
        cp -R LICENSE README.md docs policy mesh node witness tests packaging "$copy/"
        (cd "$copy" && eval "$change")
        if ! said=$(MANUAL_ROOT=$copy "$self") && grep -qF "$wanted" <<<"$said"; then
            echo "ok reported: $wanted"
        else
            echo "not ok reported: $wanted"
            status=1
        fi
    done <<'ROWS'
mv policy/quorum.c policy/majority.c|docs/internals/model.md names policy/quorum.c, which does not exist
mv docs/deploy/planning.md docs/size.md|docs/README.md links to deploy/planning.md, which does not exist
sed -i 's/^## Durability/## Commits/' docs/guides/replication.md|docs/runbooks/README.md links to ../guides/replication.md#durability, which does not exist
ROWS
}

case ${1:-} in
    '') ;;
    --self-test) self_test; exit "$status" ;;
    --update) print_options >docs/reference/configuration.md; exit ;;
    *) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2 ;;
esac
verdict 'files that the manual names exist' "$(missing_files)"
verdict 'links of the manual arrive' "$(broken_links)"
if [ -x "$pgmesh" ]; then
    verdict 'docs/reference/configuration.md has the options of the programs' "$(outdated_options)"
fi
exit "$status"
