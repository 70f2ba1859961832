- name: Write the configuration file
  ansible.builtin.template:
    src: '{{ baton_config_template }}'
    dest: '{{ _baton_config_path }}'
    owner: root
    group: root
    mode: '{{ _baton_config_mode }}'
  diff: false
