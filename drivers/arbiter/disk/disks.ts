/**
 * Treats the one or two disks of an arbiter as a unit. Both disks are required, because a node that reaches only one
 * would not see a competing node that reaches only the other. A write completes on all disks before any disk is read
 * again.
 */

import type {
  ArbiterAnswer,
  DiskRequest,
  ArbiterDiskReadResult,
} from '../../../src/core/membership/arbiter/arbiter-record.js';
import { newestVersionInBlocks } from '../../../src/core/membership/arbiter/disk-arbiter.js';
import { compareVersions, type ClusterState } from '../../../src/core/membership/replication/cluster-state.js';
import { DiskError } from './device.js';
import type { DiskRecord } from './layout.js';
import { ArbiterDiskRecordStore, ArbiterDiskStateError, type DiskNodeIdentity, type DiskContents } from './register.js';

/** The number of read attempts. The cluster state on the disk may be replaced while it is being read. */
const TRIES = 3;

export class ArbiterDiskSet {
  readonly #paths: readonly string[];
  readonly #self: DiskNodeIdentity;
  readonly #registers: ArbiterDiskRecordStore[];

  constructor(paths: readonly string[], self: DiskNodeIdentity) {
    this.#paths = paths;
    this.#self = self;
    this.#registers = paths.map((path) => new ArbiterDiskRecordStore(path, self));
  }

  /** Handles one request. It blocks for as long as the disks do, and never throws. */
  ask(request: DiskRequest): ArbiterAnswer {
    try {
      const surveys = this.#readAll();
      if (request.ask === 'look') return this.#buildView(surveys, 'newer');
      const own = surveys.map(({ records }) => records[this.#self.node]);
      const isSame = surveys[0]!.header.storageId === request.storageId;
      // Return the disks' contents without writing if they now belong to a different arbiter, or if this node's block
      // is damaged and the request does not ask to repair it.
      if (!isSame || (own.includes(null) && !request.mend)) return this.#buildView(surveys, 'older');
      for (const [i, register] of this.#registers.entries()) {
        register.write(surveys[i]!, request.block, request.document);
      }
      return this.#buildView(this.#readAll(), 'older');
    } catch (error) {
      const text = (error as Error).message;
      // After an I/O error, the devices are closed so that the next request reopens them.
      if (!(error instanceof ArbiterDiskStateError)) this.close();
      return { outcome: 'unknown', text, ...(error instanceof ArbiterDiskStateError && { why: error.why }) };
    }
  }

  close(): void {
    for (const register of this.#registers) register.close();
  }

  #readAll(): DiskContents[] {
    const surveys = this.#registers.map((register) => register.readContents());
    for (const [i, { header }] of surveys.entries()) {
      const belongs = header.storageId === surveys[0]!.header.storageId && header.disks === surveys.length;
      const isTwice = surveys.some((other, j) => j !== i && other.header.disk === header.disk);
      if (!belongs || isTwice) {
        throw new ArbiterDiskStateError(
          this.#paths[i]!,
          'this disk and the other arbiter disk were not initialized together. Run: baton arbiter init',
          'unprepared',
        );
      }
    }
    return surveys;
  }

  /**
   * Merges the contents of the arbiter disks into one result. This node has a block on each disk, and `own` selects
   * which is used: the older one shows what has reached both disks.
   */
  #buildView(first: DiskContents[], own: 'newer' | 'older'): ArbiterDiskReadResult {
    let surveys = first;
    for (let tries = 0; tries < TRIES; tries++) {
      if (tries > 0) surveys = this.#readAll();
      const records = this.#mergeRecords(surveys, own);
      const blocks = Object.fromEntries(
        Object.entries(records).map(([node, record]) => [node, record === null ? null : record.block]),
      );
      const clusterState = this.#readNewestState(surveys, newestVersionInBlocks(blocks));
      if (clusterState !== 'replaced') {
        return { outcome: 'blocks', storageId: surveys[0]!.header.storageId, blocks, document: clusterState };
      }
    }
    throw new DiskError(`${this.#paths[0]}: the cluster state on the disk kept changing while it was being read`);
  }

  /** Returns each node's newer record across the disks. If either copy is damaged, the result for that node is null. */
  #mergeRecords(surveys: DiskContents[], own: 'newer' | 'older'): Record<string, DiskRecord | null> {
    const merged: Record<string, DiskRecord | null> = {};
    for (const node of new Set(surveys.flatMap(({ records }) => Object.keys(records)))) {
      const found = surveys.map(({ records }) => records[node]);
      if (found.includes(null)) {
        merged[node] = null;
      } else {
        const there = found.filter((record) => record !== undefined && record !== null);
        there.sort((a, b) => a.block.writes - b.block.writes);
        const takesOlder = own === 'older' && node === this.#self.node;
        const taken = takesOlder ? (there.length < found.length ? undefined : there[0]) : there.at(-1);
        if (taken !== undefined) merged[node] = taken;
      }
    }
    return merged;
  }

  #readNewestState(surveys: DiskContents[], version: ClusterState['version'] | null): ClusterState | null | 'replaced' {
    if (version === null) return null;
    // Try every record with this version of the cluster state, because several nodes may have written it and one copy
    // may be damaged.
    for (const [i, { header, records }] of surveys.entries()) {
      for (const record of Object.values(records)) {
        if (record === null || compareVersions(record.block.version, version) !== 0) continue;
        const clusterState = this.#registers[i]!.document(header, record);
        if (clusterState !== null) return clusterState;
      }
    }
    return 'replaced';
  }
}
