---
# The control node may have another PostgreSQL than the hosts, or none, so it must not choose the data directory.
- name: Choose the data directory
  ansible.builtin.set_fact:
    pgmesh_spec: "{{ pgmesh_spec }},data=/var/lib/{{ 'pgsql' if pgmesh_is_el else 'postgresql' }}/{{ pgmesh_major }}/{{ pgmesh_cluster }}"
  when:
    - pgmesh_role == 'database'
    - ([pgmesh_member_options] + pgmesh_settings + pgmesh_init_options) | join(',') is not search('(^|[,= ])data(_dir)? *=')

- name: Create the cluster on the control node
  delegate_to: localhost
  become: false
  run_once: true
  block:
    - name: Create the root key, the operator's key and the members' files
      pgmesh_command:
        arguments: "{{ ['init', '--cluster=' ~ pgmesh_cluster, '--out=' ~ pgmesh_out | default(pgmesh_dir), '--passphrase-file=fd:0']
          + pgmesh_members | map(attribute='host') | map('extract', hostvars, 'pgmesh_spec') | map('regex_replace', '^', '--member=') | list
          + pgmesh_servers | map(attribute='settings') | list | pgmesh_share_settings
          + (pgmesh_init_options | pgmesh_drop_bootstrap + pgmesh_plan.init_options if pgmesh_plan.rebuilds else pgmesh_init_options) }}"
        secret: "{{ pgmesh_root_secret }}"

    - name: Note that the cluster is new
      ansible.builtin.file:
        path: "{{ pgmesh_out | default(pgmesh_dir) }}/cluster.new"
        state: touch
        mode: "0600"

    - name: Keep the directory private
      ansible.builtin.file:
        path: "{{ pgmesh_dir }}"
        mode: "0700"

- name: Give the operator's key its own passphrase
  ansible.builtin.include_tasks: keys.yml
  vars:
    pgmesh_has_new_keys: true
