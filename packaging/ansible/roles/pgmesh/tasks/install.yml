---
- name: Copy the package files
  ansible.builtin.include_tasks: install_files.yml
  when: pgmesh_packages | length > 0 and (pgmesh_chosen.own + pgmesh_chosen.others) | length > 0

- name: Install the packages
  ansible.builtin.include_tasks: install_{{ 'dnf' if pgmesh_is_el else 'apt' }}.yml
  when: (pgmesh_chosen.own + pgmesh_chosen.others) | length > 0
