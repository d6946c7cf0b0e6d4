---
- name: Wait for the primary
  ansible.builtin.import_tasks: status.yml

- name: Make the files of the new members
  delegate_to: localhost
  become: false
  vars:
    pgmesh_like: "{{ pgmesh_dir }}/model.tmp"
    pgmesh_existing: "{{ pgmesh_servers | selectattr('exists') | list }}"
    pgmesh_model: "{{ (pgmesh_existing | selectattr('name', 'eq', pgmesh_status.json.primary) | list + pgmesh_existing) | first }}"
    pgmesh_replaces: "{{ pgmesh_name in pgmesh_plan.replace }}"
    pgmesh_arguments: "{{ ['--out=' ~ pgmesh_dir ~ '/' ~ pgmesh_name, '--like=' ~ pgmesh_like] + pgmesh_root_key + [pgmesh_settings] | pgmesh_share_settings }}"
  block:
    - name: Read the settings and passwords of a database server
      ansible.builtin.slurp:
        src: /etc/pgmesh/{{ pgmesh_model.name }}/{{ item }}
      loop: [node.conf, pg.pass]
      delegate_to: "{{ pgmesh_model.host }}"
      become: true
      run_once: true
      register: pgmesh_model_files
      no_log: true

    - name: Create a directory for them
      ansible.builtin.file:
        path: "{{ pgmesh_like }}"
        state: directory
        mode: "0700"
      run_once: true

    - name: Store them, without the settings that the inventory gives to that server
      ansible.builtin.copy:
        content: "{{ item.content | b64decode | pgmesh_apply_settings([], '', pgmesh_new_server.stdout) | pgmesh_strip_settings
          if item.item == 'node.conf' else item.content | b64decode }}"
        dest: "{{ pgmesh_like }}/{{ item.item }}"
        mode: "0600"
      loop: "{{ pgmesh_model_files.results }}"
      run_once: true
      no_log: true

    - name: Note the unfinished member
      ansible.builtin.file:
        path: "{{ pgmesh_dir }}/{{ pgmesh_name }}.{{ 'replacing' if pgmesh_replaces else 'adding' }}"
        state: touch
        mode: "0600"
      when: pgmesh_is_member and pgmesh_name in pgmesh_plan.replace + pgmesh_plan.add

    # Replacements come first, because the cluster refuses one while it has never heard from another member.
    # If the control node is a member's host, the command offers the files with a token, and the limit ends that wait.
    - name: Revoke the old member's key, and make a new one
      pgmesh_command:
        arguments: "{{ ['member', 'replace', pgmesh_name, [pgmesh_address, pgmesh_member_options] | select | join(',')] + pgmesh_arguments }}"
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
        root_secret: "{{ pgmesh_root_secret }}"
        limit: 120
      register: pgmesh_revoked
      failed_when: pgmesh_revoked.rc | default(1) not in [0, 124]
      ignore_errors: true
      throttle: 1
      when: pgmesh_is_member and pgmesh_replaces

    - name: Add the member
      pgmesh_command:
        arguments: "{{ ['member', 'add', pgmesh_spec] + pgmesh_arguments }}"
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
        root_secret: "{{ pgmesh_root_secret }}"
      register: pgmesh_added
      ignore_errors: true
      throttle: 1
      when:
        - pgmesh_is_member and pgmesh_name in pgmesh_plan.add
        - ansible_play_hosts | map('extract', hostvars, 'pgmesh_revoked') | select('failed') | list | length == 0

    # In a block with "always", a failure would not stop the other hosts.
    - name: Remove the copy of the passwords
      ansible.builtin.file:
        path: "{{ pgmesh_like }}"
        state: absent
      run_once: true

- name: Stop if the cluster has refused the member
  ansible.builtin.fail:
    msg: "{{ pgmesh_revoked.msg if pgmesh_revoked.failed | default(false) else pgmesh_added.msg }}"
  when: pgmesh_revoked is failed or pgmesh_added is failed
