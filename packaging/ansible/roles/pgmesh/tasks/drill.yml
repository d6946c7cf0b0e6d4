---
- name: Run the drill from the control node
  delegate_to: localhost
  become: false
  run_once: true
  block:
    - name: Switch over and back
      pgmesh_command:
        arguments: [drill]
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_passphrase }}"
      register: pgmesh_drilled

    # Later plays restart nothing unasked.
    - name: Note that the cluster is in service
      ansible.builtin.file:
        path: "{{ pgmesh_dir }}/cluster.new"
        state: absent

    - name: Show the result of the drill
      ansible.builtin.debug:
        msg: "{{ pgmesh_drilled.stdout_lines | select | list }}"
