# Upgrades the node _baton_upgraded_host. Every host runs this file, so that all nodes confirm the cluster's health.

- name: Upgrade one node
  any_errors_fatal: true
  when: _baton_is_running
  block:
    - name: Refuse to restart batond with an edited configuration file
      ansible.builtin.assert:
        that: not _baton_status.diskFile.runsAtRestart | default(false)
        fail_msg: >-
          {{ _baton_config_path }} has edits that were not applied, and the upgrade would restart batond with them.
          To see the edits, run "baton file diff". To overwrite them, run the playbook with --skip-tags baton_upgrade.
        quiet: true

    - name: Wait for the cluster before the upgrade
      ansible.builtin.import_tasks: health.yml

    - name: Upgrade {{ _baton_upgraded_host }}
      ansible.builtin.include_tasks: install.yml
      when: inventory_hostname == _baton_upgraded_host

    - name: Wait for the cluster after the upgrade
      ansible.builtin.import_tasks: health.yml
