# A running cluster gets the new configuration through "baton apply". The files in /etc/baton change only after the
# cluster has accepted it, so a refusal or a rollback leaves them as they were.

- name: Compare the configuration file with the new configuration
  ansible.builtin.template:
    src: '{{ baton_config_template }}'
    dest: '{{ _baton_config_path }}'
  check_mode: true
  diff: '{{ ansible_diff_mode and not baton_config_has_secrets | bool }}'
  register: _baton_compared

- name: Initialize the arbiter disks, or reserve space on them for new nodes
  ansible.builtin.command: baton arbiter init --json --config {{ _baton_staged_path }} {{ '--dry-run' if ansible_check_mode else '' }}
  register: _baton_arbiter
  changed_when: _baton_arbiter.rc == 0 and _baton_arbiter.stdout | from_json | rejectattr('did', 'eq', 'kept') | length > 0
  check_mode: false
  when:
    - inventory_hostname == _baton_first_host
    - _baton_config.quorum.arbiter.disk is defined
    - not ansible_check_mode or (_baton_is_installed and _baton_found.results[0].stat.exists)

# "baton apply" performs this check on the running nodes.
- name: Check the host before batond starts
  ansible.builtin.command: baton check --host {{ _baton_staged_path }}
  changed_when: false
  when: not _baton_is_running and not ansible_check_mode

# The running nodes ignore a new node until they have its configuration. A change from "quorum: none" needs its vote.
- name: Start the new nodes of a running cluster
  when:
    - not _baton_is_running and not ansible_check_mode
    - _baton_running_hosts | length > 0
    - _baton_config.nodes | length > hostvars[_baton_first_host]._baton_status.nodes | length
    - inventory_hostname_short not in hostvars[_baton_first_host]._baton_status.nodes | map(attribute='name')
  block:
    - name: Write the configuration file of the new node
      ansible.builtin.import_tasks: write.yml

    - name: Start batond on the new node
      ansible.builtin.systemd:
        name: batond
        state: started

- name: Change the configuration of the running cluster
  ansible.builtin.include_tasks: apply.yml
  vars:
    running: "{{ _baton_hosts | selectattr('_baton_is_running') }}"
  when: >-
    running | map(attribute='_baton_compared') | select('changed') | length > 0
    or running | selectattr('_baton_status.diskFile', 'defined') | length > 0

# batond has already written the file, except on nodes where it is stopped or where someone edited the file.
- name: Write the configuration file
  ansible.builtin.import_tasks: write.yml

- name: Remove the temporary file
  ansible.builtin.file:
    path: '{{ _baton_staged_path | dirname }}'
    state: absent
  changed_when: false
  check_mode: false
  diff: false
