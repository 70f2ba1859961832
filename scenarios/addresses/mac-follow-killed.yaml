# batond is killed while the primary's MAC is moving to the standby NIC. By then the old NIC has its spare MAC, or the
# new NIC has the primary's. After the restart, batond finds each NIC's original MAC in its record and finishes the
# failover. In the end, everything is back on the primary.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: batond is killed while the MAC address moves to the standby interface
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24, 'fd77::fe/64']
      probes: [10.77.0.1, 'fd77::1']
      tcp: [10.77.0.1, 'fd77::1']
      stuck: true
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0
cluster:
  nets:
    public: { heartbeat: public, upDelay: 500ms, mac: follow }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
    beta:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
steps:
  - at: 2s
    fault: kill-at alpha 2
  - at: 2500ms
    fault: cut alpha.eth0
  - at: 4s
    heal: kill-at alpha 2
    expect:
      within: 6s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      answers: [10.77.0.1, 'fd77::1']
      neighbour: { client 10.77.0.1: '02:ba:70:00:01:00', 'client fd77::1': '02:ba:70:00:01:00' }
  - at: 12s
    heal: cut alpha.eth0
    expect:
      within: 6s
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      answers: [10.77.0.1, 'fd77::1']
      neighbour: { client 10.77.0.1: '02:ba:70:00:01:00', 'client fd77::1': '02:ba:70:00:01:00' }
until: 20s
always:
  tcp: false
  outage:
    10.77.0.1: { simulator: 4s, kernel: 20s }
    'fd77::1': { simulator: 4s, kernel: 20s }
