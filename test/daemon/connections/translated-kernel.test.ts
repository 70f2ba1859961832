/** Moves a package between real daemons whose hosts redirect a port and deny outgoing connections. */

import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { addressPackage, connectionsNetwork, Endpoint, PORT, runOn, VIRTUAL_IPS } from './site.js';

const NODES = ['alpha', 'beta'];
const COUNT = 3;
/** The virtual IPs stand for each node's own addresses. Only replies, and the node's other protocols, may leave. */
const rules = (n: number): string => `nft 'table inet wall {
  chain pre { type nat hook prerouting priority -100
    ip daddr ${VIRTUAL_IPS[4]} tcp dport ${PORT} dnat ip to 10.77.0.${n}
    ip6 daddr ${VIRTUAL_IPS[6]} tcp dport ${PORT} dnat ip6 to fd77::${n}; }
  chain in { type filter hook input priority 0; meta l4proto tcp ct state invalid drop; }
  chain out { type filter hook output priority 0; meta l4proto tcp ct state != established drop; }; }'`;
const patience = { timeout: 15_000, interval: 20 };
const reason = kernelLabUnavailableReason();

describe.skipIf(reason !== null)(`translated connections after a failover ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const endpoints: Endpoint[] = [];
  let servers: Endpoint[];

  const started = async (starting: Promise<Endpoint>[]): Promise<Endpoint[]> => {
    endpoints.push(...(await Promise.all(starting)));
    return Promise.all(starting);
  };
  const connect = () => started(Object.values(VIRTUAL_IPS).map((ip) => Endpoint.read(lab, 'client', ip, COUNT)));
  const ended = (some: Endpoint[]): number[] => some.map(({ endedAt }) => endedAt.length);
  const takeoversSince = (since: number): unknown[] =>
    lab
      .journal()
      .filter(({ at, event, cause }) => at > since && event === 'connections-reset' && cause === 'takeover')
      .map(({ evidence }) => evidence);
  const entriesOn = (node: string): string => runOn(lab, node, `grep 'dport=${PORT} ' /proc/net/nf_conntrack || true`);
  const move = async (to: string): Promise<void> =>
    expect(await lab.runCommand(to, ['package', 'move', 'web', '--to', to])).toMatchObject({ code: 0 });

  beforeAll(async () => {
    lab.watchOnly([]);
    await lab.build(connectionsNetwork(NODES, { web: addressPackage(NODES, Object.values(VIRTUAL_IPS)) }));
    NODES.forEach((node, i) => runOn(lab, node, rules(i + 1)));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    servers = await started(NODES.map((node) => Endpoint.serve(lab, node)));
    const running = { event: 'package', node: 'alpha', to: 'running' };
    await vi.waitFor(() => expect(lab.journal()).toContainEqual(expect.objectContaining(running)), patience);
  });

  afterAll(async () => {
    await Promise.all(endpoints.map((endpoint) => endpoint.stop()));
    await lab.destroy();
  });

  it("a planned move resets both ends, and deletes the old node's entries", async () => {
    const readers = await connect();
    expect(entriesOn('alpha')).toContain('ESTABLISHED');
    await move('beta');
    await vi.waitFor(() => expect(takeoversSince(0)).toEqual([{ count: 2 * COUNT }]), patience);
    await vi.waitFor(() => expect(ended([...readers, ...servers])).toEqual([COUNT, COUNT, 2 * COUNT, 0]), patience);
    await vi.waitFor(() => expect(entriesOn('alpha')).toBe(''), patience);
  });

  it('the clients of a node that hangs are reset', async () => {
    const readers = await connect();
    await sleep(3000);
    await lab.injectFault({ fault: 'freeze', node: 'beta' });
    await vi.waitFor(() => expect(ended(readers)).toEqual([COUNT, COUNT]), patience);
    await lab.clearFault({ fault: 'freeze', node: 'beta' });
    await vi.waitFor(() => expect(ended(servers)[1]).toBe(2 * COUNT), patience);
  });

  it('tickles that the firewall drops are not reported as resets', { tags: 'release' }, async () => {
    await vi.waitFor(() => expect(takeoversSince(0)).toHaveLength(2), patience);
    // Beta keeps its own final list for three seconds after alpha's takeover.
    await sleep(3500);
    const readers = await connect();
    const since = lab.now();
    runOn(lab, 'beta', `nft add rule inet wall out tcp sport ${PORT} drop`);
    await move('beta');
    await vi.waitFor(() => expect(takeoversSince(since)).toEqual([{ count: 0, unsent: 2 * COUNT }]), patience);
    expect(ended(readers)).toEqual([0, 0]);
  });
});
