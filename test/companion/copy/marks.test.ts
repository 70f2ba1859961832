import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { wouldOverwriteTargetEdits } from '../../../src/companion/copy/delivery.js';
import {
  updateSourceMarker,
  whySourceFilesAreSuspect,
  MISSING_DIRECTORY_SUMMARY,
  parseCopyMarker,
  compareReplicaWithSource,
  type DirectoryScan,
  type CopyMarker,
} from '../../../src/companion/copy/marker.js';

const summary = (fingerprint: string) => ({ fingerprint, mount: '/srv', files: 3 });
const marker = (descent: CopyMarker['descent'], more = {}): CopyMarker => ({
  version: 1,
  descent,
  ...summary('f'),
  ...more,
});
const look = (had: CopyMarker | null, more = {}): DirectoryScan => ({ mark: had, ...summary('f'), ...more });
const open = (tenure: string, more = {}) => ({ open: { tenure, keeps: false, sight: summary('g'), ...more } });

test.each([
  ['current', look(marker({ a: 2 }))],
  ['behind', look(marker({ a: 1 }))],
  ['ahead', look(marker({ a: 3 }))],
  ['ahead', look(marker({ a: 1, b: 1 }))],
  ['changed', look(marker({ a: 1 }), summary('g'))],
  ['displaced', look(marker({ a: 1 }), MISSING_DIRECTORY_SUMMARY)],
  ['displaced', look(marker({ a: 1 }, { files: 0 }), { mount: '/', files: 0 })],
  ['behind', look(marker({ a: 1 }), { mount: '/' })],
  ['displaced', look(marker({ a: 1 }, open('alpha 1.5')), { ...summary('g'), mount: '/' })],
  ['displaced', look(marker({}, { ...MISSING_DIRECTORY_SUMMARY, ...open('alpha 1.5') }), MISSING_DIRECTORY_SUMMARY)],
  ['cut-off', look(marker({ a: 1 }, open('alpha 1.5')), summary('h'))],
  ['changed', look(marker({ a: 1 }, open('alpha 1.5', { hasEnded: true })), summary('h'))],
  ['unmarked', look(null)],
  ['half-copied', look(marker({ a: 1 }, open('alpha 1.5')), summary('g'))],
  ['changed', look(marker({ a: 1 }, open('alpha 1.2')), summary('g'))],
  ['behind', look(marker({ a: 1 }, open('alpha 1.2')))],
])(
  "a file copy destination is classified as %s by comparing its version marker with the source's (case %#)",
  (state, there) => {
    expect(compareReplicaWithSource(there, marker({ a: 2 }), 'alpha 1.5')).toBe(state);
  },
);

test.each([
  ['unmarked', ['new', 'attributes'], false],
  ['unmarked', ['changed'], true],
  ['unmarked', ['extra'], true],
  ['cut-off', ['new'], false],
  ['cut-off', ['changed'], true],
  ['cut-off', ['extra'], true],
  ['displaced', ['new'], true],
  ['changed', [], false],
  ['changed', ['new'], true],
  ['ahead', ['attributes'], true],
  ['behind', ['changed', 'extra'], false],
] as const)(
  'a file copy is flagged if it would lose data on the destination (destination %s, changes %j, flagged: %s)',
  (state, kinds, loses) => {
    const changes = kinds.map((kind) => ({ kind, name: 'x' }));
    expect(wouldOverwriteTargetEdits(state, changes)).toBe(loses);
  },
);

test.each([
  [look(marker({})), null],
  [look(marker({}), MISSING_DIRECTORY_SUMMARY), 'the directory does not exist on the active node'],
  [look(marker({}), { files: 0 }), 'the directory on the active node has become empty'],
  [look(marker({}, { files: 0 }), { files: 0 }), null],
  [
    look(marker({}), { mount: '/' }),
    'the source directory was on the file system mounted at /srv, but is now on the one mounted at /',
  ],
])('a missing, emptied or remounted copy source is flagged as suspect (case %#)', (here, doubt) => {
  expect(whySourceFilesAreSuspect(here)).toBe(doubt);
});

test('a corrupt version marker of a copied directory is treated as absent, and a marker in a newer format causes an error', () => {
  const whole = JSON.stringify(marker({ a: 1 }));
  expect(parseCopyMarker(whole)).toEqual(marker({ a: 1 }));
  for (const text of ['', 'null', '7', whole.slice(0, -5), '{"version":1}', whole.replace('"a":1', '"a":"x"')]) {
    expect(parseCopyMarker(text)).toBeNull();
  }
  expect(() => parseCopyMarker('{"version":2}')).toThrow('format version 2');
});

test('in any sequence of writes, file copies and lost version markers, no copy overwrites a write that its source lacks', async () => {
  const node = fc.nat(2);
  const step = fc.tuple(fc.constantFrom('write', 'copy', 'copy', 'copy', 'copy', 'copy', 'forget'), node, node);
  let copies = 0;
  const property = fc.property(fc.array(step, { minLength: 30, maxLength: 60 }), (steps) => {
    const nodes = [0, 1, 2].map(() => ({ writes: [] as number[], mark: null as CopyMarker | null }));
    const lookAt = (it: (typeof nodes)[number]): DirectoryScan => ({
      mark: it.mark,
      ...summary(`f${it.writes.join()}`),
    });
    for (const [i, [action, from, to]] of steps.entries()) {
      const [here, there] = [nodes[from]!, nodes[to]!];
      if (action === 'write') here.writes.push(i);
      if (action === 'forget') here.mark = null;
      if (action !== 'copy' || here === there) continue;
      here.mark = updateSourceMarker(lookAt(here), `${from} 1.1`);
      const kind = there.writes.length === 0 ? 'new' : 'changed';
      const changes = here.writes.join() === there.writes.join() ? [] : [{ kind, name: 'x' } as const];
      if (wouldOverwriteTargetEdits(compareReplicaWithSource(lookAt(there), here.mark, `${from} 1.1`), changes)) {
        continue;
      }
      expect(there.writes.filter((write) => !here.writes.includes(write))).toEqual([]);
      if (there.writes.length > 0 && changes.length > 0) copies++;
      there.writes = [...here.writes];
      there.mark = marker(here.mark.descent, summary(lookAt(there).fingerprint));
    }
  });
  await fc.assert(property, { numRuns: 500 });
  expect(copies).toBeGreaterThan(10);
});
