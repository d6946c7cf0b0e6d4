---
- name: Find out whether this member is unfinished
  ansible.builtin.set_fact:
    pgmesh_unfinished: "{{ ['adding', 'replacing'] | select('in', pgmesh_notes) | list if pgmesh_is_member else [] }}"
  vars:
    pgmesh_notes: "{{ query('ansible.builtin.fileglob', pgmesh_dir ~ '/' ~ pgmesh_name ~ '.*') | map('splitext') | map('last') | map('trim', '.') | list }}"

# A lost member's vote moves first. With a further voter beside a dead one, the cluster could not lose another host.
- name: Give the replacement its place and its vote
  ansible.builtin.include_tasks: admit.yml
  when: "'replacing' in pgmesh_unfinished"

- name: Give the added member its place and its vote
  ansible.builtin.include_tasks: admit.yml
  when: pgmesh_unfinished == ['adding']

- name: Remove the members that pgmesh_remove names
  when: (pgmesh_plan.remove + pgmesh_plan.clean) | length > 0
  block:
    # A new standby may have to clone the data before the cluster can spare the old one.
    - name: Remove the member and revoke its key, but leave its data
      pgmesh_command:
        arguments: "{{ ['member', 'remove', item, '--yes'] + pgmesh_root_key }}"
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
        root_secret: "{{ pgmesh_root_secret }}"
      loop: "{{ pgmesh_to_remove | select('in', pgmesh_known) | list }}"
      delegate_to: localhost
      become: false
      run_once: true
      register: pgmesh_removed
      until: pgmesh_removed.rc == 0 or not ansible_play_hosts | map('extract', hostvars, 'pgmesh_unfinished') is any
      retries: "{{ pgmesh_wait | int // 10 + 1 }}"
      delay: 10

    - name: Clean the hosts of the removed members
      ansible.builtin.include_tasks: clean.yml

    # The new member may have been refused a vote for as long as the old one had its own.
    - name: Offer the new member a vote again
      ansible.builtin.include_tasks: admit.yml
      when: pgmesh_unfinished == ['adding']

- name: Note that the member is finished
  ansible.builtin.file:
    path: "{{ pgmesh_dir }}/{{ pgmesh_name }}.{{ item }}"
    state: absent
  loop: "{{ pgmesh_unfinished }}"
  delegate_to: localhost
  become: false
