---
- name: Check the variables of this host
  ansible.builtin.assert:
    that:
      - pgmesh_role in ['database', 'witness', 'observer', 'application']
      - pgmesh_site | length > 0
      - not pgmesh_relay | bool or pgmesh_role in ['witness', 'observer']
      - inventory_hostname in groups[pgmesh_group] | default([])
      - (pgmesh_packages | length > 0) != (pgmesh_repository | length > 0)
    fail_msg: >-
      This host must be in the inventory group "{{ pgmesh_group }}". It must set pgmesh_role (database, witness, observer or application),
      pgmesh_site, and either pgmesh_packages or pgmesh_repository. Only witnesses and observers can set pgmesh_relay.
    quiet: true

- name: Check that nothing needs the keys on the control node
  ansible.builtin.assert:
    that:
      - pgmesh_is_member and pgmesh_hba is none
      - not (pgmesh_tls | bool or pgmesh_dashboard | bool or pgmesh_restart | bool or pgmesh_drill | bool)
      - not (pgmesh_backup or pgmesh_parameters or pgmesh_users or pgmesh_databases or pgmesh_replace or pgmesh_remove)
    fail_msg: Set pgmesh_keys to a directory on the control node. Without it, the role only creates, starts and upgrades members and relays.
    quiet: true
  when: not pgmesh_has_keys

- name: Find out which system this host has
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", distribution, env]

- name: Look for an earlier installation
  ansible.builtin.stat:
    path: "{{ pgmesh_etc ~ '/node.conf' if pgmesh_is_member else '/etc/pgmesh/hosts/' ~ pgmesh_cluster ~ '/host.conf' }}"
  register: pgmesh_member

- name: Tell the other hosts about this one
  ansible.builtin.set_fact:
    pgmesh_exists: "{{ pgmesh_member.stat.exists }}"
    pgmesh_is_first: "{{ inventory_hostname == groups[pgmesh_group] | first }}"
    pgmesh_spec: "{{ [pgmesh_name, pgmesh_role, pgmesh_site, pgmesh_address, pgmesh_member_options] | select | join(',') }}"
    pgmesh_host:
      host: "{{ inventory_hostname }}"
      name: "{{ pgmesh_name }}"
      role: "{{ pgmesh_role }}"
      site: "{{ pgmesh_site }}"
      exists: "{{ pgmesh_member.stat.exists }}"
      settings: "{{ pgmesh_settings }}"

- name: Create the cluster, with its keys on the first host
  when: not pgmesh_has_keys and not pgmesh_hosts | map(attribute='exists') is all
  block:
    - name: Check that all hosts are here, and new
      ansible.builtin.include_tasks: check.yml
    - name: Install the packages
      ansible.builtin.include_tasks: install.yml
    - name: Start the members
      ansible.builtin.include_tasks: create.yml

# Hosts that were unreachable have left the play by now. From here on, a failure on one host stops the work on all.
- name: Bring the cluster in line with the inventory
  any_errors_fatal: true
  block:
    - name: Compare the hosts with the keys
      ansible.builtin.include_tasks: survey.yml
      when: pgmesh_has_keys

    # A member that is upgraded takes no part in takeovers for a moment, so the next host waits for it.
    - name: Upgrade the hosts, one after another
      ansible.builtin.include_tasks: upgrade.yml
      loop: "{{ groups[pgmesh_group] if pgmesh_upgrade | bool else [] }}"
      loop_control:
        loop_var: pgmesh_turn
      when:
        - pgmesh_exists
        - pgmesh_turn == inventory_hostname

    - name: Install the packages that are missing
      ansible.builtin.include_tasks: install.yml
      when: pgmesh_has_keys or pgmesh_exists

    - name: Install and configure the members
      ansible.builtin.include_tasks: members.yml
      when: pgmesh_has_keys

    - name: Run the services, now and at every boot
      ansible.builtin.systemd:
        name: "{{ item }}"
        state: started
        enabled: true
      loop: "{{ [pgmesh_unit] + ['pgmesh-relay@' ~ pgmesh_name] * (pgmesh_relay | bool) + ['pgmesh-http@' ~ pgmesh_name] * (pgmesh_dashboard | bool) }}"
      when: pgmesh_is_member

    - name: Configure the running cluster
      ansible.builtin.include_tasks: cluster.yml
      when: pgmesh_has_keys

    - name: Wait until the cluster is ready for the loss of a host
      ansible.builtin.import_tasks: ready.yml

    - name: Prove that a standby can take over
      ansible.builtin.include_tasks: drill.yml
      when: pgmesh_has_keys and (pgmesh_is_new or pgmesh_drill | bool)
