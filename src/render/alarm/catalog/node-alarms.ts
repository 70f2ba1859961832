/** The catalog entries of the alarms about nodes and heartbeats. */
import type { AlarmEntries } from '../entry.js';

export const NODE_ALARMS = {
  'node-lost': {
    title: 'Node offline',
    news: ['{node} is offline', '{node} is online again'],
    scope: 'cluster',
    family: 'node',
    per: ['node'],
    meaning:
      'No heartbeat has arrived from another node for `nodeTimeout`, on any path. The node is powered off, hangs or is cut off from the network, or its batond has died.',
    effect:
      'The packages of that node are down until they have failed over. After that, clients are served normally, but the cluster has less redundancy.',
    action:
      'Check the power and the network of NODE, and run `systemctl status batond` there. `baton doctor` on this node narrows down the cause.',
    page: 'docs/operating/troubleshooting.md',
    explains: ['node', 'quorum', 'changing'],
    text: ({ node }) => `${node} is offline: no heartbeats arrive from it on any network`,
  },
  'node-slow': {
    title: 'Node keeps losing its lease',
    news: ['{node} keeps losing its lease', '{node} keeps its lease again'],
    meaning:
      'The lease of this node has expired several times in a short period, because the node or its network is too slow. The node gets no packages while another node is healthy.',
    effect: 'Each time that this node loses its lease, its packages are down until they have moved to another node.',
    action:
      'Look for CPU overload, swapping and packet loss on this node. On a busy virtual machine, consider `timing: calm`.',
    page: 'docs/operating/troubleshooting.md',
  },
  'node-copied': {
    title: 'Two machines run as the same node',
    news: ['Two machines run as the same node', 'Each node name is used only once again'],
    scope: 'several',
    per: [],
    meaning:
      'Two machines send heartbeats under the same node name, usually because a virtual machine was cloned. The one that started later gets no lease.',
    effect: "Traffic for the node's own addresses may reach either machine.",
    action:
      'Shut down the copy, which you can identify by the MAC addresses in the alarm. To keep it, give it its own name, its own addresses and an empty state directory.',
    page: 'docs/configuring/quorum.md',
    danger: 'Two machines use the same node name and addresses, so traffic may reach the wrong one.',
  },
  'clock-rate': {
    title: 'Clock runs at the wrong rate',
    news: ['The clocks of {node} and {peer} drift apart', 'The clocks of {node} and {peer} agree again'],
    scope: 'several',
    meaning:
      'The clocks of two nodes run at rates that differ by more than leases allow for. The time of day does not matter.',
    effect: 'Clients are not affected now, but two nodes could answer for a virtual IP for a moment during a failover.',
    action:
      "Find out which node's clock is wrong, for example with `chronyc tracking`, and fix its clock source or its time synchronization.",
    page: 'docs/reference/guarantees.md',
    danger: 'Leases may overlap during a failover, so split brain is possible.',
  },
  'path-down': {
    title: 'Heartbeat path down',
    news: ['A heartbeat path on {net} is down', 'The heartbeat paths on {net} are up again'],
    scope: 'several',
    per: ['net'],
    meaning:
      'Heartbeats do not pass in both directions over one network or over the serial line. The alarm text names the likely cause.',
    effect: 'Clients are not affected while another heartbeat path works.',
    action: 'Check the cable, the switch port and the firewalls for that path. To see all paths, run `baton links`.',
    page: 'docs/configuring/networks.md',
  },
  rerouted: {
    title: 'Heartbeats use the public network',
    news: ['Heartbeats use the public network', 'Heartbeats are no longer rerouted'],
    scope: 'several',
    per: [],
    meaning:
      'All private heartbeat paths to another node are down, so the heartbeats go over the public network instead.',
    effect: 'Clients are not affected, but a failure of the public network would now also separate the nodes.',
    action: 'Repair the private heartbeat network. To see all paths, run `baton links`.',
    page: 'docs/configuring/networks.md',
  },
  'heartbeats-blocked': {
    title: 'Heartbeats blocked',
    news: ['Heartbeats from {peer} to {node} are blocked', 'Heartbeats from {peer} are no longer blocked'],
    meaning: 'Poll frames from another node arrive, so that node is running, but its UDP heartbeats do not arrive.',
    effect:
      'The nodes cannot form a cluster with each other. Packages are down if that leaves the cluster without a quorum.',
    action:
      'Allow the UDP port that the alarm names in the firewalls of both nodes, and check that both configuration files have the same `port`.',
    page: 'docs/operating/troubleshooting.md',
    explains: ['node', 'quorum'],
  },
  'other-cluster': {
    title: 'Heartbeats from another cluster',
    news: ['Heartbeats arrive from another cluster', 'No heartbeats arrive from another cluster'],
    scope: 'several',
    meaning: 'This node receives heartbeats that belong to a cluster with a different name, and ignores them.',
    effect: 'Clients are not affected.',
    action:
      'Check that `cluster` has the same value on all nodes, and that no other cluster lists an address of this node.',
    page: 'docs/configuring/networks.md',
  },
  'other-key': {
    title: 'Cluster key mismatch',
    news: ['{node} and {peer} have different keys', 'The key mismatch with {peer} has ended'],
    scope: 'several',
    meaning: 'Heartbeats from another node are signed with a key that this node does not have, so they are ignored.',
    effect: 'The other node counts as offline. Packages are down if that leaves the cluster without a quorum.',
    action:
      'Compare the key files of both nodes with `sha256sum`. Copy the correct one to the node that differs, and restart batond there.',
    page: 'docs/operating/security.md',
    explains: ['node', 'quorum'],
  },
  'key-old': {
    title: 'Another node lacks the new key',
    news: ['{peer} lacks the new cluster key', '{peer} no longer lacks a cluster key'],
    scope: 'several',
    meaning:
      'A key rotation has begun, but another node does not have the new key yet. The old key stays in use until every node has the new one.',
    effect: 'Clients are not affected.',
    action: 'Copy the key file from this node to NODE.',
    page: 'docs/operating/security.md',
  },
  'key-newer': {
    title: 'Another node has a newer key',
    news: ['{peer} has a newer cluster key than {node}', '{node} no longer lacks the key of {peer}'],
    scope: 'several',
    meaning: "Another node has a new cluster key that is missing from this node's key file.",
    effect: 'Clients are not affected.',
    action: 'Copy the key file from NODE to this node.',
    page: 'docs/operating/security.md',
  },
  'key-file': {
    title: 'Key file problem',
    news: ['The key file of {node} has a problem', 'The key file of {node} is in order again'],
    meaning:
      'The key file cannot be read, is invalid, contains none of the keys in use, or was changed too often. batond keeps using the keys that it has loaded.',
    effect: 'Clients are not affected now, but this node may be unable to rejoin the cluster after a restart.',
    action:
      'Restore the key file from another node, and make it readable only by root. If you replaced the key on all nodes on purpose, restart batond.',
    page: 'docs/operating/security.md',
  },
} satisfies AlarmEntries;
