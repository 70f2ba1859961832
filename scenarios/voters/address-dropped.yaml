# Only the active node is restarted, with a configuration that has different addresses. The other two nodes consider it
# offline and take over the old addresses. It must remove those addresses from its NIC before its gate stops filtering
# them.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: the active node restarts with a configuration that no longer has its virtual IPs
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24, 'fd77::254/64']
      probes: [10.77.0.100, 'fd77::100', 10.77.0.101]
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, address: [10.77.0.1/24, 'fd77::1/64'] }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, address: [10.77.0.2/24, 'fd77::2/64'] }
      private1: { primary: hb0, address: 10.78.0.2/24 }
    gamma:
      public: { primary: eth0, address: [10.77.0.3/24, 'fd77::3/64'] }
      private1: { primary: hb0, address: 10.78.0.3/24 }
  packages:
    web:
      nodes: [alpha, beta, gamma]
      resources:
        - { address: 10.77.0.100, net: public }
        - { address: 'fd77::100', net: public }
        - { address: 10.77.0.101, net: public, mac: '02:00:5e:00:01:65' }
later:
  packages:
    web:
      nodes: [alpha, beta, gamma]
      resources: [{ address: 10.77.0.102, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: new-file alpha
  - at: 5s
    fault: restart alpha
    expect:
      within: 5s
      holder: { web: beta }
  - at: 10s
    expect:
      within: 2s
      throughout: true
      holder: { web: beta }
until: 12s
always:
  twoHolders: 0s
