/** Tests each safeguard in "Optional moves" of docs/operating/automatic-actions.md. The slow suite has the longer histories. */

import { describe, expect, test } from 'vitest';
import { decidePlacements } from '../../../../src/core/placement/decision.js';
import { withUpdatedFailoverCounts } from '../../../../src/core/placement/policies/damping.js';
import type { ClusterSnapshot } from '../../../../src/core/placement/state.js';
import { NO_FACTS } from '../../../../src/core/reachability/facts.js';
import type { PackageReachability, ReachabilityFacts } from '../../../../src/core/reachability/state.js';
import { formatPlacementChanges, makePackage, makeSnapshot, type SnapshotSetup } from '../snapshots.js';
import { flap, startSite } from './site-lab.js';

interface Situation extends SnapshotSetup {
  facts?: Partial<ReachabilityFacts>;
  /** The time for which every condition has lasted. */
  lastedMs?: number;
  /** The package's previous optional move. */
  previous?: { backOffMs: number; agoMs: number };
}

const NOW = 1_000_000;
const NODES = ['alpha', 'beta'];
const MOVES = ['web@beta from alpha'];

/** Decides about a package that runs on alpha, and whose only standby is beta. */
function decide({ facts, lastedMs = Infinity, previous, ...setup }: Situation) {
  const packages = [makePackage('web', { nodes: NODES })];
  const base = makeSnapshot({ now: NOW, packages, placements: ['web@alpha'], prepares: true, ...setup });
  const state = facts?.failingOn ? 'unreachable' : 'reachable';
  // The placement stage reads only these fields.
  const web = { facts: { ...NO_FACTS, ...facts }, finding: { state, text: '' }, holds: {} } as PackageReachability;
  const snapshot: ClusterSnapshot = {
    ...base,
    reachability: { web },
    lasts: (_, ms) => lastedMs >= ms,
  };
  if (previous) {
    const optionalMoves = { count: 1, kind: 'service', backOffMs: previous.backOffMs } as const;
    snapshot.clusterState.orders.packages = { web: { optionalMoves } };
    snapshot.memory.optionalMoves = { web: { count: 1, resets: 0, at: NOW - previous.agoMs } };
  }
  const { orders: overrides } = snapshot.clusterState;
  const { verdicts, change } = decidePlacements(snapshot, overrides);
  return { verdicts, change, orders: withUpdatedFailoverCounts(snapshot, overrides, verdicts, change) };
}

const changes = (situation: Situation): string[] => formatPlacementChanges(decide(situation));

const lossy = (cleaner: string[]): Situation => ({
  nodes: { alpha: { lossyNets: { public: { isLossy: true, cleaner } } } },
});
const failedPort = (lackingFailedListener: string[]): Situation => ({
  packages: [makePackage('web', { nodes: NODES, reachability: { failover: true } })],
  facts: { failingOn: 'alpha', isAnswering: true, lackingFailedListener },
});
const withoutIpv6 = (reportsIpv6: boolean): Situation => ({
  nodes: {
    alpha: { refusedAddresses: [{ package: 'web', address: 'fd77::100', lacksIpv6: true }] },
    beta: { reportsIpv6 },
  },
});
const FAILBACK: Situation = { packages: [makePackage('web', { nodes: ['beta', 'alpha'], failback: 'automatic' })] };
const UNREACHABLE: Situation = { facts: { failingOn: 'alpha' } };

const OPTIONAL_MOVES = [
  { cause: 'lossy-link', situation: lossy(['beta']) },
  { cause: 'probe-failed', situation: failedPort([]) },
  { cause: 'address-refused', situation: withoutIpv6(true) },
  { cause: 'failback', situation: FAILBACK },
];

test.for(OPTIONAL_MOVES)('$cause moves the package if no safeguard applies', ({ cause, situation }) => {
  expect(changes(situation)).toEqual(MOVES);
  expect(decide(situation).verdicts['web']).toMatchObject({ cause, isOptional: true });
});

describe('the destination must have shown that it is better', () => {
  test.for([
    { why: 'its link is not measured to be clean', situation: lossy([]) },
    { why: 'it lacks the listener of the failed port', situation: failedPort(['beta']) },
    { why: 'it reports nothing about IPv6', situation: withoutIpv6(false) },
  ])('so the package stays if $why', ({ situation }) => {
    expect(changes(situation)).toEqual([]);
  });

  test('so the package stays if the destination shares the outages of a flapping link', async () => {
    const { lab, inject, heal, wait, moves } = await startSite();
    const faults = ['cut alpha.eth0', 'switch-mute left'];
    for (let outage = 1; outage <= 5; outage++) {
      for (const fault of faults) await inject(fault);
      await wait(1);
      for (const fault of faults) await heal(fault);
      await wait(1);
    }
    expect((await lab.status('alpha'))!.packages[0]!.netsLossy).toEqual(['lan']);
    expect(moves()).toEqual([]);
  });

  test('so one brief outage moves nothing, although a link that flaps does', async () => {
    const { lab, play, moves } = await startSite();
    await play(flap('alpha', 1), 2);
    expect((await lab.status('alpha'))!.packages[0]!.netsLossy ?? []).toEqual([]);
    await play(flap('alpha', 5), 2);
    expect(moves()).toEqual([]);
    await lab.runUntil(lab.now() + 7000);
    expect(moves()).toEqual(['lossy-link beta']);
  });
});

describe('the trial', () => {
  test('undoes a move into a firewall, and the node is avoided until reset-failed', async () => {
    const { lab, inject, heal, play, wait, moves, avoided } = await startSite();
    await inject('block-port beta 80');
    await play(flap('alpha', 30), 32);
    expect(moves()).toEqual(['lossy-link beta', 'moved-back alpha']);
    expect(await avoided()).toContainEqual(
      expect.objectContaining({ cause: 'was-unreachable', node: 'beta', ends: 'time' }),
    );
    await heal('block-port beta 80');
    await lab.runCommand('beta', ['package', 'reset-failed', 'vip']);
    await wait(8);
    expect(moves().slice(2)).toEqual(['lossy-link beta']);
  });

  test('undoes a failback whose clients fail late in the first minute', async () => {
    const { play, heal, wait, moves } = await startSite({ package: { failback: 'automatic', failbackDelay: '1s' } });
    await play('service-off alpha vip', 8);
    await heal('service-off alpha vip');
    for (let second = 0; second < 20 && moves().length < 2; second++) await wait(1);
    await wait(45);
    await play('block-port alpha 80', 14);
    expect(moves()).toEqual(['check-failed beta', 'failback alpha', 'moved-back beta']);
  });

  test.for(OPTIONAL_MOVES)('keeps $cause from trying a node again that has failed it', ({ situation }) => {
    for (const failure of [{ avoided: ['beta'] }, { failedOn: ['beta'] }]) {
      expect(changes({ ...situation, facts: { ...situation.facts, ...failure } })).toEqual([]);
    }
  });
});

describe('the back-off', () => {
  test.for(OPTIONAL_MOVES)('delays $cause until it ends', ({ situation }) => {
    expect(changes({ ...situation, previous: { backOffMs: 5000, agoMs: 4999 } })).toEqual([]);
    expect(changes({ ...situation, previous: { backOffMs: 5000, agoMs: 5000 } })).toEqual(MOVES);
  });

  test.for(OPTIONAL_MOVES)('doubles with each $cause, from 5 s up to five minutes', ({ situation }) => {
    const backOffsMs: number[] = [];
    for (let move = 1; move <= 8; move++) {
      const backOffMs = backOffsMs.at(-1);
      const { orders: overrides } = decide({
        ...situation,
        ...(backOffMs && { previous: { backOffMs, agoMs: backOffMs } }),
      });
      backOffsMs.push(overrides.packages['web']!.optionalMoves!.backOffMs);
    }
    expect(backOffsMs.map((ms) => ms / 1000)).toEqual([5, 10, 20, 40, 80, 160, 300, 300]);
  });
});

test('reset-failed ends the back-off', async () => {
  const { lab, play, wait, moves, avoided } = await startSite();
  const backOffs = async () => (await avoided()).filter(({ cause }) => cause === 'move-backs-off');
  await play(flap('alpha', 4), 5);
  for (let step = 0; step < 10 && moves().length === 0; step++) await wait(0.5);
  await wait(0.5);
  expect(await backOffs()).toHaveLength(1);
  await lab.runCommand('beta', ['package', 'reset-failed', 'vip']);
  await wait(0.5);
  expect(await backOffs()).toEqual([]);
});

describe('the safeguards never delay', () => {
  const previous = { backOffMs: 300_000, agoMs: 0 };

  test('an unreachable package, which moves after 2 s', () => {
    expect(changes({ ...UNREACHABLE, previous, lastedMs: 1999 })).toEqual([]);
    expect(changes({ ...UNREACHABLE, previous, lastedMs: 2000 })).toEqual(MOVES);
  });

  test.for<{ why: string; situation: Situation }>([
    { why: 'a failover', situation: { nodes: { alpha: { nets: { public: false } } } } },
    { why: "an operator's move", situation: { requestedNodes: { web: 'beta' } } },
  ])('$why to an avoided node', ({ situation }) => {
    expect(changes({ ...situation, previous, facts: { avoided: ['beta'] } })).toEqual(MOVES);
  });
});
