---
# They would override the cluster-wide parameters, which are set by now.
- name: Remove the archiving parameters from node.conf
  ansible.builtin.command:
    argv: [pgmesh-member, unset, "{{ pgmesh_name }}", archive_mode, archive_command]
  throttle: 1
  changed_when: true
  when: pgmesh_read.content | b64decode | pgmesh_strip_settings is search('(?ms)^pg.archive_mode *=.*^pg.archive_command *=')

- name: Delete the saved witness log on the control node, because it is not encrypted
  ansible.builtin.file:
    path: "{{ pgmesh_dir }}/witness.wal"
    state: absent
  delegate_to: localhost
  become: false
  run_once: true

- name: Delete it on the server
  ansible.builtin.file:
    path: "{{ pgmesh_saved_wal }}"
    state: absent
