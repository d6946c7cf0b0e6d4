---
- name: Check that no other tool archives the WAL
  ansible.builtin.assert:
    that: pgmesh_present_command in ['', pgmesh_archive_command] or 'archive_command' in pgmesh_parameters
    fail_msg: The cluster already has another archive_command. To keep or replace it, name the command that you want in pgmesh_parameters.
    quiet: true

# For a stanza that exists, this checks that it belongs to this cluster.
- name: Create the stanza on the primary
  ansible.builtin.command:
    argv: "{{ pgmesh_pgbackrest + ['stanza-create'] }}"
    chdir: /
  changed_when: not pgmesh_stanza.exists
  when: pgmesh_name == pgmesh_status.json.primary

- name: Check that the other servers find it
  ansible.builtin.import_tasks: repository.yml

- name: Push a file to every repository
  pgmesh_pgbackrest:
    step: push
    stanza: "{{ pgmesh_cluster }}"
    content: "{{ lookup('ansible.builtin.template', 'pgbackrest.conf.j2') }}"
    server: "{{ pgmesh_options }}"
