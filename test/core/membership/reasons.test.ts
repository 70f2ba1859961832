/** Why each package is where it is stands in the document, as far as there is room. */
import { describe, expect, it } from 'vitest';
import type { Cluster } from '../../src/config/cluster.js';
import { readDocument, type Document, type Placement, type Reason } from '../../src/membership/document.js';
import { documentBytesMax } from '../../src/membership/document-size.js';
import { reasonsOf, withReasons } from '../../src/membership/reasons.js';

const EPOCH = { term: 1, revision: 2 };
const LOST: Reason = { cause: 'node-lost', text: 'alpha is lost' };
const FAILED: Reason = { cause: 'not-started', text: 'it did not start on beta' };

function clusterOf(names: readonly string[]): Cluster {
  const nodes = ['alpha', 'beta', 'gamma'].map((name) => ({ name, nets: [] }));
  return { nodes, packages: names.map((name) => ({ name })), digest: 'd'.repeat(64) } as unknown as Cluster;
}

function documentWith(placed: Record<string, string | null>): Document {
  const placements = Object.fromEntries(
    Object.entries(placed).map(([name, node]) => [name, { node, epoch: EPOCH, state: 'run' as const }]),
  );
  const orders = { clusterHalted: false, haltedNodes: [], removedNodes: [], packages: {} };
  const voters = { next: [{ name: 'alpha', storageId: 'a'.repeat(32) }] };
  return { version: EPOCH, voters, placements, orders, digest: 'd'.repeat(64) };
}

/** That package goes there, for that reason. */
function moved(before: Document, to: Record<string, string>, why: Reason, state: 'run' | 'halt' = 'run'): Document {
  const names = Object.keys(before.placements);
  const changed = Object.entries(to).map(([name, node]): [string, Placement] => [
    name,
    { ...before.placements[name], node, epoch: EPOCH, state },
  ]);
  const next: Document = { ...before, placements: { ...before.placements, ...Object.fromEntries(changed) } };
  return withReasons(clusterOf(names), before, next, Object.fromEntries(Object.keys(to).map((name) => [name, why])));
}

describe('reasons', () => {
  it('the newest, and the one for which it came to its node', () => {
    const there = moved(documentWith({ web: 'alpha' }), { web: 'beta' }, LOST);
    expect(reasonsOf(there, 'web')).toEqual([{ ...LOST, from: 'alpha' }]);
    const halted = moved(there, { web: 'beta' }, { cause: 'package-halted', text: 'an operator halted it' }, 'halt');
    expect(reasonsOf(halted, 'web').map(({ cause }) => cause)).toEqual(['package-halted', 'node-lost']);
    const again = moved(halted, { web: 'beta' }, { cause: 'resumed', text: '' });
    expect(reasonsOf(again, 'web').map(({ cause }) => cause)).toEqual(['resumed', 'node-lost']);
    expect(Object.keys(again.reasons!)).toHaveLength(2);
    expect(reasonsOf(moved(again, { web: 'gamma' }, FAILED), 'web')).toEqual([{ ...FAILED, from: 'beta' }]);
  });

  it('packages that go for one reason share it, and those that stay are as they were', () => {
    const before = moved(documentWith({ web: 'alpha', mail: 'alpha', store: 'gamma' }), { store: 'beta' }, FAILED);
    const after = moved(before, { web: 'beta', mail: 'beta' }, LOST);
    expect(after.placements['store']).toBe(before.placements['store']);
    expect(Object.values(after.reasons!)).toEqual([
      { ...FAILED, from: 'gamma' },
      { ...LOST, from: 'alpha' },
    ]);
  });

  it('a document never outgrows the room that was made for it: the newest reasons stay', () => {
    const names = Array.from({ length: 60 }, (_, i) => `p${i}`);
    const room = documentBytesMax(clusterOf(names));
    let document = documentWith(Object.fromEntries(names.map((name) => [name, 'alpha'])));
    for (const name of names) {
      document = moved(document, { [name]: 'beta' }, { cause: 'not-started', text: `${name} ${'x'.repeat(500)}` });
      expect(JSON.stringify(document).length).toBeLessThanOrEqual(room);
      expect(reasonsOf(document, name)).toHaveLength(1);
    }
  });

  it('a damaged one is left out and costs nothing else; a document without any is read as before', () => {
    const document = moved(documentWith({ web: 'alpha', mail: 'alpha' }), { web: 'beta' }, LOST);
    expect(readDocument(JSON.parse(JSON.stringify(document)))).toEqual(document);
    const damaged = { ...document, reasons: { 0: 'lost' } };
    expect(reasonsOf(readDocument(damaged)!, 'web')).toEqual([]);
    expect(readDocument(damaged)!.placements['web']).toMatchObject({ node: 'beta', state: 'run' });
    const older = documentWith({ web: 'alpha' });
    expect(readDocument(older)).toEqual(older);
  });
});
