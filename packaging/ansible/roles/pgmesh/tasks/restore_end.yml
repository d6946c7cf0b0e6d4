---
# A rebuild that version 0.5 began has them there, where they would override the cluster-wide parameters.
- name: Remove the archiving parameters from node.conf
  ansible.builtin.command:
    argv: [pgmesh-member, unset, "{{ pgmesh_name }}", archive_mode, archive_command]
  throttle: 1
  changed_when: true
  when: pgmesh_read.content | b64decode | pgmesh_strip_settings is search('(?ms)^pg.archive_mode *=.*^pg.archive_command *=')

# The file is not encrypted.
- name: Delete the saved witness log if all of it was replayed, or else set it aside
  ansible.builtin.command:
    cmd: "{{ 'rm witness.wal' if pgmesh_target == 'latest' else 'mv --backup=numbered witness.wal witness.wal.unused' }}"
    chdir: "{{ pgmesh_dir }}"
    removes: witness.wal
  delegate_to: localhost
  become: false
  run_once: true

- name: Delete it on the server
  ansible.builtin.file:
    path: "{{ pgmesh_saved_wal }}"
    state: absent
