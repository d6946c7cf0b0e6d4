---
# A local port measures an outage only while it has clients, and a new cluster has none. The caller sets pgmesh_measures.
- name: Use the local port of one application host
  vars:
    pgmesh_meters: "{{ (pgmesh_hosts | selectattr('role', 'eq', 'application') | map(attribute='host') | list)[:1] }}"
    pgmesh_knock_file: /run/pgmesh-{{ pgmesh_cluster }}.knock
  run_once: true
  ignore_unreachable: true
  block:
    - name: Start a client, so that the outage is measured
      pgmesh_knock:
        port: "{{ hostvars[item].pgmesh_local_port | default(pgmesh_local_port) }}"
        path: "{{ pgmesh_knock_file }}"
        limit: "{{ pgmesh_wait }}"
      loop: "{{ pgmesh_meters }}"
      delegate_to: "{{ item }}"
      when: pgmesh_measures

    - name: Stop that client
      ansible.builtin.file:
        path: "{{ pgmesh_knock_file }}"
        state: absent
      loop: "{{ pgmesh_meters }}"
      delegate_to: "{{ item }}"
      changed_when: false
      when: not pgmesh_measures
