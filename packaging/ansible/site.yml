# Installs, configures and upgrades one baton cluster: ansible-playbook -i inventory.yml site.yml
- name: Deploy the baton cluster
  hosts: baton
  become: true
  gather_facts: false
  any_errors_fatal: true
  roles:
    - baton
