# Gives the cluster key to the nodes that lack it. An existing key file is never overwritten.

- name: Look for the key file and the state directory
  ansible.builtin.stat:
    path: '{{ item }}'
    get_checksum: false
    get_mime: false
    get_attributes: false
  loop: ['{{ _baton_config.key }}', /var/lib/baton]
  register: _baton_found

- name: Create the directories for the configuration and the key
  ansible.builtin.file:
    path: '{{ item }}'
    state: directory
  loop: '{{ [_baton_config_path | dirname, _baton_config.key | dirname] | unique }}'

- name: Generate the key of a new cluster
  when:
    - not baton_key
    - _baton_hosts | selectattr('_baton_found.results.0.stat.exists') | length == 0
    - inventory_hostname == _baton_first_host
  block:
    - name: Check that the cluster is new
      ansible.builtin.assert:
        that:
          - ansible_play_batch | length >= _baton_config.nodes | length
          - _baton_hosts | selectattr('_baton_found.results.1.stat.exists') | length == 0
        fail_msg: >-
          No host in this play has {{ _baton_config.key }}, but the cluster may already have a key, because a node is
          missing from the play or has run batond before. Run the play on all nodes at once, or set baton_key.
        quiet: true

    - name: Generate the key
      ansible.builtin.command:
        argv: [baton, keygen, --out, '{{ _baton_config.key }}']
        creates: '{{ _baton_config.key }}'
      register: _baton_generated

- name: Read the key
  ansible.builtin.slurp:
    src: '{{ _baton_config.key }}'
  register: _baton_key_file
  no_log: true
  when: _baton_found.results[0].stat.exists or (_baton_generated is changed and not ansible_check_mode)

- name: Copy the key to the other nodes
  vars:
    _baton_distinct_keys: >-
      {{ (_baton_hosts | map(attribute='_baton_key_file') | selectattr('content', 'defined') | map(attribute='content')
          | map('b64decode') | list + [baton_key | string]) | map('trim') | select | unique }}
  block:
    - name: Check that there is only one key
      ansible.builtin.assert:
        that: _baton_distinct_keys | length <= 1
        fail_msg: >-
          The key files differ between the nodes, or from baton_key, and the role never replaces a key. Correct
          baton_key, finish the key rotation, or delete {{ _baton_config.key }} on the node that has the wrong key.
        quiet: true

    - name: Write the key
      ansible.builtin.copy:
        content: "{{ _baton_distinct_keys | first | default('') }}\n"
        dest: '{{ _baton_config.key }}'
        force: false
        owner: root
        mode: '0600'
      diff: false
      no_log: true
      when: not _baton_found.results[0].stat.exists
