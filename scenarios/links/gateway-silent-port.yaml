# The pair is the router of its LAN, so it has no ping target there. It has one public address, so the heartbeats on the
# WAN travel in Ethernet frames. The printer's ARP broadcasts show which LAN port works.
#
#     client, printer ── lan ── eth0 [alpha, beta] eth1 ── wan
title: the LAN port of a gateway without a ping target stops forwarding
topology:
  switches: [lan, wan]
  nodes:
    alpha: { eth0: lan, eth1: wan }
    beta: { eth0: lan, eth1: wan }
  clients:
    client: { switch: lan, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
    printer: { switch: lan, addresses: [10.77.0.51/24], probes: [10.77.0.99] }
cluster:
  quorum: none
  onTargetLoss: keep
  nets:
    lan: { heartbeat: public, upDelay: 500ms }
    wan: { heartbeat: public }
  nodes:
    alpha:
      lan: { primary: eth0, address: 10.77.0.1/24 }
      wan: { primary: eth1 }
    beta:
      lan: { primary: eth0, address: 10.77.0.2/24 }
      wan: { primary: eth1 }
  packages:
    gateway:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: lan }, { address: 203.0.113.100/24, net: wan }]
steps:
  - at: 0s
    expect: { within: 4s, holder: { gateway: alpha }, paths: { alpha.beta.wan: up } }
  - at: 4s
    say: a dead port on the standby moves nothing
    fault: drop both beta.eth0
    expect: { within: 3s, throughout: true, holder: { gateway: alpha } }
  - at: 7500ms
    heal: drop both beta.eth0
    expect: { within: 3s, health: { alpha.eth0: up, beta.eth0: up } }
  - at: 11s
    fault: drop both alpha.eth0
    expect: { within: 3s, holder: { gateway: beta }, health: { alpha.eth0: down silent }, answers: [10.77.0.100] }
  - at: 15s
    heal: drop both alpha.eth0
    expect: { within: 3s, health: { alpha.eth0: up, beta.eth0: up }, answers: [10.77.0.100] }
until: 18500ms
