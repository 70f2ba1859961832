/**
 * Finds out whether nodes that batond does not hear are running: by ping, and by ARP or NDP, which pass every firewall of
 * ports.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import ping from 'ping';
import type { DaemonStatus } from '../../client/document.js';
import type { Cluster } from '../../config/cluster.js';
import { outputOf } from './output-of.js';

const WAIT_S = 1;
/** The kernel believes an old entry for 5 s before it asks anew, three times within 3 s. */
const SETTLES_S = 9;

/** Node → what answers, in words: `10.77.0.2 answers ping`. Nodes that are heard, and those that keep silent, have none. */
export async function signsOfLife(cluster: Cluster, daemon: DaemonStatus | null): Promise<Record<string, string>> {
  const unheard = (daemon?.status.peers ?? []).filter(({ health }) => health !== 'alive').map(({ node }) => node);
  const asked = cluster.nodes
    .filter(({ name }) => unheard.includes(name))
    .flatMap(({ name, nets }) => nets.flatMap(({ addresses }) => addresses.map(({ address }) => ({ name, address }))));
  const signs = await Promise.all(
    asked.map(async ({ name, address }) => {
      if (await answersPing(address)) return [[name, `${address} answers ping`]];
      return (await answersLink(address)) ? [[name, `${address} answers on the link`]] : [];
    }),
  );
  return Object.fromEntries(signs.flat()) as Record<string, string>;
}

async function answersPing(address: string): Promise<boolean> {
  try {
    return (await ping.promise.probe(address, { timeout: WAIT_S, min_reply: 1, numeric: true })).alive;
  } catch {
    // The program ping is missing; the neighbour entry may still show that the node is there.
    return false;
  }
}

/** The ping before has made the kernel ask for an address that it did not know. */
async function answersLink(address: string): Promise<boolean> {
  await askAnew(address);
  for (let waited = 0; waited < SETTLES_S; waited++) {
    const state = await neighbourState(address);
    if (state === 'REACHABLE') return true;
    if (state === undefined || state === 'FAILED') return false;
    await sleep(1000);
  }
  return false;
}

/**
 * What answered a moment ago may be off by now, and the kernel would believe in it for up to a minute. Only what it
 * learned itself: an entry with flags, or a permanent one, would lose them.
 */
async function askAnew(address: string): Promise<void> {
  for (const line of await neighbours(address)) {
    const nic = / dev (\S+) lladdr \S+ (?:REACHABLE|STALE|DELAY)\s*$/.exec(line)?.[1];
    if (nic !== undefined) await outputOf('ip', ['neigh', 'change', address, 'dev', nic, 'nud', 'probe']);
  }
}

async function neighbours(address: string): Promise<string[]> {
  return (await outputOf('ip', ['neigh', 'show', 'to', address]))?.trim().split('\n') ?? [];
}

/** If several links have an entry for the address, the state of the one where it answers. */
async function neighbourState(address: string): Promise<string | undefined> {
  const states = (await neighbours(address)).map((line) => line.split(' ').at(-1)!).filter(Boolean);
  return states.find((state) => state === 'REACHABLE') ?? states.find((state) => state !== 'FAILED') ?? states[0];
}
