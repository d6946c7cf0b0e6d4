---
- name: Create the roles and databases
  ansible.builtin.include_tasks: databases.yml
  when: pgmesh_users | length + pgmesh_databases | length > 0 and pgmesh_role == 'database' and pgmesh_name == pgmesh_status.json.primary

- name: Give PgBouncer the same roles
  ansible.builtin.include_tasks: pgbouncer.yml
  when: pgmesh_has_pooler
