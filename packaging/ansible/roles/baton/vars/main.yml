# Internal values. Ansible evaluates each one where it is used, so they may refer to the results of tasks.

_baton_config_path: /etc/baton/cluster.yaml
_baton_config_mode: "{{ '0600' if baton_config_has_secrets | bool else '0644' }}"
_baton_staged_path: /run/baton-ansible/cluster.yaml
_baton_config: "{{ lookup('ansible.builtin.template', baton_config_template) | from_yaml }}"

_baton_is_debian: "{{ ansible_facts.pkg_mgr == 'apt' }}"
_baton_cached_package: "/var/cache/baton-ansible/baton.{{ 'deb' if _baton_is_debian else 'rpm' }}"
_baton_version_query: >-
  {{ ['dpkg-query', '--show', '--showformat=${db:Status-Status} ${Version}', baton_package_name] if _baton_is_debian
     else ['rpm', '--query', '--queryformat=installed %{VERSION}-%{RELEASE}', baton_package_name] }}

_baton_hosts: "{{ ansible_play_batch | map('extract', hostvars) }}"
_baton_running_hosts: "{{ _baton_hosts | selectattr('_baton_is_running') | map(attribute='inventory_hostname') }}"
# The host that runs the commands which affect the whole cluster.
_baton_first_host: '{{ (_baton_running_hosts + ansible_play_batch) | first }}'
# In check mode, baton may not be installed yet.
_baton_has_command: '{{ _baton_is_installed or not ansible_check_mode }}'
