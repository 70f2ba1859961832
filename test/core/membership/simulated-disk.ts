/**
 * The shared-disk arbiter of the membership simulation (rule A7). A node's write may complete late, and no further I/O
 * starts for that node until it does. `record` exposes the state that the invariant checker needs from any kind of
 * arbiter.
 */

import type {
  ArbiterAnswer,
  ArbiterDiskBlock,
  DiskRequest,
  ArbiterDiskReadResult,
} from '../../../src/core/membership/arbiter/arbiter-record.js';
import { newestVersionInBlocks } from '../../../src/core/membership/arbiter/disk-arbiter.js';
import {
  ARBITER_VOTER_NAME,
  compareVersions,
  type ClusterState,
} from '../../../src/core/membership/replication/cluster-state.js';
import type { MembershipSimulation } from './simulation.js';

/** One in this many reads or writes hangs for up to several seconds. */
const HANG_ONE_IN = 60;

export class SimulatedDiskArbiter {
  readonly #simulation: MembershipSimulation;
  #storageId = '';
  #blocks: Record<string, ArbiterDiskBlock> = {};
  #documents: Record<string, ClusterState> = {};
  readonly #busy = new Set<string>();

  constructor(simulation: MembershipSimulation) {
    this.#simulation = simulation;
    this.#reinitialize();
  }

  #reinitialize(): void {
    this.#storageId = Array.from({ length: 32 }, () => Math.floor(this.#simulation.random() * 16).toString(16)).join(
      '',
    );
    this.#blocks = {};
    this.#documents = {};
  }

  ask(node: string, request: DiskRequest, answered: (answer: ArbiterAnswer) => void): void {
    if (this.#busy.has(node)) return;
    this.#busy.add(node);
    const fail = (): void => {
      this.#busy.delete(node);
      answered({ outcome: 'unknown', text: 'EIO' });
    };
    const read = (): void =>
      this.#io(node, fail, () => {
        this.#busy.delete(node);
        answered(this.#view());
      });
    if (request.ask === 'look') return read();
    this.#io(node, fail, () => {
      this.#write(node, request);
      read();
    });
  }

  #io(node: string, fail: () => void, done: () => void): void {
    const hangs =
      !this.#simulation.healed && this.#simulation.random() < 1 / HANG_ONE_IN && this.#simulation.options.calm !== true;
    const late = this.#simulation.t < this.#simulation.arbiterDelayTill ? this.#simulation.uniform(0, 700) : 0;
    this.#simulation.after(
      this.#simulation.uniform(0.1, 3) + late + (hangs ? this.#simulation.uniform(300, 10_000) : 0),
      () => {
        // The disk's data was lost in the meantime, so an operator has reinitialized it.
        if (this.#simulation.arbiter.record === null && newestVersionInBlocks(this.#blocks) !== null) {
          this.#reinitialize();
        }
        if (
          !this.#simulation.arbiter.up ||
          this.#simulation.isCut(node, ARBITER_VOTER_NAME) ||
          this.#simulation.isCut(ARBITER_VOTER_NAME, node)
        ) {
          fail();
        } else {
          done();
        }
      },
    );
  }

  #write(node: string, { storageId, block, document: clusterState }: Extract<DiskRequest, { ask: 'put' }>): void {
    if (storageId !== this.#storageId) return;
    if (newestVersionInBlocks(this.#blocks) === null && clusterState.version.term === 0) this.#simulation.forget();
    this.#blocks[node] = structuredClone(block);
    this.#documents[node] = structuredClone(clusterState);
    const { document: newest } = this.#view();
    const term = Math.max(...Object.values(this.#blocks).map((it) => it.term));
    this.#simulation.arbiter.record = { storageId, term, votedFor: null, document: newest!, beat: 0 };
  }

  #view(): ArbiterDiskReadResult {
    const newest = newestVersionInBlocks(this.#blocks);
    const node = Object.keys(this.#blocks).find(
      (name) => newest !== null && compareVersions(this.#blocks[name]!.version, newest) === 0,
    );
    const clusterState = node === undefined ? null : this.#documents[node]!;
    return structuredClone({
      outcome: 'blocks',
      storageId: this.#storageId,
      blocks: this.#blocks,
      document: clusterState,
    });
  }
}
