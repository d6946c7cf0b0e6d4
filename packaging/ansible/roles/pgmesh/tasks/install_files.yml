---
- name: Create a directory for the files
  ansible.builtin.file:
    path: /var/cache/pgmesh
    state: directory
    mode: "0755"

- name: Copy the files
  ansible.builtin.copy:
    src: "{{ pgmesh_chosen.files[item] }}"
    dest: /var/cache/pgmesh/{{ item }}.{{ 'rpm' if pgmesh_is_el else 'deb' }}
    mode: "0644"
  loop: "{{ pgmesh_chosen.files | list }}"
