---
- name: Wait until the cluster can spare a server
  ansible.builtin.import_tasks: spare.yml

- name: Begin to measure outages
  ansible.builtin.include_tasks: measure.yml
  vars:
    pgmesh_measures: true

- name: Restart from the control node
  delegate_to: localhost
  become: false
  run_once: true
  block:
    - name: Restart the servers that need it, one at a time
      pgmesh_command:
        arguments: [restart, --pending, --yes, --output=json]
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
      register: pgmesh_restarted
      changed_when: pgmesh_restarted.json.restarted | default([]) | length > 0

    - name: Return a new cluster to its first primary
      pgmesh_command:
        arguments: [switchover, "--to={{ pgmesh_status.json.primary }}", --yes]
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
      register: pgmesh_returned
      until: pgmesh_returned.rc == 0
      retries: 10
      delay: 3
      when: pgmesh_is_new and pgmesh_restarted.json.primary | default(pgmesh_status.json.primary) != pgmesh_status.json.primary

- name: Ask which server is the primary now
  ansible.builtin.import_tasks: status.yml

- name: Stop measuring
  ansible.builtin.include_tasks: measure.yml
  vars:
    pgmesh_measures: false
