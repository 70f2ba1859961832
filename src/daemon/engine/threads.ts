/**
 * The threads of engine and hands. Node needs longer to start one than batond needs for all else, so they start at once and side by side,
 * while the cluster file is still being read. Each then waits for its first message: the engine for its settings, the hands for the engine.
 */
import { MessageChannel, type ResourceLimits, type Worker } from 'node:worker_threads';
import type { Cluster } from '../config/cluster.js';
import { isSame } from '../equality.js';
import { startThread } from './bundled.js';
import { heapLimits, nicsOf } from './heap.js';

export class Threads {
  readonly engine: Worker;
  readonly hands: Worker;
  /** Settles when one of them fails, with which one it is. */
  readonly failure: Promise<{ thread: string; error: Error }>;
  readonly #limits: ResourceLimits;

  constructor(nics = 0) {
    const { port1, port2 } = new MessageChannel();
    this.#limits = heapLimits('engine', nics);
    this.engine = startThread('engine', { workerData: port1, transferList: [port1], resourceLimits: this.#limits });
    const resourceLimits = heapLimits('driver', nics);
    this.hands = startThread('hands', { workerData: port2, transferList: [port2], resourceLimits });
    this.failure = new Promise((resolve) => {
      for (const thread of ['engine', 'hands'] as const)
        this[thread].on('error', (error) => resolve({ thread, error }));
    });
  }

  /** These, unless the node has so many NICs that it needs larger heaps: V8 cannot change the limits of a thread that runs. */
  fitting(cluster: Cluster, node: string): Threads {
    const nics = nicsOf(cluster, node);
    if (isSame(heapLimits('engine', nics), this.#limits)) return this;
    this.dismiss();
    return new Threads(nics);
  }

  dismiss(): void {
    void this.engine.terminate();
    void this.hands.terminate();
  }
}
