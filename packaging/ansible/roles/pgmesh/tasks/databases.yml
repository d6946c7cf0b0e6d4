---
- name: Work as the superuser
  become: true
  become_user: postgres
  become_method: "{{ 'sudo' if pgmesh_uses_sudo else 'su' }}"  # noqa: schema
  vars:
    pgmesh_socket: "{{ pgmesh_options.socket_dir.split(',') | first }}"
  environment:
    # The statement that sets a password must not reach the server's log, or its statistics.
    PGOPTIONS: >-
      -c log_statement=none -c log_min_duration_statement=-1 -c log_min_duration_sample=-1 -c log_transaction_sample_rate=0
      -c log_min_error_statement=panic -c pg_stat_statements.track_utility=off -c pgaudit.log=none
  block:
    - name: Create the role, or change its password
      community.postgresql.postgresql_user:
        name: "{{ item }}"
        password: "{{ pgmesh_users[item] }}"
        login_unix_socket: "{{ pgmesh_socket }}"
        login_port: "{{ pgmesh_options.pg_port }}"
      loop: "{{ pgmesh_users | list }}"
      register: pgmesh_made_users

    - name: Create the database
      community.postgresql.postgresql_db:
        name: "{{ item }}"
        owner: "{{ pgmesh_databases[item] }}"
        login_unix_socket: "{{ pgmesh_socket }}"
        login_port: "{{ pgmesh_options.pg_port }}"
      loop: "{{ pgmesh_databases | list }}"
      register: pgmesh_made_databases
