---
- name: Wait for the primary
  ansible.builtin.import_tasks: status.yml

- name: Finish the changes of members
  ansible.builtin.import_tasks: membership.yml

- name: Apply the parameters and rules
  ansible.builtin.import_tasks: parameters.yml

- name: Create the roles and databases
  ansible.builtin.include_tasks: databases.yml
  when: pgmesh_users | length + pgmesh_databases | length > 0 and pgmesh_role == 'database' and pgmesh_name == pgmesh_status.json.primary

- name: Schedule the backups
  ansible.builtin.include_tasks: schedules.yml
  when: pgmesh_archives

- name: Join the application hosts
  ansible.builtin.include_tasks: applications.yml
  when: not pgmesh_is_member

- name: Report what this play leaves as it is
  ansible.builtin.debug:
    msg: "{{ item.note }}"
  vars:
    pgmesh_unlisted: "{{ pgmesh_known | reject('in', pgmesh_listed | map(attribute='name') | list + pgmesh_to_remove) | list }}"
  loop:
    - if: "{{ pgmesh_unlisted | length > 0 }}"
      note: "These members are not in the inventory, and stay in the cluster unless pgmesh_remove names them: {{ pgmesh_unlisted | join(', ') }}."
    - if: "{{ pgmesh_pending | length > 0 }}"
      note: "These parameters take effect when you run the playbook with -e pgmesh_restart=true: {{ pgmesh_pending | join(', ') }}."
    - if: "{{ pgmesh_backup | length > 0 and not pgmesh_archives }}"
      note: Archiving and the backup schedules were not checked, because a database server is missing from this play.
    - if: "{{ (pgmesh_users | length + pgmesh_databases | length > 0) and pgmesh_status.json.primary not in pgmesh_servers | map(attribute='name') }}"
      note: Roles and databases were not checked, because the primary is missing from this play.
  loop_control:
    label: ""
  run_once: true
  when: item.if
