---
- name: Begin to measure outages
  ansible.builtin.include_tasks: measure.yml
  vars:
    pgmesh_measures: true

- name: Run the drill from the control node
  delegate_to: localhost
  become: false
  run_once: true
  block:
    - name: Switch over and back
      pgmesh_command:
        arguments: [drill]
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
      register: pgmesh_drilled

    - name: Show the result of the drill
      ansible.builtin.debug:
        msg: "{{ pgmesh_drilled.stdout_lines | select | list }}"

- name: Stop measuring
  ansible.builtin.include_tasks: measure.yml
  vars:
    pgmesh_measures: false
