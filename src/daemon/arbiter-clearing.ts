/**
 * Removes a previous cluster's data from the arbiter, so that a new cluster with the same name can be formed. A running
 * cluster writes to its arbiter periodically. If such writes are detected, nothing is removed unless forced.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { DiskError } from '../../drivers/arbiter/disk/device.js';
import { readArbiterDisk, wipeArbiterDisk, type ArbiterDiskSnapshot } from '../../drivers/arbiter/disk/wipe.js';
import { formatEtcdFailure, type EtcdFailure } from '../../drivers/arbiter/etcd-errors.js';
import { EtcdArbiter } from '../../drivers/arbiter/etcd.js';
import { TieBreakerArbiter } from '../../drivers/arbiter/tie-breaker/client.js';
import {
  describeTieBreaker,
  formatTieBreakerFailure,
  type TieBreakerFailure,
} from '../../drivers/arbiter/tie-breaker/failures.js';
import type { Arbiter, Cluster } from '../base/cluster.js';
import type { Ms } from '../base/time.js';
import { readClusterKeys } from '../config/key.js';
import type { TieBreakerAddress } from '../config/values/tie-breaker-address.js';
import type { ArbiterRecord } from '../core/membership/arbiter/arbiter-record.js';
import { ARBITER_WRITE_INTERVAL_MAX_MS } from '../core/membership/arbiter/arbiter.js';
import { NODE_TIMEOUTS_PER_DISK_REWRITE } from '../core/membership/arbiter/disk-arbiter.js';
import { ARBITER_VOTER_NAME } from '../core/membership/replication/cluster-state.js';

/** The data found in one arbiter location, which is a tie-breaker, an etcd key or a disk. */
export interface DataFoundInArbiter {
  place: string;
  /** The nodes of the cluster that wrote the data. The list is empty if baton did not write it. */
  nodes: string[];
  /** The time of the last write, or null if it is unknown. */
  writtenAt: string | null;
}

export interface ClearArbiterResult {
  /** The data that was found in the arbiter. The list is empty if there was none. */
  found: DataFoundInArbiter[];
  did: 'cleared' | 'nothing';
}

export interface ClearArbiterOptions {
  /** Whether to clear the arbiter even if a cluster may still be using it. */
  force: boolean;
  dryRun: boolean;
  /** Called before a disk is watched for `forMs` to see whether a node still writes to it. */
  watching: (path: string, forMs: Ms) => void;
}

/**
 * The error thrown when baton declines to remove a previous cluster's data from the arbiter. The message explains why,
 * and what to do.
 */
export class ArbiterNotClearedError extends Error {
  override readonly name = 'ArbiterNotClearedError';
}

const ANSWERS_WITHIN_MS: Ms = 5000;
/** A safety factor on the interval at which a running cluster writes, because clocks differ and a write may fail once. */
const SLACK = 1.25;

/** Clears this cluster's data from the arbiter. Throws `ArbiterNotClearedError`. */
export async function clearArbiter(
  cluster: Cluster,
  arbiter: Arbiter,
  options: ClearArbiterOptions,
): Promise<ClearArbiterResult> {
  if (arbiter.kind === 'disk') return clearDisks(cluster, arbiter.paths, options).catch(rethrowAsNotCleared);
  if (arbiter.kind === 'baton') return clearTieBreaker(cluster, arbiter, options);
  const etcd = new EtcdArbiter({ cluster: cluster.name, arbiter });
  try {
    return await clearEtcd(cluster.name, etcd, options);
  } finally {
    etcd.close();
  }
}

function rethrowAsNotCleared(error: unknown): never {
  throw error instanceof DiskError ? new ArbiterNotClearedError(error.message) : error;
}

async function clearEtcd(
  cluster: string,
  etcd: EtcdArbiter,
  { force, dryRun }: ClearArbiterOptions,
): Promise<ClearArbiterResult> {
  const place = `the etcd key /baton/${cluster}/voter`;
  const contents = requireAnswer(await etcd.inspect(ANSWERS_WITHIN_MS));
  if (contents === 'missing') return { found: [], did: 'nothing' };
  const { record, writtenAt, token } = contents;
  const nodes = nodesOf(record);
  const found = [{ place, nodes, writtenAt: writtenAt?.toISOString() ?? null }];
  if (!force) {
    if (record === null) {
      throw new ArbiterNotClearedError(
        `${place} was not written by baton; if nothing else needs it, delete it with --force`,
      );
    }
    const of = `${place} belongs to the cluster with the nodes ${nodes.join(', ')}`;
    if (writtenAt === null) {
      throw new ArbiterNotClearedError(
        `${of}. An older version of baton wrote it without a timestamp. If that cluster no longer exists, use --force.`,
      );
    }
    assertNotWrittenRecently(of, 'the key', writtenAt);
  }
  if (dryRun) return { found, did: 'nothing' };
  if (requireAnswer(await etcd.remove(token, ANSWERS_WITHIN_MS)) === 'written') {
    throw new ArbiterNotClearedError(
      `${place} was written to just now, so a cluster with that name is running; stop batond on all its nodes first`,
    );
  }
  return { found, did: 'cleared' };
}

async function clearTieBreaker(
  cluster: Cluster,
  address: TieBreakerAddress,
  { force, dryRun }: ClearArbiterOptions,
): Promise<ClearArbiterResult> {
  const keys = readClusterKeys(cluster.key);
  const client = new TieBreakerArbiter({ cluster: cluster.name, address, keys: () => keys });
  const place = describeTieBreaker(address);
  const unreachable = (failure: TieBreakerFailure): Error =>
    new ArbiterNotClearedError(formatTieBreakerFailure(failure));
  try {
    const contents = await client.inspect(ANSWERS_WITHIN_MS);
    if ('text' in contents) throw unreachable(contents);
    if (contents.found === 'missing') return { found: [], did: 'nothing' };
    const { record, writtenAt } = contents.found === 'unreadable' ? { record: null, writtenAt: null } : contents.found;
    const nodes = nodesOf(record);
    const found = [{ place, nodes, writtenAt: writtenAt?.toISOString() ?? null }];
    if (!force) {
      if (writtenAt === null) {
        throw new ArbiterNotClearedError(
          `${place} holds a record that was written with another cluster key; if no node uses that key any more, delete the record with --force`,
        );
      }
      assertNotWrittenRecently(
        `${place} serves the cluster with the nodes ${nodes.join(', ')}`,
        'its record',
        writtenAt,
      );
    }
    if (dryRun) return { found, did: 'nothing' };
    const removed = await client.remove(contents.version, ANSWERS_WITHIN_MS);
    if (typeof removed === 'object') throw unreachable(removed);
    if (removed === 'written') {
      throw new ArbiterNotClearedError(
        `${place} was written to just now, so its cluster is running; stop batond on all its nodes first`,
      );
    }
    return { found, did: 'cleared' };
  } finally {
    client.close();
  }
}

function nodesOf(record: ArbiterRecord | null): string[] {
  return (record?.document.voters.next ?? []).map(({ name }) => name).filter((name) => name !== ARBITER_VOTER_NAME);
}

/** `owner` says which cluster the data belongs to, and `data` names the data. */
function assertNotWrittenRecently(owner: string, data: string, writtenAt: Date): void {
  const waitMs = writtenAt.getTime() + SLACK * ARBITER_WRITE_INTERVAL_MAX_MS - Date.now();
  if (waitMs > 0) {
    throw new ArbiterNotClearedError(
      `${owner}, which may still be running: ${data} was last written at ${writtenAt.toISOString()}, and a running cluster writes it every ${ARBITER_WRITE_INTERVAL_MAX_MS / 60_000} minutes\n` +
        `If all of those nodes were reinstalled, or batond is stopped on all of them, use --force. Otherwise try again in ${Math.ceil(waitMs / 60_000)} min.`,
    );
  }
}

function requireAnswer<T>(answer: T | EtcdFailure): T {
  if (typeof answer === 'object' && answer !== null && 'text' in answer) {
    throw new ArbiterNotClearedError(`the arbiter is unreachable: ${formatEtcdFailure(answer)}`);
  }
  return answer;
}

async function clearDisks(
  cluster: Cluster,
  paths: readonly string[],
  options: ClearArbiterOptions,
): Promise<ClearArbiterResult> {
  const snapshots = paths.map(readArbiterDisk).filter((snapshot) => snapshot !== null);
  for (const { path, header } of snapshots) {
    if (header.cluster !== cluster.name) {
      throw new ArbiterNotClearedError(
        `${path} was not changed, because it is the arbiter of another cluster ("${header.cluster}")`,
      );
    }
  }
  if (!options.force) for (const snapshot of snapshots) await assertNoWriter(snapshot, cluster, options);
  if (!options.dryRun) for (const snapshot of snapshots) wipeArbiterDisk(snapshot);
  const found = snapshots.map(({ path, header }) => ({ place: path, nodes: header.nodes, writtenAt: null }));
  return { found, did: options.dryRun || snapshots.length === 0 ? 'nothing' : 'cleared' };
}

/** Watches the disk and throws if its blocks change. Every node of a running cluster rewrites its block periodically. */
async function assertNoWriter(
  { path, blocks, header }: ArbiterDiskSnapshot,
  { timing }: Cluster,
  { watching }: ClearArbiterOptions,
): Promise<void> {
  const forMs = SLACK * NODE_TIMEOUTS_PER_DISK_REWRITE * timing.nodeTimeoutMs;
  watching(path, forMs);
  for (const end = performance.now() + forMs; performance.now() < end; await sleep(250)) {
    const now = readArbiterDisk(path);
    const writer = header.nodes.find((_, place) => now?.blocks[place] !== blocks[place]);
    if (writer !== undefined) {
      throw new ArbiterNotClearedError(
        `${writer} is writing to ${path}, so its cluster is still running; stop batond on all its nodes first`,
      );
    }
  }
}
