import fc from 'fast-check';
import { expect, test } from 'vitest';
import { losesSomething } from '../../src/copy/delivery.js';
import { advanced, doubtAbout, NO_FOLDER, readMark, standingOf, type Look, type Mark } from '../../src/copy/mark.js';

const sight = (fingerprint: string) => ({ fingerprint, mount: '/srv', files: 3 });
const mark = (descent: Mark['descent'], more = {}): Mark => ({ version: 1, descent, ...sight('f'), ...more });
const look = (had: Mark | null, more = {}): Look => ({ mark: had, ...sight('f'), ...more });
const open = (tenure: string, more = {}) => ({ open: { tenure, keeps: false, sight: sight('g'), ...more } });

test.each([
  ['current', look(mark({ a: 2 }))],
  ['behind', look(mark({ a: 1 }))],
  ['ahead', look(mark({ a: 3 }))],
  ['ahead', look(mark({ a: 1, b: 1 }))],
  ['changed', look(mark({ a: 1 }), sight('g'))],
  ['displaced', look(mark({ a: 1 }), NO_FOLDER)],
  ['displaced', look(mark({ a: 1 }, { files: 0 }), { mount: '/', files: 0 })],
  ['behind', look(mark({ a: 1 }), { mount: '/' })],
  ['displaced', look(mark({ a: 1 }, open('alpha 1.5')), { ...sight('g'), mount: '/' })],
  ['displaced', look(mark({}, { ...NO_FOLDER, ...open('alpha 1.5') }), NO_FOLDER)],
  ['cut-off', look(mark({ a: 1 }, open('alpha 1.5')), sight('h'))],
  ['changed', look(mark({ a: 1 }, open('alpha 1.5', { hasEnded: true })), sight('h'))],
  ['unmarked', look(null)],
  ['half-copied', look(mark({ a: 1 }, open('alpha 1.5')), sight('g'))],
  ['changed', look(mark({ a: 1 }, open('alpha 1.2')), sight('g'))],
  ['behind', look(mark({ a: 1 }, open('alpha 1.2')))],
])('another node is %s (%#)', (standing, there) => {
  expect(standingOf(there, mark({ a: 2 }), 'alpha 1.5')).toBe(standing);
});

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
] as const)('%s with %j loses something: %s', (standing, kinds, loses) => {
  const changes = kinds.map((kind) => ({ kind, name: 'x' }));
  expect(losesSomething(standing, changes)).toBe(loses);
});

test.each([
  [look(mark({})), null],
  [look(mark({}), NO_FOLDER), 'the folder does not exist here'],
  [look(mark({}), { files: 0 }), 'the folder here has lost all its files'],
  [look(mark({}, { files: 0 }), { files: 0 }), null],
  [look(mark({}), { mount: '/' }), 'the folder was on the file system at /srv, and is on that at / now'],
])('doubt about the source (%#)', (here, doubt) => {
  expect(doubtAbout(here)).toBe(doubt);
});

test('a damaged mark is none, and one of a later format is not passed over', () => {
  const whole = JSON.stringify(mark({ a: 1 }));
  expect(readMark(whole)).toEqual(mark({ a: 1 }));
  for (const text of ['', 'null', '7', whole.slice(0, -5), '{"version":1}', whole.replace('"a":1', '"a":"x"')])
    expect(readMark(text)).toBeNull();
  expect(() => readMark('{"version":2}')).toThrow('format 2');
});

test('however nodes write, copy and lose their marks, no copy replaces a write that its source lacks', () => {
  const node = fc.nat(2);
  const step = fc.tuple(fc.constantFrom('write', 'copy', 'copy', 'copy', 'copy', 'copy', 'forget'), node, node);
  let copies = 0;
  const story = fc.property(fc.array(step, { minLength: 30, maxLength: 60 }), (steps) => {
    const nodes = [0, 1, 2].map(() => ({ writes: [] as number[], mark: null as Mark | null }));
    const lookAt = (it: (typeof nodes)[number]): Look => ({ mark: it.mark, ...sight(`f${it.writes.join()}`) });
    for (const [i, [deed, from, to]] of steps.entries()) {
      const [here, there] = [nodes[from]!, nodes[to]!];
      if (deed === 'write') here.writes.push(i);
      if (deed === 'forget') here.mark = null;
      if (deed !== 'copy' || here === there) continue;
      here.mark = advanced(lookAt(here), `${from} 1.1`);
      const kind = there.writes.length === 0 ? 'new' : 'changed';
      const changes = here.writes.join() === there.writes.join() ? [] : [{ kind, name: 'x' } as const];
      if (losesSomething(standingOf(lookAt(there), here.mark, `${from} 1.1`), changes)) continue;
      expect(there.writes.filter((write) => !here.writes.includes(write))).toEqual([]);
      if (there.writes.length > 0 && changes.length > 0) copies++;
      there.writes = [...here.writes];
      there.mark = mark(here.mark.descent, sight(lookAt(there).fingerprint));
    }
  });
  fc.assert(story, { numRuns: 500 });
  expect(copies).toBeGreaterThan(10);
});
