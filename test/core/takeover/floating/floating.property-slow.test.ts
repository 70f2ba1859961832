/**
 * Tests virtual IPs under any order of lease grants and losses, cluster state changes, a stalled netlink worker
 * or gate, failures, tampering and crashes.
 *
 * In CI, test/core/takeover/floating/floating.test.ts covers this feature.
 * @module-tag release
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { KernelNetworkChange } from '../../../../src/core/action.js';
import { FloatingBench, LEASE_MS, packageWithAddresses } from './floating-bench.js';

const ADDRESSES: Record<string, string[]> = { web: ['10.77.0.100', 'fd77::100'], mail: ['10.77.0.101'] };
const NAMES = Object.keys(ADDRESSES);

type Event =
  | { do: 'grant'; names: string[] }
  | { do: 'renew' | 'lose' | 'halt' | 'change' | 'gate' | 'restart' | 'cut' | 'heal' | 'flush' | 'observe' }
  | { do: 'elsewhere'; name: string }
  | { do: 'idle'; netlinkWorker: boolean; gate: boolean }
  | { do: 'pass'; ms: number }
  | { do: 'refuse'; verb: KernelNetworkChange['do'] | null; gate: boolean }
  | { do: 'tamper'; address: string; adds: boolean; nic: string };

const name = fc.constantFrom(...NAMES);
const event: fc.Arbitrary<Event> = fc.oneof(
  { weight: 4, arbitrary: fc.record({ do: fc.constant('grant' as const), names: fc.subarray(NAMES) }) },
  {
    weight: 8,
    arbitrary: fc.record({
      do: fc.constantFrom('renew', 'lose', 'halt', 'change', 'gate', 'restart', 'cut', 'heal', 'flush', 'observe'),
    }),
  },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('elsewhere' as const), name }) },
  {
    weight: 3,
    arbitrary: fc.record({ do: fc.constant('idle' as const), netlinkWorker: fc.boolean(), gate: fc.boolean() }),
  },
  { weight: 4, arbitrary: fc.record({ do: fc.constant('pass' as const), ms: fc.integer({ min: 1, max: 1500 }) }) },
  {
    weight: 1,
    arbitrary: fc.record({
      do: fc.constant('refuse' as const),
      verb: fc.constantFrom('add-address' as const, 'delete-address' as const, null, null),
      gate: fc.boolean(),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      do: fc.constant('tamper' as const),
      address: fc.constantFrom(...Object.values(ADDRESSES).flat()),
      adds: fc.boolean(),
      nic: fc.constantFrom('eth0', 'eth1'),
    }),
  },
);

class RandomRun {
  readonly bench = new FloatingBench({
    packages: NAMES.map((each) => packageWithAddresses(each, ...ADDRESSES[each]!)),
  });
  revision = 5;
  framesSeen = 0;
  ordersSeen = 0;

  constructor() {
    this.bench.check = () => this.check();
    this.bench.start();
  }

  play(event: Event): void {
    const { bench } = this;
    switch (event.do) {
      case 'grant':
        return bench.grant(Object.fromEntries(event.names.map((each) => [each, this.revision])));
      case 'renew':
        return bench.servingPermission.leaseEnd === null ? undefined : bench.renew();
      case 'lose':
        return bench.loseLease();
      case 'halt':
        this.revision++;
        return bench.halt();
      case 'elsewhere': {
        this.revision++;
        const here = Object.keys(bench.servingPermission.may).filter((each) => each !== event.name);
        return bench.servingPermission.leaseEnd === null
          ? undefined
          : bench.grant(Object.fromEntries(here.map((each) => [each, this.revision])));
      }
      case 'change':
        return bench.pendingChanges.length > 0 ? bench.change() : undefined;
      case 'gate':
        return bench.gateOrders.length > 0 ? bench.writeGate() : undefined;
      case 'restart':
        this.ordersSeen = bench.orders.length;
        bench.start();
        return;
      case 'cut':
      case 'heal':
        bench.kernel.nics['eth0']!.carrier = event.do === 'heal';
        if (event.do === 'heal') bench.health('eth0', 'up');
        else bench.health('eth0', 'down', 'carrier');
        return bench.observe();
      case 'flush':
        bench.gate = { held: [], leaseEnd: null };
        return bench.handleInput({ kind: 'gate-lost', text: 'flushed' });
      case 'observe':
        return bench.observe();
      case 'idle':
        bench.netlinkWorkerIdle = event.netlinkWorker;
        bench.gateIdle = event.gate;
        return bench.work();
      case 'pass':
        return bench.pass(event.ms, event.ms % 2 === 0);
      case 'refuse':
        bench.refuses = (step) => step.do === event.verb;
        bench.gateAnswer = () => (event.gate ? { ok: false, why: 'late' } : { ok: true });
        return;
      case 'tamper': {
        const family = event.address.includes(':') ? 6 : 4;
        const address = {
          family,
          local: event.address,
          prefixLength: family === 4 ? 32 : 128,
          scope: 0,
          flags: 0x202,
        } as const;
        bench.kernel.apply({ do: event.adds ? 'add-address' : 'delete-address', nic: event.nic, address });
        return bench.observe();
      }
    }
  }

  check(): void {
    const { bench } = this;
    const { servingPermission, now } = bench;
    const lease = servingPermission.leaseEnd !== null && now < servingPermission.leaseEnd;
    const allowed = new Set(lease ? NAMES.filter((each) => each in servingPermission.may) : []);
    for (const each of NAMES) {
      const addresses = new Set(ADDRESSES[each]);
      const onHost = Object.values(bench.kernel.nics).some((nic) =>
        nic.addresses.some(({ local }) => addresses.has(local)),
      );
      const adding = bench.pendingChanges.some(({ steps }) =>
        steps.some((x) => x.do === 'add-address' && addresses.has(x.address.local)),
      );
      const passes = [bench.gate, ...bench.gateOrders].some(
        ({ held, leaseEnd }) => leaseEnd !== null && leaseEnd > now && held.some((x) => addresses.has(x)),
      );
      const job = bench.job(each);
      // Checks rule N5. An old gate after a restart is exempt, because it cannot make an address answer that is not
      // configured.
      if (!job.held) {
        expect(['starting', 'running'], `${each} is served and not held`).not.toContain(job.state);
        expect(onHost || adding, `${each} is not held`).toBe(false);
        if (bench.state.floating.gate.known !== null) {
          expect(passes, `${each} is not held, the gate lets it speak`).toBe(false);
        }
      }
      if (!allowed.has(each)) expect(['starting', 'running']).not.toContain(job.state);
    }
    // Rule S9: only addresses that the node may serve are announced.
    for (const { address } of bench.frames.slice(this.framesSeen)) {
      expect(
        [...allowed].some((each) => ADDRESSES[each]!.includes(address)),
        `${address} is announced`,
      ).toBe(true);
    }
    this.framesSeen = bench.frames.length;
    // No released address is added, and only allowed addresses are written to the gate (rule G1).
    for (const order of bench.orders.slice(this.ordersSeen)) {
      const [verb, ...rest] = order.split(' ');
      const names = NAMES.filter((each) => rest.some((x) => ADDRESSES[each]!.includes(x)));
      if (verb === 'add-address' || verb === 'gate') {
        for (const each of names) expect(allowed.has(each), order).toBe(true);
      }
    }
    this.ordersSeen = bench.orders.length;
    for (const { leaseEnd } of bench.gateOrders.slice(-1)) {
      if (leaseEnd !== null) expect(leaseEnd).toBeLessThanOrEqual(servingPermission.leaseEnd ?? now);
    }
  }

  /** Ends all faults and lets the stage settle. */
  settle(): void {
    const { bench } = this;
    bench.refuses = () => false;
    bench.gateAnswer = () => ({ ok: true });
    bench.netlinkWorkerIdle = true;
    bench.gateIdle = true;
    bench.work();
    bench.kernel.nics['eth0']!.carrier = true;
    bench.health('eth0', 'up');
    bench.observe();
    bench.pass(LEASE_MS);
  }
}

test('N5, G1, S9: a package is never wrongly reported as released, and no address is announced, added or allowed without a lease', async () => {
  await fc.assert(
    fc.property(fc.array(event, { maxLength: 40 }), (events) => {
      const run = new RandomRun();
      for (const each of events) run.play(each);
    }),
    { numRuns: 150 },
  );
});

test('after all faults end, every permitted package runs and every other package is removed and reported as released', async () => {
  await fc.assert(
    fc.property(fc.array(event, { maxLength: 25 }), fc.subarray(NAMES), (events, names) => {
      const run = new RandomRun();
      for (const each of events) run.play(each);
      const { bench } = run;
      run.settle();
      bench.place({});
      bench.grant(Object.fromEntries(names.map((each) => [each, ++run.revision])), 200_000);
      // Waits out the longest back-off after repeated tampering or refusals.
      bench.pass(90_000);
      for (const each of NAMES) {
        const serves = names.includes(each);
        expect(bench.job(each)).toMatchObject(serves ? { state: 'running', held: true } : { held: false });
        for (const address of ADDRESSES[each]!) expect(bench.answersClients(address)).toBe(serves);
      }
    }),
    { numRuns: 60 },
  );
});
