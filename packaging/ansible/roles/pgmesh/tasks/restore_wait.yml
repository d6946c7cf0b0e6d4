---
- name: Follow the restore on the first server
  when: inventory_hostname == pgmesh_servers[0].host
  block:
    # The member keeps retrying, so only a further failure says something about this play.
    - name: Count the attempts that have failed
      pgmesh_command:
        arguments: [status, --output=json, "--config={{ pgmesh_etc }}/node.conf"]
      register: pgmesh_attempts
      changed_when: false
      failed_when: false

    - name: Wait until the restored server accepts writes
      pgmesh_command:
        arguments: [status, --output=json, "--config={{ pgmesh_etc }}/node.conf"]
      register: pgmesh_progress
      until: pgmesh_progress.rc == 0
        or pgmesh_progress.json.server.goal_failures | default(0) > pgmesh_attempts.json.server.goal_failures | default(0) + 1
      retries: "{{ pgmesh_wait | int // 5 + 1 }}"
      delay: 5
      changed_when: false
      failed_when: false
      ignore_errors: true
      no_log: true # It is long.

    - name: Say why the restore has not finished
      ansible.builtin.fail:
        msg: >-
          The restore has not finished: {{ pgmesh_progress.json.detail | default(pgmesh_progress.stderr) }}.
          {{ pgmesh_name }} keeps working on it. Repeat the play to wait again, if necessary with another value of pgmesh_restore.
      when: pgmesh_progress.rc != 0

    - name: Read how far the restore has come
      ansible.builtin.command:
        argv: [journalctl, "--unit={{ pgmesh_unit }}", --output=cat, --grep=restored the backup]
      register: pgmesh_reached
      changed_when: false
      failed_when: false

    - name: Show the time of the last restored transaction
      ansible.builtin.debug:
        msg: "{{ pgmesh_reached.stdout | regex_findall('restored the backup.*') | last | default('The journal no longer has it.') }}"
