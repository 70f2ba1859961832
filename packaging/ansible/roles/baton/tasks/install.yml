# Installs the wanted version on one node. The package restarts batond if it is running.

- name: Report the installation
  ansible.builtin.debug:
    msg: The role would install {{ baton_package_name }} {{ _baton_wanted_version }}
  changed_when: true
  when: ansible_check_mode

- name: Install the package
  when: not ansible_check_mode
  block:
    # The modules below need a mirror, to refresh the package lists or to install their own Python libraries.
    - name: Install the package file with the dependencies that the server has
      ansible.builtin.command:
        argv: >-
          {{ (['apt-get', 'install', '--yes', '--no-remove', '--no-install-recommends', '--option=DPkg::Lock::Timeout=60']
              if _baton_is_debian else ['rpm', '--upgrade']) + [_baton_cached_package] }}
      environment:
        DEBIAN_FRONTEND: noninteractive
      register: _baton_offline
      changed_when: _baton_offline.rc == 0
      failed_when: false
      when: baton_package_file | length > 0

    - name: Install the package with apt
      ansible.builtin.apt:
        deb: '{{ _baton_cached_package if baton_package_file else omit }}'
        name: "{{ omit if baton_package_file else [baton_package_name, baton_package_version] | select | join('=') }}"
        update_cache: true
      when: _baton_is_debian and _baton_offline.rc | default(1) != 0

    - name: Install the package with dnf or yum
      ansible.builtin.package:
        name: "{{ _baton_cached_package if baton_package_file else [baton_package_name, baton_package_version] | select | join('-') }}"
        state: present
        # A file that the operator built is not signed. Packages from a repository are still verified.
        disable_gpg_check: '{{ baton_package_file | length > 0 }}'
      when: not _baton_is_debian and _baton_offline.rc | default(1) != 0

    - name: Verify that the wanted version is installed
      ansible.builtin.command:
        argv: '{{ _baton_version_query }}'
      register: _baton_verified
      changed_when: false
      failed_when: _baton_verified.stdout != 'installed ' ~ _baton_wanted_version
      when: _baton_wanted_version != ''
