---
- name: Check the variables of this host
  ansible.builtin.assert:
    that:
      - pgmesh_role in ['database', 'witness', 'observer']
      - pgmesh_site | length > 0
      - not pgmesh_relay | bool or pgmesh_role != 'database'
      - inventory_hostname in groups[pgmesh_group] | default([])
      - (pgmesh_packages | length > 0) != (pgmesh_repository | length > 0)
    fail_msg: >-
      This host must be in the inventory group "{{ pgmesh_group }}". It must set pgmesh_role (database, witness or observer), pgmesh_site,
      and either pgmesh_packages or pgmesh_repository. Only witnesses and observers can set pgmesh_relay.
    quiet: true

- name: Look for the member of this host
  ansible.builtin.stat:
    path: /etc/pgmesh/{{ pgmesh_name }}/node.conf
  register: pgmesh_member

- name: Tell the other hosts about this one
  ansible.builtin.set_fact:
    pgmesh_exists: "{{ pgmesh_member.stat.exists }}"
    pgmesh_is_first: "{{ inventory_hostname == groups[pgmesh_group] | first }}"
    pgmesh_spec: "{{ [pgmesh_name, pgmesh_role, pgmesh_site, pgmesh_address, pgmesh_member_options] | select | join(',') }}"

- name: Create the cluster
  when: not (ansible_play_hosts | map('extract', hostvars, 'pgmesh_exists') | map('bool') is all)
  block:
    - name: Check that all hosts are here, and new
      ansible.builtin.include_tasks: check.yml
    - name: Install the packages
      ansible.builtin.include_tasks: install.yml
    - name: Start the members
      ansible.builtin.include_tasks: create.yml

# A member that is upgraded takes no part in takeovers for a moment, so the next host waits for it.
- name: Upgrade the members, one after another
  ansible.builtin.include_tasks: upgrade.yml
  loop: "{{ groups[pgmesh_group] }}"
  loop_control:
    loop_var: pgmesh_turn
  when:
    - pgmesh_upgrade | bool
    - pgmesh_exists
    - pgmesh_turn == inventory_hostname

- name: Run the member, now and at every boot
  ansible.builtin.systemd:
    name: pgmesh-{{ 'node' if pgmesh_role == 'database' else pgmesh_role }}@{{ pgmesh_name }}
    state: started
    enabled: true

- name: Run a relay for application hosts beside it
  when: pgmesh_relay | bool
  block:
    - name: Look for the relay's program
      ansible.builtin.stat:
        path: /usr/bin/pgmesh-hosts
      register: pgmesh_relay_program

    - name: Install it
      ansible.builtin.include_tasks: install.yml
      when: not pgmesh_relay_program.stat.exists

    - name: Run the relay, now and at every boot
      ansible.builtin.systemd:
        name: pgmesh-relay@{{ pgmesh_name }}
        state: started
        enabled: true

- name: Wait until the cluster is ready for the loss of a host
  ansible.builtin.include_tasks: ready.yml
