/** Defines strategies that start and stop programs while the programs, their daemon or their node fail. */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { faultAt, type Injection } from '../injection.js';
import { generatePrograms, generateProgramFault } from '../programs.js';
import { pick, randomDuration } from '../sampling.js';
import type { GeneratedCluster } from '../topology.js';
import {
  FIRST_INJECTION_MS,
  buildClusterFromSpec,
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
} from './fixture.js';

const NODES = ['alpha', 'beta', 'gamma'];
const ADDRESS = '10.77.0.100';
/** A wait that is longer than a move of three programs can take, and longer than the leases from startup last. */
const CALM_MS: Ms = 24_000;

const move = (at: Ms): Injection => ({ at, do: 'command', node: 'awake', command: 'package move web' });
const programs = (random: Random): Record<string, unknown> =>
  generatePrograms(random, 'web', [{ address: ADDRESS, net: 'public' }]);

function buildProgramFixture(name: string, random: Random, more = {}): GeneratedCluster {
  return buildClusterFromSpec(name, {
    nodes: 3,
    packages: { web: { addresses: [ADDRESS], ...programs(random) } },
    ...more,
  });
}

function inAMove(random: Random): GeneratedClusterAndSchedule {
  const generated = buildProgramFixture('programs-in-a-move', random);
  const injections = NODES.map((node) =>
    faultAt(FIRST_INJECTION_MS, generateProgramFault(random, `${node} web`), 5000),
  );
  for (const at of [FIRST_INJECTION_MS + 100, FIRST_INJECTION_MS + 3000]) {
    const how = pick(random, ['kill', 'kill', 'isolate', 'freeze', 'stop', 'power-off', 'keeper-kill']);
    const lastsMs = how === 'keeper-kill' ? null : randomDuration(random, [10, 4000]);
    injections.push(
      move(at),
      faultAt(at + randomDuration(random, [5, 1500]), `${how} ${pick(random, NODES.slice(0, 2))}`, lastsMs),
    );
  }
  return { generated, schedule: buildSchedule(injections) };
}

function calledOff(random: Random): GeneratedClusterAndSchedule {
  const generated = buildProgramFixture('start-called-off', random);
  const injections = [faultAt(FIRST_INJECTION_MS, 'program-slow beta web start 170ms', 3000), move(FIRST_INJECTION_MS)];
  const at = FIRST_INJECTION_MS + randomDuration(random, [60, 500]);
  injections.push(
    faultAt(
      at,
      pick(random, ['stop beta', 'stop beta', 'isolate beta', 'kill beta']),
      randomDuration(random, [10, 3000]),
    ),
  );
  return { generated, schedule: buildSchedule(injections) };
}

function dying(random: Random): GeneratedClusterAndSchedule {
  const generated = buildProgramFixture('programs-die', random);
  const apartMs = randomDuration(random, [100, 1000]);
  const injections = Array.from({ length: 8 }, (_, n) =>
    faultAt(FIRST_INJECTION_MS + n * apartMs, pick(random, ['program-die holder web 1', 'program-die holder web 2'])),
  );
  injections.push(faultAt(FIRST_INJECTION_MS + randomDuration(random, [10, 6000]), 'restart holder'));
  return { generated, schedule: buildSchedule(injections) };
}

function cutOff(random: Random): GeneratedClusterAndSchedule {
  const generated = buildProgramFixture('halt-hangs', random);
  const injections = [
    faultAt(FIRST_INJECTION_MS, 'program-hang alpha web halt', FAULT_DURATION_UNTIL_RECOVERY_MS),
    move(FIRST_INJECTION_MS + randomDuration(random, [1, 400])),
  ];
  injections.push(
    faultAt(
      FIRST_INJECTION_MS + 200,
      `${pick(random, ['isolate', 'freeze'])} alpha`,
      randomDuration(random, [900, 4000]),
    ),
  );
  return { generated, schedule: buildSchedule(injections, { endsAt: FIRST_INJECTION_MS + 5000 }) };
}

function hungMonitor(random: Random): GeneratedClusterAndSchedule {
  const commands = { start: '/lab/program', stop: '/lab/program', monitor: '/lab/program' };
  const monitorTimeout = `${randomDuration(random, [3000, 12_000])}ms`;
  const stalled = { exec: { ...commands, every: '500ms', timeout: '1s', monitorTimeout } };
  const watched = { systemd: { unit: 'app.service', every: '500ms', timeout: '1s', restarts: pick(random, [0, 2]) } };
  const drawnPrograms = programs(random);
  const resources = [stalled, watched, ...(drawnPrograms['resources'] as unknown[])];
  const web = { addresses: [ADDRESS], ...drawnPrograms, resources };
  const generated = buildClusterFromSpec('hung-monitor', { nodes: 3, packages: { web } });
  const dies = FIRST_INJECTION_MS + randomDuration(random, [600, 8000]);
  const injections = [
    faultAt(FIRST_INJECTION_MS, 'program-monitor-hang alpha web 1', 9000),
    faultAt(dies, `program-die alpha web ${pick(random, [2, 2, 3])}`),
    ...pick(random, [[], [move(dies + randomDuration(random, [1, 900]))], [faultAt(dies + 100, 'restart alpha')]]),
  ];
  return { generated, schedule: buildSchedule(injections, { endsAt: FIRST_INJECTION_MS + 9000 }) };
}

function withoutFaults(random: Random): GeneratedClusterAndSchedule {
  const generated = buildProgramFixture('programs-in-peace', random, { timing: 'default' });
  return { generated, schedule: buildSchedule([move(CALM_MS), faultAt(CALM_MS + 1000, 'restart holder')]) };
}

export const PROGRAM_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'programs-in-a-move': {
    tries: 'program commands fail, hang or run slowly during a move, while a daemon, keeper or node also fails',
    isLater: true,
    draw: inAMove,
  },
  'start-called-off': {
    tries: 'a node has to give up a package while its programs are starting',
    isLater: true,
    draw: calledOff,
  },
  'programs-die': { tries: 'programs crash repeatedly on every node', isLater: true, draw: dying },
  'halt-hangs': {
    tries: 'the active node is isolated while a stop command hangs, and later returns',
    isLater: true,
    draw: cutOff,
  },
  'hung-monitor': {
    tries: 'the monitor of one program hangs, and another program of the package dies',
    isLater: true,
    draw: hungMonitor,
  },
  'programs-in-peace': {
    tries: 'packages with programs move and daemons restart, without any other fault',
    isLater: true,
    draw: withoutFaults,
  },
};
