/** Tests the choice of a culprit on matrices in which a second fault disguises the first. */

import { expect, test } from 'vitest';
import { findBlame } from '../../../../src/core/health/quality/blame.js';
import type { LossMatrix, MeasuredPath } from '../../../../src/core/health/quality/matrix.js';

const NICS = ['alpha/eth0', 'beta/eth0', 'alpha/eth1', 'beta/eth1'];
const SENT = 1000;

/** `lossOf` returns the percentage that a path loses, or null if congestion has spoiled all its samples. */
function blamedSenders(
  lossOf: (from: string, to: string) => number | null,
  witnesses: LossMatrix['witnesses'] = {},
  { sentTo = (_: string): number => SENT, omittedPercent = 0 } = {},
): string[] {
  const measure = (from: string, to: string): MeasuredPath => {
    const percent = lossOf(from, to);
    const sent = percent === null ? 0 : sentTo(to);
    const tally = { sent, lost: ((percent ?? 0) * sent) / 100 };
    const state = percent === null ? 'congested' : percent > 2 ? 'lossy' : 'clean';
    const large = { sent: tally.sent / 2, lost: tally.lost / 2 };
    const lossRatio = ((percent ?? 0) + omittedPercent) / 100;
    return { from, to, state, ...tally, large, total: tally, lossRatio, roundTripMs: null, jitterMs: null };
  };
  const paths = NICS.flatMap((from) => NICS.filter((to) => to !== from).map((to) => measure(from, to)));
  const matrix: LossMatrix = { paths, witnesses };
  return NICS.filter((nic) => findBlame(matrix, nic, 'sends') !== null);
}

const crossesTrunk = (from: string, to: string): boolean => from.endsWith('eth0') && to.endsWith('eth1');

test('a lossy trunk blames no NIC, although the only other NIC on its side is congested', () => {
  const lossOf = (from: string, to: string): number | null =>
    [from, to].includes('alpha/eth0') ? null : crossesTrunk(from, to) ? 20 : 0;
  expect(blamedSenders(lossOf)).toEqual([]);
});

test('a lossy trunk blames no NIC, although background loss makes the path on its own side lossy', () => {
  const lossOf = (from: string, to: string): number => (crossesTrunk(from, to) ? 22 : from.endsWith('eth0') ? 3 : 2);
  expect(blamedSenders(lossOf)).toEqual([]);
});

test('two lossy NICs are both blamed, although one is much worse', () => {
  const lossOf = (from: string, to: string): number =>
    (from === 'beta/eth0' ? 5 : 0) + ([from, to].includes('alpha/eth0') ? 30 : 0);
  expect(blamedSenders(lossOf)).toEqual(['alpha/eth0', 'beta/eth0']);
});

test('requests to the target that a trunk loses on their way back do not make background loss a fault of the sender', () => {
  const lossOf = (from: string, to: string): number => (crossesTrunk(to, from) ? 22 : 3);
  const witness = (lost: number) => ({ echo: { sent: 0, lost: 0 }, probe: { sent: 200, lost } });
  const witnesses = Object.fromEntries(NICS.map((nic) => [nic, witness(nic.endsWith('eth0') ? 50 : 2)]));
  expect(blamedSenders(lossOf, witnesses)).toEqual([]);
});

test('a lossy trunk blames no NIC, although the path on its own side has too few probes to look better', () => {
  const lossOf = (from: string, to: string): number => (crossesTrunk(from, to) ? 8 : from.endsWith('eth0') ? 4 : 2);
  expect(blamedSenders(lossOf, {}, { sentTo: (to) => (to.endsWith('eth0') ? 50 : SENT) })).toEqual([]);
});

test('a NIC is not blamed for a path whose receiver loses as much from every sender', () => {
  const lossOf = (from: string, to: string): number => (to === 'alpha/eth0' ? 4 : from === 'beta/eth0' ? 2 : 0.5);
  expect(blamedSenders(lossOf)).toEqual([]);
});

test('the ping targets blame no NIC if every path between the other NICs loses about as much', () => {
  const lossOf = (from: string, to: string): number => (from.at(-1) === to.at(-1) ? 4 : 8);
  const witness = (lost: number) => ({ echo: { sent: 0, lost: 0 }, probe: { sent: 150, lost } });
  const lostBy: Record<string, number> = { 'alpha/eth0': 12, 'beta/eth0': 8, 'alpha/eth1': 23, 'beta/eth1': 35 };
  expect(blamedSenders(lossOf, Object.fromEntries(NICS.map((nic) => [nic, witness(lostBy[nic]!)])))).toEqual([]);
});

test.each([
  ['is not blamed for a burst that the other paths have left out of their evidence', 2, []],
  ['is blamed although the other paths have had a much smaller burst', 0.5, ['alpha/eth0']],
])('a NIC %s', (_, omittedPercent, blamed) => {
  expect(blamedSenders((from) => (from === 'alpha/eth0' ? 9 : 0), {}, { omittedPercent })).toEqual(blamed);
});

test.each<[string, Record<string, number>, string[]]>([
  ['is not blamed if one path is lossy, and has lost no more than the others', { 'beta/eth1': 2.1 }, []],
  ['is blamed if one path is lossy, and has lost more than the others', { 'beta/eth1': 2.6 }, ['alpha/eth0']],
  ['is blamed if its paths to two partners are lossy', { 'beta/eth1': 2.1, 'alpha/eth1': 2.1 }, ['alpha/eth0']],
])('a NIC whose paths all lose probes %s', (_, percents, blamed) => {
  expect(blamedSenders((from, to) => (from === 'alpha/eth0' ? (percents[to] ?? 2) : 0))).toEqual(blamed);
});

test('common loss that the paths of one NIC have missed blames nobody', () => {
  const lossOf = (from: string, to: string): number =>
    from === 'alpha/eth0' ? 10 : [from, to].includes('beta/eth1') ? 0 : 8;
  expect(blamedSenders(lossOf)).toEqual([]);
});

test('two NICs that both lose what they send are both blamed', () => {
  expect(blamedSenders((from) => (from.endsWith('eth0') ? 10 : 0))).toEqual(['alpha/eth0', 'beta/eth0']);
});
