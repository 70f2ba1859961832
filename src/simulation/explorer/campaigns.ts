/**
 * Generates campaigns: related injections that affect several nodes in turn, such as maintenance by an operator, a
 * power cut or a series of rack failures.
 */

import type { Random } from '../../../drivers/simulator/random.js';
import type { Ms } from '../../base/time.js';
import type { OperatorRequest } from '../../core/request.js';
import { generateLeaderChanges, generateSingleCheckFailures } from './check-faults.js';
import { LONG_FAULT_MS, pickNode } from './fault-kinds.js';
import type { Injection } from './injection.js';
import { chance, pick, shuffled, randomDuration } from './sampling.js';
import type { GeneratedCluster } from './topology.js';

interface Campaign {
  /** The fraction of all random runs (seeds) that include this campaign, which is a series of related faults. */
  share: number;
  draw: (random: Random, generated: GeneratedCluster, at: Ms) => Injection[];
}

function faultAt(at: Ms, fault: string, healAfterMs: Ms | null = null): Injection {
  return { at, do: 'inflict', fault, healAfterMs };
}

/** Cuts the power of all nodes at once, and restores it at the same time or nearly so. */
function blackout(random: Random, { nodes }: GeneratedCluster, at: Ms): Injection[] {
  const healAfterMs = randomDuration(random, LONG_FAULT_MS);
  const apart = pick(random, [0, 0, 400]);
  return nodes.map((name, n) => faultAt(at, `power-off ${name}`, healAfterMs + n * apart));
}

/** Stops several links one by one and restores them in a different order (FoundationDB's swizzle). */
function swizzle(random: Random, { nics }: GeneratedCluster, at: Ms): Injection[] {
  const verb = pick(random, ['cut', 'drop both', 'drop in', 'drop out', 'clog']);
  const chosen = shuffled(random, nics).slice(0, 2 + Math.floor(random.unit() * (nics.length - 1)));
  const apart = randomDuration(random, [5, 600]);
  const stoppedFor = randomDuration(random, [50, 3000]);
  const back = shuffled(random, chosen);
  const end = at + chosen.length * apart + stoppedFor;
  return chosen.map((nic, n) => {
    const stop = Math.round(at + n * apart);
    return faultAt(stop, `${verb} ${nic}`, Math.round(end + back.indexOf(nic) * apart) - stop);
  });
}

/** Disconnects one node from all its networks at once. It can still reach the shared storage. */
function loseAllNetworks(random: Random, generated: GeneratedCluster, at: Ms): Injection[] {
  const node = pickNode(random, generated);
  const verb = pick(random, ['cut', 'cut', 'drop both', 'admin-down']);
  const healAfterMs = randomDuration(random, [300, 15_000]);
  const own = generated.nics.filter((nic) => nic.startsWith(`${generated.nodes[0]!}.`));
  return own.map((nic) => faultAt(at, `${verb} ${nic.replace(/^[a-z]+/, node)}`, healAfterMs));
}

/**
 * Reboots a node with an empty state directory or a corrupt state file. Whether the cluster can survive that loss
 * without an operator is checked when the fault is injected.
 */
function loseDisk(random: Random, generated: GeneratedCluster, at: Ms): Injection[] {
  const name = pick(random, generated.nodes);
  const how = pick(random, ['disk-lost', 'disk-lost', 'disk-torn']);
  return [faultAt(at, `${how} ${name}`), faultAt(at, `power-off ${name}`, randomDuration(random, LONG_FAULT_MS))];
}

function rollingRestart(random: Random, { nodes }: GeneratedCluster, at: Ms): Injection[] {
  const apart = randomDuration(random, [100, 4000]);
  const how = pick(random, ['restart', 'restart', 'stop', 'power-off', 'kill']);
  return shuffled(random, nodes).map((name, n) =>
    faultAt(at + n * apart, `${how} ${name}`, how === 'restart' ? null : randomDuration(random, [1, 1500])),
  );
}

/** Switches some or all nodes to another configuration file, one after the other. */
function newFile(random: Random, { nodes, scenario }: GeneratedCluster, at: Ms): Injection[] {
  if (Object.keys(scenario.later).length === 0) return [];
  const apart = randomDuration(random, [50, 3000]);
  const some = shuffled(random, nodes).slice(0, 1 + Math.floor(random.unit() * nodes.length));
  return some.flatMap((name, n) => [
    faultAt(at + n * apart, `new-file ${name}`),
    faultAt(at + n * apart + 1, `restart ${name}`),
  ]);
}

/** Rotates the cluster key. If the rotation is left unfinished here, the operator completes it in the recovery phase. */
function keyRotation(random: Random, { nodes }: GeneratedCluster, at: Ms): Injection[] {
  const [first, ...others] = nodes;
  const apart = randomDuration(random, [100, 1500]);
  const copied = (from: Ms): Injection[] =>
    others.map((name, n) => faultAt(from + n * apart, `copy-key ${first} ${name}`));
  const key = (when: Ms, command: string): Injection => ({ at: when, do: 'command', node: first!, command });
  const middle = at + (others.length + 1) * apart + 1500;
  const all = [
    key(at, 'keygen --rotate'),
    ...copied(at + 100),
    key(middle, 'keygen --rotate --finish'),
    ...copied(middle + 100),
  ];
  return chance(random, 0.3) ? all.slice(0, 2) : all;
}

function nodeRemoval(random: Random, { nodes }: GeneratedCluster, at: Ms): Injection[] {
  if (nodes.length < 2) return [];
  const [gone, other] = shuffled(random, nodes) as [string, string];
  const asks = [2500, 4000].map((later): Injection => ({
    at: at + later,
    do: 'ask',
    node: other,
    request: { ask: 'node-remove', node: gone },
  }));
  return [faultAt(at, `power-off ${gone}`, randomDuration(random, [3000, 9000])), ...asks];
}

type Request = (random: Random, generated: GeneratedCluster) => OperatorRequest;

/** Creates a campaign (a series of related injections) that sends an operator request a number of times, at intervals. */
function repeatedRequest(request: Request, share: number, times: readonly number[] = [1, 2, 4]): Campaign {
  return {
    share,
    draw: (random, generated, at) =>
      Array.from({ length: pick(random, times) }, (_, n): Injection => {
        const asks = pick(random, generated.nodes);
        return {
          at: at + n * randomDuration(random, [50, 3000]),
          do: 'ask',
          node: asks,
          request: request(random, generated),
        };
      }),
  };
}

function pickInterfaceName(random: Random, { scenario }: GeneratedCluster): string {
  return pick(random, Object.keys(Object.values(scenario.topology.nodes)[0]!));
}

export const MULTI_NODE_FAULT_SEQUENCES: Readonly<Record<string, Campaign>> = {
  blackout: { share: 0.12, draw: blackout },
  swizzle: { share: 0.15, draw: swizzle },
  blind: { share: 0.1, draw: loseAllNetworks },
  loss: { share: 0.12, draw: loseDisk },
  'second loss': { share: 0.05, draw: loseDisk },
  rolling: { share: 0.12, draw: rollingRestart },
  'new-file': { share: 0.4, draw: newFile },
  rotation: { share: 0.08, draw: keyRotation },
  leaders: { share: 0.9, draw: generateLeaderChanges },
  'one check': { share: 0.5, draw: generateSingleCheckFailures },
  removal: { share: 0.05, draw: nodeRemoval },
  move: repeatedRequest(
    (r, d) => ({ ask: 'package-move', package: pick(r, d.packages), to: pick(r, d.nodes) }),
    0.35,
    [2, 5, 9],
  ),
  takeover: repeatedRequest((r, d) => ({ ask: 'takeover', node: pick(r, d.nodes) }), 0.12),
  surrender: repeatedRequest(() => ({ ask: 'surrender' }), 0.12),
  halt: repeatedRequest((r, d) => ({ ask: 'package-halt', package: pick(r, d.packages) }), 0.08),
  disable: repeatedRequest((r, d) => ({ ask: 'package-disable', package: pick(r, d.packages) }), 0.05),
  'reset-failed': repeatedRequest((r, d) => ({ ask: 'package-reset-failed', package: pick(r, d.packages) }), 0.08),
  'node-halt': repeatedRequest((r, d) => ({ ask: 'node-halt', node: pick(r, d.nodes) }), 0.06),
  'cluster-halt': repeatedRequest(() => ({ ask: 'cluster-halt' }), 0.03, [1]),
  switch: repeatedRequest(() => ({ ask: 'link-switch', net: 'public' }), 0.1),
  lock: repeatedRequest(
    (r, d) => ({ ask: 'link-lock', nic: pickInterfaceName(r, d), owner: 'explorer', reason: '' }),
    0.05,
    [1],
  ),
  'slow disk': {
    share: 0.08,
    draw: (random, generated, at) => [
      { at, do: 'slow-disk', node: pick(random, generated.nodes), times: pick(random, [5, 40]) },
    ],
  },
};
