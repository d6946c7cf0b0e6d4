---
- name: Wait until the member of this host reports that the cluster is ready
  ansible.builtin.command:
    argv: [pgmesh, ready, "--config={{ pgmesh_etc }}/node.conf"]
  register: pgmesh_ready
  until: pgmesh_ready.rc == 0
  retries: "{{ pgmesh_wait | int // 2 + 1 }}"
  delay: 2
  changed_when: false
  when: pgmesh_is_member
