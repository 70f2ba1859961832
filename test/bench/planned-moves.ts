/** Moves a package back and forth in the kernel lab, and counts the pings that are lost or answered twice. */

import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { runUnchecked } from '../../drivers/namespaces/shell.js';
import { Control } from '../../src/client/control.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { waitUntil } from '../kit/wait.js';
import { Keepalived } from './keepalived.js';
import { dualStackAddresses, takeoverNetwork } from './network.js';
import { activeLabs, destroyLab, closelyFor } from './outage.js';
import { takeoverTimings } from './takeover.js';

const NODES = ['alpha', 'beta', 'gamma'];
/** keepalived needs three advertisement intervals for a planned move. The interval has no effect on the loss. */
const KEEPALIVED_INTERVAL_S = 0.1;
const MOVE_WITHIN_MS = 20_000;
const PAUSE_MS = 300;
/** The prober counts a lost probe 1024 probes later, and reports its counts periodically. */
const COUNTED_AFTER_MS = 2000;

export interface PingCounts {
  sent: number;
  lost: number;
  duplicated: number;
}

export interface PlannedMoveFigures {
  program: 'baton' | 'keepalived';
  addresses: number;
  /** The number of moves that the client saw. */
  moves: number;
  ipv4: PingCounts;
  ipv6: PingCounts;
  failure?: string;
}

interface Contender {
  moveTo(node: string): Promise<void>;
  stop(): Promise<void>;
}

async function startBaton(lab: NamespacesLab): Promise<Contender> {
  await Promise.all(NODES.map((node) => lab.startDaemon(node)));
  const control = await Control.connect(lab.pathOf('alpha', 'run'));
  return {
    async moveTo(to) {
      const answer = await control.ask({ ask: 'package-move', package: 'web', to });
      if (!answer.ok) throw new Error(answer.text);
    },
    stop: () => Promise.resolve(control.close()),
  };
}

function startKeepalived(lab: NamespacesLab, addresses: readonly string[]): Contender {
  const folder = createTempDirectory('bench-keepalived');
  const daemons = NODES.map((node, rank) => {
    const place = { node, namespace: lab.namespaceOf(node), folder: join(folder, node), rank };
    return new Keepalived(place, KEEPALIVED_INTERVAL_S, addresses);
  });
  for (const daemon of daemons) daemon.start();
  return {
    moveTo: (to) => Promise.resolve(daemons[0]!.setDemoted(to !== 'alpha')),
    async stop() {
      for (const daemon of daemons) await daemon.end('SIGKILL');
      removeDirectory(folder);
    },
  };
}

/** Returns the first, the middle and the last address of each family. */
function probedAddresses(addresses: readonly string[]): string[] {
  const families = [addresses.filter((one) => !isIPv6(one)), addresses.filter(isIPv6)];
  return [...new Set(families.flatMap((all) => [all[0]!, all[all.length >> 1]!, all.at(-1)!]))];
}

function countPings(lab: NamespacesLab, family: 'ipv4' | 'ipv6', before?: PingCounts): PingCounts {
  const probes = lab.probes().filter(({ address }) => isIPv6(address) === (family === 'ipv6'));
  const total = (key: keyof PingCounts): number =>
    probes.reduce((sum, probe) => sum + probe[key]!, 0) - (before?.[key] ?? 0);
  return { sent: total('sent'), lost: total('lost'), duplicated: total('duplicated') };
}

/** Waits until the client sends its packets for the address to the node. */
async function waitForClient(lab: NamespacesLab, address: string, mac: string): Promise<void> {
  await waitUntil(
    `the move of ${address}`,
    async () => {
      await sleep(50);
      return (await lab.neighbour('client', address)) === mac;
    },
    closelyFor(MOVE_WITHIN_MS),
  );
}

export async function measurePlannedMoves(
  program: PlannedMoveFigures['program'],
  count: number,
  moves: number,
  say: (line: string) => void,
): Promise<PlannedMoveFigures> {
  const addresses = dualStackAddresses(count);
  const probes = probedAddresses(addresses);
  const network = takeoverNetwork(takeoverTimings()[0]!, addresses);
  network.topology.clients['client']!.probes = probes;
  const lab = new NamespacesLab();
  // The lab's own ARP requests would refresh the client's neighbor table, which is the task of the announcements.
  lab.watchOnly([]);
  activeLabs.add(lab);
  let contender: Contender | undefined;
  try {
    await lab.build(network);
    contender = program === 'baton' ? await startBaton(lab) : startKeepalived(lab, addresses);
    lab.begin();
    const arriveAt = async (node: string): Promise<void> => {
      const mac = await macOf(lab, node);
      for (const address of [probes[0]!, probes.at(-1)!]) await waitForClient(lab, address, mac);
    };
    await arriveAt('alpha');
    await sleep(2 * COUNTED_AFTER_MS);
    const [ipv4, ipv6] = [countPings(lab, 'ipv4'), countPings(lab, 'ipv6')];
    const figures: PlannedMoveFigures = { program, addresses: count, moves: 0, ipv4, ipv6 };
    try {
      while (figures.moves < moves) {
        const to = figures.moves % 2 === 0 ? 'beta' : 'alpha';
        await contender.moveTo(to);
        await arriveAt(to);
        await sleep(PAUSE_MS);
        if (++figures.moves % 10 > 0) continue;
        const lost = countPings(lab, 'ipv4', ipv4).lost + countPings(lab, 'ipv6', ipv6).lost;
        say(`${program}, ${count} addresses: move ${figures.moves} of ${moves}, ${lost} pings lost so far`);
      }
    } catch (error) {
      figures.failure = `move ${figures.moves + 1}: ${(error as Error).message}`;
    }
    await sleep(COUNTED_AFTER_MS);
    return { ...figures, ipv4: countPings(lab, 'ipv4', ipv4), ipv6: countPings(lab, 'ipv6', ipv6) };
  } finally {
    await contender?.stop();
    await destroyLab(lab);
  }
}

async function macOf(lab: NamespacesLab, node: string): Promise<string> {
  const { stdout } = await runUnchecked('ip', ['-n', lab.namespaceOf(node), '-json', 'link', 'show', 'eth0']);
  return (JSON.parse(stdout) as [{ address: string }])[0].address;
}
