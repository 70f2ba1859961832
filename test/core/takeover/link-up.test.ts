import { expect, it } from 'vitest';
import { makeTypicalKernel, TakeoverBench } from './bench.js';

function withDown(nic: string): TakeoverBench {
  const bench = new TakeoverBench(makeTypicalKernel());
  bench.kernel.nics[nic]!.admin = false;
  return bench.start();
}

function setDown(bench: TakeoverBench, nic: string): void {
  bench.kernel.nics[nic]!.admin = false;
  bench.observe();
}

const setUps = (bench: TakeoverBench): string[] =>
  bench.done.flatMap((step) => (step.do === 'set-link' ? step.nic : []));

it('a standby interface that is down at startup is brought up, but only once', () => {
  const bench = withDown('eth1');
  bench.pass(500);
  expect(setUps(bench)).toEqual(['eth1']);
  setDown(bench, 'eth1');
  bench.pass(60_000);
  expect(setUps(bench)).toEqual(['eth1']);
});

it("a primary interface that is down is left to the host's network setup for 5 s before baton brings it up", () => {
  const bench = withDown('eth0');
  bench.pass(4999);
  expect(setUps(bench)).toEqual([]);
  bench.pass(1);
  expect(setUps(bench)).toEqual(['eth0']);
});

it('a standby interface that appears later is brought up', () => {
  const bench = new TakeoverBench().start();
  bench.kernel.removeNic('eth1');
  bench.observe();
  bench.kernel.addNic('eth1', 9);
  setDown(bench, 'eth1');
  bench.pass(500);
  expect(setUps(bench)).toEqual(['eth1']);
});

it.each([
  ['restart', []],
  ['stop', ['eth1']],
] as const)(
  'a standby NIC that the administrator set down is brought up after a full daemon stop, but not after a restart (after a %s, brought up: %j)',
  (how, expected) => {
    const bench = new TakeoverBench().start();
    setDown(bench, 'eth1');
    bench.handleInput({ kind: 'stop-asked', how });
    bench.pass(1000);
    expect(bench.exited).toBe(0);
    bench.start().pass(60_000);
    expect(setUps(bench)).toEqual(expected);
  },
);
