---
- name: Create the cluster on the control node
  delegate_to: localhost
  become: false
  run_once: true
  block:
    - name: Create the root key, the operator's key and the members' files
      pgmesh_command:
        arguments: "{{ pgmesh_init_arguments + ['--out=' ~ pgmesh_out | default(pgmesh_dir), '--passphrase-file=fd:0'] }}"
        secret: "{{ pgmesh_root_secret }}"

    - name: Note that the cluster is new
      ansible.builtin.file:
        path: "{{ pgmesh_out | default(pgmesh_dir) }}/cluster.new"
        state: touch
        mode: "0600"

    - name: Keep the directory private
      ansible.builtin.file:
        path: "{{ pgmesh_dir }}"
        mode: "0700"

- name: Give the operator's key its own passphrase
  ansible.builtin.include_tasks: keys.yml
  vars:
    pgmesh_has_new_keys: true
