import { describe, expect, it } from 'vitest';
import type { TakeoverContext } from '../../../../src/core/takeover/context.js';
import { findStuckNets } from '../../../../src/core/takeover/switch/stuck-nets.js';
import { makeTypicalKernel, TakeoverBench } from '../bench.js';

function stuckNetsOf({ env, state, now, verdicts }: TakeoverBench, wasStuck = false): Record<string, string> {
  const context = { env, state, now, verdict: (nic: string) => verdicts[nic]! } as TakeoverContext;
  return findStuckNets(context, () => wasStuck);
}

const lock = (bench: TakeoverBench, nic: string): unknown =>
  bench.ask({ ask: 'link-lock', nic, owner: 'ann', reason: '' });

const OBSTACLES: Record<string, (bench: TakeoverBench) => unknown> = {
  'the standby is locked': (bench) => lock(bench, 'eth1'),
  'the standby is a port of a bridge': ({ kernel }) =>
    Object.assign(kernel.nics['eth1']!, { master: 'br0', masterKind: 'bridge' }),
  'the address of the primary is leased': ({ kernel }) =>
    Object.assign(kernel.nics['eth0']!.addresses[0]!, { validS: 3600, flags: 0 }),
  'the kernel refuses to add to the standby': (bench) =>
    (bench.refuses = (step) => step.do === 'add-address' && step.nic === 'eth1'),
  'the kernel refuses to remove from the primary': (bench) =>
    (bench.refuses = (step) => step.do === 'delete-address' && step.nic === 'eth0'),
};

describe('a stuck network', () => {
  it.each(Object.keys(OBSTACLES))('is one whose interface is down, for as long as it is, if %s', (obstacle) => {
    const bench = new TakeoverBench().start();
    OBSTACLES[obstacle]!(bench);
    bench.observe();
    bench.pass(5000);
    expect(stuckNetsOf(bench)).toEqual({});
    bench.carrier('eth0', false);
    for (let second = 0; second < 25; second++) {
      expect(stuckNetsOf(bench)).toEqual({ public: 'eth0' });
      bench.pass(1000);
    }
    bench.carrier('eth0', true);
    expect(stuckNetsOf(bench)).toEqual({});
  });

  it('stays stuck during another attempt at a refused move, but a first attempt does not make it so', () => {
    const bench = new TakeoverBench().start();
    bench.idle = false;
    bench.carrier('eth0', false);
    expect(bench.events('switch-started', 'switch-done')).toEqual(['switch-started carrier']);
    expect([stuckNetsOf(bench, true), stuckNetsOf(bench, false)]).toEqual([{ public: 'eth0' }, {}]);
    bench.resumeWorker();
    expect(stuckNetsOf(bench, true)).toEqual({});
  });

  it('is not one whose second standby is still being tested', () => {
    const bench = new TakeoverBench(makeTypicalKernel(), { standby: ['eth1', 'eth2'] }).start();
    lock(bench, 'eth1');
    bench.health('eth2', 'suspect', 'missed');
    bench.health('eth0', 'down', 'silent');
    bench.observe();
    expect(bench.events('switch-refused')).toEqual(['switch-refused no-fit-standby']);
    expect(stuckNetsOf(bench)).toEqual({});
  });

  it('is not one that an operator has locked to its interface', () => {
    const bench = new TakeoverBench().start();
    lock(bench, 'eth0');
    bench.health('eth0', 'down', 'silent');
    bench.observe();
    expect(bench.events('switch-refused')).toEqual(['switch-refused locked']);
    expect(stuckNetsOf(bench)).toEqual({});
  });
});
