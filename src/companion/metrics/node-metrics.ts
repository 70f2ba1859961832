/** The metrics of the daemon itself, of its peers, and of its part in the cluster. */
import { degradations } from '../cli/output/status-document.js';
import type { DaemonStatus } from '../client/document.js';
import { oneOf, seconds, type Reading, type Sample } from './reading.js';

function single(name: string, help: string, valueOf: (daemon: DaemonStatus) => Sample[1]): Reading {
  return { name, help, samples: (daemon) => [[{}, valueOf(daemon)]] };
}

const DAEMON: readonly Reading[] = [
  { name: 'baton_info', help: 'The version of batond.', samples: ({ version }) => [[{ version }, 1]] },
  single('baton_uptime_seconds', 'Time since batond started.', ({ uptimeMs }) => seconds(uptimeMs)),
  single(
    'baton_degradations',
    'How many things `baton status --check` names; 0 when all is well.',
    (daemon) => degradations(daemon).length,
  ),
  {
    name: 'baton_alarms',
    help: 'How many alarms of this name are raised.',
    samples: ({ status: { alarms } }) =>
      [...new Set(alarms.map(({ what }) => what))].map((alarm) => [
        { alarm },
        alarms.filter(({ what }) => what === alarm).length,
      ]),
  },
  single('baton_lateness_p99_seconds', 'How late the engine woke: 99th percentile of its last wake-ups.', (daemon) =>
    seconds(daemon.lateness.p99Ms),
  ),
  single('baton_lateness_max_seconds', 'How late the engine woke: the most since batond started.', (daemon) =>
    seconds(daemon.lateness.maxMs),
  ),
  single('baton_inputs_total', 'Inputs that the engine has taken.', ({ inputs }) => inputs),
  {
    name: 'baton_dropped_total',
    help: 'Frames and messages that were not taken.',
    samples: ({ status }) => Object.entries(status.dropped).map(([reason, count]) => [{ reason }, count]),
  },
  single('baton_file_revision', 'Number of the applied cluster file.', ({ status }) => status.file?.number),
];

const PEERS: readonly Reading[] = [
  {
    name: 'baton_peer_health',
    help: '1 for the health that the other node has, as this node sees it.',
    samples: ({ status }) =>
      status.peers.flatMap(({ node, health }) =>
        oneOf({ peer: node }, 'health', ['alive', 'suspect', 'lost', 'left', 'unheard'], health),
      ),
  },
  {
    name: 'baton_peer_halted',
    help: 'Whether an operator has halted or removed the other node.',
    samples: ({ status }) => status.peers.map(({ node }) => [{ peer: node }, status.halted.includes(node)]),
  },
  {
    name: 'baton_peer_round_trip_seconds',
    help: 'The newest round trip of heartbeats to the other node.',
    samples: ({ status }) => status.peers.map(({ node, roundTripMs }) => [{ peer: node }, seconds(roundTripMs)]),
  },
  {
    name: 'baton_path_up',
    help: 'Whether heartbeats pass to the other node over this net or serial line.',
    samples: ({ status }) => status.paths.map(({ peer, net, kind, state }) => [{ peer, net, kind }, state === 'up']),
  },
];

const MEMBERSHIP: readonly Reading[] = [
  single('baton_quorum', 'Whether there is a coordinator with a majority.', ({ status }) => status.membership?.quorum),
  single('baton_term', 'Number of the newest election.', ({ status }) => status.membership?.term),
  single(
    'baton_coordinator',
    'Whether this node coordinates.',
    ({ status: { membership } }) => membership && membership.role === 'coordinator',
  ),
  single('baton_voters', 'Voters, the arbiter among them.', ({ status }) => status.membership?.voters.length),
  single(
    'baton_arbiter_reachable',
    'Whether the arbiter answers this node.',
    ({ status }) => status.membership?.arbiter?.reachable,
  ),
  single('baton_lease_left_seconds', "What is left of this node's lease; 0 when it is over.", ({ status }) => {
    const leftMs = status.membership?.leaseLeftMs;
    return leftMs == null ? null : seconds(Math.max(0, leftMs));
  }),
  {
    name: 'baton_gate',
    help: '1 for the state that the gate is in.',
    samples: ({ status }) => oneOf({}, 'state', ['open', 'closed', 'off'], status.gate),
  },
  single('baton_maintenance', 'Whether the cluster is in maintenance.', ({ status }) => status.maintenance ?? false),
];

export const NODE_READINGS: readonly Reading[] = [...DAEMON, ...PEERS, ...MEMBERSHIP];
