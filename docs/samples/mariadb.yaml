# baton promotes one of two MariaDB servers, and keeps a virtual IP there. See docs/recipes/mariadb.md.
cluster: db
key: /etc/baton/cluster.key
# A promotion interrupts every session, so a short stall should not cause one.
timing: { nodeTimeout: 3s, heartbeat: 400ms, poll: 400ms, carrierPoll: 200ms }
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
# Without a third vote, writes can be lost. `baton join alpha --tie-breaker` replaces this line.
quorum: none
packages:
  db:
    nodes: [alpha, beta]
    # A former primary that is cut off cannot acknowledge a write, so it needs no fencing.
    exclusive: false
    checks:
      - { command: [/usr/local/sbin/baton-mariadb, check], required: true, every: 1s, timeout: 15s, fall: 2, rise: 1 }
    resources:
      - name: primary
        exec:
          start: [/usr/local/sbin/baton-mariadb, start]
          stop: [/usr/local/sbin/baton-mariadb, stop]
          monitor: [/usr/local/sbin/baton-mariadb, monitor]
          every: 1s
      - { address: 10.77.0.100, net: public }
