# This is a known limit. Another move would restart the program, and interrupt the IPv4 clients that are being served.
#
#      client ── left ─┬─ alpha
#                      └─ beta
title: a package with a program fails over to a node without IPv6, and serves only IPv4 until an operator moves it
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client: { switch: left, addresses: [10.77.0.50/24, 'fd77::50/64'], probes: [10.77.0.100, 'fd77::100'] }
    router: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  onTargetLoss: keep
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, address: [10.77.0.1/24, 'fd77::1/64'] }
    beta:
      public: { primary: eth0, address: [10.77.0.2/24, 'fd77::2/64'] }
  packages:
    web:
      nodes: [alpha, beta]
      exclusive: false
      resources:
        - { address: 10.77.0.100, net: public }
        - { address: 'fd77::100', net: public }
        - service: { command: [/lab/program, serve] }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 5s
    fault: disable-ipv6 beta
  - at: 7s
    fault: power-off alpha
    expect: { within: 4s, answers: [10.77.0.100], programs: { beta.web: 1 } }
  - at: 11s
    heal: power-off alpha
  - at: 13s
    expect:
      { within: 10s, throughout: true, answers: [10.77.0.100], dark: ['fd77::100'], alarms: { beta: [unsuitable] } }
  - at: 23s
    do: 'beta: package move web'
    expect: { holder: { web: alpha }, served: [web] }
until: 26s
