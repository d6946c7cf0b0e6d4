---
- name: Wait until the control node reaches a cluster with a primary
  pgmesh_command:
    arguments: [status, --output=json]
    config: "{{ pgmesh_dir }}/pgmesh.conf"
  delegate_to: localhost
  become: false
  run_once: true
  register: pgmesh_status
  until: pgmesh_status.rc | default(0) == 0
  retries: 30
  delay: 2
  changed_when: false
