import { existsSync, mkdirSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { keepBackupRoutesUsable } from '../../../src/host/network/carrier/backup-route.js';
import { updateCarrierDropIns } from '../../../src/host/network/carrier/drop-ins.js';
import type { ManagedInterface } from '../../../src/host/network/carrier/managed-interface.js';
import { isDropInPending, listNetworkdInterfaces } from '../../../src/host/network/carrier/networkd.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

const NETWORK = '/etc/systemd/network/10-lan.network';
const DROP_IN = `${NETWORK}.d/00-baton-carrier.conf`;
const OF_NETWORK_MANAGER = '/etc/NetworkManager/conf.d/00-baton-carrier.conf';
const STATIC = '[Network]\nAddress=10.77.0.1/24\n';

function write(root: string, files: Record<string, string>): string {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  return root;
}

const matched = (nic: string, ifindex: number, more = ''): Record<string, string> => ({
  [`sys/class/net/${nic}/ifindex`]: `${ifindex}\n`,
  [`run/systemd/netif/links/${ifindex}`]: `ADMIN_STATE=configured\nNETWORK_FILE=${NETWORK}\n${more}`,
});
const hostWith = (files: Record<string, string> = {}): string =>
  write(directoryForTest('managers'), { [NETWORK]: STATIC, ...matched('eth0', 2), ...files });
const update = (root: string, primaries: string[]) =>
  updateCarrierDropIns(primaries, listNetworkdInterfaces(root), root);

test('networkd gets a readable drop-in once, and loses it with the standby', async () => {
  const root = hostWith();
  expect(await update(root, ['eth0'])).toEqual([{ path: DROP_IN, change: 'wrote' }]);
  expect(readFileSync(join(root, DROP_IN), 'utf8')).toContain('\n[Network]\nConfigureWithoutCarrier=yes\n');
  expect([DROP_IN, dirname(DROP_IN)].map((path) => statSync(join(root, path)).mode & 0o777)).toEqual([0o644, 0o755]);
  expect(await update(root, ['eth0'])).toEqual([]);
  expect(await update(root, [])).toEqual([{ path: DROP_IN, change: 'deleted' }]);
  expect(existsSync(join(root, dirname(DROP_IN)))).toBe(false);
});

test.each([
  { why: 'it has DHCP', files: { [NETWORK]: '[Network]\r\nDHCP = ipv4\r\n' } },
  { why: 'a drop-in turns DHCP on', files: { '/run/systemd/network/10-lan.network.d/a.conf': '[Network]\nDHCP=yes' } },
  { why: 'the administrator has decided', files: { [NETWORK]: `${STATIC}ConfigureWithoutCarrier=no` } },
  { why: 'its file also configures another interface', files: matched('eth7', 9) },
  { why: 'the administrator has a file of that name', files: { [DROP_IN]: '[Link]\nMTUBytes=9000\n' } },
])('an interface of networkd is left alone if $why', async ({ files }) => {
  const root = hostWith(files);
  expect(listNetworkdInterfaces(root)[0]).toMatchObject({ nic: 'eth0' });
  expect(await update(root, ['eth0'])).toEqual([]);
  expect(await update(root, [])).toEqual([]);
});

test('a drop-in stays while networkd has not reported its interface, and goes when that has DHCP', async () => {
  const root = hostWith();
  await update(root, ['eth0']);
  expect(await updateCarrierDropIns(['eth0'], [], root)).toEqual([]);
  write(root, { [NETWORK]: '[Network]\nDHCP=yes\n' });
  expect(await update(root, ['eth0'])).toEqual([{ path: DROP_IN, change: 'deleted' }]);
});

test("the administrator's drop-in takes precedence, and outlives baton's", async () => {
  const root = hostWith({ [`${NETWORK}.d/10-own.conf`]: '[Network]\nIgnoreCarrierLoss=no\n' });
  await update(root, ['eth0']);
  expect(listNetworkdInterfaces(root)).toMatchObject([{ ignoresCarrier: false }]);
  await update(root, []);
  expect(existsSync(join(root, `${NETWORK}.d/10-own.conf`))).toBe(true);
});

test('a drop-in is pending until networkd lists it or, in a version that lists none, has started after it', async () => {
  const root = hostWith();
  const isPending = (): boolean => isDropInPending(listNetworkdInterfaces(root)[0]!, root);
  await update(root, ['eth0']);
  expect(isPending()).toBe(true);
  utimesSync(join(root, DROP_IN), 0, 0);
  expect(isPending()).toBe(false);
  write(root, matched('eth0', 2, 'NETWORK_FILE_DROPINS=""\n'));
  expect(isPending()).toBe(true);
  write(root, matched('eth0', 2, `NETWORK_FILE_DROPINS="${DROP_IN}"\n`));
  expect(isPending()).toBe(false);
});

test("NetworkManager's drop-in names only the static primaries, and survives a manager that does not answer", async () => {
  const root = directoryForTest('managers');
  const managed = ['eth0', 'eth2', 'eth4'].map((nic): ManagedInterface => ({
    manager: 'NetworkManager',
    nic,
    usesDhcp: nic === 'eth2',
    ignoresCarrier: false,
  }));
  await updateCarrierDropIns(['eth0', 'eth2'], managed, root);
  expect(readFileSync(join(root, OF_NETWORK_MANAGER), 'utf8')).toContain(
    '\nmatch-device=interface-name:eth0\nignore-carrier=yes\n',
  );
  expect(await updateCarrierDropIns(['eth0', 'eth2'], [], root)).toEqual([]);
  expect(await updateCarrierDropIns([], [], root)).toEqual([{ path: OF_NETWORK_MANAGER, change: 'deleted' }]);
});

test.each([
  { exits: ['eth0', 'wlan0'], primaries: ['eth0'], ignored: '1' },
  { exits: ['eth0', 'eth1'], primaries: ['eth0'], ignored: '0\n' },
  { exits: ['eth0', 'wlan0'], primaries: [], ignored: '0\n' },
])('the routes of a primary without a carrier yield only to a backup route, under a drop-in (%#)', async (row) => {
  const sysctl = 'proc/sys/net/ipv4/conf/eth0/ignore_routes_with_linkdown';
  const routes = row.exits.map((nic) => `${nic}\t00000000\tFE004D0A\n`).join('');
  const root = hostWith({ [sysctl]: '0\n', 'proc/net/route': routes });
  await update(root, row.primaries);
  keepBackupRoutesUsable([{ primary: 'eth0', standby: ['eth1'] }], root);
  expect(readFileSync(join(root, sysctl), 'utf8')).toBe(row.ignored);
});
