# An administrator replaces the default routes while the active standby has no link. The primary's cable returns first.
# The old gateways are dead, so the client is answered only if the new routes move back to the primary.
#
#        ┌──────────────┐          ┌───────┐
#        │     left     ├─ router ─┤  far  ├─ client
#        └─┬──────────┬─┘          └───────┘
#     alpha.eth0  alpha.eth1
title: a route that is replaced while the standby has no link moves to a primary that returns first
labs: [simulator]
why: only the simulator has a router
topology:
  switches: [left, far]
  nodes:
    alpha: { eth0: left, eth1: left }
  router:
    ports: { left: [10.77.0.254/24, 'fd77::fe/64'], far: [10.88.0.254/24, 'fd88::fe/64'] }
  clients:
    client: { switch: far, addresses: [10.88.0.9/24, 'fd88::9/64'], probes: [10.77.0.1, 'fd77::1'] }
  routes:
    alpha: [default via 10.77.0.253 dev eth0, 'default via fd77::fd dev eth0']
cluster:
  nets:
    public: { targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] } }
steps:
  - { at: 3s, fault: cut alpha.eth0 }
  - { at: 4500ms, fault: cut alpha.eth1 }
  - { at: 6s, fault: replace-route alpha.eth1 default 10.77.0.254 }
  - { at: 6s, fault: 'replace-route alpha.eth1 ::/0 fd77::fe' }
  - { at: 8s, heal: cut alpha.eth0 }
  - { at: 8100ms, heal: cut alpha.eth1 }
  - at: 20s
    expect: { carried: { 10.77.0.1: alpha.eth0 }, answers: [10.77.0.1, 'fd77::1'] }
until: 22s
