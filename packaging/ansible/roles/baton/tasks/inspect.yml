# Determines what is installed and running on each node, and whether the node needs the package.

- name: Detect the package manager
  ansible.builtin.setup:
    gather_subset: ['!all', '!min', pkg_mgr]
  when: ansible_facts.pkg_mgr is not defined

- name: Check the variables
  ansible.builtin.assert:
    that: item.holds
    fail_msg: '{{ item.message }}'
    quiet: true
  loop:
    - holds: "{{ ansible_facts.pkg_mgr in ['apt', 'dnf', 'dnf5', 'yum'] }}"
      label: package manager
      message: The role supports apt, dnf and yum, but this host uses {{ ansible_facts.pkg_mgr }}.
    - holds: '{{ ansible_play_batch | length == ansible_play_hosts | length }}'
      label: serial
      message: Remove serial from the play, because the role needs all nodes at once, and upgrades them one at a time itself.
    - holds: "{{ not baton_package_file or baton_package_file.endswith('.deb' if _baton_is_debian else '.rpm') }}"
      label: baton_package_file
      message: Set baton_package_file to a {{ '.deb' if _baton_is_debian else '.rpm' }} file for this host.
    - holds: "{{ not baton_key or baton_key | string | trim is match('[0-9a-fA-F]{64}(\\n[0-9a-fA-F]{64})?$') }}"
      label: baton_key
      message: 'baton_key must be a line of 64 hexadecimal digits. To create a key, run: openssl rand -hex 32'
  loop_control:
    label: '{{ item.label }}'

- name: Read the installed version
  ansible.builtin.command:
    argv: '{{ _baton_version_query }}'
  register: _baton_installed
  changed_when: false
  failed_when: false
  check_mode: false

- name: Read the status of batond
  ansible.builtin.command: baton status --json
  register: _baton_status_result
  changed_when: false
  # Exit code 3 means that batond is not running.
  failed_when: _baton_status_result.rc not in [0, 3]
  check_mode: false
  when: _baton_installed.stdout is match('(installed|unpacked|half-configured) ')

- name: Copy the package file
  when: baton_package_file | length > 0
  block:
    - name: Create the directory for the package file
      ansible.builtin.file:
        path: '{{ _baton_cached_package | dirname }}'
        state: directory
        owner: root
        mode: '0755'

    - name: Copy the package file to the node
      ansible.builtin.copy:
        src: '{{ baton_package_file }}'
        dest: '{{ _baton_cached_package }}'
        owner: root
        mode: '0644'
      diff: false
      register: _baton_copied

    - name: Read the version of the package file
      ansible.builtin.command:
        argv: >-
          {{ ['dpkg-deb', '--field', _baton_cached_package, 'Version'] if _baton_is_debian
             else ['rpm', '--query', '--queryformat=%{VERSION}-%{RELEASE}', '--package', _baton_cached_package] }}
      register: _baton_file_version
      changed_when: false
      check_mode: false
      when: not (ansible_check_mode and _baton_copied is changed)

- name: Record the state of the node
  ansible.builtin.set_fact:
    _baton_status: '{{ status }}'
    _baton_is_running: '{{ status | length > 0 }}'
    _baton_is_active: "{{ status.packages | default([]) | selectattr('node', 'eq', status.node | default('')) | length > 0 }}"
    _baton_is_installed: '{{ is_installed }}'
    _baton_wanted_version: '{{ wanted }}'
    _baton_needs_package: "{{ not is_installed or (wanted != '' and _baton_installed.stdout != 'installed ' ~ wanted) }}"
  vars:
    status: '{{ _baton_status_result.stdout | from_json if _baton_status_result.rc | default(3) == 0 else {} }}'
    is_installed: "{{ _baton_installed.stdout is match('installed ') }}"
    wanted: >-
      {{ _baton_file_version.stdout | default(baton_package_file | basename) if baton_package_file
         else baton_package_version }}
