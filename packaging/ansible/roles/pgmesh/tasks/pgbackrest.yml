---
# pgBackRest rejects an option that is set twice, which would stop archiving.
- name: Check that no other file configures the stanza
  ansible.builtin.command:
    argv: [grep, -rlsxF, "--exclude=pgmesh-{{ pgmesh_cluster }}.conf", "[{{ pgmesh_cluster }}]", /etc/pgbackrest.conf, /etc/pgbackrest]
  register: pgmesh_other_stanza
  changed_when: false
  failed_when: pgmesh_other_stanza.stdout | length > 0

- name: Create the directories of the configuration
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    mode: "0755"
  loop: [/etc/pgbackrest/conf.d, "/etc/systemd/system/{{ pgmesh_unit }}.service.d"]

# The module file would also change the owner of a directory that exists.
- name: Create the repository's directory
  ansible.builtin.command:
    argv: [install, -d, -o, postgres, -g, postgres, -m, "750", "{{ item }}"]
    creates: "{{ item }}"
  loop: "{{ pgmesh_backup | pgmesh_list_repository_paths }}"

- name: Allow the service to write there
  ansible.builtin.copy:
    dest: /etc/systemd/system/{{ pgmesh_unit }}.service.d/pgbackrest.conf
    content: |
      # Written by Ansible, from pgmesh_backup.
      [Service]
      {% for path in pgmesh_backup | pgmesh_list_repository_paths %}
      ReadWritePaths="-{{ path }}"
      {% endfor %}
    mode: "0644"

# Only a restart changes what a running service can write, so this asks the service, and not its files.
- name: Find out whether the running service can write there
  ansible.builtin.shell:
    cmd: |
      set -e
      [ "$(systemctl show -P NeedDaemonReload {{ pgmesh_unit }})" = no ] || systemctl daemon-reload
      pid=$(systemctl show -P MainPID {{ pgmesh_unit }})
      for path in {{ pgmesh_backup | pgmesh_list_repository_paths | map('quote') | join(' ') }}; do
          [ "$pid" = 0 ] || nsenter --target "$pid" --mount runuser -u postgres -- test -w "$path" || echo "$path"
      done
  register: pgmesh_closed
  changed_when: false

- name: Restart the services that cannot
  when: pgmesh_servers | map(attribute='host') | map('extract', hostvars, ['pgmesh_closed', 'stdout']) is any
  block:
    - name: Check that restarts are allowed
      ansible.builtin.assert:
        that: pgmesh_is_new or pgmesh_restart | bool
        fail_msg: >-
          The running database servers cannot write to the backup repository. Check that the user postgres can. Then run the playbook
          with -e pgmesh_restart=true, which restarts one server at a time, and switches over.
        quiet: true

    - name: Ask which server is the primary
      ansible.builtin.import_tasks: status.yml

    - name: Restart the standbys' services, one at a time
      ansible.builtin.include_tasks: restart_service.yml
      loop: "{{ pgmesh_servers | map(attribute='name') | reject('eq', pgmesh_status.json.primary) | list }}"
      loop_control:
        loop_var: pgmesh_turn
      when: pgmesh_turn == pgmesh_name and pgmesh_closed.stdout | length > 0

    - name: Restart the primary's service
      ansible.builtin.include_tasks: restart_service.yml
      when: pgmesh_name == pgmesh_status.json.primary and pgmesh_closed.stdout | length > 0

- name: Find out whether the stanza's configuration would change
  ansible.builtin.template: &stanza
    src: pgbackrest.conf.j2
    dest: /etc/pgbackrest/conf.d/pgmesh-{{ pgmesh_cluster }}.conf
    group: postgres
    mode: "0640"
  diff: false # The options can contain the keys of an object store.
  check_mode: true
  register: pgmesh_stanza_file

# A wrong option would stop archiving, so the options are tried on a copy of the configuration.
- name: Try the new configuration  # noqa: no-handler
  when: pgmesh_stanza_file.changed
  vars:
    pgmesh_trial: /etc/pgbackrest/pgmesh-{{ pgmesh_cluster }}.new
  block:
    - name: Check that all servers will use the same repository
      ansible.builtin.assert:
        that: pgmesh_has_all_servers or not pgmesh_exists
        fail_msg: The role changes pgBackRest's options only if all database servers take part in the play. Check pgmesh_backup.
        quiet: true

    - name: Copy the present configuration
      ansible.builtin.command:
        argv: [cp, -aT, /etc/pgbackrest/conf.d, "{{ pgmesh_trial }}"]
      changed_when: false

    - name: Change the copy
      ansible.builtin.template:
        src: pgbackrest.conf.j2
        dest: "{{ pgmesh_trial }}/pgmesh-{{ pgmesh_cluster }}.conf"
        group: postgres
        mode: "0640"
      diff: false

    # An unknown option is only a warning, and a repository that cannot be read has the status 99.
    - name: Read the repository with it
      ansible.builtin.command:
        argv: "{{ pgmesh_pgbackrest + ['--config-include-path=' ~ pgmesh_trial, '--output=json', 'info'] }}"
        chdir: /
      register: pgmesh_tried
      changed_when: false
      failed_when: pgmesh_tried.rc != 0 or 'WARN:' in pgmesh_tried.stdout ~ pgmesh_tried.stderr or '"code":99' in pgmesh_tried.stdout
  always:
    - name: Remove the copy
      ansible.builtin.file:
        path: "{{ pgmesh_trial }}"
        state: absent

- name: Configure the stanza
  ansible.builtin.template: *stanza
  diff: false

- name: Check the repository before a new server starts
  ansible.builtin.import_tasks: repository.yml
