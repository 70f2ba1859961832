import { describe, expect, test } from 'vitest';
import type { NodeSnapshot } from '../../../../src/core/placement/state.js';
import {
  TCP_CHECK,
  decidePlacementFor,
  makePackage,
  formatPlacementChanges,
  type PlacementCase,
} from '../snapshots.js';

const lost = { health: 'lost' as const };

describe('placement of a package whose health check fails', () => {
  const packages = [makePackage('web', { checks: [TCP_CHECK] })];
  const fails = (failure = 5): Partial<NodeSnapshot> => ({ checks: { web: { passes: false, failing: 0, failure } } });
  const passes = (failure: number): Partial<NodeSnapshot> => ({
    checks: { web: { passes: true, failing: null, failure } },
  });
  const unknown: Partial<NodeSnapshot> = { checks: { web: { passes: null, failing: null, failure: 0 } } };

  test.each<PlacementCase & { alarm?: string }>([
    {
      what: 'a package stays where its check passes',
      placements: ['web@alpha'],
      nodes: { alpha: passes(1) },
      change: [],
    },
    {
      what: 'a failing package leaves if another node passed the check after the failure',
      placements: ['web@alpha'],
      nodes: { alpha: fails(), beta: passes(4), gamma: passes(5) },
      change: ['web@alpha halt'],
    },
    {
      what: 'a pass from before the failure is not trusted, so the package stays with an alarm',
      placements: ['web@alpha'],
      nodes: { alpha: fails(), beta: passes(4), gamma: unknown },
      change: [],
      alarm: 'check-failed-nowhere-to-go',
    },
    {
      what: 'no alarm is raised until the other nodes have had time to run the check',
      placements: ['web@alpha'],
      nodes: { alpha: fails(), beta: passes(4), gamma: unknown },
      young: /check-failed/,
      change: [],
    },
    {
      what: 'a package whose check fails on all nodes stays, with an alarm',
      placements: ['web@alpha'],
      nodes: { alpha: fails(), beta: fails(6), gamma: fails(7) },
      change: [],
      alarm: 'check-failed-nowhere-to-go',
    },
    {
      what: 'a package on an offline node moves to a node where its check passes',
      placements: ['web@alpha'],
      released: ['web'],
      nodes: { alpha: lost, beta: fails(), gamma: passes(1) },
      change: ['web@gamma'],
    },
    {
      what: 'a package on an offline node moves even if its check fails on all other nodes',
      placements: ['web@alpha'],
      released: ['web'],
      nodes: { alpha: lost, beta: fails(), gamma: fails() },
      change: ['web@beta'],
    },
    {
      what: 'an operator cannot move a package to a node where its check fails',
      placements: ['web@alpha'],
      nodes: { alpha: passes(1), beta: fails() },
      requestedNodes: { web: 'beta' },
      change: [],
    },
    {
      what: 'a failing package stays during the back-off, with an alarm',
      placements: ['web@alpha'],
      nodes: { alpha: fails(), beta: passes(5) },
      overrides: { packages: { web: { failovers: { count: 3, kind: 'service', backOffMs: 4000 } } } },
      change: [],
      alarm: 'too-many-moves',
    },
  ])('health check results determine whether and where a package moves: $what', ({ change, alarm, ...setup }) => {
    const found = decidePlacementFor({ packages, ...setup });
    expect(formatPlacementChanges(found)).toEqual(change);
    expect(found.verdicts['web']!.alarm).toBe(alarm);
  });
});
