/**
 * Tests rule A8: a node that cannot reach clients must not keep the arbiter's vote from a node that can. The heartbeat
 * interval is 200 ms.
 */

import { describe, expect, test } from 'vitest';
import { wouldArbiterGrantVote } from '../../../../src/core/membership/arbiter/arbiter.js';
import { makeClusterState, MembershipBench, makeVersion, voter } from '../bench.js';
import type { SimNode } from '../sim-node.js';
import { MembershipSimulation, type ClusterMode } from '../simulation.js';

function running(
  mode: ClusterMode,
  seed: number,
): { simulation: MembershipSimulation; first: SimNode; others: SimNode[] } {
  const simulation = new MembershipSimulation(seed, { mode, calm: true, packages: ['web'] });
  simulation.runUntil(6000);
  expect(simulation.runsAll()).toBe(true);
  const first = simulation.coordinator()!;
  return { simulation, first, others: simulation.nodes.filter((node) => node !== first) };
}

/** Partitions the nodes in `side` from all other nodes. Every node still reaches the arbiter. */
function apart(simulation: MembershipSimulation, side: readonly SimNode[]): void {
  for (const one of side) {
    for (const other of simulation.nodes.filter((node) => !side.includes(node))) {
      simulation.cut.add(`${one.name}>${other.name}`).add(`${other.name}>${one.name}`);
    }
  }
}

describe.each([1, 2, 3])('seed %i', (seed) => {
  test.each(['a2', 'k2', 'd2'] as const)(
    'after a partition, the node that reaches clients takes over and keeps serving (mode %s)',
    (mode) => {
      const { simulation, first, others } = running(mode, seed);
      const [other] = others;
      first.health.reach = 'none';
      apart(simulation, [first]);
      simulation.runUntil(simulation.t + 2500);
      expect(simulation.holder('web')).toBe(other!.name);
      const ends = simulation.stat['lease'];
      for (const end = simulation.t + 15_000; simulation.t < end; simulation.runUntil(simulation.t + 100)) {
        expect(simulation.holder('web')).toBe(other!.name);
      }
      expect(simulation.stat['lease']).toBe(ends);
    },
  );

  test.each(['a2', 'k2', 'd2'] as const)(
    "a node that cannot reach clients does not win the arbiter's vote back after a restart (mode %s)",
    (mode) => {
      const { simulation, first, others } = running(mode, seed);
      first.health.reach = 'none';
      apart(simulation, [first]);
      simulation.runUntil(simulation.t + 2500);
      first.crash(false);
      first.start();
      first.health.reach = 'none';
      for (const end = simulation.t + 15_000; simulation.t < end; simulation.runUntil(simulation.t + 100)) {
        expect(simulation.holder('web')).toBe(others[0]!.name);
      }
    },
  );

  test.each(['a2', 'k2', 'd2'] as const)(
    'when neither partitioned node reaches clients, the first one that reaches them again serves (mode %s)',
    (mode) => {
      const { simulation, first, others } = running(mode, seed);
      const [other] = others;
      for (const { health } of simulation.nodes) health.reach = 'none';
      apart(simulation, [first]);
      simulation.runUntil(simulation.t + 3000);
      for (const end = simulation.t + 6000; simulation.t < end; simulation.runUntil(simulation.t + 100)) {
        expect(simulation.holder('web')).toBe(first.name);
      }
      other!.health.reach = 'well';
      simulation.runUntil(simulation.t + 3500);
      expect(simulation.holder('web')).toBe(other!.name);
    },
  );

  test.each(['a4', 'k4', 'd4'] as const)(
    "two of four nodes that cannot reach clients leave the arbiter's vote to the other two (mode %s)",
    (mode) => {
      const { simulation, first, others } = running(mode, seed);
      const side = [first, others[0]!];
      for (const { health } of side) health.reach = 'none';
      apart(simulation, side);
      simulation.runUntil(simulation.t + 4000);
      expect(others.slice(1).map(({ name }) => name)).toContain(simulation.holder('web'));
    },
  );

  test.each(['a2', 'k2', 'd2'] as const)(
    'a node whose peer is powered off keeps its lease even if it cannot reach clients (mode %s)',
    (mode) => {
      const { simulation, first, others } = running(mode, seed);
      others[0]!.crash(true);
      simulation.runUntil(simulation.t + (seed === 1 ? 100 : 4000));
      first.health.reach = 'none';
      for (const end = simulation.t + 6000; simulation.t < end; simulation.runUntil(simulation.t + 50)) {
        if (simulation.t > 7200) expect(simulation.holder('web')).toBe(first.name);
      }
    },
  );
});

test.each([
  ['reaches clients may campaign after the promise period', 'well', 2, 400],
  ['reaches no clients may campaign only after any other lease has expired', 'none', 2, 1000],
  ['is unsure whether it reaches clients may campaign only after any other lease has expired', 'doubtful', 2, 1000],
  ['reaches no clients but was the last one elected may campaign after the promise period', 'none', 1, 400],
] as const)(
  'when the coordinator stops updating the arbiter, a node waits before starting an election: one that %s',
  (_, reach, term, silentMs) => {
    const clusterState = makeClusterState(makeVersion(1, 1), {}, ['alpha', 'beta', '@arbiter']);
    const arbiterOf = (sinceMs: number): boolean => {
      const bench = new MembershipBench({
        mode: 'a2',
        record: { term, votedFor: term === 1 ? voter('alpha') : null, document: clusterState },
      });
      const record = { storageId: 'f'.repeat(32), term, votedFor: null, document: clusterState, beat: 1 };
      const seen = { record, stamp: { created: '1', modified: '1' }, since: 1000 };
      Object.assign(bench.state.arbiter!, { reach, seen, answeredAt: 1000 + sinceMs });
      return wouldArbiterGrantVote({ env: bench.env, state: bench.state, now: 1000 + sinceMs });
    };
    expect(arbiterOf(silentMs - 1)).toBe(false);
    expect(arbiterOf(silentMs)).toBe(true);
  },
);
