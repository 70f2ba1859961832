# The port of the check is closed to clients on purpose.
#
#      client ─┬─ left ─┬─ alpha
#      router ─┘        └─ beta
title: strays, scans and a service that is taken away leave no lasting warning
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
files:
  without-check:
    packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } }
before: [unbind-service alpha]
steps:
  - { at: 0s, expect: { within: 10s, holder: { web: alpha } } }
  - { at: 12s, say: a stray connection or a quick scan raises nothing, fault: use-port client 10.77.0.100 tcp 80 500ms }
  - {
      at: 14s,
      heal: use-port client 10.77.0.100 tcp 80 500ms,
      expect: { within: 15s, throughout: true, noAlarms: { alpha: [], beta: [] } },
    }
  - {
      at: 30s,
      say: an operator ends the warning,
      fault: use-port client 10.77.0.100 tcp 80 500ms,
      expect: { within: 8s, alarms: { alpha: [port-unanswered], beta: [port-unanswered] } },
    }
  - { at: 39s, heal: use-port client 10.77.0.100 tcp 80 500ms }
  - { at: 55s, do: 'alpha: package reset-failed web', expect: { within: 3s, noAlarms: { alpha: [], beta: [] } } }
  - {
      at: 60s,
      say: so does a stop of the package,
      fault: use-port client 10.77.0.100 tcp 80 500ms,
      expect: { within: 8s, alarms: { alpha: [port-unanswered], beta: [port-unanswered] } },
    }
  - { at: 69s, heal: use-port client 10.77.0.100 tcp 80 500ms }
  - { at: 85s, do: 'alpha: package halt web', expect: { within: 3s, noAlarms: { alpha: [], beta: [] } } }
  - {
      at: 90s,
      do: 'alpha: package start web',
      expect: { within: 8s, throughout: true, noAlarms: { alpha: [], beta: [] } },
    }
  - {
      at: 100s,
      say: a persistent scanner is forgotten after ten minutes,
      fault: use-port client 10.77.0.100 tcp 80 500ms,
      expect: { within: 8s, alarms: { alpha: [port-unanswered], beta: [port-unanswered] } },
    }
  - { at: 109s, heal: use-port client 10.77.0.100 tcp 80 500ms }
  - { at: 720s, expect: { within: 5s, noAlarms: { alpha: [], beta: [] } } }
  - {
      at: 730s,
      say: the removal of the check ends the warning,
      fault: use-port client 10.77.0.100 tcp 80 500ms,
      expect: { within: 8s, alarms: { alpha: [port-unanswered], beta: [port-unanswered] } },
    }
  - { at: 739s, heal: use-port client 10.77.0.100 tcp 80 500ms }
  - { at: 755s, do: 'alpha: apply without-check', expect: { within: 5s, noAlarms: { alpha: [], beta: [] } } }
until: 762s
