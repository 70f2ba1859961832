import { describe, expect, it } from 'vitest';
import { makeTypicalKernel } from '../bench.js';
import type { ModelKernel } from '../model-kernel.js';
import { FloatingBench, LEASE_MS, packageWithAddresses, FLOATING_V4, FLOATING_V6 } from './floating-bench.js';

const BOTH = [FLOATING_V4, FLOATING_V6];

/** Makes the model kernel behave like one without IFA_PROTO support. */
function withoutProtocols(kernel: ModelKernel): ModelKernel {
  const observe = kernel.observe.bind(kernel);
  kernel.observe = (name) => {
    const seen = observe(name);
    for (const address of seen.addresses) delete address.protocol;
    return seen;
  };
  return kernel;
}

function running(options = {}, kernel?: ModelKernel): FloatingBench {
  const bench = new FloatingBench(options, kernel).start();
  bench.grant({ web: 5 });
  bench.pass(1000);
  return bench;
}

describe('floating addresses across a daemon restart', () => {
  it('N7: a restart by SIGHUP leaves the virtual IPs configured and allowed by the firewall', () => {
    const bench = running();
    bench.orders.length = 0;
    bench.handleInput({ kind: 'stop-asked', how: 'restart' });
    expect(bench.exited).toBe(0);
    expect(bench.orders).toEqual([]);
    expect(bench.answersClients(FLOATING_V4)).toBe(true);
  });

  it('N7: after a restart, virtual IPs found in the kernel are reported as in use at once, and neither they nor the firewall are touched', () => {
    const bench = running();
    bench.orders.length = 0;
    bench.start();
    expect(bench.job()).toMatchObject({ state: 'halted', held: true, epoch: null });
    bench.pass(300);
    expect(bench.orders).toEqual([]);
    expect(bench.answersClients(FLOATING_V4)).toBe(true);
  });

  it('N7: after a restart, a new lease adopts the existing addresses without deleting or adding any', () => {
    const bench = running();
    bench.orders.length = 0;
    bench.start();
    bench.now += 200;
    bench.grant({ web: 5 });
    expect(bench.orders).toEqual([`gate ${BOTH.join(' ')}`]);
    expect(bench.job()).toMatchObject({ state: 'running', held: true });
    expect(bench.events('package')).toEqual(expect.arrayContaining(['package adopted']));
    bench.pass(40_000);
    expect(bench.orders.filter((x) => x.startsWith('delete'))).toEqual([]);
    expect(bench.events('mended')).toEqual([]);
    expect(bench.answersClients(FLOATING_V4)).toBe(true);
  });

  it.each([
    ['when they are configured without a virtual MAC', undefined],
    ['when they are configured with a virtual MAC', '02:00:5e:00:01:10'],
  ])(
    'S13: on kernels before Linux 5.18, which do not record who added an address, floating addresses survive a restart %s',
    (_, mac) => {
      const before = running({}, withoutProtocols(makeTypicalKernel()));
      const web = packageWithAddresses('web', FLOATING_V4, FLOATING_V6);
      if (mac !== undefined) for (const resource of web.resources) Object.assign(resource, { mac });
      const bench = new FloatingBench({ packages: [web] }, before.kernel);
      Object.assign(bench, { now: before.now, gate: before.gate, peers: ['beta'] });
      bench.refuses = ({ do: verb }) => verb === 'add-macvlan';
      bench.start();
      bench.pass(300);
      expect(bench.job()).toMatchObject({ state: 'halted', held: true });
      bench.grant({ web: 5 });
      bench.pass(LEASE_MS);
      expect(bench.orders.filter((x) => x.startsWith('delete'))).toEqual([]);
      expect(bench.events('mended')).toEqual([]);
      expect(bench.answersClients(FLOATING_V4)).toBe(true);
    },
  );

  it('S13: an address that another program re-added during a restart is adopted, and survives the next restart (seed 2005354)', () => {
    const bench = running();
    bench.start();
    const nic = bench.kernel.nics['eth0']!;
    const foreign = nic.addresses.find(({ local }) => local === FLOATING_V4)!;
    for (const key of ['protocol', 'validS', 'preferredS'] as const) delete foreign[key];
    bench.observe();
    bench.orders.length = 0;
    bench.grant({ web: 5 });
    expect(bench.orders).toContain(`add-address eth0 ${FLOATING_V4}`);
    bench.start();
    bench.orders.length = 0;
    bench.pass(100);
    expect(bench.orders).toEqual([]);
    expect(bench.answersClients(FLOATING_V4)).toBe(true);
  });

  it('S13, N7: after a restart, no address is removed while the new lease does not yet cover a package that is placed on this node', () => {
    const bench = running();
    bench.start();
    bench.orders.length = 0;
    bench.place({ web: 5 });
    bench.servingPermission.leaseEnd = bench.now + LEASE_MS;
    bench.servingPermission.may = {};
    bench.wake();
    bench.pass(100);
    expect(bench.orders).toEqual([]);
    // A second answer extends the lease before the cluster state is on disk (seed 3002807).
    bench.servingPermission.leaseEnd += 5;
    bench.wake();
    expect(bench.orders).toEqual([]);
    bench.grant({ web: 5 });
    expect(bench.orders).toEqual([`gate ${BOTH.join(' ')}`]);
    expect(bench.events('package')).toEqual(expect.arrayContaining(['package adopted']));
  });

  it('N7: after a restart, virtual IPs that the new lease does not allow are removed before the firewall is updated', () => {
    const packages = [packageWithAddresses('web', FLOATING_V4), packageWithAddresses('mail', '10.77.0.101')];
    const bench = new FloatingBench({ packages }).start();
    bench.grant({ web: 5, mail: 6 });
    bench.start();
    bench.orders.length = 0;
    bench.netlinkWorkerIdle = false;
    bench.grant({ mail: 6 });
    expect(bench.orders).toEqual([`delete-address eth0 ${FLOATING_V4}`]);
    expect(bench.job('web').held).toBe(true);
    bench.netlinkWorkerIdle = true;
    bench.work();
    expect(bench.orders.slice(1)).toEqual(['gate 10.77.0.101']);
    expect(bench.job('web')).toMatchObject({ state: 'halted', held: false });
    expect(bench.job('mail').state).toBe('running');
    expect(bench.events('mended')).toEqual([]);
  });

  it('N7: after a restart, the addresses are removed if no lease is granted within one lease duration', () => {
    const bench = running();
    bench.start();
    bench.pass(LEASE_MS);
    expect(bench.addresses()).toEqual(BOTH);
    bench.pass(100);
    expect(bench.addresses()).toEqual([]);
    expect(bench.job().held).toBe(false);
    expect(bench.gate.leaseEnd).toBeNull();
  });

  it('S13: an address with a virtual MAC that an earlier run left on the NIC itself stays there, and the MAC is not tested', () => {
    const before = running();
    const web = packageWithAddresses('web', FLOATING_V4, FLOATING_V6);
    for (const resource of web.resources) Object.assign(resource, { mac: '02:00:5e:00:01:10' });
    const bench = new FloatingBench({ packages: [web] }, before.kernel);
    Object.assign(bench, { now: before.now, gate: before.gate, peers: ['beta'] });
    bench.refuses = ({ do: verb }) => verb === 'add-macvlan';
    bench.start();
    bench.grant({ web: 5 });
    bench.pass(LEASE_MS);
    expect(bench.orders.filter((x) => x.startsWith('delete-address'))).toEqual([]);
    expect(bench.addresses()).toEqual(BOTH);
    expect(bench.job()).toMatchObject({ state: 'running', held: true });
  });

  it('N7: if the daemon is killed before a queued address change is applied, the next run finds the true state by observing the host', () => {
    const bench = new FloatingBench().start();
    bench.netlinkWorkerIdle = false;
    bench.grant({ web: 5 });
    bench.netlinkWorkerIdle = true;
    bench.start();
    expect(bench.job()).toMatchObject({ state: 'halted', held: false });
    bench.grant({ web: 5 });
    expect(bench.job().state).toBe('running');
  });

  it("the saved run records (switch.json and ledger.json) do not list floating addresses among the node's own addresses", () => {
    const bench = running();
    const record = JSON.stringify([bench.state.ownedResources, bench.state.nets]);
    for (const address of BOTH) expect(record).not.toContain(`"${address}"`);
  });
});

describe('floating addresses when the daemon stops', () => {
  it('a stopping daemon waits until its packages have moved away', () => {
    const bench = running();
    bench.handleInput({ kind: 'stop-asked', how: 'stop' });
    bench.pass(500);
    expect(bench.exited).toBeNull();
    expect(bench.answersClients(FLOATING_V4)).toBe(true);
    bench.place({});
    bench.servingPermission.may = {};
    bench.wake();
    expect(bench.job().held).toBe(false);
    bench.servingPermission.mayGo = true;
    bench.pass(500);
    expect(bench.exited).toBe(0);
  });

  it('a stopping daemon blocks its virtual IPs in the firewall and removes them even if no node takes them over', () => {
    const bench = running();
    bench.servingPermission.mayGo = true;
    bench.handleInput({ kind: 'stop-asked', how: 'stop' });
    bench.pass(500);
    expect(bench.exited).toBe(0);
    expect(bench.addresses()).toEqual([]);
    expect(bench.gate.leaseEnd).toBeNull();
  });

  it('a stopping daemon waits only a limited time for another node to take over', () => {
    const bench = running();
    bench.handleInput({ kind: 'stop-asked', how: 'stop' });
    bench.pass(7000);
    expect(bench.exited).toBe(0);
    expect(bench.addresses()).toEqual([]);
  });
});

describe('fence modes and address lifetimes', () => {
  it('with `fence: none`, no firewall rules are written, but losing the lease still suspends the package', () => {
    const bench = running({ fence: 'none' });
    expect(bench.job().state).toBe('running');
    bench.loseLease();
    expect(bench.job()).toMatchObject({ state: 'suspended', held: false });
    expect(bench.orders.filter((x) => x.startsWith('gate'))).toEqual([]);
  });

  it('G8: with fence: lifetime, the address lifetime is the lease rounded down to seconds, and is extended with the lease', () => {
    const bench = new FloatingBench({ fence: 'lifetime' }).start();
    bench.grant({ web: 5 }, 3900);
    const validS = (): (number | undefined)[] =>
      bench.kernel.nics['eth0']!.addresses.filter((x) => BOTH.includes(x.local)).map((x) => x.validS);
    expect(validS()).toEqual([3, 3]);
    expect(bench.job().state).toBe('running');
    bench.orders.length = 0;
    bench.now += 600;
    bench.renew(3900);
    expect(bench.orders.sort()).toEqual([`add-address eth0 ${FLOATING_V4}`, `add-address eth0 ${FLOATING_V6}`]);
    bench.orders.length = 0;
    bench.now += 100;
    bench.renew(3900);
    expect(bench.orders).toEqual([]);
    expect(bench.events('announced').filter((x) => x.endsWith('switch'))).toEqual([]);
  });

  it("only one renewal of an address's lifetime is queued while the netlink thread is slow", () => {
    const bench = running();
    bench.netlinkWorkerIdle = false;
    bench.pass(15_000);
    expect(bench.pendingChanges).toHaveLength(1);
    bench.netlinkWorkerIdle = true;
    bench.work();
    expect(bench.job()).toMatchObject({ state: 'running', held: true });
  });

  it('the lifetime of a floating address is renewed before it expires', () => {
    const bench = running();
    bench.orders.length = 0;
    bench.pass(10_000);
    const renewals = bench.orders.filter((x) => x.startsWith('add'));
    expect(renewals).toEqual([`add-address eth0 ${FLOATING_V4}`, `add-address eth0 ${FLOATING_V6}`]);
    bench.pass(60_000);
    expect(bench.events('mended')).toEqual([]);
    expect(bench.job().state).toBe('running');
  });
});
