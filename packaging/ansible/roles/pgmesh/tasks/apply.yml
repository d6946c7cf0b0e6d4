---
- name: Open the keys, and give each its own passphrase
  ansible.builtin.include_tasks: keys.yml
  when: pgmesh_has_keys

# A member that is upgraded takes no part in takeovers for a moment, so the next host waits for it.
- name: Upgrade the hosts, one after another
  ansible.builtin.include_tasks: upgrade.yml
  loop: "{{ groups[pgmesh_group] if pgmesh_upgrading else [] }}"
  loop_control:
    loop_var: pgmesh_turn
  when: pgmesh_turn == inventory_hostname

- name: Install the packages that are missing
  ansible.builtin.include_tasks: install.yml
  when: not pgmesh_upgrading

- name: Create the cluster, with its keys on the first host
  ansible.builtin.include_tasks: create.yml
  when: not pgmesh_has_keys and pgmesh_creates

- name: Install and configure the members
  ansible.builtin.include_tasks: members.yml
  when: pgmesh_has_keys

- name: Run the services, now and at every boot
  ansible.builtin.systemd:
    name: "{{ item }}"
    state: started
    enabled: true
  loop: "{{ pgmesh_compared.services }}"

- name: Configure the running cluster
  ansible.builtin.include_tasks: cluster.yml
  when: pgmesh_has_keys

- name: Wait until the cluster is ready for the loss of a host
  ansible.builtin.import_tasks: ready.yml
  when: pgmesh_plan.down | length == 0

- name: Prove that a standby can take over
  ansible.builtin.include_tasks: drill.yml
  when: pgmesh_plan.drills

# Later plays restart nothing unasked.
- name: Note that the cluster is in service
  ansible.builtin.file:
    path: "{{ pgmesh_dir }}/cluster.{{ item }}"
    state: absent
  loop: "{{ ['new'] * pgmesh_is_new + ['restoring'] * (pgmesh_plan.restores and pgmesh_archives) }}"
  delegate_to: localhost
  become: false
  run_once: true

- name: Ask for a backup of the new keys
  ansible.builtin.debug:
    msg: Back up {{ pgmesh_dir }} now. Its root.key is new, and must not be overwritten with an earlier copy.
  run_once: true
  when: pgmesh_is_new

- name: Report that the cluster is not ready
  ansible.builtin.fail:
    msg: The plan was carried out, but the cluster is not ready for the loss of a host. Start, replace or remove {{ pgmesh_plan.down | join(', ') }}.
  run_once: true
  when: pgmesh_plan.down | length > 0
