---
# "pgmesh init --start" prints the token by which the others join, waits for them, and then starts the member of its own host. So it goes on
# in the background; what it says is in a file that only root can read.
- name: Create the cluster on the first host
  ansible.builtin.shell:
    cmd: |
      umask 077
      exec 3<&0 </dev/null >/run/pgmesh-init 2>&1
      {
          pgmesh init --start --passphrase-file fd:3 {{ pgmesh_arguments | map('quote') | join(' ') }} &
          echo "$!" >/run/pgmesh-init.pid
          wait "$!"
          echo "ended with $?"
      } &
    stdin: "{{ pgmesh_passphrase }}"
  vars:
    pgmesh_specs: "{{ groups[pgmesh_group] | map('extract', hostvars, 'pgmesh_spec') }}"
    pgmesh_arguments: "{{ ['--cluster=' ~ pgmesh_cluster, '--out=/root/' ~ pgmesh_cluster] + pgmesh_specs | map('regex_replace', '^', '--member=')
      + pgmesh_settings | map('regex_replace', '^', '--set=') + pgmesh_init_options }}"
  changed_when: true
  no_log: true
  when: pgmesh_is_first

- name: Read the join token
  ansible.builtin.command: cat /run/pgmesh-init
  register: pgmesh_word
  until: pgmesh_word.stdout is search('pgmesh join |ended with ')
  retries: 60
  delay: 1
  changed_when: false
  no_log: true
  when: pgmesh_is_first

- name: Join
  ansible.builtin.command:
    argv: [pgmesh, join, --member, "{{ pgmesh_name }}", "{{ pgmesh_said | regex_search('pgmesh-join-\\S+') }}"]
    chdir: /root
  vars:
    pgmesh_said: "{{ hostvars[groups[pgmesh_group] | first].pgmesh_word.stdout }}"
  register: pgmesh_joined
  changed_when: true
  failed_when: false # a later task tells why, without the token
  no_log: true
  when:
    - not pgmesh_is_first
    - pgmesh_said is search('pgmesh-join-')

- name: End the wait for a host that could not join
  ansible.builtin.shell: kill "$(cat /run/pgmesh-init.pid)" || true
  changed_when: true
  when:
    - pgmesh_is_first
    - groups[pgmesh_group] | map('extract', hostvars, ['pgmesh_joined', 'rc']) | map('default', 0) | select | length > 0
      or groups[pgmesh_group] | difference(ansible_play_hosts) | length > 0

- name: Wait until the first host has started its member
  ansible.builtin.command: cat /run/pgmesh-init
  register: pgmesh_made
  until: pgmesh_made.stdout is search('ended with ')
  retries: 120
  delay: 1
  changed_when: false
  no_log: true
  when: pgmesh_is_first

- name: Remove the token
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: [/run/pgmesh-init, /run/pgmesh-init.pid]
  when: pgmesh_is_first

- name: Check that this host has its member
  ansible.builtin.assert:
    that: (pgmesh_made.stdout is search('ended with 0') if pgmesh_is_first else pgmesh_joined.rc | default(1) == 0)
    fail_msg: "{{ pgmesh_made.stdout | regex_replace('pgmesh-join-\\S+', 'TOKEN') if pgmesh_is_first
      else pgmesh_joined.stderr | default('The first host did not print a join token. See the error reported for that host.', true) }}"
    quiet: true
