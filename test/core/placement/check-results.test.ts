import { describe, expect, test } from 'vitest';
import type { NodePicture } from '../../src/package/state.js';
import { CHECK, decided, packageNamed, shown, type Row } from './pictures.js';

const lost = { health: 'lost' as const };

describe('a check that fails', () => {
  const packages = [packageNamed('web', { checks: [CHECK] })];
  const fails = (failure = 5): Partial<NodePicture> => ({ checks: { web: { passes: false, failing: 0, failure } } });
  const passes = (failure: number): Partial<NodePicture> => ({
    checks: { web: { passes: true, failing: null, failure } },
  });
  const unknown: Partial<NodePicture> = { checks: { web: { passes: null, failing: null, failure: 0 } } };

  test.each<Row & { alarm?: string }>([
    { what: 'passes: stays', placements: ['web@alpha'], nodes: { alpha: passes(1) }, change: [] },
    {
      what: 'leaves for a node that passed after that',
      placements: ['web@alpha'],
      nodes: { alpha: fails(), beta: passes(4), gamma: passes(5) },
      change: ['web@alpha halt'],
    },
    {
      what: 'what passed before may fail for the same reason',
      placements: ['web@alpha'],
      nodes: { alpha: fails(), beta: passes(4), gamma: unknown },
      change: [],
      alarm: 'check-failed-nowhere-to-go',
    },
    {
      what: 'no alarm before the others had time to look',
      placements: ['web@alpha'],
      nodes: { alpha: fails(), beta: passes(4), gamma: unknown },
      young: /check-failed/,
      change: [],
    },
    {
      what: 'it fails everywhere: stays, with an alarm',
      placements: ['web@alpha'],
      nodes: { alpha: fails(), beta: fails(6), gamma: fails(7) },
      change: [],
      alarm: 'check-failed-nowhere-to-go',
    },
    {
      what: 'its node is lost: to one where it passes',
      placements: ['web@alpha'],
      released: ['web'],
      nodes: { alpha: lost, beta: fails(), gamma: passes(1) },
      change: ['web@gamma'],
    },
    {
      what: 'its node is lost, and it fails on all others: better there than nowhere',
      placements: ['web@alpha'],
      released: ['web'],
      nodes: { alpha: lost, beta: fails(), gamma: fails() },
      change: ['web@beta'],
    },
    {
      what: 'an operator does not move it to where it fails',
      placements: ['web@alpha'],
      nodes: { alpha: passes(1), beta: fails() },
      wishes: { web: 'beta' },
      change: [],
    },
    {
      what: 'too many moves: stays, with an alarm',
      placements: ['web@alpha'],
      nodes: { alpha: fails(), beta: passes(5) },
      moves: { web: [50_000, 60_000, 70_000] },
      change: [],
      alarm: 'too-many-moves',
    },
  ])('$what', ({ change, alarm, ...told }) => {
    const found = decided({ packages, ...told });
    expect(shown(found)).toEqual(change);
    expect(found.verdicts['web']!.alarm).toBe(alarm);
  });
});
