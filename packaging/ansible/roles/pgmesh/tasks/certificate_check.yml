---
- name: Check the certificate that you supply, before any server gets it
  vars:
    pgmesh_supplied: "{{ lookup('ansible.builtin.file', [playbook_dir, pgmesh_tls_cert | expanduser] | path_join) }}"
  when: pgmesh_supplied.split() != pgmesh_seen.certificate.text.split()
  block:
    - name: Verify its chain and its dates, as the other servers will
      ansible.builtin.command:
        argv: [bash, -c, 'pem=$(cat); openssl verify -trusted <(echo "$0") -untrusted <(echo "$pem") <<<"$pem" 2>&1',
               "{{ lookup('ansible.builtin.file', pgmesh_authority) }}"]
        stdin: "{{ pgmesh_supplied }}"
      delegate_to: localhost
      become: false
      register: pgmesh_verified
      check_mode: false
      changed_when: false
      failed_when: false
      no_log: true # The file can contain the key too.

    - name: Refuse a certificate that they would reject
      ansible.builtin.assert:
        that: pgmesh_verified.rc == 0
        fail_msg: >-
          {{ pgmesh_tls_cert }} is not valid under {{ pgmesh_authority }}: {{ pgmesh_verified.stdout_lines | join('; ') }}.
          Append any intermediate certificates to it. Nothing was changed.
        quiet: true
