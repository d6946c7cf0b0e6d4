---
- name: Install what is newer
  ansible.builtin.include_tasks: install.yml

- name: Wait until the cluster can spare the next host
  ansible.builtin.import_tasks: spare.yml
