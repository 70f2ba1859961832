/** A database on a shared disk, often with a web server beside it, under each way to guard the disk and under none. */
import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../input.js';
import type { Blow } from '../blow.js';
import { chance, pick, spanOf, weighted } from '../dice.js';
import { drawChecks } from '../packages.js';
import { drawPrograms, drawTrouble } from '../programs.js';
import type { Drawn } from '../topology.js';
import { drawGround, NO_PAUSES, schedule, strike, type Aim, type Aimed } from './ground.js';

/** Few frames a second: it is the order of events that matters here. */
const TIMING = { poll: '1s', heartbeat: '400ms', nodeTimeout: '2s' };
/** By then the packages run. */
const FROM_MS: Ms = 3000;

/** What the fence agents cut, in their order. */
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
  /** Of mount and unmount. */
  timeout: string;
}

function drawDatabase(
  random: Random,
  { onLeaseLoss, timeout }: Guard,
): { addresses: string[] } & Record<string, unknown> {
  const parameters = { device: '/dev/db', directory: '/srv/db', fstype: 'ext4' };
  const disk = { ocf: { agent: 'ocf:heartbeat:Filesystem', parameters, every: '2s', timeout } };
  const { resources, ...keys } = drawPrograms(random, 'db', [{ address: '10.77.0.100', net: 'public' }]);
  return {
    addresses: ['10.77.0.100'],
    ...keys,
    exclusive: true,
    onLeaseLoss,
    forceHalt: chance(random, 0.2),
    resources: [disk, ...(resources as unknown[])],
  };
}

function drawCluster(random: Random, guard: Guard): Drawn {
  const { cuts, onLeaseLoss } = guard;
  const web = {
    addresses: ['10.77.0.110'],
    ...drawPrograms(random, 'web', [{ address: '10.77.0.110', net: 'public' }]),
    ...(chance(random, 0.5) && { checks: drawChecks(random) }),
  };
  const fenceAgents = cuts.map((what) => ({
    command: [`/lab/${what}`],
    cuts: what,
    timeout: '2s',
    ...(what === 'power' && { action: 'reboot' }),
  }));
  // A node whose ports are closed is heard over the private net, and so is opened again.
  const fences = cuts.map(
    (shuts) => [shuts, { shuts, takes: `${spanOf(random, [20, 1000])}ms`, switches: ['left'] }] as const,
  );
  return drawGround('storage', {
    ...(chance(random, 0.5) ? { nodes: 3 } : { nodes: 2, arbiter: 'disk' }),
    privates: cuts.includes('ports') ? 1 : 0,
    timing: TIMING,
    packages: { db: drawDatabase(random, guard), ...(chance(random, 0.5) && { web }) },
    topology: { fences: Object.fromEntries(fences) },
    file: { fenceAgents, ...(onLeaseLoss === 'reboot' && { watchdog: { timeout: '1s' } }) },
  });
}

function drawBlows(random: Random, { nodes, packages, scenario }: Drawn, at: Ms): Blow[] {
  const node = pick(random, ['alpha', 'alpha', ...nodes]);
  const name = pick(random, packages);
  const forMs = chance(random, 0.5) ? spanOf(random, [10, 3000]) : spanOf(random, [3000, 9000]);
  const devices = Object.keys(scenario.topology.fences);
  const move: Blow = { at, do: 'command', node: 'awake', command: `package move ${name}` };
  const soon = at + spanOf(random, [5, 1500]);
  const loss = `${pick(random, ['isolate', 'isolate', 'kill', 'freeze', 'stop', 'power-off'])} ${node}`;
  const away = (fault: string): Blow => strike(soon, fault, forMs);
  return weighted<Blow[]>(random, [
    [4, [away(loss)]],
    [4, [move, away(loss)]],
    [3, [strike(at, drawTrouble(random, `${node} ${name}`), 6000), move]],
    [
      3,
      [strike(at, pick(random, [`program-hang ${node} db halt`, `program-fail ${node} db halt 2`]), 7000), away(loss)],
    ],
    [
      2,
      [
        strike(at, `program-slow beta db start ${spanOf(random, [200, 9000])}ms`, 2000),
        move,
        away(loss.replace(node, 'beta')),
      ],
    ],
    // The keeper's loss of its records leaves the units of other packages to nobody.
    [
      packages.length === 1 ? 2 : 0,
      [
        strike(at, `keeper-forget ${node}`),
        strike(at, `program-slow ${node} db monitor ${forMs}ms`, 1000),
        move,
        strike(at + 1, `restart ${node}`),
      ],
    ],
    [1, [move, strike(soon, `${pick(random, ['keeper-kill', 'restart'])} ${node}`)]],
    [1, [strike(at, `program-die ${node} ${name} ${pick(random, [1, 2])}`)]],
    [packages.length - 1, [away(`service-off ${node} web`)]],
    [devices.length, [strike(at, `fence-${pick(random, ['fail', 'hang'])} ${devices[0]}`, 5000), away(loss)]],
  ]);
}

function draw(random: Random): Aimed {
  const drawn = drawCluster(random.stream('cluster'), {
    cuts: pick(random, FENCES),
    onLeaseLoss: pick(random, ['halt', 'halt', 'kill', 'reboot']),
    timeout: pick(random, ['300ms', '1500ms', '1500ms', '12s']),
  });
  const blows: Blow[] = [];
  for (let n = pick(random, [1, 2, 2, 3]), at = FROM_MS; n > 0; n--, at += spanOf(random, [50, 4000]))
    blows.push(...drawBlows(random, drawn, at));
  const endsAt = Math.max(...blows.map((blow) => blow.at + (('healAfterMs' in blow && blow.healAfterMs) || 500)));
  const pauses = { effect: chance(random, 0.2) ? { chance: 0.003, maxMs: 4000 } : NO_PAUSES, gate: NO_PAUSES };
  return { drawn, schedule: schedule(blows, { endsAt, pauses, endsAtPeace: true }) };
}

function lateMount(random: Random): Aimed {
  const drawn = drawCluster(random.stream('cluster'), { cuts: [], onLeaseLoss: 'reboot', timeout: '12s' });
  const blows: Blow[] = [
    strike(FROM_MS, `program-slow beta db start ${spanOf(random, [3000, 11_000])}ms`, 1000),
    { at: FROM_MS, do: 'command', node: 'awake', command: 'package move db --to beta' },
    strike(FROM_MS + 1000, `${pick(random, ['isolate', 'isolate', 'freeze'])} beta`, 11_000),
    ...(chance(random, 0.5) ? [strike(FROM_MS + spanOf(random, [800, 5000]), 'kill beta', 10)] : []),
  ];
  return { drawn, schedule: schedule(blows, { endsAt: FROM_MS + 12_000, endsAtPeace: true }) };
}

export const STORAGE: Record<string, Aim> = {
  'late-mount': {
    tries: 'a node that only its watchdog guards is lost while it checks a file system',
    isLater: true,
    draw: lateMount,
  },
  storage: {
    tries:
      'a shared disk changes hands while halts fail, starts are slow, records are lost, and nodes or fence agents go',
    isLater: true,
    draw,
  },
};
