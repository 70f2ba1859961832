/**
 * Simulates the shared disks that serve as the arbiter, with their contents and faults. Each node writes its own block
 * and then reads all others (rule A7). They are modeled as one disk, because a write counts only when it has reached
 * all of them.
 */

import type { Ms } from '../../../src/base/time.js';
import type {
  ArbiterFailureReason,
  ArbiterDiskBlock,
  DiskRequest,
  ArbiterDiskReadResult,
} from '../../../src/core/membership/arbiter/arbiter-record.js';
import { newestVersionInBlocks } from '../../../src/core/membership/arbiter/disk-arbiter.js';
import { compareVersions, type ClusterState } from '../../../src/core/membership/replication/cluster-state.js';
import type { Random } from '../random.js';
import type { SimulationEnvironment } from '../wire.js';

/** The duration of one synchronous read or write. */
const IO_MS = { from: 0.1, to: 3 };

interface Contents {
  storageId: string;
  /** The block of each node. A block is null if it is corrupt (a torn write). */
  blocks: Record<string, ArbiterDiskBlock | null>;
  /** The cluster state that is stored in each node's block, by node name. */
  documents: Record<string, ClusterState>;
}

/** The reason why a read or write failed. */
export interface DiskFailure {
  text: string;
  why?: ArbiterFailureReason;
}

export type DiskState = 'well' | 'dead' | 'read-only' | 'full' | 'foreign';

export class SharedDisk {
  state: DiskState = 'well';
  /** The extra delay that is added to each read and write. */
  slowMs: Ms = 0;
  /** The number of active faults that cut each node off from the disk. */
  readonly #cuts = new Map<string, number>();
  readonly sim: SimulationEnvironment;
  readonly #random: Random;
  #contents: Contents;
  /** The outdated contents that reads return instead of the current ones, or null if reads are current. */
  #stale: Contents | null = null;
  #frozen = false;
  readonly #held: (() => void)[] = [];

  constructor(sim: SimulationEnvironment) {
    this.sim = sim;
    this.#random = sim.random.stream('shared disk');
    this.#contents = this.#blank();
  }

  /**
   * Whether the disk can answer at all. A slow disk or one with stale reads counts as responsive, because it sometimes
   * returns a recent answer.
   */
  get isResponsive(): boolean {
    return this.state === 'well' && !this.#frozen;
  }

  get storageId(): string {
    return this.#contents.storageId;
  }

  /** The newest cluster state on the disk. */
  get clusterState(): ClusterState | null {
    return viewOf(this.#contents).document;
  }

  /** Calls `go` when the simulated I/O operation completes. */
  io(go: () => void): void {
    this.sim.clock.after(this.#random.between(IO_MS.from, IO_MS.to) + this.slowMs, () => {
      if (this.#frozen) this.#held.push(go);
      else go();
    });
  }

  write(
    node: string,
    { storageId, block, document: clusterState, mend }: Extract<DiskRequest, { ask: 'put' }>,
  ): DiskFailure | null {
    const failure = this.#failure(node);
    if (failure !== null) return failure;
    if (this.state === 'read-only') return { text: 'EROFS: read-only file system' };
    if (this.state === 'full') return { text: 'ENOSPC: no space left on device' };
    const contents = this.#contents;
    // Skip the write if the disk was reinitialized, or if the node's block is corrupt and is not being repaired. The
    // Linux driver detects both by reading before it writes.
    if (contents.storageId !== storageId || (contents.blocks[node] === null && !mend)) return null;
    contents.blocks[node] = structuredClone(block);
    contents.documents[node] = structuredClone(clusterState);
    this.sim.changed();
    return null;
  }

  read(node: string): ArbiterDiskReadResult | DiskFailure {
    return this.#failure(node) ?? viewOf(this.#stale ?? this.#contents);
  }

  #failure(node: string): DiskFailure | null {
    if (this.state === 'dead' || !this.reaches(node)) return { text: 'EIO: i/o error' };
    return this.state === 'foreign'
      ? { text: 'the disk is the arbiter of a different cluster, "other"', why: 'foreign' }
      : null;
  }

  reaches(node: string): boolean {
    return (this.#cuts.get(node) ?? 0) === 0;
  }

  /** Cuts the node off from the disk. Cuts are cumulative, so each must be healed separately. */
  cutOff(node: string): () => void {
    const add = (n: number): void => {
      this.#cuts.set(node, (this.#cuts.get(node) ?? 0) + n);
      this.sim.changed();
    };
    add(1);
    return () => add(-1);
  }

  freeze(): void {
    this.#frozen = true;
  }

  thaw(): void {
    this.#frozen = false;
    for (const go of this.#held.splice(0)) go();
  }

  /** Makes all later reads return the current contents, even after new writes. */
  startStaleReads(): void {
    this.#stale = structuredClone(this.#contents);
  }

  stopStaleReads(): void {
    this.#stale = null;
  }

  /** Corrupts the node's block so that it fails its checksum. */
  corruptBlock(node: string): void {
    if (this.#contents.blocks[node] !== undefined) this.#contents.blocks[node] = null;
  }

  /**
   * The nodes whose block fails its checksum. The disk's contents cannot be used for voting until they rewrite their
   * blocks.
   */
  get corruptBlocks(): string[] {
    const { blocks } = this.#contents;
    return Object.keys(blocks).filter((name) => blocks[name] === null);
  }

  /** Reinitializes the disk with a new ID, which makes it a different voter. */
  forget(): void {
    this.#contents = this.#blank();
  }

  #blank(): Contents {
    const randomHex = (): string => (this.#random.integer() >>> 0).toString(16).padStart(8, '0');
    return { storageId: randomHex() + randomHex() + randomHex() + randomHex(), blocks: {}, documents: {} };
  }
}

function viewOf({ storageId, blocks, documents }: Contents): ArbiterDiskReadResult {
  const newest = newestVersionInBlocks(blocks);
  const node = Object.keys(blocks).find(
    (name) => newest !== null && blocks[name] && compareVersions(blocks[name].version, newest) === 0,
  );
  const clusterState = node === undefined ? null : documents[node]!;
  return structuredClone({ outcome: 'blocks', storageId, blocks, document: clusterState });
}
