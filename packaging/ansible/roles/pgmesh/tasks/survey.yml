---
# Besides the keys, the directory pgmesh_keys records unfinished work, so that an interrupted play can be repeated:
#
#     NAME/                           the files of a member that has never been started
#     NAME.adding, NAME.replacing     a new member that has yet to get its place and its vote
#     cluster.new                     the first play has not reached the end of its drill

# Ansible would quote a secret in its error message if it took it for a broken template.
- name: Check that the secrets are plain text
  run_once: true
  block:
    - name: Read the secrets
      ansible.builtin.assert:
        that: ([pgmesh_passphrase, pgmesh_tls_ca_passphrase] + pgmesh_users.values() | list) | reject('string') | list | length == 0
      no_log: true
  rescue:
    - name: Say how to write them
      ansible.builtin.fail:
        msg: >-
          A passphrase or password is undefined, or is read as a number or a template.
          Write it in the vault as NAME: !unsafe 'VALUE'.

- name: Check the variables of the cluster
  ansible.builtin.assert:
    that: item.that
    fail_msg: "{{ item.otherwise }}"
    quiet: true
  loop:
    - that: "{{ not ansible_check_mode }}"
      otherwise: The role does not support --check.
    - that: "{{ pgmesh_passphrase | length > 0 }}"
      otherwise: Set pgmesh_passphrase, in a vault. It protects the root key and the operator's key.
    - that: "{{ pgmesh_listed | selectattr('name', 'in', pgmesh_to_remove) | list | length == 0 }}"
      otherwise: A member in pgmesh_remove is still in the group "{{ pgmesh_group }}". To remove it, also delete it from the group.
    - that: "{{ pgmesh_to_replace | reject('in', pgmesh_listed | map(attribute='name') | list) | list | length == 0 }}"
      otherwise: A member in pgmesh_replace is not in the group "{{ pgmesh_group }}". List its new host there, under the same name.
  loop_control:
    label: ""
  run_once: true

- name: Read the directory of the keys
  delegate_to: localhost
  become: false
  run_once: true
  block:
    - name: Create the directory of the keys
      ansible.builtin.file:
        path: "{{ pgmesh_dir }}"
        state: directory
        mode: "0700"

    - name: List its files
      ansible.builtin.find:
        paths: "{{ pgmesh_dir }}"
        recurse: true
        depth: 2
        get_checksum: true
      register: pgmesh_found
      no_log: true

    - name: Remember them
      ansible.builtin.set_fact:
        pgmesh_kept: "{{ dict(pgmesh_found.files | map(attribute='path') | map('relpath', pgmesh_dir) | zip(pgmesh_found.files | map(attribute='checksum'))) }}"
      no_log: true

- name: Identify the cluster of this host
  ansible.builtin.stat:
    path: "{{ pgmesh_etc }}/cluster"
  register: pgmesh_cluster_file
  when: pgmesh_is_member and pgmesh_exists

- name: Check that the keys belong to that cluster
  ansible.builtin.assert:
    that: pgmesh_cluster_file.stat.checksum == pgmesh_kept['operator/cluster'] | default('')
    fail_msg: >-
      This host has a member, but {{ pgmesh_dir }} does not contain the keys of its cluster. Copy the cluster's root.key and
      its directory "operator" there. If an earlier play left them in /root/{{ pgmesh_cluster }} on the first host, move them from there.
    quiet: true
  when: pgmesh_is_member and pgmesh_exists

- name: Decide what this host needs
  ansible.builtin.set_fact:
    pgmesh_creates: "{{ 'operator/cluster' not in pgmesh_kept }}"
    pgmesh_is_new: "{{ 'operator/cluster' not in pgmesh_kept or 'cluster.new' in pgmesh_kept }}"
    pgmesh_has_files: "{{ pgmesh_is_member and (pgmesh_name ~ '/member.key') in pgmesh_kept }}"
    # The files of a first member need no further signature. For any other, the command that made them may have been cut short.
    pgmesh_enlists: "{{ pgmesh_is_member and not pgmesh_exists and 'operator/cluster' in pgmesh_kept
      and ((pgmesh_name ~ '/member.key') not in pgmesh_kept or (pgmesh_name ~ '.adding') in pgmesh_kept or (pgmesh_name ~ '.replacing') in pgmesh_kept) }}"

- name: Check that every member of a new cluster takes part
  ansible.builtin.assert:
    that: pgmesh_absent | length == 0
    fail_msg: >-
      The cluster is created on all members of "{{ pgmesh_group }}" at once, and these are missing:
      {{ pgmesh_absent | map(attribute='host') | join(', ') }}. Make sure that all hosts are reachable, and run the playbook without --limit.
    quiet: true
  run_once: true
  when: pgmesh_creates

- name: Connect the pgmesh command of the control node
  ansible.builtin.include_tasks: connect.yml
  when: not pgmesh_creates

- name: Check that the new hosts can join
  when: ansible_play_hosts | map('extract', hostvars, 'pgmesh_enlists') is any
  block:
    - name: Check that a database server of the cluster takes part
      ansible.builtin.assert:
        that: pgmesh_servers | selectattr('exists') | list | length > 0
        fail_msg: >-
          {{ pgmesh_dir }} contains the keys of a cluster, but none of its database servers takes part in this play.
          A new member copies its settings from one of them. To create another cluster, choose another directory.
        quiet: true
      run_once: true

    - name: Ask for the members
      ansible.builtin.import_tasks: status.yml

    - name: Check that an empty host does not take a member's place unasked
      ansible.builtin.assert:
        that: pgmesh_name not in pgmesh_known or pgmesh_name in pgmesh_to_replace or pgmesh_has_files
        fail_msg: >-
          The cluster has a member {{ pgmesh_name }}, but this host does not have its files. Check the host's address and its disks.
          If the member is lost for good, run the playbook with -e pgmesh_replace={{ pgmesh_name }}, which revokes its key.
        quiet: true
      when: pgmesh_enlists

    - name: Remember the cluster's version of PostgreSQL
      ansible.builtin.set_fact:
        pgmesh_running_major: "{{ (pgmesh_status.json.members | selectattr('name', 'eq', pgmesh_status.json.primary)
          | rejectattr('state', 'eq', 'revoked') | first).server_version_num // 10000 }}"
