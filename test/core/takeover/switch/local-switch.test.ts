import { describe, expect, it } from 'vitest';
import { BATON_ADDRESS_PROTOCOL } from '../../../../src/core/takeover/nic-config/identity.js';
import { canonicalRouteText } from '../../../../src/core/takeover/nic-config/identity.js';
import { status as statusOf } from '../../../../src/core/takeover/status.js';
import { makeTypicalKernel, TakeoverBench } from '../bench.js';
import type { ModelKernel } from '../model-kernel.js';

const ALL = ['10.77.0.1', '10.77.0.5', 'fd77::1'];

describe('interface failover', () => {
  it('the whole interface configuration moves to the standby NIC when the primary NIC loses its carrier', () => {
    const bench = new TakeoverBench().start();
    bench.carrier('eth0', false);
    expect(bench.addresses('eth0')).toEqual([]);
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(bench.events('switch-started', 'switch-done')).toEqual(['switch-started carrier', 'switch-done carrier']);
    const { nics, neighbours } = { nics: bench.kernel.nics, neighbours: bench.kernel.nics['eth1']!.neighbours };
    expect(nics['eth1']!.joined).toEqual(['239.1.2.3']);
    expect(neighbours).toMatchObject([{ address: '10.77.0.254', mac: '02:00:00:00:00:fe' }]);
    expect(bench.kernel.routes.filter((x) => x.nic === 'eth0' && x.destination !== 'fe80::/64')).toEqual([]);
  });

  it("addresses on a standby NIC are tagged as baton's, get renamed labels, and skip duplicate address detection", () => {
    const bench = new TakeoverBench().start();
    bench.carrier('eth0', false);
    expect(bench.kernel.nics['eth1']!.addresses.filter((x) => !x.local.startsWith('fe80'))).toMatchObject([
      { local: '10.77.0.1', label: 'eth1', protocol: BATON_ADDRESS_PROTOCOL },
      { local: '10.77.0.5', label: 'eth1:5', protocol: BATON_ADDRESS_PROTOCOL },
      { local: 'fd77::1', flags: 0x82, protocol: BATON_ADDRESS_PROTOCOL },
    ]);
  });

  it('every address is announced from the new NIC at once, without waiting for the next host observation', () => {
    const bench = new TakeoverBench().start();
    const before = bench.frames.length;
    bench.carrier('eth0', false);
    const first = bench.frames.slice(before).filter((x) => x.at === bench.now);
    expect(first.map((x) => x.nic)).toEqual(Array(5).fill('eth1'));
    bench.pass(4000);
    expect(bench.frames.length - before).toBe(25);
  });

  it('the old NIC sends no more announcements once an interface failover has begun', () => {
    const bench = new TakeoverBench().start();
    bench.carrier('eth0', false);
    bench.idle = false;
    bench.health('eth1', 'down', 'silent');
    bench.health('eth0', 'up');
    const before = bench.frames.length;
    bench.handleInput({ kind: 'woke' });
    bench.now += 500;
    bench.handleInput({ kind: 'woke' });
    expect(bench.frames.length).toBe(before);
  });

  it('after a scheduling delay, no interface failover is decided until the NICs have been checked again (seed 2019679)', () => {
    const bench = new TakeoverBench().start();
    bench.carrier('eth0', false);
    bench.carrier('eth0', true, 'up', bench.now + 10_000);
    bench.now += 20_000;
    bench.handleInput({ kind: 'stalled', forMs: 20_000 });
    bench.carrier('eth0', false);
    bench.pass(1000);
    expect(bench.events('switch-started')).toEqual(['switch-started carrier']);
    bench.carrier('eth0', true);
    bench.pass(1000);
    expect(bench.addresses('eth0')).toEqual(ALL);
  });

  it('after a scheduling delay, no interface failover is decided until all NICs have been checked, not just the first (seed 3232385)', () => {
    const bench = new TakeoverBench().start();
    bench.carrier('eth0', false);
    bench.carrier('eth0', true, 'up', bench.now + 10_000);
    bench.now += 20_000;
    bench.handleInput({ kind: 'stalled', forMs: 20_000 });
    bench.handleInput({ kind: 'carrier-changed', nic: 'eth1', state: 'up' });
    expect(bench.events('switch-started')).toEqual(['switch-started carrier']);
    bench.handleInput({ kind: 'woke' });
    expect(bench.events('switch-started')).toEqual(['switch-started carrier', 'switch-started switch-back']);
  });

  it('addresses fail back when the primary is up again and its hold-down time has passed', () => {
    const bench = new TakeoverBench().start();
    const before = addressesAndRoutes(bench.kernel);
    bench.pass(5000);
    bench.carrier('eth0', false);
    bench.carrier('eth0', true, 'up', bench.now + 3000);
    bench.pass(2900);
    expect(bench.addresses('eth1')).toEqual(ALL);
    bench.pass(200);
    expect(bench.addresses('eth0')).toEqual(ALL);
    expect(bench.events('switch-done')).toEqual(['switch-done carrier', 'switch-done switch-back']);
    expect(addressesAndRoutes(bench.kernel)).toEqual(before);
  });

  it.each([
    ['autoSwitchBack is off', { autoSwitchBack: false }, 'up' as const],
    ['the primary is only suspect', {}, 'suspect' as const],
  ])('addresses do not fail back to the primary when %s', (_, options, health) => {
    const bench = new TakeoverBench(makeTypicalKernel(), options).start();
    bench.carrier('eth0', false);
    bench.carrier('eth0', true, health);
    bench.pass(60_000);
    expect(bench.addresses('eth1')).toEqual(ALL);
  });

  it.each(['split', 'one-way', 'isolated', 'unproven'] as const)(
    'addresses stay on a primary that is up with the health reason %s',
    (reason) => {
      const bench = new TakeoverBench().start();
      bench.pass(10_000);
      bench.health('eth0', 'up', reason);
      bench.observe();
      bench.pass(60_000);
      expect(bench.events('switch-started', 'switch-refused')).toEqual([]);
    },
  );

  it('with both NICs dead, the addresses stay, the refusal is logged once, and they move as soon as the standby is up', () => {
    const bench = new TakeoverBench().start();
    bench.kernel.nics['eth1']!.carrier = false;
    bench.health('eth1', 'down', 'carrier');
    bench.carrier('eth0', false);
    for (let i = 0; i < 5; i++) bench.handleInput({ kind: 'woke' });
    expect(bench.events('switch-refused', 'alarm-raised')).toEqual(
      ['switch-refused no-fit-standby', 'alarm-raised standby-unfit'].reverse(),
    );
    bench.carrier('eth1', true);
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(Object.keys(bench.state.alarms)).toEqual([]);
  });

  it('interface failover prefers the healthier standby NIC, and then the first one in the configuration', () => {
    const better = new TakeoverBench(makeTypicalKernel(), { standby: ['eth1', 'eth2'] }).start();
    better.health('eth1', 'up', 'unproven');
    better.carrier('eth0', false);
    expect(better.addresses('eth2')).toEqual(ALL);
    const first = new TakeoverBench(makeTypicalKernel(), { standby: ['eth1', 'eth2'] }).start();
    first.carrier('eth0', false);
    expect(first.addresses('eth1')).toEqual(ALL);
  });

  it.each([
    [
      'is a bridge port',
      (s: TakeoverBench) => Object.assign(s.kernel.nics['eth1']!, { master: 'br0', masterKind: 'bridge' }),
    ],
    ['has another link type', (s: TakeoverBench) => Object.assign(s.kernel.nics['eth1']!, { linkType: 772 })],
    ['is set down', (s: TakeoverBench) => Object.assign(s.kernel.nics['eth1']!, { admin: false })],
  ])('interface failover does not use a standby that %s', (_, spoil) => {
    const bench = new TakeoverBench().start();
    spoil(bench);
    bench.carrier('eth0', false);
    expect(bench.events('switch-started', 'switch-refused')).toEqual(['switch-refused no-fit-standby']);
  });

  it('after a rolled-back interface failover, addresses that were briefly on the standby are announced again from the primary', () => {
    const bench = new TakeoverBench().start();
    bench.pass(10_000);
    const before = bench.frames.length;
    bench.refuses = (step) => step.do === 'add-address' && step.nic === 'eth1' && step.address.family === 6;
    bench.ask({ ask: 'link-switch', net: 'public', to: 'eth1' });
    bench.pass(10_000);
    expect(bench.addresses('eth0')).toEqual(ALL);
    expect(bench.events('announced').slice(-2)).toEqual(['announced rolled-back', 'announced rolled-back']);
    expect(new Set(bench.frames.slice(before).map((x) => x.nic))).toEqual(new Set(['eth0']));
  });

  it('interface failover uses the next standby when the kernel refuses a change on the first', () => {
    const bench = new TakeoverBench(makeTypicalKernel(), { standby: ['eth1', 'eth2'] }).start();
    bench.refuses = (step) => step.do === 'add-address' && step.nic === 'eth1' && step.address.family === 6;
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toEqual([]);
    expect(bench.addresses('eth2')).toEqual(ALL);
    expect(bench.events('switch-failed', 'switch-done')).toEqual(['switch-failed carrier', 'switch-done carrier']);
    expect(bench.journal.find((x) => x.event === 'switch-failed')?.evidence).toMatchObject({
      code: 'EPERM',
      text: 'Operation not permitted',
      undone: true,
    });
  });

  it('a failback that the kernel refused is retried with increasing delays', () => {
    const bench = new TakeoverBench().start();
    bench.carrier('eth0', false);
    bench.pass(5000);
    bench.refuses = (step) => step.do === 'add-address' && step.nic === 'eth0';
    bench.carrier('eth0', true);
    bench.pass(29_000);
    expect(bench.events('switch-failed').length).toBe(1);
    bench.pass(2000);
    expect(bench.events('switch-failed').length).toBe(2);
    bench.pass(58_000);
    expect(bench.events('switch-failed').length).toBe(2);
    bench.refuses = () => false;
    bench.pass(3000);
    expect(bench.addresses('eth0')).toEqual(ALL);
    expect(Object.keys(bench.state.alarms)).toEqual([]);
  });

  it('a standby NIC on which the kernel refused a change is retried every ten seconds while there is no alternative', () => {
    const bench = new TakeoverBench().start();
    bench.refuses = (step) => step.do === 'add-address' && step.nic === 'eth1';
    bench.carrier('eth0', false);
    bench.pass(9900);
    expect(bench.events('switch-failed').length).toBe(1);
    bench.pass(600_000);
    expect(bench.events('switch-failed').length).toBe(61);
    bench.refuses = () => false;
    bench.pass(10_100);
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(Object.keys(bench.state.alarms)).toEqual([]);
  });

  it('the alarm for a failed interface failover clears after ten healthy minutes', () => {
    const bench = new TakeoverBench().start();
    bench.refuses = (step) => step.do === 'add-address' && step.nic === 'eth1';
    bench.carrier('eth0', false);
    bench.pass(5000);
    bench.carrier('eth0', true);
    expect(Object.values(bench.state.alarms).map((x) => x.what)).toContain('switch-failed');
    bench.pass(500_000);
    expect(Object.values(bench.state.alarms).map((x) => x.what)).toEqual(['switch-failed']);
    bench.pass(100_000);
    expect(bench.addresses('eth0')).toEqual(ALL);
    expect(bench.state.alarms).toEqual({});
  });

  it('the standby NIC keeps its pre-existing addresses and neighbor entries after a failback, even across a restart', () => {
    const bench = new TakeoverBench();
    const own = { family: 4, local: '192.168.9.1', prefixLength: 24, scope: 0, flags: 0 } as const;
    bench.kernel.apply({ do: 'add-address', nic: 'eth1', address: own });
    const neighbour = { family: 4, address: '192.168.9.7', mac: '02:00:00:00:00:77', state: 0x80, flags: 0 } as const;
    bench.kernel.apply({ do: 'set-neighbour', nic: 'eth1', neighbour });
    bench.start();
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1').sort()).toEqual([...ALL, '192.168.9.1'].sort());
    bench.pass(5000);
    bench.handleInput({ kind: 'stop-asked', how: 'restart' });
    bench.start();
    bench.pass(5000);
    bench.carrier('eth0', true);
    bench.pass(5000);
    expect(bench.addresses('eth0')).toEqual(ALL);
    expect(bench.addresses('eth1')).toEqual(['192.168.9.1']);
    expect(bench.kernel.nics['eth1']!.neighbours).toContainEqual(neighbour);
  });

  it('no new interface failover is decided while a netlink change is in progress, and an overdue change raises an alarm', () => {
    const bench = new TakeoverBench().start();
    bench.idle = false;
    bench.carrier('eth0', false);
    bench.health('eth1', 'down', 'carrier');
    bench.pass(4900);
    expect(bench.waiting.length).toBe(1);
    expect(statusOf(bench.env, bench.state, bench.now, null).nets['public']).toEqual({
      carrier: 'eth0',
      switching: true,
      switches: 0,
    });
    bench.pass(200);
    expect(Object.values(bench.state.alarms).map((x) => x.what)).toEqual(['switch-failed']);
  });

  it('IPv4 addresses fail over to a standby that has IPv6 disabled', () => {
    const bench = new TakeoverBench().start();
    bench.kernel.nics['eth1']!.settings['ipv6/conf/{nic}/disable_ipv6'] = '1';
    bench.observe();
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toEqual(['10.77.0.1', '10.77.0.5']);
    expect(bench.journal.filter(({ event, address }) => event === 'announced' && address === 'fd77::1')).toEqual([]);
    bench.pass(10_000);
    expect(bench.events('mended', 'switch-failed')).toEqual([]);
  });

  it('IPv4 addresses fail over on a kernel without IPv6', () => {
    const bench = new TakeoverBench().start();
    for (const { settings } of Object.values(bench.kernel.nics)) {
      for (const name of Object.keys(settings)) if (name.startsWith('ipv6/')) delete settings[name];
    }
    bench.refuses = (step) => step.do === 'add-address' && step.address.family === 6;
    bench.observe();
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toEqual(['10.77.0.1', '10.77.0.5']);
  });

  it('a route with an unreachable gateway does not block an interface failover, and a route marked onlink moves', () => {
    const kernel = makeTypicalKernel();
    const address = { family: 4, local: '10.88.0.1', prefixLength: 24, scope: 0, flags: 0 } as const;
    const common = { family: 4, table: 254, protocol: 4, scope: 0, type: 1, tos: 0, nic: 'eth0' } as const;
    kernel.apply({ do: 'add-address', nic: 'eth0', address });
    const route = { ...common, destination: '10.99.0.0/16', gateway: '10.88.0.254', flags: 0 };
    const onLinkRoute = { ...common, destination: '10.98.0.0/16', gateway: '10.88.0.254', flags: 4 };
    for (const each of [route, onLinkRoute]) kernel.apply({ do: 'append-route', route: each });
    const bench = new TakeoverBench(kernel).start();
    kernel.apply({ do: 'delete-address', nic: 'eth0', address });
    kernel.routes = [...kernel.routes.filter((x) => !/^10.9[89]/.test(x.destination)), route, onLinkRoute];
    bench.observe();
    bench.pass(2000);
    bench.refuses = (step) =>
      step.do.endsWith('-route') && 'route' in step && step.route.destination === '10.99.0.0/16';
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(kernel.routes.find((x) => x.destination === '10.98.0.0/16')?.nic).toBe('eth1');
  });

  it('addresses leave a dying NIC at once, even if restoring its configuration has just failed', () => {
    const bench = new TakeoverBench().start();
    bench.refuses = (step) => step.do === 'add-address' && step.nic === 'eth0';
    const address = bench.kernel.nics['eth0']!.addresses.find((x) => x.local === '10.77.0.1')!;
    bench.kernel.apply({ do: 'delete-address', nic: 'eth0', address });
    bench.observe();
    bench.pass(18_000);
    expect(bench.state.nets['public']!.outcomes.retryAt).toBeGreaterThan(bench.now);
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toEqual(ALL);
  });

  it('a replacement NIC gets the addresses of the old one only once it is up', () => {
    const bench = new TakeoverBench(makeTypicalKernel(), { standby: [], packageNodes: ['alpha'] }).start();
    bench.kernel.removeNic('eth0');
    bench.health('eth0', 'down', 'missing');
    bench.observe();
    bench.kernel.addNic('eth0', 9);
    Object.assign(bench.kernel.nics['eth0']!, { admin: false, carrier: false });
    bench.health('eth0', 'down', 'admin');
    bench.refuses = (step) => step.do.endsWith('-route') && !bench.kernel.nics['eth0']!.admin;
    bench.observe();
    bench.pass(2000);
    Object.assign(bench.kernel.nics['eth0']!, { admin: true });
    bench.carrier('eth0', true);
    bench.pass(3000);
    expect(bench.addresses('eth0')).toEqual(ALL);
  });

  it('a network whose primary has a DHCP address or is a bridge port is not failed over, and raises an alarm', () => {
    for (const spoil of [
      (s: TakeoverBench) => Object.assign(s.kernel.nics['eth0']!.addresses[0]!, { validS: 3600, flags: 0 }),
      (s: TakeoverBench) => Object.assign(s.kernel.nics['eth0']!, { master: 'br0', masterKind: 'bridge' }),
    ]) {
      const bench = new TakeoverBench();
      spoil(bench);
      bench.start();
      bench.carrier('eth0', false);
      bench.pass(5000);
      expect(bench.events('switch-started', 'switch-refused', 'mended')).toEqual(['switch-refused unsuitable']);
      expect(Object.values(bench.state.alarms).map((x) => x.what)).toEqual(['unsuitable']);
    }
  });

  it('a network without a standby NIC accepts an address with any lifetime, because nothing has to move', () => {
    const bench = new TakeoverBench(makeTypicalKernel(), { standby: [], packageNodes: ['alpha'] });
    Object.assign(bench.kernel.nics['eth0']!.addresses[0]!, { validS: 3600, flags: 0 });
    bench.start();
    expect(bench.state.alarms).toEqual({});
    expect(bench.state.nets['public']!.evaluation.unsuitable).toBeNull();
  });

  it('an expiring floating address from a previous configuration does not disable interface failover on its network', () => {
    const bench = new TakeoverBench();
    const { addresses } = bench.kernel.nics['eth0']!;
    addresses.push({ ...addresses[0]!, local: '10.77.0.99', prefixLength: 32, flags: 0, validS: 27, protocol: 0xb7 });
    bench.start();
    expect(bench.state.alarms).toEqual({});
    expect(bench.state.nets['public']!.evaluation.unsuitable).toBeNull();
  });

  it('addresses are deleted from a renamed NIC under its old name, by which the netlink worker finds it', () => {
    const bench = new TakeoverBench().start();
    bench.kernel.removeNic('eth0');
    bench.health('eth0', 'down', 'missing');
    bench.idle = false;
    bench.observe();
    const deleted = bench.waiting[0]!.steps.flatMap((x) =>
      x.do === 'delete-address' ? [`${x.nic} ${x.address.local}`] : [],
    );
    expect(deleted).toEqual(['eth0 fd77::1', 'eth0 10.77.0.5', 'eth0 10.77.0.1']);
  });

  it('the sysctls of a NIC that was renamed and then renamed back are still restored when the daemon stops', () => {
    const bench = new TakeoverBench().start();
    const card = bench.kernel.nics['eth1']!;
    const before = card.settings['ipv4/conf/{nic}/arp_ignore'];
    delete bench.kernel.nics['eth1'];
    bench.health('eth1', 'down', 'missing');
    bench.observe();
    bench.kernel.nics['eth1'] = card;
    bench.health('eth1', 'up');
    bench.observe();
    expect(before).toBe('1');
    bench.handleInput({ kind: 'stop-asked', how: 'stop' });
    bench.pass(1000);
    expect(bench.kernel.nics['eth1'].settings['ipv4/conf/{nic}/arp_ignore']).toBe('0');
  });

  it('addresses fail over from a NIC that has disappeared, and fail back to its replacement', () => {
    const bench = new TakeoverBench().start();
    bench.kernel.removeNic('eth0');
    bench.health('eth0', 'down', 'missing');
    bench.observe();
    expect(bench.addresses('eth1')).toEqual(ALL);
    bench.pass(5000);
    bench.kernel.addNic('eth0', 9, { 'ipv4/conf/{nic}/arp_ignore': '0' });
    bench.health('eth0', 'up');
    bench.observe();
    expect(bench.addresses('eth0')).toEqual(ALL);
    expect(bench.kernel.nics['eth0']!.settings['ipv4/conf/{nic}/arp_ignore']).toBe('1');
  });

  it('the status shows the addresses and the lock of each NIC', () => {
    const bench = new TakeoverBench().start();
    bench.ask({ ask: 'link-lock', nic: 'eth1', owner: 'ann', reason: 'cabling' });
    const status = statusOf(bench.env, bench.state, bench.now, null);
    expect(status.nics).toEqual({
      eth0: { carrying: ['10.77.0.1/24', '10.77.0.5/24', 'fd77::1/64'] },
      eth1: { carrying: [], locked: { owner: 'ann', reason: 'cabling' } },
    });
  });
});

/** Returns the addresses and routes for comparison, ignoring the order of the routes. */
function addressesAndRoutes({ nics, routes }: ModelKernel): unknown {
  const addresses = Object.fromEntries(Object.values(nics).map((nic) => [nic.nic, structuredClone(nic.addresses)]));
  return { addresses, routes: routes.map(canonicalRouteText).sort() };
}
