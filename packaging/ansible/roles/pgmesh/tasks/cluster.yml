---
- name: Wait for the restore
  ansible.builtin.include_tasks: restore_wait.yml
  when: pgmesh_plan.restores and pgmesh_role == 'database'

- name: Wait for the primary
  ansible.builtin.import_tasks: status.yml

- name: Finish the changes of members
  ansible.builtin.import_tasks: membership.yml

# Their ports measure the outage of a restart.
- name: Join the application hosts
  ansible.builtin.include_tasks: applications.yml
  when: not pgmesh_is_member

- name: Apply the parameters and rules
  ansible.builtin.import_tasks: parameters.yml

- name: Remove what only the restore needed
  ansible.builtin.include_tasks: restore_end.yml
  when: pgmesh_plan.restores and pgmesh_archives and pgmesh_role == 'database'

- name: Create the roles and databases
  ansible.builtin.include_tasks: databases.yml
  when: pgmesh_users | length + pgmesh_databases | length > 0 and pgmesh_role == 'database' and pgmesh_name == pgmesh_status.json.primary

- name: Schedule the backups
  ansible.builtin.include_tasks: schedules.yml
  when: pgmesh_archives

- name: Report what this play leaves as it is
  ansible.builtin.debug:
    msg: "{{ item.note }}"
  loop:
    - if: "{{ pgmesh_pending | length > 0 }}"
      note: "These parameters take effect when you run the playbook with -e pgmesh_restart=true: {{ pgmesh_pending | join(', ') }}."
    - if: "{{ pgmesh_backup | length > 0 and not pgmesh_archives }}"
      note: Archiving and the backup schedules were not checked, because a database server is missing from this play.
    - if: "{{ (pgmesh_users | length + pgmesh_databases | length > 0) and pgmesh_status.json.primary not in pgmesh_servers | map(attribute='name') }}"
      note: Roles and databases were not checked, because the primary is missing from this play.
  loop_control:
    label: note
  run_once: true
  when: item.if
