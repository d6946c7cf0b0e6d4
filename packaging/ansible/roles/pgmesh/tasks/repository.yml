---
- name: Look for the stanza in the repositories
  pgmesh_pgbackrest:
    step: read
    stanza: "{{ pgmesh_cluster }}"
    content: "{{ lookup('ansible.builtin.template', 'pgbackrest.conf.j2') }}"
    server: "{{ pgmesh_options }}"
  register: pgmesh_info

- name: Remember what this server sees
  ansible.builtin.set_fact:
    pgmesh_stanza:
      exists: "{{ pgmesh_info.found | length > 0 and pgmesh_info.missing | length == 0 }}"
      has_backup: "{{ pgmesh_info.has_backup }}"

- name: Check that all servers share the repositories
  ansible.builtin.assert:
    that: pgmesh_servers | map(attribute='host') | map('extract', hostvars, ['pgmesh_info', 'found']) | flatten
      | intersect(pgmesh_info.missing) | length == 0
    fail_msg: >-
      Another server finds the stanza {{ pgmesh_cluster }} in a backup repository, but this one does not. All database servers need
      the same repository. Mount shared storage there, or use an object store.
    quiet: true
