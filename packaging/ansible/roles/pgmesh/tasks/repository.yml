---
- name: Look for the stanza in the repository
  ansible.builtin.command:
    argv: "{{ pgmesh_pgbackrest + ['--output=json', 'info'] }}"
    chdir: /
  register: pgmesh_info
  changed_when: false

- name: Remember what this server sees
  ansible.builtin.set_fact:
    pgmesh_stanza:
      exists: "{{ (pgmesh_info.stdout | from_json)[0].db | length > 0 }}"
      has_backup: "{{ (pgmesh_info.stdout | from_json)[0].backup | length > 0 }}"

- name: Check that all servers share the repository
  ansible.builtin.assert:
    that: pgmesh_stanza.exists or not pgmesh_servers | map(attribute='host') | map('extract', hostvars, ['pgmesh_stanza', 'exists']) is any
    fail_msg: >-
      Another server finds the stanza {{ pgmesh_cluster }} in the backup repository, but this one does not. All database servers need
      the same repository. Mount shared storage there, or use an object store.
    quiet: true
