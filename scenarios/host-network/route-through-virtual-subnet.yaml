# The router is in the subnet of the virtual IPs, and not in that of the node's own addresses. The kernel accepts the
# default routes only on an interface that has the virtual IPs, so they must move after those.
#
#        ┌──────────────┐          ┌───────┐
#        │     left     ├─ router ─┤  far  ├─ client
#        └─┬──────────┬─┘          └───────┘
#     alpha.eth0  alpha.eth1
title: routes whose gateway is in the subnet of a virtual IP follow that address
labs: [simulator]
why: only the simulator has a router
topology:
  switches: [left, far]
  nodes:
    alpha: { eth0: left, eth1: left }
  router:
    ports: { left: [10.77.0.254/24, 'fd77::fe/64'], far: [10.88.0.254/24, 'fd88::fe/64'] }
  clients:
    client: { switch: far, addresses: [10.88.0.9/24, 'fd88::9/64'], probes: [10.77.0.100, 'fd77::100'] }
cluster:
  nets:
    public: {}
  nodes:
    alpha: { public: { primary: eth0, standby: [eth1], address: [192.168.1.1/24, 'fd11::1/64'] } }
  packages:
    web:
      nodes: [alpha]
      resources: [{ address: 10.77.0.100/24, net: public }, { address: 'fd77::100/64', net: public }]
steps:
  - { at: 5s, fault: replace-route alpha.eth0 default 10.77.0.254 }
  - { at: 5s, fault: 'replace-route alpha.eth0 ::/0 fd77::fe' }
  - { at: 8s, fault: cut alpha.eth0 }
  - { at: 9s, expect: { carried: { 10.77.0.100: alpha.eth1 }, answers: [10.77.0.100, 'fd77::100'] } }
  - { at: 12s, heal: cut alpha.eth0 }
  - { at: 22s, fault: admin-down alpha.eth0 }
  - { at: 23s, expect: { carried: { 10.77.0.100: alpha.eth1 }, answers: [10.77.0.100, 'fd77::100'] } }
  - { at: 26s, heal: admin-down alpha.eth0 }
  - at: 50s
    expect: { carried: { 192.168.1.1: alpha.eth0 }, answers: [10.77.0.100, 'fd77::100'] }
until: 52s
