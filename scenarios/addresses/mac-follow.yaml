# The network has `mac: follow`. When the primary's cable is pulled, its MAC moves to the standby NIC along with the
# addresses, once beta has received a test frame with that MAC from there. The client, whose neighbor table never
# revalidates entries, keeps working without learning anything new. Then everything fails back, and finally an operator
# moves it while both NICs are healthy.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: the MAC address moves with the IP addresses to the standby interface and back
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
    fault: cut alpha.eth0
    expect:
      within: 2s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
      neighbour: { client 10.77.0.1: '02:ba:70:00:01:00', 'client fd77::1': '02:ba:70:00:01:00' }
      events: { 'alpha mac-tested': 1 }
  - at: 6s
    heal: cut alpha.eth0
    expect:
      within: 6s
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
      neighbour: { client 10.77.0.1: '02:ba:70:00:01:00', 'client fd77::1': '02:ba:70:00:01:00' }
  - at: 13s
    do: 'alpha: link switch --net public --to eth1'
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      answers: [10.77.0.1, 'fd77::1']
      neighbour: { client 10.77.0.1: '02:ba:70:00:01:00', 'client fd77::1': '02:ba:70:00:01:00' }
  - at: 18s
    do: 'alpha: link switch --net public'
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
      neighbour: { client 10.77.0.1: '02:ba:70:00:01:00', 'client fd77::1': '02:ba:70:00:01:00' }
      noAlarms: { alpha: [mac-refused], beta: [mac-refused] }
until: 22s
always:
  outage:
    10.77.0.1: { simulator: 60ms, kernel: 400ms }
    'fd77::1': { simulator: 60ms, kernel: 400ms }
