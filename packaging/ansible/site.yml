---
- name: A PostgreSQL cluster under pgmesh
  hosts: pgmesh
  become: true
  gather_facts: false # the role gathers what it needs
  roles:
    - pgmesh
