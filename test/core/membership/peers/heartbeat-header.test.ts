/** Tests which heartbeat's header counts as a peer's state. */

import { expect, test } from 'vitest';
import { MembershipBench } from '../bench.js';

test('the header of an overtaken heartbeat is ignored, but a new daemon starts its own sequence', () => {
  const bench = new MembershipBench();
  const receive = (sequence: number, leaving: boolean) => {
    bench.sequence = sequence;
    return bench.receiveHeader('beta', { leaving }).state.peers['beta']!.header!.leaving;
  };
  expect([receive(7, false), receive(9, true), receive(8, false)]).toEqual([false, true, true]);
  bench.receiveParts('beta', [], 'beta-2');
  expect(receive(1, false)).toBe(false);
});
