---
- name: Create the directory of the keys
  ansible.builtin.file:
    path: "{{ pgmesh_dir }}"
    state: directory
    mode: "0700"
  delegate_to: localhost
  become: false
  run_once: true

- name: Create the keys and the members' files
  ansible.builtin.include_tasks: init.yml
  when: pgmesh_creates and not pgmesh_plan.rebuilds

- name: Record the durability, for a rebuild
  ansible.builtin.copy:
    content: "{{ ({'mode': pgmesh_new_cluster.json.durability, 'sites': pgmesh_new_cluster.json.commit_sites}
      if pgmesh_creates else pgmesh_plan.durability) | to_json(sort_keys=true) }}"
    dest: "{{ pgmesh_dir }}/durability.json"
    mode: "0600"
  delegate_to: localhost
  become: false
  run_once: true
  changed_when: false
  when: pgmesh_creates or pgmesh_plan.durability | length > 0

- name: Set the lost cluster aside, and create another
  ansible.builtin.include_tasks: rebuild.yml
  when: pgmesh_plan.rebuilds

- name: Connect the pgmesh command of the control node
  ansible.builtin.include_tasks: connect.yml

# Before a member is added, because the cluster would miss it if its certificate could not be issued.
- name: Install the certificates
  ansible.builtin.include_tasks: tls.yml
  when: pgmesh_tls | bool

- name: Add or replace members
  ansible.builtin.include_tasks: enlist.yml
  when: (pgmesh_plan.replace + pgmesh_plan.add) | length > 0

- name: Move the member's files to its host
  ansible.builtin.include_tasks: deliver.yml
  when: pgmesh_is_member and ((pgmesh_name ~ '/member.key') in pgmesh_kept or not pgmesh_exists)

- name: Read node.conf
  ansible.builtin.slurp:
    src: "{{ pgmesh_etc }}/node.conf"
  register: pgmesh_read
  no_log: true # A rule can contain a password.
  when: pgmesh_is_member

- name: Configure the member
  when: pgmesh_is_member
  vars:
    pgmesh_conf: "{{ pgmesh_read.content | b64decode }}"
  block:
    # Every server must present its certificate before any of them verifies one.
    - name: Present the certificate
      ansible.builtin.include_tasks: configure.yml
      vars:
        pgmesh_verifies: false
      when: pgmesh_begins_tls

    - name: Apply the settings
      ansible.builtin.include_tasks: configure.yml

- name: Read the options of the database server
  ansible.builtin.command:
    argv: [pgmesh, config, show, "{{ pgmesh_etc }}/node.conf", --output=json]
  register: pgmesh_shown_options
  changed_when: false
  no_log: true
  when: pgmesh_role == 'database'

- name: Remember where the server is
  ansible.builtin.set_fact:
    pgmesh_options: "{{ (pgmesh_shown_options.stdout | from_json).options
      | selectattr('name', 'in', ['data_dir', 'pg_port', 'socket_dir']) | items2dict('name') }}"
  when: pgmesh_role == 'database'

- name: Configure pgBackRest
  ansible.builtin.include_tasks: pgbackrest.yml
  when: pgmesh_backup | length > 0 and pgmesh_role == 'database'

- name: Tell the servers what to restore
  ansible.builtin.include_tasks: restore_target.yml
  when: pgmesh_plan.restores and pgmesh_role == 'database'
