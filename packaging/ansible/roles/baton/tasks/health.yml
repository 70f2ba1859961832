# Waits until this node reports a healthy cluster. Exit code 5 means that the node has a quorum, but reports problems.

- name: Wait until the cluster is healthy
  ansible.builtin.command: baton status --check {{ '--json' if baton_tolerate_warnings | bool else '' }}
  register: _baton_health
  changed_when: false
  failed_when: _baton_health.rc not in [0, 5]
  check_mode: false
  retries: '{{ 1 if ansible_check_mode else baton_health_retries }}'
  delay: 2
  until: >-
    _baton_health.rc == 0
    or (baton_tolerate_warnings | bool and _baton_health.rc == 5
        and (_baton_health.stdout | from_json).severity == 'warning'
        and (_baton_health.stdout | from_json).nodes | rejectattr('state', 'in', ['alive', 'halted']) | length == 0)
