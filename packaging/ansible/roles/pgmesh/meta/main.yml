---
galaxy_info:
  role_name: pgmesh
  namespace: pgmesh
  author: pgmesh contributors
  description: A PostgreSQL cluster under pgmesh, with TLS, backups and application hosts
  license: PostgreSQL
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions:
        - bookworm
  galaxy_tags:
    - postgresql
    - database
dependencies: []
# The modules in library/ belong to this namespace; see tasks/plugins.yml.
collections:
  - ansible.legacy
