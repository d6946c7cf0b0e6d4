---
- name: Read the cluster's parameters
  pgmesh_command:
    arguments: [show, --output=json]
    config: "{{ pgmesh_dir }}/pgmesh.conf"
  delegate_to: localhost
  become: false
  run_once: true
  register: pgmesh_shown
  changed_when: false

# Any server can become the primary, so all must have been configured before archiving is turned on.
- name: Decide whether this play can set up archiving
  ansible.builtin.set_fact:
    pgmesh_archives: "{{ pgmesh_backup | length > 0 and pgmesh_has_all_servers }}"
    pgmesh_archive_command: pgbackrest --stanza={{ pgmesh_cluster }} archive-push %p
    pgmesh_present_command: "{{ (pgmesh_shown.json.parameters | items2dict('name')).archive_command | default('') }}"
  run_once: true

- name: Create the stanza
  ansible.builtin.include_tasks: stanza.yml
  when: pgmesh_archives and pgmesh_role == 'database' and not (pgmesh_stanza.exists and pgmesh_present_command == pgmesh_archive_command)

- name: Sign the changes on the control node
  delegate_to: localhost
  become: false
  run_once: true
  vars:
    pgmesh_archiving: "{{ pgmesh_parameters | pgmesh_add_archiving(pgmesh_cluster, pgmesh_shown.json.parameters) }}"
    pgmesh_refused: "{{ pgmesh_shown.json.parameters | pgmesh_list_refused if pgmesh_is_new else [] }}"
    pgmesh_changes: "{{ (pgmesh_archiving if pgmesh_archives else pgmesh_parameters)
      | pgmesh_compare_parameters(pgmesh_shown.json.parameters | rejectattr('name', 'in', pgmesh_refused) | list) }}"
  block:
    # "pgmesh init" had no server to ask. The next task sets them again, and fails with PostgreSQL's reason.
    - name: Take back the first parameters that PostgreSQL has refused
      pgmesh_command:
        arguments: "{{ ['unset'] + pgmesh_refused }}"
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
      when: pgmesh_refused | length > 0

    - name: Set and unset the parameters that differ
      pgmesh_command:
        arguments: "{{ [item] + pgmesh_changes[item] }}"
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
      loop: [set, unset]
      when: pgmesh_changes[item] | length > 0

    - name: Read the cluster's rules
      pgmesh_command:
        arguments: [hba, --output=json]
        config: "{{ pgmesh_dir }}/pgmesh.conf"
      register: pgmesh_rules
      changed_when: false
      no_log: true # A server's own rules can contain passwords.
      when: pgmesh_hba is not none

    - name: Replace the rules
      when: pgmesh_hba is not none and pgmesh_rules.json.rules != pgmesh_hba | map('split') | map('join', ' ') | list
      block:
        - name: Write the rules to a file
          ansible.builtin.copy:
            content: "{{ (pgmesh_hba + ['']) | join('\n') }}"
            dest: "{{ pgmesh_dir }}/rules.conf"
            mode: "0600"

        - name: Set the rules
          pgmesh_command:
            arguments: [hba, set, "{{ pgmesh_dir }}/rules.conf", --output=json]
            config: "{{ pgmesh_dir }}/pgmesh.conf"
            secret: "{{ pgmesh_operator_secret }}"
          register: pgmesh_new_rules
          changed_when: pgmesh_new_rules.json.rules | default(none) != pgmesh_rules.json.rules

    - name: Report the first rules if PostgreSQL has refused them
      ansible.builtin.fail:
        msg: "PostgreSQL rejects pgmesh_hba: {{ pgmesh_refusals[0].reason }}"
      vars:
        pgmesh_refusals: "{{ pgmesh_rules.json.hosts | selectattr('state', 'eq', 'refused') | list }}"
      when: pgmesh_is_new and pgmesh_hba is not none and pgmesh_new_rules is not changed and pgmesh_refusals | length > 0

- name: Ask which parameters wait for a restart
  ansible.builtin.import_tasks: status.yml

- name: Restart PostgreSQL
  ansible.builtin.include_tasks: restart.yml
  when: pgmesh_pending | length > 0 and pgmesh_may_restart
