/** Tests the netlink worker thread on the real kernel, with a new network namespace for each test. */

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { asRoot, Namespace } from './inside.js';
import type * as cases from './inside/netlink-worker-cases.js';
import type { failoverDuringScan } from './inside/priority-loan.js';

const module = new URL('./inside/netlink-worker-cases.ts', import.meta.url);
const foreignTables = new URL('./inside/foreign-tables.ts', import.meta.url);
const localRoutes = new URL('./inside/local-routes.ts', import.meta.url);
const priorityLoan = new URL('./inside/priority-loan.ts', import.meta.url);
type Cases = typeof cases;

/** Each test starts one or two processes, which transpile the modules that they load. */
const TIMEOUT_MS = 120_000;

describe.skipIf(!asRoot)('the netlink worker on the running kernel (needs root)', { timeout: TIMEOUT_MS }, () => {
  let ns: Namespace;
  beforeEach(() => {
    ns = new Namespace('netlink', 'a');
  });
  afterEach(() => ns.remove());
  const call = <K extends keyof Cases>(name: K, ...args: unknown[]) =>
    ns.call<Awaited<ReturnType<Cases[K]>>>(module, name, ...args);

  it("at startup the netlink worker reports the previous run's records, then the state of all NICs and which ones are missing", async () => {
    const { started, look, threads } = await call('firstLook');
    expect(started).toMatchObject({ kind: 'started', run: { switch: { net: 'public' }, ledger: null } });
    expect(threads).toContain('baton-hands');
    expect(look.missing).toEqual(['eth9']);
    expect(look.nics.map(({ nic }) => nic)).toEqual(['eth0', 'eth1']);
    const [eth0, eth1] = look.nics;
    expect(eth1).toMatchObject({ master: 'br0', masterKind: 'bridge', kind: 'veth', linkType: 1, mtu: 1500 });
    expect(eth0).toMatchObject({ children: ['mv0'], admin: true, carrier: true, groups: [] });
    expect(eth0?.settings).toMatchObject({ 'ipv4/conf/{nic}/arp_ignore': '0', 'ipv6/conf/{nic}/accept_ra': '1' });
    // Learned neighbor entries are reported only for the gateway and the peer.
    expect(eth0?.neighbours.map(({ address, state }) => [address, state])).toEqual([
      ['10.7.0.11', 0x80],
      ['10.7.0.254', 0x04],
      ['10.7.0.9', 0x04],
    ]);
  });

  it("a routing daemon's table is only sampled, but its default route and all static routes are reported", async () => {
    expect(await ns.call(foreignTables, 'routingDaemon')).toBeLessThan(50);
  });

  it("the kernel drops only the notifications about a routing daemon's specific routes", async () => {
    expect(await ns.call(foreignTables, 'filteredRoutes')).toEqual([
      '0.0.0.0/0',
      '0.0.0.0/0',
      '21.0.0.0/8',
      '21.0.0.0/8',
    ]);
  });

  it('the deletion of a permanent neighbor entry is reported', async () => {
    expect(await ns.call(foreignTables, 'deletedPermanentNeighbour')).toEqual([1, 0]);
  });

  it('the netlink worker adds and removes hundreds of addresses in one batch, and a rejected address does not block the others', async () => {
    const { said, added, taken, left } = await call('addressesTogether');
    expect(said).toMatchObject({ kind: 'host-changed', failed: { step: 2, code: 'EINVAL' } });
    expect(added).toBe(149);
    expect(taken).not.toHaveProperty('failed');
    expect(left).toBe(0);
  });

  it('the netlink worker reports an IPv6 address that it just added before the kernel sends its notification', async () => {
    expect(await call('addressesUnseen')).toBe(0);
  });

  it.for(['fd08', 'fe80'])(
    'a new address in %s::/64 is reported only when the kernel accepts its packets',
    async (prefix) => {
      expect(await ns.call(localRoutes, 'countReports', prefix, 20)).toEqual({ reports: 20, early: 0 });
    },
  );

  it('a new IPv6 address is reported even if a routing rule hides its local route', async () => {
    const counts = await ns.call(localRoutes, 'countReports', 'fd08', 1, '-6 rule delete priority 0');
    expect(counts).toEqual({ reports: 1, early: 0 });
  });

  it("the netlink worker treats the host as a load balancer's back end only for addresses on an interface that does not advertise them", async () => {
    const both = ['10.7.0.100', 'fd07::100'];
    expect(await call('realServer')).toEqual([['10.7.0.100'], [], ['10.7.0.100'], both, ['fd07::100'], []]);
  });

  it('a virtual IP on a configured interface is never exempt from the gate, even if that interface has no ARP', async () => {
    expect(await call('realServerAmongManagedAddresses')).toEqual(['10.7.0.100']);
  });

  it('an interface failover writes its crash-recovery record, preserves the routes, reports completion, and then reports the new host state', async () => {
    const run = await call('wholeSwitch');
    expect(run.said).toMatchObject({ kind: 'host-changed', id: 7, undone: false });
    expect(run.said).not.toHaveProperty('failed');
    expect(run.after).toEqual(run.before.map((line) => line.replace('dev eth0', 'dev eth1')));
    expect(run.before).toHaveLength(3);
    expect(run.addresses).toEqual({ eth0: [], eth1: ['inet 10.7.0.1/24', 'inet6 fd07::1/64'] });
    expect(run.seen.addresses[0]).toMatchObject({ local: '10.7.0.1', label: 'eth1' });
    expect(run.order[0]).toBe('started');
    expect(run.order[run.order.indexOf('host-changed') + 1]).toBe('host-observed');
    expect(run.files).toEqual([
      ['ledger.json', 0o600],
      ['switch.json', 0o600],
    ]);
    expect(run.records).toEqual({ switch: { id: 7 }, ledger: ['x'] });
    // Repeating the same request changes nothing and causes no error.
    expect(run.again).not.toHaveProperty('failed');
    expect(run.left).toEqual({ switch: null, ledger: ['x'] });
  });

  it('joined changes are reported in one message, and a failure of the second does not undo the first', async () => {
    const { said, addresses } = await call('failoverWithFloatingAddress', true, true);
    expect(said[0]).toEqual({
      kind: 'joined-results',
      results: [
        { kind: 'host-changed', id: 1, undone: false },
        { kind: 'host-changed', id: 2, undone: false, failed: expect.objectContaining({ code: 'EINVAL' }) as unknown },
      ],
    });
    expect(addresses).toEqual(['inet 10.7.0.1/24', 'inet6 fd07::1/64']);
  });

  it('a change that is queued behind an interface failover does not wait for a scan of the host', async () => {
    const { said, addresses } = await call('failoverWithFloatingAddress', false, false);
    expect(said.slice(0, 3).map(({ kind }) => kind)).toEqual(['host-changed', 'host-changed', 'host-observed']);
    expect(addresses).toEqual(['inet 10.7.0.1/24', 'inet 10.7.0.100/24', 'inet6 fd07::1/64']);
  });

  it('the netlink worker reports a carrier loss without waiting for further notifications', async () => {
    expect(await call('carrierLossWithoutTimers')).toBe(true);
  });

  it("the netlink worker rolls back earlier steps when a step fails, and reports the kernel's error message", async () => {
    const { before, after, words, arpIgnore, note } = await call('failures');
    const [rolledBack, noUndo, stuck, nonsense, badText, sysctl, noFile, noRecord] = words;
    expect(after).toEqual(before);
    expect(rolledBack).toMatchObject({
      undone: true,
      failed: { step: 7, code: 'ENETUNREACH', text: expect.stringMatching(/gateway/) as string },
    });
    expect(noUndo).toMatchObject({ undone: false, failed: { step: 1, code: 'ENETUNREACH' } });
    expect(stuck).toMatchObject({ undone: false, failed: { step: 1 } });
    expect(nonsense).toHaveProperty('failed');
    expect(badText).toMatchObject({
      failed: { step: 0, code: 'EINVAL', text: expect.stringMatching(/bogus/) as string },
    });
    expect(sysctl).toMatchObject({ failed: { step: 1, code: 'EPERM' } });
    expect(noFile).toMatchObject({ failed: { code: 'ENOENT' } });
    expect(arpIgnore).toBe('1');
    expect(noRecord).not.toHaveProperty('failed');
    expect(note).toMatchObject({ text: expect.stringMatching(/run directory.*(EISDIR|ENOTEMPTY)/) as string });
  });

  it('the netlink worker detects external changes to NICs, including those for which the kernel sends no notification', async () => {
    const { took, twin } = await call('strangers');
    expect(Object.keys(took)).toHaveLength(13);
    expect(twin).toMatchObject({ ifindex: 4000, routes: [{ destination: '10.7.0.0/24' }] });
  });

  it('the netlink worker joins more multicast groups than one socket can hold, and reports group memberships', async () => {
    const { joined, said, moved, left } = await call('groups');
    expect(joined).toEqual(['239.7.7.7', 'ff15::77']);
    expect(said).not.toHaveProperty('failed');
    expect(moved).toBe(51);
    expect(left).toEqual([]);
  });

  it('the netlink worker detects sysctl changes, including those for which the kernel sends no notification', async () => {
    expect(await call('sysctls')).toEqual({ rpFilter: '2', arpIgnore: '2' });
  });

  it("the netlink worker reports default routes through the host's other interfaces", async () => {
    expect(await call('otherDefaultRoutes')).toEqual([[4], [4, 6], []]);
  });

  it("the netlink worker follows the MAC addresses of the host's other interfaces, except bridge ports and VRRP's", async () => {
    expect(await call('otherMacs')).toEqual([['02:aa:00:00:00:01'], ['02:aa:00:00:00:02'], []]);
  });

  it('the netlink worker reports nothing while no relevant state changes', async () => {
    expect(await call('quiet')).toEqual({ said: 0 });
  });

  it('the netlink worker rereads all state after netlink notifications were lost', async () => {
    expect(await call('overflow')).toBe(603);
  });

  it('the netlink worker has real-time priority for a short interface failover only, and never keeps it', async () => {
    expect(await ns.call(priorityLoan, 'kindsOfChange')).toEqual({
      failover: { whenSent: 'real-time', afterwards: 'nice -10', hasFailed: false },
      failedFailover: { whenSent: 'real-time', afterwards: 'nice -10', hasFailed: true },
      failoverWithManyRoutes: { whenSent: 'nice -10', afterwards: 'nice -10', hasFailed: false },
      virtualIp: { whenSent: 'nice -10', afterwards: 'nice -10', hasFailed: false },
    });
  });

  it('a cable that is pulled during the scan of a large routing table does not raise the priority of the scan', async () => {
    type Result = Awaited<ReturnType<typeof failoverDuringScan>>;
    const result = await ns.call<Result>(priorityLoan, 'failoverDuringScan', 100_000);
    expect(result).toMatchObject({ afterwards: 'nice -10', hasFailed: false });
    expect(result.standby).toContain('10.7.0.1/24');
    // The worker has the priority for a moment between two scans.
    expect(result.samples).toBeGreaterThan(10);
    expect(result.realTime).toBeLessThan(result.samples / 2);
  });

  it('an interface failover succeeds while 300 links are being deleted', async () => {
    const { before, after, seen, links } = await call('rtnlBusy', 300);
    expect(after).toEqual(before);
    expect(seen).toEqual(['10.7.0.1', 'fd07::1']);
    expect(links).toBeLessThan(10);
  });

  it('a netlink worker that is killed between two steps leaves its record, and the next worker completes the change', async () => {
    const run = await call('killed');
    expect(run.signal).toBe('SIGKILL');
    expect(run.there).toBeGreaterThan(0);
    expect(run.there).toBeLessThan(400);
    expect(run.record).toEqual({ switch: { steps: 400 }, ledger: null });
    expect(run.started).toMatchObject({ run: { switch: { steps: 400 } } });
    expect(run.finish).not.toHaveProperty('failed');
    expect(run.finished).toBe(400);
  });
});
