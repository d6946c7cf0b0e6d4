---
- name: Load the role's plugins  # noqa: role-name[path]
  ansible.builtin.include_role:
    name: "{{ role_path }}/../pgmesh" # Without a dot, Ansible would take the path for a role of the collection.
    tasks_from: plugins
  when: ansible_collection_name | default('', true) | length > 0

# In a collection, only an included file can use those plugins.
- name: List the user's variables, before the role sets its own
  ansible.builtin.include_tasks: names.yml

# An unreachable host leaves the play here. Any other failure stops the work on all hosts.
- name: Find out which system this host has
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", distribution, env]
  register: pgmesh_contact
  ignore_errors: true

- name: Bring the cluster in line with the inventory
  any_errors_fatal: true
  block:
    - name: Check the variables, which may depend on the facts
      ansible.builtin.include_tasks: variables.yml

    - name: Read the hosts and the keys
      ansible.builtin.include_tasks: survey.yml

    - name: Make the plan
      ansible.builtin.include_tasks: plan.yml

    - name: Check the passphrases
      ansible.builtin.include_tasks: keys_check.yml
      when: pgmesh_has_keys

    - name: Carry out the plan
      ansible.builtin.include_tasks: apply.yml
      when: not ansible_check_mode
