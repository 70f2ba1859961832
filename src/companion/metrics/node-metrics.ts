/** The metrics of the daemon itself, its peers and its role in the cluster. */

import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import { describeAlarms } from '../../render/alarm/describe.js';
import { problemTexts } from '../../render/diagnosis/diagnose.js';
import { stateSetSamples, msToSeconds, type StatusMetric, type MetricSample } from './status-metric.js';

function single(name: string, help: string, getValue: (daemon: DaemonStatus) => MetricSample[1]): StatusMetric {
  return { name, help, samples: (daemon) => [[{}, getValue(daemon)]] };
}

const DAEMON: readonly StatusMetric[] = [
  {
    name: 'baton_info',
    help: 'Always 1. The label gives the version of batond.',
    samples: ({ version }) => [[{ version }, 1]],
  },
  single('baton_uptime_seconds', 'Time since batond started.', ({ uptimeMs }) => msToSeconds(uptimeMs)),
  single(
    'baton_degradations',
    'Number of problems that `baton status --check` reports on this node.',
    ({ status }) => problemTexts(status).length,
  ),
  {
    name: 'baton_alarms',
    help: 'Number of active alarms with this code.',
    samples: ({ status: { alarms } }) =>
      [...new Set(alarms.map(({ what }) => what))].map((alarm) => [
        { alarm },
        alarms.filter(({ what }) => what === alarm).length,
      ]),
  },
  {
    name: 'baton_critical_alarms',
    help: 'Number of active alarms with this code that are critical, because clients are affected or split brain is possible.',
    samples: ({ status }) => {
      const codes = describeAlarms(status).flatMap(({ code, severity }) => (severity === 'critical' ? code : []));
      return [...new Set(codes)].map((alarm) => [{ alarm }, codes.filter((code) => code === alarm).length]);
    },
  },
  single(
    'baton_lateness_p99_seconds',
    'Scheduling delay of batond: the 99th percentile of its last 3000 wake-ups.',
    (daemon) => msToSeconds(daemon.lateness.p99Ms),
  ),
  single('baton_lateness_max_seconds', 'The longest scheduling delay since batond started.', (daemon) =>
    msToSeconds(daemon.lateness.maxMs),
  ),
  single(
    'baton_inputs_total',
    'Frames, timer events and other inputs that batond has processed.',
    ({ inputs }) => inputs,
  ),
  {
    name: 'baton_dropped_total',
    help: 'Frames and messages that batond discarded, by reason.',
    samples: ({ status }) => Object.entries(status.dropped).map(([reason, count]) => [{ reason }, count]),
  },
  single(
    'baton_file_revision',
    'The revision number of the active configuration.',
    ({ status }) => status.file?.number,
  ),
];

const PEERS: readonly StatusMetric[] = [
  {
    name: 'baton_peer_health',
    help: 'The state of another node as this node sees it: 1 for the current state, 0 for the others.',
    samples: ({ status }) =>
      status.peers.flatMap(({ node, health }) =>
        stateSetSamples({ peer: node }, 'health', ['alive', 'suspect', 'lost', 'left', 'unheard'], health),
      ),
  },
  {
    name: 'baton_peer_halted',
    help: '1 if an operator took the other node out of service or removed it.',
    samples: ({ status }) => status.peers.map(({ node }) => [{ peer: node }, status.halted.includes(node)]),
  },
  {
    name: 'baton_peer_round_trip_seconds',
    help: 'The latest round-trip time of heartbeats to the other node.',
    samples: ({ status }) => status.peers.map(({ node, roundTripMs }) => [{ peer: node }, msToSeconds(roundTripMs)]),
  },
  {
    name: 'baton_path_up',
    help: '1 if heartbeats reach the other node over this network or serial line.',
    samples: ({ status }) => status.paths.map(({ peer, net, kind, state }) => [{ peer, net, kind }, state === 'up']),
  },
];

const MEMBERSHIP: readonly StatusMetric[] = [
  single(
    'baton_quorum',
    '1 if this node is part of a quorum that has a coordinator.',
    ({ status }) => status.membership?.quorum,
  ),
  single('baton_term', 'The number of the latest coordinator election.', ({ status }) => status.membership?.term),
  single(
    'baton_coordinator',
    '1 if this node is the coordinator.',
    ({ status: { membership } }) => membership && membership.role === 'coordinator',
  ),
  single('baton_voters', 'Number of voters, including the arbiter.', ({ status }) => status.membership?.voters.length),
  single(
    'baton_arbiter_reachable',
    '1 if this node can reach the arbiter (tie-breaker).',
    ({ status }) => status.membership?.arbiter?.reachable,
  ),
  single(
    'baton_lease_left_seconds',
    'Time until the lease of this node expires, or 0 if it has expired.',
    ({ status }) => {
      const leftMs = status.membership?.leaseLeftMs;
      return leftMs == null ? null : msToSeconds(Math.max(0, leftMs));
    },
  ),
  {
    name: 'baton_gate',
    help: 'The state of the nftables rules that block virtual IPs without a lease: 1 for the current state, 0 for the others.',
    samples: ({ status }) => stateSetSamples({}, 'state', ['open', 'closed', 'off'], status.gate),
  },
  single('baton_maintenance', '1 if the cluster is in maintenance mode.', ({ status }) => status.maintenance ?? false),
];

export const NODE_METRICS: readonly StatusMetric[] = [...DAEMON, ...PEERS, ...MEMBERSHIP];
