---
# Each key is changed on its own and in one step, so an interrupted play can be repeated with the same variables.
- name: Give each key its own passphrase
  delegate_to: localhost
  become: false
  run_once: true
  vars:
    pgmesh_key_dir: "{{ pgmesh_out | default(pgmesh_dir) }}"
    # A lost passphrase must not prevent a rebuild that does not use the former keys.
    pgmesh_uses_keys: "{{ not pgmesh_creates or pgmesh_has_new_keys | default(false) or pgmesh_plan.saves_wal | default(false) }}"
  block:
    - name: Protect the root key
      pgmesh_key:
        path: "{{ pgmesh_key_dir }}/root.key"
        kind: pgmesh
        secret: "{{ pgmesh_root_secret }}"
        former: "{{ [pgmesh_passphrase] | select | list }}"
        variable: pgmesh_root_passphrase
      when:
        - pgmesh_root_passphrase | length > 0 or (pgmesh_needs_root | default(false) and not pgmesh_creates)
        - pgmesh_uses_keys and (pgmesh_key_dir ~ '/root.key') is exists

    # "pgmesh init" gives this key the root key's passphrase.
    - name: Protect the operator's key
      pgmesh_key:
        path: "{{ pgmesh_key_dir }}/operator/operator.key"
        kind: pgmesh
        secret: "{{ pgmesh_operator_secret }}"
        former: "{{ [pgmesh_passphrase, pgmesh_root_passphrase] | select | list }}"
        variable: pgmesh_operator_passphrase
      when:
        - (pgmesh_operator_passphrase ~ pgmesh_root_passphrase) | length > 0
        - pgmesh_uses_keys and (pgmesh_key_dir ~ '/operator/operator.key') is exists

    # A key that is no longer used must not stop the play, but in a weak format it would still give away its passphrase.
    - name: Protect the authority's key
      pgmesh_key:
        path: "{{ pgmesh_dir }}/ca.key"
        kind: tls
        secret: "{{ pgmesh_passphrase if pgmesh_tls_ca_key else pgmesh_ca_secret }}"
        former: "{{ [pgmesh_passphrase] | select | list }}"
        variable: pgmesh_tls_ca_passphrase
      register: pgmesh_protected
      failed_when: pgmesh_protected is failed and pgmesh_tls | bool and not pgmesh_tls_ca
      when:
        - (pgmesh_passphrase if pgmesh_tls_ca_key else pgmesh_ca_secret) | length > 0
        - (pgmesh_dir ~ '/ca.key') is exists
        - ([playbook_dir, pgmesh_tls_ca_key | expanduser] | path_join | realpath) != (pgmesh_dir ~ '/ca.key') | realpath
