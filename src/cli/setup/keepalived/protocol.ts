/** Reads the VRRP settings of an instance that decide which node is the master, and reports those that baton replaces. */

import type { Cluster } from '../../../base/cluster.js';
import { parseAddress } from '../../../config/values/address.js';
import type { NodeFile } from './node-file.js';
import type { KeepalivedStatement } from './statement.js';

export interface Election {
  priority: number;
  startsAsMaster: boolean;
  preempts: boolean;
  preemptDelayS: number;
}

export const OWNER_PRIORITY = 255;

export function readElection(file: NodeFile, instance: KeepalivedStatement): Election {
  const priority = priorityOf(file, instance);
  const last = file.last(instance, 'state');
  // keepalived ignores a second state after state MASTER.
  const state = file.peek(instance, 'state').find(({ words }) => words[0] === 'MASTER') ?? last;
  if (state && !/^(?:MASTER|BACKUP)$/.test(state.words[0] ?? '')) {
    file.note(state, `state ${state.words[0] ?? ''} was read as BACKUP, as keepalived does with an unknown state`);
  }
  const startsAsMaster = state ? state.words[0] === 'MASTER' : priority === OWNER_PRIORITY;
  const choices = new Set([...file.take(instance, 'preempt'), ...file.take(instance, 'nopreempt')]);
  const choice = instance.block.findLast((it) => choices.has(it));
  const isStrict = noteStrictMode(file, instance, priority);
  // In strict mode, only the address owner may start as the master, so nopreempt works with state MASTER.
  const mustPreempt = (startsAsMaster && !isStrict) || priority === OWNER_PRIORITY;
  if (choice?.keyword === 'nopreempt' && mustPreempt) {
    file.skip(
      choice,
      `keepalived ignores it with ${startsAsMaster ? 'state MASTER' : 'priority 255'}; to prevent a failback, set failback: manual`,
    );
  }
  const preempts = mustPreempt || choice?.keyword !== 'nopreempt';
  const delayS = file.number(instance, 'preempt_delay', 0, 1000) ?? 0;
  const cancelledBy = startsAsMaster ? 'state MASTER' : !preempts ? 'nopreempt' : isStrict ? 'strict mode' : null;
  if (delayS > 0 && cancelledBy !== null) {
    file.skip(
      file.last(instance, 'preempt_delay')!,
      `keepalived ignores it with ${cancelledBy}; baton's equivalent is failbackDelay`,
    );
  }
  return { priority, startsAsMaster, preempts, preemptDelayS: cancelledBy === null ? delayS : 0 };
}

export function priorityOf(file: NodeFile, instance: KeepalivedStatement): number {
  return file.integer(instance, 'priority', 1, OWNER_PRIORITY) ?? 100;
}

function noteStrictMode(file: NodeFile, instance: KeepalivedStatement, priority: number): boolean {
  const [global, own] = [file.flag(file.globals, 'vrrp_strict'), file.flag(instance, 'strict_mode')];
  const isStrict = own ?? global ?? false;
  const [accept, refuse] = [file.last(instance, 'accept'), file.last(instance, 'no_accept')];
  const strict = isStrict ? (file.last(instance, 'strict_mode') ?? file.last(file.globals, 'vrrp_strict')) : undefined;
  const cause = refuse ?? (accept ? undefined : strict);
  if (cause && priority !== OWNER_PRIORITY) {
    file[refuse ? 'mustFix' : 'note'](
      cause,
      `${cause.keyword} was not imported: it makes keepalived drop packets that are addressed to the virtual IPs, and baton accepts them; add a firewall rule if you rely on that`,
    );
  }
  return isStrict;
}

/** Returns the names of the nodes that `unicast_peer` lists, or null if the instance does not identify its peers. */
export function readPeers(file: NodeFile, instance: KeepalivedStatement): string[] | null {
  const { cluster } = file.context;
  for (const keyword of ['unicast_src_ip', 'mcast_src_ip']) {
    const source = file.last(instance, keyword);
    if (source && nodeWithAddress(cluster, source.words[0]) !== file.node.name) {
      file.skip(
        source,
        `baton sends heartbeats from the addresses under nodes, and node ${file.node.name} does not have this one`,
      );
    }
  }
  const entries = file.entries(instance, 'unicast_peer');
  if (entries.length === 0) return null;
  file.note(
    file.peek(instance, 'unicast_peer')[0]!,
    `unicast_peer is replaced by the addresses under nodes, to which baton sends heartbeats on UDP port ${cluster.port}; baton moves a virtual IP with gratuitous ARP, which many cloud networks ignore`,
  );
  const peers = entries.map((entry) => {
    const peer = nodeWithAddress(cluster, entry.keyword);
    if (peer === undefined) {
      file.skip(entry, 'no node has this address; add that server with baton join and import again', 'mustFix');
    } else {
      file.noteSurplus(entry, 0);
    }
    return peer;
  });
  return peers.every((peer) => peer !== undefined) ? peers : null;
}

export function nodeWithAddress({ nodes }: Cluster, text = ''): string | undefined {
  const wanted = parseAddress(text)?.address;
  return nodes.find(({ nets }) => nets.some(({ addresses }) => addresses.some(({ address }) => address === wanted)))
    ?.name;
}
