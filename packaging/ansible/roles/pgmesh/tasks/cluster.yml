---
# A value of the first play may be what keeps the first server from starting.
- name: Correct the parameters of a cluster that has never accepted writes
  pgmesh_command:
    arguments: "{{ [item] + pgmesh_corrections[item] }}"
    config: "{{ pgmesh_dir }}/pgmesh.conf"
    secret: "{{ pgmesh_operator_secret }}"
  vars:
    pgmesh_corrections: "{{ pgmesh_parameters | pgmesh_compare_parameters(pgmesh_view.parameters) }}"
  loop: "{{ ['set', 'unset'] * pgmesh_plan.corrects }}"
  delegate_to: localhost
  become: false
  run_once: true
  when: pgmesh_corrections[item] | length > 0

- name: Prepare the application hosts while the data is restored
  ansible.builtin.include_tasks: "{{ item }}"
  loop: "{{ ['applications.yml'] + ['pgbouncer.yml'] * pgmesh_has_pooler if pgmesh_plan.restores and not pgmesh_is_member else [] }}"

- name: Wait for the restore
  ansible.builtin.include_tasks: restore_wait.yml
  when: pgmesh_plan.restores and pgmesh_role == 'database'

- name: Wait for the primary
  ansible.builtin.import_tasks: status.yml

- name: Finish the changes of members
  ansible.builtin.include_tasks: membership.yml
  when: not pgmesh_creates

- name: Set the durability
  pgmesh_command:
    arguments: [durability, "{{ pgmesh_plan.durability.mode }}"]
    config: "{{ pgmesh_dir }}/pgmesh.conf"
    secret: "{{ pgmesh_operator_secret }}"
  delegate_to: localhost
  become: false
  run_once: true
  when: pgmesh_plan.sets_durability

# Their ports measure the outage of a restart.
- name: Join the application hosts
  ansible.builtin.include_tasks: applications.yml
  when: not pgmesh_is_member and not pgmesh_plan.restores

# A new cluster has started with its parameters. In any other, a change of password_encryption must come first.
- name: Admit the applications to a new cluster
  ansible.builtin.include_tasks: logins.yml
  when: pgmesh_is_new

- name: Apply the parameters and rules
  ansible.builtin.import_tasks: parameters.yml

- name: Remove what only the restore needed
  ansible.builtin.include_tasks: restore_end.yml
  when: pgmesh_plan.restores and pgmesh_archives and pgmesh_role == 'database'

- name: Update the logins of the applications
  ansible.builtin.include_tasks: logins.yml
  when: not pgmesh_is_new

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
