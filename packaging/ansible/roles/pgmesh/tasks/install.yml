---
# The module package_facts needs python3-apt, which a new host may lack.
- name: List the installed packages
  ansible.builtin.shell:
    cmd: |
      {% if pgmesh_is_el %}
      rpm -qa --qf 'installed %{NAME} %{VERSION}-%{RELEASE}\n'
      {% else %}
      dpkg-query -W -f='${db:Status-Status} ${Package} ${Version}\n'
      {% endif %}
  register: pgmesh_listing
  changed_when: false
  no_log: true # It is long.

- name: Remember them
  ansible.builtin.set_fact:
    pgmesh_installed: "{{ dict(pgmesh_listing.stdout | regex_findall('(?m)^installed ((?:pg|postgresql|python3-[cp]|acl)\\S*) (\\S+)$')) }}"

# The PostgreSQL of an existing member is never touched.
- name: Choose the version of PostgreSQL
  when: pgmesh_role == 'database' and not pgmesh_exists
  vars:
    pgmesh_present: "{{ pgmesh_installed | join(' ') | regex_findall('\\bpostgresql-?(\\d+)(?:-server)?(?: |$)') | map('int') | list }}"
    pgmesh_given: "{{ pgmesh_running_major | default('') or pgmesh_postgresql or pgmesh_present | max | default('') or (17 if pgmesh_is_el else '') }}"
  block:
    - name: Update the package lists
      ansible.builtin.apt:
        update_cache: true
        cache_valid_time: 86400
      when: not pgmesh_given

    - name: Ask for the distribution's version
      ansible.builtin.command: apt-cache depends postgresql
      register: pgmesh_offered
      changed_when: false
      when: not pgmesh_given

    - name: Remember the version
      ansible.builtin.set_fact:
        pgmesh_major: "{{ pgmesh_given or pgmesh_offered.stdout | regex_search('(?<=postgresql-)\\d+') }}"

    - name: Check that pgmesh supports it, and would use it
      ansible.builtin.assert:
        that:
          - pgmesh_major | int >= 15
          - pgmesh_major | int >= (pgmesh_present + [0]) | max
        fail_msg: >-
          This host would get PostgreSQL {{ pgmesh_major }}. The version must be at least 15, and no newer one may be installed.
          For another version than the distribution's, add PGDG's repository and set pgmesh_postgresql.
        quiet: true

- name: Select the packages
  ansible.builtin.set_fact:
    pgmesh_own: "{{ (pgmesh_needed + pgmesh_installed | select('match', 'pgmesh(?!.*-(dbgsym|debug))') | list) | unique | list
      if pgmesh_upgrading | default(false) else pgmesh_needed | reject('in', pgmesh_installed if pgmesh_exists else []) | list }}"
    pgmesh_others: "{{ (pgmesh_server + pgmesh_tools) | reject('in', pgmesh_installed) | list if pgmesh_role == 'database' else [] }}"
    # The commit library is not built for every version.
    pgmesh_library: "{{ ['pgmesh-pg' ~ pgmesh_major] if pgmesh_role == 'database' and pgmesh_has_keys and not pgmesh_exists else [] }}"
    # A further package must not upgrade a running member as a side effect.
    pgmesh_pin: "{{ ('-' if pgmesh_is_el else '=') ~ pgmesh_installed['pgmesh-common']
      if pgmesh_exists and 'pgmesh-common' in pgmesh_installed and not pgmesh_upgrading | default(false) else '' }}"
  vars:
    pgmesh_program: {database: pgmesh-node, observer: pgmesh-node, witness: pgmesh-witness, application: pgmesh-hosts}
    pgmesh_needed: "{{ ['pgmesh-common', pgmesh_program[pgmesh_role], 'pgmesh'] + ['pgmesh-hosts'] * (pgmesh_relay | bool)
      + ['pgmesh-http'] * (pgmesh_dashboard | bool and pgmesh_is_member) }}"
    pgmesh_server: "{{ [] if pgmesh_exists else ['postgresql' ~ pgmesh_major ~ '-server', 'postgresql' ~ pgmesh_major ~ '-contrib']
      if pgmesh_is_el else ['postgresql-' ~ pgmesh_major] }}"
    pgmesh_tools: "{{ ['pgbackrest'] * (pgmesh_backup | length > 0) + ['python3-cryptography'] * (pgmesh_tls | bool and not pgmesh_tls_cert)
      + (['python3-psycopg2'] + ['acl'] * pgmesh_uses_sudo) * (pgmesh_users | length + pgmesh_databases | length > 0) }}"

- name: Copy the package files
  ansible.builtin.include_tasks: install_files.yml
  when: pgmesh_packages | length > 0 and (pgmesh_own + pgmesh_others) | length > 0

- name: Install the packages
  ansible.builtin.include_tasks: install_{{ 'dnf' if pgmesh_is_el else 'apt' }}.yml
  when: (pgmesh_own + pgmesh_others) | length > 0
