/**
 * Generates a random configuration file for the explorer. The parser decides what is valid, and a rejected file is
 * generated again.
 */

import type { Random } from '../../../drivers/simulator/random.js';
import { generatePackages, type AddressFamilies } from './packages.js';
import { chance, pick, pickWeighted } from './sampling.js';
import {
  ETCD_ADDRESSES,
  ROUTER_ADDRESSES,
  SECOND_PING_TARGET_ADDRESSES,
  type GeneratedNet,
  type GeneratedWiring,
} from './wiring.js';

/** A serial line that is fast enough for every generated timing. */
const SERIAL_LINE = { device: '/dev/ttyS0', baud: 230_400 };
/**
 * The `flapMax` setting (the limit on failbacks to a primary NIC). It is so high that no alarm about a flapping
 * interface remains at the end of a run.
 */
const FLAP_MAX = 1000;

export interface GeneratedConfig {
  /** The configuration without `cluster` and `key`. */
  file: Record<string, unknown>;
  /** The top-level keys that a later configuration file replaces. */
  later: Record<string, unknown>;
  /** The fence devices to add to the topology. */
  fences: Record<string, unknown>;
  arbiter: 'etcd' | 'disk' | null;
  hasLine: boolean;
  addresses: string[];
}

type Written = Record<string, unknown>;

export function generateConfig(random: Random, nodes: readonly string[], wiring: GeneratedWiring): GeneratedConfig {
  const families = pick<AddressFamilies>(random.stream('families'), [
    ['four'],
    ['four', 'six'],
    ['four', 'six'],
    ['six'],
  ]);
  const quorum = generateQuorum(random.stream('quorum'), nodes.length, families);
  const hasLine = nodes.length === 2 && chance(random.stream('serial line'), 0.35);
  const { packages, addresses } = generatePackages(random.stream('packages'), nodes, wiring.nets, families);
  const fencing = generateFencing(random.stream('fencing'), wiring, nodes.length > 1);
  const fence = pickWeighted(random.stream('gate'), [
    [92, 'gate'],
    [4, 'lifetime'],
    [4, 'none'],
  ]);
  const nets = generateNets(random.stream('nets'), wiring.nets, families);
  const timing = fence === 'lifetime' ? LIFETIME : generateTiming(random.stream('timing'), nodes.length);
  const file: Written = {
    timing,
    nets,
    nodes: Object.fromEntries(nodes.map((name, n) => [name, nodeEntry(n + 1, wiring.nets, families, hasLine)])),
    ...(quorum !== null && { quorum: quorum.written }),
    ...(quorum?.written === 'none' && drawTargetLoss(random)),
    ...(fence !== 'gate' && { fence }),
    ...fencing.written,
    packages,
  };
  return {
    file,
    later: generateLaterConfig(random.stream('later'), nets, nodes.length),
    fences: fencing.devices,
    arbiter: quorum?.arbiter ?? null,
    hasLine,
    addresses,
  };
}

/** A heuristics fence agent. It fences no node itself and only decides whether the next agent may. */
export const HEURISTICS_FENCE_AGENT = {
  agent: 'fence_heuristics_ping',
  parameters: { ping_targets: ROUTER_ADDRESSES.four },
};

const LIFETIME = { poll: '600ms', margin: '1100ms', nodeTimeout: '3s' };

/**
 * Generates the timing settings. Most use slow polling, because polling dominates the simulation time and matters least
 * here.
 */
function generateTiming(random: Random, nodes: number): unknown {
  const slow = { poll: '600ms' };
  if (nodes > 5) return slow;
  return pickWeighted<unknown>(random, [
    [16, 'default'],
    [40, slow],
    [24, { ...slow, heartbeat: '100ms', nodeTimeout: '600ms', margin: '30ms' }],
    [14, nodes < 4 ? { ...slow, heartbeat: '50ms', nodeTimeout: '300ms', margin: '20ms' } : slow],
    [4, 'calm'],
    [2, nodes < 3 ? 'fast' : 'default'],
  ]);
}

function generateNets(random: Random, nets: readonly GeneratedNet[], families: AddressFamilies): Written {
  const failureDetection = chance(random, 0.15) ? { failureDetection: 'inout' } : {};
  const shared = nets.some(({ net }) => net === 'lan');
  const mayFollow = !shared && nets[0]!.standby.length > 0;
  const follows = mayFollow && chance(random.stream('follow'), 0.2);
  const targets = generateTargets(random.stream('targets'), families);
  return Object.fromEntries(
    nets.map(({ net, kind }) => [
      net,
      {
        ...(net !== 'lan' && { heartbeat: kind }),
        ...(net === 'public' && targets.length > 0 && { targets }),
        ...(net === 'public' && follows && { mac: 'follow' }),
        ...(net === 'public' && chance(random.stream('back'), 0.1) && { autoSwitchBack: false }),
        ...(kind === 'public' && failureDetection),
        upDelay: '500ms',
        flapMax: FLAP_MAX,
      },
    ]),
  );
}

function generateTargets(random: Random, families: AddressFamilies): string[] {
  if (chance(random, 0.5)) return [];
  const family = pick(random, families);
  return chance(random, 0.3)
    ? [ROUTER_ADDRESSES[family], SECOND_PING_TARGET_ADDRESSES[family]]
    : [ROUTER_ADDRESSES[family]];
}

function nodeEntry(n: number, nets: readonly GeneratedNet[], families: AddressFamilies, hasLine: boolean): Written {
  const entry: Written = {};
  for (const [i, { net, primary, standby, kind }] of nets.entries()) {
    const four =
      net === 'public' ? `10.77.0.${n}/24` : kind === 'public' ? `10.88.0.${n}/24` : `10.${90 + i}.0.${n}/24`;
    const six = net === 'public' ? `fd77::${n}/64` : kind === 'public' ? `fd88::${n}/64` : `fd9${i}::${n}/64`;
    const both = { four, six };
    entry[net] = { primary, ...(standby.length > 0 && { standby }), address: families.map((family) => both[family]) };
  }
  return { ...entry, ...(hasLine && { serial: SERIAL_LINE }) };
}

function generateQuorum(
  random: Random,
  nodes: number,
  families: AddressFamilies,
): { written: unknown; arbiter: 'etcd' | 'disk' | null } | null {
  if (nodes === 2 && chance(random.stream('none'), 0.15)) return { written: 'none', arbiter: null };
  const hasArbiter = nodes === 2 || chance(random, nodes === 4 ? 0.6 : nodes === 1 ? 0 : 0.1);
  if (!hasArbiter) return null;
  const isDisk = chance(random.stream('kind'), 0.35);
  const at = families.includes('four') ? ETCD_ADDRESSES.four : `[${ETCD_ADDRESSES.six}]`;
  const disk = chance(random.stream('disks'), 0.3) ? ['/dev/shared0', '/dev/shared1'] : '/dev/shared';
  return {
    arbiter: isDisk ? 'disk' : 'etcd',
    written: {
      arbiter: isDisk ? { disk } : { etcd: { endpoints: [`http://${at}:2379`] } },
      onArbiterLoss: pick(random, ['keep', 'surrender']),
      startWait: pick(random, ['1s', '10s']),
    },
  };
}

/**
 * Generates a fence device for all nodes. It cuts either a node's power, or only its public switch ports so that its
 * heartbeats still arrive.
 */
function generateFencing(
  random: Random,
  { nets, switches }: GeneratedWiring,
  isUseful: boolean,
): { written: Written; devices: Written } {
  if (!isUseful || !chance(random, 0.12)) return { written: {}, devices: {} };
  const open = switches.filter((name) => ['left', 'right', 'top'].includes(name));
  const hasPrivate = nets.some(({ kind }) => kind === 'private');
  const shuts = hasPrivate && chance(random, 0.5) ? 'ports' : 'power';
  const takes = pick(random, ['50ms', '50ms', '800ms', '4s']);
  const hasHeuristics = chance(random.stream('looks first'), 0.3);
  return {
    written: {
      fenceAgents: [
        ...(hasHeuristics ? [HEURISTICS_FENCE_AGENT] : []),
        {
          command: ['/lab/pdu'],
          timeout: pick(random, ['2s', '6s']),
          ...(shuts === 'power' && chance(random, 0.5) && { action: 'reboot' }),
        },
      ],
    },
    devices: { pdu: { shuts, takes, ...(shuts === 'ports' && { switches: open }) } },
  };
}

/** Generates a later configuration that differs only slightly, but enough to have a different digest. */
function generateLaterConfig(random: Random, nets: Written, nodes: number): Written {
  if (!chance(random, 0.25)) return {};
  const later = Object.fromEntries(
    Object.entries(nets).map(([name, net]) => [name, { ...(net as Written), announceEvery: '20s' }]),
  );
  return { nets: later, ...(chance(random, 0.4) && { timing: generateTiming(random.stream('timing'), nodes) }) };
}

/** Gives half of the pairs without a quorum the setting that `baton init` writes. */
export function drawTargetLoss(random: Random): Written {
  return chance(random.stream('target loss'), 0.5) ? { onTargetLoss: 'keep' } : {};
}
