---
# PostgreSQL and pgBackRest come from PGDG's repository, which the host must know already.
- name: Install PostgreSQL and the tools
  ansible.builtin.dnf:
    name: "{{ pgmesh_chosen.others }}"
  when: pgmesh_chosen.others | length > 0

- name: Keep PGDG's service from taking the port
  ansible.builtin.systemd:
    name: postgresql-{{ pgmesh_major }}
    masked: true
  when: pgmesh_role == 'database' and not pgmesh_exists

- name: Install the files
  ansible.builtin.dnf:
    name: "{{ pgmesh_chosen.files | map('regex_replace', '^(.+)$', '/var/cache/pgmesh/\\1.rpm') | list }}"
    disable_gpg_check: true # "make portable" does not sign them.
  when: pgmesh_packages | length > 0 and pgmesh_chosen.own | length > 0

- name: Install from a repository
  when: pgmesh_repository | length > 0 and pgmesh_chosen.own | length > 0
  block:
    - name: Add the repository to dnf
      ansible.builtin.get_url:
        url: "{{ pgmesh_repository }}/pgmesh.repo"
        dest: /etc/yum.repos.d/pgmesh.repo
        force: true
        mode: "0644"

    - name: Install the packages of the repository
      ansible.builtin.dnf:
        name: "{{ (pgmesh_chosen.own + pgmesh_chosen.library) | map('regex_replace', '$', pgmesh_chosen.pin) | list }}"
        state: "{{ 'latest' if pgmesh_upgrading else 'present' }}"
        update_cache: true
