/**
 * Defines strategies for a database on a shared disk, often next to a web server, with each kind of fencing and with
 * none.
 */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { faultAt, type Injection } from '../injection.js';
import { generateChecks } from '../packages.js';
import { generatePrograms, generateProgramFault } from '../programs.js';
import { chance, pick, randomDuration, pickWeighted } from '../sampling.js';
import type { GeneratedCluster } from '../topology.js';
import {
  buildClusterFromSpec,
  NO_PROCESS_PAUSES,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
} from './fixture.js';

/** A timing with few frames per second, because only the order of events matters here. */
const TIMING = { poll: '1s', heartbeat: '400ms', nodeTimeout: '2s' };
/** The time by which the packages are running. */
const FROM_MS: Ms = 3000;

/** The combinations of fence agents, each listing in order what its agents cut off. */
const FENCES = [
  [],
  [],
  ['power'],
  ['power'],
  ['storage'],
  ['ports'],
  ['ports', 'power'],
  ['power', 'storage'],
] as const;

interface Guard {
  cuts: readonly string[];
  onLeaseLoss: string;
  /** The timeout for mounting and unmounting. */
  timeout: string;
}

function generateDatabase(
  random: Random,
  { onLeaseLoss, timeout }: Guard,
): { addresses: string[] } & Record<string, unknown> {
  const parameters = { device: '/dev/db', directory: '/srv/db', fstype: 'ext4' };
  const disk = { ocf: { agent: 'ocf:heartbeat:Filesystem', parameters, every: '2s', timeout } };
  const { resources, ...keys } = generatePrograms(random, 'db', [{ address: '10.77.0.100', net: 'public' }]);
  return {
    addresses: ['10.77.0.100'],
    ...keys,
    exclusive: true,
    onLeaseLoss,
    forceHalt: chance(random, 0.2),
    resources: [disk, ...(resources as unknown[])],
  };
}

function generateStorageCluster(random: Random, guard: Guard): GeneratedCluster {
  const { cuts, onLeaseLoss } = guard;
  const web = {
    addresses: ['10.77.0.110'],
    ...generatePrograms(random, 'web', [{ address: '10.77.0.110', net: 'public' }]),
    ...(chance(random, 0.5) && { checks: generateChecks(random) }),
  };
  const fenceAgents = cuts.map((what) => ({
    command: [`/lab/${what}`],
    cuts: what,
    timeout: '2s',
    ...(what === 'power' && { action: 'reboot' }),
  }));
  // Generate the fence devices. A node whose public switch ports are fenced still sends heartbeats over the private
  // network, so it can be unfenced again.
  const fences = cuts.map(
    (shuts) => [shuts, { shuts, takes: `${randomDuration(random, [20, 1000])}ms`, switches: ['left'] }] as const,
  );
  return buildClusterFromSpec('storage', {
    ...(chance(random, 0.5) ? { nodes: 3 } : { nodes: 2, arbiter: 'disk' }),
    privates: cuts.includes('ports') ? 1 : 0,
    timing: TIMING,
    packages: { db: generateDatabase(random, guard), ...(chance(random, 0.5) && { web }) },
    topology: { fences: Object.fromEntries(fences) },
    file: { fenceAgents, ...(onLeaseLoss === 'reboot' && { watchdog: { timeout: '1s' } }) },
  });
}

function generateInjections(random: Random, { nodes, packages, scenario }: GeneratedCluster, at: Ms): Injection[] {
  const node = pick(random, ['alpha', 'alpha', ...nodes]);
  const name = pick(random, packages);
  const forMs = chance(random, 0.5) ? randomDuration(random, [10, 3000]) : randomDuration(random, [3000, 9000]);
  const devices = Object.keys(scenario.topology.fences);
  const move: Injection = { at, do: 'command', node: 'awake', command: `package move ${name}` };
  const soon = at + randomDuration(random, [5, 1500]);
  const loss = `${pick(random, ['isolate', 'isolate', 'kill', 'freeze', 'stop', 'power-off'])} ${node}`;
  const away = (fault: string): Injection => faultAt(soon, fault, forMs);
  return pickWeighted<Injection[]>(random, [
    [4, [away(loss)]],
    [4, [move, away(loss)]],
    [3, [faultAt(at, generateProgramFault(random, `${node} ${name}`), 6000), move]],
    [
      3,
      [faultAt(at, pick(random, [`program-hang ${node} db halt`, `program-fail ${node} db halt 2`]), 7000), away(loss)],
    ],
    [
      2,
      [
        faultAt(at, `program-slow beta db start ${randomDuration(random, [200, 9000])}ms`, 2000),
        move,
        away(loss.replace(node, 'beta')),
      ],
    ],
    // Use this fault only with a single package. It loses the records of the keeper (the process supervisor), which
    // would leave the systemd units of other packages running unsupervised.
    [
      packages.length === 1 ? 2 : 0,
      [
        faultAt(at, `keeper-forget ${node}`),
        faultAt(at, `program-slow ${node} db monitor ${forMs}ms`, 1000),
        move,
        faultAt(at + 1, `restart ${node}`),
      ],
    ],
    [1, [move, faultAt(soon, `${pick(random, ['keeper-kill', 'restart'])} ${node}`)]],
    [1, [faultAt(at, `program-die ${node} ${name} ${pick(random, [1, 2])}`)]],
    [packages.length - 1, [away(`service-off ${node} web`)]],
    [devices.length, [faultAt(at, `fence-${pick(random, ['fail', 'hang'])} ${devices[0]}`, 5000), away(loss)]],
  ]);
}

function draw(random: Random): GeneratedClusterAndSchedule {
  const generated = generateStorageCluster(random.stream('cluster'), {
    cuts: pick(random, FENCES),
    onLeaseLoss: pick(random, ['halt', 'halt', 'kill', 'reboot']),
    timeout: pick(random, ['300ms', '1500ms', '1500ms', '12s']),
  });
  const injections: Injection[] = [];
  for (let n = pick(random, [1, 2, 2, 3]), at = FROM_MS; n > 0; n--, at += randomDuration(random, [50, 4000])) {
    injections.push(...generateInjections(random, generated, at));
  }
  const endsAt = Math.max(
    ...injections.map((injection) => injection.at + (('healAfterMs' in injection && injection.healAfterMs) || 500)),
  );
  const pauses = {
    effect: chance(random, 0.2) ? { chance: 0.003, maxMs: 4000 } : NO_PROCESS_PAUSES,
    gate: NO_PROCESS_PAUSES,
  };
  return { generated, schedule: buildSchedule(injections, { endsAt, pauses }) };
}

function lateMount(random: Random): GeneratedClusterAndSchedule {
  const generated = generateStorageCluster(random.stream('cluster'), {
    cuts: [],
    onLeaseLoss: 'reboot',
    timeout: '12s',
  });
  const injections: Injection[] = [
    faultAt(FROM_MS, `program-slow beta db start ${randomDuration(random, [3000, 11_000])}ms`, 1000),
    { at: FROM_MS, do: 'command', node: 'awake', command: 'package move db --to beta' },
    faultAt(FROM_MS + 1000, `${pick(random, ['isolate', 'isolate', 'freeze'])} beta`, 11_000),
    ...(chance(random, 0.5) ? [faultAt(FROM_MS + randomDuration(random, [800, 5000]), 'kill beta', 10)] : []),
  ];
  return { generated, schedule: buildSchedule(injections, { endsAt: FROM_MS + 12_000 }) };
}

function heldMount(random: Random): GeneratedClusterAndSchedule {
  const generated = generateStorageCluster(random.stream('cluster'), {
    cuts: pick(random, FENCES),
    onLeaseLoss: pick(random, ['halt', 'halt', 'kill', 'reboot']),
    timeout: pick(random, ['300ms', '1500ms']),
  });
  const at = FROM_MS + randomDuration(random, [10, 1000]);
  const heldMs = randomDuration(random, [1500, 9000]);
  const cause = pick(random, ['stop', 'isolate', 'kill', 'freeze', 'restart']);
  const injections: Injection[] = [faultAt(FROM_MS, 'program-mount-held alpha db', heldMs)];
  if (chance(random, 0.6)) injections.push({ at, do: 'command', node: 'awake', command: 'package move db' });
  if (injections.length === 1 || chance(random, 0.4)) {
    injections.push(
      faultAt(at + randomDuration(random, [5, 1500]), `${cause} alpha`, cause === 'restart' ? undefined : 4000),
    );
  }
  return {
    generated,
    schedule: buildSchedule(injections, { endsAt: FROM_MS + Math.max(heldMs, 6500) }),
  };
}

/** Stops the active node's daemon while its file system cannot be unmounted, and leaves it stopped for a while. */
function leftMounted(random: Random): GeneratedClusterAndSchedule {
  const guard = { cuts: pick(random, [['ports'], ['ports', 'power']]), onLeaseLoss: 'halt', timeout: '12s' };
  const injections = [
    faultAt(FROM_MS, 'program-hang alpha db halt', 11_000),
    faultAt(FROM_MS + 10, 'stop alpha', 10_000),
  ];
  return {
    generated: generateStorageCluster(random.stream('cluster'), guard),
    schedule: buildSchedule(injections, { endsAt: FROM_MS + 11_000 }),
  };
}

/**
 * How long a program that was started outside baton runs. It is long enough to check rule S18, which requires baton to
 * find such a program and stop or report it.
 */
const STRAY_MS: Ms = 26_000;

function strayInstance(random: Random): GeneratedClusterAndSchedule {
  const generated = generateStorageCluster(random.stream('cluster'), {
    cuts: pick(random, FENCES),
    onLeaseLoss: pick(random, ['halt', 'halt', 'kill', 'reboot']),
    timeout: pick(random, ['300ms', '1500ms']),
  });
  const standby = pick(random, generated.nodes.slice(1));
  const injections = monitoredPrograms(generated)
    .filter((_, i, all) => chance(random, 0.5) || i === all.length - 1)
    .map((nth) => faultAt(FROM_MS + randomDuration(random, [1, 3000]), `program-stray ${standby} db ${nth}`, STRAY_MS));
  const at = FROM_MS + randomDuration(random, [4000, STRAY_MS]);
  const leaves = [faultAt(FROM_MS + 18_000, 'stop alpha', 4000)];
  const moves: Injection[] = [{ at: FROM_MS + 20_000, do: 'command', node: 'awake', command: 'package move db' }];
  injections.push(
    ...pick(random, [
      moves,
      moves,
      leaves,
      generateInjections(random, generated, at),
      generateInjections(random, generated, at),
    ]),
  );
  const endsAt = Math.max(
    ...injections.map((injection) => injection.at + (('healAfterMs' in injection && injection.healAfterMs) || 500)),
  );
  return { generated, schedule: buildSchedule(injections, { endsAt }) };
}

/** Returns the positions (from 1, in start order) of the database's programs that have a monitor. */
function monitoredPrograms({ scenario }: GeneratedCluster): number[] {
  const { db } = scenario.cluster['packages'] as Record<string, { resources: Record<string, unknown>[] }>;
  return db!.resources
    .filter((resource) => !('address' in resource))
    .sort((a, b) => Number('deferred' in a) - Number('deferred' in b))
    .flatMap((program, i) => ('service' in program || 'script' in program ? [] : i + 1));
}

export const STORAGE_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'late-mount': {
    tries: 'a node that is fenced only by its watchdog goes offline during a file system check',
    isLater: true,
    draw: lateMount,
  },
  storage: {
    tries:
      'a shared disk moves between nodes while stop commands fail, starts are slow, stored state is lost, and nodes or fence agents fail',
    isLater: true,
    draw,
  },
  'held-mount': {
    tries: 'a container keeps the file system of an exclusive package mounted while the package leaves its node',
    isLater: true,
    draw: heldMount,
  },
  'left-mounted': {
    tries: 'a daemon stops in order while the file system of its exclusive package is still mounted',
    isByNameOnly: true,
    draw: leftMounted,
  },
  'stray-instance': {
    tries:
      'programs and mounts of an exclusive package are started outside baton on a standby, while other faults occur',
    isLater: true,
    draw: strayInstance,
  },
};
