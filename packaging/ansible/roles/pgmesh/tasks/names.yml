---
- name: List the user's variables
  pgmesh_list_variables:
    internal: "{{ lookup('ansible.builtin.file', role_path ~ '/vars/main.yml') | from_yaml | list }}"
  register: pgmesh_given
