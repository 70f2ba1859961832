/**
 * Defines strategies in which a node misses one step of a configuration change: the new cluster state, its commit, or
 * the whole change.
 */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { COORDINATOR_PLACEHOLDER } from '../fault-kinds.js';
import { faultAt, type Injection } from '../injection.js';
import { chance, pick, shuffled } from '../sampling.js';
import type { GeneratedCluster } from '../topology.js';
import { CONFIG_CHANGE_AT_MS, CONFIG_PLAN_TO_APPLY_DELAY_MS, CONFIG_CHANGE_TIMING } from './config-changes.js';
import {
  buildClusterFromSpec,
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
  type StrategyClusterSpec,
} from './fixture.js';

export const MISSED_CONFIG_STRATEGIES: Readonly<Record<string, FaultInjectionStrategy>> = {
  'file-missed': {
    tries: 'a node is cut off during a configuration change, and returns with an outdated configuration',
    isLater: true,
    draw: (random) => pick(random, [commitWithoutState, commitWithoutState, lostProposal, returnsAlone])(random),
  },
};

/** The time after which a new configuration has passed its probation period and is no longer rolled back automatically. */
const PROBATION_OVER_MS: Ms = 3500;
/**
 * How long one node is frozen to delay a configuration change. The change proceeds as soon as the last node has checked
 * the new file, so the freeze leaves time to inject a fault first.
 */
const CHECKED_MS: Ms = 50;
const UNSENT_MS: Ms = 10;

/**
 * Builds a cluster with two extra configuration files: `more` adds an address, and `moved` moves an address from the
 * package on `source` to the package on `destination`.
 */
function withMove(ground: StrategyClusterSpec, source: string, destination: string): GeneratedCluster {
  const draw = (web: string[], mail: string[]): GeneratedCluster =>
    buildClusterFromSpec('file-missed', {
      ...ground,
      timing: CONFIG_CHANGE_TIMING,
      packages: {
        ...ground.packages,
        web: { nodes: [source, destination], addresses: ['10.77.0.100', ...web] },
        mail: { nodes: [destination, source], addresses: ['10.77.0.110', ...mail] },
      },
    });
  const generated = draw(['10.77.0.101'], []);
  const more = draw(['10.77.0.101', '10.77.0.102'], []).scenario.cluster;
  const moved = draw([], ['10.77.0.101']).scenario.cluster;
  return { ...generated, scenario: { ...generated.scenario, files: { more, moved } } };
}

function applying(at: Ms, node: string, file: string): Injection[] {
  return [
    { at: at - CONFIG_PLAN_TO_APPLY_DELAY_MS, do: 'command', node, command: `plan ${file}` },
    { at, do: 'command', node, command: `apply ${file}` },
  ];
}

/**
 * Generates a run in which a configuration change moves an address between packages on two nodes. It uses five nodes,
 * so that the other three can commit the change while those two still have their leases. The destination node learns of
 * the commit, but its own messages are dropped.
 */
function commitWithoutState(random: Random): GeneratedClusterAndSchedule {
  const [source, destination, slow] = shuffled(random, ['beta', 'gamma', 'delta', 'epsilon']) as [
    string,
    string,
    string,
  ];
  // With a package of its own, alpha remains the coordinator.
  const packages = { files: { nodes: ['alpha', slow], addresses: ['10.77.0.120'] } };
  const generated = withMove({ nodes: 5, packages }, source, destination);
  const earlier = chance(random, 0.5) ? applying(CONFIG_CHANGE_AT_MS, COORDINATOR_PLACEHOLDER, 'more') : [];
  const at = CONFIG_CHANGE_AT_MS + (earlier.length > 0 ? PROBATION_OVER_MS : 0) + random.between(0, 200);
  const injections = [
    ...earlier,
    ...applying(at, COORDINATOR_PLACEHOLDER, 'moved'),
    faultAt(at - 1, `freeze ${slow}`, CHECKED_MS),
    faultAt(at + UNSENT_MS, `freeze ${source}`, 1500),
    faultAt(at + UNSENT_MS, `drop in ${destination}.eth0`, random.between(300, 500)),
    faultAt(at + UNSENT_MS, `drop out ${destination}.eth0`, random.between(500, 1200)),
  ];
  return { generated, schedule: buildSchedule(injections) };
}

/**
 * Isolates the coordinator after it has proposed a new configuration that no other node has received. The other nodes
 * may then commit the same file as a different revision.
 */
function lostProposal(random: Random): GeneratedClusterAndSchedule {
  const [source, destination] = shuffled(random, ['alpha', 'beta', 'gamma']) as [string, string];
  const generated = withMove({ nodes: 3 }, source, destination);
  const injections = [
    ...applying(CONFIG_CHANGE_AT_MS, COORDINATOR_PLACEHOLDER, 'moved'),
    faultAt(CONFIG_CHANGE_AT_MS - 1, 'freeze gamma', CHECKED_MS),
    faultAt(CONFIG_CHANGE_AT_MS + UNSENT_MS, `drop out ${COORDINATOR_PLACEHOLDER}.eth0`, 3 * CHECKED_MS),
    faultAt(CONFIG_CHANGE_AT_MS + 2 * CHECKED_MS, `isolate ${COORDINATOR_PLACEHOLDER}`, random.between(3500, 5000)),
    ...(chance(random, 0.7) ? applying(CONFIG_CHANGE_AT_MS + 3000, pick(random, generated.nodes), 'moved') : []),
  ];
  return { generated, schedule: buildSchedule(injections, { endsAt: CONFIG_CHANGE_AT_MS + 6000 }) };
}

/**
 * Boots a node while the arbiter has the new cluster state, but the only node with the matching configuration file is
 * off.
 */
function returnsAlone(random: Random): GeneratedClusterAndSchedule {
  const generated = withMove({ nodes: 2, arbiter: pick(random, ['etcd', 'disk'] as const) }, 'alpha', 'beta');
  const at = CONFIG_CHANGE_AT_MS + 3500;
  const goneAt = at + random.between(50, PROBATION_OVER_MS);
  const injections = [
    faultAt(CONFIG_CHANGE_AT_MS, 'power-off beta', goneAt + 500 - CONFIG_CHANGE_AT_MS),
    ...applying(at, 'alpha', 'moved'),
    faultAt(goneAt, 'power-off alpha', FAULT_DURATION_UNTIL_RECOVERY_MS),
  ];
  return { generated, schedule: buildSchedule(injections, { healsAll: false }) };
}
