---
# A removed host is no longer in the inventory, so it is reached as pgmesh.conf says.
- name: Clean the hosts from the control node
  delegate_to: localhost
  become: false
  run_once: true
  block:
    - name: Keep the pgmesh command from asking the removed member
      ansible.builtin.replace:
        path: "{{ pgmesh_dir }}/pgmesh.conf"
        regexp: ^(control_command = .* /etc/pgmesh/{{ item | regex_escape }}/node.conf)$
        replace: '# removed: \1'
      loop: "{{ pgmesh_plan.clean }}"

    - name: Stop the removed member, and delete its secrets
      ansible.builtin.command:
        argv: [timeout, "150", sh, -c, "{{ pgmesh_logins[item] }} sh -s {{ item }} {{ pgmesh_cluster }} {{ pgmesh_kept['operator/cluster'] }} delete"]
        stdin: "{{ lookup('ansible.builtin.file', role_path ~ '/files/retire.sh') }}"
      loop: "{{ pgmesh_plan.clean }}"
      register: pgmesh_cleaned
      changed_when: pgmesh_cleaned.rc == 0
      failed_when: false # A member is often removed because its host is dead.

    - name: Forget the way to the clean host
      ansible.builtin.lineinfile:
        path: "{{ pgmesh_dir }}/pgmesh.conf"
        search_string: " /etc/pgmesh/{{ item }}/node.conf"
        state: absent
      loop: "{{ pgmesh_cleaned.results | selectattr('rc', 'eq', 0) | map(attribute='item') | list }}"

    - name: Report a host that keeps its secrets
      ansible.builtin.debug:
        msg: >-
          {{ item.item }} was removed, but its host could not be cleaned: {{ item.stderr or 'it did not answer in time' }}.
          Repeat the play with -e pgmesh_remove={{ item.item }} when it is back, or change its secrets (docs/runbooks/stolen-key.md).
      loop: "{{ pgmesh_cleaned.results | rejectattr('rc', 'eq', 0) | list }}"
      loop_control:
        label: "{{ item.item }}"
