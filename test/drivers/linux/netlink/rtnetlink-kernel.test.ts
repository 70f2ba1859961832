/** Tests the netlink codec against the running kernel, with ip(8) as the reference. */

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { asRoot, Namespace } from '../inside.js';
import type * as inside from '../inside/tables.js';

const module = new URL('../inside/tables.ts', import.meta.url);
type Inside = typeof inside;

describe.skipIf(!asRoot)('rtnetlink on the running kernel (needs root)', { timeout: 120_000 }, () => {
  let ns: Namespace;
  beforeEach(() => {
    ns = new Namespace('nlcodec', 'a');
  });
  afterEach(() => ns.remove());
  const call = <K extends keyof Inside>(name: K, ...args: unknown[]) =>
    ns.call<Inside[K] extends (...given: never[]) => infer V ? V : never>(module, name, ...args);

  it('addresses, routes and neighbors created by ip(8) can be read, removed and restored without any difference visible to ip', async () => {
    const { seen, whole, before, bare, after, seenAfter } = await call('roundTrip');
    expect(after).toEqual(before);
    expect(bare.routes4).toEqual([]);
    expect(bare.proxies).toEqual([]);
    expect(bare.neighbours).toEqual([]);
    // A prefix route can outlive its address while another address with `noprefixroute` exists.
    expect(bare.routes6.filter((line) => !line.includes('"protocol":"kernel"'))).toEqual([]);
    // Lifetimes count down between two reads, so only their presence is compared.
    const calm = ({ addresses, routes, neighbours }: typeof seen) => ({
      addresses: addresses
        .map(({ validS, preferredS, ...rest }) => ({
          ...rest,
          limited: [validS, preferredS].map((s) => s !== undefined),
        }))
        .sort(byText),
      routes: routes.map(({ expiresS, ...rest }) => ({ ...rest, limited: expiresS !== undefined })).sort(byText),
      neighbours: [...neighbours].sort(byText),
    });
    expect(calm(whole)).toEqual(calm(seen));
    expect(calm(seenAfter)).toEqual(calm(seen));
    expect(seen.addresses).toHaveLength(9);
    expect(seen.neighbours).toHaveLength(5);
    expect(seen.routes.filter(({ protocol }) => protocol !== 2)).toHaveLength(18);
  });

  it('route and address attributes read from the kernel are decoded into the correct fields', async () => {
    const { seen } = await call('roundTrip');
    const route = (destination: string) => seen.routes.find((each) => each.destination === destination);
    expect(route('10.12.0.0/16')).toMatchObject({ table: 7000, protocol: 77, flags: 4, gateway: '172.31.0.1' });
    expect(route('10.13.0.0/16')?.metrics).toMatchObject({ 1: 4 | 8192, 2: 1400, 8: 1300, 11: 20, 13: 300, 15: 1 });
    expect(route('10.14.0.0/16')).toMatchObject({ family: 4, gateway: 'fe80::9' });
    expect(route('10.15.0.0/16')?.nextHops).toEqual([
      { nic: 'eth0', gateway: '10.1.0.254', flags: 0, hops: 2 },
      { nic: 'eth1', gateway: '10.1.1.254', flags: 0, hops: 0 },
    ]);
    expect(route('fd12::/32')).toMatchObject({ source: 'fd01::/64' });
    expect(route('::/0')).toMatchObject({ metric: 20, preference: 1 });
    expect(seen.addresses.find(({ local }) => local === '10.2.0.1')).toMatchObject({
      peer: '10.2.0.9',
      prefixLength: 32,
    });
    expect(seen.addresses.find(({ local }) => local === 'fd01::2')).toMatchObject({ preferredS: 0, flags: 0x222 });
  });

  it("rejected netlink requests report the kernel's error message, and deleting something that is already gone succeeds", async () => {
    const said = await call('refusals');
    expect(said.down).toMatch(/^ENETDOWN: /);
    expect(said.gateway).toMatch(/^ENETUNREACH: Nexthop has invalid gateway/);
    expect(said.prefixLength).toMatch(/^EINVAL: ipv4: Invalid prefix length/);
    expect(said.lifetime).toMatch(/^EINVAL: /);
    expect(said.noNic).toBe('ENODEV: interface eth7 does not exist');
    expect(said.gone).toEqual(said.gone.map(() => 'done'));
    expect(said.sysctl).toEqual(
      said.sysctl.map(
        () => expect.stringMatching(/^EPERM: .* is not a per-interface sysctl, so baton does not change it$/) as string,
      ),
    );
  });

  it('a netlink request changes the MAC of a NIC', async () => {
    const { before, after } = await call('changeMac');
    expect(before).not.toBe(after);
    expect(after).toBe('02:00:00:00:00:aa');
  });

  it('a dump of the routes of one NIC omits the 5000 routes of another', async () => {
    const { all, few } = await call('manyRoutes', 5000);
    expect(all.found).toBe(5001);
    expect(few.found).toBe(1);
  });
});

const byText = (a: unknown, b: unknown) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1);
