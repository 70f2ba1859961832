# The virtual IP follows the Redis primary that Sentinel elects. See docs/recipes/redis.md.
cluster: redis
key: /etc/baton/cluster.key
# A failover of Sentinel takes seconds, so baton need not be quicker.
timing: { nodeTimeout: 3s, heartbeat: 400ms, poll: 400ms, carrierPoll: 200ms }
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
# `baton join alpha --tie-breaker` replaces this line.
quorum: none
packages:
  redis:
    nodes: [alpha, beta]
    checks:
      # Redis must call itself the primary, and the local Sentinel must name this host, unless it does not answer.
      - { command: [/bin/sh, -c, 'test ! -e /etc/baton/redis.env || . /etc/baton/redis.env; redis-cli role | grep -qx master || exit 1; primary=$(timeout 1 redis-cli -p 26379 sentinel get-master-addr-by-name mymaster | head -n 1); test -z "$primary" || hostname -I | grep -qwF "$primary"'], leader: true, every: 250ms, timeout: 5s, fall: 2, rise: 1 }
    resources:
      - { address: 10.77.0.100, net: public }
