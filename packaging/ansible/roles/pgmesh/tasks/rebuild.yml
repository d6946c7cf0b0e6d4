---
# Whatever can be refused comes before the first change to the lost cluster. None of its files is deleted.
- name: Look for a backup
  when: pgmesh_role == 'database'
  block:
    - name: Read the repository
      ansible.builtin.shell:
        chdir: /
        cmd: |
          set -e
          trial=$(mktemp -d /run/pgmesh-rebuild.XXXXXX)
          trap 'rm -r "$trial"' EXIT
          [ ! -d /etc/pgbackrest/conf.d ] || cp -RLT /etc/pgbackrest/conf.d "$trial"
          cat >"$trial/pgmesh-{{ pgmesh_cluster }}.conf"
          chown -R postgres "$trial"
          {{ pgmesh_pgbackrest | join(' ') }} --config-include-path="$trial" --log-level-console=off --output=json info
        stdin: "{{ lookup('ansible.builtin.template', 'pgbackrest.conf.j2',
          template_vars={'pgmesh_options': {'data_dir': '/none', 'pg_port': 5432, 'socket_dir': '/none'}}) }}"
      register: pgmesh_catalog
      changed_when: false
      failed_when: false
      no_log: true # The options can contain the keys of an object store.

    - name: Refuse a rebuild without a backup for this server
      ansible.builtin.fail:
        msg: "{{ pgmesh_objection }}"
      vars:
        pgmesh_objection: "{{ pgmesh_catalog.stdout | from_json | pgmesh_check_backups(pgmesh_major | int) if pgmesh_catalog.rc == 0
          else 'pgBackRest could not read the repository: ' ~ pgmesh_catalog.stderr }}"
      when: pgmesh_objection | length > 0

- name: Connect the pgmesh command to the surviving members
  ansible.builtin.include_tasks: connect.yml
  when: pgmesh_plan.saves_wal and pgmesh_seen.exists

- name: Prepare the directory of the keys
  delegate_to: localhost
  become: false
  run_once: true
  block:
    - name: Remove what an interrupted play has left
      ansible.builtin.file:
        path: "{{ pgmesh_dir }}/new.tmp"
        state: absent

    # The file of an unfinished rebuild stays, because its witness may be gone by now.
    - name: Set an outdated copy of the witness log aside
      ansible.builtin.command:
        argv: [mv, --backup=numbered, witness.wal, witness.wal.unused]
        chdir: "{{ pgmesh_dir }}"
        removes: witness.wal
      when: pgmesh_plan.saves_wal or not ('cluster.lost' in pgmesh_kept or 'cluster.restoring' in pgmesh_kept)

    - name: Save the commits in the witness log
      pgmesh_command:
        arguments: "{{ ['restore', '--save-wal=' ~ pgmesh_dir ~ '/witness.wal'] + pgmesh_root_key }}"
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
        root_secret: "{{ pgmesh_root_secret }}"
      register: pgmesh_saved
      when: pgmesh_plan.saves_wal

    - name: Show what was saved
      ansible.builtin.debug:
        msg: "{{ pgmesh_saved.stdout_lines[:1] + pgmesh_saved.stderr_lines }}"
      when: pgmesh_plan.saves_wal

- name: Create the new keys beside the old ones
  ansible.builtin.include_tasks: init.yml
  vars:
    pgmesh_out: "{{ pgmesh_dir }}/new.tmp"

- name: Note that the old cluster is given up
  ansible.builtin.file:
    path: "{{ pgmesh_dir }}/cluster.lost"
    state: touch
    mode: "0600"
  delegate_to: localhost
  become: false
  run_once: true

- name: Stop the surviving member, and set its files aside
  ansible.builtin.command:
    argv: [sh, -s, "{{ pgmesh_name }}", "{{ pgmesh_cluster }}", "{{ pgmesh_seen.cluster }}", keep]
    stdin: "{{ lookup('ansible.builtin.file', role_path ~ '/files/retire.sh') }}"
  changed_when: true
  when: pgmesh_is_member and pgmesh_seen.exists

- name: Make the application host forget the lost cluster
  ansible.builtin.shell:
    cmd: |
      set -e
      install -d -m 700 /var/lib/pgmesh-retired
      aside=$(mktemp -d "/var/lib/pgmesh-retired/{{ pgmesh_cluster }}-$(date +%F).XXXX")
      [ ! -e /var/lib/pgmesh/hosts/{{ pgmesh_cluster }} ] || mv /var/lib/pgmesh/hosts/{{ pgmesh_cluster }} "$aside/state"
      mv /etc/pgmesh/hosts/{{ pgmesh_cluster }} "$aside/etc"
      systemctl stop pgmesh-hosts
      ! ls /etc/pgmesh/hosts/*/host.conf 2>/dev/null || systemctl start pgmesh-hosts
  changed_when: true
  when: not pgmesh_is_member and pgmesh_seen.exists

- name: Make the host forget an authority that was lost too
  ansible.builtin.command:
    argv: [mv, --backup=numbered, "{{ pgmesh_tls_dir }}/ca.crt", "{{ pgmesh_tls_dir }}/ca.crt.lost"]
    removes: "{{ pgmesh_tls_dir }}/ca.crt"
  when: pgmesh_tls | bool and not pgmesh_tls_ca and 'ca.crt' not in pgmesh_kept

# The certificate authority stays, so that applications trust the new servers.
- name: Exchange the keys
  ansible.builtin.shell:
    chdir: "{{ pgmesh_dir }}"
    cmd: |
      set -e
      aside=$(mktemp -d "lost-$(date +%F).XXXX")
      for file in new.tmp/* pgmesh.conf *.adding *.replacing */member.key; do
          file=${file#new.tmp/}
          [ ! -e "$file" ] || mv "${file%/member.key}" "$aside/"
      done
      mv new.tmp/* .
      rmdir new.tmp
      mv cluster.lost cluster.restoring
      sync -f .
  delegate_to: localhost
  become: false
  run_once: true
  changed_when: true
