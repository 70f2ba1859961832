/** Defines the strategy in which nodes boot with files that were left on their disks: an edited one, or an older one. */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { faultAt, type Injection } from '../injection.js';
import { chance, pick, shuffled } from '../sampling.js';
import { CONFIG_CHANGE_AT_MS, CONFIG_CHANGE_TIMING } from './config-changes.js';
import {
  buildClusterFromSpec,
  buildSchedule,
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
  type StrategyClusterSpec,
} from './fixture.js';

export const FILES_LEFT_STRATEGIES: Readonly<Record<string, FaultInjectionStrategy>> = {
  'files-left': {
    tries: 'nodes reboot with a file that fails its checks, or one returns alone with an older file',
    share: 0.03,
    draw: (random) => pick(random, [rejectedFile, olderFile])(random),
  },
};

/** The time from one node's reboot to the next, which covers the check of a draft and its activation. */
const REBOOT_INTERVAL_MS: Ms = 4500;
/** The time after which an applied file has passed its probation. */
const CONFIRMED_MS: Ms = 4000;
/** The time after which a node that has booted alone has given up fetching the revision, and serves. */
const SERVES_ALONE_MS: Ms = 9000;

function configOf(spec: StrategyClusterSpec): Record<string, unknown> {
  return buildClusterFromSpec('files-left', spec).scenario.cluster;
}

/** Returns the cluster with a file `more`, which adds a virtual IP and a package. */
function withMoreToApply(spec: StrategyClusterSpec, story: object = {}): GeneratedClusterAndSchedule['generated'] {
  const packages = { web: { addresses: ['10.77.0.100', '10.77.0.101'] }, mail: { addresses: ['10.77.0.110'] } };
  const files = { more: configOf({ ...spec, packages }) };
  return buildClusterFromSpec('files-left', { ...spec, story: { ...story, files } });
}

const applyMore = (at: Ms, node: string): Injection => ({ at, do: 'command', node, command: 'apply more' });

/**
 * Copies a file to all nodes that names an absent arbiter, or an interface that one node lacks, and reboots the nodes
 * in turn. The operator then applies a good file.
 */
function rejectedFile(random: Random): GeneratedClusterAndSchedule {
  const kind = pick<StrategyClusterSpec>(random, [
    { nodes: 2, file: { quorum: 'none' } },
    { nodes: 2, arbiter: 'etcd' },
    { nodes: 2, arbiter: 'disk' },
    { nodes: 3 },
  ]);
  const spec = { ...kind, timing: CONFIG_CHANGE_TIMING };
  const nodes = configOf(spec)['nodes'] as Record<string, { public: object }>;
  const order = shuffled(random, Object.keys(nodes));
  const lacking = pick(random, order);
  const later = chance(random, 0.5)
    ? { quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.8:2379'] } } } }
    : { nodes: { ...nodes, [lacking]: { public: { ...nodes[lacking]!.public, standby: ['eth7'] } } } };
  const rebootAt = (position: number): Ms => CONFIG_CHANGE_AT_MS + 1 + position * REBOOT_INTERVAL_MS;
  const injections = [
    ...order.map((node) => faultAt(CONFIG_CHANGE_AT_MS, `draft-file ${node}`)),
    ...order.map((node, i) =>
      chance(random, 0.5)
        ? faultAt(rebootAt(i), `restart ${node}`)
        : faultAt(rebootAt(i), `power-off ${node}`, random.between(1, 1000)),
    ),
    applyMore(rebootAt(order.length) + REBOOT_INTERVAL_MS, pick(random, order)),
  ];
  return { generated: withMoreToApply(spec, { later }), schedule: buildSchedule(injections) };
}

/**
 * Applies a file while one node is off. That node returns after the other has lost power, during the probation or after
 * it, and may reboot once more. The node with the newer file returns last, or never.
 */
function olderFile(random: Random): GeneratedClusterAndSchedule {
  const arbiter = pick(random, ['etcd', 'disk'] as const);
  const [newer, older] = shuffled(random, ['alpha', 'beta']) as [string, string];
  const appliedAt = CONFIG_CHANGE_AT_MS + 3500;
  const goneAt = appliedAt + (chance(random, 0.75) ? CONFIRMED_MS : random.between(500, CONFIRMED_MS));
  const endsAt = goneAt + SERVES_ALONE_MS + random.between(0, 3000);
  const injections = [
    faultAt(CONFIG_CHANGE_AT_MS, `power-off ${older}`, goneAt + 500 - CONFIG_CHANGE_AT_MS),
    applyMore(appliedAt, newer),
    faultAt(goneAt, `power-off ${newer}`, FAULT_DURATION_UNTIL_RECOVERY_MS),
    ...(chance(random, 0.3) ? [faultAt(goneAt + SERVES_ALONE_MS, `power-off ${older}`, 500)] : []),
  ];
  const generated = withMoreToApply({ nodes: 2, arbiter, timing: CONFIG_CHANGE_TIMING });
  // The survivors are expected to serve the packages of alpha's file, which they can only if that is the older one.
  return { generated, schedule: buildSchedule(injections, { endsAt, healsAll: newer === 'alpha' }) };
}
