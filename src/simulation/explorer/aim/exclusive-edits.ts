/** Defines a strategy for edits that take an exclusive package off a node. */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { faultAt, type Injection } from '../injection.js';
import { chance, pick, randomDuration } from '../sampling.js';
import {
  buildClusterFromSpec,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
  type StrategyClusterSpec,
} from './fixture.js';

const TIMING = { poll: '1s', heartbeat: '400ms', nodeTimeout: '2s' };
/** The time by which the package is running on alpha. */
const FROM_MS: Ms = 3000;
/** A fault of this length outlasts the lease and the three watchdog timeouts for which the other nodes wait. */
const LONG_MS: Ms = 11_000;
const ADDRESS = '10.77.0.100';

function generateSpec(random: Random, nodes: string[]): StrategyClusterSpec {
  const commands = { start: '/lab/db', stop: '/lab/db', monitor: '/lab/db', every: '2s' };
  const parameters = { device: '/dev/db', directory: '/srv/db', fstype: 'ext4' };
  const disk = { ocf: { agent: 'ocf:heartbeat:Filesystem', parameters, every: '2s', timeout: '1500ms' } };
  const onLeaseLoss = pick(random, ['reboot', 'reboot', 'reboot', 'halt']);
  const resources = [
    ...(chance(random, 0.3) ? [disk] : []),
    { address: ADDRESS, net: 'public' },
    { exec: { ...commands, timeout: pick(random, ['1500ms', '9s', '9s']) } },
  ];
  return {
    nodes: 3,
    timing: TIMING,
    packages: { db: { addresses: [ADDRESS], nodes, exclusive: true, onLeaseLoss, resources } },
    file: onLeaseLoss === 'reboot' ? { watchdog: { timeout: '1s' } } : {},
  };
}

function draw(random: Random): GeneratedClusterAndSchedule {
  // Equal streams give both files the same package, apart from its nodes.
  const clusterWith = (nodes: string[]): GeneratedClusterAndSchedule['generated'] =>
    buildClusterFromSpec('exclusive-edits', generateSpec(random.stream('cluster'), nodes));
  const generated = clusterWith(['alpha', 'beta', 'gamma']);
  const removed = pick(random, ['alpha', 'alpha', 'alpha', 'gamma']);
  const less = clusterWith(generated.nodes.filter((node) => node !== removed)).scenario.cluster;
  const editAt = FROM_MS + 100;
  const injections: Injection[] = [
    { at: editAt, do: 'command', node: pick(random, generated.nodes), command: 'apply less' },
  ];
  if (chance(random, 0.7)) {
    const stop = pick(random, ['program-hang alpha db halt', 'program-fail alpha db halt 2']);
    injections.push(faultAt(FROM_MS, stop, LONG_MS + 1000));
  }
  let at = editAt + randomDuration(random, [5, 2500]);
  if (chance(random, 0.3)) {
    injections.push(faultAt(at, `restart ${removed}`));
    at += randomDuration(random, [5, 1500]);
  }
  if (chance(random, 0.8)) {
    injections.push(faultAt(at, `${pick(random, ['isolate', 'isolate', 'freeze', 'kill'])} ${removed}`, LONG_MS));
  }
  if (chance(random, 0.3)) injections.push({ at: at + LONG_MS, do: 'command', node: 'beta', command: 'apply first' });
  return {
    generated: { ...generated, scenario: { ...generated.scenario, files: { first: {}, less } } },
    schedule: buildSchedule(injections, { endsAt: at + LONG_MS + 1000 }),
  };
}

export const EXCLUSIVE_EDIT_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'exclusive-edits': {
    tries: 'an edit takes an exclusive package off a node whose stop fails, and which then restarts batond or is lost',
    share: 0.01,
    draw,
  },
};
