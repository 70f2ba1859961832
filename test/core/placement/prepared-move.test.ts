import { describe, expect, test } from 'vitest';
import { changes, packageNamed, type Row } from './pictures.js';

const lost = { health: 'lost' as const };

describe('C7: a move that can be prepared is one change', () => {
  const wishes = { web: 'beta' };
  const prepares = true;
  const moving = { placements: ['web@beta from alpha'], wishes };
  const together = [packageNamed('web'), packageNamed('db', { dependsOn: ['web'] })];
  test.each<Row>([
    {
      what: 'the new node, and who gives',
      placements: ['web@alpha'],
      prepares,
      wishes,
      change: ['web@beta from alpha'],
    },
    {
      what: 'one that was halted half way waits for its giver',
      ...{ placements: ['web@beta halt from alpha'], wishes, prepares },
      change: [],
    },
    { what: 'there is nothing to do until it has come', prepares, ...moving, change: [] },
    {
      what: 'its holder is not heard: a halt could only be late',
      placements: ['web@alpha'],
      nodes: { alpha: { health: 'suspect' } },
      prepares,
      wishes,
      change: ['web@alpha halt'],
    },
    {
      what: 'what hangs together is halted first',
      packages: together,
      placements: ['web@alpha', 'db@alpha'],
      prepares,
      wishes,
      change: ['db@alpha halt'],
    },
    {
      what: 'who is about to receive one gives none meanwhile',
      packages: [packageNamed('web'), packageNamed('db')],
      placements: ['web@beta from alpha', 'db@beta'],
      prepares,
      wishes: { web: 'beta', db: 'gamma' },
      change: ['db@beta halt'],
    },
    {
      what: 'the new node dies before it was told: back',
      ...moving,
      nodes: { beta: lost },
      givers: { web: 'alpha' },
      prepares,
      change: ['web@alpha'],
    },
    {
      what: 'the new node does not store the order: back',
      ...moving,
      nodes: { beta: { hasStored: false, isBehind: true } },
      givers: { web: 'alpha' },
      prepares,
      change: ['web@alpha'],
    },
    {
      what: 'the new node dies, and the giver can store nothing: no way back',
      ...moving,
      nodes: { alpha: { stores: false }, beta: lost },
      givers: { web: 'alpha' },
      prepares,
      change: [],
    },
    {
      what: 'the new node dies after it was told: it may have it until its lease is over',
      ...moving,
      nodes: { beta: lost },
      prepares,
      change: [],
    },
  ])('$what', ({ change, ...told }) => expect(changes(told)).toEqual(change));
});
