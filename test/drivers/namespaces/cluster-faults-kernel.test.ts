/**
 * In CI, test/simulation/scenarios-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { labDirectory } from '../../../drivers/namespaces/names.js';
import { runUnchecked, runOrThrow } from '../../../drivers/namespaces/shell.js';
import { isProgramInPath } from '../../../drivers/program.js';
import { parseFault, scenarioSchema, type Scenario } from '../../../drivers/scenario/scenario.js';
import { waitUntil } from '../../kit/wait.js';
import { asRoot } from '../linux/inside.js';

const FLOATING = ['10.77.0.100', 'fd77::100'];

function folderOfAlpha(lab: NamespacesLab): string {
  return `${labDirectory(lab.namespaceOf('alpha').replace(/-alpha$/, ''))}/alpha`;
}

/** Returns a scenario in which no daemon runs. Each test adds addresses where it needs them. */
function scenario(topology: Record<string, unknown> = {}, steps: Record<string, unknown>[] = []): Scenario {
  const parsed = scenarioSchema.parse({
    title: 'a cluster without daemons',
    topology: {
      switches: ['left', 'heart'],
      nodes: { alpha: { eth0: 'left', hb0: 'heart' }, beta: { eth0: 'left', hb0: 'heart' } },
      clients: {
        client: { switch: 'left', addresses: ['10.77.0.254/24', 'fd77::fe/64'], probes: ['10.77.0.1', 'fd77::1'] },
        third: { switch: 'left', addresses: ['10.77.0.9/24'] },
      },
      ...topology,
    },
    cluster: {
      nets: { public: { heartbeat: 'public' }, private1: { heartbeat: 'private' } },
      nodes: {
        alpha: {
          public: { primary: 'eth0', address: ['10.77.0.1/24', 'fd77::1/64'] },
          private1: { primary: 'hb0', address: '10.78.0.1/24' },
        },
        beta: {
          public: { primary: 'eth0', address: ['10.77.0.2/24', 'fd77::2/64'] },
          private1: { primary: 'hb0', address: '10.78.0.2/24' },
        },
      },
      packages: {
        web: { nodes: ['alpha', 'beta'], resources: FLOATING.map((address) => ({ address, net: 'public' })) },
      },
    },
    steps,
    until: '10s',
  });
  return { ...parsed, name: 'cluster-faults' };
}

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

async function until(what: () => boolean | Promise<boolean>, withinMs = 10_000): Promise<void> {
  await waitUntil(String(what), what, { withinMs, everyMs: 10 });
}

describe.skipIf(!asRoot)('cluster faults in the network namespace lab (needs root)', () => {
  let lab: NamespacesLab;
  const inside = (name: string, ...words: string[]): Promise<string> =>
    runOrThrow('ip', ['netns', 'exec', lab.namespaceOf(name), ...words]);
  const reaches = async (name: string, address: string): Promise<boolean> =>
    (await runUnchecked('ip', ['netns', 'exec', lab.namespaceOf(name), 'ping', '-c1', '-W1', '-q', address])).code ===
    0;
  const inject = (fault: string): Promise<void> => lab.injectFault(parseFault(fault));
  const heal = (fault: string): Promise<void> => lab.clearFault(parseFault(fault));
  const put = async (node: string): Promise<void> => {
    for (const address of FLOATING) {
      await inside(node, 'ip', 'address', 'add', address, 'dev', 'eth0', ...(address.includes(':') ? ['nodad'] : []));
    }
  };
  const takeOff = async (node: string): Promise<void> => {
    for (const address of FLOATING) await inside(node, 'ip', 'address', 'delete', address, 'dev', 'eth0');
  };
  const holders = (): (string | null)[] => FLOATING.map((address) => lab.currentOwner(address));

  beforeEach(() => {
    lab = new NamespacesLab();
  });
  afterEach(() => lab.destroy());

  it("the lab's address watcher reports whether one node, no node or both nodes answer for a virtual IP", async () => {
    await lab.build(scenario());
    lab.begin();
    await pause(100);
    expect(holders()).toEqual([null, null]);
    await put('alpha');
    await until(() => holders().every((holder) => holder === 'alpha'));
    await takeOff('alpha');
    await until(() => holders().every((holder) => holder === null));
    await put('beta');
    await until(() => holders().every((holder) => holder === 'beta'));
    expect(lab.overlaps()).toEqual([]);
    await put('alpha');
    await until(() => new Set(lab.overlaps().map((overlap) => overlap.address)).size === 2);
    expect(lab.overlaps()[0]!.nodes).toEqual(['alpha', 'beta']);
    expect(lab.announcements()).toEqual([]);
  });

  it('a simulated power-off discards everything except the disk, and the next boot restores only the boot-time configuration', async () => {
    await lab.build(scenario());
    lab.begin();
    await put('alpha');
    await inside('alpha', 'nft', 'add', 'table', 'inet', 'baton');
    await inside('alpha', 'sysctl', '-q', '-w', 'net.ipv4.conf.eth0.arp_ignore=1');
    await until(() => lab.currentOwner(FLOATING[0]!) === 'alpha');
    const mac = async (): Promise<string | undefined> =>
      /link\/ether (\S+)/.exec(await inside('alpha', 'ip', 'link', 'show', 'eth0'))?.[1];
    const before = await mac();
    await inject('power-off alpha');
    await until(() => holders().every((holder) => holder === null));
    expect(await inside('alpha', 'ip', '-o', 'link', 'show', 'hb0')).toContain('NO-CARRIER');
    expect(await inside('beta', 'ip', '-o', 'link', 'show', 'hb0')).toContain('LOWER_UP');
    // This test wants no daemon after the boot, so it removes the configuration file to make the start fail.
    await runOrThrow('rm', [`${folderOfAlpha(lab)}/cluster.yaml`]);
    await expect(heal('power-off alpha')).rejects.toThrow(/exited during startup/);
    expect((await lab.kernelState('alpha')).addresses).toEqual({
      eth0: ['10.77.0.1/24', 'fd77::1/64'],
      hb0: ['10.78.0.1/24'],
    });
    expect(await inside('alpha', 'nft', 'list', 'ruleset')).toBe('');
    expect(await inside('alpha', 'sysctl', '-n', 'net.ipv4.conf.eth0.arp_ignore')).toBe('0\n');
    expect(await mac()).toBe(before);
    await until(() => reaches('client', '10.77.0.1'));
    expect(holders()).toEqual([null, null]);
  });

  it('the `block` fault drops traffic in one direction and `split` in both, on every network', async () => {
    await lab.build(scenario());
    await inside('beta', 'ip', 'neigh', 'replace', '10.77.0.1', 'lladdr', '02:ba:70:00:01:00', 'dev', 'eth0');
    const heardBy = async (name: string, from: string): Promise<number> => {
      const rule = `table netdev seen { chain c { type filter hook ingress device "hb0" priority 0; counter; }\n}`;
      await runOrThrow('ip', ['netns', 'exec', lab.namespaceOf(name), 'nft', '-f', '-'], rule);
      await runUnchecked('ip', [
        'netns',
        'exec',
        lab.namespaceOf(from),
        'arping',
        '-c2',
        '-w1',
        '-I',
        'hb0',
        '10.78.0.77',
      ]);
      const count = /packets (\d+)/.exec(await inside(name, 'nft', 'list', 'table', 'netdev', 'seen'))![1];
      await inside(name, 'nft', 'delete', 'table', 'netdev', 'seen');
      return Number(count);
    };
    await inject('block alpha beta');
    expect(await heardBy('beta', 'alpha')).toBe(0);
    expect(await heardBy('alpha', 'beta')).toBeGreaterThan(0);
    expect(await reaches('client', '10.77.0.1')).toBe(true);
    await heal('block alpha beta');
    expect(await reaches('alpha', '10.77.0.2')).toBe(true);
    await inject('split alpha|beta,client');
    expect([await reaches('client', '10.77.0.1'), await reaches('alpha', '10.78.0.2')]).toEqual([false, false]);
    expect([await reaches('client', '10.77.0.2'), await reaches('third', '10.77.0.1')]).toEqual([true, true]);
    await heal('split alpha|beta,client');
    expect(await reaches('alpha', '10.78.0.2')).toBe(true);
  });

  it('the `duplicate` and `reorder` faults duplicate or reorder frames without losing any', async () => {
    await lab.build(scenario());
    const ping = (): Promise<string> => inside('client', 'ping', '-c50', '-i0.002', '-W1', '10.77.0.1');
    await inject('duplicate 100% alpha.eth0');
    expect(await ping()).toMatch(/50 received, \+\d\d+ duplicates/);
    await heal('duplicate 100% alpha.eth0');
    await inject('reorder 50%');
    const told = await ping();
    expect(told).toContain('50 received, 0% packet loss');
    const order = [...told.matchAll(/icmp_seq=(\d+)/g)].map((match) => Number(match[1]));
    expect(order).not.toEqual([...order].sort((a, b) => a - b));
    await heal('reorder 50%');
    expect(await ping()).not.toContain('duplicates');
  });

  it('the `replay` fault resends the baton frames that a switch has carried', async () => {
    await lab.build(scenario({}, [{ at: '1s', fault: 'replay left' }]));
    const send = "require('dgram').createSocket('udp4').send('old news', 7789, '10.77.0.2', () => process.exit())";
    const counted = `table ip seen { chain c { type filter hook input priority 0; udp dport 7789 counter; }\n}`;
    await runOrThrow('ip', ['netns', 'exec', lab.namespaceOf('beta'), 'nft', '-f', '-'], counted);
    await inside('alpha', process.execPath, '-e', send);
    const seen = async (): Promise<string | undefined> =>
      /packets (\d+)/.exec(await inside('beta', 'nft', 'list', 'table', 'ip', 'seen'))?.[1];
    await until(async () => (await seen()) === '1');
    await inject('replay left');
    await until(async () => (await seen()) === '2');
    expect(await reaches('alpha', '10.77.0.2')).toBe(true);
  });

  it('the `claim` fault makes another host claim an address, and healing it releases the address', async () => {
    await lab.build(scenario());
    await put('alpha');
    await inject('claim third 10.77.0.100');
    await until(() => lab.announcements().some((seen) => seen.address === '10.77.0.100' && seen.client === 'client'));
    expect(lab.currentOwner('10.77.0.100')).toBe('alpha');
    expect(lab.overlaps()).toEqual([]);
    await heal('claim third 10.77.0.100');
    expect((await lab.kernelState('third')).addresses).toEqual({ eth0: ['10.77.0.9/24'] });
  });

  it.skipIf(!isProgramInPath('etcd'))(
    "the lab's arbiter keeps its data after `arbiter-off` but loses it after `arbiter-forget`",
    async () => {
      await lab.build(scenario({ arbiter: 'third' }));
      const etcdctl = (...words: string[]): Promise<string> =>
        inside('alpha', 'etcdctl', '--endpoints', 'http://10.77.0.9:2379', '--command-timeout', '2s', ...words);
      await etcdctl('put', 'k', 'v');
      await inject('arbiter-off');
      await expect(etcdctl('get', 'k')).rejects.toThrow();
      await heal('arbiter-off');
      expect(await etcdctl('get', 'k')).toBe('k\nv\n');
      await inject('arbiter-freeze');
      await expect(etcdctl('get', 'k')).rejects.toThrow();
      await heal('arbiter-freeze');
      await inject('arbiter-forget');
      expect(await etcdctl('get', 'k')).toBe('');
    },
    60_000,
  );

  it('the `disk-full` fault makes writes to the state directory fail until it is healed', async () => {
    await lab.build(scenario({}, [{ at: '1s', fault: 'disk-full alpha' }]));
    const state = `${folderOfAlpha(lab)}/state`;
    await runOrThrow('sh', ['-c', `echo old > ${state}/old`]);
    await inject('disk-full alpha');
    await expect(runOrThrow('cp', [`${state}/old`, `${state}/more`])).rejects.toThrow(/No space/);
    expect(await runOrThrow('cat', [`${state}/old`])).toBe('old\n');
    await heal('disk-full alpha');
    await runOrThrow('cp', [`${state}/old`, `${state}/more`]);
  });

  it('the `cpu-busy` and `firewall-busy` faults keep the processor and the firewall busy until they are healed', async () => {
    await lab.build(scenario());
    await inject('cpu-busy 2');
    await inject('firewall-busy alpha');
    // Chains are listed instead of tables. To list tables, nft reads all set elements and starts over at each reload,
    // so it may never finish.
    const busy = async (): Promise<boolean> => (await inside('alpha', 'nft', 'list', 'chains')).includes('inet busy');
    await until(busy, 30_000);
    await heal('firewall-busy alpha');
    await heal('cpu-busy 2');
    expect(await busy()).toBe(false);
    expect((await runOrThrow('ip', ['netns', 'pids', lab.namespaceOf('left')])).trim()).toBe('');
  }, 60_000);
});
