# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh.
# role.sh: plays single task files of the Ansible role, without booted hosts. The test writes $work/inventory and $work/facts.yml.

play() { # task files, options of ansible-playbook...
    local part
    {
        printf -- '- hosts: pgmesh\n  gather_facts: false\n  any_errors_fatal: true\n  tasks:\n    - import_tasks: facts.yml\n'
        for part in $1; do
            echo "    - import_role: {name: $LIVE_ROOT/packaging/ansible/roles/pgmesh, tasks_from: $part}"
        done
    } >"$work/play.yml"

    HOME=$work PATH=$work/bin:$LIVE_BIN:$PATH LC_ALL=C.UTF-8 PYTHONDONTWRITEBYTECODE=1 ANSIBLE_PIPELINING=True ANSIBLE_REMOTE_TMP=$work/tmp \
        ansible-playbook -vvv -i "$work/inventory" "$work/play.yml" "${@:2}" </dev/null 2>&1 | tee -a "$work/log/plays.txt" >"$work/play.txt"
    return "${PIPESTATUS[0]}"
}
print_failure() { sed -n '/^\(fatal\|failed\|ERROR\)/,$p' "$work/play.txt"; }
explain_failure() {
    print_failure | grep -E 'msg|ERROR|stderr"' | cut -c 1-700 | sed 's/^/# /'
    return 1
}
played() { play "$@" || explain_failure; }
refuses() { # words, arguments of play...
    if play "${@:2}" || [[ $(print_failure) != *"$1"* ]]; then explain_failure; fi
}
changes_nothing() { played "$@" && ! grep -q '^changed:' "$work/play.txt"; }
