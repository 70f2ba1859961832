/** Checks what the arbiter disks contain and whether this node can use them. These functions may block on a hung disk. */

import { DiskError } from '../../../drivers/arbiter/disk/device.js';
import { deriveDiskKey } from '../../../drivers/arbiter/disk/layout.js';
import {
  inspectDisk,
  initializeArbiterDisks,
  type DiskInitResult,
  type ArbiterDiskSpec,
} from '../../../drivers/arbiter/disk/preparation.js';
import { runTool } from '../../../drivers/host-tool.js';
import type { Cluster } from '../../base/cluster.js';
import { configuredArbiter } from '../../base/model/arbiter.js';
import { clusterStateBytesMax } from '../../core/membership/replication/cluster-state-size.js';
import type { HostFinding } from '../finding.js';

export interface ArbiterDiskFinding extends HostFinding<'error' | 'warning'> {
  path: string;
  what: 'unusable' | 'foreign' | 'unprepared' | 'small' | 'no-place' | 'old-key';
}

const STATE_BYTES_MIN = 64 * 1024;

/** Returns the paths of the arbiter disks. The list is empty if the cluster has no disk arbiter. */
export function configuredArbiterDisks(cluster: Cluster): string[] {
  const arbiter = configuredArbiter(cluster);
  return arbiter?.kind === 'disk' ? arbiter.paths : [];
}

/**
 * Returns what this configuration requires of its arbiter disks (shared disks that act as a tie-breaker). The space for
 * the cluster state is twice its size, rounded up to a power of two. `keys` lists the cluster keys with the newest
 * last, and the newest signs the header.
 */
export function arbiterDiskSpec(cluster: Cluster, keys: readonly Uint8Array[]): ArbiterDiskSpec {
  const { name, nodes } = cluster;
  const documentBytes = Math.max(STATE_BYTES_MIN, 2 ** Math.ceil(Math.log2(2 * clusterStateBytesMax(cluster))));
  return {
    cluster: name,
    nodes: nodes.map((node) => node.name),
    documentBytes,
    keys: keys.map(deriveDiskKey).reverse(),
  };
}

export type { DiskInitResult };

/** Initializes the configured disks as the arbiter. Returns an error message if that fails. */
export function initializeConfiguredDisks(
  cluster: Cluster,
  keys: readonly Uint8Array[],
  options: { force: boolean; dryRun: boolean },
): DiskInitResult[] | string {
  try {
    return initializeArbiterDisks(configuredArbiterDisks(cluster), arbiterDiskSpec(cluster, keys), options);
  } catch (error) {
    if (error instanceof DiskError) return error.message;
    throw error;
  }
}

const INIT = 'on one node, run: baton arbiter init';

export function checkArbiterDisks(cluster: Cluster, keys: readonly Uint8Array[]): ArbiterDiskFinding[] {
  const wanted = arbiterDiskSpec(cluster, keys);
  const ids = new Set<string>();
  const found = configuredArbiterDisks(cluster).flatMap((path) =>
    checkDisk(path, wanted, clusterStateBytesMax(cluster), ids),
  );
  if (ids.size < 2) return found;
  const text = 'the arbiter disks were not initialized together';
  const fix = `${INIT} --force`;
  return [...found, { path: configuredArbiterDisks(cluster)[0]!, what: 'foreign', severity: 'error', text, fix }];
}

const ANSWERS_WITHIN_MS = 3000;

/**
 * Works like `checkArbiterDisks` but does not block on a hung disk, because a separate process first tries to read each
 * disk.
 */
export async function checkArbiterDisksWithTimeout(
  cluster: Cluster,
  keys: readonly Uint8Array[],
): Promise<ArbiterDiskFinding[]> {
  const paths = configuredArbiterDisks(cluster);
  const answers = await Promise.all(paths.map(isAnswering));
  const silent = paths.filter((_, i) => !answers[i]);
  if (silent.length === 0) return paths.length === 0 ? [] : checkArbiterDisks(cluster, keys);
  return silent.map((path) => ({
    path,
    what: 'unusable',
    severity: 'error',
    text: `the arbiter disk ${path} did not respond within ${ANSWERS_WITHIN_MS / 1000} s`,
    fix: 'check the cabling, the storage system and the kernel log (dmesg)',
  }));
}

/** Returns whether a read from the disk completes in time, even if it fails. */
async function isAnswering(path: string): Promise<boolean> {
  const args = [`if=${path}`, 'of=/dev/null', 'iflag=direct', 'bs=4096', 'count=1'];
  return (await runTool('dd', args, { timeoutMs: ANSWERS_WITHIN_MS })).code !== 'ETIMEDOUT';
}

function checkDisk(path: string, wanted: ArbiterDiskSpec, leastBytes: number, ids: Set<string>): ArbiterDiskFinding[] {
  const report = (
    what: ArbiterDiskFinding['what'],
    text: string,
    fix: string,
    severity: ArbiterDiskFinding['severity'] = 'error',
  ): ArbiterDiskFinding[] => [{ path, what, severity, text, fix }];
  let it: ReturnType<typeof inspectDisk>;
  try {
    it = inspectDisk(path, wanted);
  } catch (error) {
    return report(
      'unusable',
      `cannot use the arbiter disk ${(error as Error).message}`,
      'fix the disk, or set quorum.arbiter.disk to another one',
    );
  }
  if (it.is === 'absent') return report('unprepared', `the arbiter disk ${path} does not exist`, INIT);
  if (it.is === 'blank') return report('unprepared', `the arbiter disk ${path} has not been initialized`, INIT);
  if (it.is === 'foreign') return report('foreign', `${path}: ${it.text}`, it.fix);
  ids.add(it.header.storageId);
  const { nodes, documentBytes } = it.header;
  const missing = wanted.nodes.filter((node) => !nodes.includes(node));
  if (documentBytes < leastBytes) {
    return report(
      'small',
      `the arbiter disk ${path} was initialized with ${documentBytes} bytes for the cluster state, but this configuration needs ${leastBytes}`,
      `${INIT} --force`,
    );
  }
  if (missing.length > 0) {
    return report('no-place', `the arbiter disk ${path} has no slot for node ${missing.join(', ')}`, INIT);
  }
  if (it.old) {
    return report('old-key', `the arbiter disk ${path} was initialized with an older cluster key`, INIT, 'warning');
  }
  return [];
}
