/** Measures the work of the state machine as the number of reads from its state, because timing is unreliable. */

import type { Ms } from '../../src/base/time.js';
import type { Action } from '../../src/core/action.js';
import type { Input } from '../../src/core/input.js';
import type { Node, NodeOptions } from '../../src/core/node.js';

export interface CountedStep {
  node: string;
  kind: Input['kind'];
  reads: number;
  /** Whether the step evaluated all virtual IPs. */
  hasEvaluated: boolean;
}

/** The steps of all nodes, until a test removes them. */
export const steps: CountedStep[] = [];

const proxies = new WeakMap<object, object>();
let reads = 0;

/** Wraps the data in a proxy that counts every property read. */
function counted<T>(data: T): T {
  if (typeof data !== 'object' || data === null || ArrayBuffer.isView(data)) return data;
  const known = proxies.get(data);
  if (known !== undefined) return known as T;
  const proxy: object = new Proxy(data, {
    get(from, key, self) {
      reads++;
      const value = Reflect.get(from, key, self) as unknown;
      return key === 'election' ? withCountedFields(value as Record<string, unknown>) : counted(value);
    },
  });
  proxies.set(data, proxy);
  proxies.set(proxy, proxy);
  return proxy as T;
}

/** Counts the reads below the record's fields. The election role needs this, because the code compares it by identity. */
function withCountedFields(record: Record<string, unknown>): object {
  for (const [name, field] of Object.entries(record)) record[name] = counted(field);
  return record;
}

/** Returns a replacement for the class `Node` that records the cost of each step in `steps`. */
export function countingReads(Original: typeof Node): typeof Node {
  return class extends Original {
    constructor(options: NodeOptions, now: Ms) {
      super(options, now, counted(new Original(options, now).state));
    }

    override step(now: Ms, input: Input): Action[] {
      const { lastEvaluation } = this.state.takeover.floating;
      const before = reads;
      const actions = super.step(now, input);
      super.deadline();
      const spent = reads - before;
      const hasEvaluated = this.state.takeover.floating.lastEvaluation !== lastEvaluation;
      steps.push({ node: this.options.node, kind: input.kind, reads: spent, hasEvaluated });
      return actions;
    }
  };
}
