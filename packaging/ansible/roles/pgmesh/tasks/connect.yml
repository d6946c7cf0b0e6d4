---
# A host that is missing from this play keeps its line.
- name: Write pgmesh.conf on the control node
  delegate_to: localhost
  become: false
  block:
    - name: Name the operator's key in pgmesh.conf
      ansible.builtin.copy:
        dest: "{{ pgmesh_dir }}/pgmesh.conf"
        content: |
          # For the pgmesh command on this machine. Ansible maintains one control_command for each member.
          key = operator/operator.key
          cluster_file = operator/cluster
        force: false
        mode: "0600"
      run_once: true

    - name: Add the way to this member
      ansible.builtin.lineinfile:
        path: "{{ pgmesh_dir }}/pgmesh.conf"
        search_string: " {{ pgmesh_etc }}/node.conf"
        line: "control_command = {{ pgmesh_login }} pgmesh control --config {{ pgmesh_etc }}/node.conf"
      throttle: 1
      when: pgmesh_is_member
