# Three nodes with a virtual IP in each of two subnets, for several-subnets-slow.test.ts.
title: a package in two subnets
topology:
  switches: [staff, students, private]
  nodes:
    alpha: { eth0: staff, eth1: students, eth2: private }
    beta: { eth0: staff, eth1: students, eth2: private }
    gamma: { eth0: staff, eth1: students, eth2: private }
  clients:
    client: { switch: staff, addresses: [10.10.0.254/24], probes: [10.10.0.53] }
cluster:
  nets:
    staff: { heartbeat: public }
    students: { heartbeat: public }
    private: { heartbeat: private }
  nodes:
    alpha:
      staff: { primary: eth0, address: 10.10.0.1/24 }
      students: { primary: eth1, address: 10.20.0.1/24 }
      private: { primary: eth2, address: 10.30.0.1/24 }
    beta:
      staff: { primary: eth0, address: 10.10.0.2/24 }
      students: { primary: eth1, address: 10.20.0.2/24 }
      private: { primary: eth2, address: 10.30.0.2/24 }
    gamma:
      staff: { primary: eth0, address: 10.10.0.3/24 }
      students: { primary: eth1, address: 10.20.0.3/24 }
      private: { primary: eth2, address: 10.30.0.3/24 }
  packages:
    dns:
      nodes: [alpha, beta, gamma]
      resources: [{ address: 10.10.0.53 }, { address: 10.20.0.53 }]
steps:
  - at: 0s
    expect: { within: 4s, holder: { dns: alpha } }
until: 4s
