---
# A member that is installed twice forgets its votes. So the control node gives up the files before the member is first started, and
# files that it still has can safely be installed.
- name: Install the member
  when: not pgmesh_exists
  block:
    - name: Create a private directory, in memory
      ansible.builtin.file:
        path: /run/pgmesh-{{ pgmesh_name }}.new
        state: directory
        mode: "0700"

    - name: Copy the member's files
      ansible.builtin.copy:
        src: "{{ pgmesh_dir }}/{{ pgmesh_name }}/"
        dest: /run/pgmesh-{{ pgmesh_name }}.new/
        mode: "0600"
        directory_mode: "0700"
      diff: false

    - name: Install them, without starting the member
      ansible.builtin.command:
        argv: [pgmesh-member, add, "/run/pgmesh-{{ pgmesh_name }}.new"]
        chdir: /
        creates: "{{ pgmesh_etc }}/node.conf"

- name: Write them to disk
  ansible.builtin.command:
    argv: [sync, --file-system, "{{ pgmesh_etc }}", "{{ pgmesh_etc }}/state/"]
  changed_when: false

- name: Read the installed key
  ansible.builtin.stat:
    path: "{{ pgmesh_etc }}/member.key"
  register: pgmesh_installed_key
  no_log: true

- name: Check that it is the key that the control node has
  ansible.builtin.assert:
    that: pgmesh_installed_key.stat.checksum == lookup('ansible.builtin.file', pgmesh_dir ~ '/' ~ pgmesh_name ~ '/member.key', rstrip=false) | hash('sha1')
    fail_msg: >-
      This host has another {{ pgmesh_name }} than the one in {{ pgmesh_dir }}/{{ pgmesh_name }}, which has never been started.
      If that one replaces the member of this host, give it an empty host.
    quiet: true

- name: Remove the copy on the host
  ansible.builtin.file:
    path: /run/pgmesh-{{ pgmesh_name }}.new
    state: absent

- name: Remove the copy on the control node
  ansible.builtin.file:
    path: "{{ pgmesh_dir }}/{{ pgmesh_name }}"
    state: absent
  delegate_to: localhost
  become: false
  diff: false
