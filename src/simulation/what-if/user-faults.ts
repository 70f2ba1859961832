/** Validates the faults that a user enters against the names in the cluster, and translates them to faults in the lab. */

import { interfacesOf } from '../../../drivers/scenario/implied-vlans.js';
import { UnknownFaultError } from '../../../drivers/scenario/scenario-error.js';
import { splitTrunkNameIntoSwitches } from '../../../drivers/scenario/scenario-layout.js';
import {
  cableFaultDurationMs,
  isArbiterFault,
  isCableFault,
  isDiskOnlyFault,
  isProviderFault,
  parseFault,
  type Fault,
  type NicRef,
  type Scenario,
} from '../../../drivers/scenario/scenario.js';
import { nodesHostingArbiter } from '../../base/configured/arbiter-location.js';
import type { Ms } from '../../base/time.js';
import { unknownNameMessage } from '../../config/problem.js';
import { resolveComponentNames } from './component-names.js';
import { FaultError } from './fault-error.js';
import { buildSimulationModel, simulatedFenceDeviceName } from './model.js';
import { routingDaemonCheckFaults, runsRoutingDaemon } from './routing.js';
import type { WhatIfSituation } from './situation.js';
import { failableSwitches, pingTargetAddresses } from './wiring.js';

type Topology = Scenario['topology'];

export interface TimedFault {
  at: Ms;
  /** The fault as the user wrote it, such as `switch-off left`. */
  fault: string;
}

/** Returns the components that can fail, grouped by kind. Kinds without components are left out. */
export function listFailableComponents({ cluster, wiring, bondPorts = [] }: WhatIfSituation): Record<string, string[]> {
  const nics = cluster.nodes.flatMap(({ name, nets }) =>
    nets.flatMap(({ primary, standby }) => [primary, ...standby]).map((nic) => `${name}.${nic}`),
  );
  const all = {
    nodes: cluster.nodes.map(({ name }) => name),
    interfaces: [...new Set(nics)],
    'bond ports': [...new Set(bondPorts.map(({ node, nic }) => `${node}.${nic}`))],
    switches: failableSwitches(wiring),
    trunks: Object.keys(wiring.trunks),
    targets: pingTargetAddresses(cluster),
    'routing daemons': cluster.nodes.flatMap(({ name }) => (runsRoutingDaemon(cluster, name) ? [name] : [])),
    'provider addresses': cluster.packages.flatMap(({ providerAddresses = [] }) =>
      providerAddresses.map(({ label }) => label),
    ),
    'packages with checks': cluster.packages.flatMap(({ name, checks }) => (checks === undefined ? [] : [name])),
    arbiter: arbiterKind(cluster) === null ? [] : [arbiterKind(cluster)!],
    'serial line': cluster.nodes.some(({ serial }) => serial)
      ? ['serial-cut, serial-unplug NODE, serial-noise N%']
      : [],
    'fence devices': cluster.fenceAgents.map((_, i) => simulatedFenceDeviceName(i)),
  };
  return Object.fromEntries(Object.entries(all).filter(([, names]) => names.length > 0));
}

export function arbiterKind({ quorum }: WhatIfSituation['cluster']): 'tie-breaker' | 'etcd' | 'disk' | null {
  const kind = typeof quorum === 'object' ? (quorum.arbiter?.kind ?? null) : null;
  return kind === 'baton' ? 'tie-breaker' : kind;
}

const EXAMPLES =
  'power-off NODE, kill NODE, freeze NODE, cut NODE.INTERFACE, drop both NODE.INTERFACE, switch-off SWITCH, switch-mute SWITCH';

/** Parses the fault and checks that it applies to this cluster. Throws a `FaultError` if it does not. */
export function validateUserFault(situation: WhatIfSituation, text: string): Fault {
  const refuse = (why: string): never => {
    const known = Object.entries(listFailableComponents(situation)).map(
      ([kind, names]) => `  ${kind}: ${names.join(', ')}`,
    );
    const hint = `Examples of faults: ${EXAMPLES}. docs/reference/scenarios.md lists all faults.\nThese components of the cluster can fail:`;
    throw new FaultError([`"${text}": ${why}`, hint, ...known].join('\n'));
  };
  let fault: Fault;
  try {
    fault = parseFault(text);
  } catch (error) {
    if (error instanceof UnknownFaultError) return refuse(`unknown fault "${error.verb}"`);
    return refuse(error instanceof Error ? error.message.split('\n')[0]! : String(error));
  }
  const why = findFaultProblem(situation, fault, text);
  return why === null ? fault : refuse(why);
}

/** The faults that do not apply to a running cluster, or that need the kernel lab or a scenario file. */
const SCENARIO_ONLY_FAULTS: readonly Fault['fault'][] = [
  ...(['rtnl-busy', 'cpu-busy', 'firewall-busy', 'new-file', 'draft-file', 'copy-key', 'provider-late'] as const),
  ...(['replay', 'claim', 'claim-silently', 'arbiter-backup', 'arbiter-restore', 'certificate-over'] as const),
  ...(['ignore-announcements', 'static-neighbor', 'stale-route', 'swap-provider-ids'] as const),
  ...(['ban-client', 'syn-flood', 'limit-pings', 'use-port', 'mute-port', 'forward-port'] as const),
];

function findFaultProblem(situation: WhatIfSituation, fault: Fault, text: string): string | null {
  const { cluster, wiring } = situation;
  if (SCENARIO_ONLY_FAULTS.includes(fault.fault)) return `the fault ${fault.fault} is available only in scenario files`;
  const known = listFailableComponents(situation);
  const among = (what: string, name: string, kind: string): string | null =>
    known[kind]?.includes(name) ? null : unknownNameMessage(what, name, known[kind] ?? []);
  const { topology } = buildSimulationModel(situation);
  // A name is also valid if a scenario for this cluster could use it.
  const isInModel = resolveComponentNames(text, topology, wiring)
    .map(parseFault)
    .every((part) => namesPartOf(topology, part));
  const nic = (at: NicRef): string | null => {
    const name = `${at.node}.${at.nic}`;
    if (!known['bond ports']?.includes(name)) return isInModel ? null : among('interface', name, 'interfaces');
    return isCableFault(fault) || fault.fault === 'admin-down' || fault.fault === 'delete'
      ? null
      : `the fault ${fault.fault} applies to a whole bond, and not to one of its ports`;
  };
  const arbiter = arbiterKind(cluster);
  if (isArbiterFault(fault)) {
    if (arbiter === null) return 'this cluster has no arbiter';
    if (isDiskOnlyFault(fault) && arbiter !== 'disk') {
      return `the fault ${fault.fault} needs a disk arbiter, but this cluster uses ${arbiter === 'etcd' ? 'etcd' : 'a tie-breaker'}`;
    }
    if ('member' in fault) return 'what-if treats all members of the arbiter as one. Leave out the member.';
  }
  if (fault.fault.startsWith('serial-') && !known['serial line']) return 'this cluster has no serial line';
  if (isProviderFault(fault) && !known['provider addresses']) return 'no package in this cluster has providerAddresses';
  if (fault.fault === 'provider-reassign' && !known['provider addresses']!.includes(fault.address)) {
    return among('provider address', fault.address, 'provider addresses');
  }
  if (fault.fault === 'router-off' && !cluster.nets.some(({ routed }) => routed)) {
    return 'this cluster has no routed network';
  }
  if (fault.fault === 'bgp-off') {
    return known['routing daemons']
      ? among('node with a routing daemon', fault.node, 'routing daemons')
      : 'no package in this cluster depends on a routing daemon';
  }
  const ends = 'groups' in fault ? fault.groups.flat() : fault.fault === 'block' ? [fault.from, fault.to] : [];
  const unknownNode = ends.find((end) => end !== 'arbiter' && !known['nodes']!.includes(end));
  if (unknownNode !== undefined) return unknownNameMessage('node', unknownNode, [...known['nodes']!, 'arbiter']);
  if (ends.includes('arbiter') && arbiter === null) return 'this cluster has no arbiter';
  if (fault.fault === 'service-off' && !known['packages with checks']?.includes(fault.package)) {
    return known['packages with checks']
      ? unknownNameMessage('package with checks', fault.package, known['packages with checks'])
      : 'no package in this cluster has health checks';
  }
  if (fault.fault === 'service-off' && fault.nth !== undefined) {
    const { checks = [] } = cluster.packages.find(({ name }) => name === fault.package)!;
    if (fault.nth > checks.length) return `package ${fault.package} has no health check number ${fault.nth}`;
  }
  if ('at' in fault && fault.at !== undefined) return nic(fault.at);
  if ('node' in fault) return among('node', fault.node, 'nodes');
  const namesRouters = 'switch' in fault && wiring.switches[fault.switch]?.isRouters === true;
  if (isInModel && !namesRouters) return null;
  if ('switch' in fault) return among('switch', fault.switch, 'switches');
  if ('trunk' in fault && fault.trunk !== undefined) {
    return known['trunks']
      ? unknownNameMessage('trunk', fault.trunk, known['trunks'])
      : 'this cluster has no trunk between switches, because no network is known to have more than one switch';
  }
  if ('client' in fault) return among('target', fault.client, 'targets');
  if ('device' in fault) return among('fence device', fault.device, 'fence devices');
  return null;
}

/** Returns whether the fault names an interface, a switch, a trunk or a client of the topology. */
function namesPartOf(topology: Topology, fault: Fault): boolean {
  const { switches, trunks, clients } = topology;
  if ('at' in fault && fault.at !== undefined) {
    const { node, nic } = fault.at;
    return node in clients ? nic === 'eth0' && isCableFault(fault) : interfacesOf(topology, node).includes(nic);
  }
  if ('trunk' in fault && fault.trunk !== undefined) {
    const reversed = splitTrunkNameIntoSwitches(fault.trunk, switches).reverse().join('-');
    return (
      trunks.includes(fault.trunk) ||
      (fault.fault !== 'trunk' && fault.fault !== 'clog-trunk' && trunks.includes(reversed))
    );
  }
  return 'switch' in fault ? switches.includes(fault.switch) : 'client' in fault && fault.client in clients;
}

/** Translates a user's fault to the faults to inject, which include its direct consequences. */
export function toLabFaults(situation: WhatIfSituation, topology: Topology, text: string): string[] {
  const { cluster, wiring } = situation;
  const fault = parseFault(text);
  if (fault.fault === 'bgp-off') return [text, ...routingDaemonCheckFaults(cluster, fault.node)];
  if (fault.fault === 'power-off' && nodesHostingArbiter(cluster).includes(fault.node)) return [text, 'arbiter-off'];
  return resolveComponentNames(text, topology, wiring);
}

/** Returns how long a fault that ends by itself keeps disturbing the cluster. */
export function transientFaultDurationMs(fault: Fault): Ms {
  // A slow API delays a claim, and then the question that confirms it.
  if (fault.fault === 'provider-slow') return 2 * fault.byMs;
  return fault.fault === 'freeze-for' || fault.fault === 'slow-restart' ? fault.forMs : cableFaultDurationMs(fault);
}
