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

    - name: Restart one service at a time, the primary last
      ansible.builtin.include_tasks: restart_service.yml
      loop: "{{ pgmesh_servers | map(attribute='name') | reject('eq', pgmesh_status.json.primary) | list + [pgmesh_status.json.primary] }}"
      loop_control:
        loop_var: pgmesh_turn
      when: pgmesh_turn == pgmesh_name and pgmesh_closed.stdout | length > 0

- name: Configure the stanza
  ansible.builtin.template:
    src: pgbackrest.conf.j2
    dest: /etc/pgbackrest/conf.d/pgmesh-{{ pgmesh_cluster }}.conf
    group: postgres
    mode: "0640"
  diff: false # The options can contain the keys of an object store.

- name: Check the repository before a new server starts
  ansible.builtin.import_tasks: repository.yml
