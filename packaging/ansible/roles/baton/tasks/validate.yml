# Validates the new configuration in a temporary file, which is also written in check mode.

- name: Create the directory for the new configuration
  ansible.builtin.file:
    path: '{{ _baton_staged_path | dirname }}'
    state: directory
    owner: root
    mode: '0700'
  changed_when: false
  check_mode: false
  diff: false

- name: Write the new configuration to a temporary file
  ansible.builtin.template:
    src: '{{ baton_config_template }}'
    dest: '{{ _baton_staged_path }}'
    owner: root
    mode: '0600'
  register: _baton_staged
  changed_when: false
  check_mode: false
  diff: false

- name: Validate the new configuration
  ansible.builtin.command: baton check {{ _baton_staged_path }}
  changed_when: false
  check_mode: false
  when: _baton_has_command

- name: Check that all nodes get the same configuration
  ansible.builtin.assert:
    that: _baton_hosts | map(attribute='_baton_staged.checksum') | unique | length == 1
    fail_msg: '{{ baton_config_template }} must produce the same text for every node. Remove the values that depend on the host.'
    quiet: true

- name: Check that the node stays in the cluster
  ansible.builtin.assert:
    that: _baton_status.node in _baton_config.nodes | map('string')
    fail_msg: The new configuration does not list this node. To remove the node, also remove it from the inventory.
    quiet: true
  when: _baton_is_running
