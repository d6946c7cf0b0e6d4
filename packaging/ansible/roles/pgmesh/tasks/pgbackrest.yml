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

- name: Create the service's list of repositories
  ansible.builtin.copy:
    dest: /etc/systemd/system/{{ pgmesh_unit }}.service.d/pgbackrest.conf
    content: |
      # Written by Ansible, from pgmesh_backup.
      [Service]
    force: false
    mode: "0644"

# A former repository stays in the list, because it remains in use if the new options fail.
- name: Allow the service to write there
  ansible.builtin.lineinfile:
    path: /etc/systemd/system/{{ pgmesh_unit }}.service.d/pgbackrest.conf
    line: ReadWritePaths="-{{ item }}"
  loop: "{{ pgmesh_backup | pgmesh_list_repository_paths }}"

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

- name: Check that all servers will use the same repository
  ansible.builtin.assert:
    that: pgmesh_has_all_servers or not pgmesh_exists or not pgmesh_stanza_file.changed
    fail_msg: The role changes pgBackRest's options only if all database servers take part in the play. Check pgmesh_backup.
    quiet: true

- name: Read the repositories with the wanted options
  ansible.builtin.import_tasks: repository.yml

# A wrong option would stop archiving. In a new cluster nothing archives yet, and stanza.yml makes the first push.
- name: Try the new configuration
  when: pgmesh_servers | map(attribute='host') | map('extract', hostvars, ['pgmesh_stanza_file', 'changed']) is any
  any_errors_fatal: true
  block:
    - name: Check that every repository can be read
      ansible.builtin.assert:
        that: pgmesh_info.errors | length == 0
        fail_msg: pgBackRest cannot read a repository. Check pgmesh_backup. {{ pgmesh_info.errors | join(' ') }}
        quiet: true

    - name: Create the stanza in the repositories that lack it
      pgmesh_pgbackrest:
        step: create
        stanza: "{{ pgmesh_cluster }}"
        content: "{{ lookup('ansible.builtin.template', 'pgbackrest.conf.j2') }}"
        server: "{{ pgmesh_options }}"
      when:
        - pgmesh_info.missing | length > 0
        - inventory_hostname in (pgmesh_servers | selectattr('exists') | map(attribute='host') | map('extract', hostvars)
          | selectattr('pgmesh_info.has_data') | map(attribute='inventory_hostname') | list)[:1]

    - name: Check that the other servers find it
      ansible.builtin.import_tasks: repository.yml

    - name: Push a file to every repository
      pgmesh_pgbackrest:
        step: push
        stanza: "{{ pgmesh_cluster }}"
        content: "{{ lookup('ansible.builtin.template', 'pgbackrest.conf.j2') }}"
        server: "{{ pgmesh_options }}"
      when: pgmesh_stanza.exists

    - name: Have the primary archive WAL with the new options, or else keep the former ones
      pgmesh_pgbackrest:
        step: archive
        stanza: "{{ pgmesh_cluster }}"
        content: "{{ lookup('ansible.builtin.template', 'pgbackrest.conf.j2') }}"
        server: "{{ pgmesh_options }}"
      register: pgmesh_archive_trial
      when: pgmesh_exists and pgmesh_stanza_file.changed

    # This outlasts a play that fails before it has started that backup.
    - name: Note that the backups in this repository do not lead to the present
      ansible.builtin.file:
        path: "{{ pgmesh_dir }}/archive.gap"
        state: touch
        mode: "0600"
      delegate_to: localhost
      become: false
      when: pgmesh_archive_trial.has_gap | default(false)

- name: Configure the stanza
  ansible.builtin.template: *stanza
  diff: false
