---
# Names for what several task files need. None of them is meant to be set by the user.
pgmesh_has_keys: "{{ pgmesh_keys | length > 0 }}"
pgmesh_dir: "{{ [playbook_dir, pgmesh_keys | expanduser] | path_join }}"
pgmesh_root_key: ["--root-key={{ pgmesh_dir }}/root.key"]
pgmesh_root_secret: "{{ pgmesh_root_passphrase or pgmesh_passphrase }}"
pgmesh_operator_secret: "{{ pgmesh_operator_passphrase or pgmesh_passphrase }}"
pgmesh_ca_secret: "{{ pgmesh_tls_ca_passphrase or pgmesh_passphrase }}"

pgmesh_is_member: "{{ pgmesh_role != 'application' }}"
pgmesh_is_el: "{{ ansible_facts.os_family == 'RedHat' }}"
pgmesh_uses_sudo: "{{ ansible_facts.env.SUDO_USER | default('root') != 'root' }}"
pgmesh_etc: /etc/pgmesh/{{ pgmesh_name }}
pgmesh_unit: pgmesh-{{ 'node' if pgmesh_role == 'database' else pgmesh_role }}@{{ pgmesh_name }}
pgmesh_authority: "{{ [playbook_dir, pgmesh_tls_ca | expanduser] | path_join if pgmesh_tls_ca else pgmesh_dir ~ '/ca.crt' }}"
pgmesh_has_new_authority: "{{ (pgmesh_has_tls or pgmesh_has_https) and (not pgmesh_tls_ca and 'ca.crt' not in pgmesh_kept
  or lookup('ansible.builtin.file', pgmesh_authority).split() != pgmesh_seen.certificate.authority.split()) }}"
pgmesh_has_signer: "{{ pgmesh_tls_ca | length > 0 and pgmesh_tls_ca_key | length > 0 and not pgmesh_tls_cert }}"
pgmesh_has_new_signer: "{{ pgmesh_has_signer and lookup('ansible.builtin.file', pgmesh_authority).split('END CERTIFICATE')[0].split()
  != pgmesh_seen.certificate.authority.split('END CERTIFICATE')[0].split() }}"
pgmesh_tls_dir: /etc/ssl/pgmesh/{{ pgmesh_cluster }}

# The hosts that take part in this play, as survey.yml describes them. Unreachable hosts and those outside --limit are not among them.
pgmesh_hosts: "{{ ansible_play_hosts | map('extract', hostvars, 'pgmesh_host') | list }}"
pgmesh_members: "{{ pgmesh_hosts | rejectattr('role', 'eq', 'application') | list }}"
pgmesh_servers: "{{ pgmesh_hosts | selectattr('role', 'eq', 'database') | list }}"
pgmesh_listed: "{{ groups[pgmesh_group] | pgmesh_describe_hosts(hostvars) }}"
pgmesh_absent: "{{ pgmesh_listed | rejectattr('host', 'in', ansible_play_hosts) | rejectattr('role', 'eq', 'application') | list }}"
pgmesh_has_all_servers: "{{ pgmesh_absent | selectattr('role', 'eq', 'database') | list | length == 0 }}"

pgmesh_to_replace: "{{ pgmesh_replace.split(',') | select | list if pgmesh_replace is string else pgmesh_replace }}"
pgmesh_to_remove: "{{ pgmesh_remove.split(',') | select | list if pgmesh_remove is string else pgmesh_remove }}"
pgmesh_known: "{{ pgmesh_status.json.members | rejectattr('state', 'eq', 'revoked') | map(attribute='name') | list }}"
pgmesh_pgbackrest: [runuser, -u, postgres, --, pgbackrest, "--stanza={{ pgmesh_cluster }}"]
pgmesh_pending: "{{ (pgmesh_status.json.members | selectattr('pending_restart', 'defined') | selectattr('pending_restart')
  | map(attribute='restart_for') | join(',')).split(',') | map('trim') | select | unique | list }}"

# This is where "make deb" puts the packages, if the role runs from the source tree.
pgmesh_built: "{{ pgmesh_source_tree }}/build/deb"
pgmesh_source_tree: "{{ (role_path ~ '/../../../..') | realpath }}"
pgmesh_defaults: "{{ lookup('ansible.builtin.file', role_path ~ '/defaults/main.yml') | from_yaml }}"
pgmesh_typed_target: "{{ pgmesh_restore | default('', true) | string | regex_replace('(?i)^latest$', 'latest') }}"
pgmesh_target: "{{ pgmesh_judged.json.restore_to | default(pgmesh_typed_target) }}"
pgmesh_has_pooler: "{{ pgmesh_pgbouncer | bool and not pgmesh_is_member }}"
pgmesh_upgrading: "{{ pgmesh_upgrade | bool and pgmesh_exists }}"
pgmesh_units: "{{ ([pgmesh_unit] + ['pgmesh-relay@' ~ pgmesh_name] * (pgmesh_relay | bool) + ['pgmesh-http@' ~ pgmesh_name] * (pgmesh_dashboard | bool))
  * pgmesh_is_member }}"
pgmesh_init_arguments: "{{ ['init', '--cluster=' ~ pgmesh_cluster]
  + pgmesh_members | map(attribute='host') | map('extract', hostvars, 'pgmesh_first_spec') | map('regex_replace', '^', '--member=') | list
  + pgmesh_servers | map(attribute='settings') | list | pgmesh_share_settings
  + (pgmesh_init_options | pgmesh_drop_bootstrap if pgmesh_plan.rebuilds else pgmesh_init_options) + pgmesh_plan.init_options }}"
pgmesh_saved_wal: /var/lib/{{ 'pgsql' if pgmesh_is_el else 'postgresql' }}/{{ pgmesh_cluster }}-witness.wal

# The options of node.conf that follow from other variables.
pgmesh_has_tls: "{{ pgmesh_tls | bool and pgmesh_role != 'witness' }}"
pgmesh_has_https: "{{ pgmesh_dashboard | bool and pgmesh_dashboard_tls | bool and pgmesh_is_member }}"
pgmesh_has_certificate: "{{ (pgmesh_tls | bool and pgmesh_role == 'database') or pgmesh_has_https }}"
pgmesh_https_file: "{{ pgmesh_tls_dir }}/{{ pgmesh_name }}.http.pem"
pgmesh_log_setting: "{{ pgmesh_keep_wal | pgmesh_format_keep_wal if pgmesh_role == 'witness' else [] }}"
pgmesh_names: "{{ ((pgmesh_address ~ ',' ~ pgmesh_member_options) | pgmesh_list_addresses + pgmesh_tls_alt_names) | map('pgmesh_format_alt_name') | list }}"
pgmesh_tls_files: [pg.ssl=on, "pg.ssl_cert_file={{ pgmesh_tls_dir }}/{{ pgmesh_name }}.crt", "pg.ssl_key_file={{ pgmesh_tls_dir }}/{{ pgmesh_name }}.key"]
pgmesh_implied: "{{ pgmesh_tls_files * (pgmesh_has_tls and pgmesh_role == 'database')
  + ['pg_tls=verify-full', 'pg_tls_ca=' ~ pgmesh_tls_dir ~ '/ca.crt'] * (pgmesh_has_tls and pgmesh_verifies | default(true))
  + pgmesh_log_setting
  + ['http_tls_cert=' ~ pgmesh_https_file, 'http_tls_key=' ~ pgmesh_https_file] * pgmesh_has_https
  + [pgmesh_address | pgmesh_format_http_listen] * (pgmesh_dashboard | bool) }}"
pgmesh_first_lines: "{{ pgmesh_new_server.stdout if pgmesh_has_keys and pgmesh_role == 'database' else '' }}"
pgmesh_begins_tls: "{{ pgmesh_has_tls and pgmesh_is_member and pgmesh_exists and pgmesh_seen.conf is not search('(?m)^ *pg_tls *= *.?verify-full') }}"
