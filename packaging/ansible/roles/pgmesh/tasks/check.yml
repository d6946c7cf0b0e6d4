---
# A cluster is made of all its members at once, with keys that belong together.
- name: Check that every host of the group takes part
  ansible.builtin.assert:
    that: groups[pgmesh_group] | difference(ansible_play_hosts) | length == 0
    fail_msg: >-
      The cluster is created on all hosts of "{{ pgmesh_group }}" at once, and these are missing:
      {{ groups[pgmesh_group] | difference(ansible_play_hosts) | join(', ') }}. Make sure that all hosts are reachable, and run the playbook without --limit.
    quiet: true

- name: Check that no host has a member yet
  ansible.builtin.assert:
    that: not (ansible_play_hosts | map('extract', hostvars, 'pgmesh_exists') | map('bool') is any)
    fail_msg: >-
      The cluster exists on {{ ansible_play_hosts | select('in', pgmesh_existing) | join(', ') }}, and not on
      {{ ansible_play_hosts | reject('in', pgmesh_existing) | join(', ') }}. To add a host to an existing cluster, set pgmesh_keys, or use
      "pgmesh member add ... --start". If the first run of the playbook failed, remove /etc/pgmesh/MEMBER and /var/lib/pgmesh/MEMBER on every host,
      and /root/{{ pgmesh_cluster }} on {{ groups[pgmesh_group] | first }}.
    quiet: true
  vars:
    pgmesh_existing: "{{ ansible_play_hosts | map('extract', hostvars) | selectattr('pgmesh_exists') | map(attribute='inventory_hostname') | list }}"

- name: Check that there is a passphrase for the keys
  ansible.builtin.assert:
    that: pgmesh_passphrase | length > 0
    fail_msg: Set pgmesh_passphrase, in a vault. It protects the root key and the operator's key.
    quiet: true
