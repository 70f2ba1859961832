import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { heartbeatAddresses } from '../../../../drivers/linux/sockets/heartbeat-sockets.js';
import type { Cluster, ClusterNode } from '../../../../src/base/cluster.js';
import { createTempDirectory, removeDirectory } from '../../../kit/directory.js';
import { asRoot, Namespace } from '../inside.js';
import * as cases from '../inside/heartbeat-sockets.js';

describe('heartbeat addresses', () => {
  const alpha: ClusterNode = {
    name: 'alpha',
    nets: [
      { net: 'public', primary: 'eth0', standby: ['eth1'], addresses: [prefix('10.77.0.1'), prefix('fd77::1')] },
      { net: 'storage', primary: 'eth2', standby: [], addresses: [prefix('10.78.0.1')] },
      { net: 'private', primary: 'hb0', standby: [], addresses: [prefix('10.7.0.1')] },
    ],
  };
  const cluster = {
    nets: [{ name: 'public', heartbeat: 'public' }, { name: 'storage' }, { name: 'private', heartbeat: 'private' }],
    nodes: [alpha, { name: 'beta', nets: [] }],
  } as unknown as Cluster;

  function prefix(address: string) {
    return { family: address.includes(':') ? 6 : 4, address, prefixLength: 24 } as const;
  }

  it("a node's heartbeat addresses are its configured addresses on every network with `heartbeat:`, each with the NICs of that network", () => {
    expect(heartbeatAddresses(cluster, alpha)).toEqual([
      { address: '10.77.0.1', nics: ['eth0', 'eth1'] },
      { address: 'fd77::1', nics: ['eth0', 'eth1'] },
      { address: '10.7.0.1', nics: ['hb0'] },
    ]);
  });

  it('a single-node cluster has no heartbeat addresses', () => {
    expect(heartbeatAddresses({ ...cluster, nodes: [alpha] }, alpha)).toEqual([]);
  });
});

describe.skipIf(!asRoot)('heartbeat sockets between two namespaces (needs root)', () => {
  const module = new URL('../inside/heartbeat-sockets.ts', import.meta.url);
  let alpha: Namespace;
  let beta: Namespace;
  let folder: string;
  let listening: Promise<Record<string, number>>;

  beforeAll(async () => {
    alpha = new Namespace('dgram', 'a');
    beta = new Namespace('dgram', 'b');
    for (const nic of ['hb0', 'hb1', 'pub0']) {
      alpha.ip(`link add ${nic} type veth peer name ${nic} netns ${beta.name}`);
    }
    for (const [ns, last] of [
      [alpha, 1],
      [beta, 2],
    ] as const) {
      ns.run('sysctl', '-qw', 'net.ipv4.conf.all.rp_filter=0', 'net.ipv4.conf.default.rp_filter=0');
      for (const nic of ['hb0', 'hb1', 'pub0']) ns.ip(`link set ${nic} up`);
      ns.ip(`address add 10.7.0.${last}/24 dev hb0`);
      ns.ip(`address add fd07::${last}/64 dev hb0 nodad`);
      ns.ip(`address add 10.77.0.${last}/24 dev pub0`);
    }
    folder = createTempDirectory('datagrams');
    listening = beta.call(module, 'listen', folder);
    listening.catch(() => undefined);
    await vi.waitFor(() => expect(cases.readReceivedDatagrams(folder)).toEqual([]), { timeout: 10_000 });
  });
  afterAll(async () => {
    writeFileSync(join(folder, 'end'), '');
    await listening.catch(() => undefined);
    for (const ns of [alpha, beta]) ns.remove();
    removeDirectory(folder);
  });

  const call = <K extends keyof typeof cases>(name: K, ...args: unknown[]) =>
    alpha.call<Awaited<ReturnType<(typeof cases)[K]>>>(module, name, ...args);

  it('heartbeat sockets carry IPv4 and IPv6, handle more than one batch per event loop turn, and report the receiving NIC', async () => {
    expect(await call('sendMany', folder)).toEqual({});
    const heard = cases.readReceivedDatagrams(folder);
    expect(heard.filter((line) => line.includes('v4-'))).toEqual(
      Array.from({ length: 70 }, (_, i) => `hb0 10.7.0.1 10.7.0.2 v4-${i}`),
    );
    expect(heard.filter((line) => line.includes('v6-'))).toEqual(
      Array.from({ length: 70 }, (_, i) => `hb0 fd07::1 fd07::2 v6-${i}`),
    );
  });

  it('heartbeats reach live peers while many datagrams are queued for dead peers', async () => {
    expect(await call('amongDead', folder)).toEqual({});
  });

  it('a heartbeat socket never sends through another NIC while its own is down, and reports datagrams that arrive on another NIC', async () => {
    const { drops, answers } = await call('down', folder);
    const heard = cases.readReceivedDatagrams(folder);
    expect(heard).toContain('pub0 10.77.0.1 10.7.0.2 stray');
    expect(heard.filter((line) => line.includes('leaked'))).toEqual([]);
    expect(drops['datagram-unsent-enetunreach'] ?? drops['datagram-unsent-enetdown']).toBeGreaterThanOrEqual(20);
    // No ICMP port unreachable is sent, because it would reveal to another host that nothing is listening.
    expect(answers).toEqual([]);
  });

  it('a datagram that arrives on an unconfigured interface counts for the NIC that has its address', async () => {
    const mac = '02:aa:00:00:00:01';
    alpha.ip(`link add mgmt0 up type veth peer name mgmt0 address ${mac} netns ${beta.name}`);
    beta.ip('link set mgmt0 up');
    await call('sendToOtherInterface', folder, 'mgmt0', mac).finally(() => alpha.ip('link del mgmt0'));
    expect(cases.readReceivedDatagrams(folder)).toContain('hb0 10.7.0.1 10.7.0.2 detour');
  });

  it('a heartbeat socket is rebound when its address moves to another NIC, and never sends from a NIC that lacks the address', async () => {
    // Beta's addresses stay on hb0, so datagrams that alpha sends through hb1 are identified by the NIC on which they
    // arrive.
    const mac = /ether (\S+)/.exec(beta.ip('link show dev hb1'))![1];
    const drops = await call('move', folder, mac);
    const heard = cases.readReceivedDatagrams(folder);
    expect(drops['datagram-from-nowhere']).toBe(2);
    expect(heard.filter((line) => /(gone|old|new|back)$/.test(line))).toEqual([
      'hb1 10.7.0.1 10.7.0.2 new',
      'hb1 fd07::1 fd07::2 new',
      'hb0 10.7.0.1 10.7.0.2 back',
      'hb0 fd07::1 fd07::2 back',
    ]);
  });

  it("a heartbeat socket keeps the kernel's neighbor entry REACHABLE for a peer that is known to receive its datagrams", async () => {
    const mac = /ether (\S+)/.exec(beta.ip('link show dev hb0'))![1];
    expect(await call('confirm', mac, true)).toEqual(['REACHABLE', 'REACHABLE']);
    expect(await call('confirm', mac, false)).not.toContain('REACHABLE');
  });

  it('another local process cannot bind to the port of a heartbeat socket', async () => {
    expect(await call('steal')).toBe('EADDRINUSE');
  });

  it('a heartbeat socket waits while another program holds its port, and reports the affected address', async () => {
    expect(await call('wait', folder)).toEqual({ whileTaken: [['10.7.0.1']], taken: [['10.7.0.1'], []] });
    expect(cases.readReceivedDatagrams(folder).filter((line) => line.endsWith('while taken'))).toEqual([]);
  });

  it('datagrams without a socket or a valid destination are dropped and counted by reason', async () => {
    expect(await call('vanish')).toEqual({
      'datagram-from-nowhere': 2,
      'datagram-target': 1,
      'datagram-family': 1,
      'datagram-length': 1,
    });
  });
});
