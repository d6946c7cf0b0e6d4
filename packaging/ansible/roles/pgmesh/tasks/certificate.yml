---
# The server's key never leaves its host, and the authority's key never leaves the control node. pgmesh loads a new certificate by itself.
- name: Generate the server's key
  community.crypto.openssl_privatekey:
    path: "{{ pgmesh_tls_dir }}/{{ pgmesh_name }}.key"
    type: ECC
    curve: secp256r1
    regenerate: never
    owner: "{{ 'postgres' if pgmesh_role == 'database' else 'root' }}"
    mode: "0600"

- name: Read the present certificate
  ansible.builtin.slurp:
    src: "{{ pgmesh_tls_dir }}/{{ pgmesh_name }}.crt"
  register: pgmesh_old_certificate
  failed_when: false

- name: Read its names and its expiry
  community.crypto.x509_certificate_info:
    content: "{{ pgmesh_old_certificate.content | b64decode }}"
    valid_at:
      renewal: +{{ pgmesh_tls_renew_days }}d
  delegate_to: localhost
  become: false
  register: pgmesh_old_facts
  when: pgmesh_old_certificate.content is defined

# A name is never dropped, because the cluster or an application may still use it. A new server therefore inherits such names.
- name: Request a certificate
  community.crypto.openssl_csr_pipe:
    privatekey_path: "{{ pgmesh_tls_dir }}/{{ pgmesh_name }}.key"
    common_name: "{{ pgmesh_name }}"
    subject_alt_name: "{{ (pgmesh_names + pgmesh_old_facts.subject_alt_name | default(pgmesh_inherited, true)) | unique | sort }}"
    basic_constraints: ["CA:FALSE"]
    key_usage: [digitalSignature]
    extended_key_usage: [serverAuth]
  vars:
    pgmesh_inherited: "{{ pgmesh_servers | map(attribute='former_names') | flatten }}"
  register: pgmesh_request
  changed_when: false

- name: Sign it, unless the present certificate will do
  community.crypto.x509_certificate_pipe:
    content: "{{ pgmesh_old_certificate.content | b64decode if pgmesh_old_certificate.content is defined else omit }}"
    force: "{{ not pgmesh_old_facts.valid_at.renewal | default(true) }}"
    csr_content: "{{ pgmesh_request.csr }}"
    provider: ownca
    ownca_path: "{{ pgmesh_authority }}"
    ownca_privatekey_path: "{{ [playbook_dir, pgmesh_tls_ca_key | expanduser] | path_join if pgmesh_tls_ca_key else pgmesh_dir ~ '/ca.key' }}"
    ownca_privatekey_passphrase: "{{ pgmesh_tls_ca_passphrase | default(omit, true) if pgmesh_tls_ca_key else pgmesh_ca_secret }}"
    ownca_not_before: -1d
    ownca_not_after: +{{ pgmesh_tls_days }}d
  delegate_to: localhost
  become: false
  register: pgmesh_signed

- name: Install the server's certificate  # noqa: no-handler
  ansible.builtin.copy:
    content: "{{ pgmesh_signed.certificate }}"
    dest: "{{ pgmesh_tls_dir }}/{{ pgmesh_name }}.crt"
    mode: "0644"
  when: pgmesh_signed is changed
