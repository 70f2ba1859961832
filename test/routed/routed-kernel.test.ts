/**
 * Runs the samples in docs/samples/routed with real daemons, and checks where the router sends the clients.
 *
 * Proves: docs/samples/routed/cluster.yaml, docs/samples/routed/node-bird.conf, docs/samples/routed/node-frr.conf
 * Proves: docs/samples/routed/router-bird.conf, docs/samples/routed/router-frr.conf
 */

import { test } from 'vitest';
import { kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { monotonicMs } from '../../drivers/namespaces/prober.js';
import { runIpBatch, runOrThrow } from '../../drivers/namespaces/shell.js';
import { debianFiles } from '../deb/root.js';
import { waitUntil } from '../kit/wait.js';
import { NODES, otherNode, RoutedLab, subnetOf, VIRTUAL_IPS, type RoutedNode } from './routed-lab.js';
import { routingClient, PATIENCE, whyRoutingDaemonsUnavailable, type RoutingDaemon } from './routing-daemons.js';

const reason = kernelLabUnavailableReason() ?? whyRoutingDaemonsUnavailable();

const ADDRESSES_IN_SUBNET = ['10.0.1.100', 'fd00:1::100'];
const RELEASES = [
  ['Debian 12', () => undefined],
  ['Debian 13', () => debianFiles('trixie', ['bird3', 'frr'])],
] as const;
const DAEMONS: RoutingDaemon[] = ['bird', 'frr'];

for (const [release, root] of RELEASES) {
  test.skipIf(reason !== null)(
    `on ${release}, virtual IPs from a node's own subnet move between FRR and BIRD (needs root) ${reason ?? ''}`,
    { tags: release === 'Debian 12' ? [] : ['release'], timeout: 600_000 },
    async ({ expect, onTestFinished }) => {
      const lab = new RoutedLab(root());
      onTestFinished(() => lab.destroy());
      const inSubnet = (text: string): string =>
        text.replaceAll('192.0.2.', '10.0.1.').replaceAll('2001:db8::', 'fd00:1::');
      // The router's own route to the subnet also leads to alpha, so only host routes count.
      const hostRoutes = async (): Promise<string> => {
        const show = (family: string, i: number): Promise<string> =>
          runOrThrow('ip', ['-n', lab.namespaceOf('router'), family, 'route', 'show', ADDRESSES_IN_SUBNET[i]!]);
        return (await Promise.all(['-4', '-6'].map(show))).map((route) => /dev (\S+)/.exec(route)?.[1]).join();
      };
      const expectRoutes = (node: RoutedNode): Promise<void> =>
        expect.poll(hostRoutes, { timeout: 15_000 }).toBe(`eth${subnetOf(node)},eth${subnetOf(node)}`);
      const [birdc, ...socket] = routingClient('bird', lab.pathOf('router-routing'), root());
      const advertisers = async (): Promise<unknown> =>
        (await runOrThrow(birdc!, [...socket, 'show', 'route'])).match(/(?<=\[)(?:alpha|beta)\d/g);
      await lab.buildNetwork();
      await lab.startRouting({ alpha: 'frr', beta: 'bird' }, 'bird', inSubnet);
      await lab.startCluster(inSubnet);
      for (const node of ['alpha', 'beta', 'alpha', 'beta'] as const) {
        await waitUntil(
          `${node} has the addresses`,
          async () => {
            await lab.daemons.alpha.runCommand(['package', 'move', 'web', '--to', node]);
            return (await runOrThrow('ip', ['-n', lab.namespaceOf(node), 'address'])).includes(ADDRESSES_IN_SUBNET[0]!);
          },
          { withinMs: 90_000 },
        );
        await expectRoutes(node);
        await expect.poll(advertisers, { timeout: 15_000 }).toEqual([`${node}4`, `${node}6`]);
      }
      // The hung node still advertises the addresses, so FRR's route wins only if its origin is as good as BIRD's.
      lab.daemons.beta.signal('SIGSTOP');
      await expectRoutes('alpha');
      expect(await runOrThrow('ip', ['-n', lab.namespaceOf('beta'), 'address'])).toContain(ADDRESSES_IN_SUBNET[0]);
    },
  );
}

test.skipIf(reason !== null).for(RELEASES.flatMap(([name, root]) => DAEMONS.map((it) => [it, name, root] as const)))(
  `with %s on %s, the best route follows the active node, and only that node answers (needs root) ${reason ?? ''}`,
  { tags: 'release', timeout: 600_000 },
  async ([daemon, , root], { expect, onTestFinished }) => {
    const lab = new RoutedLab(root());
    onTestFinished(() => lab.destroy());
    const ip = (node: RoutedNode, ...words: string[]): Promise<string> =>
      runOrThrow('ip', ['-n', lab.namespaceOf(node), ...words]);
    const servedBy = (node: RoutedNode, withinMs = 30_000): Promise<void> =>
      waitUntil(
        `${node} serves`,
        async () => (await lab.routedTo()) === node && lab.isAnswered('client') && lab.isAnswered(`to${node}`),
        { withinMs },
      );
    const succeeds = (node: RoutedNode, ...words: string[]): Promise<void> =>
      expect.poll(() => lab.daemons[node].runCommand(words), { timeout: 30_000 }).toMatchObject({ code: 0 });
    await lab.buildNetwork();
    await lab.startRouting(daemon, daemon);
    await lab.startCluster();
    await lab.startPinging();
    await waitUntil('a node serves', async () => (await lab.routedTo()) !== null && lab.isAnswered('client'), PATIENCE);
    const [first, since] = [(await lab.routedTo())!, monotonicMs()];
    const second = otherNode(first);
    await succeeds(first, 'status', '--check');

    await succeeds(first, 'package', 'move', 'web', '--to', second);
    await servedBy(second);
    for (const family of ['-4', '-6']) {
      expect(await ip(first, family, 'route')).not.toMatch(/192\.0\.2\.100|2001:db8::100/);
    }

    // The route moves although the hung node still has the addresses, which last for at least 20 s.
    lab.daemons[second].signal('SIGSTOP');
    await servedBy(first, 15_000);
    for (const address of VIRTUAL_IPS) expect(await ip(second, 'address')).toContain(address);
    lab.daemons[second].signal('SIGCONT');
    await waitUntil(
      'the addresses are removed',
      async () => !(await ip(second, 'address')).includes(VIRTUAL_IPS[0]),
      PATIENCE,
    );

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
      PATIENCE,
    );

    await lab.powerOff(second);
    await servedBy(first);
    expect(lab.bothAnsweredMs(since)).toBe(0);
    const events = NODES.flatMap((node) => lab.daemons[node].journal);
    expect(events.filter(({ event }) => event.startsWith('announce'))).toEqual([]);
  },
);
