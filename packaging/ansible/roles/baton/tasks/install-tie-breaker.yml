# Installs or upgrades baton on the tie-breaker's host. It runs in a play of its own, because that host is not a node.

- name: Inspect the host
  ansible.builtin.import_tasks: inspect.yml

- name: Install baton
  ansible.builtin.include_tasks: install.yml
  when: _baton_needs_package and not _baton_is_running
