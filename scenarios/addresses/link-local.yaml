# fe80::1 exists three times: as a virtual IP on the LAN, as a virtual IP of another package on the DMZ, and as the
# provider's router on the WAN. Each one is independent of the others.
#
#        pc  arbiter        server           provider
#         │  │                │                 │
#      ┌──┴──┴───┐       ┌────┴────┐       ┌────┴────┐
#      │   lan   │       │   dmz   │       │   wan   │
#      └────┬────┘       └────┬────┘       └────┬────┘
#       eth0, eth1           eth2              eth3        of alpha and beta
title: the same link-local virtual IP fails over separately on two networks, and belongs to the router of a third
topology:
  switches: [lan, dmz, wan]
  nodes:
    alpha: { eth0: lan, eth1: lan, eth2: dmz, eth3: wan }
    beta: { eth0: lan, eth1: lan, eth2: dmz, eth3: wan }
  clients:
    pc: { switch: lan, addresses: [10.77.0.254/24, 'fd77::fe/64'], probes: ['fe80::1', 10.77.0.100] }
    server: { switch: dmz, addresses: [10.78.0.254/24, 'fd78::fe/64'], probes: ['fe80::1'] }
    provider: { switch: wan, addresses: ['fe80::1/64'] }
    arbiter: { switch: lan, addresses: [10.77.0.9/24] }
  arbiter: arbiter
cluster:
  nets:
    lan: { heartbeat: public, targets: [10.77.0.254] }
    dmz: { heartbeat: public, targets: [10.78.0.254] }
    wan: { targets: ['fe80::1'] }
  nodes:
    alpha:
      lan: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
      dmz: { primary: eth2, address: 10.78.0.1/24 }
      wan: { primary: eth3, address: 'fd79::1/64' }
    beta:
      lan: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
      dmz: { primary: eth2, address: 10.78.0.2/24 }
      wan: { primary: eth3, address: 'fd79::2/64' }
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
  packages:
    office:
      nodes: [alpha, beta]
      resources: [{ address: 'fe80::1/64', net: lan }, { address: 10.77.0.100, net: lan }]
    servers:
      nodes: [beta, alpha]
      resources: [{ address: 'fe80::1', net: dmz, mac: '02:ba:73:00:00:64' }]
steps:
  - at: 0s
    expect: { within: 5s, holder: { office: alpha, servers: beta } }
  - at: 5s
    fault: cut alpha.eth0
    expect: { within: 2s, holder: { office: alpha, servers: beta }, answers: ['fe80::1'] }
  - at: 7s
    fault: restart alpha
  - at: 11s
    fault: freeze alpha
    expect: { within: 3s, holder: { office: beta, servers: beta }, answers: ['fe80::1'] }
  - at: 14s
    heal: freeze alpha
  - at: 19s
    do: 'beta: package move servers --to alpha'
    expect:
      within: 3s
      holder: { office: beta, servers: alpha }
      answers: ['fe80::1']
      noAlarms:
        alpha: [address-conflict, address-in-use, rival-manager]
        beta: [address-conflict, address-in-use, rival-manager]
  - at: 22s
    do: 'beta: package move office --to alpha'
    expect: { within: 3s, holder: { office: alpha, servers: alpha }, answers: ['fe80::1', 10.77.0.100] }
until: 26s
always:
  outage:
    'fe80::1': { simulator: 1100ms, kernel: 2s }
