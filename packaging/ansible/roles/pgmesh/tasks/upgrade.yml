---
- name: Install what is newer
  ansible.builtin.include_tasks: install.yml
  vars:
    pgmesh_upgrading: true

- name: Wait until the cluster is healthy again
  ansible.builtin.import_tasks: ready.yml
