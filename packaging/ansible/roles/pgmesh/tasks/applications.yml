---
- name: Join this host with the token of its site
  vars:
    # One host of each site asks for the token.
    pgmesh_speaker: "{{ (pgmesh_hosts | selectattr('role', 'eq', 'application') | selectattr('site', 'eq', pgmesh_site) | first).host }}"
    pgmesh_token: "{{ hostvars[pgmesh_speaker].pgmesh_first_token if 'rc' in hostvars[pgmesh_speaker].pgmesh_first_token
      else hostvars[pgmesh_speaker].pgmesh_site_token }}"
  block:
    - name: Ask for the token of the site
      pgmesh_command:
        arguments: [hosts, key, "--site={{ pgmesh_site }}", --output=json]
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
      delegate_to: localhost
      become: false
      throttle: 1
      register: pgmesh_site_token
      # In a rebuild, the members and the relay have only just started.
      until: pgmesh_site_token.rc == 0 or not pgmesh_plan.restores or 'no member of the cluster is in site' in pgmesh_site_token.msg
      retries: 15
      delay: 2
      ignore_errors: true
      changed_when: false
      failed_when: false # A later task tells why, without the token.
      no_log: true
      when: inventory_hostname == pgmesh_speaker

    - name: Create the first token of a site that has no member
      pgmesh_command:
        arguments: [hosts, key, "--site={{ pgmesh_site }}", --new, --output=json]
        config: "{{ pgmesh_dir }}/pgmesh.conf"
        secret: "{{ pgmesh_operator_secret }}"
      delegate_to: localhost
      become: false
      throttle: 1
      register: pgmesh_first_token
      failed_when: false
      no_log: true
      when: "'no member of the cluster is in site' in pgmesh_site_token.msg | default('')"

    - name: Check that there is a token
      ansible.builtin.assert:
        that: pgmesh_token.rc == 0
        fail_msg: "{{ pgmesh_token.msg | default('The site has no token.') }}"
        quiet: true

    - name: Join the cluster, and open the local port
      pgmesh_command:
        arguments: "{{ ['hosts', 'join', '-', '--local-port=' ~ pgmesh_local_port, '--output=json']
          + pgmesh_host_settings | map('regex_replace', '^', '--set=') | list }}"
        secret: "{{ pgmesh_token.json.line }}"
      register: pgmesh_host_joined
      changed_when: pgmesh_host_joined.json.changed | default(false)
      # Status 3 means that no relay answers. It may be on the member that is down, for which the play fails at its end.
      failed_when: pgmesh_host_joined.rc | default(1) not in [0] + [3] * (pgmesh_exists and pgmesh_plan.down | length > 0)

    - name: Remove the options that have left the inventory
      ansible.builtin.lineinfile:
        path: /etc/pgmesh/hosts/{{ pgmesh_cluster }}/host.conf
        regexp: ^{{ item | regex_escape }} *=
        state: absent
      loop: "{{ pgmesh_seen.conf | pgmesh_list_deleted(['local_port=', 'member='] + pgmesh_host_settings) }}"
      register: pgmesh_host_pruned

    - name: Have the host do without them
      ansible.builtin.systemd:
        name: pgmesh-hosts
        state: reloaded
      when: pgmesh_host_pruned.results | length > 0

    - name: Note which options come from the inventory
      ansible.builtin.lineinfile:
        path: /etc/pgmesh/hosts/{{ pgmesh_cluster }}/host.conf
        regexp: ^{{ [] | pgmesh_format_record }}
        line: "{{ pgmesh_host_settings | pgmesh_format_record }}"
        state: "{{ 'present' if pgmesh_host_settings else 'absent' }}"
