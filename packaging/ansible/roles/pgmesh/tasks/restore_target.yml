---
# A repeated play can correct the target of a restore that has failed, or give up the witness log.
- name: Set a witness log aside that is given up
  ansible.builtin.command:
    argv: [mv, --backup=numbered, witness.wal, witness.wal.unused]
    chdir: "{{ pgmesh_dir }}"
    removes: witness.wal
  delegate_to: localhost
  become: false
  run_once: true
  when: pgmesh_plan.gives_up_wal

- name: Configure the restore
  vars:
    pgmesh_replays: "{{ (pgmesh_dir ~ '/witness.wal') is exists }}"
  block:
    - name: Copy the saved witness log
      ansible.builtin.copy:
        src: "{{ pgmesh_dir }}/witness.wal"
        dest: "{{ pgmesh_saved_wal }}"
        owner: postgres
        mode: "0600"
      diff: false
      when: pgmesh_replays

    - name: Set the options of the restore
      ansible.builtin.lineinfile:
        path: "{{ pgmesh_etc }}/node.conf"
        regexp: ^{{ item.key }} *=
        line: "{{ item.key }} = '{{ item.value }}'"
        insertafter: ^bootstrap *=
        state: "{{ 'present' if item.value else 'absent' }}"
      loop: "{{ {'restore_wal': pgmesh_saved_wal if pgmesh_replays else ''}
        | combine({'restore_from': pgmesh_plan.restore_from, 'restore_to': pgmesh_target} if pgmesh_target and not pgmesh_plan.rebuilds else {})
        | dict2items }}"
      diff: false
      register: pgmesh_retargeted

    - name: Have a running member read them  # noqa: no-handler
      ansible.builtin.systemd:
        name: "{{ pgmesh_unit }}"
        state: reloaded
      when: pgmesh_retargeted is changed and pgmesh_exists
