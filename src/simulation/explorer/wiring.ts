/**
 * Generates the wiring of a cluster: the switch that each node's NICs are connected to, and the network that they
 * belong to.
 */

import type { Random } from '../../../drivers/simulator/random.js';
import { chance, pick, pickWeighted } from './sampling.js';

export const ROUTER_ADDRESSES = { four: '10.77.0.254', six: 'fd77::fe' };
export const SECOND_PING_TARGET_ADDRESSES = { four: '10.77.0.253', six: 'fd77::fd' };
export const GUEST_ADDRESSES = { four: '10.77.0.50', six: 'fd77::50' };
export const ETCD_ADDRESSES = { four: '10.77.0.9', six: 'fd77::9' };

const PUBLIC = ['left', 'right', 'top'];
const PRIVATE = ['blue', 'green', 'red'];

/** A network, which is configured the same way on all nodes. */
export interface GeneratedNet {
  net: string;
  primary: string;
  standby: string[];
  kind: 'public' | 'private';
}

export interface GeneratedWiring {
  switches: string[];
  trunks: string[];
  /** Maps each node's NICs to their switches. */
  nics: Record<string, Record<string, string>>;
  nets: GeneratedNet[];
}

export function generateWiring(random: Random, nodes: readonly string[]): GeneratedWiring {
  const cards = pickWeighted(random.stream('cards'), [
    [62, 1],
    [30, 2],
    [8, 3],
  ]);
  const switchRandom = random.stream('switches');
  const many = pickWeighted<number>(switchRandom, cards === 1 ? [[80, 1], [15, 2], [5, 3]] : [[20, 1], [60, 2], [20, 3]]); // prettier-ignore
  const open = PUBLIC.slice(0, many);
  const trunks = [
    ...(many > 1 ? ['left-right'] : []),
    ...(many > 2 ? [pick(switchRandom, ['left-top', 'right-top'])] : []),
  ];
  // Decide whether the nodes' NICs are spread differently over the switches. They always are with one NIC per node,
  // because additional switches would otherwise be unused.
  const isCrossed = cards === 1 || chance(switchRandom, 0.25);
  const privates = generatePrivateNets(random.stream('private'));
  const hasLan = cards > 1 && chance(random.stream('lan'), 0.08);
  const nics: GeneratedWiring['nics'] = {};
  for (const [n, name] of nodes.entries()) {
    const mine: Record<string, string> = {};
    for (let i = 0; i < cards; i++) mine[`eth${i}`] = open[(i + (isCrossed ? n : 0)) % many]!;
    if (hasLan) mine['lan0'] = open[0]!;
    for (const { primary, standby, at } of privates) for (const nic of [primary, ...standby]) mine[nic] = at;
    nics[name] = mine;
  }
  const standby = Array.from({ length: cards - 1 }, (_, i) => `eth${i + 1}`);
  const nets: GeneratedNet[] = [
    { net: 'public', primary: 'eth0', standby, kind: 'public' },
    // The last standby NIC serves both networks, because they share one bridged segment.
    ...(hasLan ? [{ net: 'lan', primary: 'lan0', standby: standby.slice(-1), kind: 'public' } as const] : []),
    ...privates.map(({ net, primary, standby: spare }) => ({ net, primary, standby: spare, kind: 'private' }) as const),
  ];
  return { switches: [...open, ...privates.map(({ at }) => at)], trunks, nics, nets };
}

function generatePrivateNets(random: Random) {
  const count = pickWeighted(random, [
    [30, 0],
    [40, 1],
    [22, 2],
    [8, 3],
  ]);
  return PRIVATE.slice(0, count).map((at, i) => ({
    at,
    net: `private${i}`,
    primary: `hb${i}`,
    standby: chance(random, 0.08) ? [`hs${i}`] : [],
  }));
}
