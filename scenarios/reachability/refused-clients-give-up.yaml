# The service does not listen on the virtual IP, and its clients give up.
#
#      client ─┬─ left ─┬─ alpha
#      router ─┘        └─ beta
title: the warning about a missing listener outlasts the clients, and ends when the listener appears
labs: [simulator]
why: only the simulator can bind a service to other addresses
topology:
  switches: [left]
  nodes: { alpha: { eth0: left }, beta: { eth0: left } }
  clients:
    client: { switch: left, addresses: [10.77.0.50/24] }
    router: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  onTargetLoss: keep
  timing: { nodeTimeout: 3100ms, heartbeat: 400ms, poll: 400ms, carrierPoll: 200ms }
  nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
      checks: [{ http: 'http://127.0.0.1/health' }]
before: [unbind-service alpha]
steps:
  - { at: 0s, expect: { within: 10s, holder: { web: alpha } } }
  - {
      at: 12s,
      fault: use-port client 10.77.0.100 tcp 80 500ms,
      expect: { within: 8s, alarms: { alpha: [port-unanswered], beta: [port-unanswered] } },
    }
  - {
      at: 22s,
      heal: use-port client 10.77.0.100 tcp 80 500ms,
      expect:
        {
          within: 40s,
          throughout: true,
          holder: { web: alpha },
          alarms: { alpha: [port-unanswered], beta: [port-unanswered] },
        },
    }
  - { at: 63s, heal: unbind-service alpha, expect: { within: 4s, noAlarms: { alpha: [], beta: [] } } }
until: 68s
