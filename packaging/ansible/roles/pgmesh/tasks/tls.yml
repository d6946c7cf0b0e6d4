---
- name: Read the authorities that this host trusts
  ansible.builtin.slurp:
    src: "{{ pgmesh_tls_dir }}/ca.crt"
  register: pgmesh_trusted
  failed_when: false
  when: pgmesh_has_tls or pgmesh_has_https

- name: Generate a certificate authority
  when: not pgmesh_tls_ca and 'ca.crt' not in pgmesh_kept
  delegate_to: localhost
  become: false
  run_once: true
  block:
    - name: Check that the cluster has none yet
      ansible.builtin.assert:
        that:
          - ansible_play_hosts | map('extract', hostvars, 'pgmesh_trusted') | selectattr('content', 'defined') | list | length == 0
          - pgmesh_has_all_servers
        fail_msg: >-
          {{ pgmesh_dir }} has no ca.crt. The role generates an authority only if all database servers take part, and no host trusts one yet.
          Put ca.crt and ca.key back, or set pgmesh_tls_ca.
        quiet: true

    - name: Generate the authority's key
      pgmesh_key:
        path: "{{ pgmesh_dir }}/ca.key"
        kind: tls
        secret: "{{ pgmesh_ca_secret }}"
        variable: pgmesh_tls_ca_passphrase

    - name: Describe the authority
      community.crypto.openssl_csr_pipe:
        privatekey_path: "{{ pgmesh_dir }}/ca.key"
        privatekey_passphrase: "{{ pgmesh_ca_secret }}"
        common_name: pgmesh cluster {{ pgmesh_cluster }}
        use_common_name_for_san: false
        basic_constraints: ["CA:TRUE", "pathlen:0"]
        basic_constraints_critical: true
        key_usage: [keyCertSign, cRLSign]
        key_usage_critical: true
      register: pgmesh_ca_request

    - name: Sign the authority's certificate
      community.crypto.x509_certificate:
        path: "{{ pgmesh_dir }}/ca.crt"
        csr_content: "{{ pgmesh_ca_request.csr }}"
        privatekey_path: "{{ pgmesh_dir }}/ca.key"
        privatekey_passphrase: "{{ pgmesh_ca_secret }}"
        provider: selfsigned
        selfsigned_not_before: -1d
        selfsigned_not_after: +7300d
        mode: "0644"

- name: Install the authority and the certificate
  when: pgmesh_has_tls or pgmesh_has_https
  vars:
    pgmesh_old_authorities: "{{ pgmesh_trusted.content | default('') | b64decode | community.crypto.split_pem | map('trim') | list }}"
    pgmesh_new_authorities: "{{ lookup('ansible.builtin.file', pgmesh_authority) | community.crypto.split_pem | map('trim') | list }}"
  block:
    - name: Check that the hosts will still trust each other
      ansible.builtin.assert:
        that: pgmesh_old_authorities in [[], pgmesh_new_authorities]
          or (pgmesh_old_authorities | intersect(pgmesh_new_authorities) | length > 0
          and pgmesh_listed | rejectattr('role', 'eq', 'witness') | map(attribute='host') | list is subset(ansible_play_hosts))
        fail_msg: >-
          {{ pgmesh_authority }} has other authorities than this host trusts. To change the authority, first run the playbook on all hosts
          with a file that contains the new certificate, followed by the old one.
        quiet: true

    - name: Create the directory for TLS
      ansible.builtin.file:
        path: "{{ pgmesh_tls_dir }}"
        state: directory
        mode: "0755"

    - name: Install the authority's certificate
      ansible.builtin.copy:
        src: "{{ pgmesh_authority }}"
        dest: "{{ pgmesh_tls_dir }}/ca.crt"
        mode: "0644"
      register: pgmesh_trust

    - name: Have PgBouncer read it, before any server has a certificate from a new authority  # noqa: no-handler
      ansible.builtin.systemd:
        name: pgbouncer
        state: reloaded
      when: pgmesh_trust is changed and pgmesh_has_pooler and 'pgbouncer' in pgmesh_seen.running

    - name: Issue the server's certificate
      ansible.builtin.include_tasks: certificate.yml
      when: pgmesh_has_certificate and not pgmesh_tls_cert

    - name: Install the certificate and key that you supply, and keep the former ones
      ansible.builtin.copy:
        src: "{{ [playbook_dir, item.file | expanduser] | path_join }}"
        dest: "{{ pgmesh_tls_dir }}/{{ pgmesh_name }}.{{ item.suffix }}"
        owner: "{{ 'postgres' if pgmesh_role == 'database' else 'root' }}"
        mode: "{{ item.mode }}"
        backup: true
      loop:
        - {file: "{{ pgmesh_tls_key }}", suffix: key, mode: "0600"}
        - {file: "{{ pgmesh_tls_cert }}", suffix: crt, mode: "0644"}
      diff: false
      when: pgmesh_has_certificate and pgmesh_tls_cert | length > 0

    # pgmesh-http takes only a key that root owns, and reads it only when it starts or reloads.
    - name: Give the dashboard a copy of the certificate and key
      ansible.builtin.shell:  # noqa: risky-shell-pipe
        chdir: "{{ pgmesh_tls_dir }}"
        cmd: |
          set -e
          trap '' HUP
          umask 077
          print_both() { awk 1 {{ pgmesh_name }}.crt {{ pgmesh_name }}.key; }
          ! print_both | cmp -s - {{ pgmesh_https_file }} || exit 0
          print_both >{{ pgmesh_https_file }}.new
          sync {{ pgmesh_https_file }}.new
          mv -v {{ pgmesh_https_file }}.new {{ pgmesh_https_file }}
          systemctl try-reload-or-restart pgmesh-http@{{ pgmesh_name }}
      register: pgmesh_https_copy
      changed_when: pgmesh_https_copy.stdout | length > 0
      when: pgmesh_has_https
