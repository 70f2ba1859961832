# ifdown removes the addresses before it sets the link down, and ifup gives up if it finds an address on the interface. batond must
# therefore not restore the addresses in between. alpha has a standby interface, and beta has none.
#
#      client ── switch ── alpha (eth0, eth1), beta (eth0)
title: ifdown and ifup succeed while batond runs, with and without a standby interface
labs: [simulator]
why: the kernel tests run the real ifupdown under systemd instead
topology:
  switches: [switch]
  nodes: { alpha: { eth0: switch, eth1: switch }, beta: { eth0: switch } }
  clients:
    client: { switch: switch, addresses: [10.77.0.254/24], probes: [10.77.0.1, 10.77.0.2] }
  routes:
    alpha: [default via 10.77.0.254 dev eth0]
    beta: [default via 10.77.0.254 dev eth0]
cluster:
  nets:
    public: { targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
steps:
  - at: 2s
    fault: ifdown alpha.eth0
    expect: { within: 500ms, carried: { 10.77.0.1: alpha.eth1 }, answers: [10.77.0.1] }
  - at: 3s
    heal: ifdown alpha.eth0
  - at: 9s
    expect: { within: 2s, carried: { 10.77.0.1: alpha.eth0 }, routesKept: [alpha], answers: [10.77.0.1] }
  - at: 11s
    fault: ifdown beta.eth0
  - at: 12s
    heal: ifdown beta.eth0
    expect: { within: 7s, health: { beta.eth0: up }, routesKept: [beta], answers: [10.77.0.2] }
until: 19s
always: {}
