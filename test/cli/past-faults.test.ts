import { expect, test } from 'vitest';
import { locatePastFaults, pastFaultText } from '../../src/cli/output/past-faults.js';
import { MINUTE_MS } from '../../src/client/link-history.js';

const NICS = ['alpha/eth0', 'beta/eth0', 'gamma/eth0', 'delta/eth0'];

/** `losses` has a character for each minute of a path: `x` if it was dead, `.` if it was unknown, or the loss in tenths. */
function report(nics: string[], minutes: number, losses: (from: string, to: string) => string | false): string[] {
  const paths = nics.flatMap((from) =>
    nics.flatMap((to) => {
      if (from === to || from.split('/')[1] !== to.split('/')[1]) return [];
      const points = [...(losses(from, to) || '').padEnd(minutes, '0')].flatMap((mark, i) => {
        const lossRatio = mark === 'x' ? 1 : Number(mark) / 10;
        return mark === '.' ? [] : { at: (i + 1) * MINUTE_MS, spanMs: MINUTE_MS, lossRatio, peakLossRatio: lossRatio };
      });
      return { from, to, points };
    }),
  );
  const until = minutes * MINUTE_MS;
  return locatePastFaults({ until, stepMs: MINUTE_MS, paths, spanMs: 86_400_000 }).map((fault) => {
    const { points } = paths.find(({ from, to }) => from === fault.paths[0]!.from && to === fault.paths[0]!.to)!;
    return pastFaultText(fault, points, until)!.replaceAll('1970-01-01 ', '');
  });
}

const touches = (nic: string, from: string, to: string): boolean => from === nic || to === nic;
const isLeft = (nic: string): boolean => NICS.indexOf(nic) < 2;

test.each<{ why: string; losses: (from: string, to: string) => string | false; lines: string[] }>([
  { why: 'a clean history', losses: () => false, lines: [] },
  {
    why: 'a pulled cable, with some loss before it counts as dead',
    losses: (from, to) => touches('alpha/eth0', from, to) && '01xx',
    lines: ['alpha/eth0 was dead for about 2 min between 00:02 and 00:04 UTC.'],
  },
  {
    why: 'a cable that is still pulled',
    losses: (from, to) => touches('beta/eth0', from, to) && 'xx'.padStart(20, '0'),
    lines: ['beta/eth0 is still dead, after about 2 min without frames since 00:18 UTC.'],
  },
  {
    why: 'a one-way loss with a pause',
    losses: (from) => from === 'gamma/eth0' && '0303',
    lines: ['The link from gamma/eth0 lost 20% of its frames between 00:01 and 00:04 UTC.'],
  },
  {
    why: 'a dead trunk',
    losses: (from, to) => isLeft(from) !== isLeft(to) && '0x',
    lines: [
      'The link between (alpha/eth0, beta/eth0) and (delta/eth0, gamma/eth0) was dead for about 1 min between 00:01 and 00:02 UTC.',
    ],
  },
  {
    why: 'two faults in turn, the longer one first',
    losses: (from, to) =>
      `${touches('alpha/eth0', from, to) ? 'x' : '0'}000${touches('beta/eth0', from, to) ? 'xxx' : ''}`,
    lines: [
      'beta/eth0 was dead for about 3 min between 00:04 and 00:07 UTC.',
      'alpha/eth0 was dead for about 1 min between 00:00 and 00:01 UTC.',
    ],
  },
  {
    why: 'two overlapping faults, each with its own times',
    losses: (from, to) => (touches('alpha/eth0', from, to) ? 'xxxx' : touches('beta/eth0', from, to) && '00xx'),
    lines: [
      'alpha/eth0 was dead for about 4 min between 00:00 and 00:04 UTC.',
      'beta/eth0 was dead for about 2 min between 00:02 and 00:04 UTC.',
    ],
  },
  {
    why: 'loss on one path, which no interface explains',
    losses: (from, to) => from === 'alpha/eth0' && to === 'beta/eth0' && '1',
    lines: ['The path alpha/eth0 → beta/eth0 lost 10% of its frames between 00:00 and 00:01 UTC.'],
  },
])('the history names $why', ({ losses, lines }) => {
  expect(report(NICS, 20, losses).map((line) => line.replace('60 s', '1 min'))).toEqual(lines);
});

test('neither end of a lone pair is blamed, and the other network does not count as evidence', () => {
  const nics = ['alpha/eth0', 'beta/eth0', 'alpha/eth1', 'beta/eth1'];
  expect(report(nics, 5, (from) => from.endsWith('eth1') && '0xx')).toEqual([
    expect.stringMatching(/^The path \w+\/eth1 → \w+\/eth1, like 1 other, was dead/),
  ]);
});
