---
- name: Check the certificate that you supply, before any server gets it
  vars:
    pgmesh_supplied: "{{ lookup('ansible.builtin.file', [playbook_dir, pgmesh_tls_cert | expanduser] | path_join) }}"
  when:
    - pgmesh_tls_cert | length > 0
    - pgmesh_has_new_authority or pgmesh_supplied.split() != pgmesh_seen.certificate.text.split()
  block:
    - name: Verify its chain, dates, key and names, as its clients will
      ansible.builtin.command:
        argv: "{{ ['bash', role_path ~ '/files/check-certificate.sh', lookup('ansible.builtin.file', pgmesh_authority), pgmesh_present]
          + (pgmesh_address | pgmesh_list_addresses + pgmesh_tls_alt_names) | map('pgmesh_format_alt_name') | list }}"
        stdin: "{{ pgmesh_supplied }}\n{{ lookup('ansible.builtin.file', [playbook_dir, pgmesh_tls_key | expanduser] | path_join) }}"
      vars:
        pgmesh_present: "{{ pgmesh_seen.certificate.text | regex_search('(?s)-+BEGIN CERTIFICATE.*?END CERTIFICATE-+') or 'none' }}"
      delegate_to: localhost
      become: false
      register: pgmesh_verified
      check_mode: false
      changed_when: false
      failed_when: false
      no_log: true

    - name: Refuse a certificate that they would reject
      ansible.builtin.assert:
        that: pgmesh_verified.rc == 0
        fail_msg: "{{ pgmesh_tls_cert }} {{ pgmesh_verified.stdout }} Nothing was changed."
        quiet: true

# The role signs as the first certificate in the file, and clients accept only a chain that ends at a root.
- name: Check the authority that you supply, before any server gets it
  when: pgmesh_has_signer and pgmesh_has_new_authority
  block:
    - name: Verify its chain and dates
      ansible.builtin.command:
        argv: [openssl, verify, -trusted, "{{ pgmesh_authority }}", "{{ pgmesh_authority }}"]
      delegate_to: localhost
      become: false
      register: pgmesh_verified
      check_mode: false
      changed_when: false
      failed_when: false

    - name: Refuse an authority whose certificates clients would reject
      ansible.builtin.assert:
        that: pgmesh_verified.rc == 0
        fail_msg: >-
          {{ pgmesh_tls_ca }} cannot issue valid certificates: {{ pgmesh_verified.stderr_lines | join('; ') }}.
          Append the certificates up to its root. Nothing was changed.
        quiet: true
