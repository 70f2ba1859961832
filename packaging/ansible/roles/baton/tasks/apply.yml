# Applies the temporary file on one node. In check mode, the nodes only check the file.

- name: Apply the new configuration
  any_errors_fatal: true
  when: _baton_is_running
  vars:
    # A node with "commandsFrom: local-file" accepts new commands only if its own file already contains them.
    _baton_needs_local_file: "{{ _baton_previous.content | b64decode is search('(?m)^commandsFrom *:') }}"
    _baton_outcome: '{{ hostvars[_baton_first_host]._baton_applied }}'
  block:
    - name: Read the current configuration file
      ansible.builtin.slurp:
        src: '{{ _baton_config_path }}'
      register: _baton_previous
      failed_when: false
      no_log: true

    - name: Approve the new commands on each node
      ansible.builtin.import_tasks: write.yml
      when: _baton_previous.content is defined and _baton_needs_local_file

    - name: Run baton {{ 'plan' if ansible_check_mode else 'apply' }}
      ansible.builtin.command: >-
        baton {{ 'plan' if ansible_check_mode else 'apply --no-rehearsal' }} {{ _baton_staged_path }}
        {{ '--cold' if baton_allow_cold | bool and not ansible_check_mode else '' }}
      register: _baton_applied
      changed_when: _baton_applied.rc == 0
      failed_when: false
      check_mode: false
      when: inventory_hostname == _baton_first_host

    - name: Restore the configuration file
      ansible.builtin.copy:
        content: '{{ _baton_previous.content | b64decode }}'
        dest: '{{ _baton_config_path }}'
      diff: false
      no_log: true
      when: _baton_outcome.rc != 0 and _baton_previous.content is defined and _baton_needs_local_file

    - name: Report the outcome
      ansible.builtin.debug:
        msg: '{{ _baton_outcome.stdout_lines + _baton_outcome.stderr_lines }}'
      # In check mode the local files have not approved the new commands, so that objection is expected.
      failed_when: >-
        _baton_outcome.rc != 0
        and not (ansible_check_mode and _baton_outcome.stderr_lines | length > 0
                 and _baton_outcome.stderr_lines | reject('search', 'commandsFrom: local-file') | length == 0)
      when: inventory_hostname == _baton_first_host
