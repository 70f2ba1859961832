import { describe, expect, it } from 'vitest';
import { makeTypicalKernel, TakeoverBench } from '../bench.js';

const ALL = ['10.77.0.1', '10.77.0.5', 'fd77::1'];

describe('manual link switch', () => {
  it('a manual link switch moves the addresses between healthy NICs, answers when it is done, and does not fail back', () => {
    const bench = new TakeoverBench().start();
    const answer = bench.ask({ ask: 'link-switch', net: 'public' });
    expect(answer).toMatchObject({ ok: true });
    expect(answer!.text).toContain('network public is now on eth1');
    expect(answer!.text).toContain('until you switch it back');
    bench.pass(600_000);
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(bench.ask({ ask: 'link-switch', net: 'public', to: 'eth0' })).toMatchObject({ ok: true });
    expect(bench.addresses('eth0')).toEqual(ALL);
  });

  it('a NIC failure overrides a manual link switch', () => {
    const bench = new TakeoverBench().start();
    bench.ask({ ask: 'link-switch', net: 'public' });
    bench.carrier('eth1', false);
    expect(bench.addresses('eth0')).toEqual(ALL);
    bench.carrier('eth1', true);
    bench.carrier('eth0', false);
    bench.pass(5000);
    bench.carrier('eth0', true);
    expect(bench.addresses('eth0')).toEqual(ALL);
  });

  it('an impossible manual link switch is refused with the reason', () => {
    const bench = new TakeoverBench(makeTypicalKernel(), { standby: ['eth1', 'eth2'] }).start();
    const text = (net: string, to?: string): string =>
      bench.ask({ ask: 'link-switch', net, ...(to ? { to } : {}) })!.text;
    expect(text('lan')).toBe('this node has no network named lan. Its networks are: public');
    expect(text('public', 'eth7')).toBe(
      'eth7 is not an interface of network public. Its interfaces are: eth0, eth1, eth2',
    );
    expect(text('public', 'eth0')).toBe('network public is already on eth0');
    bench.carrier('eth1', false);
    expect(text('public', 'eth1')).toBe('eth1 is down (no carrier)');
    bench.ask({ ask: 'link-lock', nic: 'eth2', owner: 'ann', reason: 'patching' });
    expect(text('public', 'eth2')).toBe('eth2 is locked by ann (patching)');
    expect(text('public')).toBe(
      'no other interface of network public is ready: eth1 is down (no carrier); eth2 is locked by ann (patching)',
    );
    expect(bench.events('switch-started')).toEqual([]);
  });

  it('a dry run of a link switch reports the steps and changes nothing', () => {
    const bench = new TakeoverBench().start();
    const { length } = bench.done;
    const answer = bench.ask({ ask: 'link-switch', net: 'public', dryRun: true });
    expect(answer).toMatchObject({
      ok: true,
      text: expect.stringMatching(/^network public would move from eth0 to eth1 in \d+ steps$/) as string,
    });
    expect(bench.done.length).toBe(length);
  });

  it('a failed manual link switch reports which step the kernel refused', () => {
    const bench = new TakeoverBench().start();
    bench.refuses = (step) => step.do === 'add-address' && step.nic === 'eth1';
    const answer = bench.ask({ ask: 'link-switch', net: 'public' });
    expect(answer).toEqual({
      ok: false,
      code: 'failed',
      text: 'network public stays on eth0: add-address on eth1 failed with EPERM Operation not permitted',
    });
    expect(bench.addresses('eth0')).toEqual(ALL);
  });
});

describe('manual link switch after the kernel refused an earlier one', () => {
  it.each(['eth1', undefined])(
    'a manual link switch retries a NIC on which the kernel refused a change, without any back-off (to: %s)',
    (to) => {
      const bench = new TakeoverBench().start();
      bench.refuses = (step) => step.do === 'add-address' && step.nic === 'eth1';
      bench.ask({ ask: 'link-switch', net: 'public' });
      bench.refuses = () => false;
      expect(bench.ask({ ask: 'link-switch', net: 'public', ...(to && { to }) })).toMatchObject({ ok: true });
      expect(bench.addresses('eth1')).toEqual(ALL);
    },
  );

  it('a manual link switch without a target prefers a standby NIC on which the kernel has refused no change', () => {
    const bench = new TakeoverBench(makeTypicalKernel(), { standby: ['eth1', 'eth2'] }).start();
    bench.refuses = (step) => step.do === 'add-address' && step.nic === 'eth1';
    bench.ask({ ask: 'link-switch', net: 'public' });
    bench.ask({ ask: 'link-switch', net: 'public' });
    expect(bench.addresses('eth2')).toEqual(ALL);
  });
});

describe('link lock', () => {
  it.each(['eth0', 'eth1'])(
    'a lock on %s prevents automatic interface failover, and the refusal is logged once',
    (nic) => {
      const bench = new TakeoverBench().start();
      expect(bench.ask({ ask: 'link-lock', nic, owner: 'ann', reason: 'patching' })).toMatchObject({ ok: true });
      bench.health('eth0', 'down', 'silent');
      bench.handleInput({ kind: 'woke' });
      bench.pass(10_000);
      expect(bench.addresses('eth0')).toEqual(ALL);
      expect(bench.events('switch-refused').length).toBe(1);
      expect(bench.ask({ ask: 'link-unlock', nic })).toMatchObject({ ok: true });
      bench.handleInput({ kind: 'woke' });
      expect(bench.addresses('eth1')).toEqual(ALL);
    },
  );

  it('a lock does not keep addresses on an unplugged NIC, and prevents a failback to that NIC', () => {
    const bench = new TakeoverBench().start();
    bench.ask({ ask: 'link-lock', nic: 'eth0', owner: 'ann', reason: 'cable work' });
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toEqual(ALL);
    bench.carrier('eth0', true);
    bench.pass(600_000);
    expect(bench.addresses('eth1')).toEqual(ALL);
  });

  it('a link lock expires after its duration', () => {
    const bench = new TakeoverBench().start();
    bench.ask({ ask: 'link-lock', nic: 'eth1', owner: 'ann', reason: '', forMs: 60_000 });
    bench.carrier('eth0', false);
    bench.pass(59_000);
    expect(bench.addresses('eth0')).toEqual(ALL);
    bench.pass(2000);
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(bench.events('link-unlocked')).toEqual(['link-unlocked expired']);
  });

  it("an operator's lock on the standby NIC that carries the addresses prevents the failback to the primary NIC", () => {
    const bench = new TakeoverBench().start();
    bench.carrier('eth0', false);
    bench.ask({ ask: 'link-lock', nic: 'eth1', owner: 'ann', reason: '' });
    bench.carrier('eth0', true);
    bench.pass(60_000);
    expect(bench.addresses('eth1')).toEqual(ALL);
  });

  it('a link lock of another owner is not overwritten, and locking an unconfigured NIC is refused', () => {
    const bench = new TakeoverBench().start();
    bench.ask({ ask: 'link-lock', nic: 'eth1', owner: 'ann', reason: '' });
    expect(bench.ask({ ask: 'link-lock', nic: 'eth1', owner: 'bob', reason: '' })).toEqual({
      ok: false,
      code: 'locked',
      text: 'eth1 is locked by ann',
    });
    expect(bench.ask({ ask: 'link-lock', nic: 'eth9', owner: 'bob', reason: '' })).toMatchObject({ ok: false });
    expect(bench.ask({ ask: 'link-unlock', nic: 'eth0' })).toEqual({
      ok: false,
      code: 'wrong-state',
      text: 'eth0 is not locked',
    });
  });

  it('a dry run of a link lock locks nothing', () => {
    const bench = new TakeoverBench().start();
    expect(bench.ask({ ask: 'link-lock', nic: 'eth1', owner: 'ann', reason: '', dryRun: true })).toMatchObject({
      ok: true,
    });
    expect(bench.state.locks).toEqual({});
  });
});
