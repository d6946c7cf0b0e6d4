---
# An example: two database servers, a witness and an application host. Copy it to a directory of your own, and edit it there.
# docs/reference/ansible-variables.md describes the variables.
pgmesh:
  hosts:
    db1: {ansible_host: 10.0.1.1, pgmesh_site: fra}
    db2: {ansible_host: 10.0.2.1, pgmesh_site: ams}
    wit1: {ansible_host: 10.0.3.1, pgmesh_site: lux, pgmesh_role: witness, pgmesh_relay: true}
    app1: {ansible_host: 10.0.1.9, pgmesh_site: fra, pgmesh_role: application, pgmesh_pgbouncer: true}
  vars:
    ansible_ssh_extra_args: -o StrictHostKeyChecking=accept-new # trusts each host's key at first sight
    ansible_pipelining: true # makes a play faster
    pgmesh_cluster: orders
    pgmesh_keys: ~/orders/keys
    pgmesh_tls: true
    pgmesh_dashboard: true
    pgmesh_dashboard_tls: true
    pgmesh_keep_wal: 8GB # recommended for two servers; both must reach port 17400 of wit1
    # pgmesh_durability: strict # never acknowledges a commit that has only one copy
    # pgmesh_settings: [lease=3s] # for virtual machines that can be paused
    pgmesh_backup: # for shared storage, only repo1-path
      repo1-path: /pgbackrest
      repo1-type: s3
      repo1-s3-endpoint: s3.example.org
      repo1-s3-region: eu-central-1
      repo1-s3-bucket: backups
      repo1-s3-key: "{{ s3_key }}"
      repo1-s3-key-secret: "{{ s3_secret }}"
    pgmesh_parameters:
      max_connections: 200
      work_mem: 16MB
    pgmesh_hba: [hostssl app app 10.0.0.0/8 scram-sha-256]
    pgmesh_users: {app: "{{ app_password }}"}
    pgmesh_databases: {app: app}
