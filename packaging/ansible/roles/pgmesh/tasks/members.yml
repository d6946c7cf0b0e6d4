---
- name: Create the keys and the members' files
  ansible.builtin.include_tasks: init.yml
  when: pgmesh_creates

# Before a member is added, because the cluster would miss it if its certificate could not be issued.
- name: Install the certificates
  ansible.builtin.include_tasks: tls.yml
  when: pgmesh_tls | bool

- name: Add or replace members
  ansible.builtin.include_tasks: enlist.yml
  when: ansible_play_hosts | map('extract', hostvars, 'pgmesh_enlists') is any

- name: Move the member's files to its host
  ansible.builtin.include_tasks: deliver.yml
  when: pgmesh_is_member and (pgmesh_has_files or not pgmesh_exists)

- name: Read node.conf
  ansible.builtin.slurp:
    src: "{{ pgmesh_etc }}/node.conf"
  register: pgmesh_read
  no_log: true # A rule can contain a password.
  when: pgmesh_is_member

- name: Configure the member
  when: pgmesh_is_member
  vars:
    pgmesh_conf: "{{ pgmesh_read.content | b64decode }}"
    pgmesh_has_tls: "{{ pgmesh_tls | bool and pgmesh_role != 'witness' }}"
    pgmesh_begins_tls: "{{ pgmesh_has_tls and pgmesh_exists and pgmesh_conf is not search('(?m)^ *pg_tls *= *.?verify-full') }}"
  block:
    - name: Check that the change of TLS breaks no connection
      ansible.builtin.assert:
        that:
          - pgmesh_has_tls or pgmesh_tls_dir not in pgmesh_conf or pgmesh_tls_dir in pgmesh_conf | pgmesh_strip_settings
          - pgmesh_has_all_servers or not pgmesh_begins_tls
        fail_msg: The role turns on verified TLS only if all database servers take part in the play, and never turns it off. Check pgmesh_tls.
        quiet: true

    # Every server must present its certificate before any of them verifies one.
    - name: Present the certificate
      ansible.builtin.include_tasks: configure.yml
      vars:
        pgmesh_verifies: false
      when: pgmesh_begins_tls

    - name: Apply the settings
      ansible.builtin.include_tasks: configure.yml
      vars:
        pgmesh_verifies: true

- name: Read the options of the database server
  ansible.builtin.command:
    argv: [pgmesh, config, show, "{{ pgmesh_etc }}/node.conf", --output=json]
  register: pgmesh_shown_options
  changed_when: false
  no_log: true
  when: pgmesh_role == 'database'

- name: Remember where the server is
  ansible.builtin.set_fact:
    pgmesh_options: "{{ (pgmesh_shown_options.stdout | from_json).options
      | selectattr('name', 'in', ['data_dir', 'pg_port', 'socket_dir']) | items2dict('name') }}"
  when: pgmesh_role == 'database'

- name: Configure pgBackRest
  ansible.builtin.include_tasks: pgbackrest.yml
  when: pgmesh_backup | length > 0 and pgmesh_role == 'database'
