---
# filter_plugins/pgmesh_packages.py has the list for each system.
- name: Describe what this host has and needs
  ansible.builtin.set_fact:
    pgmesh_needs: >-
      {{ {'family': ansible_facts.os_family, 'role': pgmesh_role, 'exists': pgmesh_exists, 'upgrades': pgmesh_upgrading,
          'purposes': pgmesh_purposes | dict2items | selectattr('value') | map(attribute='key') | list,
          'installed': pgmesh_seen.installed,
          'running_major': pgmesh_view.status | pgmesh_find_major,
          'wanted_major': pgmesh_postgresql | int,
          'allows_untested': (pgmesh_settings + pgmesh_init_options) | join(' ') is search('pg_allow_untested *= *.?on'),
          'directory': pgmesh_packages,
          'files': query('ansible.builtin.fileglob', pgmesh_packages ~ '/pgmesh*') if pgmesh_packages else []} }}
  vars:
    pgmesh_purposes:
      relay: "{{ pgmesh_relay | bool }}"
      dashboard: "{{ pgmesh_dashboard | bool }}"
      library: "{{ pgmesh_has_keys }}"
      backup: "{{ pgmesh_backup | length > 0 }}"
      store: "{{ pgmesh_backup.values() | select('in', ['s3', 'gcs', 'azure']) | list | length > 0 }}"
      pgbouncer: "{{ pgmesh_has_pooler }}"
      tls: "{{ pgmesh_has_certificate and not pgmesh_tls_cert }}"
      expiry: "{{ pgmesh_has_certificate and not pgmesh_tls_cert }}"
      users: "{{ pgmesh_users | length + pgmesh_databases | length > 0 }}"
      sudo: "{{ pgmesh_users | length + pgmesh_databases | length > 0 and pgmesh_uses_sudo }}"

- name: Ask the repositories, if the host needs something from them
  when: (pgmesh_needs | pgmesh_choose_packages([])).unavailable | length > 0
  block:
    - name: Update the package lists
      ansible.builtin.apt:
        update_cache: true
        cache_valid_time: "{{ 0 if pgmesh_repository else 86400 }}"
      when: not pgmesh_is_el and not ansible_check_mode

    - name: List the packages on offer
      ansible.builtin.shell:  # noqa: risky-shell-pipe
        cmd: |
          {% if pgmesh_is_el %}
          dnf --quiet --assumeyes repoquery --queryformat '%{name}\n' 'postgresql*-server' 'postgresql*-contrib' {{ pgmesh_lacking }}
          {% else %}
          apt-cache show '^postgresql-[0-9]+$' {{ pgmesh_lacking }} | sed -n 's/^Package: //p'
          apt-cache depends postgresql | sed -n 's/.* postgresql-\([0-9][0-9]*\)$/default=\1/p'
          {% endif %}
      vars:
        pgmesh_lacking: "{{ (pgmesh_needs | pgmesh_choose_packages([])).others | join(' ') }}"
      register: pgmesh_offered
      check_mode: false
      changed_when: false

- name: Select the packages
  ansible.builtin.set_fact:
    pgmesh_chosen: "{{ pgmesh_needs | pgmesh_choose_packages(pgmesh_offered.stdout_lines | default([])) }}"
