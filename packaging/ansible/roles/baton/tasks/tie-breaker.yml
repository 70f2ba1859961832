# Gives the tie-breaker its credentials and starts it. They pass through the controller, so it needs no login on a node.

- name: Read the credentials of the tie-breaker
  ansible.builtin.command: baton arbiter credentials --config {{ _baton_staged_path }}
  register: _baton_credentials
  changed_when: false
  no_log: true

- name: Start the tie-breaker
  ansible.builtin.command:
    argv: [baton, join, '-', --tie-breaker]
    # Without the filter, Ansible 2.14 turns JSON text into a dictionary, and passes that in Python's syntax.
    stdin: '{{ _baton_credentials.stdout | string }}'
  delegate_to: '{{ baton_tie_breaker }}'
  register: _baton_joined
  changed_when: _baton_joined.stdout | default('') is match('Wrote ')
  failed_when: false
  no_log: true

- name: Check that the tie-breaker has started
  ansible.builtin.assert:
    that: _baton_joined.rc == 0
    fail_msg: '{{ _baton_joined.stderr | default(_baton_joined.msg) }}'
    quiet: true

- name: Wait until the tie-breaker answers
  ansible.builtin.command:
    argv:
      [
        baton,
        arbiter,
        set,
        '{{ _baton_config.quorum.arbiter.baton.address }}',
        --dry-run,
        --config,
        '{{ _baton_staged_path }}',
      ]
  changed_when: false
