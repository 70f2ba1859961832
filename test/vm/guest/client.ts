/**
 * This program runs in the guest. It takes the cluster through a move, a drain and a hung daemon, and prints what a
 * client observes as one line of JSON. Each list of results has one entry for IPv4 and one for IPv6.
 */

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { release } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientProbeReport, SplitBrainInterval } from '../../../drivers/lab.js';
import { NetworkProbeProcess, proberExecutablePath } from '../../../drivers/namespaces/prober.js';
import { runOrThrow } from '../../../drivers/namespaces/shell.js';
import { AddressOwnerObserver } from '../../../drivers/namespaces/watcher.js';
import type { LinkDetails } from '../../../src/core/reporting/link-status.js';
import { waitUntil, type WaitOptions } from '../../kit/wait.js';
import {
  ADDRESSES,
  advertiseSwitchPorts,
  buildNetwork,
  CLIENT_NIC,
  DAEMONS,
  movePackage,
  nodeWithMac,
  SERVER_PORT,
  startNodes,
  statusOfAlpha,
} from './cluster.js';

const REPLY_WITHIN_MS = 3000;
const PATIENCE: WaitOptions = { withinMs: 30_000, everyMs: 500 };
/** Three daemons that have just started keep the only processor busy, and are still announcing their addresses. */
const AFTER_START_MS = 3000;
/** The old node forwards packets for 1.5 seconds after a move, and a ping counts as lost after another second. */
const AFTER_MOVE_MS = 3000;

export interface Transition {
  /** The nodes that accepted new connections before and after the event. */
  before: string[];
  after: string[];
  /** The nodes that answered ARP requests or neighbor solicitations, and the times at which two of them did. */
  owners: string[][];
  overlaps: SplitBrainInterval[];
}

export interface Observations {
  release: string;
  move?: Transition & { pings: ClientProbeReport[] };
  /** The nodes that answered during the drain, on new connections and on those that were opened before it. */
  drain?: Transition & { fresh: string[]; established: string[] };
  /** `stillConfigured` tells whether the hung node still had the address, so that only its gate kept it silent. */
  hang?: Transition & { whileHung: string[]; stillConfigured: boolean[] };
  link?: LinkDetails | undefined;
  /** The virtual IPs on which the active node has counted answered clients. */
  countedAddresses?: string[];
  /** The error that ended the run early, if any, and the end of each daemon's log. */
  diagnostics: string;
}

const open = (address: string): Socket => connect(SERVER_PORT, address).on('error', () => {});

/** Returns the name of the node at the other end of the connection, or the reason why there is no reply. */
async function askName(socket: Socket): Promise<string> {
  socket.write('\n');
  try {
    return String(await once(socket, 'data', { signal: AbortSignal.timeout(REPLY_WITHIN_MS) })).trim();
  } catch (error) {
    return String(socket.errored ?? error);
  }
}

async function serversOf(addresses: string[]): Promise<string[]> {
  const sockets = addresses.map(open);
  const names = await Promise.all(sockets.map(askName));
  for (const socket of sockets) socket.destroy();
  return names;
}

async function configuredOn(node: string, addresses: string[]): Promise<boolean[]> {
  const listed = await runOrThrow('ip', ['-n', node, '-o', 'address']);
  return addresses.map((address) => listed.includes(` ${address}/`));
}

/** Causes an event while a prober asks every 20 ms who has the addresses. */
async function observe<T>(
  addresses: string[],
  event: (observer: AddressOwnerObserver) => Promise<T>,
): Promise<Transition & T> {
  const observer = new AddressOwnerObserver((mac) => nodeWithMac(mac) ?? mac);
  const args = addresses.flatMap((address) => ['watch', address, CLIENT_NIC]);
  const prober = await NetworkProbeProcess.start(proberExecutablePath(), 'client', 'client', args, (report) =>
    observer.handleReport('client', report),
  );
  await waitUntil(
    'a node answers',
    () => addresses.every((address) => observer.currentOwner(address) !== null),
    PATIENCE,
  );
  const before = await serversOf(addresses);
  const result = await event(observer);
  const after = await serversOf(addresses);
  await prober.stop();
  const owners = addresses.map((address) => observer.allOwners(address));
  return { ...result, before, after, owners, overlaps: observer.overlaps(0) };
}

async function move(): Promise<{ pings: ClientProbeReport[] }> {
  const args = ADDRESSES.plain.flatMap((address) => ['ping', address]);
  const prober = await NetworkProbeProcess.start(proberExecutablePath(), 'client', 'client', args);
  await sleep(200);
  await movePackage('plain', 'beta');
  await sleep(AFTER_MOVE_MS);
  await prober.stop();
  return { pings: prober.probes(0) };
}

async function drain(): Promise<{ fresh: string[]; established: string[] }> {
  const sockets = ADDRESSES.drained.map(open);
  await Promise.all(sockets.map(askName));
  await movePackage('drained', 'beta');
  await sleep(AFTER_MOVE_MS);
  const fresh = await serversOf(ADDRESSES.drained);
  const established = await Promise.all(sockets.map(askName));
  for (const socket of sockets) socket.end();
  await waitUntil(
    'the drain ends',
    async () => !(await configuredOn('alpha', ADDRESSES.drained)).includes(true),
    PATIENCE,
  );
  return { fresh, established };
}

async function hang(observer: AddressOwnerObserver): Promise<{ whileHung: string[]; stillConfigured: boolean[] }> {
  const beta = DAEMONS.get('beta')!;
  beta.signal('SIGSTOP');
  await waitUntil(
    'a node takes over',
    () => ADDRESSES.plain.every((address) => observer.allOwners(address).length > 1),
    PATIENCE,
  );
  await sleep(500);
  const whileHung = await serversOf(ADDRESSES.plain);
  const stillConfigured = await configuredOn('beta', ADDRESSES.plain);
  beta.signal('SIGCONT');
  await waitUntil(
    'beta removes the addresses',
    async () => !(await configuredOn('beta', ADDRESSES.plain)).includes(true),
    PATIENCE,
  );
  await sleep(500);
  return { whileHung, stillConfigured };
}

async function countClients(): Promise<string[]> {
  let counted: string[] = [];
  await waitUntil(
    'alpha has counted clients',
    async () => {
      await serversOf(ADDRESSES.plain);
      const { ports = [] } = (await statusOfAlpha()).packages.find(({ name }) => name === 'plain')!;
      counted = ports
        .filter(({ port, answered }) => port === SERVER_PORT && answered > 0)
        .map(({ address }) => address);
      return counted.length === ADDRESSES.plain.length;
    },
    PATIENCE,
  );
  return counted.sort();
}

const observations: Observations = { release: release(), diagnostics: '' };
try {
  await buildNetwork();
  await startNodes();
  // The addresses appear before the daemons have finished building their gates.
  const isStarted = async (): Promise<boolean> =>
    (await statusOfAlpha()).packages.every(({ state, node }) => state === 'running' && node === 'alpha');
  await waitUntil('the packages run on alpha', isStarted, PATIENCE);
  advertiseSwitchPorts();
  await sleep(AFTER_START_MS);
  observations.move = await observe(ADDRESSES.plain, move);
  observations.drain = await observe(ADDRESSES.drained, drain);
  observations.hang = await observe(ADDRESSES.plain, hang);
  observations.link = (await statusOfAlpha()).nics[0]?.link;
  observations.countedAddresses = await countClients();
} catch (error) {
  observations.diagnostics = String((error as Error).stack);
}
for (const [node, daemon] of DAEMONS) observations.diagnostics += `\n${node}:\n${daemon.log().slice(-12_000)}`;
process.stdout.write(`${JSON.stringify(observations)}\n`, () => process.exit());
