---
- name: Set up PgBouncer in front of the local port
  ansible.builtin.command:
    argv: "{{ ['pgmesh-pgbouncer', '--config', '/etc/pgmesh/hosts/' ~ pgmesh_cluster ~ '/host.conf'] + ['--users', '-'] * pgmesh_gives_users
      + ['--ca', pgmesh_tls_dir ~ '/ca.crt', '--server-name', pgmesh_server_name] * pgmesh_has_tls + ['--no-tls'] * pgmesh_lacks_tls }}"
    stdin: "{{ pgmesh_users.items() | map('join', ':') | join('\n') }}"
  vars:
    # With a password that the primary has not got, a working PgBouncer would admit nobody.
    pgmesh_gives_users: "{{ pgmesh_is_new or not pgmesh_exists or pgmesh_seen.conf is not search('(?m)^route_pgbouncer')
      or pgmesh_status.json.primary in pgmesh_servers | map(attribute='name') }}"
    pgmesh_lacks_tls: "{{ not pgmesh_has_tls and (pgmesh_parameters.ssl | default('on') in [false, 'off']
      or pgmesh_servers[:1] | map(attribute='settings') | flatten | join(' ') is search('pg[.]ssl *= *.?off')) }}"
    pgmesh_server_name: "{{ 'localhost' if 'localhost' in pgmesh_tls_alt_names else pgmesh_tls_alt_names | first | default('localhost') }}"
  register: pgmesh_pooled
  changed_when: "'Nothing has changed' not in pgmesh_pooled.stdout"
  failed_when: false # The next task tells why, without the passwords.
  no_log: true

- name: Show what the set-up of PgBouncer has reported
  ansible.builtin.debug:
    msg: "{{ pgmesh_pooled.stderr_lines or pgmesh_pooled.msg }}"
  failed_when: pgmesh_pooled.rc != 0
  when: pgmesh_pooled.rc != 0 or pgmesh_pooled.stderr | length > 0
