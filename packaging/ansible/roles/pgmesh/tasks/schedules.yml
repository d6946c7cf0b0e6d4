---
- name: Schedule the backups from the control node
  delegate_to: localhost
  become: false
  run_once: true
  vars:
    pgmesh_schedules: "{{ pgmesh_status.json.backup.schedules | default([]) }}"
    pgmesh_wanted_schedules: "{{ pgmesh_backup_schedules | dict2items | selectattr('value') | map(attribute='key') | list }}"
    pgmesh_needs_backup: "{{ (not hostvars[pgmesh_servers[0].host].pgmesh_stanza.has_backup or (pgmesh_dir ~ '/archive.gap') is exists
      or (pgmesh_is_new and pgmesh_status.json.backup.last_success | default(none) is none))
      and pgmesh_schedules | selectattr('last_run') | selectattr('last_run.state', 'in', ['starting', 'running']) | list | length == 0 }}"
  block:
    - name: Check that the servers archive their WAL
      ansible.builtin.assert:
        that: "'archive_mode' not in pgmesh_pending"
        fail_msg: Backups need a restart of PostgreSQL. Run the playbook with -e pgmesh_restart=true, which restarts one server at a time, and switches over.
        quiet: true

    - name: Set the schedule, and start a backup if the repository has none that leads to the present
      pgmesh_command:
        arguments: "{{ ['backup', 'schedule', item] + ['--now'] * (pgmesh_needs_backup and item == pgmesh_wanted_schedules[0])
          + {'command': 'pgbackrest --stanza=' ~ pgmesh_cluster ~ ' --type=' ~ item ~ ' backup'}
          | combine(pgmesh_backup_schedules[item]) | pgmesh_format_options }}"
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
      loop: "{{ pgmesh_wanted_schedules }}"
      register: pgmesh_scheduled
      changed_when: "'is unchanged' not in pgmesh_scheduled.stdout"

    - name: Forget the gap that this backup follows
      ansible.builtin.file:
        path: "{{ pgmesh_dir }}/archive.gap"
        state: absent
      when: pgmesh_needs_backup and pgmesh_wanted_schedules | length > 0

    - name: Remove the schedule that is set to null
      pgmesh_command:
        arguments: [backup, unschedule, "{{ item }}"]
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
      loop: "{{ pgmesh_schedules | map(attribute='name') | select('in', pgmesh_backup_schedules) | reject('in', pgmesh_wanted_schedules) | list }}"

    # A drill would interrupt it.
    - name: Wait for the first backup of a new cluster
      pgmesh_command:
        arguments: [backup, --output=json]
        config: "{{ pgmesh_dir }}/pgmesh.conf"
      register: pgmesh_backups
      until: pgmesh_backups.json.last_success | default(none) is not none
      retries: "{{ pgmesh_wait | int // 3 + 1 }}"
      delay: 3
      changed_when: false
      when: pgmesh_is_new and pgmesh_wanted_schedules | length > 0
