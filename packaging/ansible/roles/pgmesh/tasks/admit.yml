---
# Both commands continue where they left off, once the new member is up. Without the root key, neither can make or revoke a key.
# A finished replacement is refused because "it is running".
- name: Finish adding or replacing the member
  pgmesh_command:
    arguments: "{{ ['member', 'replace', pgmesh_name] if 'replacing' in pgmesh_unfinished
      else ['member', 'add', pgmesh_spec, '--start', '--out=' ~ pgmesh_dir ~ '/' ~ pgmesh_name] + [pgmesh_settings] | pgmesh_share_settings }}"
    config: "{{ pgmesh_dir }}/pgmesh.conf"
    secret: "{{ pgmesh_operator_secret }}"
  delegate_to: localhost
  become: false
  throttle: 1
  register: pgmesh_admitted
  failed_when: pgmesh_admitted.rc != 0 and 'it is running' not in pgmesh_admitted.stderr
  until: pgmesh_admitted is not failed
  retries: 10
  delay: 3
