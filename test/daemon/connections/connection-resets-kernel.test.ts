/** Follows blocked clients through the moves of a package between real daemons. Each test continues from the last. */

import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../../drivers/namespaces/lab.js';
import {
  addHostBehindFirewall,
  addressPackage,
  addStrictFirewall,
  connectionsNetwork,
  Endpoint,
  runOn,
  VIRTUAL_IPS,
} from './site.js';

const NODES = ['alpha', 'beta', 'gamma'];
const OPTED_OUT_IP = '10.77.0.101';
/** The number of connections in each family. They fill more than one page of the IPv6 list. */
const COUNT = 40;
/** A node shares new connections within this time. */
const SHARED_WITHIN_MS = 1500;
const patience = { timeout: 15_000, interval: 20 };
const reason = kernelLabUnavailableReason();

describe.skipIf(reason !== null)(`connections after a failover ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const endpoints: Endpoint[] = [];
  const servers: Record<string, Endpoint> = {};
  let readers: Endpoint[];
  let optedOut: Endpoint;

  const started = async (starting: Promise<Endpoint>): Promise<Endpoint> => {
    endpoints.push(await starting);
    return starting;
  };
  const connectReaders = async (): Promise<void> => {
    readers = await Promise.all(Object.values(VIRTUAL_IPS).map((ip) => started(Endpoint.read(lab, 'far', ip, COUNT))));
  };
  const ended = (): number[] => readers.map(({ endedAt }) => endedAt.length);
  const eventsSince = (at: number, event: string) => lab.journal().filter((it) => it.at > at && it.event === event);
  const resetsSince = (at: number): string[] =>
    eventsSince(at, 'connections-reset')
      .map(({ node, package: name, cause, evidence }) => `${node} ${name} ${cause} ${Number(evidence?.['count'])}`)
      .sort();
  const untilRunning = (since: number, node: string, name = 'web'): Promise<void> =>
    vi.waitFor(
      () =>
        expect(eventsSince(since, 'package')).toContainEqual(
          expect.objectContaining({ node, package: name, to: 'running' }),
        ),
      patience,
    );
  const move = async (name: string, to: string): Promise<void> =>
    expect(await lab.runCommand('gamma', ['package', 'move', name, '--to', to])).toMatchObject({ code: 0 });

  beforeAll(async () => {
    lab.watchOnly([]);
    await lab.build(
      connectionsNetwork(NODES, {
        web: addressPackage(NODES, Object.values(VIRTUAL_IPS)),
        plain: addressPackage(NODES, [OPTED_OUT_IP], { resetConnections: false }),
      }),
    );
    addHostBehindFirewall(lab);
    addStrictFirewall(lab, 'gamma');
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    await Promise.all(NODES.map(async (node) => (servers[node] = await started(Endpoint.serve(lab, node)))));
    await untilRunning(0, 'alpha');
    await untilRunning(0, 'alpha', 'plain');
    await connectReaders();
    optedOut = await started(Endpoint.read(lab, 'client', OPTED_OUT_IP, 3));
  });

  afterAll(async () => {
    await Promise.all(endpoints.map((endpoint) => endpoint.stop()));
    await lab.destroy();
  });

  it('an interface failover and a restart of the daemon reset nothing', async () => {
    const since = lab.now();
    await lab.injectFault({ fault: 'cut', at: { node: 'alpha', nic: 'eth0' } });
    await vi.waitFor(() => expect(eventsSince(since, 'switch-done')).not.toEqual([]), patience);
    await lab.injectFault({ fault: 'restart', node: 'alpha' });
    await untilRunning(since, 'alpha');
    await sleep(700);
    expect([ended(), servers['alpha']!.endedAt, resetsSince(0)]).toEqual([[0, 0], [], []]);
  });

  it('a planned move resets the connections at both ends, unless the package has turned that off', async () => {
    const since = lab.now();
    await move('plain', 'beta');
    await move('web', 'beta');
    const expected = [`alpha web placed-elsewhere ${2 * COUNT}`, `beta web takeover ${2 * COUNT}`];
    await vi.waitFor(() => expect([ended(), resetsSince(since)]).toEqual([[COUNT, COUNT], expected]), patience);
    expect(servers['alpha']!.endedAt).toHaveLength(2 * COUNT);
    expect(optedOut.endedAt).toEqual([]);
  });

  it('a lease that lapses and returns resets nothing', async () => {
    await connectReaders();
    const since = lab.now();
    const faults = ['alpha', 'gamma'].map((node) => ({ fault: 'freeze', node }) as const);
    for (const fault of faults) await lab.injectFault(fault);
    await vi.waitFor(() => expect(eventsSince(since, 'package').map(({ to }) => to)).toContain('suspended'), patience);
    for (const fault of faults) await lab.clearFault(fault);
    await untilRunning(since, 'beta');
    await sleep(SHARED_WITHIN_MS);
    expect([ended(), servers['beta']!.endedAt, resetsSince(since)]).toEqual([[0, 0], [], []]);
  });

  it('after a hang, the new node resets the clients, and the old node closes its sockets when it wakes', async () => {
    const since = lab.now();
    await lab.injectFault({ fault: 'freeze', node: 'beta' });
    await vi.waitFor(() => expect(ended()).toEqual([COUNT, COUNT]), patience);
    expect(servers['beta']!.endedAt).toEqual([]);
    await lab.clearFault({ fault: 'freeze', node: 'beta' });
    await vi.waitFor(() => expect(servers['beta']!.endedAt).toHaveLength(2 * COUNT), patience);
    await vi.waitFor(() => expect(resetsSince(since)).toContain(`beta web placed-elsewhere ${2 * COUNT}`), patience);
  });

  it('a node with a strict firewall resets the clients, and a real server keeps its sockets', async () => {
    const active = eventsSince(0, 'package').findLast((it) => it.package === 'web' && it.to === 'running')!.node;
    if (active !== 'alpha') await move('web', 'alpha');
    await connectReaders();
    // A node sends no final list for an address that it keeps.
    await sleep(SHARED_WITHIN_MS);
    const since = lab.now();
    runOn(lab, 'alpha', `ip address add ${VIRTUAL_IPS[4]}/32 dev lo`);
    await move('web', 'gamma');
    await vi.waitFor(() => expect(ended()).toEqual([COUNT, COUNT]), patience);
    await vi.waitFor(() => expect(resetsSince(since)).toContain(`alpha web placed-elsewhere ${COUNT}`), patience);
    runOn(lab, 'alpha', `ip address del ${VIRTUAL_IPS[4]}/32 dev lo`);
  });

  it('a daemon that stops hands over its latest connections before it exits', async () => {
    await connectReaders();
    await lab.injectFault({ fault: 'stop', node: 'gamma' });
    await vi.waitFor(() => expect(ended()).toEqual([COUNT, COUNT]), patience);
    await vi.waitFor(() => expect(servers['gamma']!.endedAt).toHaveLength(2 * COUNT), patience);
  });
});
