# One cluster of two nodes. Each name must be the server's host name.
baton:
  hosts:
    alpha: { ansible_host: 10.77.0.1 }
    beta: { ansible_host: 10.77.0.2 }
  vars:
    # The sample template uses these values.
    cluster_interface: eth0
    cluster_router: 10.77.0.254
    cluster_virtual_ip: 10.77.0.100

# To prevent split brain, list a third host here, as in: hosts: { witness: { ansible_host: 10.77.0.9 } }
tie_breaker:
  hosts: {}
