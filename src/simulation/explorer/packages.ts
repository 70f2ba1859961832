/** Generates random packages with their eligible nodes, addresses, health checks and programs. */

import type { Random } from '../../../drivers/simulator/random.js';
import { generatePrograms } from './programs.js';
import { chance, pick, shuffled, randomDuration, pickWeighted } from './sampling.js';
import type { GeneratedNet } from './wiring.js';

export type AddressFamilies = readonly ('four' | 'six')[];

const NAMES = ['web', 'mail', 'files', 'shop', 'wiki', 'chat', 'news', 'maps', 'logs', 'jobs', 'auth', 'time', 'dns', 'git', 'ldap', 'print']; // prettier-ignore

interface GeneratedPackage {
  nodes: string[];
  failover?: string;
  dependsOn?: string[];
}

export function generatePackages(
  random: Random,
  nodes: readonly string[],
  nets: readonly GeneratedNet[],
  families: AddressFamilies,
): { packages: Record<string, unknown>; addresses: string[] } {
  const packages: Record<string, unknown> = {};
  const addresses: string[] = [];
  const count = pickWeighted(random.stream('count'), [
    [44, 1],
    [28, 2],
    [16, 3],
    [6, 4],
    [4, 8],
    [2, nodes.length < 4 ? 16 : 5],
  ]);
  // Many packages are costly to simulate, so they are rare and run only on a few nodes.
  const many = random.stream('many');
  const length = nodes.length < 4 && chance(many, 0.04) ? pick(many, [20, 30, 40, 60]) : count;
  const names = Array.from({ length }, (_, i) => NAMES[i] ?? `app${i}`);
  const hasLan = nets.some(({ net }) => net === 'lan');
  for (const [i, name] of names.entries()) {
    const packageRandom = random.stream(name);
    const onLan = hasLan && chance(packageRandom.stream('net'), 0.4);
    const mine = generateAddresses(packageRandom.stream('addresses'), i, onLan, families);
    addresses.push(...mine);
    const mac = chance(packageRandom.stream('mac'), 0.12) ? { mac: `02:00:5e:00:01:${(i + 16).toString(16)}` } : {};
    const failover = generateFailover(packageRandom.stream('failover'));
    const eligible = shuffled(packageRandom, nodes).slice(
      0,
      Math.max(2, Math.ceil(packageRandom.unit() * nodes.length)),
    );
    const resources = mine.map((address) => ({ address, net: onLan ? 'lan' : 'public', ...mac }));
    packages[name] = {
      nodes: eligible,
      failback: chance(packageRandom, 0.2) ? 'automatic' : 'manual',
      ...failover,
      ...generateConstraint(packageRandom.stream('bond'), packages, nodes.length > 1, failover['failover']),
      ...(chance(packageRandom.stream('checks'), 0.1) && { checks: generateMarkedChecks(packageRandom) }),
      resources,
      ...(chance(packageRandom.stream('programs'), 0.15) &&
        withDefaultMovesWindow(generatePrograms(packageRandom.stream('which programs'), name, resources))),
    };
  }
  return { packages, addresses };
}

/**
 * Returns a package's settings without `movesWindow`, so that the default applies to how long a failed node is avoided
 * and how long repeated failovers are delayed.
 */
export function withDefaultMovesWindow({ movesWindow: _, ...keys }: Record<string, unknown>): Record<string, unknown> {
  return keys;
}

/**
 * Generates health checks. The first is often a required check (a node must pass it to serve) or a leader check (it
 * passes only on a service's own leader). A second check is always optional.
 */
function generateMarkedChecks(random: Random): object[] {
  const [first, ...others] = generateChecks(random.stream('which checks'));
  const mark = pick(random.stream('required'), [{}, { required: true }, { leader: true }]);
  return [{ ...first, ...mark }, ...others];
}

/** Generates health checks with short intervals, because the cluster must recover soon after the last fault. */
export function generateChecks(random: Random): object[] {
  const check = (port: number): object => ({
    tcp: port,
    every: `${randomDuration(random, [100, 1000])}ms`,
    timeout: '100ms',
    fall: pick(random, [1, 2, 3]),
    rise: pick(random, [1, 2]),
  });
  return chance(random, 0.3) ? [check(80), check(443)] : [check(80)];
}

function generateAddresses(random: Random, i: number, onLan: boolean, families: AddressFamilies): string[] {
  const subnet = onLan ? 88 : 77;
  const host = 100 + 8 * (i % NAMES.length) + 2 * Math.floor(i / NAMES.length);
  const four = [`10.${subnet}.0.${host}`, `10.${subnet}.0.${host + 1}`];
  const six = [`fd${subnet}::${host}`, `fd${subnet}::${host + 1}`];
  if (families.length === 2) return pick(random, [four.slice(0, 1), four, six.slice(0, 1), [four[0]!, six[0]!]]);
  const own = families[0] === 'four' ? four : six;
  return chance(random, 0.5) ? own.slice(0, 1) : own;
}

function generateFailover(random: Random): Record<string, unknown> {
  const failover = pickWeighted(random, [
    [84, undefined],
    [10, 'min-package-node'],
    [4, 'manual'],
    [2, 'never'],
  ]);
  return { ...(failover && { failover }), ...(chance(random, 0.2) && { priority: Math.floor(random.unit() * 5) }) };
}

/**
 * Generates a dependency on, or an exclusion of, an earlier package, if there is more than one node. A dependent
 * package gets the same eligible nodes as the other. Combinations that would need an operator are avoided: a dependent
 * or mutually exclusive package that never fails over, and a mutually exclusive pair where one moves only manually and
 * the older one depends on a third.
 */
function generateConstraint(
  random: Random,
  packages: Readonly<Record<string, unknown>>,
  isApart: boolean,
  failover: unknown,
): Record<string, unknown> {
  const names = Object.keys(packages);
  if (names.length === 0 || !isApart || !chance(random, 0.15)) return {};
  const other = pick(random, names);
  const { nodes, failover: others, dependsOn } = packages[other] as GeneratedPackage;
  const isManual = failover === 'manual' || others === 'manual';
  const isStuck = failover === 'never' || others === 'never' || (isManual && dependsOn !== undefined);
  if (chance(random, 0.5)) return isStuck ? {} : { excludes: [other] };
  return { dependsOn: [other], nodes, ...(failover === 'never' && { failover: 'manual' }) };
}
