---
- name: Check that the role can work on this host
  ansible.builtin.fail:
    msg: >-
      {{ pgmesh_contact.msg if pgmesh_contact.failed else 'The role needs Debian, Ubuntu or Enterprise Linux.' }}
      To go on without this host, use --limit.
  when: pgmesh_contact is failed or ansible_facts.os_family not in ['Debian', 'RedHat']

- name: Check that the secrets are plain text
  ansible.builtin.import_tasks: secrets.yml

- name: Look for mistyped names and switches
  ansible.builtin.set_fact:
    pgmesh_unknown: "{{ pgmesh_given.names | pgmesh_judge_variables(pgmesh_defaults | list,
      dict(pgmesh_switches | zip(query('ansible.builtin.vars', *pgmesh_switches)))) }}"
  vars:
    pgmesh_switches: "{{ pgmesh_defaults | dict2items | selectattr('value', 'boolean') | map(attribute='key') | list }}"

- name: Check the variables of this host
  ansible.builtin.fail:
    msg: "{{ pgmesh_broken }}"
  when: pgmesh_broken | length > 0
  vars:
    pgmesh_broken: "{{ pgmesh_unknown.problems + pgmesh_demands | rejectattr('that') | map(attribute='otherwise') | list }}"
    pgmesh_demands:
      - that: "{{ inventory_hostname in groups[pgmesh_group] | default([]) }}"
        otherwise: This host is not in the inventory group {{ pgmesh_group }}. Add it, or set pgmesh_group.
      - that: "{{ pgmesh_role in ['database', 'witness', 'observer', 'application'] }}"
        otherwise: pgmesh_role must be one of database, witness, observer and application.
      - that: "{{ [pgmesh_parameters, pgmesh_databases, pgmesh_backup_schedules] | select | reject('mapping') | list == [] }}"
        otherwise: pgmesh_parameters, pgmesh_databases and pgmesh_backup_schedules must be dictionaries.
      - that: "{{ not pgmesh_has_https or (pgmesh_tls | bool and (not pgmesh_tls_ca or (pgmesh_tls_ca_key ~ pgmesh_tls_cert) | length > 0)) }}"
        otherwise: pgmesh_dashboard_tls needs pgmesh_tls. With your own authority, it also needs pgmesh_tls_ca_key, or pgmesh_tls_cert on every member.
      - that: "{{ not pgmesh_has_pooler or pgmesh_users | length > 0 }}"
        otherwise: pgmesh_pgbouncer needs pgmesh_users, because PgBouncer must know the passwords.
      - that: "{{ pgmesh_site | length > 0 }}"
        otherwise: Set pgmesh_site to the name of this host's data center or availability zone.
      - that: "{{ not pgmesh_relay | bool or pgmesh_role in ['witness', 'observer'] }}"
        otherwise: Only witnesses and observers can set pgmesh_relay.
      - that: "{{ (pgmesh_packages | length > 0) != (pgmesh_repository | length > 0) }}"
        otherwise: Set either pgmesh_packages to a directory with the packages from make deb, or pgmesh_repository.
      - that: "{{ pgmesh_hba is not mapping
          and [pgmesh_hba, pgmesh_settings, pgmesh_host_settings, pgmesh_init_options, pgmesh_tls_alt_names] | select('string') | list == [] }}"
        otherwise: pgmesh_hba, pgmesh_settings, pgmesh_host_settings, pgmesh_init_options and pgmesh_tls_alt_names must be lists.
      - that: "{{ pgmesh_has_keys or (pgmesh_is_member and pgmesh_hba is none
          and not (pgmesh_tls | bool or pgmesh_dashboard | bool or pgmesh_restart | bool or pgmesh_drill | bool or pgmesh_keep_wal)
          and not (pgmesh_backup or pgmesh_parameters or pgmesh_users or pgmesh_databases or pgmesh_replace or pgmesh_remove or pgmesh_restore)) }}"
        otherwise: Set pgmesh_keys to a directory on the control node. Without it, the role only creates, starts and upgrades members and relays.
