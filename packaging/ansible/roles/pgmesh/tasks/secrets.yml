---
# Ansible would quote a secret in its error message if it took it for a broken template.
- name: Read the secrets
  ansible.builtin.assert:
    that:
      - pgmesh_users is mapping and pgmesh_backup is mapping
      - ([pgmesh_passphrase, pgmesh_root_passphrase, pgmesh_operator_passphrase, pgmesh_tls_ca_passphrase] + pgmesh_users.values() | list)
        | reject('string') | list | length == 0
  register: pgmesh_plain
  ignore_errors: true
  no_log: true

- name: Say how to write them
  ansible.builtin.fail:
    msg: >-
      A passphrase or password is undefined, or is read as a number or a template. Write it in the vault as NAME: !unsafe 'VALUE'.
      pgmesh_users and pgmesh_backup must be dictionaries.
  when: pgmesh_plain is failed
