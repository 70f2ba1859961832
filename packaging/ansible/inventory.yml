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
    # The virtual IP leaves a server on which one of these health checks fails.
    cluster_checks: [{ http: 'http://127.0.0.1/health' }]
    # With true, a pause of 2.5 s causes no failover, and a dead server is replaced after 3 s instead of 1 s.
    cluster_on_virtual_machines: true

# To prevent split brain, list a third host here, as in: hosts: { witness: { ansible_host: 10.77.0.9 } }
tie_breaker:
  hosts: {}
