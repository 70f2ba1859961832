/**
 * Scenarios of voter changes that random faults rarely or never produce. They run in the `MembershipSimulation`, which checks the
 * invariants.
 */

import { afterEach, describe, expect, test, vi } from 'vitest';
import { ARBITER_VOTER_NAME, type ClusterState } from '../../../src/core/membership/replication/cluster-state.js';
import type { DurableRecord } from '../../../src/core/membership/state.js';
import type * as quorum from '../../../src/core/membership/voters/quorum.js';
import { makeClusterState, STORAGE_IDS, webPlacedOn, makeVersion, voter } from './bench.js';
import { plantedBugs, type PlantedBug } from './planted-bugs.js';
import { isViolation } from './random-faults.js';
import type { SimNode } from './sim-node.js';
import { MembershipSimulation, type SimulationOptions, type ClusterMode } from './simulation.js';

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

function begin(seed: number, mode: ClusterMode, options: SimulationOptions = {}): MembershipSimulation {
  return new MembershipSimulation(seed, { mode, calm: true, packages: ['web'], ...options });
}

/** Runs a cluster until its first package placement. */
function running(seed: number, mode: ClusterMode): MembershipSimulation {
  const simulation = begin(seed, mode);
  simulation.runUntil(4000);
  expect(simulation.runsAll()).toBe(true);
  return simulation;
}

function stored(name: string, clusterState: ClusterState): DurableRecord {
  return { storageId: STORAGE_IDS[name]!, term: clusterState.version.term, votedFor: null, document: clusterState };
}

function cutApart(simulation: MembershipSimulation, ...groups: string[][]): void {
  for (const one of groups) {
    for (const other of groups) {
      if (one !== other) for (const a of one) for (const b of other) simulation.cut.add(`${a}>${b}`);
    }
  }
}

function others(simulation: MembershipSimulation, ...but: (SimNode | undefined)[]): SimNode[] {
  return simulation.nodes.filter((node) => !but.includes(node));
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
function until(simulation: MembershipSimulation, isSo: () => boolean, withinMs: number): number {
  const end = simulation.t + withinMs;
  while (!isSo() && simulation.t < end) simulation.runUntil(simulation.t + 10);
  expect(isSo()).toBe(true);
  return simulation.t;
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
    const simulation = begin(seed, 'n4', { disks, off: ['alpha'] });
    until(simulation, () => simulation.coordinator() !== undefined, 4000);
    expect(simulation.coordinator()?.name).toBe('delta');
    until(simulation, () => simulation.runsAll(), 2000);
    // The state that only delta had was not lost: web runs where the final cluster state placed it.
    expect(simulation.holder('web')).toBe('gamma');
    // Node delta adds itself to the voters again.
    until(simulation, () => votersAt(simulation.node('delta')) === 'beta delta gamma', 4000);
  });

  test('S1, E8: the cluster recovers safely if the voters change while an unreachable active node still has a lease and the coordinator then dies', () => {
    const simulation = running(seed, 'n4');
    const coordinator = simulation.coordinator()!;
    const next = others(simulation, coordinator)[0]!;
    if (simulation.holder('web') === coordinator.name) coordinator.moves.add('web');
    simulation.runUntil(5000);
    const holder = simulation.node(simulation.holder('web')!);
    expect(holder).not.toBe(coordinator);
    // The active node has announced that it is leaving but keeps serving. It is cut off as it loses its vote, so its
    // lease outlives its vote.
    simulation.left.add(holder.name);
    simulation.atJoint = () =>
      cutApart(
        simulation,
        [holder.name],
        others(simulation, holder).map(({ name }) => name),
      );
    until(simulation, () => !votersAt(coordinator).includes(holder.name), 1500);
    expect(simulation.holder('web')).toBe(holder.name);
    coordinator.crash(true);
    simulation.runUntil(simulation.t + 4000);
    expect(simulation.coordinator()).toBeDefined();
    expect(next.up).toBe(true);
    expect(simulation.runsAll()).toBe(true);
  });

  test.each([0.5, 4, 12, 30])(
    'V3: the next coordinator completes the voter change if the first dies %d ms after proposing the joint state',
    (ms) => {
      const simulation = running(seed, 'n4');
      const first = simulation.coordinator()!;
      simulation.atJoint = () => simulation.after(ms, () => first.crash(true));
      const lost = others(simulation, first)[0]!;
      lost.crash(true);
      until(simulation, () => !first.up, 4000);
      // With two of four nodes up, no coordinator can be elected until one of the others is back.
      simulation.runUntil(simulation.t + 1000);
      lost.start();
      until(simulation, () => simulation.coordinator() !== undefined && simulation.runsAll(), 6000);
      const three = others(simulation, first)
        .map(({ name }) => name)
        .sort()
        .join(' ');
      until(simulation, () => votersAt(simulation.coordinator() ?? first) === three, 5000);
      first.start();
      until(simulation, () => votersAt(simulation.coordinator() ?? lost).split(' ').length === 4, 5000);
    },
  );

  test('with two nodes and an arbiter, the survivor keeps serving after losing its peer and then the arbiter, and the peer waits if it restarts alone', () => {
    const simulation = running(seed, 'k2');
    const survivor = simulation.coordinator()!;
    const [lost] = others(simulation, survivor) as [SimNode];
    lost.crash(true);
    until(simulation, () => votersAt(survivor) === survivor.name, 4000);
    simulation.runUntil(simulation.t + 1000);
    simulation.arbiter.up = false;
    const { stat } = simulation;
    const overs = stat['lease'];
    simulation.runUntil(simulation.t + 5000);
    expect(simulation.holder('web')).toBe(survivor.name);
    expect(stat['lease']).toBe(overs);
    survivor.crash(true);
    lost.start();
    simulation.runUntil(simulation.t + 15_000);
    expect(simulation.coordinator()).toBeUndefined();
    // The arbiter tells the node who has the newest cluster state, but cannot replace that node.
    simulation.arbiter.up = true;
    simulation.runUntil(simulation.t + 15_000);
    expect(simulation.coordinator()).toBeUndefined();
    expect(votersAt(lost)).toBe(survivor.name);
    survivor.start();
    until(
      simulation,
      () => simulation.runsAll() && votersAt(simulation.coordinator()!) === `${ARBITER_VOTER_NAME} alpha beta`,
      15_000,
    );
  });

  test('if the arbiter dies before the surviving node is committed as the sole voter, service stops until the arbiter is back', () => {
    const simulation = running(seed, 'k2');
    const survivor = simulation.coordinator()!;
    others(simulation, survivor)[0]!.crash(true);
    until(simulation, () => simulation.runsAll() && simulation.coordinator() === survivor, 3000);
    simulation.atJoint = () => (simulation.arbiter.up = false);
    until(simulation, () => !simulation.arbiter.up, 3000);
    simulation.runUntil(simulation.t + 2000);
    expect(simulation.coordinator()).toBeUndefined();
    expect(simulation.runsAll()).toBe(false);
    simulation.arbiter.up = true;
    until(simulation, () => simulation.runsAll(), 12_000);
    until(simulation, () => votersAt(survivor) === survivor.name, 5000);
  });

  test('A6, V4: an arbiter that is wiped and recreated during a voter change becomes a voter again, and no state is lost', () => {
    const simulation = running(seed, 'k4');
    const before = simulation.arbiter.record!.storageId;
    simulation.atJoint = () => (simulation.arbiter.record = null);
    const [lost] = others(simulation, simulation.coordinator()) as [SimNode];
    lost.crash(true);
    until(simulation, () => simulation.arbiter.record?.storageId !== before, 5000);
    until(simulation, () => votersAt(simulation.coordinator()!).split(' ').length === 3, 5000);
    lost.start();
    until(
      simulation,
      () => votersAt(simulation.coordinator()!) === `${ARBITER_VOTER_NAME} alpha beta delta gamma`,
      5000,
    );
    const { document: clusterState } = simulation.coordinator()!.state.record;
    const listed = clusterState!.voters.next.find(({ name }) => name === ARBITER_VOTER_NAME);
    expect(listed?.storageId).toBe(simulation.arbiter.record!.storageId);
    expect(listed?.storageId).not.toBe(before);
    expect(simulation.runsAll()).toBe(true);
  });

  test('S12: when nodes switch to a new configuration file one by one, the two files never serve at once and downtime is under two seconds', () => {
    const simulation = running(seed, 'n3');
    simulation.file(['alpha', 'beta', 'gamma', 'delta']);
    simulation.node('delta').start();
    let downMs = 0;
    for (const name of ['alpha', 'beta', 'gamma']) {
      const node = simulation.node(name);
      node.crash(false);
      node.cluster = simulation.cluster;
      simulation.after(300, () => node.start());
      for (let i = 0; i < 600; i++) {
        simulation.runUntil(simulation.t + 10);
        if (!simulation.runsAll()) downMs += 10;
      }
    }
    expect(downMs).toBeLessThan(2000);
    expect(votersAt(simulation.coordinator()!)).toBe('alpha beta delta gamma');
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
  const simulation = begin(seed, 'n5');
  simulation.runUntil(4000);
  const first = simulation.coordinator()!;
  const [stays, goes, ...lost] = others(simulation, first) as [SimNode, SimNode, SimNode, SimNode];
  for (const node of lost) node.crash(true);
  simulation.atJoint = () => {
    cutApart(
      simulation,
      [first.name, stays.name],
      [goes, ...lost].map(({ name }) => name),
    );
    for (const node of lost) node.start();
  };
  simulation.runUntil(12_000);
  first.moves.add('web');
  simulation.runUntil(16_000);
  simulation.cut.clear();
  simulation.runUntil(20_000);
}

/**
 * Two nodes commit a change while the third is cut off. Then one of the two dies, so only the other knows of the
 * change.
 */
function stale(seed: number): void {
  const simulation = running(seed, 'n3');
  const first = simulation.coordinator()!;
  const [witness, cutOff] = others(simulation, first) as [SimNode, SimNode];
  cutApart(simulation, [cutOff.name], [first.name, witness.name]);
  first.moves.add('web');
  simulation.runUntil(7000);
  simulation.cut.clear();
  first.crash(true);
  // The pause makes the node with the stale state campaign first.
  witness.pause(900);
  simulation.runUntil(10_000);
}

/**
 * Two of three nodes commit a change. Then one of them loses its disk and the other loses power, while the third has
 * only the initial state.
 */
function forgetful(seed: number): void {
  const first = makeClusterState(makeVersion(0, 0));
  const disks = Object.fromEntries(['alpha', 'beta', 'gamma'].map((name) => [name, stored(name, first)]));
  const simulation = begin(seed, 'n3', { disks });
  cutApart(simulation, ['gamma'], ['alpha', 'beta']);
  simulation.runUntil(4000);
  simulation.node('beta').crash(true, true);
  simulation.node('alpha').crash(true);
  simulation.cut.clear();
  simulation.after(100, () => simulation.node('beta').start());
  simulation.runUntil(9000);
  simulation.node('alpha').start();
  simulation.runUntil(12_000);
}

/**
 * A voter is killed as soon as its vote has elected a coordinator. That coordinator is cut off, and another candidate
 * asks for the vote again.
 */
function revoting(seed: number): void {
  const simulation = running(seed, 'n3');
  const first = simulation.coordinator()!;
  first.crash(true);
  simulation.atElection = (elected) => {
    simulation.atElection = null;
    const [voting] = others(simulation, first, elected) as [SimNode];
    cutApart(simulation, [elected.name], [first.name, voting.name]);
    voting.crash(false);
    simulation.after(5, () => voting.start());
    first.start();
  };
  simulation.runUntil(12_000);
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
