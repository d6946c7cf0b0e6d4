---
- name: Check that this play has the keys and passphrases that it needs
  ansible.builtin.assert:
    that: item.that
    fail_msg: "{{ item.otherwise }}"
    quiet: true
  loop:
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
  loop_control:
    label: ""
  run_once: true
