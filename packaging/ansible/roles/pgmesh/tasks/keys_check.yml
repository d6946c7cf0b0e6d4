---
- name: Check that this play has the keys and passphrases that it needs
  ansible.builtin.fail:
    msg: "{{ pgmesh_broken }}"
  run_once: true
  when: pgmesh_broken | length > 0
  vars:
    pgmesh_broken: "{{ pgmesh_demands | rejectattr('that') | map(attribute='otherwise') | list }}"
    pgmesh_demands:
      - that: "{{ pgmesh_operator_secret | length > 0 }}"
        otherwise: Set pgmesh_operator_passphrase, in a vault. It protects the operator's key.
      - that: "{{ pgmesh_root_secret | length > 0 or not pgmesh_needs_root }}"
        otherwise: Set pgmesh_root_passphrase, in a vault. This play changes the members, which needs the root key.
      - that: "{{ pgmesh_creates or not pgmesh_needs_root or (pgmesh_dir ~ '/root.key') is exists }}"
        otherwise: Put root.key back into {{ pgmesh_dir }}. This play changes the members, which needs the root key.
      - that: "{{ pgmesh_ca_secret | length > 0 or not pgmesh_tls | bool or pgmesh_tls_ca | length > 0 }}"
        otherwise: Set pgmesh_tls_ca_passphrase, in a vault. It protects the key of the certificate authority.
      - that: "{{ [pgmesh_root_passphrase, pgmesh_operator_passphrase] | select | map('trim') | reject('match', '.{8,255}$') | list | length == 0 }}"
        otherwise: pgmesh_root_passphrase and pgmesh_operator_passphrase must each be one line of 8 to 255 characters.
      - that: "{{ pgmesh_tls_ca_passphrase | length not in range(1, 8) or pgmesh_tls_ca | length > 0 }}"
        otherwise: pgmesh_tls_ca_passphrase must have at least 8 characters.
      - that: "{{ pgmesh_creates or pgmesh_passphrase in ['', pgmesh_root_secret] or (pgmesh_dir ~ '/root.key') is exists }}"
        otherwise: >-
          The root key may still have pgmesh_passphrase, and is not in {{ pgmesh_dir }}. Put root.key there, so that it gets
          pgmesh_root_passphrase, or run the playbook without that variable.
