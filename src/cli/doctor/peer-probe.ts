/**
 * Finds out whether nodes that send no heartbeats are running. It uses ping, and also ARP or NDP, which pass any
 * firewall that filters ports.
 */

import ping from 'ping';
import type { Cluster } from '../../base/cluster.js';
import { prefixContains } from '../../config/values/address.js';
import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import { listHostNics } from '../../host/host.js';
import { findAddressOwner } from '../../host/network/address-probe.js';

const WAIT_S = 1;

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
    // The ping program is missing, but ARP or NDP may still show that the node is running.
    return false;
  }
}

/** The kernel's neighbor table is no evidence, because a switch may answer the kernel's broadcasts for a dead host. */
async function answersArpOrNdp(address: string): Promise<boolean> {
  const nic = (await listHostNics()).find(({ addresses }) => addresses.some((it) => prefixContains(it, address)));
  if (!nic?.carrier) return false;
  // An ordinary user may not open a packet socket.
  return (await findAddressOwner(nic, address).catch(() => null)) !== null;
}
