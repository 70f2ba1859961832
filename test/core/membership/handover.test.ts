/** C7: a move of addresses that is prepared. Web is served by beta and goes to gamma, or to the coordinator alpha itself. */
import { describe, expect, test, vi } from 'vitest';
import type { Cluster } from '../../src/config/cluster.js';
import { encodeAbilities } from '../../src/frame/abilities.js';
import type { Part } from '../../src/frame/part.js';
import { encodeStanding, type Standing } from '../../src/frame/standing.js';
import type { Placement, Version } from '../../src/membership/document.js';
import * as member from '../../src/membership/member.js';
import { documentOf, ids, on, Stand, v } from './stand.js';
vi.mock('../../src/health/monitor.js', () => import('./fake-health.js'));

const E0 = v(1, 2);
const E1 = v(1, 3);

const propose = (stand: Stand, change: member.DocumentChange): Version | null =>
  member.propose(stand.world, stand.state, stand.now, change, 'operator', []);
const move = (stand: Stand, node: string, giver = 'beta'): Version | null =>
  propose(stand, { placements: { web: { node, state: 'run', giver: { node: giver } } } });
const placed = (stand: Stand): Placement => stand.state.record.document!.placements['web']!;
const served = (stand: Stand): string[] => Object.keys(member.mayServe(stand.world, stand.state, stand.now));
const told = (stand: Stand, node: string): Version => stand.last(node, 'append').committed;

/** Alpha coordinates, beta serves web. */
function coordinator(): Stand {
  const stand = Stand.coordinator();
  propose(stand, { placements: { web: { node: 'beta', state: 'run' } } });
  stand.hearAnswer('gamma', 2, E0);
  stand.hearAnswer('beta', 2, E0, ['web']);
  return stand;
}

describe('the coordinator', () => {
  test('tells the giver once the receiver has stored the move, and the receiver once the giver has let go', () => {
    const stand = coordinator();
    expect(move(stand, 'gamma')).toEqual(E1);
    expect(placed(stand)).toEqual({ node: 'gamma', epoch: E1, state: 'run', giver: { node: 'beta', epoch: E0 } });
    stand.hearAnswer('beta', 3, E1, ['web']);
    expect([told(stand, 'beta'), told(stand, 'gamma')]).toEqual([E0, E0]);
    stand.hearAnswer('gamma', 3, E1);
    expect([told(stand, 'beta'), told(stand, 'gamma')]).toEqual([E1, E0]);
    stand.hearAnswer('beta', 4, E1);
    expect([told(stand, 'beta'), told(stand, 'gamma')]).toEqual([E1, E1]);
  });

  test('asks only the node whose turn it is; the others, and one that did not answer, when the round is repeated', () => {
    const stand = coordinator();
    const rounds = () => ['beta', 'gamma'].map((node) => stand.last(node, 'append').sequence);
    move(stand, 'gamma');
    stand.hearAnswer('beta', 3, E1, ['web']);
    const [before = 0] = rounds();
    expect(rounds()).toEqual([before, before]);
    stand.hearAnswer('gamma', 3, E1);
    expect(rounds()).toEqual([before + 1, before]);
    const first = stand.last('beta', 'append');
    stand.wakeUntil(stand.now + stand.world.cluster.timing.heartbeatMs / 4);
    expect(rounds()).toEqual([before + 1, before + 1]);
    expect(stand.last('beta', 'append')).not.toBe(first);
  });

  test('tells all at once of a halt that comes in the middle of it', () => {
    const stand = coordinator();
    move(stand, 'gamma');
    stand.hearAnswer('gamma', 3, E1);
    const halt = propose(stand, { placements: { web: { node: 'gamma', state: 'halt' } } })!;
    stand.hearAnswer('gamma', 4, halt);
    expect(told(stand, 'beta')).toEqual(halt);
  });

  test('starts itself, too, only when the giver has let go', () => {
    const stand = coordinator();
    move(stand, 'alpha');
    stand.hearAnswer('gamma', 3, E1);
    stand.hearAnswer('beta', 3, E1, ['web']);
    expect(served(stand)).toEqual([]);
    stand.hearAnswer('beta', 4, E1);
    expect(served(stand)).toEqual(['web']);
  });

  test('as the giver serves on until the receiver has stored the move', () => {
    const stand = Stand.coordinator();
    propose(stand, { placements: { web: { node: 'alpha', state: 'run' } } });
    stand.hearAnswer('beta', 2, E0);
    stand.job('web', true, 'running', E0);
    move(stand, 'gamma', 'alpha');
    stand.hearAnswer('beta', 3, E1);
    expect(served(stand)).toEqual(['web']);
    stand.hearAnswer('gamma', 3, E1);
    expect(served(stand)).toEqual([]);
    expect(told(stand, 'gamma')).toEqual(E0);
    stand.job('web', false);
    stand.wakeUntil(stand.now);
    expect(told(stand, 'gamma')).toEqual(E1);
  });

  test('takes a move back whose receiver was told nothing, and that never hears of it', () => {
    const stand = coordinator();
    move(stand, 'gamma');
    stand.hearAnswer('beta', 3, E1, ['web']);
    expect(member.giverOf(stand.state, 'web')).toBe('beta');
    expect(propose(stand, { placements: { web: { node: 'beta', state: 'run' } } })).toEqual(v(1, 4));
    // Beta was not told either: it goes on in its epoch, and clients notice nothing.
    expect(placed(stand)).toEqual({ node: 'beta', epoch: E0, state: 'run' });
    stand.hearAnswer('beta', 4, v(1, 4), ['web']);
    stand.wakeUntil(stand.now + 100);
    expect(told(stand, 'beta')).toEqual(v(1, 4));
    expect(told(stand, 'gamma')).toEqual(E0);
    stand.hearAnswer('gamma', 4, v(1, 4));
    stand.wakeUntil(stand.now + 100);
    expect(told(stand, 'gamma')).toEqual(v(1, 4));
  });

  test('gives it to nobody else once the receiver was told', () => {
    const stand = coordinator();
    move(stand, 'gamma');
    stand.hearAnswer('gamma', 3, E1);
    stand.hearAnswer('beta', 4, E1);
    expect(member.giverOf(stand.state, 'web')).toBe(null);
    expect(propose(stand, { placements: { web: { node: 'beta', state: 'run' } } })).toBe(null);
    expect(member.isReleased(stand.world, stand.state, stand.now, 'web')).toBe(false);
  });

  test('resumes a move that was halted half way only when the giver has let go', () => {
    const stand = coordinator();
    const resume = () => propose(stand, { placements: { web: { node: 'gamma', state: 'run' } } });
    move(stand, 'gamma');
    stand.hearAnswer('gamma', 3, E1);
    const halt = propose(stand, { placements: { web: { node: 'gamma', state: 'halt' } } })!;
    stand.hearAnswer('gamma', 4, halt);
    expect(resume()).toBeNull();
    stand.hearAnswer('beta', 4, halt);
    expect(resume()).not.toBeNull();
    expect(placed(stand)).toEqual({ node: 'gamma', epoch: v(1, 5), state: 'run' });
  });

  test('takes the giver out of the document when the receiver runs it', () => {
    const stand = coordinator();
    move(stand, 'gamma');
    stand.hearAnswer('gamma', 3, E1);
    stand.hearAnswer('beta', 4, E1);
    expect(placed(stand)).toHaveProperty('giver');
    stand.hearWords('gamma', { jobs: { web: { state: 'running', epoch: E1, held: true } } });
    expect(placed(stand)).toEqual({ node: 'gamma', epoch: E1, state: 'run' });
  });

  test('that is new asks the giver itself', () => {
    const web: Placement = { node: 'gamma', epoch: v(0, 5), state: 'run', giver: { node: 'beta', epoch: v(0, 4) } };
    const stand = Stand.coordinator({ record: { document: documentOf(v(0, 5), { web }) } });
    stand.hearAnswer('gamma', 2, v(1, 6));
    stand.hearAnswer('beta', 2, v(1, 6), ['web']);
    expect(told(stand, 'gamma').term).toBe(0);
    expect(member.giverOf(stand.state, 'web')).toBe(null);
    stand.hearAnswer('beta', 3, v(1, 6));
    expect(told(stand, 'gamma')).toEqual(v(1, 6));
  });
});

test('the giver serves on until it is told, and then starts it no more', () => {
  const stand = new Stand();
  stand.to(2000).hearAppend('beta', 1, 1, documentOf(E0, on('alpha', E0)));
  stand.hearGrant('beta', 900, { need: E0, committed: E0 });
  stand.job('web', true, 'running', E0);
  const web: Placement = { node: 'gamma', epoch: E1, state: 'run', giver: { node: 'alpha', epoch: E0 } };
  stand.hearAppend('beta', 1, 2, documentOf(E1, { web }), E0);
  expect(served(stand)).toEqual(['web']);
  stand.hearAppend('beta', 1, 3, undefined, E1);
  expect(served(stand)).toEqual([]);
  stand.job('web', false, 'suspended', E0);
  expect(served(stand)).toEqual([]);
});

describe('a move is prepared', () => {
  const speak = (stand: Stand, node: string, abilities: Part[]): void => {
    const words: Standing = { storageId: ids[node]!, term: 1, role: 'follower', version: E0, leaving: false, jobs: {} };
    stand.hearParts(node, [encodeStanding(words, stand.packages), ...abilities]);
  };
  const mayPrepare = (stand: Stand): boolean => member.mayPrepareMove(stand.world, stand.state, stand.now, 'web');

  test('only where every node that is heard knows how', () => {
    const stand = coordinator();
    speak(stand, 'beta', [encodeAbilities('0.2.0')]);
    speak(stand, 'gamma', []);
    expect(mayPrepare(stand)).toBe(false);
    speak(stand, 'gamma', [encodeAbilities('0.2.0')]);
    expect(mayPrepare(stand)).toBe(true);
  });

  test.each<[string, (cluster: Cluster) => Cluster]>([
    ['fence: lifetime', (cluster) => ({ ...cluster, fence: 'lifetime' })],
    ['an address with a MAC', withMac],
  ])('not with %s, for the gate alone does not keep it from being in two places', (_, change) => {
    const stand = Stand.coordinator({ change });
    for (const node of ['beta', 'gamma']) speak(stand, node, [encodeAbilities('0.2.0')]);
    expect(mayPrepare(stand)).toBe(false);
  });
});

function withMac(cluster: Cluster): Cluster {
  const [web, ...others] = cluster.packages;
  const resources = web!.resources.map((one) => ({ ...one, mac: '02:00:00:00:00:01' }));
  return { ...cluster, packages: [{ ...web!, resources }, ...others] };
}
