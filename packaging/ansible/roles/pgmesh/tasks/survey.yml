---
- name: Read the host
  pgmesh_survey:
    config: "{{ pgmesh_etc ~ '/node.conf' if pgmesh_is_member else '/etc/pgmesh/hosts/' ~ pgmesh_cluster ~ '/host.conf' }}"
    certificate: "{{ pgmesh_tls_dir }}/{{ pgmesh_name }}.crt"
    services: "{{ pgmesh_units }}"
    optional: "{{ ['pgmesh-relay@' ~ pgmesh_name, 'pgmesh-http@' ~ pgmesh_name] if pgmesh_is_member else ['pgbouncer'] }}"
    uses_rpm: "{{ pgmesh_is_el }}"
  register: pgmesh_seen
  ignore_errors: true
  no_log: true # A rule can contain a password.

- name: Say why the host could not be read
  ansible.builtin.fail:
    msg: "{{ pgmesh_seen.msg }} {{ pgmesh_seen.module_stderr | default('') }}"
  when: pgmesh_seen is failed

- name: Read the control node
  delegate_to: localhost
  become: false
  run_once: true
  when: pgmesh_has_keys
  block:
    # These two values matter before there is a plan, so a cluster that is never created stands in for the real one.
    - name: Have pgmesh read pgmesh_restore and pgmesh_durability
      pgmesh_command:
        arguments: "{{ ['init', '--dry-run', '--output=json', '--cluster=trial', '--out=' ~ pgmesh_dir ~ '/trial.tmp',
          '--member=a,database,a,127.0.0.1', '--member=b,database,b,127.0.0.2', '--member=c,witness,c,127.0.0.3']
          + (['--durability=' ~ pgmesh_durability] if pgmesh_durability else [])
          + (['--bootstrap=restore', '--from=/backup', '--to=' ~ pgmesh_typed_target] if pgmesh_typed_target else []) }}"
      register: pgmesh_judged
      check_mode: false
      changed_when: false

    # A new server gets protections that are off without a line. They are what the files of two servers have in common.
    - name: Ask pgmesh which options a new server gets
      ansible.builtin.shell:
        cmd: |
          set -e
          trial=$(mktemp -d)
          trap 'rm -r "$trial"' EXIT
          pgmesh init --open-root-key --cluster=trial --out="$trial/keys" --member=a,database,a,127.0.0.1,data=/a \
              --member=b,database,b,127.0.0.2,data=/b --member=c,witness,c,127.0.0.3 >/dev/null
          grep '^[a-z]' "$trial/keys/a/node.conf" >"$trial/lines"
          grep -Fxf "$trial/lines" "$trial/keys/b/node.conf"
      register: pgmesh_new_server
      check_mode: false
      changed_when: false

    - name: List the directory of the keys
      ansible.builtin.find:
        paths: "{{ pgmesh_dir }}"
        recurse: true
        depth: 2
        get_checksum: true
      register: pgmesh_found
      no_log: true
      when: pgmesh_dir is exists

- name: Remember its files
  ansible.builtin.set_fact:
    pgmesh_kept: "{{ pgmesh_checksums }}"
    pgmesh_rebuilding: "{{ pgmesh_target | pgmesh_is_rebuild(pgmesh_checksums, dict(pgmesh_present | map(attribute='name')
      | zip(pgmesh_present | map(attribute='host') | map('extract', hostvars, ['pgmesh_seen', 'exists'])))) }}"
    pgmesh_logins: "{{ lookup('ansible.builtin.file', pgmesh_dir ~ '/pgmesh.conf') | pgmesh_read_logins if 'pgmesh.conf' in pgmesh_checksums else {} }}"
    pgmesh_views: "{{ ansible_play_hosts | map('extract', hostvars, ['pgmesh_seen', 'view']) | list }}"
  vars:
    pgmesh_present: "{{ pgmesh_listed | selectattr('role', 'eq', 'database') | selectattr('host', 'in', ansible_play_hosts) | list }}"
    pgmesh_files: "{{ pgmesh_found.files | default([]) }}"
    pgmesh_checksums: "{{ dict(pgmesh_files | map(attribute='path') | map('relpath', pgmesh_dir) | zip(pgmesh_files | map(attribute='checksum'))) }}"
  run_once: true
  no_log: true

- name: Choose the member that knows best
  ansible.builtin.set_fact:
    pgmesh_view: "{{ ([] if pgmesh_rebuilding else pgmesh_views) | pgmesh_choose_view }}"
  run_once: true
  no_log: true

# In a rebuild, every host begins anew.
- name: Tell the other hosts about this one
  ansible.builtin.set_fact:
    pgmesh_exists: "{{ pgmesh_seen.exists and not pgmesh_rebuilding }}"
    pgmesh_options: "{{ pgmesh_seen.options }}"
    pgmesh_is_first: "{{ inventory_hostname == groups[pgmesh_group] | first }}"
    pgmesh_spec: "{{ [pgmesh_name, pgmesh_role, pgmesh_site, pgmesh_address, pgmesh_member_options] | select | join(',') }}"
    # In a delegated task, the variables of the connection would be those of the control node.
    pgmesh_login: "{{ pgmesh_ssh | regex_replace('  +', ' ') | trim }}"
    pgmesh_host:
      host: "{{ inventory_hostname }}"
      name: "{{ pgmesh_name }}"
      role: "{{ pgmesh_role }}"
      site: "{{ pgmesh_site }}"
      exists: "{{ pgmesh_seen.exists and not pgmesh_rebuilding }}"
      settings: "{{ pgmesh_settings }}"
      former_names: "{{ [] if pgmesh_tls_cert
        else pgmesh_seen.certificate.names | map('pgmesh_format_alt_name') | select('match', 'DNS:') | reject('in', pgmesh_names) | list }}"

# The inventory may have given their names to other hosts.
- name: Ask the former hosts whether the cluster is alive
  ansible.builtin.command:
    argv: [timeout, "30", sh, -c, "{{ pgmesh_logins[item] }} pgmesh status --output=json --config=/etc/pgmesh/{{ item }}/node.conf </dev/null"]
  loop: "{{ pgmesh_logins | list if pgmesh_rebuilding else [] }}"
  delegate_to: localhost
  become: false
  run_once: true
  register: pgmesh_former
  check_mode: false
  changed_when: false
  failed_when: false

- name: Choose the packages
  ansible.builtin.import_tasks: packages.yml

- name: Find out whether pgBackRest's options differ
  ansible.builtin.template:
    src: pgbackrest.conf.j2
    dest: /etc/pgbackrest/conf.d/pgmesh-{{ pgmesh_cluster }}.conf
    group: postgres
    mode: "0640"
  check_mode: true
  diff: false # The options can contain the keys of an object store.
  register: pgmesh_backup_preview
  when: pgmesh_backup | length > 0 and pgmesh_role == 'database' and pgmesh_options | length > 0

# The plan lists whatever could not be compared.
- name: Find out which roles and databases differ
  ansible.builtin.include_tasks:
    file: databases.yml
    apply:
      check_mode: true
      ignore_errors: true
  when:
    - pgmesh_users | length + pgmesh_databases | length > 0
    - pgmesh_role == 'database' and pgmesh_exists and pgmesh_name == pgmesh_view.status.primary | default('')
    - pgmesh_chosen.others | length == 0 and 'cluster.new' not in pgmesh_kept
