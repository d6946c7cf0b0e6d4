---
# If a playbook runs the role again, the results of the first run would look like the user's variables.
- name: Look for unknown variables
  when: pgmesh_unknown is not defined
  block:
    - name: List the variables
      pgmesh_list_variables:
        internal: "{{ lookup('ansible.builtin.file', role_path ~ '/vars/main.yml') | from_yaml | list }}"
      register: pgmesh_given

    - name: Compare them with those of the role
      ansible.builtin.set_fact:
        pgmesh_unknown: "{{ pgmesh_given.names | pgmesh_judge_variables(pgmesh_entry_points.values() | map(attribute='options') | combine | list) }}"

- name: Refuse mistyped variables
  ansible.builtin.fail:
    msg: "{{ pgmesh_mistyped }}"
  vars:
    pgmesh_mistyped: "{{ ansible_play_hosts | map('extract', hostvars, ['pgmesh_unknown', 'problems']) | flatten | unique }}"
  run_once: true
  when: pgmesh_mistyped | length > 0

# Ansible's own check of the arguments stops only the host that fails it, which would then pass for unreachable.
- name: Stop if a host has left the play because of its variables
  ansible.builtin.validate_argument_spec:
    argument_spec: "{{ pgmesh_entry_points.main.options }}"
    provided_arguments: "{{ dict(pgmesh_set | zip(pgmesh_set | map('extract', hostvars[item]))) }}"
  vars:
    pgmesh_set: "{{ pgmesh_entry_points.main.options | select('in', hostvars[item]) | list }}"
  loop: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) }}"
  run_once: true

- name: Check that the secrets are plain text
  ansible.builtin.import_tasks: secrets.yml

- name: Check the variables of this host
  ansible.builtin.fail:
    msg: "{{ pgmesh_broken }}"
  when: pgmesh_broken | length > 0
  vars:
    pgmesh_broken: "{{ pgmesh_demands | rejectattr('that') | map(attribute='otherwise') | list }}"
    pgmesh_demands:
      - that: "{{ inventory_hostname in groups[pgmesh_group] | default([]) }}"
        otherwise: This host is not in the inventory group {{ pgmesh_group }}. Add it, or set pgmesh_group.
      - that: "{{ pgmesh_site | length > 0 }}"
        otherwise: Set pgmesh_site to the name of this host's data center or availability zone.
      - that: "{{ not pgmesh_relay | bool or pgmesh_role in ['witness', 'observer'] }}"
        otherwise: Only witnesses and observers can set pgmesh_relay.
      - that: "{{ (pgmesh_packages | length > 0) != (pgmesh_repository | length > 0) }}"
        otherwise: Set either pgmesh_packages to a directory with the packages from make deb, or pgmesh_repository.
      - that: "{{ pgmesh_hba is not mapping
          and [pgmesh_hba, pgmesh_settings, pgmesh_host_settings, pgmesh_init_options, pgmesh_tls_alt_names] | select('string') | list == [] }}"
        otherwise: pgmesh_hba, pgmesh_settings, pgmesh_host_settings, pgmesh_init_options and pgmesh_tls_alt_names must be lists.
      - that: "{{ pgmesh_has_keys or (pgmesh_is_member and pgmesh_hba is none
          and not (pgmesh_tls | bool or pgmesh_dashboard | bool or pgmesh_restart | bool or pgmesh_drill | bool or pgmesh_keep_wal)
          and not (pgmesh_backup or pgmesh_parameters or pgmesh_users or pgmesh_databases or pgmesh_replace or pgmesh_remove or pgmesh_restore)) }}"
        otherwise: Set pgmesh_keys to a directory on the control node. Without it, the role only creates, starts and upgrades members and relays.
