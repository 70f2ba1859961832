/** Aims at cluster files that are applied, and at daemons that are given time to restart, each under blows at its steps. */
import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../input.js';
import type { Blow } from '../blow.js';
import { chance, pick, shuffled } from '../dice.js';
import { COORDINATOR, HOLDER } from '../kinds.js';
import type { Drawn } from '../topology.js';
import { drawGround, NO_PAUSES, ROUTER, schedule, strike, type Aim, type Aimed, type Ground } from './ground.js';

export const CHANGES: Readonly<Record<string, Aim>> = {
  apply: {
    tries: 'other cluster files are applied, and a blow falls at some step of that',
    isLater: true,
    draw: apply,
  },
  'owner-changes': {
    tries: 'an address goes to another package, and its two holders or the coordinator are struck meanwhile',
    isLater: true,
    draw: ownerChanges,
  },
  'given-time': { tries: 'a daemon restarts slowly, and a blow falls meanwhile', isLater: true, draw: givenTime },
};

const PACKAGES = {
  web: { addresses: ['10.77.0.100', '10.77.0.101', 'fd77::100'] },
  mail: { addresses: ['10.77.0.110', { address: '10.77.0.111', mac: '02:00:00:00:01:11' }] },
};
const ADDRESSES = ['10.77.0.101', '10.77.0.102', '10.77.0.103', '10.77.0.110', 'fd77::100'];
/** Few polls and heartbeats: a story here is long, for a trial takes its time. */
export const TIMING = { poll: '1s', heartbeat: '200ms', nodeTimeout: '1s' };
const TIMINGS = [
  TIMING,
  { ...TIMING, heartbeat: '400ms', nodeTimeout: '2500ms' },
  { ...TIMING, heartbeat: '100ms', nodeTimeout: '500ms' },
];
/** The packages run, and one was moved. */
export const BLOW_MS: Ms = 1900;
const FILES = ['one', 'two', 'three'];
/** From `plan` to `apply`: every node has read the file by then, so that the steps of the change follow within milliseconds. */
export const PLANNED_MS: Ms = 1100;

interface File {
  timing: unknown;
  nets: Record<string, Record<string, unknown>>;
  nodes: Record<string, Record<string, { primary: string; standby?: string[] }>>;
  packages: Record<
    string,
    { nodes: string[]; movesMax: number; resources: { address: string; net: string; mac?: string }[] }
  >;
}

/** One edit of a file. `first`: the file that the cluster began with. */
type Edit = (random: Random, file: File, first: File) => void;

const EDITS: readonly Edit[] = [
  giveAddress,
  giveAddress,
  giveAddress,
  dropAddress,
  togglePackage,
  reorder,
  retime,
  toggleTarget,
  toggleStandby,
  toggleNode,
];

function giveAddress(random: Random, file: File): void {
  const moved = Object.values(file.packages).flatMap(({ resources }) => resources);
  const address = pick(random, [...ADDRESSES, '10.77.0.111']);
  const to = pick(random, Object.values(file.packages));
  takeOut(file, address);
  if (!to.resources.some((it) => it.address === address) && !isIn(file, address))
    to.resources.push(moved.find((it) => it.address === address) ?? { address, net: 'public' });
}

function dropAddress(random: Random, file: File): void {
  takeOut(file, pick(random, [...ADDRESSES, '10.77.0.111']));
}

/** A package keeps its last one. */
function takeOut({ packages }: File, address: string): void {
  for (const one of Object.values(packages))
    if (one.resources.length > 1) one.resources = one.resources.filter((it) => it.address !== address);
}

function isIn({ packages }: File, address: string): boolean {
  return Object.values(packages).some(({ resources }) => resources.some((it) => it.address === address));
}

function togglePackage(random: Random, file: File): void {
  const name = pick(random, ['mail', 'db']);
  if (name in file.packages) return void delete file.packages[name];
  const address = pick(random, ADDRESSES);
  takeOut(file, address);
  if (isIn(file, address)) return;
  const added = {
    nodes: shuffled(random, Object.keys(file.nodes)),
    movesMax: 1000,
    resources: [{ address, net: 'public' }],
  };
  // In front, for words on the wire go by the place in the file.
  file.packages = { [name]: added, ...file.packages };
}

function reorder(random: Random, file: File): void {
  const one = pick(random, Object.values(file.packages));
  one.nodes = shuffled(random, Object.keys(file.nodes)).slice(0, 2);
  file.packages = Object.fromEntries(shuffled(random, Object.entries(file.packages)));
}

function retime(random: Random, file: File): void {
  file.timing = pick(random, TIMINGS);
}

function toggleTarget(_random: Random, { nets }: File): void {
  const net = nets['public']!;
  if ('targets' in net) delete net['targets'];
  else net['targets'] = [ROUTER];
}

function toggleStandby(random: Random, { nodes }: File): void {
  const net = pick(random, Object.values(nodes))['public']!;
  if (net.standby === undefined) net.standby = [net.primary === 'eth0' ? 'eth1' : 'eth0'];
  else if (chance(random, 0.3)) [net.primary, net.standby] = [net.standby[0]!, [net.primary]];
  else if (net.primary === 'eth0') delete net.standby;
}

function toggleNode(_random: Random, file: File, first: File): void {
  if (!('delta' in first.nodes)) return;
  if (!('delta' in file.nodes)) return void (file.nodes['delta'] = structuredClone(first.nodes['delta']));
  delete file.nodes['delta'];
  for (const one of Object.values(file.packages)) one.nodes = one.nodes.filter((node) => node !== 'delta');
}

function ground(random: Random, name: string): Drawn {
  const nodes = pick(random, [2, 2, 3, 3, 3, 4]);
  const arbiter = nodes === 2 && { arbiter: pick(random, ['etcd', 'disk'] as const) };
  return drawGround(name, { nodes, standby: true, timing: TIMING, packages: PACKAGES, ...arbiter });
}

function withFiles(random: Random, drawn: Drawn): Drawn {
  const first = drawn.scenario.cluster as unknown as File;
  const files: Record<string, Record<string, unknown>> = { first: {} };
  let file = first;
  for (const name of FILES) {
    // Without shared parts, which YAML would write as aliases.
    file = JSON.parse(JSON.stringify(chance(random, 0.7) ? file : first)) as File;
    for (let edits = pick(random, [1, 2, 4]); edits > 0; edits--) pick(random, EDITS)(random, file, first);
    files[name] = { ...file };
  }
  return { ...drawn, scenario: { ...drawn.scenario, files } };
}

/** Mostly within the milliseconds of a commit, sometimes within the seconds of a trial. */
function soon(random: Random): Ms {
  return 0.3 * 10 ** random.between(0, 4) - (chance(random, 0.25) ? 300 : 0);
}

function blowAt(random: Random, { nodes, hasArbiter }: Drawn, at: Ms): Blow {
  const node = pick(random, [COORDINATOR, COORDINATOR, HOLDER, ...nodes]);
  const forMs = pick(random, [30, 300, 900, 3000, 8000, 14_000]) * random.between(0.7, 1.3);
  const lasting = [
    `kill ${node}`,
    `power-off ${node}`,
    `isolate ${node}`,
    `isolate ${node}`,
    `freeze ${node}`,
    `disk-full ${node}`,
  ];
  lasting.push(
    `cut ${pick(random, nodes)}.eth0`,
    `kernel-slow ${node} ${pick(random, [20, 200])}ms`,
    ...(hasArbiter ? ['arbiter-off'] : []),
  );
  const brief = [`restart ${node}`, `slow-restart ${node} ${Math.round(forMs)}ms`, `flush-firewall ${node}`];
  if (chance(random, 0.1)) return move(random, nodes, at);
  return chance(random, 0.2) ? strike(at, pick(random, brief)) : strike(at, pick(random, lasting), forMs);
}

function move(random: Random, nodes: readonly string[], at: Ms): Blow {
  const command = `package move ${pick(random, ['web', 'mail'])} --to ${pick(random, nodes)}`;
  return { at, do: 'command', node: pick(random, nodes), command };
}

function apply(random: Random): Aimed {
  const drawn = withFiles(random, ground(random, 'apply'));
  const { nodes } = drawn;
  const blows: Blow[] = [move(random, nodes, BLOW_MS - 500)];
  const isCalm = chance(random, 0.15);
  if (!isCalm && chance(random, 0.3))
    blows.push({ at: BLOW_MS, do: 'slow-disk', node: pick(random, nodes), times: 30 });
  let at = isCalm ? 2 * BLOW_MS : BLOW_MS - 1000;
  for (const name of shuffled(random, [...FILES, 'first']).slice(0, pick(random, [1, 2, 3]))) {
    const node = pick(random, nodes);
    blows.push({ at, do: 'command', node, command: `plan ${name}` });
    at += PLANNED_MS;
    blows.push({ at, do: 'command', node, command: `apply ${name}${chance(random, 0.1) ? ' --confirm 3s' : ''}` });
    if (chance(random, 0.15))
      blows.push({
        at: at + soon(random),
        do: 'command',
        node: pick(random, nodes),
        command: `apply ${pick(random, FILES)}`,
      });
    for (let n = isCalm ? 0 : pick(random, [0, 1, 1, 2]); n > 0; n--)
      blows.push(blowAt(random, drawn, at + soon(random)));
    at += random.between(500, 3500);
  }
  const pauses = !isCalm && chance(random, 0.2) ? { chance: 0.002, maxMs: 1500 } : NO_PAUSES;
  return { drawn, schedule: schedule(blows, { pauses: { effect: pauses, gate: pauses } }) };
}

/** The milliseconds around the commit, with all else left out. */
function ownerChanges(random: Random): Aimed {
  const [giver, taker, third] = shuffled(random, ['alpha', 'beta', 'gamma']) as [string, string, string];
  const moving = pick(random, [{ address: '10.77.0.101' }, { address: '10.77.0.111', mac: '02:00:00:00:01:11' }]);
  const packagesWith = (web: unknown[], mail: unknown[]): NonNullable<Ground['packages']> => ({
    web: { nodes: [giver, third], addresses: ['10.77.0.100', ...web] },
    mail: { nodes: [taker, third], addresses: ['10.77.0.110', ...mail] },
  });
  const [timing, next] = chance(random, 0.25) ? [TIMINGS[1], TIMINGS[2]] : [TIMING, TIMING];
  const drawn = drawGround('owner-changes', { nodes: 3, timing, packages: packagesWith([moving, '10.77.0.102'], []) });
  const moved = drawGround('owner-changes', { nodes: 3, timing: next, packages: packagesWith([], [moving]) }).scenario
    .cluster;
  const at = timing === TIMING ? BLOW_MS : 2 * BLOW_MS;
  const asker = pick(random, drawn.nodes);
  const blows: Blow[] = [
    { at: at - PLANNED_MS, do: 'command', node: asker, command: 'plan moved' },
    { at, do: 'command', node: asker, command: 'apply moved' },
  ];
  const slowness = pick(random, [1, 1, 10]);
  if (slowness > 1) for (const node of drawn.nodes) blows.push({ at: at - 10, do: 'slow-disk', node, times: slowness });
  const during = (): Ms => at + random.between(0, 12) * slowness;
  const forMs = (): Ms => pick(random, [400, 1500, 3000]);
  const ofGiver = ['isolate', 'freeze', 'kill'].map((verb) => `${verb} ${giver}`);
  if (chance(random, 0.3)) blows.push(strike(at, `kernel-slow ${giver} 200ms`, forMs()));
  if (chance(random, 0.7)) blows.push(strike(during(), pick(random, ofGiver), forMs()));
  if (chance(random, 0.3)) blows.push(strike(at + 1, `isolate ${taker}`, random.between(300, 600)));
  if (chance(random, 0.4)) blows.push(strike(during(), `${pick(random, ['isolate', 'kill'])} ${COORDINATOR}`, forMs()));
  return { drawn: { ...drawn, scenario: { ...drawn.scenario, files: { moved } } }, schedule: schedule(blows) };
}

function givenTime(random: Random): Aimed {
  const drawn = ground(random, 'given-time');
  const startMs = Math.round(pick(random, [500, 3000, 14_500, 17_000]) * random.between(0.9, 1.1));
  const blows = [move(random, drawn.nodes, BLOW_MS - 500), strike(BLOW_MS, `slow-restart ${HOLDER} ${startMs}ms`)];
  for (let n = pick(random, [1, 2, 3]); n > 0; n--)
    blows.push(blowAt(random, drawn, Math.max(BLOW_MS - 300, BLOW_MS + pick(random, [0, 0, startMs]) + soon(random))));
  return { drawn, schedule: schedule(blows, { endsAt: BLOW_MS + startMs + 3500 }) };
}
