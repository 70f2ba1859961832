/** Moves packages between two real daemons while a client uses their virtual IPs over IPv4 and IPv6. */

import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../drivers/namespaces/lab.js';
import { parseFault } from '../../drivers/scenario/scenario.js';
import { Control } from '../../src/client/control.js';
import { parseScenario } from '../../src/simulation/load.js';
import { Traffic } from '../drivers/linux/relay-network.js';
import { printJournalOnFailure } from '../journal-on-failure.js';

const NODES = ['alpha', 'beta'];
const DNS = ['10.77.0.100', 'fd77::100'];
const WEB = ['10.77.0.101', 'fd77::101'];
const API = ['10.77.0.102', 'fd77::102'];
const PATIENTLY = { timeout: 20_000 };

const resources = (addresses: string[]): string =>
  JSON.stringify(addresses.map((address) => ({ address, net: 'public' })));
const scenario = parseScenario(
  `
title: relayed
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left, eth1: left }
  clients:
    client: { switch: left, addresses: [10.77.0.254/24, 'fd77::fe/64'] }
cluster:
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 200ms }
  nodes:
    alpha: { public: { primary: eth0, address: [10.77.0.1/24, 'fd77::1/64'] } }
    beta: { public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] } }
  packages:
    dns: { nodes: [alpha, beta], resources: ${resources(DNS)} }
    api: { nodes: [alpha, beta], drain: 2s, resources: ${resources(API)} }
    web: { nodes: [alpha, beta], drain: 5m, resources: ${resources(WEB)} }
steps: []
until: 1s
`,
  'relayed.yaml',
);

const reason = kernelLabUnavailableReason(scenario);

describe.skipIf(reason !== null)(`planned moves between real daemons ${reason ?? ''}`, { timeout: 60_000 }, () => {
  const lab = new NamespacesLab();
  const processes: Traffic[] = [];
  let client: Traffic;
  let control: Control;

  const inside = (node: string, ...words: string[]): string =>
    execFileSync('ip', ['netns', 'exec', lab.namespaceOf(node), ...words], { encoding: 'utf8' });
  const start = (host: string): Traffic => processes[processes.push(new Traffic(lab.namespaceOf(host))) - 1]!;
  const connections = (hosts: string[], localPort: number): object[] =>
    hosts.map((host) => ({ host, port: 7001, localPort }));
  const ask = (on: object[]): Promise<string[]> => client.call('ask', on, 5000);
  const move = async (name: string, options = {}): Promise<void> =>
    expect(await control.ask({ ask: 'package-move', package: name, to: 'beta', ...options })).toMatchObject({
      ok: true,
    });
  const drain = async (): Promise<unknown> =>
    (await lab.status('beta'))?.packages.find(({ name }) => name === 'web')?.drain;
  const holds = (node: string, addresses: string[]): boolean =>
    addresses.every((address, i) => inside(node, 'nft', `list set inet baton held${[4, 6][i]}`).includes(address));
  const relayTables = (): string[] => NODES.filter((node) => inside(node, 'nft', 'list tables').includes('netdev'));

  beforeAll(async () => {
    lab.watchOnly([]);
    await lab.build(scenario);
    client = start('client');
    for (const node of NODES) {
      inside(node, 'sysctl', '-qw', 'net/ipv4/ip_nonlocal_bind=1', 'net/ipv6/ip_nonlocal_bind=1');
    }
    await Promise.all(
      NODES.flatMap((node) => [lab.startDaemon(node), start(node).call('serve', node, [...DNS, ...API, ...WEB])]),
    );
    lab.begin();
    control = await Control.connect(lab.pathOf('alpha', 'run'));
    await vi.waitUntil(() => [DNS, API, WEB].every((addresses) => holds('alpha', addresses)), PATIENTLY);
  }, 60_000);
  beforeEach(() => printJournalOnFailure(lab, 200));
  afterAll(async () => {
    control?.close();
    await Promise.all(processes.map((each) => each.end()));
    await lab.destroy();
  });

  it('a move loses and duplicates no datagram, and leaves no relay table behind', async () => {
    expect(await ask(connections(DNS, 20_000))).toEqual(['alpha', 'alpha']);
    await client.call('startStreams', DNS);
    await sleep(100);
    await move('dns');
    await expect.poll(() => holds('beta', DNS) && relayTables().length === 0, PATIENTLY).toBe(true);
    expect(await client.call('endStreams')).toEqual(DNS.map(() => ['alpha', 'beta']));
  });

  it('a drain resets the old connections at its deadline', async () => {
    const old = connections(API, 20_005);
    expect(await ask(old)).toEqual(['alpha', 'alpha']);
    await move('api');
    expect(await client.call('listen', old, PATIENTLY.timeout)).toEqual(['ECONNRESET', 'ECONNRESET']);
    await expect.poll(relayTables, PATIENTLY).toEqual([]);
    expect(lab.journal().find(({ cause }) => cause === 'drain-timeout')).toMatchObject({
      package: 'api',
      evidence: { reset: 2 },
    });
  });

  // The remaining tests end their drains themselves, so that a busy host cannot let the deadline overtake them.
  it(
    'a drain keeps the old connections on the source node, even across an interface failover',
    { tags: 'release' },
    async () => {
      const [old, fresh] = [connections(WEB, 20_001), connections(WEB, 20_002)];
      expect(await ask(old)).toEqual(['alpha', 'alpha']);
      const moved = move('web');
      await expect.poll(drain, PATIENTLY).toMatchObject({ node: 'alpha', connections: 2 });
      expect(await ask([...old, ...fresh])).toEqual(['alpha', 'alpha', 'beta', 'beta']);
      await lab.injectFault(parseFault('cut beta.eth0'));
      await vi.waitUntil(() => inside('beta', 'ip', 'address', 'show', 'eth1').includes(WEB[1]!), PATIENTLY);
      expect(await ask([...old, ...fresh])).toEqual(['alpha', 'alpha', 'beta', 'beta']);
      await moved;
      await move('web', { endDrain: true });
      expect(await client.call('listen', old, PATIENTLY.timeout)).toEqual(['ECONNRESET', 'ECONNRESET']);
      await expect.poll(relayTables, PATIENTLY).toEqual([]);
      expect(await ask(fresh)).toEqual(['beta', 'beta']);
    },
  );

  it(
    'M8: a move back during a drain keeps the connections of both nodes, until an operator ends the drain',
    { tags: 'release' },
    async () => {
      const [stayed, begun, latest] = [connections(WEB, 20_002), connections(WEB, 20_003), connections(WEB, 20_004)];
      const request = { ask: 'package-move', package: 'web' } as const;
      expect(await control.ask({ ...request, to: 'alpha' })).toMatchObject({ ok: true });
      expect(await ask([...stayed, ...begun])).toEqual(['beta', 'beta', 'alpha', 'alpha']);
      await move('web');
      expect(await ask([...stayed, ...begun, ...latest])).toEqual(['beta', 'beta', 'alpha', 'alpha', 'beta', 'beta']);
      const { code, stdout } = await lab.runCommand('beta', 'package move web --to beta --end-drain'.split(' '));
      expect(code).toBe(0);
      expect(stdout).toContain('0 connections finished and 2 were reset');
      expect(await client.call('listen', begun, PATIENTLY.timeout)).toEqual(['ECONNRESET', 'ECONNRESET']);
      expect(await ask([...stayed, ...latest])).toEqual(['beta', 'beta', 'beta', 'beta']);
    },
  );
});
