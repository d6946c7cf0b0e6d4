---
# A restart or an upgrade may be the very repair for what keeps the cluster from being ready, such as too few connections.
- name: Wait until the member of this host reports that the cluster can spare one
  ansible.builtin.command:
    argv: [pgmesh, ready, --output=json, "--config={{ pgmesh_etc }}/node.conf"]
  register: pgmesh_spare
  vars:
    # An earlier release lacks the field.
    pgmesh_can_spare: "{{ pgmesh_spare.rc == 0 or pgmesh_spare.stdout is search('can_spare_member.{2,3}true') }}"
  failed_when: not pgmesh_can_spare
  until: pgmesh_can_spare
  retries: "{{ pgmesh_wait | int // 2 + 1 }}"
  delay: 2
  changed_when: false
  when: pgmesh_is_member
