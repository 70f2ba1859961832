import { describe, expect, test } from 'vitest';
import type { Package } from '../../../src/base/cluster.js';
import { predictFailoverReadiness } from '../../../src/core/placement/reporting/failover-readiness.js';
import type { NodeSnapshot } from '../../../src/core/placement/state.js';
import {
  PROGRAM,
  TCP_CHECK,
  decidePlacementFor,
  makePackage,
  makeSnapshot,
  formatPlacementChanges,
  type SnapshotSetup,
} from './snapshots.js';

const nodes = ['alpha', 'beta'];
const required = [makePackage('web', { nodes, checks: [{ ...TCP_CHECK, required: true }, TCP_CHECK] })];
const leader = [makePackage('web', { nodes, checks: [{ ...TCP_CHECK, required: true, leader: true }] })];

const verdict = (passes: boolean | null, failing: number | null): Partial<NodeSnapshot> => ({
  checks: { web: { passes, failing, failure: passes === null ? 0 : 1 } },
});
const passes = verdict(true, null);
const passedEarlier = { checks: { web: { passes: true, failing: null, failure: 0 } } };
const unknown = verdict(null, null);
const failsRequired = verdict(false, 0);
const failsOptional = verdict(false, 1);
const dead = { ...passes, health: 'lost' as const };
const halted = { placements: ['web@alpha halt'], released: ['web'] };

describe('a required check', () => {
  test.each<[string, SnapshotSetup, string[]]>([
    ['prevents the first placement', { placements: [], nodes: { alpha: failsRequired, beta: unknown } }, []],
    [
      'without a result on the preferred node delays the first placement',
      { placements: [], nodes: { alpha: unknown, beta: passes }, young: /unknown/ },
      [],
    ],
    ['delays it only briefly', { placements: [], nodes: { alpha: unknown, beta: passes } }, ['web@beta']],
    [
      'that fails on the preferred node does not delay the first placement',
      { placements: [], nodes: { alpha: failsRequired, beta: passes }, young: /unknown/ },
      ['web@beta'],
    ],
    ['prevents a failover', { released: ['web'], nodes: { alpha: dead, beta: failsRequired } }, []],
    ['must have passed before a failover', { released: ['web'], nodes: { alpha: dead, beta: unknown } }, []],
    [
      'still allows a failover to a node that fails only an optional check',
      { released: ['web'], nodes: { alpha: dead, beta: failsOptional } },
      ['web@beta'],
    ],
    [
      'stops the package on a node where it fails',
      { nodes: { alpha: failsRequired, beta: failsRequired } },
      ['web@alpha halt'],
    ],
    [
      'that fails stops the package on a node that is shutting down, even with no other node available',
      { nodes: { alpha: { ...failsRequired, leaving: true }, beta: failsRequired } },
      ['web@alpha halt'],
    ],
    [
      'that fails stops the package on a node that cannot write its state, even with no other node available',
      { nodes: { alpha: { ...failsRequired, stores: false }, beta: failsRequired } },
      ['web@alpha halt'],
    ],
    [
      'that passes leaves the package on a node that cannot write its state',
      { nodes: { alpha: { ...passes, stores: false }, beta: failsRequired } },
      [],
    ],
    [
      'prefers a banned node that passes to one that fails an optional check',
      { placements: [], failed: { 'web@beta': 200_000 }, nodes: { alpha: failsOptional, beta: passes } },
      ['web@beta'],
    ],
    [
      'does not stop the package while a restarted daemon has no result yet',
      { nodes: { alpha: unknown, beta: passes } },
      [],
    ],
    ['keeps the package down until a node passes', { ...halted, nodes: { alpha: unknown, beta: failsRequired } }, []],
    [
      'lets the package resume on a node where it passes again',
      { ...halted, nodes: { alpha: passes, beta: failsRequired } },
      ['web@alpha'],
    ],
    [
      'sends the package to a node that fails only an optional check',
      { ...halted, nodes: { alpha: failsRequired, beta: failsOptional } },
      ['web@beta'],
    ],
    [
      'also blocks a move that an administrator requested',
      { ...halted, requestedNodes: { web: 'beta' }, nodes: { alpha: failsRequired, beta: failsRequired } },
      [],
    ],
  ])(
    'a package may run only on a node that passes its required health check: a required check %s',
    (_, setup, change) => {
      expect(
        formatPlacementChanges(decidePlacementFor({ packages: required, placements: ['web@alpha'], ...setup })),
      ).toEqual(change);
    },
  );

  test.each<[string, Partial<Package>, string[]]>([
    ['only addresses moves', {}, ['web@beta']],
    ['a program waits', { resources: [PROGRAM] }, []],
    ['exclusive storage waits', { exclusive: true }, []],
    ['a leader check waits', leader[0]!, []],
  ])('if the standby last passed before the failure, a stopped package with %s', (_, more, change) => {
    const setup = {
      ...halted,
      packages: [{ ...required[0]!, ...more }],
      nodes: { alpha: failsRequired, beta: passedEarlier },
    };
    expect(formatPlacementChanges(decidePlacementFor(setup))).toEqual(change);
  });

  test('a package that fails only an optional check stays until the standby passes again', () => {
    const setup = {
      packages: required,
      placements: ['web@alpha'],
      nodes: { alpha: failsOptional, beta: passedEarlier },
    };
    expect(formatPlacementChanges(decidePlacementFor(setup))).toEqual([]);
  });

  test("after a required health check fails, a repeated move is delayed, unless the check tests for a database's or other service's leader", () => {
    const setup: SnapshotSetup = {
      ...halted,
      nodes: { alpha: failsRequired, beta: passes },
      overrides: { packages: { web: { failovers: { count: 9, kind: 'service', backOffMs: 60_000 } } } },
    };
    expect(formatPlacementChanges(decidePlacementFor({ ...setup, packages: required }))).toEqual([]);
    expect(
      formatPlacementChanges(decidePlacementFor({ ...setup, packages: [{ ...leader[0]!, stopAfterMoves: 1 }] })),
    ).toEqual(['web@beta']);
  });
});

describe('the failover prediction in the status', () => {
  const predict = (setup: SnapshotSetup) =>
    predictFailoverReadiness(makeSnapshot({ placements: ['web@alpha'], ...setup }), () => false)['web'];

  test.each([
    ['passes', passes],
    ['has no result', unknown],
    ['fails a required check', failsRequired],
    ['fails an optional check', failsOptional],
  ])('the failover prediction matches the actual decision when the standby %s', (_, beta) => {
    const real = decidePlacementFor({
      packages: required,
      placements: ['web@alpha'],
      released: ['web'],
      nodes: { alpha: dead, beta },
    });
    const { ok, blockers } = predict({ packages: required, nodes: { alpha: passes, beta } })!;
    expect(ok).toBe(formatPlacementChanges(real).includes('web@beta'));
    expect(blockers.length === 0).toBe(beta === passes);
  });

  test('the prediction promises no failover that would wait for an operator, and reports an offline standby', () => {
    const withStandby = (beta: Partial<NodeSnapshot>) =>
      predictFailoverReadiness(
        makeSnapshot({ packages: required, placements: ['web@alpha'], nodes: { alpha: passes, beta } }),
        () => false,
        () => true,
      )['web'];
    expect(withStandby(passes)).toEqual({ ok: false, blockers: [{ code: 'no-fencing', node: 'alpha' }] });
    expect(withStandby(dead)).toMatchObject({ ok: false });
  });

  test("for a package that follows a replicated service's leader, the failover prediction warns about an offline replica but not about a working one", () => {
    expect(predict({ packages: leader, nodes: { alpha: passes, beta: failsRequired } })).toBeUndefined();
    const offline = { ...failsRequired, health: 'lost' as const };
    expect(predict({ packages: leader, nodes: { alpha: passes, beta: offline } })).toEqual({
      ok: false,
      blockers: [{ code: 'node-health', node: 'beta', health: 'lost' }],
    });
  });
});
