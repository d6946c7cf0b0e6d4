---
- name: Install what is newer
  ansible.builtin.include_tasks: install.yml

- name: Wait until the cluster is healthy again
  ansible.builtin.import_tasks: ready.yml
