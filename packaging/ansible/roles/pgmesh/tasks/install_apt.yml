---
# pgmesh-node comes with PostgreSQL, in one step: it keeps Debian from making a cluster of its own on port 5432.
- name: Install from files
  when: pgmesh_packages | length > 0
  block:
    - name: Update the package lists
      ansible.builtin.apt:
        update_cache: true
        cache_valid_time: 86400

    # The files depend on each other's very version, which the module apt cannot resolve.
    - name: Install the files
      ansible.builtin.command:
        argv: "{{ ['apt-get', 'install', '--yes', '--no-install-recommends', '-o', 'DPkg::Lock::Timeout=300'] + pgmesh_paths + pgmesh_chosen.others }}"
      vars:
        pgmesh_paths: "{{ pgmesh_chosen.files | map('regex_replace', '^(.+)$', '/var/cache/pgmesh/\\1.deb') | list
          + (['pgmesh-common' ~ pgmesh_chosen.pin] if pgmesh_chosen.pin else []) }}"
      environment:
        DEBIAN_FRONTEND: noninteractive
      register: pgmesh_apt
      changed_when: not pgmesh_apt.stdout is search('^0 upgraded, 0 newly installed', multiline=true)

- name: Install from a repository
  when: pgmesh_repository | length > 0
  block:
    - name: Add the repository to apt
      ansible.builtin.get_url:
        url: "{{ pgmesh_repository }}/{{ 'pgmesh-portable' if ansible_facts.distribution == 'Ubuntu' else 'pgmesh' }}.sources"
        dest: /etc/apt/sources.list.d/pgmesh.sources
        force: true
        mode: "0644"

    - name: Install the packages of the repository
      ansible.builtin.apt:
        name: "{{ pgmesh_chosen.own | map('regex_replace', '$', pgmesh_chosen.pin) | list + pgmesh_chosen.others }}"
        state: "{{ 'latest' if pgmesh_upgrading else 'present' }}"
        install_recommends: false
        update_cache: true

    - name: Install the commit library, if the repository has it
      ansible.builtin.apt:
        name: "{{ pgmesh_chosen.library }}"
      register: pgmesh_apt
      failed_when: pgmesh_apt is failed and 'No package matching' not in pgmesh_apt.msg
      when: pgmesh_chosen.library | length > 0

    - name: Report a missing commit library
      ansible.builtin.debug:
        msg: The repository has no {{ pgmesh_chosen.library | first }}, so this server gets no commit library.
      when: "'No package matching' in pgmesh_apt.msg | default('')"
