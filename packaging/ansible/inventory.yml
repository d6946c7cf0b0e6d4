---
# An example: two databases and a witness, in three sites. docs/deploy/ansible.md describes the variables.
pgmesh:
  hosts:
    db1:
      ansible_host: 10.0.1.1
      pgmesh_site: fra
    db2:
      ansible_host: 10.0.2.1
      pgmesh_site: ams
    wit1:
      ansible_host: 10.0.3.1
      pgmesh_site: lux
      pgmesh_role: witness
  vars:
    pgmesh_cluster: orders
    # This rule goes into each server's node.conf, where "pgmesh hba remove" cannot remove it. For
    # cluster-wide rules, delete it here and run "pgmesh hba add" after the play.
    pgmesh_settings:
      - pg_hba=host all all 10.0.0.0/8 scram-sha-256
