---
- name: Wait until the cluster can spare this server
  ansible.builtin.import_tasks: spare.yml

- name: Restart the member
  ansible.builtin.systemd:
    name: "{{ pgmesh_unit }}"
    state: restarted
    daemon_reload: true

- name: Wait until it is back
  ansible.builtin.import_tasks: spare.yml
