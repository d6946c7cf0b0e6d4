---
# Only the packages for Ubuntu and EL have pgmesh-libs.
- name: Find the files
  ansible.builtin.set_fact:
    pgmesh_files: >-
      {%- set files = {} -%}
      {%- for name in pgmesh_own + pgmesh_library + ['pgmesh-libs'] * ('pgmesh-common' in pgmesh_own) -%}
      {%- set pattern = pgmesh_packages ~ '/' ~ name ~ ('-[0-9]*.rpm' if pgmesh_is_el else '_*.deb') -%}
      {%- set found = query('ansible.builtin.fileglob', pattern) | reject('search', '[.]src[.]rpm$') | list -%}
      {%- set _ = files.update({name: found[0]} if found | length == 1 else {}) -%}
      {%- endfor -%}
      {{ files }}

- name: Check that none is missing
  ansible.builtin.assert:
    that: pgmesh_own | reject('in', pgmesh_files) | list | length == 0
    fail_msg: pgmesh_packages, "{{ pgmesh_packages }}", must be a directory with one version of {{ pgmesh_own | reject('in', pgmesh_files) | join(', ') }}.
    quiet: true

- name: Create a directory for the files
  ansible.builtin.file:
    path: /var/cache/pgmesh
    state: directory
    mode: "0755"

- name: Copy the files
  ansible.builtin.copy:
    src: "{{ pgmesh_files[item] }}"
    dest: /var/cache/pgmesh/{{ item }}.{{ 'rpm' if pgmesh_is_el else 'deb' }}
    mode: "0644"
  loop: "{{ pgmesh_files | list }}"
