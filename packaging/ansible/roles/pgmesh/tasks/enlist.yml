---
- name: Make the files of the new members
  delegate_to: localhost
  become: false
  vars:
    pgmesh_like: "{{ pgmesh_dir }}/model.tmp"
    pgmesh_existing: "{{ pgmesh_servers | selectattr('exists') | list }}"
    pgmesh_model: "{{ (pgmesh_existing | selectattr('name', 'eq', pgmesh_status.json.primary) | list + pgmesh_existing) | first }}"
    pgmesh_replaces: "{{ pgmesh_name in pgmesh_known and pgmesh_name in pgmesh_to_replace }}"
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
        content: "{{ item.content | b64decode | pgmesh_strip_settings }}"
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
      when: pgmesh_enlists and (pgmesh_replaces or pgmesh_name not in pgmesh_known)

    - name: Add the member
      pgmesh_command:
        arguments: "{{ ['member', 'add', pgmesh_spec] + pgmesh_arguments }}"
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
        root_secret: "{{ pgmesh_root_secret }}"
      throttle: 1
      when: pgmesh_enlists and pgmesh_name not in pgmesh_known

    # The command refuses if the old member runs, or is the primary. If the control node is a member's host, the command then offers
    # the files with a token, and the limit ends that wait.
    - name: Revoke the old member's key, and make a new one
      pgmesh_command:
        arguments: "{{ ['member', 'replace', pgmesh_name, [pgmesh_address, pgmesh_member_options] | select | join(',')] + pgmesh_arguments }}"
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
        root_secret: "{{ pgmesh_root_secret }}"
        limit: 120
      register: pgmesh_revoked
      failed_when: pgmesh_revoked.rc | default(1) not in [0, 124]
      throttle: 1
      when: pgmesh_enlists and pgmesh_replaces
  always:
    - name: Remove the copy of the passwords
      ansible.builtin.file:
        path: "{{ pgmesh_like }}"
        state: absent
      run_once: true
