/** Runs the samples in docs/samples/routed with real daemons, and checks where the router sends the clients. */
import { test } from 'vitest';
import { kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { monotonicMs } from '../../drivers/namespaces/prober.js';
import { runIpBatch, runOrThrow } from '../../drivers/namespaces/shell.js';
import { NODES, otherNode, RoutedLab, VIRTUAL_IPS, type RoutedNode } from './routed-lab.js';
import { waitUntil, whyRoutingDaemonsUnavailable } from './routing-daemons.js';

const reason = kernelLabUnavailableReason() ?? whyRoutingDaemonsUnavailable();

test.skipIf(reason !== null).concurrent.for(['bird', 'frr'] as const)(
  `with %s, the best route follows the active node, and only that node answers (needs root) ${reason ?? ''}`,
  { timeout: 180_000 },
  async (daemon, { expect, onTestFinished }) => {
    const lab = new RoutedLab();
    onTestFinished(() => lab.destroy());
    const ip = (node: RoutedNode, ...words: string[]): Promise<string> =>
      runOrThrow('ip', ['-n', lab.namespaceOf(node), ...words]);
    const servedBy = (node: RoutedNode, withinMs?: number): Promise<void> =>
      waitUntil(
        `${node} serves`,
        async () => (await lab.routedTo()) === node && lab.isAnswered('client') && lab.isAnswered(`to${node}`),
        withinMs,
      );
    const succeeds = (node: RoutedNode, ...words: string[]): Promise<void> =>
      expect.poll(() => lab.daemons[node].runCommand(words), { timeout: 30_000 }).toMatchObject({ code: 0 });
    await lab.buildNetwork();
    await lab.startRouting(daemon, daemon);
    await lab.startCluster();
    await lab.startPinging();
    await waitUntil('a node serves', async () => (await lab.routedTo()) !== null && lab.isAnswered('client'));
    const [first, since] = [(await lab.routedTo())!, monotonicMs()];
    const second = otherNode(first);
    await succeeds(first, 'status', '--check');

    await succeeds(first, 'package', 'move', 'web', '--to', second);
    await servedBy(second);
    for (const family of ['-4', '-6'])
      expect(await ip(first, family, 'route')).not.toMatch(/192\.0\.2\.100|2001:db8::100/);

    // The route moves although the hung node still has the addresses, which last for at least 20 s.
    lab.daemons[second].signal('SIGSTOP');
    await servedBy(first, 15_000);
    for (const address of VIRTUAL_IPS) expect(await ip(second, 'address')).toContain(address);
    lab.daemons[second].signal('SIGCONT');
    await waitUntil('the addresses are removed', async () => !(await ip(second, 'address')).includes(VIRTUAL_IPS[0]));

    // On a routed network, an address on lo is not exempt from the gate, so the standby must not answer for it.
    const onLo = (verb: string): string[] => VIRTUAL_IPS.map((address) => `address ${verb} ${address} dev lo`);
    await runIpBatch(lab.namespaceOf(second), onLo('add'));
    await succeeds(second, 'status', '--check');
    await runIpBatch(lab.namespaceOf(second), onLo('del'));

    // Heartbeats and BGP still pass, so only the ping target shows this failure.
    await lab.dropFrom(first, 'icmp type echo-request');
    await servedBy(second);
    await lab.stopDropping();
    await waitUntil(
      'the interface is no longer down',
      async () => (await lab.daemons[first].status())?.nics[0]?.health !== 'down',
    );

    await lab.powerOff(second);
    await servedBy(first);
    expect(lab.bothAnsweredMs(since)).toBe(0);
    const events = NODES.flatMap((node) => lab.daemons[node].journal);
    expect(events.filter(({ event }) => event.startsWith('announce'))).toEqual([]);
  },
);
