/**
 * Scenarios of voter changes that random faults rarely or never produce. They run in the `Arena`, which checks the
 * invariants.
 */
import { afterEach, describe, expect, test, vi } from 'vitest';
import type * as quorum from '../../../src/core/membership/voters/quorum.js';
import { ARBITER_VOTER_NAME, type ClusterState } from '../../../src/core/membership/replication/cluster-state.js';
import type { DurableRecord } from '../../../src/core/membership/state.js';
import { plantedBugs, type PlantedBug } from './planted-bugs.js';
import type { SimNode } from './sim-node.js';
import { makeClusterState, STORAGE_IDS, webPlacedOn, makeVersion, voter } from './bench.js';
import { isViolation } from './random-faults.js';
import { Arena, type ArenaOptions, type ClusterMode } from './arena.js';

vi.mock('../../../src/core/membership/voters/quorum.js', async (original) => {
  const real = await original<typeof quorum>();
  const { plantedBugs: bugs } = await import('./planted-bugs.js');
  const seen = (voters: ClusterState['voters']): ClusterState['voters'] =>
    bugs.has('joint') ? { next: voters.next } : voters;
  return {
    ...real,
    isQuorum: (voters: ClusterState['voters'], has: (voter: string) => boolean) => real.isQuorum(seen(voters), has),
    quorumTime: (voters: ClusterState['voters'], at: (voter: string) => number | undefined) =>
      real.quorumTime(seen(voters), at),
  };
});

const SEEDS = Array.from({ length: 3 }, (_, i) => i + 1);

afterEach(() => plantedBugs.clear());

function begin(seed: number, mode: ClusterMode, options: ArenaOptions = {}): Arena {
  return new Arena(seed, { mode, calm: true, packages: ['web'], ...options });
}

/** Runs a cluster until its first package placement. */
function running(seed: number, mode: ClusterMode): Arena {
  const arena = begin(seed, mode);
  arena.runUntil(4000);
  expect(arena.runsAll()).toBe(true);
  return arena;
}

function stored(name: string, document: ClusterState): DurableRecord {
  return { storageId: STORAGE_IDS[name]!, term: document.version.term, votedFor: null, document };
}

function cutApart(arena: Arena, ...groups: string[][]): void {
  for (const one of groups)
    for (const other of groups)
      if (one !== other) for (const a of one) for (const b of other) arena.cut.add(`${a}>${b}`);
}

function others(arena: Arena, ...but: (SimNode | undefined)[]): SimNode[] {
  return arena.nodes.filter((node) => !but.includes(node));
}

function votersAt(node: SimNode): string {
  const { next, previous } = node.state.record.document!.voters;
  const names = (voters: typeof next): string =>
    voters
      .map(({ name }) => name)
      .sort()
      .join(' ');
  return names(next) + (previous === undefined ? '' : ` with ${names(previous)}`);
}

/** Runs until the condition holds, for at most `withinMs`, and returns the time at which it held. */
function until(arena: Arena, isSo: () => boolean, withinMs: number): number {
  const end = arena.t + withinMs;
  while (!isSo() && arena.t < end) arena.runUntil(arena.t + 10);
  expect(isSo()).toBe(true);
  return arena.t;
}

describe.each(SEEDS)('voter changes, seed %i', (seed) => {
  test('E2: a node that has the only copy of the newest cluster state is elected although it is not a voter in it, and the cluster continues from that state', () => {
    const all = ['alpha', 'beta', 'gamma', 'delta'];
    const joint = makeClusterState(makeVersion(1, 5), webPlacedOn('beta', makeVersion(1, 3)), [
      'alpha',
      'beta',
      'gamma',
    ]);
    joint.voters.previous = all.map(voter);
    const final = makeClusterState(makeVersion(1, 6), webPlacedOn('gamma', makeVersion(1, 6)), [
      'alpha',
      'beta',
      'gamma',
    ]);
    const disks = { beta: stored('beta', joint), gamma: stored('gamma', joint), delta: stored('delta', final) };
    const arena = begin(seed, 'n4', { disks, off: ['alpha'] });
    until(arena, () => arena.coordinator() !== undefined, 4000);
    expect(arena.coordinator()?.name).toBe('delta');
    until(arena, () => arena.runsAll(), 2000);
    // The state that only delta had was not lost: web runs where the final cluster state placed it.
    expect(arena.holder('web')).toBe('gamma');
    // Node delta adds itself to the voters again.
    until(arena, () => votersAt(arena.node('delta')) === 'beta delta gamma', 4000);
  });

  test('S1, E8: the cluster recovers safely if the voters change while an unreachable active node still has a lease and the coordinator then dies', () => {
    const arena = running(seed, 'n4');
    const coordinator = arena.coordinator()!;
    const next = others(arena, coordinator)[0]!;
    if (arena.holder('web') === coordinator.name) coordinator.moves.add('web');
    arena.runUntil(5000);
    const holder = arena.node(arena.holder('web')!);
    expect(holder).not.toBe(coordinator);
    // The active node has announced that it is leaving but keeps serving. It is cut off as it loses its vote, so its
    // lease outlives its vote.
    arena.left.add(holder.name);
    arena.atJoint = () =>
      cutApart(
        arena,
        [holder.name],
        others(arena, holder).map(({ name }) => name),
      );
    until(arena, () => !votersAt(coordinator).includes(holder.name), 1500);
    expect(arena.holder('web')).toBe(holder.name);
    coordinator.crash(true);
    arena.runUntil(arena.t + 4000);
    expect(arena.coordinator()).toBeDefined();
    expect(next.up).toBe(true);
    expect(arena.runsAll()).toBe(true);
  });

  test.each([0.5, 4, 12, 30])(
    'V3: the next coordinator completes the voter change if the first dies %d ms after proposing the joint state',
    (ms) => {
      const arena = running(seed, 'n4');
      const first = arena.coordinator()!;
      arena.atJoint = () => arena.after(ms, () => first.crash(true));
      const lost = others(arena, first)[0]!;
      lost.crash(true);
      until(arena, () => !first.up, 4000);
      // With two of four nodes up, no coordinator can be elected until one of the others is back.
      arena.runUntil(arena.t + 1000);
      lost.start();
      until(arena, () => arena.coordinator() !== undefined && arena.runsAll(), 6000);
      const three = others(arena, first)
        .map(({ name }) => name)
        .sort()
        .join(' ');
      until(arena, () => votersAt(arena.coordinator() ?? first) === three, 5000);
      first.start();
      until(arena, () => votersAt(arena.coordinator() ?? lost).split(' ').length === 4, 5000);
    },
  );

  test('with two nodes and an arbiter, the survivor keeps serving after losing its peer and then the arbiter, and the peer waits if it restarts alone', () => {
    const arena = running(seed, 'k2');
    const survivor = arena.coordinator()!;
    const [lost] = others(arena, survivor) as [SimNode];
    lost.crash(true);
    until(arena, () => votersAt(survivor) === survivor.name, 4000);
    arena.runUntil(arena.t + 1000);
    arena.arbiter.up = false;
    const { stat } = arena;
    const overs = stat['lease'];
    arena.runUntil(arena.t + 5000);
    expect(arena.holder('web')).toBe(survivor.name);
    expect(stat['lease']).toBe(overs);
    survivor.crash(true);
    lost.start();
    arena.runUntil(arena.t + 15_000);
    expect(arena.coordinator()).toBeUndefined();
    // The arbiter tells the node who has the newest cluster state, but cannot replace that node.
    arena.arbiter.up = true;
    arena.runUntil(arena.t + 15_000);
    expect(arena.coordinator()).toBeUndefined();
    expect(votersAt(lost)).toBe(survivor.name);
    survivor.start();
    until(
      arena,
      () => arena.runsAll() && votersAt(arena.coordinator()!) === `${ARBITER_VOTER_NAME} alpha beta`,
      15_000,
    );
  });

  test('if the arbiter dies before the surviving node is committed as the sole voter, service stops until the arbiter is back', () => {
    const arena = running(seed, 'k2');
    const survivor = arena.coordinator()!;
    others(arena, survivor)[0]!.crash(true);
    until(arena, () => arena.runsAll() && arena.coordinator() === survivor, 3000);
    arena.atJoint = () => (arena.arbiter.up = false);
    until(arena, () => !arena.arbiter.up, 3000);
    arena.runUntil(arena.t + 2000);
    expect(arena.coordinator()).toBeUndefined();
    expect(arena.runsAll()).toBe(false);
    arena.arbiter.up = true;
    until(arena, () => arena.runsAll(), 12_000);
    until(arena, () => votersAt(survivor) === survivor.name, 5000);
  });

  test('A6, V4: an arbiter that is wiped and recreated during a voter change becomes a voter again, and no state is lost', () => {
    const arena = running(seed, 'k4');
    const before = arena.arbiter.record!.storageId;
    arena.atJoint = () => (arena.arbiter.record = null);
    const [lost] = others(arena, arena.coordinator()) as [SimNode];
    lost.crash(true);
    until(arena, () => arena.arbiter.record?.storageId !== before, 5000);
    until(arena, () => votersAt(arena.coordinator()!).split(' ').length === 3, 5000);
    lost.start();
    until(arena, () => votersAt(arena.coordinator()!) === `${ARBITER_VOTER_NAME} alpha beta delta gamma`, 5000);
    const { document } = arena.coordinator()!.state.record;
    const listed = document!.voters.next.find(({ name }) => name === ARBITER_VOTER_NAME);
    expect(listed?.storageId).toBe(arena.arbiter.record!.storageId);
    expect(listed?.storageId).not.toBe(before);
    expect(arena.runsAll()).toBe(true);
  });

  test('S12: when nodes switch to a new configuration file one by one, the two files never serve at once and downtime is under two seconds', () => {
    const arena = running(seed, 'n3');
    arena.file(['alpha', 'beta', 'gamma', 'delta']);
    arena.node('delta').start();
    let downMs = 0;
    for (const name of ['alpha', 'beta', 'gamma']) {
      const node = arena.node(name);
      node.crash(false);
      node.cluster = arena.cluster;
      arena.after(300, () => node.start());
      for (let i = 0; i < 600; i++) {
        arena.runUntil(arena.t + 10);
        if (!arena.runsAll()) downMs += 10;
      }
    }
    expect(downMs).toBeLessThan(2000);
    expect(votersAt(arena.coordinator()!)).toBe('alpha beta delta gamma');
  });
});

/** Runs a scenario with the planted bug over several seeds. Returns the invariant violation, or null if there is none. */
function caught(plant: PlantedBug | null, scenario: (seed: number) => void): string | null {
  plantedBugs.clear();
  if (plant !== null) plantedBugs.add(plant);
  for (const seed of SEEDS) {
    try {
      scenario(seed);
    } catch (error) {
      if (!isViolation(error)) throw error;
      return error.message;
    }
  }
  return null;
}

/** Two of five nodes are lost. While the coordinator changes the voters, a partition leaves it with only one other node. */
function halves(seed: number): void {
  const arena = begin(seed, 'n5');
  arena.runUntil(4000);
  const first = arena.coordinator()!;
  const [stays, goes, ...lost] = others(arena, first) as [SimNode, SimNode, SimNode, SimNode];
  for (const node of lost) node.crash(true);
  arena.atJoint = () => {
    cutApart(
      arena,
      [first.name, stays.name],
      [goes, ...lost].map(({ name }) => name),
    );
    for (const node of lost) node.start();
  };
  arena.runUntil(12_000);
  first.moves.add('web');
  arena.runUntil(16_000);
  arena.cut.clear();
  arena.runUntil(20_000);
}

/**
 * Two nodes commit a change while the third is cut off. Then one of the two dies, so only the other knows of the
 * change.
 */
function stale(seed: number): void {
  const arena = running(seed, 'n3');
  const first = arena.coordinator()!;
  const [witness, cutOff] = others(arena, first) as [SimNode, SimNode];
  cutApart(arena, [cutOff.name], [first.name, witness.name]);
  first.moves.add('web');
  arena.runUntil(7000);
  arena.cut.clear();
  first.crash(true);
  // The pause makes the node with the stale state campaign first.
  witness.pause(900);
  arena.runUntil(10_000);
}

/**
 * Two of three nodes commit a change. Then one of them loses its disk and the other loses power, while the third has
 * only the initial state.
 */
function forgetful(seed: number): void {
  const first = makeClusterState(makeVersion(0, 0));
  const disks = Object.fromEntries(['alpha', 'beta', 'gamma'].map((name) => [name, stored(name, first)]));
  const arena = begin(seed, 'n3', { disks });
  cutApart(arena, ['gamma'], ['alpha', 'beta']);
  arena.runUntil(4000);
  arena.node('beta').crash(true, true);
  arena.node('alpha').crash(true);
  arena.cut.clear();
  arena.after(100, () => arena.node('beta').start());
  arena.runUntil(9000);
  arena.node('alpha').start();
  arena.runUntil(12_000);
}

/**
 * A voter is killed as soon as its vote has elected a coordinator. That coordinator is cut off, and another candidate
 * asks for the vote again.
 */
function revoting(seed: number): void {
  const arena = running(seed, 'n3');
  const first = arena.coordinator()!;
  first.crash(true);
  arena.atElection = (elected) => {
    arena.atElection = null;
    const [voting] = others(arena, first, elected) as [SimNode];
    cutApart(arena, [elected.name], [first.name, voting.name]);
    voting.crash(false);
    arena.after(5, () => voting.start());
    first.start();
  };
  arena.runUntil(12_000);
}

describe('the invariant checks detect planted bugs', () => {
  test.each<[PlantedBug, (seed: number) => void, RegExp]>([
    ['joint', halves, /S1|fork|two coordinators/],
    ['up-to-date', stale, /S4|fork|two coordinators/],
    ['storage-id', forgetful, /S4|fork|two coordinators/],
    ['sync', revoting, /two coordinators|fork|S4/],
  ])('the invariant checks detect the planted bug "%s"', (plant, scenario, violation) => {
    expect(caught(null, scenario)).toBeNull();
    expect(caught(plant, scenario)).toMatch(violation);
  });
});
