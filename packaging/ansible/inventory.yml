---
# An example: two database servers, a witness and an application host. docs/reference/ansible-variables.md describes the variables.
pgmesh:
  hosts:
    db1: {ansible_host: 10.0.1.1, pgmesh_site: fra}
    db2: {ansible_host: 10.0.2.1, pgmesh_site: ams}
    wit1: {ansible_host: 10.0.3.1, pgmesh_site: lux, pgmesh_role: witness, pgmesh_relay: true}
    app1: {ansible_host: 10.0.1.9, pgmesh_site: fra, pgmesh_role: application}
  vars:
    ansible_ssh_extra_args: -o StrictHostKeyChecking=accept-new # trusts each host's key at first sight
    pgmesh_cluster: orders
    pgmesh_keys: ~/pgmesh/orders
    pgmesh_tls: true
    pgmesh_dashboard: true
    pgmesh_backup: {repo1-path: /srv/backup/pgbackrest}
    # pgmesh_keep_wal: 8GB # recommended for two servers, with wit1's port 17400 open to both: docs/guides/witness-wal.md
    pgmesh_parameters:
      max_connections: 200
      work_mem: 16MB
    pgmesh_hba: [hostssl app app 10.0.0.0/8 scram-sha-256]
    pgmesh_users: {app: "{{ app_password }}"}
    pgmesh_databases: {app: app}
