/**
 * Finds out whether nodes that send no heartbeats are running. It uses ping, and also ARP or NDP, which pass any
 * firewall that filters ports.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import ping from 'ping';
import type { DaemonStatus } from '../../client/document.js';
import type { Cluster } from '../../config/cluster.js';
import { commandOutput } from './command-output.js';

const WAIT_S = 1;
/** The kernel trusts an old neighbor entry for 5 s before it probes again, and then probes three times within 3 s. */
const NEIGHBOR_TIMEOUT_S = 9;

/**
 * Maps each silent node to a description of what responds, such as `10.77.0.2 answers ping`. Nodes that are online or
 * do not respond at all are omitted.
 */
export async function probeSilentPeers(cluster: Cluster, daemon: DaemonStatus | null): Promise<Record<string, string>> {
  const silentPeers = (daemon?.status.peers ?? []).filter(({ health }) => health !== 'alive').map(({ node }) => node);
  const asked = cluster.nodes
    .filter(({ name }) => silentPeers.includes(name))
    .flatMap(({ name, nets }) => nets.flatMap(({ addresses }) => addresses.map(({ address }) => ({ name, address }))));
  const signs = await Promise.all(
    asked.map(async ({ name, address }) => {
      if (await answersPing(address)) return [[name, `${address} answers ping`]];
      return (await answersArpOrNdp(address)) ? [[name, `${address} answers ARP or neighbor discovery`]] : [];
    }),
  );
  return Object.fromEntries(signs.flat()) as Record<string, string>;
}

async function answersPing(address: string): Promise<boolean> {
  try {
    return (await ping.promise.probe(address, { timeout: WAIT_S, min_reply: 1, numeric: true })).alive;
  } catch {
    // The ping program is missing, but the neighbor entry may still show that the node is running.
    return false;
  }
}

/**
 * Returns whether the address answers ARP or NDP. The preceding ping has already made the kernel resolve the address if
 * it was unknown.
 */
async function answersArpOrNdp(address: string): Promise<boolean> {
  await reprobeNeighbor(address);
  for (let waited = 0; waited < NEIGHBOR_TIMEOUT_S; waited++) {
    const state = await neighborState(address);
    if (state === 'REACHABLE') return true;
    if (state === undefined || state === 'FAILED') return false;
    await sleep(1000);
  }
  return false;
}

/**
 * Makes the kernel probe its neighbor entry again, because it would keep trusting a host that was just powered off for
 * up to a minute. Only dynamically learned entries are changed, because a permanent entry or one with flags would lose
 * those attributes.
 */
async function reprobeNeighbor(address: string): Promise<void> {
  for (const line of await neighborEntries(address)) {
    const nic = / dev (\S+) lladdr \S+ (?:REACHABLE|STALE|DELAY)\s*$/.exec(line)?.[1];
    if (nic !== undefined) await commandOutput('ip', ['neigh', 'change', address, 'dev', nic, 'nud', 'probe']);
  }
}

async function neighborEntries(address: string): Promise<string[]> {
  return (await commandOutput('ip', ['neigh', 'show', 'to', address]))?.trim().split('\n') ?? [];
}

/**
 * Returns the state of the neighbor entry. If several interfaces have an entry for the address, it prefers the one
 * where the address answers.
 */
async function neighborState(address: string): Promise<string | undefined> {
  const states = (await neighborEntries(address)).map((line) => line.split(' ').at(-1)!).filter(Boolean);
  return states.find((state) => state === 'REACHABLE') ?? states.find((state) => state !== 'FAILED') ?? states[0];
}
