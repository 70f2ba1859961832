import { expect, test } from 'vitest';
import { LAST_RELEASE } from '../release.js';
import type { ContenderName } from './contenders.js';
import { END_MS, type History } from './history.js';
import { judgeHistory, judgePlays, type SitePlayer } from './judge.js';
import { findKnownHarm, KNOWN_HARMS } from './known-harms.js';
import type { Play } from './play.js';
import { shortenHistory } from './shorten.js';
import { tradeOffsAgainst, type TradeOffKind } from './trade-offs.js';

const ALL = tradeOffsAgainst('staying-put');

/** All times are in seconds. `arrivals` maps the time of each arrival to its node. */
function played(arrivals: Record<number, string>, down: [number, number][], heldUntil = END_MS / 1000): Play {
  const entries = Object.entries(arrivals).map(([at, node]) => ({ node, fromMs: Number(at) * 1000 }));
  return {
    stays: entries.map((stay, i) => ({ ...stay, toMs: entries[i + 1]?.fromMs ?? END_MS })),
    clients: [{ downtime: down.map(([from, to]) => ({ fromMs: from * 1000, toMs: to * 1000 })), resets: [] }],
    restarts: [],
    usesUplink: false,
    held: [{ fromMs: 0, toMs: heldUntil * 1000 }],
  };
}

const historyOf = (faults: History['faults']): History => ({ seed: 1, site: { nics: ['eth0'] }, faults });
const cutOfBetaAt = (seconds: number) => [{ text: 'cut beta.eth0', node: 'beta', fromMs: seconds * 1000 }];
const STAYS = played({ 0: 'alpha' }, []);
const MOVES = { 0: 'alpha', 10: 'beta' };
const DOWN = played({ 0: 'alpha' }, [[10, 50]]);
const withResetAt = (seconds: number, play: Play): Play => ({
  ...play,
  clients: [{ ...play.clients[0]!, resets: [seconds * 1000] }],
});
const withClientsOf = (...plays: Play[]): Play => ({ ...plays[0]!, clients: plays.flatMap(({ clients }) => clients) });
const blocksWithRepairOf = (repaired: string) =>
  ['alpha', 'beta'].map((node) => ({
    text: `block-port ${node} 80`,
    node,
    fromMs: 7000,
    ...(node === repaired && { repairedMs: 25_000 }),
  }));

test.each([
  { why: 'it is within the spread', candidate: played({ 0: 'alpha' }, [[10, 12]]), verdict: { is: 'no-worse' } },
  { why: 'it is beyond the spread', candidate: played({ 0: 'alpha' }, [[10, 12.1]]), kind: 'same-node-serves-worse' },
  { why: 'nobody has the address', candidate: played({ 0: 'alpha' }, [[10, 50]], 10), kind: 'no-node-serves' },
  { why: 'a harmful move is kept', candidate: played(MOVES, [[10, 50]]), kind: 'moved-to-worse-node' },
  {
    why: 'a helpful move is missed',
    candidate: played({ 0: 'alpha' }, [[10, 50]]),
    reference: played(MOVES, []),
    kind: 'stayed-on-worse-node',
  },
  {
    why: 'a harmful move is undone in time',
    candidate: played({ ...MOVES, 18: 'alpha' }, [[9, 18]]),
    verdict: { is: 'trade-off', kinds: ['move-undone'] },
  },
  {
    why: 'the clients had lost nothing before that move',
    candidate: played({ ...MOVES, 18: 'alpha' }, [[10, 18]]),
    kind: 'moved-to-worse-node',
  },
  {
    why: 'only the second client suffers',
    candidate: withClientsOf(STAYS, DOWN),
    reference: withClientsOf(STAYS, STAYS),
    kind: 'same-node-serves-worse',
  },
  {
    why: 'the hash spares another client',
    candidate: withClientsOf(STAYS, DOWN),
    reference: withClientsOf(DOWN, STAYS),
    verdict: { is: 'no-worse' },
  },
  {
    why: 'a needless move resets a connection',
    candidate: withResetAt(10, played(MOVES, [])),
    kind: 'needless-disruption',
  },
  {
    why: 'a needless move restarts a program',
    candidate: { ...played(MOVES, []), restarts: [10_000] },
    kind: 'needless-disruption',
  },
  {
    why: 'the reset ends an outage',
    candidate: withResetAt(10, played(MOVES, [])),
    reference: DOWN,
    verdict: { is: 'no-worse' },
  },
  {
    why: 'the reset follows a loss of multicast',
    candidate: withResetAt(10, played(MOVES, [])),
    faults: [{ text: 'drop-multicast in alpha.eth0', node: 'alpha', fromMs: 7000 }],
    verdict: { is: 'trade-off', kinds: ['multicast-loss-left'] },
  },
  {
    why: 'the reset follows a loss on the uplink',
    candidate: { ...withResetAt(10, played(MOVES, [])), usesUplink: true },
    faults: [{ text: 'loss 20% alpha.wan0 both', node: 'alpha', fromMs: 7000 }],
    verdict: { is: 'trade-off', kinds: ['faulty-uplink-left'] },
  },
  {
    why: 'the package does not use that uplink',
    candidate: withResetAt(10, played(MOVES, [])),
    faults: [{ text: 'loss 20% alpha.wan0 both', node: 'alpha', fromMs: 7000 }],
    kind: 'needless-disruption',
  },
  {
    why: 'the candidate has less downtime, but is down at the end',
    candidate: played({ 0: 'alpha' }, [[49, 50]]),
    reference: played({ 0: 'alpha' }, [[10, 30]]),
    verdict: { is: 'worse', endsDown: true },
  },
  {
    why: 'two nodes are blocked, and the package stays on the second',
    candidate: played(MOVES, [[7, 50]]),
    reference: played({ 0: 'alpha' }, [[7, 25]]),
    faults: blocksWithRepairOf('alpha'),
    verdict: { is: 'trade-off', kinds: ['blocked-on-two-nodes'] },
  },
  {
    why: 'it is back on the first while both are blocked',
    candidate: played({ ...MOVES, 18: 'alpha', 25: 'gamma' }, [[7, 25]]),
    reference: played({ 0: 'alpha', 12: 'gamma' }, [[7, 12]]),
    faults: blocksWithRepairOf('beta'),
    kind: 'moved-to-worse-node',
  },
  {
    why: 'it bounces between the blocked nodes',
    candidate: { ...played({ ...MOVES, 14: 'alpha', 18: 'beta' }, [[7, 50]]), restarts: [10_000, 14_000, 18_000] },
    reference: played({ 0: 'alpha' }, [[7, 50]]),
    faults: blocksWithRepairOf('neither'),
    kind: 'needless-disruption',
  },
  {
    why: 'the clients had not noticed the block on the first node',
    candidate: played(MOVES, [[10, 50]]),
    faults: blocksWithRepairOf('neither'),
    kind: 'moved-to-worse-node',
  },
  {
    why: 'their only loss was on a node before that one',
    candidate: played({ 0: 'gamma', 8: 'alpha', 14: 'beta' }, [
      [7, 8],
      [14, 50],
    ]),
    faults: blocksWithRepairOf('neither'),
    kind: 'moved-to-worse-node',
  },
  {
    why: 'it returns to the first instead, which is not repaired',
    candidate: played({ ...MOVES, 18: 'alpha' }, [[7, 50]]),
    reference: played(MOVES, [[7, 25]]),
    faults: blocksWithRepairOf('beta'),
    verdict: { is: 'worse', endsDown: true },
  },
  {
    why: 'it is undone too late',
    candidate: played({ ...MOVES, 23: 'alpha' }, [[9, 23]]),
    kind: 'moved-to-worse-node',
  },
  {
    why: 'the history ends before it can be undone',
    candidate: played({ 0: 'alpha', 45: 'beta' }, [[44, 50]]),
    verdict: { is: 'trade-off', kinds: ['move-undone'] },
  },
  {
    why: 'it is undone late, because the new link flaps',
    candidate: played({ ...MOVES, 35: 'alpha' }, [[9, 35]]),
    faults: [{ text: 'flap beta.eth0 1s 1s 9', node: 'beta', fromMs: 12_000 }],
    verdict: { is: 'trade-off', kinds: ['trial-interrupted'] },
  },
  {
    why: 'the new link flaps, and the move is never undone',
    candidate: played({ 0: 'alpha', 25: 'beta' }, [[24, 50]]),
    faults: [{ text: 'flap beta.eth0 1s 1s 2', node: 'beta', fromMs: 27_000 }],
    kind: 'moved-to-worse-node',
  },
  {
    why: 'it is undone, but repeated',
    candidate: played({ ...MOVES, 14: 'alpha', 20: 'beta', 24: 'alpha' }, [
      [9, 14],
      [20, 24],
    ]),
    kind: 'moved-to-worse-node',
  },
  {
    why: 'the fault begins after the move',
    candidate: played(MOVES, [[20, 30]]),
    faults: cutOfBetaAt(20),
    verdict: { is: 'trade-off', kinds: ['fault-after-move'] },
  },
  {
    why: 'that fault is never left',
    candidate: played(MOVES, [[20, 50]]),
    faults: cutOfBetaAt(20),
    kind: 'moved-to-worse-node',
  },
  {
    why: 'only the reference returns to a link that has flapped',
    candidate: played(MOVES, [[20, 30]]),
    reference: played({ ...MOVES, 24: 'alpha' }, [[20, 24]]),
    faults: [{ text: 'flap alpha.eth0 1s 1s 4', node: 'alpha', fromMs: 2000 }],
    verdict: { is: 'trade-off', kinds: ['flapped-node-avoided'] },
  },
  {
    why: 'the candidate stays behind a firewall instead',
    candidate: played(MOVES, [[20, 30]]),
    reference: played({ ...MOVES, 24: 'alpha' }, [[20, 24]]),
    faults: [
      { text: 'flap alpha.eth0 1s 1s 4', node: 'alpha', fromMs: 2000 },
      { text: 'block-port beta 80', node: 'beta', fromMs: 2000 },
    ],
    kind: 'moved-to-worse-node',
  },
  {
    why: 'the fault was there before',
    candidate: played(MOVES, [[10, 20]]),
    faults: cutOfBetaAt(9),
    kind: 'moved-to-worse-node',
  },
])('the judge classifies a history in which $why', ({ candidate, reference = STAYS, faults = [], kind, verdict }) => {
  expect(judgePlays({ history: historyOf(faults), candidate, reference }, ALL)).toMatchObject(
    verdict ?? { is: 'worse', kind },
  );
});

test.each<{ bond: 'lacp' | 'active-backup'; node: string; down: [number, number][]; is: string }>([
  { bond: 'lacp', node: 'alpha', down: [], is: 'trade-off' },
  { bond: 'lacp', node: 'alpha', down: [[10, 20]], is: 'worse' },
  { bond: 'lacp', node: 'beta', down: [], is: 'worse' },
  { bond: 'active-backup', node: 'alpha', down: [], is: 'worse' },
])('a move off alpha with a dead $bond member on $node and the downtime $down is $is', ({ bond, node, down, is }) => {
  const history = historyOf([{ text: `drop out ${node}.eth1`, node, fromMs: 7000 }]);
  history.site.bond = { kind: bond };
  const candidate = withResetAt(10, played(MOVES, down));
  expect(judgePlays({ history, candidate, reference: STAYS }, ALL)).toMatchObject({ is });
});

test.each([
  { text: 'loss 5% beta.eth0 both', is: 'trade-off' },
  { text: 'loss 5% beta.eth0 both', repairedMs: 30_000, is: 'worse' },
  { text: 'loss 5% beta.hb0 both', is: 'worse' },
  { text: 'loss 20% beta.eth0 in', is: 'worse' },
  { text: 'loss 20% beta.eth0 both', is: 'worse' },
])('a move from a passing loss of 20% to $text, repaired at $repairedMs, is $is', ({ is, ...fault }) => {
  const history = historyOf([
    { text: 'loss 20% alpha.eth0 out', node: 'alpha', fromMs: 7000, repairedMs: 20_000 },
    { ...fault, node: 'beta', fromMs: 7000 },
  ]);
  const [candidate, reference] = [played(MOVES, [[7, 50]]), played({ 0: 'alpha' }, [[7, 20]])];
  expect(judgePlays({ history, candidate, reference }, ALL)).toMatchObject({ is });
});

test.each([
  { fault: { text: 'switch-off left' }, is: 'trade-off' },
  { fault: { text: 'service-off beta vip', node: 'beta' }, is: 'trade-off' },
  { fault: { text: 'switch-off heart' }, is: 'worse' },
  { fault: { text: 'flap beta.hb0 1s 1s 9', node: 'beta' }, is: 'worse' },
])('a move that is undone late after $fault.text is $is', ({ fault, is }) => {
  const history = historyOf([{ ...fault, fromMs: 12_000 }]);
  const candidate = played({ ...MOVES, 35: 'alpha' }, [[9, 35]]);
  expect(judgePlays({ history, candidate, reference: STAYS }, ALL)).toMatchObject({ is });
});

test.each<{ candidate: ContenderName; reference: ContenderName; is: string }>([
  { candidate: 'current', reference: 'staying-put', is: 'trade-off' },
  { candidate: 'current', reference: LAST_RELEASE, is: 'worse' },
  { candidate: 'return-once', reference: LAST_RELEASE, is: 'worse' },
])(
  'harm that the last release accepted is $is for $candidate against $reference',
  async ({ candidate, reference, is }) => {
    const contender = (name: ContenderName, play: Play): SitePlayer => ({ name, play: () => Promise.resolve([play]) });
    const undone = played({ ...MOVES, 18: 'alpha' }, [[9, 18]]);
    const verdict = await judgeHistory(historyOf([]), contender(candidate, undone), contender(reference, STAYS));
    expect(verdict).toMatchObject({ is });
  },
);

test.each([
  { worseWith: [1], is: 'no-worse' },
  { worseWith: [1, 3], is: 'worse' },
])('a history that is worse with the timing seeds $worseWith is $is', async ({ worseWith, is }) => {
  const contender = (seeds: number[]): SitePlayer => ({
    name: 'current',
    play: (_, seed) => Promise.resolve([STAYS, seeds.includes(seed) ? played(MOVES, [[10, 50]]) : STAYS]),
  });
  expect(await judgeHistory(historyOf([]), contender(worseWith), contender([]))).toMatchObject({ is });
});

const OF_SHORT_PULLS: TradeOffKind[] = ['first-pull-forgiven', 'second-pull-restarts', 'switch-return-unannounced'];

const pull = (from: number, to: number, text = 'cut alpha.eth0') => ({
  text,
  fromMs: 1000 * from,
  repairedMs: 1000 * to,
});

test.each([
  { why: 'the second outage of a cable', faults: [pull(10, 11), pull(20, 23)], until: 23, is: 'trade-off' },
  { why: 'its third outage', faults: [pull(10, 11), pull(15, 16), pull(20, 23)], until: 23, is: 'worse' },
  { why: 'a long second outage', faults: [pull(10, 11), pull(20, 24)], until: 24, is: 'worse' },
  { why: 'a restart after the second outage', faults: [pull(10, 11), pull(20, 23)], until: 31, is: 'worse' },
  {
    why: 'a short delay after a switch returns',
    faults: [pull(19, 20, 'switch-off left')],
    until: 22.5,
    is: 'trade-off',
  },
  { why: 'a longer delay', faults: [pull(19, 20, 'switch-off left')], until: 22.7, is: 'worse' },
])('with the trade-offs of short pulls, the verdict on $why is $is', ({ faults, until, is }) => {
  const candidate = played({ 0: 'alpha' }, [[20, until]]);
  const comparison = { history: historyOf(faults), candidate, reference: played({ 0: 'alpha', 11: 'beta' }, []) };
  expect(judgePlays(comparison, OF_SHORT_PULLS)).toMatchObject({ is });
});

test.each([
  { until: 35, referenceUntil: 29, is: 'trade-off' },
  { until: 41, referenceUntil: 29, is: 'worse' },
  { until: 22, referenceUntil: 12, is: 'worse' },
])(
  'against a reference that is down from the first pull until $referenceUntil s, a restart until $until s is $is',
  ({ until, referenceUntil, is }) => {
    const candidate = played({ 0: 'alpha' }, [
      [10, 13],
      [16, until],
    ]);
    const reference = played({ 0: 'alpha' }, [[10, referenceUntil]]);
    const history = historyOf([pull(10, 12), pull(16, 18)]);
    expect(judgePlays({ history, candidate, reference }, OF_SHORT_PULLS)).toMatchObject({ is });
  },
);

test('a later restart is not excused if the candidate has not served between the two pulls', () => {
  const history = historyOf([pull(10, 12), pull(16, 18)]);
  const comparison = {
    history,
    candidate: played({ 0: 'alpha' }, [[10, 35]]),
    reference: played({ 0: 'alpha' }, [[10, 29]]),
  };
  expect(judgePlays(comparison, OF_SHORT_PULLS)).toMatchObject({ is: 'worse' });
});

test('a known harm excuses only its own seed and kind, and only against staying put', () => {
  const { seed, kind } = KNOWN_HARMS[0]!;
  expect(findKnownHarm(seed, kind, 'staying-put')).toBe(KNOWN_HARMS[0]);
  expect(findKnownHarm(seed, kind, LAST_RELEASE)).toBeUndefined();
  expect(findKnownHarm(seed + 1, kind, 'staying-put')).toBeUndefined();
  expect(findKnownHarm(seed, 'no-node-serves', 'staying-put')).toBeUndefined();
});

test('a shortened history keeps only the faults and the settings that it needs', async () => {
  const faults = ['a', 'b', 'c'].map((text) => ({ text, fromMs: 0 }));
  const settings = { net: { announceRate: 5, targets: [] } };
  const history: History = { seed: 1, site: { nics: ['eth0'], suppressesArp: true, virtualIps: 2, settings }, faults };
  const isWorse = ({ site, faults: left }: History) =>
    Promise.resolve(left.includes(faults[1]!) && site.virtualIps === 2 && 'announceRate' in site.settings!.net!);
  expect(await shortenHistory(history, isWorse)).toEqual({
    seed: 1,
    site: { nics: ['eth0'], virtualIps: 2, settings: { net: { announceRate: 5 } } },
    faults: [faults[1]],
  });
});
