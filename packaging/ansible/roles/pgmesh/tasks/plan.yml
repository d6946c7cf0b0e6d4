---
- name: Compare this host with the inventory
  ansible.builtin.set_fact:
    pgmesh_major: "{{ pgmesh_chosen.major }}"
    pgmesh_compared:
      host: "{{ inventory_hostname }}"
      name: "{{ pgmesh_name }}"
      role: "{{ pgmesh_role }}"
      takes_part: true
      exists: "{{ pgmesh_seen.exists }}"
      cluster: "{{ pgmesh_seen.cluster }}"
      target: "{{ pgmesh_seen.options.restore_to | default('', true) }}"
      login: "{{ pgmesh_login }}"
      packages: "{{ pgmesh_chosen.own | reject('in', pgmesh_seen.installed) | list + pgmesh_chosen.others }}"
      services: "{{ pgmesh_seen.stopped if pgmesh_exists else pgmesh_units }}"
      edits: "{{ pgmesh_edits | selectattr('if') | map(attribute='text') | list if pgmesh_has_keys else [] }}"
      # --check does not update the package lists, so a package may only seem to be missing.
      problems: "{{ pgmesh_chosen.problems + pgmesh_chosen.unavailable * (not ansible_check_mode)
        + pgmesh_obstacles | selectattr('if') | map(attribute='text') | list }}"
      notes: "{{ pgmesh_unknown.notes + pgmesh_chosen.unavailable * ansible_check_mode }}"
  vars:
    pgmesh_conf: "{{ pgmesh_seen.conf if pgmesh_exists else '\n' }}"
    pgmesh_differing: "{{ pgmesh_conf | pgmesh_name_changes(pgmesh_conf | pgmesh_apply_settings(pgmesh_implied + pgmesh_settings, pgmesh_member_options))
      if pgmesh_is_member else pgmesh_conf | pgmesh_name_missing(['local_port=' ~ pgmesh_local_port] + pgmesh_host_settings) }}"
    pgmesh_authority: "{{ [playbook_dir, pgmesh_tls_ca | expanduser] | path_join if pgmesh_tls_ca else pgmesh_dir ~ '/ca.crt' }}"
    pgmesh_names: "{{ ((pgmesh_address ~ ',' ~ pgmesh_member_options) | pgmesh_list_addresses + pgmesh_tls_alt_names) | map('pgmesh_format_alt_name') | list }}"
    pgmesh_edits:
      - if: "{{ pgmesh_has_tls and (not pgmesh_tls_ca and 'ca.crt' not in pgmesh_kept
          or lookup('ansible.builtin.file', pgmesh_authority).split() != pgmesh_seen.certificate.authority.split()) }}"
        text: install the authority's certificate
      - if: "{{ pgmesh_has_tls and pgmesh_role == 'database' and not pgmesh_tls_cert and (pgmesh_seen.certificate.days < pgmesh_tls_renew_days | int
          or pgmesh_names is not subset(pgmesh_seen.certificate.names | map('pgmesh_format_alt_name') | list)) }}"
        text: issue a certificate
      - if: "{{ pgmesh_has_tls and pgmesh_role == 'database' and pgmesh_tls_cert | length > 0
          and lookup('ansible.builtin.file', [playbook_dir, pgmesh_tls_cert | expanduser] | path_join).split() != pgmesh_seen.certificate.text.split() }}"
        text: install the certificate {{ pgmesh_tls_cert }}
      - if: "{{ pgmesh_differing | length > 0 }}"
        text: change {{ pgmesh_differing }} in {{ 'node.conf' if pgmesh_is_member else 'host.conf' }}
      - if: "{{ pgmesh_backup | length > 0 and pgmesh_role == 'database' and (not pgmesh_exists or pgmesh_backup_preview.changed) }}"
        text: test and install the options of pgBackRest
    pgmesh_obstacles:
      - if: "{{ pgmesh_has_keys and pgmesh_is_member and not pgmesh_has_tls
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
      rules: "{{ pgmesh_view.rules }}"
      schedules: "{{ pgmesh_backup_schedules }}"
      users: "{{ pgmesh_users | list | pgmesh_list_differing(ansible_play_hosts, hostvars, 'pgmesh_made_users') }}"
      databases: "{{ pgmesh_databases | list | pgmesh_list_differing(ansible_play_hosts, hostvars, 'pgmesh_made_databases') }}"

- name: Refuse the play, before anything is changed
  ansible.builtin.fail:
    msg: "{{ pgmesh_plan.problems }}"
  run_once: true
  when: pgmesh_plan.problems | length > 0

- name: Show the plan
  ansible.builtin.debug:
    msg: "{{ pgmesh_plan | pgmesh_format_plan }}"
  run_once: true
  changed_when: ansible_check_mode and pgmesh_plan.steps | length > 0

- name: Remember what kind of play this is
  ansible.builtin.set_fact:
    pgmesh_creates: "{{ pgmesh_plan.creates }}"
    pgmesh_needs_root: "{{ pgmesh_plan.needs_root }}"
    pgmesh_is_new: "{{ pgmesh_plan.is_new }}"
  run_once: true
