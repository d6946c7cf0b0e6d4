---
# pgmesh-node comes before PostgreSQL, or with it: it keeps Debian from making a cluster of its own on port 5432. An upgrade leaves
# PostgreSQL as it is.
- name: Select the packages
  ansible.builtin.set_fact:
    pgmesh_own: "{{ ['pgmesh-common', 'pgmesh-witness' if pgmesh_role == 'witness' else 'pgmesh-node', 'pgmesh']
      + (['pgmesh-hosts'] if pgmesh_relay | bool else []) }}"
    pgmesh_others: "{{ ['postgresql'] if pgmesh_role == 'database' and not pgmesh_exists else [] }}"

- name: Install from files
  when: pgmesh_packages | length > 0
  block:
    - name: Find the files
      ansible.builtin.assert:
        that: query('ansible.builtin.fileglob', pgmesh_packages ~ '/' ~ item ~ '_*.deb') | length == 1
        fail_msg: pgmesh_packages, "{{ pgmesh_packages }}", must be a directory with one version of {{ item }}.
        quiet: true
      loop: "{{ pgmesh_own }}"

    - name: Update the package lists
      ansible.builtin.apt:
        update_cache: true
        cache_valid_time: 86400

    - name: Create a directory for the files
      ansible.builtin.file:
        path: /var/cache/pgmesh
        state: directory
        mode: "0755"

    - name: Copy the files
      ansible.builtin.copy:
        src: "{{ lookup('ansible.builtin.fileglob', pgmesh_packages ~ '/' ~ item ~ '_*.deb') }}"
        dest: /var/cache/pgmesh/{{ item }}.deb
        mode: "0644"
      loop: "{{ pgmesh_own }}"

    # In one step, since they depend on each other's very version, which the module apt cannot do with files.
    - name: Install the files
      ansible.builtin.command:
        argv: "{{ ['apt-get', 'install', '--yes', '--no-install-recommends'] + pgmesh_paths + pgmesh_others }}"
      vars:
        pgmesh_paths: "{{ pgmesh_own | map('regex_replace', '^(.+)$', '/var/cache/pgmesh/\\1.deb') }}"
      environment:
        DEBIAN_FRONTEND: noninteractive
      register: pgmesh_apt
      changed_when: not pgmesh_apt.stdout is search('^0 upgraded, 0 newly installed', multiline=true)

- name: Install from a repository
  when: pgmesh_repository | length > 0
  block:
    - name: Add the repository to apt
      ansible.builtin.get_url:
        url: "{{ pgmesh_repository }}/pgmesh.sources"
        dest: /etc/apt/sources.list.d/pgmesh.sources
        force: true
        mode: "0644"

    - name: Install the packages of the repository
      ansible.builtin.apt:
        name: "{{ pgmesh_own + pgmesh_others }}"
        state: "{{ 'latest' if pgmesh_upgrade | bool else 'present' }}"
        install_recommends: false
        update_cache: true
