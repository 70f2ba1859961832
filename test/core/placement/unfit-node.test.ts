/** Nodes that are heard, and yet no place for a package: whoever is there leaves, whoever is on the way goes elsewhere. */
import { describe, expect, test } from 'vitest';
import { planOf } from '../../src/package/order.js';
import { failure } from '../../src/package/placement.js';
import { changes, packageNamed, picture, type Row, type Told } from './pictures.js';

const full = { stores: false };
const silent = { answers: false };
const slow = { keepsLease: false };
const behind = { hasStored: false, isBehind: true };
/** It owes its word for a moment only. */
const storing = { hasStored: false };
const lost = { health: 'lost' as const };
const placements = ['web@alpha'];
const halting = ['web@alpha halt'];
const released = ['web'];
const wishes = { web: 'gamma' };

describe('where a package goes', () => {
  test.each<Row>([
    { what: 'not where the disk takes nothing', nodes: { alpha: full }, change: ['web@beta'] },
    { what: 'not where the coordinator gets no answer', nodes: { alpha: silent }, change: ['web@beta'] },
    { what: 'not where leases do not last', nodes: { alpha: slow }, change: ['web@beta'] },
    { what: 'but rather there than nowhere', nodes: { alpha: slow, beta: lost, gamma: full }, change: ['web@alpha'] },
    {
      what: 'not to where the order to halt is still not stored after a heartbeat',
      placements: halting,
      released,
      wishes,
      nodes: { gamma: behind },
      change: ['web@alpha'],
    },
    {
      what: 'and it waits for that word as long',
      placements: halting,
      released,
      wishes,
      nodes: { gamma: storing },
      change: [],
    },
    {
      what: 'but not if its former node is lost: nothing could be taken back',
      placements,
      released,
      nodes: { alpha: lost, beta: storing },
      change: ['web@beta'],
    },
  ])('$what', ({ change, ...told }) => expect(changes(told)).toEqual(change));
});

describe('what is there', () => {
  test.each<Row>([
    { what: 'is not told to halt where no order is stored', placements, nodes: { alpha: full }, change: [] },
    { what: 'but goes when that lease is over', placements, released, nodes: { alpha: full }, change: ['web@beta'] },
    {
      what: 'the same where no answer comes',
      placements,
      released,
      nodes: { alpha: silent },
      change: ['web@beta'],
    },
    { what: 'leaves a node that keeps no lease', placements, nodes: { alpha: slow }, change: ['web@alpha halt'] },
    { what: 'which has a moment', placements, nodes: { alpha: slow }, young: /loses-lease/, change: [] },
    {
      what: 'and stays where no other node keeps one',
      placements,
      nodes: { alpha: slow, beta: slow, gamma: slow },
      change: [],
    },
    {
      what: 'or where it was moved too often',
      placements,
      nodes: { alpha: slow },
      moves: { web: [99_000, 99_100, 99_200] },
      change: [],
    },
    {
      what: 'stays on a node that is behind: that says nothing of what runs',
      placements,
      nodes: { alpha: behind },
      change: [],
    },
    {
      what: 'leaves a dead node though an operator has just sent it there',
      placements: ['web@gamma'],
      released,
      wishes,
      nodes: { gamma: lost },
      change: ['web@alpha'],
    },
    {
      what: 'and one whose disk takes nothing',
      placements: ['web@gamma'],
      released,
      wishes,
      nodes: { gamma: full },
      change: ['web@alpha'],
    },
    {
      what: 'but not one that is only suspect',
      placements: ['web@gamma'],
      wishes,
      nodes: { gamma: { health: 'suspect' } },
      change: [],
    },
    {
      what: 'is not halted while its node is silent: what is known of that is old',
      placements,
      nodes: { alpha: { health: 'suspect', ...slow } },
      change: [],
    },
    {
      what: 'unless an operator wants it',
      placements,
      nodes: { alpha: { health: 'suspect' } },
      orders: { packages: { web: { halted: true } } },
      change: ['web@alpha halt'],
    },
  ])('$what', ({ change, ...told }) => expect(changes(told)).toEqual(change));

  test('what depends on it is not halted either while their node is silent', () => {
    const packages = [packageNamed('db'), packageNamed('web', { dependsOn: ['db'] })];
    const told: Told = { packages, placements: ['db@alpha', 'web@alpha'] };
    expect(changes({ ...told, nodes: { alpha: slow } })).toEqual(['web@alpha halt']);
    expect(changes({ ...told, nodes: { alpha: { health: 'suspect', ...slow } } })).toEqual([]);
  });

  test('all that depends on it comes along from a node that takes no orders', () => {
    const packages = [packageNamed('db'), packageNamed('web', { dependsOn: ['db'] })];
    const told: Told = { packages, placements: ['db@alpha', 'web@alpha'], released: ['db', 'web'] };
    expect(changes({ ...told, nodes: { alpha: full } })).toContain('db@beta');
  });
});

describe('an operator', () => {
  const move = { ask: 'package-move', package: 'web', to: 'gamma' } as const;
  const said = (told: Told): unknown =>
    planOf(picture({ placements, ...told }), { node: 'alpha', request: move, at: {} });
  const refused = (why: string): unknown => ({ refused: `no other node can receive web: ${why}` });

  test('is told why a node is no place for it', () => {
    expect(said({ nodes: { gamma: full } })).toEqual(refused('gamma cannot store: its state directory takes nothing'));
    expect(said({ nodes: { gamma: silent } })).toEqual(refused('gamma is heard, but does not answer the coordinator'));
    const dying = { ...silent, health: 'suspect' as const };
    expect(said({ nodes: { gamma: dying } })).toEqual(refused('gamma does not answer the coordinator'));
    expect(said({ nodes: { gamma: slow } })).toEqual(refused('gamma loses its lease again and again'));
    expect(said({ nodes: { gamma: behind } })).toEqual(refused('gamma has not stored the last order yet'));
  });

  test('may send it from one slow node to another, and start there what is down', () => {
    expect(said({ nodes: { alpha: slow, gamma: slow } })).toHaveProperty('plan');
    expect(said({ placements: halting, nodes: { gamma: slow } })).toHaveProperty('plan');
  });

  test('waits no longer for a package whose new node died', () => {
    const at = (told: Told): string | null => failure(picture({ placements: ['web@gamma'], ...told }), 'web', 'gamma');
    expect(at({})).toBeNull();
    expect(at({ nodes: { gamma: lost } })).toBe('gamma is lost');
    const jobs = { web: { state: 'starting' as const, epoch: null, held: true } };
    expect(at({ nodes: { gamma: { jobs } } })).toBe('it did not start on gamma');
    expect(at({ nodes: { gamma: { jobs } }, young: /not-running/ })).toBeNull();
  });
});
