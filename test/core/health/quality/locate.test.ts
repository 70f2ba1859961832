/** Tests which places the locator names for a table of paths. A NIC's name ends with its switch, as in `h1/a`. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { locateFaults } from '../../../../src/core/health/quality/locate.js';
import type { Evidence, Path } from '../../../../src/core/health/quality/suspects.js';
import { nodeOf } from '../../../../src/core/health/state.js';
import type { FaultPlace } from '../../../../src/core/reporting/link-status.js';
import { SEED } from '../../../seed.js';

const DUAL = ['h1/a', 'h1/b', 'h2/a', 'h2/b'];
const CHAIN = ['h1/a', 'h2/a', 'h3/b', 'h4/b', 'h5/c', 'h6/c'];
const ROUTER = '10.77.0.254';

type Fails = (path: Path) => boolean;

const switchOf = (nic: string): string => nic.at(-1)!;
const at =
  (part: string): Fails =>
  ({ from, to }) =>
    from.includes(part) || to.includes(part);
const across: Fails = ({ from, to }) => (switchOf(from) === 'a') !== (switchOf(to) === 'a');

function table(nics: string[], fails: Fails, isKnown: Fails = () => true): Evidence {
  const paths = nics.flatMap((from) => nics.filter((to) => to !== from).map((to) => ({ from, to }))).filter(isKnown);
  return { faulty: paths.filter(fails), working: paths.filter((path) => !fails(path)) };
}

function nameOf(place: FaultPlace): string {
  switch (place.kind) {
    case 'interface':
      return `${place.nic} ${place.direction}`;
    case 'trunk':
      return place.sides
        .map((nics) => [...new Set(nics.map(switchOf))].join(''))
        .join(['>', '<', '-'][place.failsFrom ?? 2]);
    case 'switch':
      return `switch ${place.switch}`;
    case 'node':
      return place.nodes.join('+');
    case 'path':
      return `${place.from}>${place.to}`;
    case 'target':
    case 'network':
      return place.kind;
  }
}

function locate(nics: string[], evidence: Evidence, isWiringKnown = true): string[] {
  const attachments = Object.fromEntries(isWiringKnown ? nics.map((nic) => [nic, [{ switch: switchOf(nic) }]]) : []);
  const found = locateFaults(evidence, { nics, attachments, togetherMs: 2000 });
  return found.map(({ place, alternatives }) => [place, ...alternatives].map(nameOf).join(' | ')).sort();
}

/** Returns what h1 knows when these nodes have fallen silent at these times. */
function silence(silentSince: Record<string, number>): Evidence {
  const isSilent = (nic: string): boolean => nodeOf(nic) in silentSince;
  return {
    ...table(
      CHAIN,
      ({ from }) => isSilent(from),
      ({ to }) => !isSilent(to),
    ),
    silentSince,
  };
}

test.each<[string, string[], Fails, string[]]>([
  ['nothing', DUAL, () => false, []],
  ['a cable', DUAL, at('h1/a'), ['h1/a both']],
  [
    'one direction each of two cables',
    DUAL,
    ({ from, to }) => to === 'h1/a' || from === 'h2/b',
    ['h1/a receives', 'h2/b sends'],
  ],
  ['the trunk', DUAL, across, ['a-b']],
  ['one direction of the trunk', DUAL, (path) => across(path) && switchOf(path.from) === 'b', ['a<b']],
  ['a switch', DUAL, at('/b'), ['switch b']],
  ['the switch between two others', CHAIN, (path) => at('/b')(path) || across(path), ['switch b']],
  ['a trunk and a cable', CHAIN, (path) => across(path) || at('h6')(path), ['a-bc', 'h6/c both']],
  ['one path', DUAL, ({ from, to }) => from === 'h1/a' && to === 'h2/b', ['h1/a>h2/b']],
  ['one of the two paths of a pair', ['h1/a', 'h2/a'], ({ from }) => from === 'h1/a', ['h1/a sends | h2/a receives']],
  ['a NIC that is alone on its switch', CHAIN.slice(0, 3), at('h3'), ['h3/b both | a-b | switch b']],
])('the failure of %s is located', (_, nics, fails, expected) => {
  expect(locate(nics, table(nics, fails))).toEqual(expected);
});

test('without the wiring, a trunk is still found, and a switch is reported as its NICs', () => {
  expect(locate(DUAL, table(DUAL, across), false)).toEqual(['a-b']);
  expect(locate(DUAL, table(DUAL, at('/b')), false)).toMatchObject(
    [/^h1.b both/, /^h2.b both/].map((it) => expect.stringMatching(it) as unknown),
  );
  expect(
    locate(
      DUAL,
      table(DUAL, () => true),
      false,
    ),
  ).toEqual(['network']);
});

test.each<[string, Record<string, number>, string[]]>([
  ['one node', { h6: 0 }, ['h6 | h6/c sends']],
  ['the nodes of a switch at once', { h5: 0, h6: 100 }, ['ab-c | switch c | h5+h6']],
  ['nodes of different switches at once', { h4: 0, h6: 100 }, ['h4 | h4/b sends', 'h6 | h6/c sends']],
  [
    'the nodes of a switch, a minute apart',
    { h5: 0, h6: 60_000 },
    ['h5 | h5/c sends', 'h6 | h6/c sends | ab-c | switch c'],
  ],
])('the silence of %s names every place that fits', (_, silentSince, expected) => {
  expect(locate(CHAIN, silence(silentSince))).toEqual(expected);
});

test('a dead target is its own fault, unless it fell silent with a part of the network', () => {
  const withTarget = ({ faulty, ...rest }: Evidence, heardAt: number): Evidence => ({
    ...rest,
    faulty: [...faulty, { from: 'h1/a', to: ROUTER, heardAt }],
  });
  expect(locate(CHAIN, withTarget(silence({}), 0))).toEqual(['target']);
  expect(locate(CHAIN, withTarget(silence({ h5: 0, h6: 0 }), 0))).toEqual(['ab-c | switch c | h5+h6']);
  expect(locate(CHAIN, withTarget(silence({ h5: 0, h6: 0 }), 60_000))).toEqual(['ab-c | switch c | h5+h6', 'target']);
});

test('a NIC without a link explains its paths, whatever else would', () => {
  const evidence = table(DUAL.slice(1, 3), () => true);
  expect(locate(DUAL.slice(1, 3), { ...evidence, unplugged: ['h1/b'], silentSince: { h2: 0 } })).toEqual([
    'h1/b both | switch b',
  ]);
});

test('however few paths are known, one fault is found as one, and is among the places that are named', async () => {
  const faults = fc.constantFrom<[Fails, RegExp]>([at('h3'), /h3.b/], [across, /a[-<>]/], [at('/c'), /switch c/]);
  await fc.assert(
    fc.property(faults, fc.array(fc.boolean(), { minLength: 30, maxLength: 30 }), ([fails, truth], known) => {
      let next = 0;
      const evidence = table(CHAIN, fails, () => known[next++]!);
      fc.pre(evidence.faulty.length > 0);
      expect(locate(CHAIN, evidence)).toEqual([expect.stringMatching(truth)]);
    }),
    { seed: SEED, numRuns: 300 },
  );
});

test('a switch is not blamed alone if its links may have failed one after another', () => {
  const evidence = { ...table(CHAIN, at('/c')), isUndated: true as const };
  expect(locate(CHAIN, evidence)).toEqual([expect.stringMatching(/^switch c \| h5\/c both \| h6\/c both/)]);
});
