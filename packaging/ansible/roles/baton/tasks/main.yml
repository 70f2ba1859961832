# The upgrade precedes the configuration, because a new configuration may use keys that only the new version knows.
- name: Manage the baton cluster
  any_errors_fatal: true
  block:
    - name: Inspect the nodes
      ansible.builtin.import_tasks: inspect.yml

    - name: Install baton on the nodes where batond is not running
      ansible.builtin.include_tasks: install.yml
      when: _baton_needs_package and not _baton_is_running

    # Nodes without packages go first, so that a faulty version stops the play before it reaches an active node.
    - name: Upgrade the running nodes one at a time
      ansible.builtin.include_tasks: upgrade.yml
      loop: >-
        {{ _baton_hosts | selectattr('_baton_is_running') | selectattr('_baton_needs_package')
           | sort(attribute='_baton_is_active') | map(attribute='inventory_hostname') }}
      loop_control:
        loop_var: _baton_upgraded_host
      tags: baton_upgrade

    - name: Validate the configuration
      ansible.builtin.import_tasks: validate.yml

    - name: Distribute the cluster key
      ansible.builtin.import_tasks: key.yml

    - name: Set up the tie-breaker
      ansible.builtin.include_tasks: tie-breaker.yml
      when:
        - baton_tie_breaker | length > 0
        - _baton_config.quorum.arbiter.baton is defined
        - inventory_hostname == _baton_first_host
        - not ansible_check_mode

    - name: Activate the configuration
      ansible.builtin.import_tasks: configure.yml

    - name: Enable and start batond
      ansible.builtin.systemd:
        name: batond
        enabled: true
        state: started
      when: _baton_has_command
      register: _baton_service

    - name: Wait for the cluster after a change
      ansible.builtin.include_tasks: health.yml
      when: not ansible_check_mode and _baton_hosts | map(attribute='_baton_service') | select('changed') | length > 0
