import { execFile, execFileSync } from 'node:child_process';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { type HostNic, parseHostNics } from '../../../src/host/host.js';
import {
  checkMacChangeSupport,
  type MacChangeSupportFinding,
  type IpCommandRunner,
} from '../../../src/host/network/mac-readiness.js';
import { addNamespace, deleteNamespace } from '../../kit/namespace.js';

const MAC = '02:00:00:00:00:07';

function find(host: HostNic[], ip: IpCommandRunner, mac = ', mac: follow'): Promise<MacChangeSupportFinding[]> {
  const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: { targets: [10.77.0.254]${mac} } }
nodes: { alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } } }
`);
  return checkMacChangeSupport(cluster, cluster.nodes[0]!, host, ip);
}

function nic(name: string, change: Partial<HostNic> = {}): HostNic {
  const plain = { ifindex: 2, mac: MAC, mtu: 1500, linkType: 'ether', admin: true, carrier: true, addresses: [] };
  return { nic: name, ...plain, ...change };
}

const SERVING = nic('eth0', {
  addresses: [{ family: 4, address: '10.77.0.1', prefixLength: 24, linkLocal: false }],
});

describe('testing whether NICs accept a MAC change', () => {
  it.each<[string, HostNic[], string | undefined, string[]]>([
    ['an active primary and a standby that is up', [SERVING, nic('eth1')], undefined, [`eth1 ${MAC}`]],
    ['a standby that is admin down', [SERVING, nic('eth1', { admin: false })], undefined, ['eth1 0a', `eth1 ${MAC}`]],
    ['a primary without addresses', [nic('eth0')], undefined, [`eth0 ${MAC}`]],
    ['a network without mac: follow', [nic('eth0'), nic('eth1')], '', []],
  ])(
    'the host check tries a MAC change only on idle NICs that will need one, and leaves them with their original MAC (case: %s)',
    async (_, host, mac, tried) => {
      const asked: string[] = [];
      const ip: IpCommandRunner = (words) => {
        asked.push(`${words[3]} ${words[5]!.startsWith('0a:') ? '0a' : words[5]}`);
        return Promise.resolve();
      };
      expect(await find(host, ip, mac)).toEqual([]);
      expect(asked).toEqual(tried);
    },
  );

  it.each([
    ['RTNETLINK answers: Operation not supported', 'error mac-fixed'],
    ['RTNETLINK answers: Cannot assign requested address', 'error mac-fixed'],
    ['RTNETLINK answers: Operation not permitted', 'warning mac-untried'],
    ['RTNETLINK answers: Device or resource busy', undefined],
  ])(
    'a failed attempt to change a NIC\'s MAC is reported according to whether the error "%s" shows that the NIC cannot do it',
    async (stderr, finding) => {
      const found = await find([SERVING, nic('eth1')], () =>
        Promise.reject(new Error(`Command failed: ip ...\n${stderr}\n`)),
      );
      expect(found.map(({ severity, what }) => `${severity} ${what}`)).toEqual(finding === undefined ? [] : [finding]);
    },
  );
});

describe.runIf(process.geteuid?.() === 0)('on this kernel (needs root)', () => {
  const namespace = `btmac${process.pid}`;
  const ip = (...words: string[]): string => execFileSync('ip', ['-n', namespace, ...words], { encoding: 'utf8' });
  const seen = (): HostNic[] => parseHostNics(JSON.parse(ip('-j', '-d', 'address', 'show')));
  const within: IpCommandRunner = (words) => promisify(execFile)('ip', ['-n', namespace, ...words]);

  beforeEach(() => {
    addNamespace(namespace);
    ip('link', 'add', 'eth0', 'type', 'veth', 'peer', 'name', 'far0');
    ip('address', 'add', '10.77.0.1/24', 'dev', 'eth0');
  });
  afterEach(() => deleteNamespace(namespace));

  test.each([true, false])('an ifb device is reported as unable to change its MAC (up: %s)', async (up) => {
    ip('link', 'add', 'eth1', 'type', 'ifb');
    if (up) ip('link', 'set', 'eth1', 'up');
    const found = await find(seen(), within);
    expect(found.map(({ nic: name, what }) => `${name} ${what}`)).toEqual(['eth1 mac-fixed']);
    expect(found[0]!.text).toContain('Operation not supported');
  });

  test.each([true, false])('a veth passes the MAC change test and keeps its original MAC (up: %s)', async (up) => {
    ip('link', 'add', 'eth1', 'address', MAC, 'type', 'veth', 'peer', 'name', 'far1');
    if (up) ip('link', 'set', 'eth1', 'up');
    expect(await find(seen(), within)).toEqual([]);
    expect(seen().find((it) => it.nic === 'eth1')!.mac).toBe(MAC);
  });
});
