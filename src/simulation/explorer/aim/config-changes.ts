/**
 * Defines fault injection strategies for the steps of a configuration change, and for a planned daemon restart, during
 * which the node may keep serving for a grace period.
 */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { COORDINATOR_PLACEHOLDER, PACKAGE_OWNER_PLACEHOLDER } from '../fault-kinds.js';
import { faultAt, type Injection } from '../injection.js';
import { chance, pick, shuffled } from '../sampling.js';
import type { GeneratedCluster } from '../topology.js';
import {
  buildClusterFromSpec,
  NO_PROCESS_PAUSES,
  ROUTER_ADDRESS,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
  type StrategyClusterSpec,
} from './fixture.js';

export const CONFIG_CHANGE_STRATEGIES: Readonly<Record<string, FaultInjectionStrategy>> = {
  apply: {
    tries: 'new configurations are applied, and a fault occurs at a random step of the change',
    isLater: true,
    draw: apply,
  },
  'owner-changes': {
    tries: 'a virtual IP is reassigned to another package while its old node, its new node or the coordinator fails',
    isLater: true,
    draw: ownerChanges,
  },
  'given-time': { tries: 'a fault occurs while a daemon is restarting slowly', isLater: true, draw: slowRestart },
};

const PACKAGES = {
  web: { addresses: ['10.77.0.100', '10.77.0.101', 'fd77::100'] },
  mail: { addresses: ['10.77.0.110', { address: '10.77.0.111', mac: '02:00:00:00:01:11' }] },
};
const ADDRESSES = ['10.77.0.101', '10.77.0.102', '10.77.0.103', '10.77.0.110', 'fd77::100'];
/**
 * Timing settings with few polls and heartbeats. These scenarios are long, because they wait out the probation period
 * in which a new configuration can be rolled back.
 */
export const CONFIG_CHANGE_TIMING = { poll: '1s', heartbeat: '200ms', nodeTimeout: '1s' };
const TIMINGS = [
  CONFIG_CHANGE_TIMING,
  { ...CONFIG_CHANGE_TIMING, heartbeat: '400ms', nodeTimeout: '2500ms' },
  { ...CONFIG_CHANGE_TIMING, heartbeat: '100ms', nodeTimeout: '500ms' },
];
/** The time of the first injection. By then the packages are running and one has been moved. */
export const CONFIG_CHANGE_AT_MS: Ms = 1900;
const FILES = ['one', 'two', 'three'];
/**
 * The time from `plan` to `apply`. Every node has read the file by then, so the steps of the change follow within
 * milliseconds.
 */
export const CONFIG_PLAN_TO_APPLY_DELAY_MS: Ms = 1100;

interface File {
  timing: unknown;
  nets: Record<string, Record<string, unknown>>;
  nodes: Record<string, Record<string, { primary: string; standby?: string[] }>>;
  packages: Record<string, { nodes: string[]; resources: { address: string; net: string; mac?: string }[] }>;
}

/** One edit of a configuration file. `first` is the file that the cluster started with. */
type Edit = (random: Random, file: File, first: File) => void;

const EDITS: readonly Edit[] = [
  giveAddress,
  giveAddress,
  giveAddress,
  dropAddress,
  togglePackage,
  reorder,
  retime,
  toggleTarget,
  toggleStandby,
  toggleNode,
];

function giveAddress(random: Random, file: File): void {
  const moved = Object.values(file.packages).flatMap(({ resources }) => resources);
  const address = pick(random, [...ADDRESSES, '10.77.0.111']);
  const to = pick(random, Object.values(file.packages));
  removeAddress(file, address);
  if (!to.resources.some((it) => it.address === address) && !isIn(file, address)) {
    to.resources.push(moved.find((it) => it.address === address) ?? { address, net: 'public' });
  }
}

function dropAddress(random: Random, file: File): void {
  removeAddress(file, pick(random, [...ADDRESSES, '10.77.0.111']));
}

/** Removes the address from its package, unless it is the package's last resource. */
function removeAddress({ packages }: File, address: string): void {
  for (const pkg of Object.values(packages)) {
    if (pkg.resources.length > 1) pkg.resources = pkg.resources.filter((it) => it.address !== address);
  }
}

function isIn({ packages }: File, address: string): boolean {
  return Object.values(packages).some(({ resources }) => resources.some((it) => it.address === address));
}

function togglePackage(random: Random, file: File): void {
  const name = pick(random, ['mail', 'db']);
  if (name in file.packages) return void delete file.packages[name];
  const address = pick(random, ADDRESSES);
  removeAddress(file, address);
  if (isIn(file, address)) return;
  const added = {
    nodes: shuffled(random, Object.keys(file.nodes)),
    resources: [{ address, net: 'public' }],
  };
  // Insert the new package at the start of the file, which shifts the others, because messages on the wire identify
  // packages by their position.
  file.packages = { [name]: added, ...file.packages };
}

function reorder(random: Random, file: File): void {
  const pkg = pick(random, Object.values(file.packages));
  pkg.nodes = shuffled(random, Object.keys(file.nodes)).slice(0, 2);
  file.packages = Object.fromEntries(shuffled(random, Object.entries(file.packages)));
}

function retime(random: Random, file: File): void {
  file.timing = pick(random, TIMINGS);
}

function toggleTarget(_random: Random, { nets }: File): void {
  const net = nets['public']!;
  if ('targets' in net) delete net['targets'];
  else net['targets'] = [ROUTER_ADDRESS];
}

function toggleStandby(random: Random, { nodes }: File): void {
  const net = pick(random, Object.values(nodes))['public']!;
  if (net.standby === undefined) net.standby = [net.primary === 'eth0' ? 'eth1' : 'eth0'];
  else if (chance(random, 0.3)) [net.primary, net.standby] = [net.standby[0]!, [net.primary]];
  else if (net.primary === 'eth0') delete net.standby;
}

function toggleNode(_random: Random, file: File, first: File): void {
  if (!('delta' in first.nodes)) return;
  if (!('delta' in file.nodes)) return void (file.nodes['delta'] = structuredClone(first.nodes['delta']));
  delete file.nodes['delta'];
  for (const pkg of Object.values(file.packages)) pkg.nodes = pkg.nodes.filter((node) => node !== 'delta');
}

function generateChangeFixture(random: Random, name: string): GeneratedCluster {
  const nodes = pick(random, [2, 2, 3, 3, 3, 4]);
  const arbiter = nodes === 2 && { arbiter: pick(random, ['etcd', 'disk'] as const) };
  return buildClusterFromSpec(name, {
    nodes,
    standby: true,
    timing: CONFIG_CHANGE_TIMING,
    packages: PACKAGES,
    ...arbiter,
  });
}

function withFiles(random: Random, generated: GeneratedCluster): GeneratedCluster {
  const first = generated.scenario.cluster as unknown as File;
  const files: Record<string, Record<string, unknown>> = { first: {} };
  let file = first;
  for (const name of FILES) {
    // Copy the file without shared references, which YAML would write as aliases.
    file = JSON.parse(JSON.stringify(chance(random, 0.7) ? file : first)) as File;
    for (let edits = pick(random, [1, 2, 4]); edits > 0; edits--) pick(random, EDITS)(random, file, first);
    files[name] = { ...file };
  }
  return { ...generated, scenario: { ...generated.scenario, files } };
}

/**
 * Returns a random delay for a fault after a configuration change begins. It usually falls within the milliseconds of
 * the commit, and sometimes within the seconds in which the change can still be rolled back.
 */
function randomOffsetMs(random: Random): Ms {
  return 0.3 * 10 ** random.between(0, 4) - (chance(random, 0.25) ? 300 : 0);
}

function randomInjectionAt(random: Random, { nodes, hasArbiter }: GeneratedCluster, at: Ms): Injection {
  const node = pick(random, [COORDINATOR_PLACEHOLDER, COORDINATOR_PLACEHOLDER, PACKAGE_OWNER_PLACEHOLDER, ...nodes]);
  const forMs = pick(random, [30, 300, 900, 3000, 8000, 14_000]) * random.between(0.7, 1.3);
  const lasting = [
    `kill ${node}`,
    `power-off ${node}`,
    `isolate ${node}`,
    `isolate ${node}`,
    `freeze ${node}`,
    `disk-full ${node}`,
  ];
  lasting.push(
    `cut ${pick(random, nodes)}.eth0`,
    `kernel-slow ${node} ${pick(random, [20, 200])}ms`,
    ...(hasArbiter ? ['arbiter-off'] : []),
  );
  const brief = [`restart ${node}`, `slow-restart ${node} ${Math.round(forMs)}ms`, `flush-firewall ${node}`];
  if (chance(random, 0.1)) return move(random, nodes, at);
  return chance(random, 0.2) ? faultAt(at, pick(random, brief)) : faultAt(at, pick(random, lasting), forMs);
}

function move(random: Random, nodes: readonly string[], at: Ms): Injection {
  const command = `package move ${pick(random, ['web', 'mail'])} --to ${pick(random, nodes)}`;
  return { at, do: 'command', node: pick(random, nodes), command };
}

function apply(random: Random): GeneratedClusterAndSchedule {
  const generated = withFiles(random, generateChangeFixture(random, 'apply'));
  const { nodes } = generated;
  const injections: Injection[] = [move(random, nodes, CONFIG_CHANGE_AT_MS - 500)];
  const isCalm = chance(random, 0.15);
  if (!isCalm && chance(random, 0.3)) {
    injections.push({ at: CONFIG_CHANGE_AT_MS, do: 'slow-disk', node: pick(random, nodes), times: 30 });
  }
  let at = isCalm ? 2 * CONFIG_CHANGE_AT_MS : CONFIG_CHANGE_AT_MS - 1000;
  for (const name of shuffled(random, [...FILES, 'first']).slice(0, pick(random, [1, 2, 3]))) {
    const node = pick(random, nodes);
    injections.push({ at, do: 'command', node, command: `plan ${name}` });
    at += CONFIG_PLAN_TO_APPLY_DELAY_MS;
    injections.push({ at, do: 'command', node, command: `apply ${name}${chance(random, 0.1) ? ' --confirm 3s' : ''}` });
    if (chance(random, 0.15)) {
      injections.push({
        at: at + randomOffsetMs(random),
        do: 'command',
        node: pick(random, nodes),
        command: `apply ${pick(random, FILES)}`,
      });
    }
    for (let n = isCalm ? 0 : pick(random, [0, 1, 1, 2]); n > 0; n--) {
      injections.push(randomInjectionAt(random, generated, at + randomOffsetMs(random)));
    }
    at += random.between(500, 3500);
  }
  const pauses = !isCalm && chance(random, 0.2) ? { chance: 0.002, maxMs: 1500 } : NO_PROCESS_PAUSES;
  return { generated, schedule: buildSchedule(injections, { pauses: { effect: pauses, gate: pauses } }) };
}

/** Moves an address to another package and injects faults only in the milliseconds around the commit. */
function ownerChanges(random: Random): GeneratedClusterAndSchedule {
  const [source, destination, third] = shuffled(random, ['alpha', 'beta', 'gamma']) as [string, string, string];
  const moving = pick(random, [{ address: '10.77.0.101' }, { address: '10.77.0.111', mac: '02:00:00:00:01:11' }]);
  const packagesWith = (web: unknown[], mail: unknown[]): NonNullable<StrategyClusterSpec['packages']> => ({
    web: { nodes: [source, third], addresses: ['10.77.0.100', ...web] },
    mail: { nodes: [destination, third], addresses: ['10.77.0.110', ...mail] },
  });
  const [timing, next] = chance(random, 0.25) ? [TIMINGS[1], TIMINGS[2]] : [CONFIG_CHANGE_TIMING, CONFIG_CHANGE_TIMING];
  const generated = buildClusterFromSpec('owner-changes', {
    nodes: 3,
    timing,
    packages: packagesWith([moving, '10.77.0.102'], []),
  });
  const moved = buildClusterFromSpec('owner-changes', { nodes: 3, timing: next, packages: packagesWith([], [moving]) })
    .scenario.cluster;
  const at = timing === CONFIG_CHANGE_TIMING ? CONFIG_CHANGE_AT_MS : 2 * CONFIG_CHANGE_AT_MS;
  const asker = pick(random, generated.nodes);
  const injections: Injection[] = [
    { at: at - CONFIG_PLAN_TO_APPLY_DELAY_MS, do: 'command', node: asker, command: 'plan moved' },
    { at, do: 'command', node: asker, command: 'apply moved' },
  ];
  const slowness = pick(random, [1, 1, 10]);
  if (slowness > 1) {
    for (const node of generated.nodes) injections.push({ at: at - 10, do: 'slow-disk', node, times: slowness });
  }
  const during = (): Ms => at + random.between(0, 12) * slowness;
  const forMs = (): Ms => pick(random, [400, 1500, 3000]);
  const sourceFaults = ['isolate', 'freeze', 'kill'].map((verb) => `${verb} ${source}`);
  if (chance(random, 0.3)) injections.push(faultAt(at, `kernel-slow ${source} 200ms`, forMs()));
  if (chance(random, 0.7)) injections.push(faultAt(during(), pick(random, sourceFaults), forMs()));
  if (chance(random, 0.3)) injections.push(faultAt(at + 1, `isolate ${destination}`, random.between(300, 600)));
  if (chance(random, 0.4)) {
    injections.push(faultAt(during(), `${pick(random, ['isolate', 'kill'])} ${COORDINATOR_PLACEHOLDER}`, forMs()));
  }
  return {
    generated: { ...generated, scenario: { ...generated.scenario, files: { moved } } },
    schedule: buildSchedule(injections),
  };
}

function slowRestart(random: Random): GeneratedClusterAndSchedule {
  const generated = generateChangeFixture(random, 'given-time');
  const startMs = Math.round(pick(random, [500, 3000, 14_500, 17_000]) * random.between(0.9, 1.1));
  const injections = [
    move(random, generated.nodes, CONFIG_CHANGE_AT_MS - 500),
    faultAt(CONFIG_CHANGE_AT_MS, `slow-restart ${PACKAGE_OWNER_PLACEHOLDER} ${startMs}ms`),
  ];
  for (let n = pick(random, [1, 2, 3]); n > 0; n--) {
    injections.push(
      randomInjectionAt(
        random,
        generated,
        Math.max(
          CONFIG_CHANGE_AT_MS - 300,
          CONFIG_CHANGE_AT_MS + pick(random, [0, 0, startMs]) + randomOffsetMs(random),
        ),
      ),
    );
  }
  return { generated, schedule: buildSchedule(injections, { endsAt: CONFIG_CHANGE_AT_MS + startMs + 3500 }) };
}
