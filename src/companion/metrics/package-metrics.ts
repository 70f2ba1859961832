/**
 * The metrics of packages, their health checks and their programs. Every node reports all packages, but only its own
 * programs.
 */

import type { Cluster } from '../../base/cluster.js';
import { needsManualFencing } from '../../core/membership/fencing/exclusive.js';
import { causeTraits } from '../../core/reporting/placement-causes.js';
import type { PortTotals } from '../../core/reporting/status-details.js';
import type { PackageStatus, ProgramStatus } from '../../core/status.js';
import { failingWeightedCheck, serviceStates } from '../../render/alarm/service-state.js';
import { stateSetSamples, type MetricLabels, type StatusMetric, type MetricSample } from './status-metric.js';

const PACKAGE_STATES = ['running', 'starting', 'halting', 'halted', 'failed', 'unclean'] as const;
const PROGRAM_STATES = [...PACKAGE_STATES, 'degraded'] as const;
const PROVIDER_STATES = ['confirmed', 'waiting', 'unverified', 'inactive'] as const;
const VERDICTS = ['up', 'degraded', 'down', 'stopped', 'unknown'] as const;
const REACHABILITY_STATES = ['reachable', 'unverified', 'doubtful', 'partial', 'unreachable'] as const;

function samplesPerPackage(
  getSamples: (pkg: PackageStatus, labels: MetricLabels) => MetricSample[],
): StatusMetric['samples'] {
  return ({ status }) => status.packages.flatMap((pkg) => getSamples(pkg, { package: pkg.name }));
}

function samplesPerProgram(
  getSamples: (program: ProgramStatus, labels: MetricLabels) => MetricSample[],
): StatusMetric['samples'] {
  return samplesPerPackage(({ programs = [] }, labels) =>
    programs.flatMap((program) => getSamples(program, { ...labels, program: program.name })),
  );
}

function samplesPerPort(count: keyof PortTotals): StatusMetric['samples'] {
  return samplesPerPackage(({ ports = [] }, labels) =>
    ports.map(({ address, protocol, port, totals }) => [
      { ...labels, address, protocol, port: String(port) },
      totals[count],
    ]),
  );
}

/**
 * Returns whether the package should be running. That includes a package that baton disabled after it failed
 * everywhere, because no operator wants it down.
 */
function isWanted({ state, enabled, reasons }: PackageStatus): boolean {
  if (state === 'failed' || state === 'running') return true;
  return enabled && !causeTraits(reasons?.[0]?.cause ?? '').isHeld;
}

/** With `failover: manual`, the status makes no prediction for an exclusive package that lacks fencing. */
function isReady({ name, state, node, ready }: PackageStatus, cluster: Cluster): boolean | undefined {
  if (ready !== undefined || state !== 'running' || node === null) return ready?.ok;
  const pkg = cluster.packages.find((it) => it.name === name);
  const hasStandby = pkg !== undefined && pkg.nodes.length > 1 && pkg.enabled && pkg.failover !== 'never';
  return hasStandby && needsManualFencing(cluster, name, node) ? false : undefined;
}

export const PACKAGE_METRICS: readonly StatusMetric[] = [
  {
    name: 'baton_package_available',
    help: '1 if clients can use the package, and 0 if they cannot, whatever the cause. Absent if it was stopped on purpose or this node cannot tell.',
    samples: ({ status }) =>
      serviceStates(status).map(({ name, state, severity }) => [
        { package: name },
        state === 'stopped' || state === 'unknown' ? null : state !== 'down' && severity !== 'critical',
      ]),
  },
  {
    name: 'baton_package_verdict',
    help: 'The state of the package as its clients see it: 1 for the current state, 0 for the others.',
    samples: ({ status }) =>
      serviceStates(status).flatMap(({ name, state }) => stateSetSamples({ package: name }, 'state', VERDICTS, state)),
  },
  {
    name: 'baton_package_reachability',
    help: 'Whether clients reach the package: 1 for the current state, 0 for the others. Absent with reachability: false.',
    samples: samplesPerPackage(({ reachability }, labels) =>
      reachability ? stateSetSamples(labels, 'state', REACHABILITY_STATES, reachability.state) : [],
    ),
  },
  {
    name: 'baton_port_attempts_total',
    help: 'Number of TCP connection attempts or UDP datagrams from outside the cluster that this node received on a port of a virtual IP.',
    samples: samplesPerPort('attempts'),
  },
  {
    name: 'baton_port_answered_total',
    help: 'Number of those attempts that were answered: completed TCP handshakes, or UDP replies.',
    samples: samplesPerPort('answered'),
  },
  {
    name: 'baton_package_state',
    help: 'The state of the package in the cluster: 1 for the current state, 0 for the others.',
    samples: samplesPerPackage(({ state }, labels) => stateSetSamples(labels, 'state', PACKAGE_STATES, state)),
  },
  {
    name: 'baton_package_provider_state',
    help: "The state of the package's provider addresses: 1 for the current state, 0 for the others. Absent if it has none.",
    samples: samplesPerPackage(({ provider }, labels) =>
      provider ? stateSetSamples(labels, 'state', PROVIDER_STATES, provider.state) : [],
    ),
  },
  {
    name: 'baton_package_held',
    help: '1 if the package is running on this node.',
    samples: ({ status }) =>
      status.packages.map(({ name, node, state }) => [{ package: name }, node === status.node && state === 'running']),
  },
  {
    name: 'baton_package_wanted',
    help: '1 if the package should be running, and 0 if an operator stopped or disabled it.',
    samples: samplesPerPackage((pkg, labels) => [[labels, isWanted(pkg)]]),
  },
  {
    name: 'baton_package_locked',
    help: '1 if an operator has locked the package.',
    samples: samplesPerPackage(({ locked }, labels) => [[labels, locked]]),
  },
  {
    name: 'baton_package_ready',
    help: '1 if the package could fail over to a standby node now.',
    samples: ({ status }, cluster) => status.packages.map((pkg) => [{ package: pkg.name }, isReady(pkg, cluster)]),
  },
  {
    name: 'baton_package_checks_pass',
    help: '1 if all health checks of the package pass on this node.',
    samples: ({ status }) =>
      status.packages.map((pkg) => {
        const own = pkg.checks?.[status.node];
        if (failingWeightedCheck(pkg, status.node) !== undefined) return [{ package: pkg.name }, false];
        return [{ package: pkg.name }, own?.isReplica ? undefined : own?.passes];
      }),
  },
  {
    name: 'baton_package_draining_connections',
    help: 'Number of TCP connections that remain on the node that the package has left. It is 0 if no drain is in progress.',
    samples: samplesPerPackage(({ drain }, labels) => [[labels, drain?.connections ?? 0]]),
  },
  {
    name: 'baton_program_state',
    help: 'The state of the program on this node: 1 for the current state, 0 for the others.',
    samples: samplesPerProgram(({ state }, labels) => stateSetSamples(labels, 'state', PROGRAM_STATES, state)),
  },
  {
    name: 'baton_program_restarts',
    help: 'Number of times that the program was restarted on this node within its restartWindow.',
    samples: samplesPerProgram(({ restarts }, labels) => [[labels, restarts]]),
  },
];
