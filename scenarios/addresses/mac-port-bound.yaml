# beta's switch ports accept only frames with the NIC's own MAC. Before beta uses the address's MAC, it sends a test
# frame, which alpha does not receive. beta therefore announces the address with the NIC's MAC and raises an alarm, and
# the client learns that MAC. After the port restriction is lifted, the next test frame arrives and the address uses
# its own MAC again.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: a switch allows one MAC address per port, so the virtual IP uses the interface's MAC address
topology:
  switches: [left, right, heart]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right, hb0: heart }
    beta: { eth0: left, eth1: right, hb0: heart }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24, 'fd77::fe/64']
      probes: [10.77.0.100, 'fd77::100']
    arbiter: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: arbiter
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
      private1: { primary: hb0, address: 10.78.0.2/24 }
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
  packages:
    web:
      nodes: [alpha, beta]
      resources:
        - { address: 10.77.0.100, net: public, mac: '02:ba:73:00:00:64' }
        - { address: 'fd77::100', net: public, mac: '02:ba:73:00:00:64' }
before: [bind-port beta.eth0, bind-port beta.eth1]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      answers: [10.77.0.100, 'fd77::100']
  - at: 5s
    do: 'alpha: package move web --to beta'
    expect:
      within: 3s
      holder: { web: beta }
      answers: [10.77.0.100, 'fd77::100']
      alarms: { beta: [mac-refused] }
      neighbour: { client 10.77.0.100: '02:ba:70:00:02:00', 'client fd77::100': '02:ba:70:00:02:00' }
  - at: 10s
    heal: bind-port beta.eth0
    expect:
      within: 32s
      holder: { web: beta }
      answers: [10.77.0.100, 'fd77::100']
      noAlarms: { beta: [mac-refused] }
      neighbour: { client 10.77.0.100: '02:ba:73:00:00:64', 'client fd77::100': '02:ba:73:00:00:64' }
until: 45s
always:
  outage:
    10.77.0.100: { simulator: 500ms, kernel: 2s }
    'fd77::100': { simulator: 500ms, kernel: 2s }
