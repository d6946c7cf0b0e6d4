---
- name: Change node.conf
  vars:
    pgmesh_wanted: "{{ pgmesh_conf | pgmesh_apply_settings(pgmesh_implied + pgmesh_settings, pgmesh_member_options, pgmesh_first_lines) }}"
  when: pgmesh_wanted != pgmesh_conf
  block:
    - name: Write the new node.conf beside the old one
      ansible.builtin.copy:
        content: "{{ pgmesh_wanted }}"
        dest: "{{ pgmesh_etc }}/node.conf.new"
        mode: "0600"
      no_log: true

    # This is one step on the host, so that an interrupted play cannot leave a file that the member has not accepted.
    - name: Check the new node.conf, install it and reload the member
      ansible.builtin.shell:
        chdir: "{{ pgmesh_etc }}"
        cmd: |
          set -e
          trap '' HUP
          trap 'rm -f node.conf.new' EXIT
          reload() { ! systemctl is-active --quiet "$1" || systemctl reload "$1"; }
          chown --reference=node.conf node.conf.new
          chmod --reference=node.conf node.conf.new
          pgmesh config check "$PWD/node.conf.new"
          cp -p node.conf node.conf.before
          mv node.conf.new node.conf
          for unit in {{ pgmesh_unit }} pgmesh-relay@{{ pgmesh_name }} pgmesh-http@{{ pgmesh_name }}; do
              reload "$unit" && continue
              journalctl --no-pager --lines=10 --unit="$unit" >&2
              mv node.conf.before node.conf
              reload {{ pgmesh_unit }}
              exit 1
          done
      throttle: 1
      changed_when: true
