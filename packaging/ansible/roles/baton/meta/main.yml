galaxy_info:
  role_name: baton
  author: The baton authors
  description: Installs, configures and upgrades a baton high-availability cluster
  license: MIT
  min_ansible_version: '2.14'
dependencies: []
