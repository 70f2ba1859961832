import { expect, test } from 'vitest';
import { CATALOG } from '../../../src/render/alarm/catalog.js';
import { createFact, STATE_KINDS, type ProblemKind } from '../../../src/render/diagnosis/fact.js';

const KINDS = Object.keys({ ...CATALOG, ...STATE_KINDS }) as ProblemKind[];
const ABOUT = { package: 'postgres', node: 'server01', peer: 'server02', nic: 'enp3s0f1', net: 'backbone' };

test('every subject is complete, is unlike its recovery, and fits in 80 characters with a prefix', () => {
  for (const kind of KINDS) {
    const { subject, recovery } = createFact('server01', kind, ABOUT, '');
    expect(subject).not.toBe(recovery);
    for (const text of [subject, recovery]) {
      expect(text).not.toMatch(/undefined|[{}]/);
      expect(`[production] CRITICAL ${text}`.length, text).toBeLessThanOrEqual(80);
    }
  }
});

test('a problem that only one node sees has a different key on each node, and any other problem has one key', () => {
  for (const kind of KINDS) {
    const [first, second] = ['alpha', 'beta'].map((node) => createFact(node, kind, ABOUT, ''));
    // The key of a kind that is told apart by node has the name from `about`.
    const namesNode = first!.key.includes(ABOUT.node);
    expect(first!.key === second!.key, kind).toBe(first!.scope !== 'node' || namesNode);
  }
});

test('an alarm of another version has a key and a subject', () => {
  expect(createFact('alpha', 'future' as ProblemKind, { node: 'alpha' }, '')).toMatchObject({
    key: 'future alpha',
    subject: 'alpha has the alarm future',
  });
});
