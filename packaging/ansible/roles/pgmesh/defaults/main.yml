---
# docs/deploy/ansible.md describes each.
pgmesh_group: pgmesh
pgmesh_packages: ""
pgmesh_repository: ""
pgmesh_upgrade: false

pgmesh_cluster: "{{ pgmesh_group }}"
pgmesh_passphrase: ""
pgmesh_settings: []
pgmesh_init_options: []

pgmesh_name: "{{ inventory_hostname_short }}"
pgmesh_role: database
pgmesh_relay: false
pgmesh_site: ""
pgmesh_address: "{{ ansible_host | default(inventory_hostname) }}"
pgmesh_member_options: ""
