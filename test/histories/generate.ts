/**
 * Generates the history of a seed. A harmful rule usually needs several rare things at once, so each optional setting is
 * about as likely as its absence, and each history takes all its faults from two or three kinds (swarm testing).
 */

import { Random } from '../../drivers/simulator/random.js';
import type { Ms } from '../../src/base/time.js';
import { generatePrograms } from '../../src/simulation/explorer/programs.js';
import { chance, pick, pickWeighted, shuffled } from '../../src/simulation/explorer/sampling.js';
import { hasTrunk, nodesOf, SWITCHES, VM_TIMING, type NicName, type Site } from '../matrix/sites.js';
import { START_MS, type History, type TimedFault } from './history.js';

const LAST_FAULT_MS: Ms = 22_000;

/** A node without a standby interface can escape a fault only by moving the package, so most sites have none. */
const LAYOUTS: readonly (readonly [number, NicName[]])[] = [
  [3, ['eth0']],
  [3, ['eth0', 'hb0']],
  [1, ['eth0', 'eth1']],
  [1, ['eth0', 'eth1', 'hb0']],
  [1, ['eth0', 'wan0']],
];

function generateSiteWithoutBonds(random: Random): Site {
  const quorum = pick(random, [undefined, undefined, undefined, 'arbiter', 'three-nodes'] as const);
  const hasNoDefaultRoute = chance(random, 0.25);
  const ports = [{}, {}, { ports: [80] }, { ports: [80, 443], reachability: { failover: true } }];
  return {
    nics: pickWeighted(random, LAYOUTS),
    ...(quorum && { quorum }),
    ...(chance(random, 0.5) && { suppressesArp: true }),
    ...(chance(random, 0.15) && { hasIpv6: true }),
    ...(chance(random, 0.4) && { hasPackageOnEachNode: true }),
    ...(chance(random, 0.25) && { programs: generatePrograms(random, 'vip', [])['resources'] as unknown[] }),
    ...(hasNoDefaultRoute && { hasNoDefaultRoute }),
    clients: 2,
    virtualIps: pick(random, [1, 2, 2, 3]),
    settings: {
      net: {
        ...(chance(random, hasNoDefaultRoute ? 0.8 : 0.2) && { targets: [] }),
        ...(chance(random, 0.6) && { announceRate: pick(random, [5, 8]) }),
      },
      package: { ...pick(random, ports), ...(chance(random, 0.2) && { failback: 'automatic' }) },
      cluster: chance(random, 0.3) ? { timing: VM_TIMING } : {},
    },
  };
}

function addBonds(random: Random, site: Site, kind: NonNullable<Site['bond']>['kind']): Site {
  const details =
    kind === 'active-backup'
      ? {
          primary: pick(random, ['eth0', 'eth1'] as const),
          ...(chance(random, 0.5) && { prunesSource: true as const }),
        }
      : { hash: integer(random, 0, 15) };
  const net = { ...site.settings?.net, ...(chance(random, 0.7) && { bondPorts: 'steer' }) };
  return {
    ...site,
    nics: site.nics.includes('hb0') ? ['eth0', 'eth1', 'hb0'] : ['eth0', 'eth1'],
    bond: { kind, ...details },
    // The hash of an LACP bond can spare some clients.
    clients: 4,
    settings: { ...site.settings, net },
  };
}

/** A pair without a quorum whose heartbeats pass through LACP bonds has rules of its own, so it gets a share of its own. */
function generateSite(random: Random): Site {
  const site = generateSiteWithoutBonds(random);
  if (chance(random, 0.75)) return site;
  if (chance(random, 0.4)) return addBonds(random, site, pick(random, ['active-backup', 'lacp', 'mlag'] as const));
  delete site.quorum;
  if (chance(random, 0.5)) site.hasPackageOnEachNode = true;
  return addBonds(random, { ...site, nics: ['eth0'] }, 'lacp');
}

/** What a kind of fault may use. `node` and `nic` are a random node and one of its interfaces. */
interface Occasion {
  random: Random;
  site: Site;
  node: string;
  nic: NicName;
  fromMs: Ms;
}

export const integer = (random: Random, from: number, to: number): number => Math.round(random.between(from, to));

function perhapsRepaired({ random, fromMs }: Occasion, text: string, node?: string): TimedFault[] {
  const repair = chance(random, 0.5) && { repairedMs: fromMs + integer(random, 1000, 15_000) };
  return [{ text, ...(node !== undefined && { node }), fromMs, ...repair }];
}

const onNode = (occasion: Occasion, text: string): TimedFault[] => perhapsRepaired(occasion, text, occasion.node);

function flapRhythm(random: Random): { downMs: Ms; upMs: Ms; times: number } {
  return { downMs: pick(random, [300, 700, 1000]), upMs: pick(random, [600, 1000]), times: integer(random, 3, 14) };
}

function flappingLink({ random, node, nic, fromMs }: Occasion): TimedFault[] {
  const { downMs, upMs, times } = flapRhythm(random);
  return [{ text: `flap ${node}.${nic} ${downMs}ms ${upMs}ms ${times}`, node, fromMs }];
}

function flappingSwitch({ random, nic, fromMs }: Occasion): TimedFault[] {
  const { downMs, upMs, times } = flapRhythm(random);
  const text = `${pick(random, ['switch-off', 'switch-off', 'switch-mute'])} ${SWITCHES[nic]}`;
  return Array.from({ length: times }, (_, i) => {
    const atMs = fromMs + i * (downMs + upMs);
    return { text, fromMs: atMs, repairedMs: atMs + downMs };
  });
}

/** All nodes lose their power, and one of them boots long before the others, if they do at all. */
function loneBoot({ random, site, fromMs }: Occasion): TimedFault[] {
  // The network still remembers the node that was active, so the other nodes have the harder start.
  const first = pick(random, chance(random, 0.5) ? nodesOf(site).slice(1) : nodesOf(site));
  const othersBoot = chance(random, 0.3) && { repairedMs: fromMs + 20_000 };
  return nodesOf(site).map((node) => ({
    text: `power-off ${node}`,
    node,
    fromMs,
    ...(node === first ? { repairedMs: fromMs + 2000 } : othersBoot),
  }));
}

function blockedService(random: Random, node: string): string {
  const faults = [`block-port ${node} 80`, `block-port ${node} 443`, `block-service ${node}`, `unbind-service ${node}`];
  return pickWeighted(
    random,
    faults.map((text, i) => [i === 0 ? 3 : 1, text] as const),
  );
}

/** Configuration management makes the same mistake on all nodes, and the administrator then repairs only one of them. */
function sharedMistake({ random, site, fromMs }: Occasion): TimedFault[] {
  const others = ['service-off NODE vip', ...(site.hasIpv6 ? ['disable-ipv6 NODE'] : [])];
  const mistake = chance(random, 0.75) ? blockedService(random, 'NODE') : pick(random, others);
  const repaired = pick(random, nodesOf(site));
  const repairedMs = fromMs + integer(random, 8000, 20_000);
  return nodesOf(site).map((node) => ({
    text: mistake.replace('NODE', node),
    node,
    fromMs,
    ...(node === repaired && { repairedMs }),
  }));
}

function lossyLink(occasion: Occasion): TimedFault[] {
  const { random, node, nic } = occasion;
  return onNode(occasion, `loss ${pick(random, [5, 20, 40])}% ${node}.${nic} ${pick(random, ['both', 'in', 'out'])}`);
}

/** The card still answers small pings. */
function impairedCard(occasion: Occasion): TimedFault[] {
  const { random, node, nic } = occasion;
  const fault = pick(random, ['drop-multicast in', 'drop-multicast out', 'bad-checksums', 'small-frames']);
  return onNode(occasion, `${fault} ${node}.${nic}`);
}

function sharedPart(occasion: Occasion): TimedFault[] {
  const { random, site } = occasion;
  const faults = ['client-off router', 'limit-pings router 2'];
  if (site.quorum === 'arbiter') faults.push('arbiter-off');
  if (hasTrunk(site)) faults.push('trunk left-right');
  return perhapsRepaired(occasion, pick(random, faults));
}

/** A port keeps its carrier and drops data, a switch is cut off, or one that reboots gives a carrier before it forwards. */
function bondFault(occasion: Occasion): TimedFault[] {
  const { random, site, node, fromMs } = occasion;
  if (site.bond?.kind === 'lacp' || chance(random, 0.4)) {
    return onNode(occasion, `drop ${pick(random, ['both', 'in', 'out'])} ${node}.${pick(random, ['eth0', 'eth1'])}`);
  }
  if (site.bond?.kind === 'mlag' || chance(random, 0.5)) return perhapsRepaired(occasion, 'trunk left-right');
  return [
    { text: 'switch-off right', fromMs, repairedMs: fromMs + 2000 },
    { text: 'switch-mute right', fromMs: fromMs + 1000, repairedMs: fromMs + integer(random, 5000, 20_000) },
  ];
}

const FAULT_KINDS: readonly ((occasion: Occasion) => TimedFault[])[] = [
  // Links that work part of the time cause the optional moves, and a lone boot and a shared mistake have rules of their
  // own, so they count twice.
  flappingLink,
  flappingLink,
  lossyLink,
  lossyLink,
  loneBoot,
  loneBoot,
  flappingSwitch,
  sharedPart,
  impairedCard,
  sharedMistake,
  sharedMistake,
  ({ node, fromMs }) => [{ text: `restart ${node}`, node, fromMs }],
  (it) => onNode(it, `${pick(it.random, ['cut', 'cut', 'drop in', 'drop out', 'drop both'])} ${it.node}.${it.nic}`),
  (it) => onNode(it, `power-off ${it.node}`),
  (it) => onNode(it, `service-off ${it.node} vip`),
  (it) => onNode(it, blockedService(it.random, it.node)),
];

/** The simulator refuses a fault that is already active, and a boot ends the other faults of a node's software. */
function conflict(a: TimedFault, b: TimedFault): boolean {
  const isPowerCut = ({ text }: TimedFault): boolean => text.startsWith('power-off');
  const cableOf = ({ text }: TimedFault): string | undefined => /\w+\.\w+/.exec(text)?.[0];
  if (a.text === b.text) return true;
  if (a.node !== b.node) return false;
  if (cableOf(a) !== undefined || cableOf(b) !== undefined) return cableOf(a) === cableOf(b);
  return a.node === undefined || isPowerCut(a) || isPowerCut(b);
}

export function generateHistory(seed: number): History {
  const random = new Random(seed);
  const site = generateSite(random);
  const nodes = nodesOf(site);
  const faults: TimedFault[] = [];
  // A standby node can have a fault for months before anything depends on it.
  const hasFaultyStandby = chance(random, 0.3);
  if (hasFaultyStandby) {
    const node = pick(random, nodes.slice(1));
    faults.push({ text: blockedService(random, node), node, fromMs: START_MS });
  }
  if (site.bond) {
    const fromMs = integer(random, START_MS + 1000, LAST_FAULT_MS);
    faults.push(...bondFault({ random, site, node: pick(random, nodes), nic: 'eth0', fromMs }));
  }
  const kinds = shuffled(random, FAULT_KINDS).slice(0, integer(random, 2, 3));
  // Only a move reveals such a fault, so the active node often gets a reason for an optional one.
  if (hasFaultyStandby && !site.bond && chance(random, 0.6)) {
    const occasion = { random, site, node: nodes[0]!, nic: 'eth0', fromMs: integer(random, 9000, 14_000) } as const;
    faults.push(...pick(random, [flappingLink, flappingLink, lossyLink])(occasion));
  }
  if (site.hasIpv6 && chance(random, 0.7)) {
    const occasion = {
      random,
      site,
      node: pick(random, nodes),
      nic: 'eth0',
      fromMs: integer(random, 7000, LAST_FAULT_MS),
    } as const;
    faults.push(...onNode(occasion, `disable-ipv6 ${occasion.node}`));
  }
  // Many further faults would hide what a bond's own fault does.
  for (let left = site.bond ? integer(random, 0, 3) : integer(random, 2, 5); left > 0; left--) {
    // The package starts on the first node, and its clients arrive on eth0.
    const node = chance(random, 0.3) ? nodes[0]! : pick(random, nodes);
    const nic = chance(random, 0.6) ? 'eth0' : pick(random, site.nics);
    const fromMs = integer(random, START_MS + 1000, LAST_FAULT_MS);
    const added = pick(random, kinds)({ random, site, node, nic, fromMs });
    if (!added.some((fault) => faults.some((earlier) => conflict(fault, earlier)))) faults.push(...added);
  }
  return { seed, site, faults: faults.sort((a, b) => a.fromMs - b.fromMs) };
}
