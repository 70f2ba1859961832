/** Defines the kinds of individual faults that the explorer injects, and the fraction of seeds that include each kind. */

import type { Random } from '../../../drivers/simulator/random.js';
import type { Ms } from '../../base/time.js';
import { generateProgramFault } from './programs.js';
import { chance, pick, shuffled, randomDuration } from './sampling.js';
import type { GeneratedCluster } from './topology.js';

/** Placeholders that are resolved to a node name when the fault is injected. */
export const COORDINATOR_PLACEHOLDER = 'coordinator';
export const PACKAGE_OWNER_PLACEHOLDER = 'holder';
/** The placeholder for an operator command that can run on any node whose daemon is running. */
export const ANY_RUNNING_NODE = 'awake';

interface GeneratedFault {
  fault: string;
  /** The time until the fault is healed. It is null if the fault ends by itself. */
  healAfterMs: Ms | null;
}

export interface FaultKind {
  /** The fraction of eligible seeds that include this kind of fault. */
  share: number;
  draw: (random: Random, generated: GeneratedCluster) => GeneratedFault;
}

type Text = (random: Random, generated: GeneratedCluster) => string;

export const BRIEF_FAULT_MS = [50, 1500] as const;
export const LONG_FAULT_MS = [200, 6000] as const;
const SHARE = 0.2;

function healed(fault: Text, span: readonly [Ms, Ms] = LONG_FAULT_MS, share = SHARE): FaultKind {
  return {
    share,
    draw: (random, generated) => ({ fault: fault(random, generated), healAfterMs: randomDuration(random, span) }),
  };
}

function once(fault: Text, share = SHARE): FaultKind {
  return { share, draw: (random, generated) => ({ fault: fault(random, generated), healAfterMs: null }) };
}

/**
 * Picks a node for a fault. It favors the current coordinator and the owner of the first package, where faults matter
 * most.
 */
export function pickNode(random: Random, { nodes }: GeneratedCluster): string {
  const at = random.unit();
  return at < 0.3 ? COORDINATOR_PLACEHOLDER : at < 0.5 ? PACKAGE_OWNER_PLACEHOLDER : pick(random, nodes);
}

export function pickNic(random: Random, generated: GeneratedCluster): string {
  return pick(random, generated.nics).replace(/^[a-z]+/, pickNode(random, generated));
}

function trunk(random: Random, { scenario }: GeneratedCluster): string {
  return pick(random, scenario.topology.trunks);
}

/** Picks a trunk with a random direction. */
function directed(random: Random, generated: GeneratedCluster): string {
  const ends = trunk(random, generated).split('-');
  return (chance(random, 0.5) ? ends : ends.reverse()).join('-');
}

const GENERAL_FAULTS: Record<string, FaultKind> = {
  'power-off': healed((r, d) => `power-off ${pickNode(r, d)}`, LONG_FAULT_MS, 0.3),
  reset: healed((r, d) => `power-off ${pickNode(r, d)}`, [1, 2]),
  kill: healed((r, d) => `kill ${pickNode(r, d)}`, LONG_FAULT_MS, 0.3),
  restart: once((r, d) => `restart ${pickNode(r, d)}`),
  stop: healed((r, d) => `stop ${pickNode(r, d)}`),
  freeze: healed((r, d) => `freeze ${pickNode(r, d)}`, LONG_FAULT_MS, 0.3),
  stutter: once((r, d) => `freeze-for ${pickNode(r, d)} ${randomDuration(r, BRIEF_FAULT_MS)}ms`, 0.3),
  split: healed((r, d) => `split ${groups(r, d)}`, LONG_FAULT_MS, 0.3),
  isolate: healed((r, d) => `isolate ${pickNode(r, d)}`, LONG_FAULT_MS, 0.3),
  block: healed((r, d) => `block ${pair(r, d)}`, LONG_FAULT_MS, 0.3),
  cut: healed((r, d) => `cut ${pickNic(r, d)}`),
  drop: healed((r, d) => `drop ${pick(r, ['in', 'out', 'both'])} ${pickNic(r, d)}`),
  clog: healed((r, d) => `clog ${pickNic(r, d)}`),
  'small-frames': healed((r, d) => `small-frames ${pickNic(r, d)}`, LONG_FAULT_MS, 0.1),
  'admin-down': healed((r, d) => `admin-down ${pickNic(r, d)}`, LONG_FAULT_MS, 0.1),
  flap: once(
    (r, d) =>
      `flap ${pickNic(r, d)} ${randomDuration(r, [10, 800])}ms ${randomDuration(r, [10, 800])}ms ${pick(r, [2, 4])}`,
    0.1,
  ),
  loss: healed((r) => `loss ${pick(r, [5, 20, 50])}%`),
  'loss-one': healed((r, d) => `loss ${pick(r, [20, 60, 90])}% ${pickNic(r, d)}`),
  delay: healed((r) => `delay ${pick(r, [2, 20, 100, 400])}ms`, LONG_FAULT_MS, 0.12),
  'delay-one': healed((r, d) => `delay ${pick(r, [5, 50, 300, 1500])}ms ${pickNic(r, d)}`, LONG_FAULT_MS, 0.12),
  duplicate: healed((r) => `duplicate ${pick(r, [10, 60])}%`),
  reorder: healed((r) => `reorder ${pick(r, [10, 60])}%`),
  corrupt: healed((r) => `corrupt ${pick(r, [1, 10, 40])}%`, LONG_FAULT_MS, 0.12),
  'switch-off': healed((r, d) => `switch-off ${pick(r, d.switches)}`, BRIEF_FAULT_MS),
  'switch-mute': healed((r, d) => `switch-mute ${pick(r, d.switches)}`, BRIEF_FAULT_MS),
  'disk-full': healed((r, d) => `disk-full ${pickNode(r, d)}`, LONG_FAULT_MS, 0.12),
  'disk-read-only': healed((r, d) => `disk-read-only ${pickNode(r, d)}`, LONG_FAULT_MS, 0.08),
  'disk-slow': healed((r, d) => `disk-slow ${pickNode(r, d)} ${pick(r, [5, 40, 200])}`, LONG_FAULT_MS, 0.15),
  'kernel-slow': healed((r, d) => `kernel-slow ${pickNode(r, d)} ${pick(r, [20, 200, 200])}ms`, LONG_FAULT_MS, 0.15),
  'add-address': healed((r, d) => `add-address ${pickNode(r, d)}.eth0 ${added(r, d)}`, LONG_FAULT_MS, 0.15),
  'remove-address': once((r, d) => `remove-address ${pickNode(r, d)} ${pick(r, d.addresses)}`, 0.15),
  'flush-firewall': once((r, d) => `flush-firewall ${pickNode(r, d)}`, 0.15),
  'close-port': healed((r, d) => `close-port ${pickNode(r, d)}`, LONG_FAULT_MS, 0.1),
  manager: healed((r, d) => `manager ${pickNode(r, d)}.eth0`, [2000, 9000], 0.06),
  claim: healed((r, d) => `claim ${pick(r, ['router', 'printer'])} ${pick(r, d.addresses)}`, BRIEF_FAULT_MS, 0.12),
  'claim-silently': healed(
    (r, d) => `claim-silently ${pick(r, ['router', 'printer'])} ${pick(r, d.addresses)}`,
    LONG_FAULT_MS,
    0.08,
  ),
  replay: once((r, d) => `replay ${pick(r, d.switches)}`, 0.12),
  target: healed(() => 'client-off router', LONG_FAULT_MS, 0.1),
};

const TRUNKED: Record<string, FaultKind> = {
  trunk: healed((r, d) => `trunk ${trunk(r, d)}`, LONG_FAULT_MS, 0.3),
  'drop-trunk': healed((r, d) => `drop-trunk ${directed(r, d)}`),
  'clog-trunk': healed((r, d) => `clog-trunk ${trunk(r, d)}`),
};

const ARBITER: Record<string, FaultKind> = {
  'arbiter-off': healed(() => 'arbiter-off', LONG_FAULT_MS, 0.3),
  'arbiter-freeze': healed(() => 'arbiter-freeze'),
  'arbiter-slow': healed((r) => `arbiter-slow ${pick(r, ['50ms', '400ms', '10s'])}`),
  'arbiter-forget': once(() => 'arbiter-forget', 0.12),
};

/** The faults that apply only to a disk arbiter. */
const DISK: Record<string, FaultKind> = {
  'arbiter-stale': healed(() => 'arbiter-stale'),
  'arbiter-read-only': healed(() => 'arbiter-read-only'),
  'arbiter-full': healed(() => 'arbiter-full', LONG_FAULT_MS, 0.1),
  'arbiter-foreign': healed(() => 'arbiter-foreign', LONG_FAULT_MS, 0.1),
  'arbiter-torn': once((r, d) => `arbiter-torn ${pickNode(r, d)}`, 0.15),
};

const LINE: Record<string, FaultKind> = {
  'serial-cut': healed(() => 'serial-cut', LONG_FAULT_MS, 0.3),
  'serial-unplug': healed((r, d) => `serial-unplug ${pick(r, d.nodes)}`),
  'serial-noise': healed((r) => `serial-noise ${pick(r, [0.1, 1, 20])}%`),
};

const FENCES: Record<string, FaultKind> = {
  'fence-fail': healed((r, d) => `fence-fail ${device(r, d)}`),
  'fence-hang': healed((r, d) => `fence-hang ${device(r, d)}`),
  'fence-slow': healed((r, d) => `fence-slow ${device(r, d)} ${pick(r, [300, 3000])}ms`),
};

const CHECKS: Record<string, FaultKind> = {
  'service-off': healed((r, d) => `service-off ${pickNode(r, d)} ${pick(r, packagesWith('checks', d))}`),
};

const place: Text = (r, d) => `${pickNode(r, d)} ${pick(r, packagesWith('exclusive', d))}`;

const PROGRAMS: Record<string, FaultKind> = {
  'program-trouble': healed((r, d) => generateProgramFault(r, place(r, d)), [2000, 12_000], 0.8),
  'program-die': once((r, d) => `program-die ${place(r, d)} ${pick(r, [1, 1, 2])}`, 0.5),
  'keeper-kill': once((r, d) => `keeper-kill ${pickNode(r, d)}`),
};

/** Returns the packages that have the given key. Every generated package with programs has the key `exclusive`. */
function packagesWith(key: 'checks' | 'exclusive', { scenario }: GeneratedCluster): string[] {
  const packages = scenario.cluster['packages'] as Record<string, object>;
  return Object.keys(packages).filter((name) => key in packages[name]!);
}

export function applicableFaultKinds(generated: GeneratedCluster): Record<string, FaultKind> {
  const { hasArbiter, hasDisk, hasLine, nodes, scenario } = generated;
  const alone = ['split', 'block', 'isolate'];
  const known =
    nodes.length > 1
      ? GENERAL_FAULTS
      : Object.fromEntries(Object.entries(GENERAL_FAULTS).filter(([name]) => !alone.includes(name)));
  return {
    ...known,
    ...(scenario.topology.trunks.length > 0 && TRUNKED),
    ...(hasArbiter && ARBITER),
    ...(hasDisk && DISK),
    ...(hasLine && LINE),
    ...(packagesWith('checks', generated).length > 0 && CHECKS),
    ...(packagesWith('exclusive', generated).length > 0 && PROGRAMS),
    ...(Object.keys(scenario.topology.fences).length > 0 && FENCES),
  };
}

function device(random: Random, { scenario }: GeneratedCluster): string {
  return pick(random, Object.keys(scenario.topology.fences));
}

function added(random: Random, { addresses }: GeneratedCluster): string {
  const address = pick(random, addresses);
  return `${address}/${address.includes(':') ? 128 : 32}`;
}

function pair(random: Random, { nodes, hasArbiter }: GeneratedCluster): string {
  const all = [...nodes, COORDINATOR_PLACEHOLDER, ...(hasArbiter ? ['arbiter'] : [])];
  return shuffled(random, all).slice(0, 2).join(' ');
}

function groups(random: Random, { nodes, hasArbiter }: GeneratedCluster): string {
  const all = shuffled(random, [...nodes, ...(hasArbiter && chance(random, 0.7) ? ['arbiter'] : [])]);
  const at = 1 + Math.floor(random.unit() * (all.length - 1));
  const parts = [all.slice(0, at), all.slice(at)];
  if (parts[1]!.length > 1 && chance(random, 0.2)) parts.push(parts[1]!.splice(0, 1));
  return parts.map((part) => part.join(',')).join('|');
}
