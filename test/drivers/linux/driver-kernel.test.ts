import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WakeLatenessStats } from '../../../drivers/linux/runtime/wake-timer.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { asRoot, Namespace } from './inside.js';
import type * as cases from './inside/driver.js';

const module = new URL('./inside/driver.ts', import.meta.url);
type Cases = typeof cases;

describe('scheduling delay statistics', () => {
  it('the scheduling delay is zero before the first wake-up', () => {
    expect(new WakeLatenessStats().summary()).toEqual({ p99Ms: 0, maxMs: 0 });
  });

  it('old wake-ups drop out of the p99 scheduling delay, but the maximum is kept', () => {
    const lateness = new WakeLatenessStats();
    lateness.add(500);
    for (let i = 1; i <= 3000; i++) lateness.add(i / 1000);
    expect(lateness.summary()).toEqual({ p99Ms: 2.971, maxMs: 500 });
  });
});

describe.skipIf(!asRoot)('the Linux driver in a namespace (needs root)', () => {
  let ns: Namespace;
  beforeAll(() => {
    ns = new Namespace('driv', 'a');
    ns.run('sysctl', '-qw', 'net.ipv6.conf.default.disable_ipv6=1');
    ns.ip('link add eth0 type veth peer name eth1');
    for (const nic of ['eth0', 'eth1']) ns.ip(`link set ${nic} up`);
  });
  afterAll(() => ns.remove());

  const call = <K extends keyof Cases>(name: K, ...args: unknown[]): Promise<Awaited<ReturnType<Cases[K]>>> =>
    ns.call(module, name, ...args);

  it("the Linux driver first sends the state machine `started` with the host's initial network state, then carrier states and counters", async () => {
    const got = await call('beginning');
    expect(got.early).toEqual([]);
    expect(got.first).toEqual(['started']);
    expect(got.carriers.sort()).toEqual(['eth0 up', 'eth1 up']);
    expect(got.counters).toBeGreaterThan(2);
    expect(got.counters).toBeLessThanOrEqual(12);
    expect(got.wakes).toBe(1);
    expect(got.afterClose).toBe(0);
    expect(got.lateness.maxMs).toBeGreaterThan(0);
  });

  it('after the daemon stalls, the Linux driver sends the state machine `stalled` first, then the queued inputs, then the timer event `woke`', async () => {
    const heard = await call('stall');
    expect(heard[0]).toBeGreaterThan(200);
    expect(heard.filter((each) => typeof each === 'number').slice(1)).toEqual([1, 2, 3]);
    expect(heard.at(-1)).toBe('woke');
  });

  it.each([
    ['frames', 'frame-received'],
    ['datagrams', 'datagram-received'],
  ])('the driver reports an overflow before the %s that wait, and not a mere backlog', async (of, received) => {
    expect(await call('bursts', of)).toEqual([
      [received, 0],
      ['receive-overflowed', 1],
      [received, 0],
    ]);
  });

  it('the driver delivers `stalled` first even if the thread stalled in the middle of an event loop turn', async () => {
    expect(await call('stallWithinTurn')).toEqual(['stalled', 'woke']);
  });

  it('a flood of ARP frames does not withhold `woke`, on which the heartbeats depend', async () => {
    expect(await call('flood')).toBeLessThan(50_000);
  }, 30_000);

  it('the driver delivers inputs one at a time, and performs `exit` last, after the netlink worker has finished', async () => {
    const got = await call('performing');
    expect(got.nested).toBe(0);
    expect(got.heard).toEqual(['host-changed', 'host-observed']);
    expect(got.posted).toEqual(['change-host', 'persist']);
    expect(got.beforeSettled).toEqual(['journal']);
    expect(got.local).toEqual(['journal', 'exit']);
  });

  it('the Linux driver performs storage, arbiter and firewall actions, delivers `started` first, and delays `exit` until the firewall is updated', async () => {
    const folder = createTempDirectory('driver');
    const got = await call('voting', folder).finally(() => removeDirectory(folder));
    expect(got.first).toEqual(['started', 'gate-lost']);
    expect(got.came).toEqual([
      { kind: 'persisted', id: 5 },
      { kind: 'arbiter-answered', id: 6, answer: { outcome: 'missing' } },
      { kind: 'gate-written', id: 7, outcome: { ok: true }, tookMs: 1 },
    ]);
    expect(got.posted.map(({ id }) => id)).toEqual([7, 6]);
    expect(got.beforeGate).toEqual([]);
    expect(got.local).toEqual(['exit']);
  });

  it('with the virtual IP firewall disabled, `write-gate` succeeds asynchronously, and actions that cannot be performed are counted as drops', async () => {
    const got = await call('alone');
    expect(got.within).toBe(0);
    expect(got.came).toEqual([{ kind: 'gate-written', id: 3, outcome: { ok: true }, tookMs: 0 }]);
    expect(got.drops).toEqual({ 'store-nowhere': 1, 'ask-nobody': 1 });
  });

  it('the driver opens a heartbeat socket before it reports the address to the state machine', async () => {
    expect(await call('heartbeat')).toEqual({ heard: [[7]], drops: {} });
  });

  it.each([
    [{ kind: 'host-changed', id: 1, undone: false }, ['host-changed', 'woke']],
    [{ kind: 'host-observed', nics: [], missing: [] }, ['host-observed']],
  ])(
    'the driver wakes the state machine without the timer only after an input that may leave an address unreachable: %o',
    async (input, heard) => {
      expect(await call('following', input)).toEqual(heard);
    },
  );

  it('the driver wakes the state machine at the requested time and never earlier', async () => {
    const { late } = await call('waking', 50);
    expect(late).toHaveLength(50);
    expect(late[0]).toBeGreaterThanOrEqual(0);
  });
});
