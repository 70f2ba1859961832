# The client's neighbor cache never revalidates its entries. For both IPv4 and IPv6, it keeps sending to the failed
# NIC's MAC until an announcement corrects it.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a router keeps using the old MAC address until it receives an announcement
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
      - 10.88.0.0/16 via 10.77.0.254 dev eth0 metric 50
cluster:
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
    beta:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
steps:
  - at: 1500ms
    fault: cut alpha.eth0
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      answers: [10.77.0.1, 'fd77::1']
  - at: 3500ms
    heal: cut alpha.eth0
    expect:
      within: 3500ms
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      answers: [10.77.0.1, 'fd77::1']
until: 7100ms
always:
  outage:
    10.77.0.1: { simulator: 30ms, kernel: 300ms }
    'fd77::1': { simulator: 30ms, kernel: 300ms }
