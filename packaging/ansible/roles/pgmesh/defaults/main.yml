---
# meta/argument_specs.yml describes each.
pgmesh_group: pgmesh
pgmesh_packages: "{{ pgmesh_built if not pgmesh_repository and pgmesh_built is directory else '' }}"
pgmesh_repository: ""
pgmesh_postgresql: ""

pgmesh_cluster: "{{ pgmesh_group }}"
pgmesh_keys: ""
pgmesh_root_passphrase: ""
pgmesh_operator_passphrase: ""
pgmesh_passphrase: ""
pgmesh_settings: []
pgmesh_init_options: []
pgmesh_durability: ""
pgmesh_parameters: {}
pgmesh_hba: null
pgmesh_users: {}
pgmesh_databases: {}
pgmesh_dashboard: false
pgmesh_dashboard_tls: false
pgmesh_keep_wal: ""
pgmesh_wait: 600

pgmesh_tls: false
pgmesh_tls_ca: ""
pgmesh_tls_ca_key: ""
pgmesh_tls_ca_passphrase: ""
pgmesh_tls_cert: ""
pgmesh_tls_key: ""
pgmesh_tls_alt_names: [localhost]
pgmesh_tls_days: 365
pgmesh_tls_renew_days: 90

pgmesh_backup: {}
pgmesh_backup_schedules:
  full: {cron: 0 2 * * sun, test-every: 7d}
  diff: {cron: 0 2 * * mon-sat}

pgmesh_upgrade: false
pgmesh_restart: false
pgmesh_drill: false
pgmesh_replace: []
pgmesh_remove: []
pgmesh_restore: ""

pgmesh_name: "{{ inventory_hostname_short }}"
pgmesh_role: database
pgmesh_relay: false
pgmesh_site: ""
pgmesh_address: "{{ ansible_host | default(inventory_hostname) }}"
pgmesh_member_options: ""
pgmesh_local_port: 5432
pgmesh_pgbouncer: false
pgmesh_host_settings: []

# How the pgmesh command on the control node gets a root shell on this host. The default repeats what Ansible was told.
pgmesh_ssh: >-
  ssh -T -o BatchMode=yes
  {{ lookup('ansible.builtin.config', 'ssh_args', plugin_type='connection', plugin_name='ssh') }}
  {{ '' if lookup('ansible.builtin.config', 'HOST_KEY_CHECKING') else '-o StrictHostKeyChecking=no' }}
  {{ ansible_ssh_common_args | default('', true) }} {{ ansible_ssh_extra_args | default('', true) }}
  {{ '-i ' ~ ansible_ssh_private_key_file | expanduser | realpath | quote if ansible_ssh_private_key_file | default('') else '' }}
  {{ '-p ' ~ ansible_port if ansible_port | default('') else '' }}
  {{ '-l ' ~ ansible_user | quote if ansible_user | default('') else '' }}
  {{ ansible_host | default(inventory_hostname) | quote }} {{ 'sudo -n' if pgmesh_uses_sudo else '' }}
