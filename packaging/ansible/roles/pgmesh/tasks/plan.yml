---
- name: Compare this host with the inventory
  ansible.builtin.set_fact:
    pgmesh_major: "{{ pgmesh_chosen.major }}"
    # The control node may have another PostgreSQL than the hosts, or none, so it must not choose the data directory.
    # A witness log that cannot take effect must not prevent a rebuild.
    pgmesh_first_spec: "{{ ([pgmesh_spec] + pgmesh_log_setting * (not pgmesh_rebuilding and 'keep_wal' not in pgmesh_member_options)
      + [pgmesh_data_field] * (pgmesh_role == 'database' and not pgmesh_names_data)) | join(',') }}"
    pgmesh_fixed:
      name: "{{ pgmesh_name }}"
      role: "{{ pgmesh_role }}"
      site: "{{ pgmesh_site }}"
      address: "{{ pgmesh_address }}"
      major: "{{ pgmesh_needs.wanted_major }}"
      options: "{{ pgmesh_conf | pgmesh_name_unapplied(pgmesh_member_options) }}"
      services: "{{ pgmesh_seen.running | reject('in', pgmesh_units + ['pgbouncer'] * pgmesh_has_pooler) | list }}"
      start_parameters: "{{ pgmesh_seen.start_parameters }}"
    pgmesh_compared:
      host: "{{ inventory_hostname }}"
      name: "{{ pgmesh_name }}"
      role: "{{ pgmesh_role }}"
      takes_part: true
      exists: "{{ pgmesh_seen.exists }}"
      is_served: "{{ pgmesh_seen.is_served }}"
      cluster: "{{ pgmesh_seen.cluster }}"
      target: "{{ pgmesh_seen.options.restore_to | default('', true) }}"
      site: "{{ pgmesh_site }}"
      login: "{{ pgmesh_login }}"
      packages: "{{ pgmesh_chosen.own | reject('in', pgmesh_seen.installed) | list + pgmesh_chosen.others }}"
      services: "{{ pgmesh_seen.stopped if pgmesh_exists else pgmesh_units }}"
      edits: "{{ pgmesh_edits | selectattr('if') | map(attribute='text') | list if pgmesh_has_keys else [] }}"
      # --check does not update the package lists, so a package may only seem to be missing.
      problems: "{{ pgmesh_chosen.problems + pgmesh_chosen.unavailable * (not ansible_check_mode)
        + pgmesh_obstacles | selectattr('if') | map(attribute='text') | list }}"
      notes: "{{ pgmesh_unknown.notes + pgmesh_chosen.notes + pgmesh_chosen.unavailable * ansible_check_mode
        + pgmesh_cautions | selectattr('if') | map(attribute='text') | list }}"
  vars:
    pgmesh_data_field: data=/var/lib/{{ 'pgsql' if pgmesh_is_el else 'postgresql' }}/{{ pgmesh_chosen.major }}/{{ pgmesh_cluster }}
    pgmesh_names_data: "{{ ([pgmesh_member_options] + pgmesh_settings + pgmesh_init_options) | join(',') is search('(^|[,= ])data(_dir)? *=') }}"
    pgmesh_conf: "{{ pgmesh_seen.conf if pgmesh_exists else '\n' }}"
    pgmesh_wanted: "{{ pgmesh_conf | pgmesh_apply_settings(pgmesh_implied + pgmesh_settings, pgmesh_member_options, pgmesh_first_lines) }}"
    pgmesh_differing: "{{ pgmesh_conf | pgmesh_name_changes(pgmesh_wanted)
      if pgmesh_is_member else pgmesh_conf | pgmesh_name_missing(['local_port=' ~ pgmesh_local_port] + pgmesh_host_settings) }}"
    pgmesh_edits:
      - if: "{{ pgmesh_has_new_authority }}"
        text: install the authority's certificate
      - if: "{{ pgmesh_has_certificate and not pgmesh_tls_cert and (pgmesh_seen.certificate.days < pgmesh_tls_renew_days | int
          or pgmesh_has_new_signer or pgmesh_names is not subset(pgmesh_seen.certificate.names | map('pgmesh_format_alt_name') | list)) }}"
        text: issue a certificate
      - if: "{{ pgmesh_has_certificate and pgmesh_tls_cert | length > 0
          and lookup('ansible.builtin.file', [playbook_dir, pgmesh_tls_cert | expanduser] | path_join).split() != pgmesh_seen.certificate.text.split() }}"
        text: install the certificate {{ pgmesh_tls_cert }}
      - if: "{{ pgmesh_differing | length > 0 }}"
        text: change {{ pgmesh_differing }} in {{ 'node.conf' if pgmesh_is_member else 'host.conf' }}
      - if: "{{ pgmesh_backup | length > 0 and pgmesh_role == 'database' and (not pgmesh_exists or pgmesh_backup_preview.changed) }}"
        text: test and install the options of pgBackRest
      - if: "{{ pgmesh_has_pooler and (pgmesh_conf is not search('(?m)^route_pgbouncer') or 'pgbouncer' not in pgmesh_seen.running) }}"
        text: set up PgBouncer
    pgmesh_cautions:
      - if: "{{ pgmesh_is_first and pgmesh_has_keys and (pgmesh_dir | realpath).startswith(pgmesh_source_tree ~ '/')
          and (pgmesh_source_tree ~ '/packaging/source.sh') is exists }}"
        text: pgmesh_keys is inside the source tree, where Git can commit or delete the keys. Move that directory.
      - if: "{{ pgmesh_is_first and not pgmesh_has_keys and pgmesh_durability is truthy }}"
        text: without pgmesh_keys, the role ignores pgmesh_durability.
    pgmesh_obstacles:
      - if: "{{ pgmesh_has_keys and pgmesh_role in ['database', 'observer'] and not pgmesh_has_tls
          and pgmesh_tls_dir in pgmesh_conf and pgmesh_tls_dir not in pgmesh_conf | pgmesh_strip_settings }}"
        text: the role never turns verified TLS off. Check pgmesh_tls.
      - if: "{{ pgmesh_begins_tls and not pgmesh_has_all_servers }}"
        text: the role turns on verified TLS only if all database servers take part in the play.
      - if: "{{ pgmesh_backup_preview.changed and not pgmesh_has_all_servers }}"
        text: the role changes pgBackRest's options only if all database servers take part in the play.
      - if: "{{ not pgmesh_has_keys and not pgmesh_exists and not pgmesh_passphrase }}"
        text: Set pgmesh_passphrase, in a vault. It protects the root key and the operator's key.

- name: Decide what to do
  ansible.builtin.set_fact:
    pgmesh_plan: "{{ pgmesh_survey | combine({'wanted_rules': pgmesh_hba}) | pgmesh_make_plan }}"
    pgmesh_changed_parameters: "{{ (pgmesh_archiving | pgmesh_compare_parameters(pgmesh_view.parameters)).values() | flatten }}"
  run_once: true
  vars:
    pgmesh_archiving: "{{ pgmesh_parameters | pgmesh_add_archiving(pgmesh_cluster, pgmesh_view.parameters)
      if pgmesh_backup and pgmesh_has_all_servers else pgmesh_parameters }}"
    pgmesh_survey:
      cluster: "{{ pgmesh_cluster }}"
      group: "{{ pgmesh_group }}"
      directory: "{{ pgmesh_dir if pgmesh_has_keys else '' }}"
      hosts: "{{ pgmesh_listed + ansible_play_hosts | map('extract', hostvars, 'pgmesh_compared') | list }}"
      kept: "{{ pgmesh_kept }}"
      logins: "{{ pgmesh_logins }}"
      status: "{{ pgmesh_view.status }}"
      statuses: "{{ pgmesh_views | map(attribute='status') | select | list + pgmesh_former.results | map(attribute='stdout') | list | pgmesh_read_statuses }}"
      replace: "{{ pgmesh_to_replace }}"
      remove: "{{ pgmesh_to_remove }}"
      restore: "{{ pgmesh_target }}"
      upgrade: "{{ pgmesh_upgrade | bool and not pgmesh_rebuilding }}"
      restart: "{{ pgmesh_restart | bool }}"
      drill: "{{ pgmesh_drill | bool }}"
      has_backup: "{{ pgmesh_backup | length > 0 }}"
      parameters: "{{ pgmesh_archiving | pgmesh_compare_parameters(pgmesh_view.parameters) }}"
      init_options: "{{ pgmesh_init_options }}"
      stored: "{{ pgmesh_view.parameters | items2dict('name') }}"
      durability: "{{ pgmesh_judged.json.durability if pgmesh_has_keys and pgmesh_durability else '' }}"
      recorded: "{{ lookup('ansible.builtin.file', pgmesh_dir ~ '/durability.json') | from_json
        if pgmesh_rebuilding and 'durability.json' in pgmesh_kept else {} }}"
      rules: "{{ pgmesh_view.rules }}"
      schedules: "{{ pgmesh_backup_schedules }}"
      users: "{{ pgmesh_users | list | pgmesh_list_differing(ansible_play_hosts, hostvars, 'pgmesh_made_users') }}"
      databases: "{{ pgmesh_databases | list | pgmesh_list_differing(ansible_play_hosts, hostvars, 'pgmesh_made_databases') }}"

- name: Refuse the play, before anything is changed
  ansible.builtin.fail:
    msg: "{{ pgmesh_plan.problems }}"
  run_once: true
  when: pgmesh_plan.problems | length > 0

- name: Check a new certificate
  ansible.builtin.include_tasks: certificate_check.yml
  when: pgmesh_role == 'database' and pgmesh_has_certificate and pgmesh_authority is exists

- name: Have pgmesh check the new cluster
  pgmesh_command:
    arguments: "{{ pgmesh_init_arguments + ['--dry-run', '--output=json', '--out=' ~ pgmesh_dir ~ '/trial.tmp'] }}"
  delegate_to: localhost
  become: false
  run_once: true
  register: pgmesh_new_cluster
  check_mode: false
  changed_when: false
  when: pgmesh_plan.creates and pgmesh_has_keys

- name: Show the plan
  ansible.builtin.debug:
    msg: "{{ pgmesh_plan | pgmesh_format_plan(pgmesh_described | pgmesh_list_differences(pgmesh_view)) }}"
  vars:
    pgmesh_described:
      hosts: "{{ pgmesh_hosts | selectattr('exists') | map(attribute='host') | map('extract', hostvars, 'pgmesh_fixed') | list }}"
      init_options: "{{ pgmesh_init_options }}"
      durability: "{{ pgmesh_plan.durability.mode | default('') }}"
      parameters: "{{ pgmesh_parameters | list }}"
      changes: "{{ pgmesh_changed_parameters }}"
      may_restart: "{{ pgmesh_plan.may_restart }}"
      has_backup: "{{ pgmesh_backup | length > 0 }}"
      schedules: "{{ pgmesh_backup_schedules | default({}, true) | list }}"
  run_once: true
  changed_when: ansible_check_mode and pgmesh_plan.steps | length > 0

- name: Remember what kind of play this is
  ansible.builtin.set_fact:
    pgmesh_creates: "{{ pgmesh_plan.creates }}"
    pgmesh_needs_root: "{{ pgmesh_plan.needs_root }}"
    pgmesh_may_restart: "{{ pgmesh_plan.may_restart }}"
    pgmesh_is_new: "{{ pgmesh_plan.is_new }}"
  run_once: true
