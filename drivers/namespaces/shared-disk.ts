/**
 * Emulates the arbiter disks in a scenario run as files that this process serves (`fuse.ts`). Every node's daemon uses
 * the same path, and every injected fault is a behavior that a real disk can show.
 */

import { readlinkSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { deriveDiskKey, encodeHeader, recordOffset, MAX_NODE_SLOTS } from '../arbiter/disk/layout.js';
import type { ArbiterFault, Fault, Scenario } from '../scenario/scenario.js';
import { FUSE_ERRNO, FuseFile } from './fuse.js';
import type { NamespaceResolver } from './topology.js';
import { injectWireFault, type UndoFault, type LabNetwork } from './wire-faults.js';

const ARBITER = 'arbiter';
const BYTES = 8 << 20;
/** The offsets of the node name and its length in an arbiter disk record. */
const NAME = { at: 152, lengthAt: 66 };
const TORN_AT = 120;

/** Returns the arbiter disk paths in a scenario's configuration. The list is empty if the arbiter is not a disk. */
export function arbiterDiskPaths({ cluster }: Scenario): string[] {
  const quorum = cluster['quorum'] as { arbiter?: { disk?: string | string[] } } | undefined;
  return [quorum?.arbiter?.disk ?? []].flat();
}

/** Returns the cluster configuration with its arbiter disk paths replaced by these. */
export function withArbiterDiskPaths(cluster: Scenario['cluster'], paths: readonly string[]): Scenario['cluster'] {
  if (paths.length === 0) return cluster;
  const quorum = cluster['quorum'] as { arbiter: Record<string, unknown> };
  return { ...cluster, quorum: { ...quorum, arbiter: { ...quorum.arbiter, disk: [...paths] } } };
}

export class EmulatedArbiterDisk {
  readonly #bytes = Buffer.alloc(BYTES);
  readonly #onFailure: (error: Error) => void;
  /** The inode of each node's network namespace. */
  readonly #namespaces: Map<string, number>;
  readonly #cuts = new Map<string, number>();
  #file: FuseFile | null = null;
  #stale: Buffer | null = null;
  #foreign: Buffer | null = null;
  /** The processes that have read a header showing that the disk belongs to another cluster. */
  readonly #warned = new Set<number>();
  #readFails = 0;
  #writeFails = 0;
  #slowMs = 0;
  #frozen: Promise<void> | null = null;
  #thaw: () => void = () => undefined;

  private constructor(nodes: readonly string[], namespaceOf: NamespaceResolver, onFailure: (error: Error) => void) {
    this.#onFailure = onFailure;
    this.#namespaces = new Map(nodes.map((node) => [node, statSync(`/run/netns/${namespaceOf(node)}`).ino]));
  }

  static async start(
    folder: string,
    nodes: readonly string[],
    namespaceOf: NamespaceResolver,
    onFailure: (error: Error) => void,
  ): Promise<EmulatedArbiterDisk> {
    const disk = new EmulatedArbiterDisk(nodes, namespaceOf, onFailure);
    disk.#file = await FuseFile.serve(folder, 'arbiter', {
      bytes: BYTES,
      read: (pid, at, length) => disk.#read(pid, at, length),
      write: (pid, at, bytes) => disk.#write(pid, at, bytes),
    });
    return disk;
  }

  get path(): string {
    return this.#file!.path;
  }

  async #read(pid: number, at: number, length: number): Promise<Buffer | number> {
    await this.#takeTime();
    if (this.#readFails !== 0 || this.#isCutOff(pid)) return -(this.#readFails || FUSE_ERRNO.EIO);
    if (this.#foreign !== null && at === 0) this.#warned.add(pid);
    return Buffer.from((this.#foreign ?? this.#stale ?? this.#bytes).subarray(at, at + length));
  }

  async #write(pid: number, at: number, bytes: Buffer): Promise<number> {
    await this.#takeTime();
    // Writing to another cluster's disk fails the test only if the process has already read that disk's header. A real
    // disk cannot be swapped behind an open descriptor between the header check and the write.
    if (this.#foreign !== null && this.#warned.has(pid)) {
      this.#onFailure(new Error('baton wrote to the arbiter disk of a different cluster'));
    }
    if (this.#foreign !== null) return 0;
    if (this.#writeFails !== 0 || this.#isCutOff(pid)) return -(this.#writeFails || FUSE_ERRNO.EIO);
    bytes.copy(this.#bytes, at);
    return 0;
  }

  async #takeTime(): Promise<void> {
    if (this.#slowMs > 0) await sleep(this.#slowMs);
    await this.#frozen;
  }

  #isCutOff(pid: number): boolean {
    if (this.#cuts.size === 0) return false;
    let inode = -1;
    try {
      inode = Number(/\d+/.exec(readlinkSync(`/proc/${pid}/ns/net`))?.[0]);
    } catch {
      // The requesting process has exited.
    }
    return [...this.#cuts].some(([node, count]) => count > 0 && this.#namespaces.get(node) === inode);
  }

  /** Makes all reads and writes from this node fail. Cuts are counted, so each must be undone separately. */
  cutOff(node: string): UndoFault {
    const add = (n: number): void => void this.#cuts.set(node, (this.#cuts.get(node) ?? 0) + n);
    add(1);
    return () => Promise.resolve(add(-1));
  }

  injectFault(fault: Exclude<ArbiterFault, { fault: 'arbiter-forget' }>): UndoFault | null {
    const until = (undo: () => void): UndoFault => {
      return () => Promise.resolve(undo());
    };
    switch (fault.fault) {
      case 'arbiter-backup':
      case 'arbiter-restore':
        throw new Error(`the fault ${fault.fault} needs an etcd arbiter, but this cluster uses a disk arbiter`);
      case 'arbiter-off':
        this.#readFails = this.#writeFails = FUSE_ERRNO.EIO;
        return until(() => (this.#readFails = this.#writeFails = 0));
      case 'arbiter-read-only':
        this.#writeFails = FUSE_ERRNO.EROFS;
        return until(() => (this.#writeFails = 0));
      case 'arbiter-full':
        this.#writeFails = FUSE_ERRNO.ENOSPC;
        return until(() => (this.#writeFails = 0));
      case 'arbiter-freeze':
        this.#frozen = new Promise((resolve) => (this.#thaw = resolve));
        return until(() => this.thaw());
      case 'arbiter-slow':
        this.#slowMs = fault.byMs;
        return until(() => (this.#slowMs = 0));
      case 'arbiter-stale':
        this.#stale = Buffer.from(this.#bytes);
        return until(() => (this.#stale = null));
      case 'arbiter-foreign':
        this.#warned.clear();
        this.#foreign = otherClusterDisk();
        return until(() => (this.#foreign = null));
      case 'arbiter-torn':
        this.#tear(fault.node);
        return null;
    }
  }

  thaw(): void {
    this.#frozen = null;
    this.#thaw();
  }

  #tear(node: string): void {
    for (let place = 0; place < MAX_NODE_SLOTS; place++) {
      const record = this.#bytes.subarray(recordOffset(place), recordOffset(place) + 512);
      if (record.toString('utf8', NAME.at, NAME.at + record.readUInt8(NAME.lengthAt)) === node) {
        record.writeUInt8(record.readUInt8(TORN_AT) ^ 0xff, TORN_AT);
      }
    }
  }

  async stop(): Promise<void> {
    this.thaw();
    await this.#file?.end();
  }
}

/**
 * Injects a network partition in which the name `arbiter` means the disks. It first cuts off the nodes that lose access
 * to the disks, and then separates the nodes from each other.
 */
export async function injectPartition(
  labNetwork: LabNetwork,
  disks: readonly EmulatedArbiterDisk[],
  fault: Extract<Fault, { fault: 'block' | 'split' }>,
): Promise<UndoFault[]> {
  const groups = fault.fault === 'split' ? fault.groups : [[fault.from], [fault.to]];
  const beside = groups.find((group) => group.includes(ARBITER));
  if (disks.length === 0 || beside === undefined) {
    return [await injectWireFault(labNetwork, fault)].filter((undo) => undo !== null);
  }
  const away = groups.filter((group) => group !== beside).flat();
  const undos = disks.flatMap((disk) => away.map((node) => disk.cutOff(node)));
  const parts = groups.map((group) => group.filter((name) => name !== ARBITER)).filter((group) => group.length > 0);
  const rest = parts.length < 2 ? null : await injectWireFault(labNetwork, { fault: 'split', groups: parts });
  return rest === null ? undos : [...undos, rest];
}

export function combineUndos(undos: readonly UndoFault[]): UndoFault {
  return async () => {
    for (const undo of undos) await undo();
  };
}

function otherClusterDisk(): Buffer {
  const bytes = Buffer.alloc(BYTES);
  const key = deriveDiskKey(Buffer.alloc(32, 1));
  const header = { cluster: 'other', storageId: 'f'.repeat(32), disk: 0, disks: 1, nodes: ['alpha'] };
  encodeHeader({ ...header, documentBytes: 65536 }, key).copy(bytes);
  return bytes;
}
