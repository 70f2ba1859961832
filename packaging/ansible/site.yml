# Installs, configures and upgrades one baton cluster: ansible-playbook -i inventory.yml site.yml
- name: Install baton on the tie-breaker
  hosts: tie_breaker
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Install baton
      ansible.builtin.import_role:
        name: baton
        tasks_from: install-tie-breaker.yml

- name: Deploy the baton cluster
  hosts: baton
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    baton_tie_breaker: "{{ groups.tie_breaker | default([]) | first | default('') }}"
  roles:
    - baton
